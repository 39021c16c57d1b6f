/**
 * The two ports of a store: gRPC for clients and other stores, and HTTP for operators. Both use TLS if certificates are
 * configured.
 */

import type { ServerTls } from '@tessera/access/tls';
import type { Env, HttpHandler, Listener, ListenOptions, Socket, TlsOptions } from '@tessera/env';
import { parseAddress } from '../../config/config.ts';
import type { StoreConfig } from '../../config/items.ts';
import { StoreError } from '../common/store-ident.ts';

/** The resident memory of an idle connection with one stream. */
const CONNECTION_BYTES = { plain: 24 * 1024, tls: 96 * 1024 } as const;
/** Connections may take this part of the memory limit. The memory guard withholds what they use from the caches. */
const CONNECTIONS_SHARE = 1 / 3;

/** With TLS, clients must present a certificate (mutual TLS). */
export function listenGrpc(
  env: Env,
  config: StoreConfig,
  certificates: ServerTls | undefined,
  memoryLimitBytes: number | undefined,
  onSocket: (socket: Socket) => void,
): Promise<Listener> {
  const tls = certificates && { material: certificates.material, requireClientCertificate: true, alpn: ['h2'] };
  const connectionBytes = tls === undefined ? CONNECTION_BYTES.plain : CONNECTION_BYTES.tls;
  const connectionsMax = memoryLimitBytes && Math.ceil((memoryLimitBytes * CONNECTIONS_SHARE) / connectionBytes);
  return listen(env, 'server.addr', config['server.addr'], tls, { onSocket, connectionsMax });
}

/**
 * Returns undefined if `server.status-addr` is empty. Client certificates are required only if their names are
 * checked. With users they are always requested, because TiDB and BR have no other credentials.
 */
export async function listenStatus(
  env: Env,
  config: StoreConfig,
  certificates: ServerTls | undefined,
  onHttpRequest: HttpHandler,
): Promise<Listener | undefined> {
  const address = config['server.status-addr'];
  if (address === '') return undefined;
  const hasNames = config['security.users'] && config['security.cluster-token-path'] === '';
  const requireClientCertificate = hasNames || certificates?.allowedNames.isRestricted === true;
  const requestClientCertificate = config['security.users'];
  const tls = certificates && { material: certificates.material, requireClientCertificate, requestClientCertificate };
  return await listen(env, 'server.status-addr', address, tls, { onHttpRequest });
}

async function listen(
  env: Env,
  key: string,
  text: string,
  tls: TlsOptions | undefined,
  handlers: Pick<ListenOptions, 'onSocket' | 'onHttpRequest' | 'connectionsMax'>,
): Promise<Listener> {
  const address = parseAddress(text);
  if (address === undefined) throw new StoreError('KV:Config:Invalid', `${key}: must be host:port, got "${text}"`);
  return await env.network.listen({ ...address, ...handlers, ...(tls === undefined ? {} : { tls }) });
}

/** Returns an empty string if there is no status port. */
export function statusAddressOf(config: StoreConfig, listener: Listener | undefined): string {
  if (listener === undefined) return '';
  return config['server.advertise-status-addr'] || withPort(config['server.status-addr'], listener.port);
}

/** Replaces port 0 in `address` with the port that the operating system assigned. */
export function withPort(address: string, port: number): string {
  return address.replace(/:0$/, `:${port}`);
}
