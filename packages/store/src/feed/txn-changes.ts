/**
 * What the writes of an entry mean to those who follow transactions:
 *
 *   lock family     put or delete lock        PREWRITE with the value; the lock is remembered
 *   write family    put or delete, locked     COMMIT; its value came with the PREWRITE
 *                   put or delete, no lock    COMMITTED with the value: a transaction that committed in one phase
 *                   rollback                  ROLLBACK
 *   default family  long values               belong to a lock or a record of the same entry
 *
 * The locks that are remembered are all of the region: none that is missing here can still commit.
 */
import { EMPTY_BYTES, latin1 } from '@tessera/base';
import {
  CodecError,
  decodeLock,
  decodeWriteRecord,
  type LockRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
} from '@tessera/codec';
import { BATCH_DELETE_RANGE, BATCH_PUT, BatchCursor, CF } from '@tessera/engine';
import { ChangeRow, COMMIT, COMMITTED, DELETE, PREWRITE, PUT, ROLLBACK } from './change-row.ts';

/** A memcomparable key consists of groups of eight bytes, each followed by a marker that is 0xff except in the last. */
const GROUP_BYTES = 9;

/**
 * Whether `bytes[start, end)` has the layout of a transactional data key. In API V1, raw keys of any form can be stored
 * in every column family, and they are not changes of transactions.
 */
export function isTxnKey(bytes: Uint8Array, start: number, end: number): boolean {
  const length = end - start - 1;
  if (length <= 0 || length % GROUP_BYTES !== 0) return false;
  for (let at = start + GROUP_BYTES; at < end - 1; at += GROUP_BYTES) if (bytes[at] !== 0xff) return false;
  const padding = 0xff - (bytes[end - 1] as number);
  if (padding === 0 || padding >= GROUP_BYTES) return false;
  for (let at = end - 1 - padding; at < end - 1; at++) if (bytes[at] !== 0) return false;
  return true;
}

/** From this moment on until its end nobody else commits to the key of a lock. */
export function lockedSince({ startTs, forUpdateTs }: LockRecord): bigint {
  return forUpdateTs === 0n ? startTs : forUpdateTs;
}

/** What is still to be read for a row, when the entry is in the engine. */
export interface Lookup {
  readonly row: ChangeRow;
  readonly dataKey: Uint8Array;
  /** The value at this timestamp is the one that was replaced. */
  readonly oldValueTs: bigint;
  /** The row's own value is missing. */
  readonly needsValue: boolean;
}

/** Beside its key: the entry of the map, a string and a bigint. */
const LOCK_BYTES = 120;

/** Locks of a region that will write data, by data key. */
export class LockTable {
  readonly #locks = new Map<string, bigint>();
  sizeBytes = 0;

  /** The lock's start timestamp. */
  get(key: string): bigint | undefined {
    return this.#locks.get(key);
  }

  set(key: string, startTs: bigint): void {
    if (!this.#locks.has(key)) this.sizeBytes += key.length + LOCK_BYTES;
    this.#locks.set(key, startTs);
  }

  delete(key: string): void {
    if (this.#locks.delete(key)) this.sizeBytes -= key.length + LOCK_BYTES;
  }

  /** Removes the locks in a half-open range of data keys. */
  deleteRange(lower: Uint8Array, upper: Uint8Array): void {
    const [start, end] = [latin1(lower), latin1(upper)];
    for (const key of this.#locks.keys()) if (key >= start && key < end) this.delete(key);
  }

  /** The oldest start; undefined: there is none. */
  oldest(): bigint | undefined {
    let oldest: bigint | undefined;
    for (const startTs of this.#locks.values()) if (oldest === undefined || startTs < oldest) oldest = startTs;
    return oldest;
  }
}

// HOT: every write to a region that somebody follows passes here.
export class TxnChanges {
  readonly locks: LockTable;
  /** Of this entry: long values by versioned key, and locks that it took away. */
  #values = new Map<string, Uint8Array>();
  #released = new Map<string, bigint>();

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
        // Raw pairs of API V1 may lie in any family.
        if (!(error instanceof CodecError)) throw error;
      }
    }
    // Not `clear`, which would keep alive what they hold: see `TransientMap`.
    if (this.#values.size > 0) this.#values = new Map();
    if (this.#released.size > 0) this.#released = new Map();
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
    if (startTs === undefined) return;
    this.#released.set(key, startTs);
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
    // A lock that was only changed, by a heartbeat for example: the value came before.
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
      // An old record that was written anew, to say that the transaction that began at its commit timestamp is rolled back.
      rows.push(new ChangeRow(ROLLBACK, 0, userKey, commitTs, 0n));
      return;
    }
    const op = write.kind === 'put' ? PUT : DELETE;
    const key = latin1(bytes, keyStart, keyEnd - TIMESTAMP_BYTES);
    if (this.locks.get(key) === startTs || this.#released.get(key) === startTs) {
      rows.push(new ChangeRow(COMMIT, op, userKey, startTs, commitTs, write.shortValue, txnSource));
      return;
    }
    const value = write.kind === 'delete' ? EMPTY_BYTES : (write.shortValue ?? this.#longValue(dataKey, startTs));
    const row = new ChangeRow(COMMITTED, op, userKey, startTs, commitTs, value, txnSource);
    rows.push(row);
    lookups.push({ row, dataKey, oldValueTs: commitTs - 1n, needsValue: value === undefined });
  }

  #longValue(dataKey: Uint8Array, startTs: bigint): Uint8Array | undefined {
    return this.#values.size === 0 ? undefined : this.#values.get(latin1(versionedKey(dataKey, startTs)));
  }
}
