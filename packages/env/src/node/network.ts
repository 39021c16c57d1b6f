/**
 * The network port over node:net, node:tls and node:http: outgoing connections and requests; see listener.ts for the
 * rest.
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket as NetSocket } from 'node:net';
import type { Logger } from '@tessera/base';
import { errnoOf, NetworkError } from '../faults.ts';
import type { ConnectOptions, HttpClientRequest, HttpResponse, Network, Socket, TlsOptions } from '../network.ts';
import { orAborted } from '../sleep.ts';
import { nodeClock } from './clock.ts';
import { ConnectionLimit, connectionsMaxFor } from './connection-limit.ts';
import { descriptorsMax } from './descriptors.ts';
import { dial, resolveHost } from './dial.ts';
import { nodeHttp } from './http.ts';
import { nodeTls } from './lazy-tls.ts';
import { listen, TCP_OPTIONS } from './listener.ts';
import { plainBytes } from './plain-bytes.ts';
import { plaintextTokenAddresses } from './plaintext-tokens.ts';
import { joinAddress, NodeSocket } from './socket.ts';
import { clientTlsOptions } from './tls-material.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** Used where /proc does not report the limit. It equals OPEN_MAX on macOS. */
const ASSUMED_DESCRIPTORS = 10_240;
const REQUEST_TIMEOUT_MS = 30_000;
/** A PD response with ten thousand regions is a few MiB. */
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

export interface NodeNetworkOptions {
  /** The time that a new connection has to send its first bytes, TLS handshake or HTTP/1.1 headers. Default 10 s. */
  readonly silenceTimeoutMs?: number;
  /** Outgoing connections do not keep the process alive. Default false. */
  readonly unref?: boolean;
  /** The maximum number of accepted connections on all ports. The default follows from the file descriptor limit. */
  readonly connectionsMax?: number;
}

export function createNodeNetwork(log: Logger, options: NodeNetworkOptions = {}, loops = 1): Network {
  const silenceTimeoutMs = options.silenceTimeoutMs ?? 10_000;
  let limit: ConnectionLimit | undefined;
  return {
    listen: (listenOptions) => {
      const max = options.connectionsMax ?? connectionsMaxFor(descriptorsMax() ?? ASSUMED_DESCRIPTORS, loops);
      limit ??= new ConnectionLimit(max, nodeClock, log);
      limit.lowerTo(listenOptions.connectionsMax ?? max);
      return listen(listenOptions, silenceTimeoutMs, log, limit);
    },
    connect: (target) => connect(target, options.unref === true),
    request,
  };
}

function failure(operation: string, address: string, error: unknown, timeout: AbortSignal | undefined): NetworkError {
  if (timeout?.aborted === true) return new NetworkError(operation, address, 'ETIMEDOUT');
  return new NetworkError(operation, address, errnoOf(error, 'EIO'), error);
}

/** Connects to one of the addresses of `host`, and completes the TLS handshake if there is one. */
async function open(
  addresses: readonly string[],
  {
    host,
    port,
    tls,
    hasToken,
  }: Pick<ConnectOptions, 'host' | 'port' | 'hasToken'> & { readonly tls?: TlsOptions | undefined },
  signal: AbortSignal,
): Promise<NetSocket> {
  const secured = tls && clientTlsOptions(tls, host);
  const allowed = hasToken === true && secured === undefined ? plaintextTokenAddresses(addresses) : addresses;
  let socket = await dial(allowed, { port, ...TCP_OPTIONS }, signal);
  try {
    if (secured === undefined) return socket;
    socket = nodeTls()
      .connect({ socket, host, ...TCP_OPTIONS, ...secured })
      .on('error', () => {});
    await once(socket, 'secureConnect', { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

async function connect(options: ConnectOptions, unref: boolean): Promise<Socket> {
  const { host, port, timeoutMs = CONNECT_TIMEOUT_MS, signal } = options;
  const address = joinAddress(host, port);
  const attempt = new AbortController();
  const abort = (): void => attempt.abort();
  let timer: NodeJS.Timeout | undefined;
  signal?.addEventListener('abort', abort);
  try {
    const addresses = await orAborted(resolveHost(host), signal);
    signal?.throwIfAborted();
    timer = setTimeout(abort, timeoutMs);
    const socket = (await open(addresses, options, attempt.signal)).pause();
    return new NodeSocket(unref ? socket.unref() : socket);
  } catch (error) {
    if (signal?.aborted === true) throw new NetworkError('connect to', address, 'ECANCELED');
    throw failure('connect to', address, error, attempt.signal);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
  }
}

type FullResponse = HttpResponse & { readonly body: Uint8Array };

/** Without TLS material, an `https` URL is verified against the system's certificate authorities. */
const NO_MATERIAL: TlsOptions = { material: () => ({ ca: undefined, cert: undefined, key: undefined }) };

async function request(url: string, init: HttpClientRequest = {}): Promise<FullResponse> {
  const target = new URL(url);
  const { method = 'GET', timeoutMs = REQUEST_TIMEOUT_MS } = init;
  const host = target.hostname.replace(/^\[|\]$/g, '');
  const tls = target.protocol === 'https:' ? (init.tls ?? NO_MATERIAL) : undefined;
  // Loading the module takes CPU time that must not count against the timeout.
  const http = nodeHttp();
  let signal: AbortSignal | undefined;
  let socket: NetSocket | undefined;
  try {
    const addresses = await resolveHost(host);
    signal = AbortSignal.timeout(timeoutMs);
    const hasToken = init.headers?.['authorization'] !== undefined;
    socket = await open(addresses, { host, port: Number(target.port || (tls ? 443 : 80)), tls, hasToken }, signal);
    // Node does not set content-length for the body of a DELETE request.
    const length = init.body === undefined ? {} : { 'content-length': String(Buffer.byteLength(init.body)) };
    const headers = { host: target.host, ...length, ...init.headers };
    const options = { protocol: 'http:', method, headers, signal, createConnection: () => socket };
    return await new Promise<IncomingMessage>((resolve, reject) => {
      http.request(target, options, resolve).on('error', reject).end(init.body);
    }).then(collect);
  } catch (error) {
    throw failure(`${method} ${target.pathname} at`, target.host, error, signal);
  } finally {
    socket?.destroy();
  }
}

async function collect(response: IncomingMessage): Promise<FullResponse> {
  const parts: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const part of response as AsyncIterable<Uint8Array>) {
    sizeBytes += part.length;
    if (sizeBytes > MAX_RESPONSE_BYTES) throw Object.assign(new Error('response too large'), { code: 'EMSGSIZE' });
    parts.push(part);
  }
  const headers: Record<string, string> = {};
  for (const [name, values] of Object.entries(response.headersDistinct)) headers[name] = values?.join(', ') ?? '';
  return { status: response.statusCode ?? 0, headers, body: plainBytes(Buffer.concat(parts)) };
}
