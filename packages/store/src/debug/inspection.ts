/** Registers the debug and diagnostics services, with which operators inspect a running store. */

import type { GrpcServerFace } from '@tessera/grpc';
import { registerDiagnostics } from '@tessera/profiling/diagnostics';
import type { Replicated } from '../raft/replicate.ts';
import type { ServiceContext } from '../service/service-context.ts';
import type { StoreContext } from '../store-context.ts';
import { DebugService } from './debug-service.ts';

export function registerInspection(
  { env, config, ident, online }: StoreContext,
  { store }: Replicated,
  { server, context }: { readonly server: GrpcServerFace; readonly context: ServiceContext },
  metrics: () => Promise<string>,
): void {
  new DebugService({ store, clusterId: ident.clusterId, online, txn: context.txn, metrics }).register(server);
  const files = { logFile: config['log.file.filename'], slowLogFile: config['slow-log-file'] };
  registerDiagnostics(server, { disk: env.disk, machine: env.machine, ...files });
}
