/** Registers the debug, diagnostics and resource metering services, with which operators inspect a running store. */

import type { GrpcServerApi } from '@tessera/grpc';
import { registerDiagnostics } from '@tessera/profiling/diagnostics';
import { apiOf } from '../../config/storage-api.ts';
import type { Replicated } from '../../core/raft/replicate.ts';
import type { ServiceContext } from '../../core/rpc/service-context.ts';
import type { StoreContext } from '../../core/store-context.ts';
import { ResourceMetering } from '../metering/resource-metering.ts';
import { DebugService } from './debug-service.ts';
import { RegionConsistency } from './region-consistency.ts';

export function registerInspection(
  { env, config, ident, online, pd, log }: StoreContext,
  { store, clientOf }: Replicated,
  { server, context }: { readonly server: GrpcServerApi; readonly context: ServiceContext },
  metrics: () => Promise<string>,
): void {
  const consistency = new RegionConsistency({ store, api: apiOf(config), log, pd, clientOf });
  new DebugService({ store, clusterId: ident.clusterId, online, txn: context.txn, consistency, metrics }).register(
    server,
  );
  new ResourceMetering(context, online).register(server);
  const files = { logFile: config['log.file.filename'], slowLogFile: config['slow-log-file'] };
  registerDiagnostics(server, { disk: env.disk, machine: env.machine, ...files });
}
