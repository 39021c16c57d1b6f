/** The services with which operators inspect a store: metrics, profiles, the status pages and the debug service. */
import { openProfiling } from '@tessera/profiling';
import { STORE_VERSION } from './core/common/version.ts';
import { RaftMetrics } from './core/raft/raft-metrics.ts';
import { memoryHolders } from './core/resources/memory.ts';
import type { Rpc } from './core/rpc/open-rpc.ts';
import type { ServiceHost } from './core/service-host.ts';
import type { StoreContext } from './core/store-context.ts';
import type { BusyKeys } from './services/busy-keys/busy-keys.ts';
import { openDebug } from './services/debug/open-debug.ts';
import { ResourceMetering } from './services/metering/resource-metering.ts';
import type { Reencryption } from './services/reencryption/reencryption.ts';
import { StatusServer } from './services/status/status-server.ts';
import { StoreMetrics, type StoreMetricsParts } from './services/status/store-metrics.ts';
import { TxnMetrics } from './services/status/txn-metrics.ts';

export interface InspectedParts
  extends Pick<StoreMetricsParts, 'feed' | 'repair' | 'heartbeat' | 'space' | 'reporter' | 'memory' | 'memoryGuard'>,
    Pick<StoreContext, 'options' | 'users' | 'certificates'>,
    Pick<Rpc, 'context'> {
  readonly busyKeys: BusyKeys;
  readonly reencryption: Reencryption;
}

export async function openInspection(host: ServiceHost, inspected: InspectedParts): Promise<StatusServer> {
  const { env, log, online, parts, observers, background, encryption, pd, server, replication } = host;
  const { options, context, repair, heartbeat } = inspected;
  const { store } = replication;
  const { clock } = env;
  // Profiles contain only function names, so they are not encrypted and standard tools can open them.
  const profiling = await openProfiling(env, log, {
    directory: `${online.current['storage.data-dir']}/profiles`,
    sizeMax: online.current['profiling.size-limit'],
    drawn: true,
    secondsDefault: 10,
    holders: () => memoryHolders(host.memory.budget, replication),
  });
  parts.defer(() => profiling.close());
  new ResourceMetering(host).register(server);
  const raft = new RaftMetrics(replication.kv.reads);
  observers.add(raft);
  const metrics = new StoreMetrics({
    ...inspected,
    background,
    pd,
    pushDown: context.coprocessor,
    requests: context.metrics,
    txn: new TxnMetrics(context.txn),
    env,
    raft,
    cpuSeconds: options.cpuSeconds,
    safeTs: (regionId) => context.txn.safeTs(regionId),
    clock,
    flow: context.flow,
    resources: context.resources,
    server,
    encryption,
    replication,
    config: online,
    version: STORE_VERSION,
    gitHash: options.gitHash ?? '',
    sharesProcess: options.processMetrics !== undefined,
    processMetrics: options.processMetrics ?? true,
  });
  parts.defer(async () => metrics.close());
  openDebug(
    host,
    () => metrics.text(),
    () => inspected.reencryption.run(),
  );
  return new StatusServer({
    clock,
    metrics,
    diskHealth: store.diskHealth,
    profiles: profiling.pages,
    repair,
    encryptionStatus: () => inspected.reencryption.status(),
    slowLog: context.metrics.slowLog,
    busyKeys: inspected.busyKeys,
    resources: context.resources,
    config: online,
    gate: inspected.users?.http,
    allowedNames: inspected.certificates?.allowedNames,
    isRemoved: () => heartbeat.isRemoved,
    peerOf: (regionId) => store.replicas.get(regionId),
  });
}
