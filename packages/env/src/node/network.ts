/**
 * The network port over node:net, node:tls and node:http: outgoing connections and requests; see listener.ts for the
 * rest.
 */
import type { IncomingMessage } from 'node:http';
import { connect as connectTcp, type Socket as NetSocket } from 'node:net';
import type { Logger } from '@tessera/base';
import { errnoOf, NetworkError } from '../faults.ts';
import type { ConnectOptions, HttpClientRequest, HttpResponse, Network, Socket } from '../network.ts';
import { nodeClock } from './clock.ts';
import { ConnectionLimit, connectionsMaxFor } from './connection-limit.ts';
import { descriptorsMax } from './descriptors.ts';
import { nodeHttp, nodeHttps } from './http.ts';
import { nodeTls } from './lazy-tls.ts';
import { listen, TCP_OPTIONS } from './listener.ts';
import { plainBytes } from './plain-bytes.ts';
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

function connect(options: ConnectOptions, unref: boolean): Promise<Socket> {
  const { host, port, tls, timeoutMs = CONNECT_TIMEOUT_MS, signal } = options;
  return new Promise((resolve, reject) => {
    let socket: NetSocket;
    const stopWaiting = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
    };
    const abandon = (errno: string, cause?: Error): void => {
      stopWaiting();
      socket?.destroy();
      reject(new NetworkError('connect to', joinAddress(host, port), errno, cause));
    };
    const fail = (error: Error): void => abandon(errnoOf(error, 'EIO'), error);
    const cancel = (): void => abandon('ECANCELED');
    const timer = setTimeout(() => abandon('ETIMEDOUT'), timeoutMs);
    if (signal?.aborted) return cancel();
    signal?.addEventListener('abort', cancel);
    const connected = (): void => {
      stopWaiting();
      socket.off('error', fail);
      socket.pause();
      if (unref) socket.unref();
      resolve(new NodeSocket(socket));
    };
    try {
      socket =
        tls === undefined
          ? connectTcp({ host, port, ...TCP_OPTIONS }, connected)
          : nodeTls().connect({ host, port, ...TCP_OPTIONS, ...clientTlsOptions(tls, host) }, connected);
      socket.on('error', fail);
    } catch (error) {
      fail(error as Error); // unusable TLS material
    }
  });
}

type FullResponse = HttpResponse & { readonly body: Uint8Array };

function request(url: string, init: HttpClientRequest = {}): Promise<FullResponse> {
  return new Promise((resolve, reject) => {
    const target = new URL(url);
    const fail = (error: Error): void => {
      const errno = error.name === 'AbortError' ? 'ETIMEDOUT' : errnoOf(error, 'EIO');
      reject(new NetworkError(`${init.method ?? 'GET'} ${target.pathname} at`, target.host, errno, error));
    };
    const timeoutMs = init.timeoutMs ?? REQUEST_TIMEOUT_MS;
    // Node does not set content-length for the body of a DELETE request.
    const length = init.body === undefined ? {} : { 'content-length': String(Buffer.byteLength(init.body)) };
    const options = {
      method: init.method ?? 'GET',
      headers: { ...length, ...init.headers },
      agent: false,
      signal: AbortSignal.timeout(timeoutMs),
      ...(init.tls === undefined ? {} : clientTlsOptions(init.tls, target.hostname.replace(/^\[|\]$/g, ''))),
    };
    const sent = (target.protocol === 'https:' ? nodeHttps() : nodeHttp()).request(target, options, (response) => {
      collect(response).then(resolve, fail);
    });
    sent.on('error', fail);
    sent.end(init.body);
  });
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
