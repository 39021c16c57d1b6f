/** The package's entry point: the raft-replicated regions of one store. */
export { listenTo, stopListening } from './apply/listeners.ts';
export { DEFAULT_RAFTSTORE_CONFIG, type RaftstoreConfig } from './config.ts';
export { raftMemoryBytes } from './memory-pressure.ts';
export type { StoreKind } from './messages/other-stores.ts';
export { finishSnapshot, openSnapshot, receiveMessages, removeStalePeer } from './messages/receive.ts';
export { QUERY_KINDS, type QueryKind, type ReadTraffic, readQueriesOf } from './peer/peer-stats.ts';
export type { ChangeListener, ImportedTables, Observer, RaftStoreOptions, Transport } from './ports.ts';
export { RaftStore } from './raftstore.ts';
export type { ReadCounts } from './read-counts.ts';
export { Recovery } from './recovery/recovery.ts';
export { withoutParting } from './region/key-groups.ts';
export { newEpoch, newPeer, newRegion, sameEpoch } from './region/region.ts';
export {
  countQuery,
  type RegionFacts,
  type StoreReads,
  silentMs,
  takeRegionFacts,
  takeStoreReads,
} from './region/region-stats.ts';
export { batchSplit, fittingSplitKeys, type KeySpan, type SplitIds } from './region/split-check.ts';
export { RegionKv } from './region-kv.ts';
export type { ReplicationMode } from './replication-mode.ts';
export { SlowTrend } from './slow-trend.ts';
export { RangeIndex } from './snapshot/range-index.ts';
export { RateLimiter } from './snapshot/rate-limiter.ts';
export type { SnapshotReceiver } from './snapshot/snapshot-receiver.ts';
export type { SentSnapshot } from './snapshot/snapshots.ts';
