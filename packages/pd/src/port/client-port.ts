/** The client port, which serves gRPC and the HTTP API on one listener, with or without TLS. */

import type { ServerTls } from '@tessera/access/tls';
import { must } from '@tessera/base';
import { type Env, type HttpResponse, type Memory, MemoryBudget, type TlsOptions } from '@tessera/env';
import { DEFAULT_BUDGET, DEFAULT_LIMITS, GrpcServer, type MethodEntry, serverMemory } from '@tessera/grpc';
import { PD } from '@tessera/proto/pdpb';
import { checkUrl, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Users } from '../users/users.ts';
import type { UserRequest } from './router.ts';

/**
 * Flow-control window of a stream. Requests are small. A store that reports all its regions at once must not fill an
 * event-loop iteration with heartbeats, because that would delay timestamp requests.
 */
const STREAM_WINDOW_BYTES = 256 * 1024;

/**
 * During unsafe recovery a store heartbeat reports every replica of the store, with about fifteen elements for each.
 */
const STORE_REPORT_BUDGET = { ...DEFAULT_BUDGET, elements: 4 * DEFAULT_BUDGET.elements };

export interface ClientPort {
  readonly server: GrpcServer;
  /** Scheme, host and the port that the listener is bound to. */
  readonly url: string;
  close(): Promise<void>;
}

export interface ClientPortOptions {
  readonly env: Env;
  readonly config: PdConfig;
  readonly tls: ServerTls | undefined;
  readonly log: Env['log'];
  /** See `ServerOptions.route`. */
  readonly route: (path: string) => MethodEntry | undefined;
  readonly http: (request: UserRequest) => Promise<HttpResponse> | HttpResponse;
  readonly users: Users | undefined;
}

/** Rejects with NetworkError if the port is in use. */
export async function openClientPort({
  env,
  config,
  tls,
  log,
  route,
  http,
  users,
}: ClientPortOptions): Promise<ClientPort> {
  const server = new GrpcServer({
    clock: env.clock,
    tasks: env.tasks,
    log,
    limits: {
      receiveMessageBytes: config['max-request-bytes'],
      streamWindowBytes: Math.min(STREAM_WINDOW_BYTES, DEFAULT_LIMITS.streamWindowBytes),
    },
    shares: env.memory && serverMemory(new MemoryBudget(env, budgetBytes(env.memory)), DEFAULT_LIMITS.totalBufferBytes),
    authorize: (socket) => tls?.allowedNames.reject(socket),
    budgetOf: (path) => (path === PD.StoreHeartbeat.path ? STORE_REPORT_BUDGET : undefined),
    admit: users?.grpc.admit,
    route,
  });
  const url = must(splitUrls(config['client-urls']).map((text) => checkUrl('client-urls', text))[0], 'one client URL');
  const listener = await env.network.listen({
    ...addressOf(url),
    ...(tls === undefined ? {} : { tls: listenerTls(tls) }),
    onSocket: (socket) => server.onSocket(socket),
    onHttpRequest: async (request) => {
      const refusal = tls?.allowedNames.reject(request);
      if (refusal !== undefined) return { status: 403, body: refusal };
      const response = await http(
        users === undefined ? request : { ...request, user: await users.http.userOf(request) },
      );
      if (response.status === 500) {
        const error = typeof response.body === 'string' ? response.body.slice(0, 500).trim() : undefined;
        const path = request.target.split('?')[0]?.slice(0, 200);
        server.requestLog.warn?.('HTTP request failed', { method: request.method, path, error });
      }
      return response;
    },
  });
  // Keep the configured host, but use the port that was actually bound.
  return { server, url: `${url.protocol}//${url.hostname}:${listener.port}`, close: () => listener.close() };
}

/** Both ports require a client certificate. */
export function listenerTls({ material }: ServerTls): TlsOptions {
  return { material, requireClientCertificate: true, alpn: ['h2', 'http/1.1'] };
}

/** Returns the host and port of a URL, for listening or connecting. */
export function addressOf(url: URL): { readonly host: string; readonly port: number } {
  const usual = url.protocol === 'https:' ? 443 : 80;
  return { host: url.hostname.replace(/^\[(.*)\]$/, '$1'), port: url.port === '' ? usual : Number(url.port) };
}

/** Requests and responses may take a third of the memory. The rest is for the process and the state of the cluster. */
function budgetBytes({ totalBytes }: Memory): number {
  return Math.floor(totalBytes / 3);
}
