/**
 * KvCheckTxnStatus determines a transaction's status from its primary key. KvTxnHeartBeat extends the primary lock's
 * TTL.
 */
import { assert, equalBytes } from '@tessera/base';
import { LOCK_DEFAULTS, type LockRecord, physicalMsOf, type SharedLocks, TS_MAX, txnDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { lockInfo } from '../mvcc/lock-info.ts';
import { fail, keyErrorOf, MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import {
  type MissingLockAction,
  rollbackLock,
  statusFromRecords,
  statusWithoutLock,
  type TxnStatus,
} from './rollback.ts';

export function checkTxnStatus(
  request: kvrpcpb.CheckTxnStatusRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.CheckTxnStatusResponseInit {
  const { lockTs, currentTs, callerStartTs, primaryKey } = request;
  const { concurrency } = txn.env;
  // No commit may get a timestamp at which a status was checked or a rollback is written.
  for (const ts of [lockTs, currentTs, callerStartTs]) concurrency.updateMaxTs(ts);
  const key = txnDataKey(primaryKey);
  const status = statusOnKey(txn, reader, key, request);
  if (status instanceof MvccFailure) {
    txn.clear();
    return { error: keyErrorOf(status) };
  }
  if (status.kind === 'committed') txn.committed.push({ startTs: lockTs, commitTs: status.commitTs });
  return responseOf(status);
}

function statusOnKey(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  request: kvrpcpb.CheckTxnStatusRequest,
): TxnStatus | MvccFailure {
  const found = reader.loadLock(key);
  if (found?.kind === 'shared' && found.has(request.lockTs)) return sharedPrimary(found, request.primaryKey);
  // A shared lock is irrelevant to a transaction that is not one of its holders.
  const lock = found?.kind === 'shared' ? undefined : found;
  if (lock?.startTs === request.lockTs) return statusOfLock(txn, reader, key, lock, request);
  return (
    statusOfExpected(txn, reader, key, request) ??
    statusWithoutLock(txn, reader, key, lock, missingAction(request), request.resolvingPessimisticLock)
  );
}

/** A transaction whose primary lock is still in flight gets its commit timestamp later, so it is above the caller's. */
function statusOfExpected(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  { lockTs: startTs, primaryKey: primary, currentTs, callerStartTs }: kvrpcpb.CheckTxnStatusRequest,
): TxnStatus | undefined {
  const { expectedLocks, limit } = txn.env.concurrency;
  const ttlMs = expectedLocks.ttlMsOf(startTs, primary);
  if (ttlMs === 0) return undefined;
  const lock: LockRecord = { ...LOCK_DEFAULTS, kind: 'lock', primary, startTs, ttlMs };
  if (isExpired(lock, currentTs) || reader.commitRecord(key, startTs).kind !== 'none') return undefined;
  const isIssued = callerStartTs === TS_MAX || limit?.isPlausible(callerStartTs) !== false;
  return { kind: 'uncommitted', lock, minCommitTsPushed: callerStartTs !== 0n && isIssued };
}

/** A primary key is always locked exclusively, so a shared lock means that the client has the wrong key. */
function sharedPrimary(holders: SharedLocks, userKey: Uint8Array): MvccFailure {
  return fail({ kind: 'PrimaryMismatch', lock: lockInfo(holders, userKey) });
}

function responseOf(status: TxnStatus): kvrpcpb.CheckTxnStatusResponseInit {
  const { Action } = kvrpcpb;
  switch (status.kind) {
    case 'committed':
      return { commitVersion: status.commitTs };
    case 'uncommitted':
      return {
        lockTtl: status.lock.ttlMs,
        lockInfo: lockInfo(status.lock, status.lock.primary),
        action: status.minCommitTsPushed ? Action.MinCommitTSPushed : Action.NoAction,
      };
    case 'rolledBack':
      return { action: Action.NoAction };
    case 'ttlExpired':
      return { action: Action.TTLExpireRollback };
    case 'lockNotExist':
      return { action: Action.LockNotExistRollback };
    case 'pessimisticRollback':
      return { action: Action.TTLExpirePessimisticRollback };
    case 'lockNotExistDoNothing':
      return { action: Action.LockNotExistDoNothing };
  }
}

function missingAction(request: kvrpcpb.CheckTxnStatusRequest): MissingLockAction {
  return request.rollbackIfNotExist ? 'protectedRollback' : 'returnError';
}

function isExpired(lock: LockRecord, currentTs: bigint): boolean {
  return physicalMsOf(lock.startTs) + lock.ttlMs < physicalMsOf(currentTs);
}

function statusOfLock(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  lock: LockRecord,
  request: kvrpcpb.CheckTxnStatusRequest,
): TxnStatus | MvccFailure {
  const { primaryKey, currentTs, callerStartTs } = request;
  if (request.verifyIsPrimary && !equalBytes(primaryKey, lock.primary)) {
    return statusOfWrongPrimary(txn, reader, key, lock, request);
  }
  // The outcome of an async commit depends on all its locks, so it is left to lock resolution.
  if (lock.useAsyncCommit && !request.forceSyncCommit) return { kind: 'uncommitted', lock, minCommitTsPushed: false };
  if (lock.kind === 'pessimistic') {
    const decided = statusOfPessimistic(txn, reader, key, lock, request);
    if (decided !== undefined) return decided;
  } else if (isExpired(lock, currentTs)) {
    return rollbackLock(txn, reader, key, lock, true) ?? { kind: 'ttlExpired' };
  }
  let current = lock;
  // A `minCommitTs` of 0 comes from an old client that does not expect it to be pushed.
  if (lock.minCommitTs !== 0n && callerStartTs !== TS_MAX && callerStartTs >= lock.minCommitTs) {
    const minCommitTs = callerStartTs + 1n < currentTs ? currentTs : callerStartTs + 1n;
    // The transaction could not commit until the TSO has reached a timestamp from the future, so such a reader waits.
    if (txn.env.concurrency.limit?.isPlausible(minCommitTs) !== false) {
      current = { ...lock, minCommitTs };
      txn.putLock(key, current, false);
    }
  }
  const minCommitTsPushed = (callerStartTs !== 0n && current.minCommitTs > callerStartTs) || callerStartTs === TS_MAX;
  return { kind: 'uncommitted', lock: current, minCommitTsPushed };
}

/** The transaction has locked the key, but the key is not, or is no longer, its primary. */
function statusOfWrongPrimary(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  lock: LockRecord,
  request: kvrpcpb.CheckTxnStatusRequest,
): TxnStatus | MvccFailure {
  // The caller saw a prewritten lock, whose primary is final, so this pessimistic lock is a leftover.
  if (!request.resolvingPessimisticLock && lock.kind === 'pessimistic') {
    const status = statusWithoutLock(txn, reader, key, undefined, missingAction(request), false);
    if (!(status instanceof MvccFailure)) txn.unlock(key, true, 0n);
    return status;
  }
  return fail({ kind: 'PrimaryMismatch', lock: lockInfo(lock, request.primaryKey) });
}

/** Returns undefined if the transaction is alive. */
function statusOfPessimistic(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  lock: LockRecord,
  request: kvrpcpb.CheckTxnStatusRequest,
): TxnStatus | MvccFailure | undefined {
  assert(lock.kind === 'pessimistic', 'a pessimistic lock');
  // A lock acquired with a conflict may come from a stale request that arrived after the transaction finished.
  if (lock.lockedWithConflict) {
    const { status } = statusFromRecords(reader, key, txn.startTs);
    if (status !== undefined) {
      txn.unlock(key, true, 0n);
      return status;
    }
  }
  if (!isExpired(lock, request.currentTs)) return undefined;
  if (request.resolvingPessimisticLock) {
    // The transaction may still choose another primary, so write no rollback record.
    txn.unlock(key, true, 0n);
    return { kind: 'pessimisticRollback' };
  }
  return rollbackLock(txn, reader, key, lock, true) ?? { kind: 'ttlExpired' };
}

export function txnHeartBeat(
  request: kvrpcpb.TxnHeartBeatRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.TxnHeartBeatResponseInit {
  const { primaryLock, startVersion: startTs, adviseLockTtl, minCommitTs } = request;
  const key = txnDataKey(primaryLock);
  const lock = reader.loadLock(key);
  if (lock?.kind === 'shared' && lock.has(startTs)) return { error: keyErrorOf(sharedPrimary(lock, primaryLock)) };
  if (lock === undefined || lock.kind === 'shared' || lock.startTs !== startTs) {
    if (request.expectsLock) txn.env.concurrency.expectedLocks.announce(startTs, primaryLock, adviseLockTtl);
    return { error: keyErrorOf(fail({ kind: 'TxnNotFound', startTs, key: primaryLock })) };
  }
  const mayPush = !lock.useAsyncCommit && lock.generation > 0;
  const updated: LockRecord = {
    ...lock,
    ttlMs: Math.max(lock.ttlMs, adviseLockTtl),
    minCommitTs: mayPush && minCommitTs > lock.minCommitTs ? minCommitTs : lock.minCommitTs,
  };
  if (updated.ttlMs !== lock.ttlMs || updated.minCommitTs !== lock.minCommitTs) {
    txn.putLock(key, updated, false);
  }
  return { lockTtl: updated.ttlMs };
}
