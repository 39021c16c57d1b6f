/**
 * The port on which other members reach this one. A single member runs without it if the port is in use. Several
 * single-member clusters with the default peer URL can therefore share a machine, as long as no member joins them.
 */

import type { ServerTls } from '@tessera/access/tls';
import { describeError } from '@tessera/base';
import type { Env, Listener } from '@tessera/env';
import { GrpcServer } from '@tessera/grpc';
import { checkUrl, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { addressOf, listenerTls } from '../port/client-port.ts';
import type { Users } from '../users/users.ts';

/** Large enough for large transactions. Snapshots are sent in chunks. */
const MESSAGE_BYTES = 1 << 30;

export interface PeerPort {
  readonly server: GrpcServer;
  /** Undefined if the port could not be opened. */
  readonly url: string | undefined;
  /** The error that prevented opening the port. */
  readonly fault: unknown;
  close(): Promise<void>;
}

export async function openPeerPort(
  env: Env,
  config: PdConfig,
  options: {
    readonly tls: ServerTls | undefined;
    readonly isOptional: boolean;
    readonly users: Users | undefined;
  },
): Promise<PeerPort> {
  const { clock, tasks, log } = env;
  const server = new GrpcServer({
    clock,
    tasks,
    log,
    limits: { receiveMessageBytes: MESSAGE_BYTES },
    admit: options.users?.grpc.admit,
    authorize: (socket) => options.tls?.allowedNames.reject(socket),
  });
  const url = checkUrl('peer-urls', splitUrls(config['peer-urls'])[0] ?? '');
  let listener: Listener;
  try {
    listener = await env.network.listen({
      ...addressOf(url),
      ...(options.tls === undefined ? {} : { tls: listenerTls(options.tls) }),
      onSocket: (socket) => server.onSocket(socket),
    });
  } catch (error) {
    if (!options.isOptional) throw error;
    log.info?.('failed to listen on peer-urls, so no other member can join', {
      url: url.href,
      error: describeError(error),
    });
    return { server, url: undefined, fault: error, close: async () => server.close() };
  }
  const close = async (): Promise<void> => {
    await listener.close();
    server.close();
  };
  return { server, url: `${url.protocol}//${url.hostname}:${listener.port}`, fault: undefined, close };
}
