/**
 * Converts the writes of a raft entry to rows for subscribers of transactions:
 *
 *   lock CF      put or delete lock        PREWRITE with the value; the lock is tracked
 *   write CF     put or delete, locked     COMMIT; its value was sent with the PREWRITE
 *                put or delete, no lock    COMMITTED with the value, for a one-phase commit
 *                rollback                  ROLLBACK
 *   default CF   long values               attached to a lock or a write record of the same entry
 *
 * The lock table covers all locks of the region, so a transaction that is missing there can no longer commit.
 */
import { EMPTY_BYTES, latin1 } from '@tessera/base';
import {
  CodecError,
  decodeLock,
  decodeWriteRecord,
  isTxnKey,
  type LockRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
} from '@tessera/codec';
import { BATCH_DELETE, BATCH_DELETE_RANGE, BATCH_PUT, BatchCursor, CF } from '@tessera/engine';
import { ChangeRow, COMMIT, COMMITTED, DELETE, PREWRITE, PUT, ROLLBACK } from './change-row.ts';
import type { LockTable } from './lock-table.ts';

/** Returns the timestamp from which no other transaction can commit to the locked key. */
export function lockedSince({ startTs, forUpdateTs }: LockRecord): bigint {
  return forUpdateTs === 0n ? startTs : forUpdateTs;
}

/** The values that must be read for a row once its entry is in the engine. */
export interface Lookup {
  readonly row: ChangeRow;
  readonly dataKey: Uint8Array;
  /** The timestamp at which the previous value is read. */
  readonly oldValueTs: bigint;
  /** Whether the row's own value must be read too. */
  readonly needsValue: boolean;
}

// HOT: every write to a subscribed region passes here.
export class TxnChanges {
  readonly locks: LockTable;
  /** The long values of the current entry by versioned key, and the locks that it has released. */
  #values = new Map<string, Uint8Array>();
  #released = new Map<string, bigint>();
  /** The keys whose locks the current entry deletes. It is filled only for the commit of a keyless transaction. */
  #unlocked: Set<string> | undefined;

  constructor(locks: LockTable) {
    this.locks = locks;
  }

  /** Adds the rows of an entry. Values are views of `operations`. */
  read(operations: Uint8Array, rows: ChangeRow[], lookups: Lookup[]): void {
    const cursor = new BatchCursor(operations);
    while (cursor.next()) {
      try {
        this.#operation(cursor, rows, lookups);
      } catch (error) {
        // A record that cannot be decoded is not a change. In API V1 it may be a raw key-value pair.
        if (!(error instanceof CodecError)) throw error;
      }
    }
    // `clear` would keep the contents reachable: see `TransientMap`.
    if (this.#values.size > 0) this.#values = new Map();
    if (this.#released.size > 0) this.#released = new Map();
    this.#unlocked = undefined;
  }

  #operation(cursor: BatchCursor, rows: ChangeRow[], lookups: Lookup[]): void {
    const { bytes, kind, cf, keyStart, keyEnd, valueStart, valueEnd } = cursor;
    if (kind === BATCH_DELETE_RANGE) {
      if (cf === CF.lock)
        this.locks.deleteRange(bytes.subarray(keyStart, keyEnd), bytes.subarray(valueStart, valueEnd));
    } else if (cf === CF.lock) {
      if (!isTxnKey(bytes, keyStart, keyEnd)) return;
      const key = latin1(bytes, keyStart, keyEnd);
      if (kind === BATCH_PUT) this.#lock(key, cursor, rows, lookups);
      else this.#release(key);
    } else if (kind === BATCH_PUT && cf === CF.write) {
      if (isTxnKey(bytes, keyStart, keyEnd - TIMESTAMP_BYTES)) this.#write(cursor, rows, lookups);
    } else if (kind === BATCH_PUT && cf === CF.default) {
      this.#values.set(latin1(bytes, keyStart, keyEnd), bytes.subarray(valueStart, valueEnd));
    }
  }

  #release(key: string): void {
    const startTs = this.locks.get(key);
    if (startTs !== undefined) this.#released.set(key, startTs);
    this.locks.delete(key);
  }

  #lock(key: string, cursor: BatchCursor, rows: ChangeRow[], lookups: Lookup[]): void {
    const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
    const lock = decodeLock(bytes.subarray(valueStart, valueEnd));
    if (lock.kind !== 'put' && lock.kind !== 'delete') {
      this.#release(key);
      return;
    }
    const { startTs, txnSource, generation } = lock;
    this.locks.set(key, startTs);
    const dataKey = bytes.subarray(keyStart, keyEnd);
    const value = lock.shortValue ?? this.#longValue(dataKey, startTs);
    // The lock was only updated, for example by a heartbeat. Its value was sent earlier.
    if (lock.kind === 'put' && value === undefined) return;
    const op = lock.kind === 'put' ? PUT : DELETE;
    const row = new ChangeRow(PREWRITE, op, userKeyOfDataKey(dataKey), startTs, 0n, value, txnSource, generation);
    rows.push(row);
    lookups.push({ row, dataKey, oldValueTs: lockedSince(lock), needsValue: false });
  }

  #write(cursor: BatchCursor, rows: ChangeRow[], lookups: Lookup[]): void {
    const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
    const write = decodeWriteRecord(bytes.subarray(valueStart, valueEnd));
    if (write.kind === 'lock') return;
    const dataKey = bytes.subarray(keyStart, keyEnd - TIMESTAMP_BYTES);
    const userKey = userKeyOfDataKey(dataKey);
    const commitTs = timestampOfKey(bytes, keyEnd);
    const { startTs, txnSource } = write;
    if (write.kind === 'rollback') {
      rows.push(new ChangeRow(ROLLBACK, 0, userKey, startTs, 0n));
      return;
    }
    if (write.gcFence !== undefined) {
      // An old record was rewritten to mark the rollback of the transaction that started at its commit timestamp.
      rows.push(new ChangeRow(ROLLBACK, 0, userKey, commitTs, 0n));
      return;
    }
    const op = write.kind === 'put' ? PUT : DELETE;
    const key = latin1(bytes, keyStart, keyEnd - TIMESTAMP_BYTES);
    if (this.#wasPrewritten(key, startTs, bytes)) {
      rows.push(new ChangeRow(COMMIT, op, userKey, startTs, commitTs, write.shortValue, txnSource));
      return;
    }
    const value = write.kind === 'delete' ? EMPTY_BYTES : (write.shortValue ?? this.#longValue(dataKey, startTs));
    const row = new ChangeRow(COMMITTED, op, userKey, startTs, commitTs, value, txnSource);
    rows.push(row);
    lookups.push({ row, dataKey, oldValueTs: commitTs - 1n, needsValue: value === undefined });
  }

  #wasPrewritten(key: string, startTs: bigint, operations: Uint8Array): boolean {
    if (this.locks.get(key) === startTs || this.#released.get(key) === startTs) return true;
    if (!this.locks.isKeyless(startTs)) return false;
    // A flashback locks one key, and writes all others without a lock.
    this.#unlocked ??= unlockedKeys(operations);
    return this.#unlocked.has(key);
  }

  #longValue(dataKey: Uint8Array, startTs: bigint): Uint8Array | undefined {
    return this.#values.size === 0 ? undefined : this.#values.get(latin1(versionedKey(dataKey, startTs)));
  }
}

function unlockedKeys(operations: Uint8Array): Set<string> {
  const keys = new Set<string>();
  for (const cursor = new BatchCursor(operations); cursor.next();) {
    const { bytes, kind, cf, keyStart, keyEnd } = cursor;
    if (kind === BATCH_DELETE && cf === CF.lock) keys.add(latin1(bytes, keyStart, keyEnd));
  }
  return keys;
}
