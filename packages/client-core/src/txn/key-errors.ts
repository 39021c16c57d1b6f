/**
 * Converts a `kvrpcpb.KeyError` to locks that must be resolved, or to an error for the application. Bytes are copied,
 * because responses are views of receive buffers.
 */

import { copyBytes, quoteKey } from '@tessera/base';
import { LOCK_LOST, tooOldIn, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type ClientError, RequestRejectedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import {
  AlreadyExistsError,
  type Conflict,
  DeadlockError,
  SnapshotTooOldError,
  TransactionAbortedError,
  WriteConflictError,
} from './txn-errors.ts';

/** A lock of another transaction. Its keys are store keys. */
export interface Lock {
  readonly key: Uint8Array;
  readonly primary: Uint8Array;
  readonly startTs: bigint;
  readonly ttlMs: number;
  readonly txnSize: number;
  readonly isPessimistic: boolean;
  readonly minCommitTs: bigint;
  readonly useAsyncCommit: boolean;
  readonly secondaries: readonly Uint8Array[];
}

/** The result of a request that is blocked until these locks are resolved. */
export class Locked {
  readonly locks: readonly Lock[];
  constructor(locks: readonly Lock[]) {
    this.locks = locks;
  }
}

/** The result of a commit whose timestamp is too low, because a reader has pushed the minimum commit timestamp. */
export class CommitTsTooSmall {
  readonly minCommitTs: bigint;
  constructor(minCommitTs: bigint) {
    this.minCommitTs = minCommitTs;
  }
}

export function toLock(info: kvrpcpb.LockInfo): Lock {
  return {
    key: copyBytes(info.key),
    primary: copyBytes(info.primaryLock),
    startTs: info.lockVersion,
    ttlMs: info.lockTtl,
    txnSize: info.txnSize,
    isPessimistic: info.lockType === kvrpcpb.Op.PessimisticLock,
    minCommitTs: info.minCommitTs,
    useAsyncCommit: info.useAsyncCommit,
    secondaries: info.secondaries.map(copyBytes),
  };
}

/** Returns one lock for each transaction that holds the key. A shared lock can have several holders. */
export function toLocks(info: kvrpcpb.LockInfo): Lock[] {
  return info.lockType === kvrpcpb.Op.SharedLock ? info.sharedLockInfos.map(toLock) : [toLock(info)];
}

/** Returns the first error that is not a lock, or otherwise all locks. */
export function keyErrors(
  name: string,
  keys: KeySpace,
  errors: readonly kvrpcpb.KeyError[],
): Locked | ClientError | undefined {
  if (errors.length === 0) return undefined;
  const locks: Lock[] = [];
  for (const error of errors) {
    if (error.locked === undefined) return keyFailure(name, keys, error);
    locks.push(...toLocks(error.locked));
  }
  return new Locked(locks);
}

/** Converts a key error other than a lock to the error for the application. */
export function keyFailure(name: string, keys: KeySpace, error: kvrpcpb.KeyError): ClientError {
  if (error.conflict !== undefined) return new WriteConflictError(toConflict(keys, error.conflict));
  if (error.alreadyExist !== undefined) return new AlreadyExistsError(userKey(keys, error.alreadyExist.key));
  if (error.deadlock !== undefined) return toDeadlock(keys, error.deadlock);
  const tooOld = parseTooOld(error.abort);
  if (tooOld !== undefined) return tooOld;
  const text = error.retryable || error.abort || reasonOf(error);
  const retryable = error.retryable !== '' || error.txnLockNotFound !== undefined || error.txnNotFound !== undefined;
  if (retryable || LOCK_LOST.isIn(text)) {
    return new TransactionAbortedError(`${name}: ${text}`, true);
  }
  return error.abort === '' ? new TransactionAbortedError(`${name}: ${text}`, false) : refused(name, text);
}

/** Recognizes the message with which a store rejects a request below its GC threshold, or before its history. */
export function parseTooOld(message: string): SnapshotTooOldError | undefined {
  const found = tooOldIn(message);
  return found && new SnapshotTooOldError(found.ts, found.limitTs, found.isCollected ? undefined : message);
}

function reasonOf(error: kvrpcpb.KeyError): string {
  if (error.txnLockNotFound !== undefined)
    return `the lock on key ${quoteKey(error.txnLockNotFound.key)} no longer exists`;
  if (error.txnNotFound !== undefined) return `transaction ${error.txnNotFound.startTs} was not found`;
  if (error.commitTsExpired !== undefined)
    return 'the commit timestamp is below the minimum commit timestamp of the lock';
  if (error.commitTsTooLarge !== undefined) return 'the commit timestamp would be too large';
  if (error.assertionFailed !== undefined) return `assertion failed on key ${quoteKey(error.assertionFailed.key)}`;
  if (error.primaryMismatch !== undefined) return 'the lock refers to a different primary key';
  return 'the store returned an unknown key error';
}

/** Builds the error for an invalid request, such as a key that is too long or a wrong API version. */
function refused(name: string, text: string): RequestRejectedError {
  const advice = WRONG_KEY_MODE.isIn(text) ? ". The cluster uses API V2: select a keyspace, such as 'DEFAULT'" : '';
  return new RequestRejectedError(`${name}: ${text}${advice}`);
}

/** A transaction gives way to the intent lock of another client. `client.transaction` then waits for the advisory lock. */
export function advisoryConflict(
  keys: KeySpace,
  lock: Lock,
  startTs: bigint,
  advisoryKey: Uint8Array,
): WriteConflictError {
  return Object.assign(lockConflict(keys, lock, startTs), { advisoryKey });
}

/** An optimistic commit fails instead of waiting for the owner of `lock`. */
export function lockConflict(keys: KeySpace, lock: Lock, startTs: bigint): WriteConflictError {
  const key = keys.userKey(lock.key);
  const rival = { conflictStartTs: lock.startTs, conflictCommitTs: 0n };
  return new WriteConflictError({ key, primary: key, startTs, ...rival, reason: 'Optimistic' });
}

function toConflict(keys: KeySpace, conflict: kvrpcpb.WriteConflict): Conflict {
  const { startTs, conflictTs, conflictCommitTs, reason } = conflict;
  return {
    key: userKey(keys, conflict.key),
    primary: userKey(keys, conflict.primary),
    startTs,
    conflictStartTs: conflictTs,
    conflictCommitTs,
    reason: REASONS[reason] ?? `reason ${reason}`,
  };
}

const REASONS: Readonly<Record<number, string>> = Object.fromEntries(
  Object.entries(kvrpcpb.WriteConflict_Reason).map(([name, value]) => [value, name]),
);

function toDeadlock(keys: KeySpace, deadlock: kvrpcpb.Deadlock): DeadlockError {
  const chain = deadlock.waitChain.map(({ txn, waitForTxn, key }) => ({
    txn,
    waitsFor: waitForTxn,
    key: userKey(keys, key),
  }));
  return new DeadlockError(userKey(keys, deadlock.lockKey), deadlock.lockTs, chain, deadlock.deadlockKeyHash);
}

/** Returns a copy of the user key. */
function userKey(keys: KeySpace, storeKey: Uint8Array): Uint8Array {
  return copyBytes(keys.userKey(storeKey));
}
