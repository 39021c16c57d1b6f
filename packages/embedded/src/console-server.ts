/**
 * Serves the web console of an embedded database. PD listens only on the in-memory network, so a real port forwards the
 * requests under `/dashboard` to it, and nothing else. PD checks `Host` and `Origin` as it does in a cluster.
 */
import { InvalidArgumentError } from '@tessera/client';
import {
  type Env,
  type HttpRequest,
  type HttpResponse,
  type Listener,
  type Network,
  NetworkError,
  sleep,
  unknownHost,
} from '@tessera/env';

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
const STANDBY_MS = 1000;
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

/** Returns undefined if the console is disabled or has no fixed port. */
export function consoleAddressOf(option: boolean | ConsoleOptions | undefined): string | undefined {
  const { host = DEFAULT_HOST, port = DEFAULT_PORT } = consoleOptionsOf(option) ?? { port: 0 };
  return port === 0 ? undefined : addressOf(host, port);
}

function addressOf(host: string, port: number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** For a handle whose console the owner already serves, as after a reload: takes the port once it becomes free. */
export function standByForConsole(
  env: Env,
  inner: Network,
  pdUrl: string,
  options: ConsoleOptions,
): Pick<Listener, 'close'> {
  options.onListening?.(`http://${consoleAddressOf(options)}${PATH}/`);
  const closing = new AbortController();
  const takePort = async (): Promise<Listener | undefined> => {
    while (!closing.signal.aborted) {
      try {
        await sleep(env.clock, STANDBY_MS, closing.signal);
        return await serveConsole(env, inner, pdUrl, { ...options, onListening: undefined });
      } catch {
        // The port is still in use, or the handle is closing.
      }
    }
    return undefined;
  };
  const listener = takePort();
  return {
    async close() {
      closing.abort();
      await (await listener)?.close();
    },
  };
}

/** Listens on the environment's network, and forwards to the PD at `pdUrl` on the network `inner`. */
export async function serveConsole(
  { network: outer }: Env,
  inner: Network,
  pdUrl: string,
  { host = DEFAULT_HOST, port = DEFAULT_PORT, allowedHosts = [], onListening }: ConsoleOptions,
): Promise<Listener> {
  const onHttpRequest = async ({ method, target, headers, body }: HttpRequest): Promise<HttpResponse> => {
    // Parsing resolves `..`, so the check sees the path that PD would see.
    const url = target.startsWith('/') ? URL.parse(pdUrl + target) : null;
    if (url?.pathname === '/') return { status: 307, headers: { location: `${PATH}/` } };
    if (url === null || !`${url.pathname}/`.startsWith(`${PATH}/`)) {
      return { status: 404, body: `not found: this port serves only ${PATH}\n` };
    }
    // PD may run in another process, which does not know this console's host names.
    const { host: name = '' } = headers;
    const isAllowed = unknownHost([name], []) !== undefined && unknownHost([name], allowedHosts) === undefined;
    const forwarded = isAllowed ? { 'x-forwarded-host': name, ...headers, host: 'localhost' } : headers;
    return await inner.request(url.href, { method, headers: forwarded, body });
  };
  const listener = await outer.listen({ host, port, onHttpRequest }).catch((error: unknown) => {
    if (!(error instanceof NetworkError) || error.errno !== 'EADDRINUSE') throw error;
    throw new Error(`the console's port ${port} is in use on ${host}; choose another port`, { cause: error });
  });
  try {
    onListening?.(`http://${addressOf(host, listener.port)}${PATH}/`);
  } catch (error) {
    await listener.close();
    throw error;
  }
  return listener;
}
