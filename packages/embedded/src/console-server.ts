/**
 * Serves the web console of an embedded database. PD listens only on the in-memory network, so a real port forwards the
 * requests under `/SECRET/dashboard` to it, and nothing else. PD checks `Host` and `Origin` as it does in a cluster.
 *
 * Every user of the machine can reach the port, so the URL has a secret. It is kept in the database's directory, which makes
 * the URL the same for all handles and across restarts.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { join } from 'node:path';
import { fromUtf8, ignoreFault, utf8 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import {
  type Env,
  type HttpRequest,
  type HttpResponse,
  type Listener,
  type Network,
  NetworkError,
  replaceFile,
  sleep,
  unknownHost,
} from '@tessera/env';

/** Where the web console of an embedded database listens. Its URL contains a secret, which is the only credential. */
export interface ConsoleOptions {
  /** The TCP port. 0 selects a free one. Default: 2389. */
  readonly port?: number | undefined;
  /** The address to listen on. The console has no TLS, so a network can reveal its secret and data. Default: '127.0.0.1'. */
  readonly host?: string | undefined;
  /** The host names under which browsers may open the console, in addition to IP addresses and `localhost`. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** Called with the URL of the console when it is listening. Default: the URL is printed to standard error. */
  readonly onListening?: ((url: string) => void) | undefined;
}

const DEFAULT_PORT = 2389;
const DEFAULT_HOST = '127.0.0.1';
const STANDBY_MS = 1000;
const PATH = '/dashboard';
const SECRET_FILE = 'console.secret';
const SECRET_BYTES = 16;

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

async function secretOf({ disk, random }: Env, inner: Network, pdUrl: string): Promise<string> {
  const { body } = await inner.request(`${pdUrl}/pd/api/v1/config`);
  const { 'data-dir': pdDirectory } = JSON.parse(fromUtf8(body)) as { 'data-dir': string };
  const path = join(pdDirectory, '..', SECRET_FILE);
  const stored = await disk.readFile(path).then(fromUtf8, ignoreFault);
  if (stored?.length === 2 * SECRET_BYTES && /^[0-9a-f]+$/.test(stored)) return stored;
  const secret = Buffer.from(random.fill(new Uint8Array(SECRET_BYTES))).toString('hex');
  // On a full disk, the console is still served, but its URL changes with each start.
  await replaceFile(disk, path, utf8(secret)).catch(ignoreFault);
  return secret;
}

function printUrl(url: string): void {
  // biome-ignore lint/suspicious/noConsole: the application has asked for the console, and has no other way to learn its URL
  console.error(`Tessera console: ${url}`);
}

/** For a handle whose console the owner already serves, as after a reload: takes the port once it becomes free. */
export async function standByForConsole(
  env: Env,
  inner: Network,
  pdUrl: string,
  options: ConsoleOptions,
): Promise<Pick<Listener, 'close'>> {
  const { onListening = printUrl } = options;
  onListening(`http://${consoleAddressOf(options)}/${await secretOf(env, inner, pdUrl)}${PATH}/`);
  const closing = new AbortController();
  const takePort = async (): Promise<Listener | undefined> => {
    while (!closing.signal.aborted) {
      try {
        await sleep(env.clock, STANDBY_MS, closing.signal);
        return await serveConsole(env, inner, pdUrl, { ...options, onListening() {} });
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
  env: Env,
  inner: Network,
  pdUrl: string,
  { host = DEFAULT_HOST, port = DEFAULT_PORT, allowedHosts = [], onListening = printUrl }: ConsoleOptions,
): Promise<Listener> {
  const base = `/${await secretOf(env, inner, pdUrl)}`;
  const digestOf = (text: string): Uint8Array => hash('sha256', text, 'buffer');
  const onHttpRequest = async ({ method, target, headers, body }: HttpRequest): Promise<HttpResponse> => {
    if (!timingSafeEqual(digestOf(target.slice(0, base.length)), digestOf(base))) {
      return { status: 403, body: 'forbidden: open the complete URL that was printed when the console started\n' };
    }
    const path = target.slice(base.length) || '/';
    // Parsing resolves `..`, so the check sees the path that PD would see.
    const url = path.startsWith('/') ? URL.parse(pdUrl + path) : null;
    if (url?.pathname === '/' || url?.pathname === PATH)
      return { status: 307, headers: { location: `${base}${PATH}/` } };
    if (url === null || !`${url.pathname}/`.startsWith(`${PATH}/`)) {
      return { status: 404, body: `not found: this port serves only ${PATH}\n` };
    }
    // PD may run in another process, which does not know this console's host names.
    const { host: name = '' } = headers;
    const isAllowed = unknownHost([name], []) !== undefined && unknownHost([name], allowedHosts) === undefined;
    const forwarded = isAllowed ? { 'x-forwarded-host': name, ...headers, host: 'localhost' } : headers;
    return await inner.request(url.href, { method, headers: forwarded, body });
  };
  const listener = await env.network.listen({ host, port, onHttpRequest }).catch((error: unknown) => {
    if (!(error instanceof NetworkError) || error.errno !== 'EADDRINUSE') throw error;
    throw new Error(`the console's port ${port} is in use on ${host}; choose another port`, { cause: error });
  });
  try {
    onListening(`http://${addressOf(host, listener.port)}${base}${PATH}/`);
  } catch (error) {
    await listener.close();
    throw error;
  }
  return listener;
}
