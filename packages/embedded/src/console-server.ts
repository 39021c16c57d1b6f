/**
 * Serves the web console of an embedded database. PD listens only on the in-memory network, so a real port forwards the
 * requests under `/dashboard` to it, and nothing else. Headers are unchanged, so PD checks `Host` and `Origin` as it
 * does in a cluster.
 */
import { InvalidArgumentError } from '@tessera/client';
import { type HttpRequest, type HttpResponse, type Listener, type Network, NetworkError } from '@tessera/env';

/** Where the web console of an embedded database listens. The console has no authentication. */
export interface ConsoleOptions {
  /** The TCP port. 0 selects a free one. Default: 2389. */
  readonly port?: number | undefined;
  /** The address to listen on. Everyone who can reach it can read and change the data. Default: '127.0.0.1'. */
  readonly host?: string | undefined;
  /** The host names under which browsers may open the console, in addition to IP addresses and `localhost`. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** Called with the URL of the console when it is listening. */
  readonly onListening?: ((url: string) => void) | undefined;
}

const DEFAULT_PORT = 2389;
const DEFAULT_HOST = '127.0.0.1';
const PATH = '/dashboard';

const isName = (value: unknown): boolean => typeof value === 'string' && value !== '';
const RULES = new Map<string, readonly [isValid: (value: unknown) => boolean, expected: string]>([
  [
    'port',
    [(port) => Number.isInteger(port) && Number(port) >= 0 && Number(port) < 2 ** 16, 'a number from 0 to 65535'],
  ],
  // An empty host would listen on all interfaces.
  ['host', [isName, 'an address such as 127.0.0.1']],
  ['allowedHosts', [(hosts) => Array.isArray(hosts) && hosts.every(isName), 'an array of host names']],
  ['onListening', [(callback) => typeof callback === 'function', 'a function']],
]);

/** Validates the option `console`. Returns undefined if the console is disabled. */
export function consoleOptionsOf(option: boolean | ConsoleOptions | undefined): ConsoleOptions | undefined {
  if (option === undefined || option === false) return undefined;
  if (option === true) return {};
  if (typeof option !== 'object' || option === null) {
    throw new InvalidArgumentError(`console must be true or an object such as { port: 2389 }, not ${String(option)}`);
  }
  for (const [name, value] of Object.entries(option)) {
    const [isValid, expected] = RULES.get(name) ?? [];
    if (isValid === undefined) {
      throw new InvalidArgumentError(
        `console has no option "${name}"; the options are ${[...RULES.keys()].join(', ')}`,
      );
    }
    if (value !== undefined && !isValid(value)) {
      throw new InvalidArgumentError(`console.${name} must be ${expected}, not "${String(value)}"`);
    }
  }
  return option;
}

/** Listens on the network `outer`, and forwards to the PD at `pdUrl` on the network `inner`. */
export async function serveConsole(
  outer: Network,
  inner: Network,
  pdUrl: string,
  { host = DEFAULT_HOST, port = DEFAULT_PORT, onListening }: ConsoleOptions,
): Promise<Listener> {
  const onHttpRequest = async ({ method, target, headers, body }: HttpRequest): Promise<HttpResponse> => {
    // Parsing resolves `..`, so the check sees the path that PD would see.
    const url = target.startsWith('/') ? URL.parse(pdUrl + target) : null;
    if (url?.pathname === '/') return { status: 307, headers: { location: `${PATH}/` } };
    if (url === null || !`${url.pathname}/`.startsWith(`${PATH}/`)) {
      return { status: 404, body: `not found: this port serves only ${PATH}\n` };
    }
    return await inner.request(url.href, { method, headers, body });
  };
  const listener = await outer.listen({ host, port, onHttpRequest }).catch((error: unknown) => {
    if (!(error instanceof NetworkError) || error.errno !== 'EADDRINUSE') throw error;
    throw new Error(`the console's port ${port} is in use on ${host}; choose another port`, { cause: error });
  });
  try {
    onListening?.(`http://${host.includes(':') ? `[${host}]` : host}:${listener.port}${PATH}/`);
  } catch (error) {
    await listener.close();
    throw error;
  }
  return listener;
}
