/**
 * Scans a key range at one timestamp, forward or in reverse. KvScan, the coprocessor and backups are built on it.
 *
 * It merges a lock iterator and a write iterator by user key. A blocked key yields a row with a failure, and the scan
 * continues. Bounds are data keys without timestamps and must be within the region.
 *
 * If `next()` throws BlockMiss, the iterator positions are invalid, and the driver must restart the page.
 */
import { assert, compareBytes, copyBytes } from '@tessera/base';
import {
  decodeLock,
  decodeWriteRecord,
  type LockRecord,
  plainShortValue,
  Scanned,
  scanWriteRecord,
  TIMESTAMP_BYTES,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { BlockMiss, CF, type EngineIterator, type IteratorOptions, type RowBatch } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { DeletedKeyRun } from './deleted-key-run.ts';
import { followingRows } from './following-rows.ts';
import { type ReadView, readConflict, readsThrough } from './lock-info.ts';
import { LongValues } from './long-values.ts';
import type { MvccFailure } from './mvcc-error.ts';
import type { MvccReader, Version } from './mvcc-reader.ts';
import { newerThanRead } from './point-get.ts';
import { ReadTimestamp } from './read-timestamp.ts';
import { copyKey, firstRowFrom, isSameKey, type RowBlock } from './row-block.ts';
import { RowScanner } from './row-scanner.ts';
import { txnIterator } from './txn-iterator.ts';

export interface ScanOptions {
  /** Inclusive. If absent, the range has no lower bound. */
  readonly lower?: Uint8Array | undefined;
  /** Exclusive. If absent, the range has no upper bound. */
  readonly upper?: Uint8Array | undefined;
  /** The end of the last range to which the scan may {@link MvccScan.moveOn}. */
  readonly reach?: Uint8Array | undefined;
  readonly keyOnly?: boolean | undefined;
  readonly reverse?: boolean | undefined;
  /** The number of rows that the caller expects to read, which sizes the first batch. */
  readonly expectedRows?: number | undefined;
}

/**
 * The number of versions of a key to step over before seeking. Rows are fetched in batches, so a seek costs about
 * thirty steps.
 */
const STEPS_MAX = 16; // DRAWN: 1, 3
/** A block ends after this size, which only long values reach. */
const BLOCK_BYTES_MAX = 256 * 1024; // DRAWN: 200
/** Where rows can be taken in place only in smaller numbers, batches are cheaper, and the scan uses this many of them. */
const FOLLOWING_ROWS_MIN = 16; // DRAWN: 1, 3
const FOLLOWING_RETRY_LOADS = 8; // DRAWN: 1
const NO_CHANGE: number = Scanned.noChange;
const NO_VALUE = new Uint8Array(0);

// HOT: every row of a scan passes here.
export class MvccScan implements Disposable {
  /** Data key of the row. */
  key: Uint8Array = NO_VALUE;
  /** Valid until the next call of `next`. Empty in a key-only scan or if the row is blocked. */
  value: Uint8Array = NO_VALUE;
  /** 0 if the value comes from the lock of a committed transaction, as in `pointGet`. */
  commitTs = 0n;
  /** Set if the row is blocked. */
  failure: MvccFailure | undefined;

  readonly #reader: MvccReader;
  readonly #view: ReadView;
  readonly #keyOnly: boolean;
  readonly #reverse: boolean;
  readonly #ts: ReadTimestamp;
  readonly #writes: RowScanner;
  /** Absent if the isolation level ignores locks. See {@link MvccScan.#lockAhead}. */
  readonly #locks: EngineIterator | undefined;
  /** The batch of write rows up to which the lock iterator has searched. */
  #locksOfLoad = 0;
  /** The write iterator may still be positioned on a version of `key`. */
  #leaveKey = false;
  /** The size of the keys and values of the block that is being filled. */
  #blockBytes = 0;
  /** The batch of write rows from which {@link followingRows} is tried again. */
  #followsFromLoad = 0;
  readonly #dead: DeletedKeyRun;
  readonly #valueBounds: IteratorOptions;
  #longValues: LongValues | undefined;

  constructor(reader: MvccReader, view: ReadView, options: ScanOptions, dead = new DeletedKeyRun()) {
    const { lower, upper, reach, keyOnly = false, reverse = false } = options;
    this.#reader = reader;
    this.#view = view;
    this.#keyOnly = keyOnly;
    this.#reverse = reverse;
    this.#ts = new ReadTimestamp(view.ts);
    const bounds = { lower, upper, reach };
    this.#valueBounds = { lower, upper: reach ?? upper };
    this.#writes = new RowScanner(txnIterator(reader.snapshot, CF.write, bounds), options.expectedRows);
    this.#dead = dead;
    dead.begin(reader.snapshot, this.#writes, view.ts, !reverse);
    if (view.isolation !== kvrpcpb.IsolationLevel.RC) {
      this.#locks = txnIterator(reader.snapshot, CF.lock, bounds);
    }
    if (reverse) this.#writes.seekToLast();
    else this.#writes.seekToFirst();
    this.#findLocks();
    if (reverse) this.#locks?.seekToLast();
    else this.#locks?.seekToFirst();
  }

  /** Continues a forward scan in a later range, with the same iterators. If it returns false, the scan is unusable. */
  moveOn(lower: Uint8Array, upper: Uint8Array): boolean {
    if (!this.#writes.moveOn(lower, upper)) return false;
    this.#leaveKey = false;
    this.#findLocks();
    return this.#locks === undefined || this.#locks.moveOn?.(lower, upper) === true;
  }

  /**
   * Returns the lock iterator if it is positioned on a lock. Locks are searched only as far as the current batch of
   * write rows. Beyond it there may be lock tombstones for everything written since the last flush, and every page of a
   * scan would have to skip them.
   */
  #lockAhead(): EngineIterator | undefined {
    const locks = this.#locks;
    if (locks === undefined || locks.valid) return locks;
    if (this.#locksOfLoad !== this.#writes.loads) this.#findLocks();
    return locks.valid ? locks : undefined;
  }

  #findLocks(): void {
    const writes = this.#writes;
    let to = writes.valid ? writes.lastKey() : undefined;
    // The lock of a key comes before its versions.
    if (this.#reverse) to = to?.subarray(0, to.length - TIMESTAMP_BYTES);
    this.#locks?.setHorizon(to);
    this.#locksOfLoad = writes.loads;
  }

  /** Advances to the next row. Returns false at the end of the range. */
  next(): boolean {
    const found = this.#next();
    if (this.#dead.rows > 0) this.#dead.end(found ? this.key : this.#dead.passed);
    return found;
  }

  #next(): boolean {
    this.failure = undefined;
    this.value = NO_VALUE;
    for (;;) {
      if (this.#leaveKey) this.#passVersions();
      const lock = this.#nextKey();
      if (lock === END) return false;
      if (lock !== undefined) this.#dead.open();
      const conflict = lock && readConflict(lock, false, this.key, this.#view);
      if (lock !== undefined && conflict !== undefined) {
        if (this.#blocked(lock, conflict)) return true;
      } else if (this.#leaveKey && this.#readKey()) return true;
      this.#dead.pass(this.key, this.key, 1);
    }
  }

  /**
   * The fast path: fills `block` with up to `most` rows, stopping before the next lock or a record that has
   * been rewritten. They have their user keys if `withKeys` is set. Returns the data key of the last row, and the scan is
   * then complete up to `key`. If it returns undefined, call {@link next}, which handles all other cases.
   */
  plainRows(block: RowBlock, most: number, withKeys: boolean): Uint8Array | undefined {
    if (this.#view.isolation === kvrpcpb.IsolationLevel.RCCheckTS) return undefined;
    const walk = this.#writes;
    const mayFollow = this.#leaveKey && !this.#reverse && walk.loads >= this.#followsFromLoad;
    const rowKey = mayFollow ? this.#takeFollowing(block, most, withKeys) : undefined;
    if (rowKey !== undefined) return rowKey;
    do {
      if (this.#leaveKey) this.#passVersions();
      if (!walk.valid) return undefined;
      this.#look(block, walk.rows as RowBatch, most);
    } while (block.count === 0 && this.#leaveKey);
    if (block.count === 0) return undefined;
    const lastKey = block.lastKey();
    if (withKeys) block.decodeKeys(walk.keyView());
    return lastKey;
  }

  /** Fills the block with the rows after a finished batch, without loading another. Returns like {@link plainRows}. */
  #takeFollowing(block: RowBlock, most: number, withKeys: boolean): Uint8Array | undefined {
    const walk = this.#writes;
    if (!walk.valid || this.#dead.rows > 0 || this.#locks?.valid === true || !this.#isVersionAt(walk.end - 1))
      return undefined;
    followingRows.prepare(block, most, this.key.length, this.#ts, this.#keyOnly, withKeys);
    const hasMoved = walk.offer(followingRows);
    const rowKey = followingRows.finish();
    if (followingRows.hasDeclined && block.count < FOLLOWING_ROWS_MIN)
      this.#followsFromLoad = walk.loads + FOLLOWING_RETRY_LOADS;
    if (!hasMoved || block.count === 0) return undefined;
    // The locks can be searched only now that the end of the rows is known. If there is one, the rows are read again.
    if (this.#lockAhead() !== undefined) {
      walk.seek(versionedKey(this.key, 0n));
      return undefined;
    }
    const { stats } = this.#reader;
    stats.totalVersions += followingRows.keys;
    stats.processedVersions += block.count;
    stats.processedBytes += followingRows.bytes;
    this.key =
      followingRows.keys === block.count ? rowKey : walk.keyBytes.slice(walk.keyStart, walk.keyEnd - TIMESTAMP_BYTES);
    return rowKey;
  }

  /**
   * Fills the block from the current batch. Leaves the iterator on the last key that was handled, or on one that needs
   * the slow path.
   */
  #look(block: RowBlock, rows: RowBatch, most: number): void {
    const { keyBytes, valueSources, places } = rows;
    const { at: begin, end: ready } = this.#writes;
    const keys = this.#writes.keyView();
    const isReverse = this.#reverse;
    const locks = this.#lockAhead();
    const end = locks === undefined ? ready : firstRowFrom(rows, begin, ready, TIMESTAMP_BYTES, locks.key(), isReverse);
    block.reset(keyBytes, end - begin);
    this.#blockBytes = 0;
    /** The first row of the next key, and the number of versions that were read before it. */
    let first = begin;
    let versions = 0;
    while (first < end && block.count < most && this.#blockBytes <= BLOCK_BYTES_MAX) {
      const start = places[4 * first] as number;
      const versionedLength = (places[4 * first + 1] as number) - start;
      const length = versionedLength - TIMESTAMP_BYTES;
      let next = first + 1;
      for (; next < end; next++) {
        const other = places[4 * next] as number;
        if (
          (places[4 * next + 1] as number) - other !== versionedLength ||
          !isSameKey(keys, start, keys, other, length)
        )
          break;
      }
      // The next batch may have further versions of the last key. In reverse they are newer.
      if (next === ready && isReverse) break;
      let row = first;
      let found = NO_CHANGE;
      let read = 0;
      for (let i = first; i < next && found === NO_CHANGE; i++) {
        row = isReverse ? first + next - 1 - i : i;
        if (this.#ts.sees(keys, (places[4 * row] as number) + length)) {
          const bytes = valueSources[row] as Uint8Array;
          found = scanWriteRecord(bytes, places[4 * row + 2] as number, places[4 * row + 3] as number);
          read++;
        } else {
          this.#reader.noteNewer();
          this.#dead.open();
        }
      }
      if (found === NO_CHANGE ? next === ready : !this.#addRow(block, rows, row, found)) break;
      first = next;
      versions += read;
    }
    if (first === begin) return;
    const { stats } = this.#reader;
    stats.totalVersions += versions;
    stats.processedVersions += block.count;
    stats.processedBytes += this.#blockBytes;
    this.#leaveKey = true;
    this.key = keyOfRow(rows, first - 1);
    this.#writes.passTo(first - 1);
    if (block.count === 0) this.#dead.pass(keyOfRow(rows, begin), this.key, first - begin);
    else if (this.#dead.rows > 0) this.#dead.end(block.firstKey());
  }

  /** Adds the row that a visible change makes, if any. Returns false if its key needs the slow path. */
  #addRow(block: RowBlock, rows: RowBatch, row: number, found: number): boolean {
    if (found < 0 && found !== Scanned.longValue) return found === Scanned.deletion;
    const keyStart = rows.places[4 * row] as number;
    const keyEnd = (rows.places[4 * row + 1] as number) - TIMESTAMP_BYTES;
    let bytes = rows.valueSources[row] as Uint8Array;
    let start = found;
    let end = found;
    if (this.#keyOnly) start = end = 0;
    else if (found >= 0) end += bytes[found - 1] as number;
    else {
      const long = this.#findLongValue(block, row);
      if (long === undefined) return false;
      ({ bytes, start, end } = long);
    }
    block.push(keyStart, keyEnd, bytes, start, end);
    this.#blockBytes += keyEnd - keyStart - 1 + end - start;
    return true;
  }

  #findLongValue(block: RowBlock, row: number): LongValues | undefined {
    const long = (this.#longValues ??= new LongValues(this.#reader.snapshot, this.#valueBounds, this.#reverse));
    try {
      if (!long.find(this.#writes, row)) return undefined;
    } catch (thrown) {
      // The rows so far are returned first, so that they need not be read again after the load.
      if (thrown instanceof BlockMiss && block.count > 0) return undefined;
      throw thrown;
    }
    return long;
  }

  /** Returns whether the write iterator is positioned on a version of `key`. */
  #inKey(): boolean {
    return this.#writes.valid && this.#isVersionAt(this.#writes.at);
  }

  /** Returns whether a row of the current batch is a version of `key`. */
  #isVersionAt(row: number): boolean {
    const { keyBytes, places } = this.#writes.rows as RowBatch;
    const { key } = this;
    const keyStart = places[4 * row] as number;
    if ((places[4 * row + 1] as number) - keyStart !== key.length + TIMESTAMP_BYTES) return false;
    // Compare from the end, because adjacent keys share long prefixes.
    for (let i = key.length - 1; i >= 0; i--) if (keyBytes[keyStart + i] !== key[i]) return false;
    return true;
  }

  /**
   * Moves to the next user key and sets `key`, and `#leaveKey` if the key has versions. Returns the key's lock, unless
   * it is a shared lock, which never blocks a read.
   */
  #nextKey(): LockRecord | undefined | typeof END {
    const locks = this.#lockAhead();
    const hasLock = locks !== undefined;
    const { valid } = this.#writes;
    if (!valid && !hasLock) return END;
    let order = 1;
    if (valid) {
      const { keyBytes, keyStart, keyEnd } = this.#writes;
      const userEnd = keyEnd - TIMESTAMP_BYTES;
      assert(userEnd > keyStart, 'a versioned key has a timestamp');
      const key = copyKey(keyBytes, keyStart, userEnd);
      order = hasLock ? compareBytes(key, (locks as EngineIterator).key()) : -1;
      if (this.#reverse && hasLock) order = -order;
      if (order <= 0) this.key = key;
    }
    this.#leaveKey = order <= 0;
    if (!hasLock || order < 0) return undefined;
    const cursor = locks as EngineIterator;
    if (order > 0) this.key = copyBytes(cursor.key());
    // Copy the record, because it is used after the iterator has moved.
    const lock = decodeLock(copyBytes(cursor.value()));
    this.#reader.noteNewer();
    if (this.#reverse) cursor.prev();
    else cursor.next();
    return lock.kind === 'shared' ? undefined : lock;
  }

  /** Returns true if the lock yields a row: a failure, or the value of a transaction that is known to be committed. */
  #blocked(lock: LockRecord, conflict: MvccFailure): boolean {
    this.commitTs = 0n;
    if (!readsThrough(this.#reader, lock, this.key, this.#view)) {
      this.failure = conflict;
      return true;
    }
    if (lock.kind === 'delete') return false;
    if (!this.#keyOnly) this.value = lock.shortValue ?? this.#reader.loadLongValue(this.key, lock.startTs);
    return true;
  }

  #readKey(): boolean {
    if (this.#view.isolation === kvrpcpb.IsolationLevel.RCCheckTS) {
      this.failure = newerThanRead(this.#reader, this.key, this.#view);
      if (this.failure !== undefined) return true;
    }
    if (!(this.#reverse ? this.#readBackwards() : this.#readForwards())) return false;
    this.#reader.stats.processedVersions++;
    this.#reader.stats.processedBytes += this.key.length - 1 + this.value.length;
    return true;
  }

  /** The iterator starts on the newest version of `key` and ends on the visible version or on another key. */
  #readForwards(): boolean {
    for (let step = 0; this.#inKey(); step++) {
      this.#reader.stats.totalVersions++;
      if (this.#ts.sees(this.#writes.keyView(), this.#writes.keyEnd - TIMESTAMP_BYTES))
        return this.#take(this.#writes.value());
      this.#reader.noteNewer();
      this.#dead.open();
      if (step < STEPS_MAX) this.#writes.step();
      else this.#writes.seek(versionedKey(this.key, this.#view.ts));
    }
    this.#leaveKey = false;
    return false;
  }

  /** The iterator starts on the oldest version of `key` and ends before the key or on one of its versions. */
  #readBackwards(): boolean {
    const writes = this.#writes;
    const reader = this.#reader;
    const { ts } = this.#view;
    reader.stats.totalVersions++;
    let newest: Uint8Array | undefined;
    let commitTs = 0n;
    for (let step = 0; this.#inKey(); step++) {
      const isVisible = this.#ts.sees(writes.keyView(), writes.keyEnd - TIMESTAMP_BYTES);
      // Versions that are not read here may be too new for this read, too.
      if (!isVisible || step === STEPS_MAX) this.#dead.open();
      if (!isVisible) {
        reader.noteNewer();
        break;
      }
      if (step === STEPS_MAX) {
        reader.findNewer(this.key, ts);
        return this.#show(reader.getWrite(this.key, ts, ts));
      }
      newest = writes.value();
      commitTs = this.#commitTs();
      writes.step();
    }
    return newest !== undefined && this.#take(newest, commitTs);
  }

  /** Returns the commit timestamp of the version under the write iterator. */
  #commitTs(): bigint {
    return timestampOfKey(this.#writes.keyBytes, this.#writes.keyEnd);
  }

  /** Builds the row from a write record. Only LOCK and ROLLBACK records need the reader's own iterator. */
  #take(record: Uint8Array, commitTs = this.#commitTs()): boolean {
    const plain = plainShortValue(record);
    if (plain !== undefined) {
      this.commitTs = commitTs;
      if (!this.#keyOnly) this.value = plain;
      return true;
    }
    const { ts } = this.#view;
    const write = decodeWriteRecord(record);
    // A rollback may be recorded long after newer versions. In a gap, the iterator returns only that late record, and
    // not the deletion that supersedes it.
    const mayBeLate = write.kind === 'rollback' || write.hasOverlappedRollback;
    const reader = this.#reader;
    return this.#show(
      mayBeLate ? reader.getWrite(this.key, ts, ts) : reader.resolve(this.key, { commitTs, write }, ts),
    );
  }

  #show(version: Version | undefined): boolean {
    if (version === undefined) return false;
    this.commitTs = version.commitTs;
    if (!this.#keyOnly) this.value = this.#reader.loadValue(this.key, version.write);
    return true;
  }

  /** Moves the write iterator past the versions of `key`. */
  #passVersions(): void {
    this.#leaveKey = false;
    const cursor = this.#writes;
    if (this.#reverse) {
      for (let step = 0; step < STEPS_MAX && this.#inKey(); step++) cursor.step();
      this.#dead.seekBack(this.key, this.#inKey());
      return;
    }
    for (let step = 0; this.#inKey(); step++) {
      if (step === STEPS_MAX) cursor.seek(versionedKey(this.key, 0n));
      else cursor.step();
    }
  }

  [Symbol.dispose](): void {
    this.#writes[Symbol.dispose]();
    this.#locks?.[Symbol.dispose]();
    this.#longValues?.[Symbol.dispose]();
  }
}

function keyOfRow({ keyBytes, places }: RowBatch, row: number): Uint8Array {
  return copyKey(keyBytes, places[4 * row] as number, (places[4 * row + 1] as number) - TIMESTAMP_BYTES);
}

const END = Symbol('end of range');
