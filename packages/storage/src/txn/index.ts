/** Transactional commands as pure actions over a reader. See the package's DESIGN.md. */
export { checkSecondaryLocks } from './check-secondary-locks.ts';
export { checkTxnStatus, txnHeartBeat } from './check-txn-status.ts';
export {
  batchRollback,
  cleanup,
  pessimisticLocksOf,
  pessimisticRollback,
  pessimisticRollbackKey,
} from './cleanup.ts';
export { commit } from './commit.ts';
export { ConcurrencyManager, type MemoryLock } from './concurrency-manager.ts';
export { flush, KvBufferBatchGet } from './flush.ts';
export { type GcCandidates, type GcResult, gcCandidates, gcKey } from './gc.ts';
export { KvScan } from './kv-scan.ts';
export { type KnownStatus, MvccTxn, type ReleasedLock, type TxnEnv } from './mvcc-txn.ts';
export {
  failedLock,
  type PessimisticLockOutcome,
  pessimisticLock,
  pessimisticLockProps,
} from './pessimistic-lock.ts';
export { lockKey, type PessimisticLockProps, type PessimisticLockResult } from './pessimistic-lock-key.ts';
export { prewrite } from './prewrite.ts';
export { get, KvBatchGet, prepareBatchGet, prepareGet, prepareRanges, prepareScan } from './reads.ts';
export {
  KvScanLock,
  type LocksToResolve,
  locksToResolve,
  prepareScanLock,
  resolveKeys,
  resolveLockLite,
  statusesOf,
  type TxnStatuses,
} from './resolve-lock.ts';
