/**
 * Rolls back one key, and determines the status of a transaction whose lock is missing.
 *
 * A rollback writes a record, so that a late prewrite is rejected. There are two complications:
 * - A key has only one record per timestamp. If another transaction committed exactly at our start ts, our rollback can
 *   only be a flag in its record (an "overlapped" rollback). A GC fence tells readers whether GC may have removed newer
 *   versions.
 * - Unprotected rollbacks are collapsed: a new one deletes the previous one, so that they do not accumulate on hot
 *   keys. A rollback is protected if it decides a transaction's status, or removes a primary or flushed lock.
 */
import { assert, equalBytes } from '@tessera/base';
import {
  isProtectedRollback,
  type LockRecord,
  rollbackRecord,
  type SharedLocks,
  userKeyOfDataKey,
  type WriteRecord,
} from '@tessera/codec';
import { fail, type MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader, OverlappedWrite } from '../mvcc/mvcc-reader.ts';
import type { MvccTxn } from './mvcc-txn.ts';

export type TxnStatus =
  | { readonly kind: 'rolledBack' }
  | { readonly kind: 'ttlExpired' }
  | { readonly kind: 'lockNotExist' }
  | { readonly kind: 'committed'; readonly commitTs: bigint }
  | { readonly kind: 'uncommitted'; readonly lock: LockRecord; readonly minCommitTsPushed: boolean }
  | { readonly kind: 'pessimisticRollback' }
  | { readonly kind: 'lockNotExistDoNothing' };

/** How to handle a transaction that has neither a lock nor a write record. */
export type MissingLockAction = 'rollback' | 'protectedRollback' | 'returnError';

/** Returns the record to write at `startTs`, or undefined if another transaction's record there needs no change. */
export function rollbackWrite(
  startTs: bigint,
  isProtected: boolean,
  overlapped: OverlappedWrite | undefined,
): WriteRecord | undefined {
  if (overlapped === undefined) return rollbackRecord(startTs, isProtected);
  assert(startTs > overlapped.write.startTs, 'a transaction commits after its start');
  if (!isProtected) return undefined;
  return { ...overlapped.write, hasOverlappedRollback: true, gcFence: overlapped.gcFence };
}

export function collapsePreviousRollback(txn: MvccTxn, reader: MvccReader, key: Uint8Array): void {
  const previous = reader.seekWrite(key, txn.startTs);
  if (previous === undefined || previous.write.kind !== 'rollback' || isProtectedRollback(previous.write)) return;
  txn.deleteWrite(key, previous.commitTs);
}

/**
 * Removes the transaction's own `lock` and writes a rollback record. `holders` are all transactions that share the key.
 */
export function rollbackLock(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  lock: LockRecord,
  collapse: boolean,
  holders?: SharedLocks | undefined,
): MvccFailure | undefined {
  const pessimistic = lock.forUpdateTs !== 0n;
  const record = reader.commitRecord(key, txn.startTs);
  if (record.kind === 'single' && record.write.kind !== 'rollback') {
    // A transaction can have both a lock and a commit record only if its client skipped the constraint checks.
    return fail({ kind: 'Committed', startTs: txn.startTs, commitTs: record.commitTs, key: userKeyOfDataKey(key) });
  }
  if (record.kind === 'none') {
    if (lock.kind === 'put' && lock.shortValue === undefined) txn.deleteValue(key, lock.startTs);
    // A flushed lock is also protected, because a later flush of the same key must see the rollback.
    const isProtected = equalBytes(userKeyOfDataKey(key), lock.primary) || lock.generation > 0;
    const write = rollbackWrite(txn.startTs, isProtected, record.overlapped);
    if (write !== undefined) txn.putWrite(key, txn.startTs, write);
    if (collapse) collapsePreviousRollback(txn, reader, key);
  }
  txn.release(key, holders, pessimistic, 0n);
  return undefined;
}

/**
 * Returns the status of transaction `txn.startTs` on a key where it has no lock. `mismatching` is another transaction's
 * lock on the key. If there is no record either, writes a rollback if `action` requires it.
 */
export function statusWithoutLock(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  mismatching: LockRecord | undefined,
  action: MissingLockAction,
  resolvingPessimisticLock: boolean,
): TxnStatus | MvccFailure {
  const { startTs } = txn;
  const record = reader.commitRecord(key, startTs);
  if (record.kind === 'overlapped') return { kind: 'rolledBack' };
  if (record.kind === 'single') {
    return record.write.kind === 'rollback' ? { kind: 'rolledBack' } : { kind: 'committed', commitTs: record.commitTs };
  }
  if (action === 'returnError') return fail({ kind: 'TxnNotFound', startTs, key: userKeyOfDataKey(key) });
  if (resolvingPessimisticLock) return { kind: 'lockNotExistDoNothing' };
  const isProtected = action === 'protectedRollback';
  if (!isProtected) collapsePreviousRollback(txn, reader, key);
  if (mismatching !== undefined && record.overlapped === undefined && isProtected) {
    noteRollbackInLock(txn, key, mismatching);
  }
  const write = rollbackWrite(startTs, isProtected, record.overlapped);
  if (write !== undefined) txn.putWrite(key, startTs, write);
  return { kind: 'lockNotExist' };
}

/** Returns the status according to the write records alone. It is undefined if the transaction has no record. */
export function statusFromRecords(
  reader: MvccReader,
  key: Uint8Array,
  startTs: bigint,
): { readonly status: TxnStatus | undefined; readonly overlapped: OverlappedWrite | undefined } {
  const record = reader.commitRecord(key, startTs);
  if (record.kind === 'none') return { status: undefined, overlapped: record.overlapped };
  const committed = record.kind === 'single' && record.write.kind !== 'rollback';
  const status: TxnStatus = committed ? { kind: 'committed', commitTs: record.commitTs } : { kind: 'rolledBack' };
  return { status, overlapped: undefined };
}

/**
 * Records our rollback in another transaction's async commit lock. Its computed commit ts could equal our start ts, and
 * its commit record would then overwrite our rollback record.
 */
export function noteRollbackInLock(txn: MvccTxn, key: Uint8Array, lock: LockRecord): void {
  if (txn.startTs < lock.minCommitTs || !lock.useAsyncCommit) return;
  txn.putLock(key, { ...lock, rollbackTs: [...lock.rollbackTs, txn.startTs] }, false);
}
