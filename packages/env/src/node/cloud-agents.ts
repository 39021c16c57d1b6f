/**
 * The HTTP agents of all cloud SDKs. They connect as `dial.ts` does, use the proxy that the environment names, and close a
 * connection that has stalled. They do not limit the number of connections, because their callers limit their requests.
 */
import { once } from 'node:events';
import type { Agent, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import { isIP, type Socket } from 'node:net';
import { describeError } from '@tessera/base';
import { errnoOf } from '../faults.ts';
import { dial, resolveHost } from './dial.ts';
import { nodeHttp, nodeHttps } from './http.ts';
import { nodeTls } from './lazy-tls.ts';
import { proxyFor } from './proxy-variables.ts';
import { joinAddress } from './socket.ts';
import { nodeVariables } from './variables.ts';

const CONNECT_MS = 30_000;
const STALL_MS = 60_000;
const CHECK_MS = 5000;
/** The progress of an upload is invisible once the kernel or a proxy has buffered it. All uploads together may be this slow. */
const UPLOAD_BYTES_PER_MS_MIN = 32;

export interface AgentOptions {
  /** Replaces the trusted certificate authorities. */
  readonly ca?: string | undefined;
  /** Whether any of the proxy variables applies to both schemes, as it does in the SDKs of Google and Azure. */
  readonly usesAnyProxy?: boolean;
  /** The time limit of a TCP handshake. */
  readonly connectMs?: number;
  /** The time after which a connection that receives nothing is closed. */
  readonly stallMs?: number;
}

function timedOut(message: string): Error {
  return Object.assign(new Error(message), { code: 'ETIMEDOUT' });
}

export class CloudAgents {
  readonly httpAgent: Agent;
  readonly httpsAgent: Agent;
  readonly #options: AgentOptions;
  /** Cancels the connection attempts, which would keep the process alive. */
  #connecting = new AbortController();
  #lookups = 0;
  #lookupMs = 0;
  #countedMs = 0;

  constructor(options: AgentOptions = {}) {
    const { ca } = options;
    this.#options = options;
    this.httpAgent = this.#adapt(new (nodeHttp().Agent)({ keepAlive: true }), 'HTTP_PROXY');
    this.httpsAgent = this.#adapt(new (nodeHttps().Agent)({ keepAlive: true, ...(ca && { ca }) }), 'HTTPS_PROXY');
  }

  /** The total time for which a name lookup has been in flight. It says nothing about an endpoint, so timeouts exclude it. */
  lookupMs(): number {
    const nowMs = performance.now();
    if (this.#lookups > 0) this.#lookupMs += nowMs - this.#countedMs;
    this.#countedMs = nowMs;
    return this.#lookupMs;
  }

  /** Fails the requests that are waiting for a connection. The SDKs cannot do that when they abort a request. */
  cancelConnecting(): void {
    this.#connecting.abort(timedOut('the connection attempt was canceled'));
    this.#connecting = new AbortController();
  }

  #adapt(agent: Agent, variable: string): Agent {
    const variables = this.#options.usesAnyProxy ? ['HTTPS_PROXY', 'ALL_PROXY', 'HTTP_PROXY'] : [variable];
    const secure = variable === 'HTTPS_PROXY' ? agent.createConnection.bind(agent) : undefined;
    agent.createConnection = (options: RequestOptions, done) => {
      const open = async (): Promise<Socket> => {
        const socket = await this.#connect(options.host ?? '', Number(options.port), variables);
        const stream = (secure?.({ ...options, socket } as RequestOptions) as Socket | undefined) ?? socket;
        closeIfStalled(stream, this.#options.stallMs ?? STALL_MS);
        return stream;
      };
      open().then(
        (stream) => done?.(null, stream),
        (error: Error) => done?.(error, undefined as never),
      );
      return undefined;
    };
    return agent;
  }

  /** A proxy that is set for other programs often cannot reach a private endpoint, so a direct connection is tried next. */
  async #connect(host: string, port: number, variables: readonly string[]): Promise<Socket> {
    const { signal } = this.#connecting;
    const proxy = proxyFor(host, port, variables, nodeVariables);
    if (proxy === undefined) return await this.#dial(host, port, signal);
    return await this.#tunnel(proxy, joinAddress(host, port), signal).catch((ofProxy: unknown) =>
      this.#dial(host, port, signal).catch((error: unknown) => {
        const message = `proxy ${proxy.host}: ${describeError(ofProxy)}; without it: ${describeError(error)}`;
        throw Object.assign(new Error(message), { code: errnoOf(ofProxy, 'ECONNREFUSED') });
      }),
    );
  }

  async #dial(host: string, port: number, canceled: AbortSignal): Promise<Socket> {
    this.lookupMs();
    this.#lookups++;
    const addresses = await resolveHost(host).finally(() => {
      this.lookupMs();
      this.#lookups--;
    });
    const timeout = new AbortController();
    const timer = setTimeout(
      () => timeout.abort(timedOut(`connect ETIMEDOUT ${joinAddress(host, port)}`)),
      this.#options.connectMs ?? CONNECT_MS,
    );
    const signal = AbortSignal.any([canceled, timeout.signal]);
    return await dial(addresses, { port, noDelay: true }, signal).finally(() => clearTimeout(timer));
  }

  async #tunnel(proxy: URL, target: string, canceled: AbortSignal): Promise<Socket> {
    const host = proxy.hostname.replace(/^\[|\]$/g, '');
    const isSecure = proxy.protocol === 'https:';
    const plain = await this.#dial(host, Number(proxy.port || (isSecure ? 443 : 80)), canceled);
    const { unescape: decode } = process.getBuiltinModule('node:querystring');
    const login = Buffer.from(decode(`${proxy.username}:${proxy.password}`)).toString('base64');
    const request = nodeHttp().request({
      method: 'CONNECT',
      path: target,
      headers: { host: target, ...(proxy.username !== '' && { 'proxy-authorization': `Basic ${login}` }) },
      createConnection: () =>
        isSecure ? nodeTls().connect({ socket: plain, host, ...(isIP(host) === 0 && { servername: host }) }) : plain,
    });
    const timer = setTimeout(() => request.destroy(timedOut('no response to CONNECT')), CONNECT_MS);
    try {
      const [response, socket] = (await once(request.end(), 'connect', { signal: canceled })) as [
        IncomingMessage,
        Socket,
      ];
      if (response.statusCode === 200) return socket;
      throw new Error(`CONNECT ${target} was rejected with ${response.statusCode} ${response.statusMessage}`);
    } catch (error) {
      request.on('error', () => {}).destroy();
      plain.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** The connections of this process whose request may still be in transit. They share the link. */
const sending = new Set<Socket>();

/** Closes a connection that has received nothing for `stallMs`, after its request has had time to arrive. */
function closeIfStalled(socket: Socket, stallMs: number): void {
  const checkMs = Math.min(CHECK_MS, stallMs);
  /** The number of written bytes that have arrived, as a response shows or as the minimum rate implies. */
  let arrivedBytes = 0;
  let quietMs = 0;
  // Unlike `on`, this does not start the flow of data.
  socket.prependListener('data', () => {
    arrivedBytes = socket.bytesWritten;
    quietMs = 0;
  });
  const timer = setInterval(() => {
    if (arrivedBytes < socket.bytesWritten) {
      sending.add(socket);
      arrivedBytes = Math.min(socket.bytesWritten, arrivedBytes + (checkMs * UPLOAD_BYTES_PER_MS_MIN) / sending.size);
      quietMs = 0;
      return;
    }
    sending.delete(socket);
    quietMs += checkMs;
    if (quietMs > stallMs) socket.destroy(timedOut(`the connection has stalled for ${stallMs / 1000} s`));
  }, checkMs).unref();
  socket.once('close', () => {
    clearInterval(timer);
    sending.delete(socket);
  });
}
