/** Selects the forward proxy for a connection to a cloud service, from the environment variables that curl and Go also read. */
import { BlockList, isIP } from 'node:net';

type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the proxy in the first of the variables `names` that is set, unless `NO_PROXY` exempts the target. */
export function proxyFor(host: string, port: number, names: readonly string[], variables: Variables): URL | undefined {
  const read = (name: string): string => variables[name] || variables[name.toLowerCase()] || '';
  const name = names.find((one) => read(one) !== '');
  const rules = read('NO_PROXY')
    .toLowerCase()
    .split(/[\s,]+/);
  if (name === undefined || rules.some((rule) => exempts(rule, host.toLowerCase(), port))) return undefined;
  const proxy = URL.parse(read(name).includes('://') ? read(name) : `http://${read(name)}`);
  return proxy !== null && /^https?:$/.test(proxy.protocol) ? proxy : undefined;
}

/** A rule is `*`, a domain with its subdomains, an address or a CIDR block. A domain or an address may have a port. */
function exempts(rule: string, host: string, port: number): boolean {
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(rule) ?? [];
  if (isIP(network) !== 0) {
    const family = isIP(network) === 4 ? 'ipv4' : 'ipv6';
    const block = new BlockList();
    block.addSubnet(network, Math.min(Number(bits), family === 'ipv4' ? 32 : 128), family);
    return block.check(host, family);
  }
  if (rule === '*' || rule === host) return true;
  const domain = rule.replace(new RegExp(`:${port}$`), '').replace(/^\*?\.|[[\]]/g, '');
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`));
}
