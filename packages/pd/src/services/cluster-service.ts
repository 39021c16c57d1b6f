/** pdpb.PD: bootstrap, ID allocation, stores, the cluster record, restore markers and minimum resolved timestamps. */
import { earlyRefusal, storeRefusal } from '@tessera/base/version';
import { GrpcError, type ServerCall, Status, UNVERSIONED_AGENT } from '@tessera/grpc';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { invalidBootstrap } from '../cluster/cluster.ts';
import { ALREADY_BOOTSTRAPPED, Failure, unknown } from '../cluster/failure.ts';
import { formatVersion } from '../cluster/version.ts';
import type { LeaderContext } from '../context.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;

/**
 * The maximum count of one AllocID request. It is far more than a store needs, and prevents exhausting the ID space.
 */
const MAX_IDS = 1_000_000;

/** Throws if a store that does not announce its release in its calls is too old, which its git hash shows. */
function checkRelease(call: ServerCall, store: metapb.Store | undefined): void {
  if (store === undefined || call.metadata.get('user-agent') !== UNVERSIONED_AGENT) return;
  const refusal = store.gitHash === '' ? earlyRefusal(`store ${store.id}`) : storeRefusal(store);
  if (refusal !== undefined) throw new GrpcError(Status.PERMISSION_DENIED, refusal);
}

export function registerClusterService(rpc: Rpc, pd: LeaderContext): void {
  const { cluster } = pd;

  rpc.pd(PD.IsBootstrapped, () => ({ bootstrapped: cluster.bootstrapped }));
  rpc.pd(PD.Bootstrap, async (request, call) => {
    checkRelease(call, request.store);
    if (cluster.bootstrapped) return ALREADY_BOOTSTRAPPED;
    const problem = invalidBootstrap(request);
    const { store, region } = request;
    if (problem !== undefined || store === undefined || region === undefined) {
      throw new GrpcError(Status.INVALID_ARGUMENT, problem ?? 'malformed bootstrap request');
    }
    return (await cluster.bootstrap(store, region)) ?? { replicationStatus: pd.replication.status };
  });
  rpc.pd(PD.AllocID, async ({ count }) => {
    // Requests of older stores have no count.
    const wanted = Math.max(1, count);
    if (wanted > MAX_IDS) return unknown(`cannot allocate ${wanted} ids at a time, at most ${MAX_IDS}`);
    return { id: await pd.ids.allocate(wanted), count: wanted };
  });
  rpc.pd(PD.IsSnapshotRecovering, () => ({ marked: pd.storage.get(pd.keys.snapshotRecovering) !== undefined }));

  rpc.pd(PD.GetStore, ({ storeId }) => {
    const store = cluster.stores.get(storeId);
    if (store === undefined) return cluster.missing ?? unknown(`invalid store ID ${storeId}, not found`);
    return { store: store.meta, stats: store.stats };
  });
  rpc.pd(PD.GetAllStores, ({ excludeTombstoneStores }) => {
    const stores = cluster.stores.all().map(({ meta }) => meta);
    const kept = excludeTombstoneStores ? stores.filter((meta) => meta.state !== metapb.StoreState.Tombstone) : stores;
    return cluster.missing ?? { stores: kept };
  });
  rpc.pd(PD.PutStore, async ({ store }, call) => {
    checkRelease(call, store);
    if (cluster.missing !== undefined) return cluster.missing;
    if (store === undefined) throw new GrpcError(Status.INVALID_ARGUMENT, 'invalid put store: store is missing');
    return (await cluster.stores.put(store)) ?? { replicationStatus: pd.replication.status };
  });
  rpc.pd(PD.StoreHeartbeat, ({ stats, load, storeReport, drAutosyncStatus }, call) => {
    if (stats === undefined) throw new GrpcError(Status.INVALID_ARGUMENT, 'invalid store heartbeat: stats are missing');
    if (cluster.missing !== undefined) return cluster.missing;
    checkRelease(call, cluster.stores.get(stats.storeId)?.meta);
    const meta = cluster.storeHeartbeat(stats, load);
    if (meta instanceof Failure) return meta;
    pd.witnesses?.noteRequestOfStore();
    if (stats.interval !== undefined)
      pd.metrics.reports.store(stats.interval.endTimestamp - stats.interval.startTimestamp);
    pd.replication.storeReported(stats.storeId, drAutosyncStatus);
    const clusterVersion = formatVersion(cluster.stores.clusterVersion());
    const recoveryPlan = pd.recovery.heartbeat(stats.storeId, storeReport);
    return { replicationStatus: pd.replication.status, clusterVersion, state: meta.nodeState, recoveryPlan };
  });

  rpc.pd(PD.GetClusterConfig, () => cluster.missing ?? { cluster: cluster.record });
  rpc.pd(PD.PutClusterConfig, async (request) => {
    if (cluster.missing !== undefined) return cluster.missing;
    if (request.cluster === undefined) throw new GrpcError(Status.INVALID_ARGUMENT, 'cluster config is missing');
    return (await cluster.putRecord(request.cluster)) ?? {};
  });
  rpc.pd(PD.ReportMinResolvedTS, ({ storeId, minResolvedTs }) => {
    return cluster.missing ?? cluster.stores.reportMinResolvedTs(storeId, minResolvedTs) ?? {};
  });
}
