/** Creates the store's gRPC server with the configured limits. */

import type { GrpcGate } from '@tessera/access';
import type { AllowedNames } from '@tessera/access/tls';
import type { Logger } from '@tessera/base';
import type { Env } from '@tessera/env';
import { DEFAULT_LIMITS, GrpcServer, type ServerMemory } from '@tessera/grpc';
import { messageEncoding } from '../../config/effective-config.ts';
import type { StoreConfig } from '../../config/items.ts';
import { requestBudgets } from './request-budgets.ts';

export function newGrpcServer(
  { clock, tasks }: Env,
  config: StoreConfig,
  shares: ServerMemory,
  log: Logger,
  gate: GrpcGate | undefined,
  allowedNames: AllowedNames | undefined,
): GrpcServer {
  const streamWindowBytes = config['server.grpc-stream-initial-window-size'];
  const totalBufferBytes = Math.min(config['server.grpc-memory-pool-quota'], DEFAULT_LIMITS.totalBufferBytes);
  const encoding = messageEncoding(config);
  return new GrpcServer({
    clock,
    tasks,
    log: log.child({ name: 'grpc' }),
    limits: {
      concurrentStreams: config['server.grpc-concurrent-stream'],
      totalBufferBytes,
      // One client that stops reading must not use up the pool.
      connectionBufferBytes: Math.min(totalBufferBytes / 2, DEFAULT_LIMITS.connectionBufferBytes),
      streamWindowBytes,
      connectionWindowBytes: Math.max(streamWindowBytes, DEFAULT_LIMITS.connectionWindowBytes),
    },
    shares,
    budgetOf: requestBudgets(config['raftstore.raft-entry-max-size']),
    admit: gate?.admit,
    authorize: (socket) => {
      const reason = allowedNames?.reject(socket);
      // The text follows TiKV's.
      const allowed = config['security.cert-allowed-cn'].join(', ');
      return reason && `Common name check fail, reason: ${reason}, cert_allowed_cn: ${allowed}`;
    },
    ...(encoding && { encoding, gzipFromBytes: config['server.grpc-min-message-size-to-compress'] }),
  });
}
