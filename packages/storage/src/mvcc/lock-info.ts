/** Converts lock records to the form that clients see, and decides whether a lock blocks a read. */
import { equalBytes, probe } from '@tessera/base';
import { type AnyLock, type LockKind, type LockRecord, TS_MAX, userKeyOfDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { fail, type MvccFailure } from './mvcc-error.ts';
import type { MvccReader } from './mvcc-reader.ts';

const OPS: Readonly<Record<LockKind, kvrpcpb.Op>> = {
  put: kvrpcpb.Op.Put,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  pessimistic: kvrpcpb.Op.PessimisticLock,
};

/** The approximate size of the fixed-length fields. */
const LOCK_INFO_BYTES = 64;

export function opOfLock(kind: LockKind): kvrpcpb.Op {
  return OPS[kind];
}

/** The result borrows the bytes of `lock`. A shared lock is represented only by its holders. */
export function lockInfo(lock: AnyLock, userKey: Uint8Array): kvrpcpb.LockInfoInit {
  if (lock.kind === 'shared') {
    const sharedLockInfos = lock.locks().map((one) => lockInfo(one, userKey));
    return { lockType: kvrpcpb.Op.SharedLock, key: userKey, sharedLockInfos };
  }
  return {
    primaryLock: lock.primary,
    lockVersion: lock.startTs,
    key: userKey,
    lockTtl: lock.ttlMs,
    txnSize: lock.txnSize,
    lockType: OPS[lock.kind],
    lockForUpdateTs: lock.forUpdateTs,
    useAsyncCommit: lock.useAsyncCommit,
    minCommitTs: lock.minCommitTs,
    secondaries: lock.secondaries,
  };
}

/**
 * Estimates the size of a {@link lockInfo} result in a response, including the fields whose length the client chose.
 */
export function lockInfoBytes(info: kvrpcpb.LockInfoInit): number {
  const { primaryLock, secondaries = [], sharedLockInfos = [], key } = info;
  let bytes = LOCK_INFO_BYTES + (primaryLock?.length ?? 0) + (key?.length ?? 0);
  for (const secondary of secondaries) bytes += secondary.length;
  for (const one of sharedLockInfos) bytes += lockInfoBytes(one);
  return bytes;
}

/** The transactions that hold a lock. */
export function holdersOf(info: kvrpcpb.LockInfoInit): readonly bigint[] {
  const { lockType, lockVersion = 0n, sharedLockInfos = [] } = info;
  if (lockType !== kvrpcpb.Op.SharedLock) return [lockVersion];
  return sharedLockInfos.map((one) => one.lockVersion ?? 0n);
}

export function keyIsLocked(lock: AnyLock, dataKey: Uint8Array): MvccFailure {
  return fail({ kind: 'KeyIsLocked', lock: lockInfo(lock, userKeyOfDataKey(dataKey)) });
}

/** The parameters of a read, from `kvrpcpb.Context` and the request's version. */
export interface ReadView {
  readonly ts: bigint;
  /** `kvrpcpb.IsolationLevel`. */
  readonly isolation: kvrpcpb.IsolationLevel;
  /** Transactions known to be rolled back, or committed after `ts`. Their locks are ignored. */
  readonly resolvedLocks: readonly bigint[];
  /** Transactions known to be committed at or before `ts`. The read returns the value in their lock. */
  readonly committedLocks: readonly bigint[];
  readonly replicaRead: boolean;
}

export function readViewOf(context: kvrpcpb.Context | undefined, ts: bigint): ReadView {
  return {
    ts,
    isolation: context?.isolationLevel ?? kvrpcpb.IsolationLevel.SI,
    resolvedLocks: context?.resolvedLocks ?? [],
    committedLocks: context?.committedLocks ?? [],
    replicaRead: context?.replicaRead ?? false,
  };
}

/** Returns whether a read that conflicts with `lock` may return the value in the lock instead. */
export function readsThrough(reader: MvccReader, lock: LockRecord, dataKey: Uint8Array, view: ReadView): boolean {
  if (!view.committedLocks.includes(lock.startTs)) return false;
  const mayBeOverwritten = reader.mayBeOverwritten(dataKey, lock, view.ts);
  probe('a read met a committed lock beneath an ingested version', mayBeOverwritten);
  return !mayBeOverwritten;
}

/**
 * Returns the error that `lock` causes for a read, or undefined. Shared locks never change data, so they block no
 * reads. `useOnePc` is known only for in-memory locks. The caller is responsible for {@link readsThrough}.
 */
export function readConflict(
  lock: LockRecord,
  useOnePc: boolean,
  dataKey: Uint8Array,
  view: ReadView,
): MvccFailure | undefined {
  if (view.isolation === kvrpcpb.IsolationLevel.RC) return undefined;
  if (lock.kind === 'lock' || lock.kind === 'pessimistic') return undefined;
  if (view.isolation === kvrpcpb.IsolationLevel.RCCheckTS) {
    if (view.resolvedLocks.includes(lock.startTs)) return undefined;
    return fail({
      kind: 'WriteConflict',
      startTs: view.ts,
      conflictStartTs: lock.startTs,
      conflictCommitTs: 0n,
      key: userKeyOfDataKey(dataKey),
      primary: lock.primary,
      reason: 'RcCheckTs',
    });
  }
  if (lock.startTs > view.ts || lock.minCommitTs > view.ts) return undefined;
  if (view.resolvedLocks.includes(lock.startTs)) return undefined;
  // A read of the latest version can ignore a lock on the primary key itself, which proves that the transaction has not
  // committed. A replica read cannot rely on that.
  if (view.ts === TS_MAX && !view.replicaRead && !lock.useAsyncCommit && !useOnePc) {
    if (equalBytes(userKeyOfDataKey(dataKey), lock.primary)) return undefined;
  }
  return keyIsLocked(lock, dataKey);
}
