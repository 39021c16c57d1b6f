/** What `client` and `tables` build on. Applications reach it through `client`. */
export type { BatchSizer } from './common/batch-sizer.ts';
export { isInCallbackOf, runCallback } from './common/callback-context.ts';
export { outsideCallbacks, strayCall } from './common/callback-guard.ts';
export type { ClientCore } from './common/client-core.ts';
export { copyArgument } from './common/copy-argument.ts';
export type { DatabaseStamp } from './common/database-stamp.ts';
export { type KeySpace, TXN_V1_KEYS, V1_KEYS, v2Keys } from './common/key-space.ts';
export { type Latch, Latches, type Payload, type Predicate, type WaitObserver } from './common/latches.ts';
export { isPermissionDenied } from './common/permission-denied.ts';
export { observeReads, reportRange } from './common/read-observer.ts';
export type { SchemaLeases } from './common/schema-leases.ts';
export type { AtomicBatch, AtomicResult } from './raw/raw-atomic.ts';
export { RawClient } from './raw/raw-client.ts';
export type { Checksum, CompareAndSwapResult } from './raw/raw-commands.ts';
export type { PutOptions, RangeOptions, RawOptions, ScanOptions, WriteOptions } from './raw/raw-options.ts';
export type { Command, Open, RegionRequest, RegionResponse } from './routing/call.ts';
export { DirectConnection } from './routing/direct-connection.ts';
export { operationLimits, type StoreRange, visitRange } from './routing/fan-out.ts';
export {
  type Bytes,
  isByteArray,
  type KeySelector,
  rangeOf,
  rangeToDelete,
  sortedDistinct,
} from './routing/key-arguments.ts';
export type { KvPair, Page } from './routing/kv-pair.ts';
export type { CachedRegion } from './routing/region-cache.ts';
export type { RequestTrace } from './routing/request-trace.ts';
export { type CallOptions, Router } from './routing/router.ts';
export { type FetchPage, PAGE_BYTES, walk, withStop } from './routing/scan.ts';
export { StoreConnection } from './routing/store-connection.ts';
export { visitRegions } from './routing/visit-regions.ts';
export { ContentionManager } from './txn/contention.ts';
export { type DeleteRangeOptions, deleteRange } from './txn/delete-range.ts';
export { EarlierWrites } from './txn/earlier-writes.ts';
export { Footprint } from './txn/footprint.ts';
export {
  collectGarbage,
  GC_OPTIONS,
  type GcOptions,
  type GcResult,
  RESOLVE_LOCKS_OPTIONS,
  type ResolveLocksOptions,
  resolveLocks,
} from './txn/gc.ts';
export { GcHolds } from './txn/gc-holds.ts';
export { InternalClient } from './txn/internal-client.ts';
export { keyFailure, type Lock } from './txn/key-errors.ts';
export type { Operation } from './txn/operation.ts';
export { PipelinedTransaction } from './txn/pipelined-transaction.ts';
export { cutRanges, DAG_REQUEST } from './txn/plan-ranges.ts';
export { gatherPlan, walkPlan } from './txn/plan-walk.ts';
export { type RangeFence, withRangeFence } from './txn/range-fence.ts';
export type { RepeatableQuery } from './txn/read-validator.ts';
export type { PendingWrite, ReadView } from './txn/read-view.ts';
export { beginTransaction, runTransaction } from './txn/run-transaction.ts';
export { MOVABLE, Snapshot } from './txn/snapshot.ts';
export type { PrefetchHint, ReadKeys, StepQueue } from './txn/step-queue.ts';
export type { Transaction, TransactionState } from './txn/transaction.ts';
export type { ScanRequest } from './txn/txn-commands.ts';
export { TxnContext, type TxnEnv } from './txn/txn-context.ts';
export {
  type BeginOptions,
  CALL_OPTIONS,
  extraOf,
  type LockKeysOptions,
  type LockOptions,
  type Priority,
  type ReadOptions,
  type RunOptions,
  readingOf,
  SNAPSHOT_OPTIONS,
  type SnapshotOptions,
  type TxnScanOptions,
} from './txn/txn-options.ts';
export type { WorkSpreader } from './txn/work-spreader.ts';
export { trackWrites } from './txn/write-tracker.ts';
export type { Change, DeleteChange, DeleteRangeChange, GapChange, PutChange, RawChange } from './watch/change.ts';
export type { ChangeReader } from './watch/change-reader.ts';
export { readChanges, type WatchContext, watchTxn } from './watch/open-watch.ts';
export type { Watch, WatchOptions, WatchRange } from './watch/watch.ts';
