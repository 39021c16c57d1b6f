/**
 * Locks one key for a pessimistic transaction, with the checks in the order of TiKV's `acquire_pessimistic_lock`. The
 * command is in `pessimistic-lock.ts`.
 */
import {
  isVisibleThroughFence,
  type LastChange,
  LOCK_DEFAULTS,
  type LockRecord,
  SharedLocks,
  TS_MAX,
} from '@tessera/codec';
import { lockInfo } from '../mvcc/lock-info.ts';
import { fail, type MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader, Version } from '../mvcc/mvcc-reader.ts';
import { checkNotExists, NOTHING_BELOW, nextLastChange } from './data-constraint.ts';
import type { MvccTxn } from './mvcc-txn.ts';

export interface PessimisticLockProps {
  readonly startTs: bigint;
  /** The primary key as a user key, not encoded. */
  readonly primary: Uint8Array;
  readonly forUpdateTs: bigint;
  readonly lockTtlMs: number;
  readonly minCommitTs: bigint;
  readonly returnValues: boolean;
  readonly checkExistence: boolean;
  readonly lockOnlyIfExists: boolean;
  readonly allowLockWithConflict: boolean;
}

/** The result of locking one key. */
export interface PessimisticLockResult {
  /** Undefined if the key has no value. Empty if only existence was requested. */
  readonly value: Uint8Array | undefined;
  /** If nonzero, the key was locked despite a newer commit at this timestamp. */
  readonly lockedWithConflictTs: bigint;
}

export interface KeyToLock {
  /** Data key. */
  readonly key: Uint8Array;
  readonly userKey: Uint8Array;
  readonly mustNotExist: boolean;
  readonly shared: boolean;
}

/** Locks one key. */
export function lockKey(
  txn: MvccTxn,
  reader: MvccReader,
  props: PessimisticLockProps,
  toLock: KeyToLock,
): PessimisticLockResult | MvccFailure {
  return new KeyLock(txn, reader, props, toLock).run();
}

class KeyLock {
  readonly #txn: MvccTxn;
  readonly #reader: MvccReader;
  readonly #props: PessimisticLockProps;
  readonly #key: Uint8Array;
  readonly #userKey: Uint8Array;
  readonly #mustNotExist: boolean;
  readonly #shared: boolean;
  /** The transactions that already share the key. */
  #holders = SharedLocks.NONE;

  constructor(txn: MvccTxn, reader: MvccReader, props: PessimisticLockProps, toLock: KeyToLock) {
    this.#txn = txn;
    this.#reader = reader;
    this.#props = props;
    this.#key = toLock.key;
    this.#userKey = toLock.userKey;
    this.#mustNotExist = toLock.mustNotExist;
    this.#shared = toLock.shared;
  }

  run(): PessimisticLockResult | MvccFailure {
    const { startTs, forUpdateTs, returnValues, checkExistence, lockOnlyIfExists } = this.#props;
    if (lockOnlyIfExists && !returnValues) {
      return fail({ kind: 'LockIfExistsFailed', startTs, key: this.#userKey });
    }
    if (this.#mustNotExist || returnValues || checkExistence) this.#txn.env.concurrency.updateMaxTs(forUpdateTs);
    const lock = this.#txn.loadLock(this.#reader, this.#key);
    if (lock === undefined) return this.#lockFree();
    if (lock.kind === 'shared') return this.#lockShared(lock);
    // Locks are not downgraded either, because the data that they protect may have been read already.
    if (lock.startTs !== startTs || this.#shared)
      return fail({ kind: 'KeyIsLocked', lock: lockInfo(lock, this.#userKey) });
    if (lock.kind !== 'pessimistic') {
      return fail({ kind: 'LockTypeNotMatch', startTs, key: this.#userKey, pessimistic: false });
    }
    return this.#lockAgain(lock);
  }

  /** An exclusive request waits even for the shared lock of its own transaction: locks are not upgraded. */
  #lockShared(holders: SharedLocks): PessimisticLockResult | MvccFailure {
    const own = this.#shared ? holders.get(this.#props.startTs) : undefined;
    if (!this.#shared || (own === undefined && holders.shrinkOnly)) {
      return fail({ kind: 'KeyIsLocked', lock: lockInfo(holders, this.#userKey) });
    }
    this.#holders = holders;
    if (own === undefined) return this.#lockFree();
    if (own.kind === 'pessimistic') return this.#lockAgain(own);
    return fail({ kind: 'LockTypeNotMatch', startTs: own.startTs, key: this.#userKey, pessimistic: false });
  }

  /** The key is unlocked, or has only shared locks and this request is also shared. */
  #lockFree(): PessimisticLockResult | MvccFailure {
    const { lockOnlyIfExists, allowLockWithConflict, forUpdateTs } = this.#props;
    const newest = this.#reader.seekWrite(this.#key, TS_MAX);
    if (newest === undefined) {
      if (!lockOnlyIfExists) this.#put(forUpdateTs, NOTHING_BELOW, false, true);
      return { value: undefined, lockedWithConflictTs: 0n };
    }
    const conflicts = newest.commitTs > forUpdateTs;
    if (conflicts && !allowLockWithConflict) return this.#conflict(newest);
    const rolledBack = this.#checkRolledBack(newest);
    if (rolledBack !== undefined) return rolledBack;
    if (this.#mustNotExist) {
      const exists = checkNotExists(this.#reader, this.#key, newest, this.#props.startTs);
      // The result depends on data newer than the client has seen, so the client must retry.
      if (exists !== undefined) return conflicts ? this.#conflict(newest) : exists;
    }
    const lastChange = nextLastChange(this.#reader, this.#key, newest, this.#props.startTs);
    const value = this.#read(newest, conflicts);
    if (lockOnlyIfExists && value === undefined) {
      return conflicts ? this.#conflict(newest) : { value, lockedWithConflictTs: 0n };
    }
    this.#put(conflicts ? newest.commitTs : forUpdateTs, lastChange, conflicts, true);
    return { value, lockedWithConflictTs: conflicts ? newest.commitTs : 0n };
  }

  /** Returns the value as of `newest`, or an empty value if only existence matters. */
  #read(newest: Version, conflicts: boolean): Uint8Array | undefined {
    const { returnValues, checkExistence, startTs } = this.#props;
    if (!returnValues && !checkExistence && !conflicts) return undefined;
    const { write, commitTs } = newest;
    let found: Version | undefined;
    if (write.kind === 'put') found = isVisibleThroughFence(write, startTs) ? newest : undefined;
    else if (write.kind !== 'delete') found = this.#reader.getWrite(this.#key, commitTs - 1n, startTs);
    if (found === undefined) return undefined;
    return returnValues || conflicts ? this.#reader.loadValue(this.#key, found.write) : new Uint8Array(0);
  }

  /** This transaction already holds the lock. The request is a duplicate or has a newer for-update ts. */
  #lockAgain(lock: LockRecord): PessimisticLockResult | MvccFailure {
    const { allowLockWithConflict, returnValues, checkExistence, startTs } = this.#props;
    const withConflict = allowLockWithConflict && this.#props.forUpdateTs < lock.forUpdateTs;
    const forUpdateTs = withConflict ? lock.forUpdateTs : this.#props.forUpdateTs;
    let value: Uint8Array | undefined;
    if (returnValues || withConflict || checkExistence || this.#mustNotExist) {
      const found = this.#reader.getWrite(this.#key, forUpdateTs, startTs);
      if (found !== undefined) {
        const exists = this.#mustNotExist ? checkNotExists(this.#reader, this.#key, found, startTs) : undefined;
        if (exists !== undefined) return found.commitTs > this.#props.forUpdateTs ? this.#conflict(found) : exists;
        if (returnValues || withConflict) value = this.#reader.loadValue(this.#key, found.write);
        else if (checkExistence) value = new Uint8Array(0);
      }
    }
    if (forUpdateTs > lock.forUpdateTs) this.#put(forUpdateTs, lock.lastChange, lock.lockedWithConflict, false);
    return { value, lockedWithConflictTs: withConflict ? lock.forUpdateTs : 0n };
  }

  /** Checks for a rollback of this transaction, either as its own record or as a flag in the record at its start ts. */
  #checkRolledBack(newest: Version): MvccFailure | undefined {
    const { startTs } = this.#props;
    const atStart = newest.commitTs > startTs ? this.#reader.seekWrite(this.#key, startTs) : newest;
    if (atStart?.commitTs !== startTs) return undefined;
    if (atStart.write.kind !== 'rollback' && !atStart.write.hasOverlappedRollback) return undefined;
    return fail({ kind: 'PessimisticLockRolledBack', startTs, key: this.#userKey });
  }

  #put(forUpdateTs: bigint, lastChange: LastChange | undefined, lockedWithConflict: boolean, isNew: boolean): void {
    const { primary, startTs, lockTtlMs: ttlMs, minCommitTs } = this.#props;
    // HOT: written as one literal, as in prewrite. Spreading the defaults takes longer than the rest of locking a key.
    const lock: LockRecord = {
      kind: 'pessimistic',
      primary,
      startTs,
      ttlMs,
      shortValue: undefined,
      forUpdateTs,
      txnSize: 0,
      minCommitTs,
      useAsyncCommit: false,
      secondaries: LOCK_DEFAULTS.secondaries,
      rollbackTs: LOCK_DEFAULTS.rollbackTs,
      lastChange: this.#txn.writesHints ? lastChange : undefined,
      txnSource: 0,
      lockedWithConflict,
      generation: 0,
    };
    if (!this.#shared) {
      this.#txn.putPessimisticLock(this.#key, lock, isNew);
      return;
    }
    this.#txn.sharesLocks = true;
    this.#txn.putSharedLocks(this.#key, this.#holders.with(lock));
  }

  #conflict(version: Version): MvccFailure {
    return fail({
      kind: 'WriteConflict',
      startTs: this.#props.startTs,
      conflictStartTs: version.write.startTs,
      conflictCommitTs: version.commitTs,
      key: this.#userKey,
      primary: this.#props.primary,
      reason: 'PessimisticRetry',
    });
  }
}
