/**
 * Selects the rows of a transactional backup: for each key, the stored version that a read at `ts` sees. An incremental
 * backup includes that version only if it was committed after `after`, and also includes deletions.
 */
import { EMPTY_BYTES, successor } from '@tessera/base';
import {
  decodeLock,
  decodeWriteRecord,
  isVisibleThroughFence,
  plainValueStart,
  TIMESTAMP_BYTES,
  writeU64Desc,
} from '@tessera/codec';
import {
  CF,
  type ColumnFamily,
  compareRanges,
  type EngineIterator,
  type EngineSnapshot,
  type IteratorOptions,
  type RowBatch,
} from '@tessera/engine';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import { mvcc } from '@tessera/storage';

/** The size of one page. Reading it takes about a millisecond, after which the backup yields to the event loop. */
const PAGE_ROWS = 1024;
const PAGE_BYTES = 128 * 1024;
/** After skipping this many values, a seek is cheaper than further steps. */
const STEPS_MAX = 64;
const LOCKS_AT_ONCE = 4096;

const PUT = 0x50;
const DELETE = 0x44;

export interface Versions {
  readonly ts: bigint;
  /** The start of an incremental backup, or 0 for a full backup. */
  readonly after: bigint;
}

/**
 * Finds the first lock that conflicts with the read. If `next` is set, the search continues there. It may be repeated.
 */
export function findLock(
  snapshot: EngineSnapshot,
  lower: Uint8Array,
  upper: Uint8Array,
  view: mvcc.ReadView,
): { readonly error?: KeyErrorInit; readonly next?: Uint8Array } {
  using locks = mvcc.txnIterator(snapshot, CF.lock, { lower, upper });
  locks.seekToFirst();
  for (let passed = 0; locks.valid; passed++) {
    const key = locks.key().slice();
    if (passed === LOCKS_AT_ONCE) return { next: key };
    const lock = decodeLock(locks.value().slice());
    const conflict = lock.kind === 'shared' ? undefined : mvcc.readConflict(lock, false, key, view);
    if (conflict !== undefined) return { error: mvcc.keyErrorOf(conflict) };
    locks.next();
  }
  return {};
}

/** Receives the rows of a backup in key order. Keys are data keys with timestamps, and all buffers are borrowed. */
export interface CommittedSink {
  /** Adds an entry of the column family in its stored form. */
  add(
    cf: ColumnFamily,
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void;
  /**
   * Adds the user key and value to the checksum of the column family that has the value. A deletion has an empty value.
   */
  count(
    cf: ColumnFamily,
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void;
}

/** HOT: Iterates over the write records of a snapshot, one page at a time. */
export class CommittedScanner {
  /** The data key at which the next page starts, or undefined at the end of the range. */
  next: Uint8Array | undefined;
  readonly #snapshot: EngineSnapshot;
  readonly #upper: Uint8Array;
  readonly #versions: Versions;
  readonly #newest: Uint8Array;
  readonly #oldest: Uint8Array;
  readonly #sink: CommittedSink;
  /** The data key of the last record without its timestamp. The buffer has room for a timestamp after it. */
  #key = new Uint8Array(256);
  #keyLength = 0;
  /** Whether the version of the current key has been chosen. */
  #isDecided = false;
  /** The size of the current page. A block cache miss does not end the page. */
  #keys = 0;
  #bytes = 0;

  constructor(
    snapshot: EngineSnapshot,
    [lower, upper]: readonly [Uint8Array, Uint8Array],
    versions: Versions,
    sink: CommittedSink,
  ) {
    this.#snapshot = snapshot;
    this.next = lower;
    this.#upper = upper;
    this.#versions = versions;
    this.#newest = suffixOf(versions.ts);
    this.#oldest = suffixOf(versions.after);
    this.#sink = sink;
  }

  /** May throw BlockMiss. The next call then continues after the last row that was delivered. */
  read(): void {
    if (this.next === undefined) return;
    const bounds = { lower: this.next, upper: this.#upper };
    using records = mvcc.txnIterator(this.#snapshot, CF.write, bounds);
    using values = new LongValues(this.#snapshot, bounds);
    records.seekToFirst();
    while (records.valid) {
      const { keyBytes, valueSources, places, begin, end } = records.rows();
      for (let at = begin * 4; at < end * 4; at += 4) {
        const [keyStart, keyEnd] = [places[at] as number, places[at + 1] as number];
        if (!this.#isSameKey(keyBytes, keyStart, keyEnd - TIMESTAMP_BYTES)) {
          if (this.#keys >= PAGE_ROWS || this.#bytes >= PAGE_BYTES) {
            this.#keys = 0;
            this.#bytes = 0;
            this.next = keyBytes.slice(keyStart, keyEnd - TIMESTAMP_BYTES);
            return;
          }
          this.#enter(keyBytes, keyStart, keyEnd - TIMESTAMP_BYTES);
          this.#keys++;
        }
        if (
          this.#isDecided ||
          compareRanges(keyBytes, keyEnd - TIMESTAMP_BYTES, keyEnd, this.#newest, 0, TIMESTAMP_BYTES) < 0
        )
          continue;
        const [start, valueEnd] = [places[at + 2] as number, places[at + 3] as number];
        const valueBytes = valueSources[at >> 2] as Uint8Array;
        if (valueBytes[start] !== PUT && valueBytes[start] !== DELETE) continue;
        // Timestamps are stored complemented: the smaller suffix is newer.
        const isNew =
          this.#versions.after === 0n ||
          compareRanges(keyBytes, keyEnd - TIMESTAMP_BYTES, keyEnd, this.#oldest, 0, TIMESTAMP_BYTES) < 0;
        if (isNew) this.#bytes += this.#give(values, keyBytes, keyStart, keyEnd, valueBytes, start, valueEnd);
        this.#isDecided = true;
      }
      const last = (end - 1) * 4;
      this.next = successor(keyBytes.subarray(places[last], places[last + 1]));
      records.nextRows();
    }
    this.next = undefined;
  }

  /** Delivers one version, and returns the number of bytes that it adds to the backup. */
  #give(
    values: LongValues,
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    let valueStart = end;
    let valueEnd = end;
    let size = keyEnd - keyStart + end - start;
    let isLong = false;
    if (bytes[start] === DELETE) {
      // A full backup does not need deletions.
      if (this.#versions.after === 0n) return 0;
    } else {
      valueStart = plainValueStart(bytes, start, end);
      if (valueStart < 0) {
        const record = decodeWriteRecord(bytes.subarray(start, end));
        if (!isVisibleThroughFence(record, this.#versions.ts)) return 0;
        const { shortValue } = record;
        isLong = shortValue === undefined;
        if (isLong) size += this.#giveLong(values, record.startTs, keyBytes.subarray(keyStart, keyEnd));
        valueStart = (shortValue?.byteOffset ?? 0) - bytes.byteOffset;
        valueEnd = valueStart + (shortValue?.length ?? 0);
      }
    }
    this.#sink.add(CF.write, keyBytes, keyStart, keyEnd, bytes, start, end);
    if (!isLong) this.#sink.count(CF.write, keyBytes, keyStart, keyEnd, bytes, valueStart, valueEnd);
    return size;
  }

  #giveLong(values: LongValues, startTs: bigint, record: Uint8Array): number {
    const key = this.#key;
    const end = this.#keyLength + TIMESTAMP_BYTES;
    writeU64Desc(key, this.#keyLength, startTs);
    try {
      values.find(key, end);
    } catch (thrown) {
      this.next = record.slice();
      throw thrown;
    }
    const { bytes, start, end: valueEnd } = values;
    this.#sink.add(CF.default, key, 0, end, bytes, start, valueEnd);
    this.#sink.count(CF.default, key, 0, end, bytes, start, valueEnd);
    return end + valueEnd - start;
  }

  #isSameKey(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start !== this.#keyLength) return false;
    const key = this.#key;
    // Adjacent keys usually differ near the end.
    for (let i = this.#keyLength - 1; i >= 0; i--) if (bytes[start + i] !== key[i]) return false;
    return true;
  }

  #enter(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length + TIMESTAMP_BYTES > this.#key.length) this.#key = new Uint8Array(length * 2 + TIMESTAMP_BYTES);
    const key = this.#key;
    for (let i = 0; i < length; i++) key[i] = bytes[start + i] as number;
    this.#keyLength = length;
    this.#isDecided = false;
  }
}

function suffixOf(ts: bigint): Uint8Array {
  const suffix = new Uint8Array(TIMESTAMP_BYTES);
  writeU64Desc(suffix, 0, ts);
  return suffix;
}

/** HOT: Looks up values in the default column family. Lookups come in key order, so the next value is usually close. */
class LongValues {
  readonly #snapshot: EngineSnapshot;
  readonly #bounds: IteratorOptions;
  #cursor: EngineIterator | undefined;
  /** The current batch of rows. Those before `#at` have been passed. */
  #rows: RowBatch | undefined;
  #at = 0;
  /** The value that was found is `bytes[start, end)`. */
  bytes: Uint8Array = EMPTY_BYTES;
  start = 0;
  end = 0;

  constructor(snapshot: EngineSnapshot, bounds: IteratorOptions) {
    this.#snapshot = snapshot;
    this.#bounds = bounds;
  }

  /** Finds the value of `key[0, length)`. */
  find(key: Uint8Array, length: number): void {
    this.#cursor ??= this.#snapshot.iterator(CF.default, this.#bounds);
    if (this.#rows === undefined) this.#seek(key, length);
    while (this.#rows !== undefined) {
      const { keyBytes, valueSources, places, end } = this.#rows;
      const first = this.#at;
      for (; this.#at < end; this.#at++) {
        const place = this.#at * 4;
        const order = compareRanges(keyBytes, places[place] as number, places[place + 1] as number, key, 0, length);
        if (order > 0) throw new mvcc.DefaultNotFoundError(key.slice(0, length));
        if (order < 0) continue;
        this.bytes = valueSources[this.#at] as Uint8Array;
        this.start = places[place + 2] as number;
        this.end = places[place + 3] as number;
        return;
      }
      if (end - first > STEPS_MAX) this.#seek(key, length);
      else {
        this.#cursor.nextRows();
        this.#take();
      }
    }
    throw new mvcc.DefaultNotFoundError(key.slice(0, length));
  }

  #seek(key: Uint8Array, length: number): void {
    this.#cursor?.seek(key.subarray(0, length));
    this.#take();
  }

  #take(): void {
    this.#rows = this.#cursor?.valid === true ? this.#cursor.rows() : undefined;
    this.#at = this.#rows?.begin ?? 0;
  }

  [Symbol.dispose](): void {
    this.#cursor?.[Symbol.dispose]();
  }
}
