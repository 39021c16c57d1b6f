/**
 * Translates the proxy variables, as curl and Go read them, into the option `proxyEnv` of Node.js's agents. Node.js itself
 * would connect directly if a proxy has no scheme or an unknown one, and its `NO_PROXY` has no subdomains or CIDR blocks.
 */
import type { ProxyEnv } from 'node:http';
import { isIP, isIPv4 } from 'node:net';

type Variables = Readonly<Record<string, string | undefined>>;

/** Uses the first of the variables `names` that is set. Returns undefined if there is none, and an error if it is invalid. */
export function proxyEnvOf(names: readonly string[], variables: Variables): ProxyEnv | Error | undefined {
  const read = (name: string): string => variables[name] || variables[name.toLowerCase()] || '';
  const name = names.find((one) => read(one) !== '');
  const rules = read('NO_PROXY').split(/[\s,]+/);
  if (name === undefined || rules.includes('*')) return undefined;
  const proxy = URL.parse(read(name).includes('://') ? read(name) : `http://${read(name)}`);
  if (proxy === null || !/^https?:$/.test(proxy.protocol)) {
    // The value is not shown, because it may contain a password.
    return new Error(`${name} must have the form http[s]://[USER:PASSWORD@]HOST:PORT: correct it, or unset it`);
  }
  return { HTTP_PROXY: proxy.href, HTTPS_PROXY: proxy.href, NO_PROXY: rules.flatMap(exemptionsOf).join(',') };
}

function exemptionsOf(rule: string): string[] {
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(rule) ?? [];
  if (isIPv4(network)) {
    const size = 2 ** (32 - Math.min(Number(bits), 32));
    const first = Math.floor(Buffer.from(network.split('.').map(Number)).readUInt32BE() / size) * size;
    const textOf = (address: number): string => [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
    return [`${textOf(first)}-${textOf(first + size - 1)}`];
  }
  const host = rule.replace(/^\*?\.|[[\]]/g, '');
  if (host === '') return [];
  return isIP(host) === 0 ? [host, `.${host}`] : [host];
}
