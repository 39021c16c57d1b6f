/** Registers the debug and diagnostics services, with which operators inspect a running store. */

import { registerDiagnostics } from '@tessera/profiling/diagnostics';
import { apiOf } from '../../config/storage-api.ts';
import type { ServiceHost } from '../../core/service-host.ts';
import { DebugService } from './debug-service.ts';
import { RegionConsistency } from './region-consistency.ts';

export function openDebug(host: ServiceHost, metrics: () => Promise<string>, reencrypt: () => Promise<void>): void {
  const { env, ident, online, pd, log, server, storages } = host;
  const { store, clientOf } = host.replication;
  const config = online.current;
  const consistency = new RegionConsistency({ store, api: apiOf(config), log, pd, clientOf });
  new DebugService({
    store,
    clusterId: ident.clusterId,
    online,
    log,
    txn: storages.txn,
    responses: host.memory.grpc.responses,
    consistency,
    metrics,
    reencrypt,
  }).register(server);
  const files = { logFile: config['log.file.filename'], slowLogFile: config['slow-log-file'] };
  registerDiagnostics(server, { disk: env.disk, machine: env.machine, ...files });
}
