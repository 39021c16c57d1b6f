/**
 * Rejects HTTP requests that a hostile web page may have sent. `foreign-page.ts` in `@tessera/env` describes the
 * attacks.
 */
import { type HttpRequest, type HttpResponse, isForeignChange, isFromBrowser, unknownHost } from '@tessera/env';
import { API } from '../console/request.ts';
import { REDIRECTOR } from '../members/forwarding.ts';
import type { Group } from '../members/group.ts';

/** Returns undefined if the request may be served. `allowedHosts` is the setting `dashboard.allowed-hosts`. */
export function rejectForeignPage(
  request: HttpRequest,
  group: Group,
  allowedHosts: readonly string[],
): HttpResponse | undefined {
  if (isForeignChange(request)) return forbidden('a web page of another origin cannot change anything on this server');
  const { headers, target } = request;
  // Programs may use any DNS name. The console's API is only for browsers, so it never relies on recognizing one.
  if (!isFromBrowser(headers) && !target.startsWith(`${API}/`)) return undefined;
  const urls = group.members.flatMap(({ clientUrls }) => clientUrls);
  // With TLS, the browser rejects a name that is not in the certificate.
  if (urls.some((url) => url.startsWith('https:'))) return undefined;
  // A follower that forwards a request reports the name under which it received it.
  const hosts = [headers['host'], ...(headers[REDIRECTOR] === undefined ? [] : [headers['x-forwarded-host']])];
  const host = unknownHost(hosts, [...urls.map((url) => new URL(url).hostname), ...allowedHosts]);
  if (host === undefined) return undefined;
  return forbidden(
    `PD does not serve browsers under the name ${host}: use its IP address, or add the name to dashboard.allowed-hosts`,
  );
}

function forbidden(message: string): HttpResponse {
  const headers = { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' };
  return { status: 403, headers, body: JSON.stringify(message) };
}
