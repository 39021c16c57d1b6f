/** The package's entry point: the raft-replicated regions of one store. */

export type { StoreReads } from './admin/region-stats.ts';
export { batchSplit, fittingSplitKeys } from './admin/split-check.ts';
export { type OpenedRaftStore, openRaftStore, type RaftStoreApi } from './api.ts';
export type { RaftstoreConfig } from './common/config.ts';
export type { ChangeListener, ImportedTables, Observer, Transport } from './common/ports.ts';
export { type RaftMemory, raftMemory } from './common/raft-memory.ts';
export type { StoreKind } from './common/remote-stores.ts';
export { SlowTrend } from './common/slow-trend.ts';
export { QUERY_KINDS, type QueryKind, type ReadTraffic, readQueriesOf, requestWork } from './peer/peer-stats.ts';
export type { Replica } from './peer/replica.ts';
/** For the simulator and benchmarks. Packages use `openRaftStore`, which `tools/tidy.ts` enforces. */
export { RaftStore } from './raftstore.ts';
export type { ReadCounts } from './read-counts.ts';
export { isOnlyVoter } from './region/amnesia-record.ts';
export { encodedBoundaryNear, withoutParting } from './region/key-groups.ts';
export { newEpoch, newPeer, newRegion, sameEpoch } from './region/region.ts';
export { RegionKv } from './region-kv.ts';
export { describeRange } from './repair/repairs.ts';
export type { SnapshotReceiver } from './snapshot/snapshot-receiver.ts';
export type { SentSnapshot } from './snapshot/snapshots.ts';
export type { ReplicationMode } from './store/replication-mode.ts';
