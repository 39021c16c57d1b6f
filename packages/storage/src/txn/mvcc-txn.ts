/**
 * Collects the changes of one command: a write batch, and the notifications to deliver once it is applied. An action
 * only fills this object, and nothing takes effect until the caller proposes it. `clear` resets it when a command fails
 * halfway or is retried after a BlockMiss.
 *
 * Keys are data keys without timestamps, and the batch copies them. A write to the lock CF replaces any in-memory
 * pessimistic lock on that key, which the caller drops once the batch is applied.
 */
import { assert, copyBytes, latin1 } from '@tessera/base';
import {
  type AnyLock,
  encodeLockRecord,
  encodeWriteRecord,
  type LockRecord,
  SharedLocks,
  TIMESTAMP_BYTES,
  type WriteKind,
  type WriteRecord,
} from '@tessera/codec';
import { CF, type WriteBatch } from '@tessera/engine';
import type { LockedKey } from '../mvcc/lock-scan.ts';
import { KeyAt, type MvccReader } from '../mvcc/mvcc-reader.ts';
import type { ConcurrencyManager, MemoryLock } from './concurrency-manager.ts';

/** The store and region state that is available to an action, in addition to the data. */
export interface TxnEnv {
  readonly concurrency: ConcurrencyManager;
  /** False from the time that a peer becomes leader until its store has fetched a timestamp from the TSO. */
  readonly maxTsSynced: boolean;
  /** Returns whether the store knows that this transaction committed, in which case a prewrite must be a late retry. */
  isKnownCommitted(startTs: bigint): boolean;
}

/** A transaction's abandoned lock up to a for-update timestamp, including its requests that still wait for it. */
export interface GivenUpLock {
  /** Data key. */
  readonly key: Uint8Array;
  readonly startTs: bigint;
  readonly forUpdateTs: bigint;
}

/** A released lock, used to wake its waiters. */
export interface ReleasedLock {
  readonly key: Uint8Array;
  readonly startTs: bigint;
  /** 0 when the lock was rolled back. */
  readonly commitTs: bigint;
  /** The transaction is pessimistic. */
  readonly pessimistic: boolean;
  /** Other transactions still share the lock, so no waiter is woken. */
  readonly isShared: boolean;
}

export interface KnownStatus {
  readonly startTs: bigint;
  readonly commitTs: bigint;
}

/** The shared locks of a key after the command's changes. Undefined if none remain. */
interface ChangedLocks {
  readonly key: Uint8Array;
  readonly locks: SharedLocks | undefined;
}

/** The batch copies each key, so one buffer serves all of them. */
const versioned = new KeyAt();

export class MvccTxn {
  /** The transaction that the next change belongs to. ResolveLock handles several transactions in one command. */
  startTs: bigint;
  readonly env: TxnEnv;
  readonly batch: WriteBatch;
  readonly released: ReleasedLock[] = [];
  /** Keys that were newly locked or whose holders changed. Their waiters now wait for this lock. */
  readonly newLocks: LockedKey[] = [];
  /** Keys whose pessimistic locks the transaction abandons. */
  readonly givenUp: GivenUpLock[] = [];
  /** To be published before the batch is proposed, and withdrawn when it has been applied. */
  readonly memoryLocks: MemoryLock[] = [];
  /** Locks to keep in memory, or to write with {@link persistPessimisticLocks}. */
  readonly pessimisticLocks: LockedKey<LockRecord>[] = [];
  /** Transactions that are committed once the batch has been applied. */
  readonly committed: KnownStatus[] = [];
  /**
   * Whether the batch acquires shared locks. They always go through Raft, because an in-memory lock has only one
   * holder. The response need not wait for that, since a prewrite fails if it does not find its lock.
   */
  sharesLocks = false;
  /** Whether new locks get a last-change hint, which an ingestion in progress could invalidate. */
  readonly writesHints: boolean;
  /** The current state of the shared locks that this command has changed. One command may handle several holders. */
  #shared: Map<string, ChangedLocks> | undefined;
  #sharedChanges = 0;
  #sizeBytes = 0;

  constructor(startTs: bigint, env: TxnEnv, batch: WriteBatch, writesHints = true) {
    this.writesHints = writesHints;
    this.startTs = startTs;
    this.env = env;
    this.batch = batch;
  }

  /** A counter that grows with every collected change. */
  get changes(): number {
    const { batch, released, newLocks, givenUp, memoryLocks, pessimisticLocks, committed } = this;
    const notifications = released.length + newLocks.length + givenUp.length + committed.length;
    return batch.count + notifications + memoryLocks.length + pessimisticLocks.length + this.#sharedChanges;
  }

  /** The size of the keys and values so far, which long commands use to split their work. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  putLock(key: Uint8Array, lock: LockRecord, isNew: boolean): void {
    if (isNew) this.newLocks.push({ key, lock });
    const value = encodeLockRecord(lock);
    this.batch.put(CF.lock, key, value);
    this.#sizeBytes += key.length + value.length;
  }

  /** Returns the lock on `key`, including this command's changes if it is a shared lock. */
  loadLock(reader: MvccReader, key: Uint8Array): AnyLock | undefined {
    if (this.#shared !== undefined) {
      const changed = this.#shared.get(latin1(key));
      if (changed !== undefined) return changed.locks;
    }
    return reader.loadLock(key);
  }

  /** The locks are added to the batch by {@link writeSharedLocks}. */
  putSharedLocks(key: Uint8Array, locks: SharedLocks): void {
    this.#change({ key, locks });
  }

  #change(changed: ChangedLocks): void {
    this.#shared ??= new Map();
    this.#shared.set(latin1(changed.key), changed);
    this.#sharedChanges++;
  }

  /**
   * Call once after the action, so that a key with hundreds of holders is not rewritten for each one that is removed.
   */
  writeSharedLocks(): void {
    if (this.#shared === undefined) return;
    for (const { key, locks } of this.#shared.values()) {
      if (locks === undefined) continue;
      const value = locks.encode();
      this.batch.put(CF.lock, key, value);
      // Copy the value: the other holders' records borrow from the snapshot, and waiters are notified after its
      // release.
      this.newLocks.push({ key, lock: SharedLocks.decode(copyBytes(value)) });
    }
    this.#shared = undefined;
  }

  /**
   * Like {@link unlock}, but if `holders` share the key, removes only this transaction. The last holder unlocks the
   * key.
   */
  release(key: Uint8Array, holders: SharedLocks | undefined, pessimistic: boolean, commitTs: bigint): void {
    const rest = holders?.without(this.startTs);
    if (rest !== undefined && rest.size > 0) {
      this.putSharedLocks(key, rest);
      this.released.push({ key, startTs: this.startTs, commitTs, pessimistic, isShared: true });
      return;
    }
    if (rest !== undefined) this.#change({ key, locks: undefined });
    this.unlock(key, pessimistic, commitTs);
  }

  putPessimisticLock(key: Uint8Array, lock: LockRecord, isNew: boolean): void {
    if (isNew) this.newLocks.push({ key, lock });
    this.pessimisticLocks.push({ key, lock });
  }

  /** Adds the pessimistic locks to the batch, so that they go through Raft. */
  persistPessimisticLocks(): void {
    for (const { key, lock } of this.pessimisticLocks) this.batch.put(CF.lock, key, encodeLockRecord(lock));
    this.pessimisticLocks.length = 0;
  }

  /** A `commitTs` of 0 means a rollback. */
  unlock(key: Uint8Array, pessimistic: boolean, commitTs: bigint): void {
    this.released.push({ key, startTs: this.startTs, commitTs, pessimistic, isShared: false });
    this.batch.delete(CF.lock, key);
    this.#sizeBytes += key.length;
  }

  putValue(key: Uint8Array, value: Uint8Array): void {
    this.batch.put(CF.default, versioned.of(key, this.startTs), value);
    this.#sizeBytes += key.length + TIMESTAMP_BYTES + value.length;
  }

  deleteValue(key: Uint8Array, startTs: bigint): void {
    this.batch.delete(CF.default, versioned.of(key, startTs));
    this.#sizeBytes += key.length + TIMESTAMP_BYTES;
  }

  putWrite(key: Uint8Array, commitTs: bigint, write: WriteRecord): void {
    assert(commitTs >= write.startTs, 'a write record is not older than its transaction');
    const value = encodeWriteRecord(write);
    this.batch.put(CF.write, versioned.of(key, commitTs), value);
    this.#sizeBytes += key.length + TIMESTAMP_BYTES + value.length;
  }

  deleteWrite(key: Uint8Array, commitTs: bigint): void {
    this.batch.delete(CF.write, versioned.of(key, commitTs));
    this.#sizeBytes += key.length + TIMESTAMP_BYTES;
  }

  /**
   * Holds a lock in memory. An async commit lock is also written. A 1PC lock becomes a commit record directly if all
   * keys of the request qualify.
   */
  holdInMemory(key: Uint8Array, lock: LockRecord, useOnePc: boolean, overPessimisticLock: boolean): void {
    this.memoryLocks.push({ key, lock, useOnePc, overPessimisticLock, id: '' });
  }

  commitOnePc(commitTs: bigint): void {
    for (const { key, lock, overPessimisticLock } of this.memoryLocks) {
      // The commit timestamp is above maxTs, which protected rollbacks also raise, so it cannot overlap one.
      this.putWrite(key, commitTs, commitRecordOf(lock, false));
      if (overPessimisticLock) this.unlock(key, true, commitTs);
    }
    this.committed.push({ startTs: this.startTs, commitTs });
  }

  /** Falls back from 1PC or async commit. The held locks become two-phase commit locks, and none stays in memory. */
  fallBackToTwoPhases(): void {
    for (const { key, lock, useOnePc, overPessimisticLock } of this.memoryLocks) {
      if (useOnePc) this.putLock(key, lock, !overPessimisticLock);
    }
    this.memoryLocks.length = 0;
  }

  /** Drops the notifications that only waiters need. The release of a pessimistic lock also ends deadlock detection. */
  dropWaiterNotifications(): void {
    empty(this.newLocks);
    if (!this.released.some(({ pessimistic }) => pessimistic)) empty(this.released);
  }

  clear(): void {
    this.batch.clear();
    empty(this.released);
    empty(this.newLocks);
    empty(this.givenUp);
    empty(this.memoryLocks);
    empty(this.pessimisticLocks);
    empty(this.committed);
    this.sharesLocks = false;
    this.#shared = undefined;
    this.#sharedChanges = 0;
    this.#sizeBytes = 0;
  }
}

/** HOT: most lists are already empty, and setting an array's length costs V8 as much as a key lookup. */
function empty(list: unknown[]): void {
  if (list.length > 0) list.length = 0;
}

/** Returns the write record for committing `lock`, which must not be a pessimistic lock. */
export function commitRecordOf(lock: LockRecord, hasOverlappedRollback: boolean): WriteRecord {
  return {
    kind: lock.kind as WriteKind,
    startTs: lock.startTs,
    shortValue: lock.shortValue,
    hasOverlappedRollback,
    gcFence: undefined,
    lastChange: lock.lastChange,
    txnSource: lock.txnSource,
  };
}
