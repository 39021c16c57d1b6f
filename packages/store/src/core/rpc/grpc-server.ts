/** Creates the store's gRPC server with the configured limits. */
import type { GrpcGate } from '@tessera/access';
import type { Logger } from '@tessera/base';
import type { Env } from '@tessera/env';
import { DEFAULT_LIMITS, GrpcServer } from '@tessera/grpc';
import type { StoreConfig } from '../../config/items.ts';
import { rejectCommonName } from '../../tls.ts';
import { requestBudgets } from './request-budgets.ts';

export function newGrpcServer(
  { clock, tasks }: Env,
  config: StoreConfig,
  log: Logger,
  gate: GrpcGate | undefined,
): GrpcServer {
  const streamWindowBytes = config['server.grpc-stream-initial-window-size'];
  const allowed = config['security.cert-allowed-cn'];
  return new GrpcServer({
    clock,
    tasks,
    log: log.child({ name: 'grpc' }),
    limits: {
      concurrentStreams: config['server.grpc-concurrent-stream'],
      streamWindowBytes,
      connectionWindowBytes: Math.max(streamWindowBytes, DEFAULT_LIMITS.connectionWindowBytes),
    },
    budgetOf: requestBudgets(config['raftstore.raft-entry-max-size']),
    admit: gate?.admit,
    authorize: (socket) => rejectCommonName(allowed, socket.peerCommonName),
    ...(config['server.grpc-compression-type'] === 'gzip'
      ? { gzipFromBytes: config['server.grpc-min-message-size-to-compress'] }
      : {}),
  });
}
