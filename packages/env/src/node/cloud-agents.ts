/**
 * The HTTP agents of all cloud SDKs. They connect as `dial.ts` does, and close a connection that has stalled. If the
 * environment names a proxy, Node.js makes the connections, and only `NO_PROXY` leads around the proxy. The agents do not
 * limit the number of connections, because their callers limit their requests.
 */
import type { Agent, ClientRequest } from 'node:http';
import type { RequestOptions } from 'node:https';
import type { Socket } from 'node:net';
import { isError } from '@tessera/base';
import { dial, resolveHost } from './dial.ts';
import { nodeHttp, nodeHttps } from './http.ts';
import { proxyEnvOf } from './proxy-variables.ts';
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

/** A tunnel that fails counts as an outage, which callers retry, unless the proxy has denied it. */
function classified(error: Error & { code?: string; statusCode?: number }): Error {
  const isDenied = error.statusCode === 403 || error.statusCode === 407;
  return error.code === 'ERR_PROXY_TUNNEL' && !isDenied ? Object.assign(error, { code: 'ECONNREFUSED' }) : error;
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
    this.#options = options;
    this.httpAgent = this.#agentFor('HTTP_PROXY');
    this.httpsAgent = this.#agentFor('HTTPS_PROXY');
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

  #agentFor(variable: 'HTTP_PROXY' | 'HTTPS_PROXY'): Agent {
    const { ca, usesAnyProxy } = this.#options;
    const proxyEnv = proxyEnvOf(usesAnyProxy ? ['HTTPS_PROXY', 'ALL_PROXY', 'HTTP_PROXY'] : [variable], nodeVariables);
    const isSecure = variable === 'HTTPS_PROXY';
    const Class = isSecure ? nodeHttps().Agent : nodeHttp().Agent;
    const settings = { keepAlive: true, ...(ca && { ca }) };
    if (proxyEnv !== undefined && !isError(proxyEnv)) return this.#watch(new Class({ ...settings, proxyEnv }));
    const agent = new Class(settings);
    const secure = isSecure ? agent.createConnection.bind(agent) : undefined;
    agent.createConnection = (options: RequestOptions, done) => {
      const open = async (): Promise<Socket> => {
        if (proxyEnv !== undefined) throw proxyEnv;
        const socket = await this.#dial(options.host ?? '', Number(options.port), this.#connecting.signal);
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

  /** Adds the time limits to an agent that makes its own connections. A request gets its socket when the tunnel is open. */
  #watch(agent: Agent): Agent {
    const { connectMs = CONNECT_MS, stallMs = STALL_MS } = this.#options;
    const opening = new WeakSet<object>();
    const createConnection = agent.createConnection.bind(agent);
    agent.createConnection = (options: RequestOptions, done) => {
      const socket = createConnection(options, (error, stream) => {
        opening.delete(socket);
        done?.(error && classified(error), stream);
      }) as Socket;
      opening.add(socket);
      const signal = AbortSignal.any([this.#connecting.signal, AbortSignal.timeout(connectMs)]);
      const expire = (): void => {
        if (!opening.has(socket) && !socket.connecting) return;
        socket.destroy(
          timedOut(`connect ETIMEDOUT ${joinAddress(options.host ?? '', Number(options.port))} or its proxy`),
        );
      };
      signal.addEventListener('abort', expire);
      return socket.once('close', () => signal.removeEventListener('abort', expire));
    };
    const pool = agent as Agent & { addRequest(request: ClientRequest, ...rest: unknown[]): void };
    const addRequest = pool.addRequest.bind(agent);
    pool.addRequest = (request, ...rest) => {
      request.once('socket', (socket) => {
        opening.delete(socket);
        if (!request.reusedSocket) closeIfStalled(socket, stallMs);
      });
      addRequest(request, ...rest);
    };
    return agent;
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
