/**
 * Errors that are specific to transactions. `retryable` indicates whether running the transaction again may succeed,
 * which `client.transaction` does automatically.
 */
import type { ErrorDetails } from '@tessera/base';
import { quoteKey } from '@tessera/base';
import { ClientError, type ClientErrorOptions, DeadlineExceededError } from '../common/errors.ts';

/** The base class of transaction errors. The transaction did not commit. */
export class TransactionError extends ClientError {
  override name = 'TransactionError';
  /** Whether running the transaction again from the start may succeed. */
  readonly retryable: boolean;
  constructor(code: string, message: string, retryable: boolean, options?: ClientErrorOptions) {
    super(code, message, options);
    this.retryable = retryable;
  }
}

/** Describes a write conflict between two transactions. */
export interface Conflict {
  /** The key on which the transactions conflict. */
  readonly key: Uint8Array;
  /** The primary key of the failed transaction, as reported by the store. */
  readonly primary: Uint8Array;
  /** The start timestamp of the failed transaction. */
  readonly startTs: bigint;
  /** The start timestamp of the conflicting transaction. */
  readonly conflictStartTs: bigint;
  /** The commit timestamp of the conflicting transaction, or 0 if it is unknown or was rolled back. */
  readonly conflictCommitTs: bigint;
  /** The name of the `kvrpcpb` conflict reason, such as Optimistic, PessimisticRetry or SelfRolledBack. */
  readonly reason: string;
}

/** Another transaction changed a key after this one began. */
export class WriteConflictError extends TransactionError {
  override name = 'WriteConflictError';
  readonly conflict: Conflict;
  /** @internal The store key of the advisory lock to which the transaction has given way, if any. */
  declare readonly advisoryKey?: Uint8Array;
  constructor(conflict: Conflict, options?: ClientErrorOptions) {
    const { key, startTs, conflictStartTs, conflictCommitTs, reason } = conflict;
    const text = `write conflict (${reason}) on key ${quoteKey(key)}: transaction ${startTs} conflicts with transaction ${conflictStartTs}; retry the transaction`;
    super('Client:WriteConflict', text, true, {
      ...options,
      details: { startTs, conflictStartTs, conflictCommitTs, reason },
    });
    this.conflict = conflict;
  }
}

/** Another transaction changed, or was about to change, something that this serializable transaction has read. */
export class ReadConflictError extends WriteConflictError {
  override name = 'ReadConflictError';
  /** @internal The store key on which retries queue. Readers of one range share it, whichever key they lost on. */
  readonly queueKey: Uint8Array;
  /** @internal */
  constructor(key: Uint8Array, startTs: bigint, conflictStartTs: bigint, queueKey: Uint8Array) {
    super({ key, primary: new Uint8Array(), startTs, conflictStartTs, conflictCommitTs: 0n, reason: 'Serializable' });
    this.message = `serializable transaction ${startTs} depends on key ${quoteKey(key)}, which another transaction wrote; retry the transaction`;
    this.queueKey = queueKey;
  }
}

/**
 * One edge of a deadlock cycle: transaction `txn` waits for the lock that `waitsFor` holds on `key`. Both are
 * identified by their start timestamps.
 */
export interface DeadlockLink {
  readonly txn: bigint;
  readonly waitsFor: bigint;
  readonly key: Uint8Array;
}

/** Waiting for a lock would cause a deadlock, because its holder is waiting for this transaction. */
export class DeadlockError extends TransactionError {
  override name = 'DeadlockError';
  /** The key that this transaction tried to lock. */
  readonly key: Uint8Array;
  /** The start timestamp of the lock holder. */
  readonly lockTs: bigint;
  /** The cycle of waiting transactions. It is empty if the store does not report it. */
  readonly waitChain: readonly DeadlockLink[];
  constructor(key: Uint8Array, lockTs: bigint, waitChain: readonly DeadlockLink[], keyHash: bigint) {
    super(
      'Client:Deadlock',
      `deadlock: key ${quoteKey(key)} is locked by transaction ${lockTs}, which is waiting for this transaction; retry the transaction`,
      true,
      {
        details: { lockTs, keyHash },
      },
    );
    this.key = key;
    this.lockTs = lockTs;
    this.waitChain = waitChain;
  }
}

/** `insert` was called for a key that already exists. */
export class AlreadyExistsError extends TransactionError {
  override name = 'AlreadyExistsError';
  /** The key that already exists. */
  readonly key: Uint8Array;
  constructor(key: Uint8Array) {
    super('Client:AlreadyExists', `key ${quoteKey(key)} already exists`, false);
    this.key = key;
  }
}

/** A lock could not be acquired within `lockWaitMs`. The transaction remains active and unchanged. */
export class LockWaitTimeoutError extends TransactionError {
  override name = 'LockWaitTimeoutError';
  /** The key that this transaction tried to lock. */
  readonly key: Uint8Array;
  /** The start timestamp of the lock holder. */
  readonly lockTs: bigint;
  constructor(key: Uint8Array, lockTs: bigint, waitedMs: number) {
    const how = waitedMs > 0 ? `was not released within ${waitedMs} ms` : 'is held by another transaction';
    super('Client:LockWaitTimeout', `the lock on key ${quoteKey(key)} ${how} (transaction ${lockTs})`, false, {
      details: { lockTs, waitedMs },
    });
    this.key = key;
    this.lockTs = lockTs;
  }
}

/** The transaction or one of its entries exceeds the maximum size. The write was not sent. */
export class TxnTooLargeError extends TransactionError {
  override name = 'TxnTooLargeError';
  constructor(message: string, details: ErrorDetails) {
    super('Client:TxnTooLarge', message, false, { details });
  }
}

/** The transaction was rolled back, either by another transaction after its locks expired, or by the store. */
export class TransactionAbortedError extends TransactionError {
  override name = 'TransactionAbortedError';
  constructor(message: string, retryable: boolean, options?: ClientErrorOptions) {
    super('Client:TransactionAborted', message, retryable, options);
  }
}

/** The timestamp is before the GC safe point, so the versions that it needs may have been garbage-collected. */
export class SnapshotTooOldError extends TransactionError {
  override name = 'SnapshotTooOldError';
  constructor(ts: bigint, safePoint: bigint, message = describeTooOld(ts, safePoint)) {
    super('Client:SnapshotTooOld', message, false, {
      details: { ts, safePoint },
    });
  }
}

function describeTooOld(ts: bigint, safePoint: bigint): string {
  return (
    `timestamp ${ts} is before the GC safe point ${safePoint}, so its versions may have been removed. ` +
    'Start again at a newer timestamp, or raise gc.life-time (keepVersionsMs in an embedded database). Transactions ' +
    'and loops keep their history for up to gc.max-wait-time (maxGcHoldMs), unless their process stalls for ten minutes'
  );
}

/** The transaction has already been committed or rolled back. */
export class TransactionEndedError extends TransactionError {
  override name = 'TransactionEndedError';
  constructor(startTs: bigint, state: string) {
    super('Client:TransactionEnded', `transaction ${startTs} is ${state}`, false);
  }
}

/** A live transaction held the lock on a key until the deadline passed. */
export class KeyLockedError extends DeadlineExceededError {
  override name = 'KeyLockedError';
  /** The locked key. */
  readonly key: Uint8Array;
  /** The start timestamp of the lock holder. */
  readonly lockTs: bigint;
  constructor(what: string, key: Uint8Array, lockTs: bigint, options?: ClientErrorOptions) {
    const text = `${what}: key ${quoteKey(key)} was locked by transaction ${lockTs} until the deadline`;
    super(text, { ...options, details: { lockTs } }, 'Client:KeyIsLocked');
    this.key = key;
    this.lockTs = lockTs;
  }
}
