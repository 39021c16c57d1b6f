/**
 * Protects HTTP ports from web pages. A browser sends requests to any address on behalf of any page, including
 * addresses on the user's machine or private network. There are two attacks:
 *
 * - Cross-site request forgery: a page of another origin cannot read the response, but its request can change
 *   something.
 * - DNS rebinding: the page's own host name is made to resolve to the server, so the page can also read responses.
 */
import type { HttpRequest } from './network.ts';

type Headers = HttpRequest['headers'];

/** Whether a page of another origin requests a change. Programs send neither of the headers that indicate this. */
export function isForeignChange({ method, headers }: Pick<HttpRequest, 'method' | 'headers'>): boolean {
  if (method === 'GET' || method === 'HEAD' || method === 'OPTIONS') return false;
  // Browsers send this header over HTTPS and to localhost. It remains correct if a proxy has renamed the host.
  const site = headers['sec-fetch-site'];
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  const { origin } = headers;
  // A proxy reports the original host here. A page of another origin cannot set this header.
  const host = headers['x-forwarded-host'] ?? headers['host'];
  return origin !== undefined && origin.replace(/^https?:\/\//, '') !== host;
}

/**
 * Whether a browser may have sent the request. A page can suppress `Referer`, and can replace `User-Agent` and
 * `Accept-Language`, but it cannot remove `Accept-Language`. pd-ctl, Prometheus, curl and the TiKV clients send none of
 * these signs.
 */
export function isFromBrowser(headers: Headers): boolean {
  if (['origin', 'referer', 'sec-fetch-site'].some((name) => headers[name] !== undefined)) return true;
  if (headers['user-agent']?.startsWith('Mozilla/') === true) return true;
  // Node's fetch sends Accept-Language too, but with Sec-Fetch-Mode, which a browser sends only with Sec-Fetch-Site.
  return headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined;
}

/**
 * The first host name of the request that an attacker could control: one that is neither an IP address, nor
 * `localhost`, nor in `known`. Entries of `known` may have a port.
 */
export function unknownHost(hosts: readonly (string | undefined)[], known: readonly string[]): string | undefined {
  const names = known.map(nameOf);
  return hosts.map(nameOf).find((name) => !/^(localhost|\[[0-9a-f:.]+\]|[\d.]+|)$/.test(name) && !names.includes(name));
}

function nameOf(host = ''): string {
  return host.replace(/:\d*$/, '').toLowerCase();
}
