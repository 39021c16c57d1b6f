/**
 * The raw layout of API V2, in which each write is a separate version in the default CF:
 *
 *   'z' | memcomparable(user key) | timestamp, descending  ->  value [| expiry] | flags
 *
 * The newest version is the current value, and a delete is also a version. Older versions become garbage once the safe
 * point has passed them (`gc/raw-filter.ts`).
 */
import { must } from '@tessera/base';
import {
  DATA_PREFIX,
  decodedBytesLength,
  encodeBytes,
  encodedBytesEnd,
  encodedBytesLength,
  encodeRawValue,
  isVersionOf,
  readEncodedBytes,
  TIMESTAMP_BYTES,
  V2_TOMBSTONE,
  writeEncodedBytes,
} from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import {
  BlockMiss,
  type ColumnFamily,
  type EngineIterator,
  type EngineSnapshot,
  type WriteBatch,
} from '@tessera/engine';
import type { RawLayout, RawRows } from './layout.ts';

/** Longer keys get a buffer of their own. */
const SHORT_KEY_BYTES = 256; // DRAWN: 4
/** The number of steps to try before a seek. As in TiKV's MVCC, a step is assumed to cost an eighth of a seek. */
const STEPS_MAX = 8; // DRAWN: 1

// HOT
/** Builds keys for calls that only borrow them, with one reused buffer per length. */
class EncodedScratch {
  readonly #reserve: number;
  readonly #buffers: (Uint8Array | undefined)[] = [];

  /** `reserve` bytes follow the key. */
  constructor(reserve: number) {
    this.#reserve = reserve;
  }

  /** Returns 'z' + the encoded key + the reserved bytes, valid until the next call. */
  dataKey(key: Uint8Array): Uint8Array {
    const length = 1 + encodedBytesLength(key.length) + this.#reserve;
    let buffer = key.length > SHORT_KEY_BYTES ? undefined : this.#buffers[length];
    if (buffer === undefined) {
      buffer = new Uint8Array(length);
      buffer[0] = DATA_PREFIX;
      if (key.length <= SHORT_KEY_BYTES) this.#buffers[length] = buffer;
    }
    writeEncodedBytes(buffer, 1, key);
    return buffer;
  }
}

// HOT
export class VersionedLayout implements RawLayout {
  readonly #prefixes = new EncodedScratch(0);
  readonly #versions = new EncodedScratch(TIMESTAMP_BYTES);
  /** Point reads in one event-loop iteration share a snapshot, so they also share an iterator. */
  #snapshot: EngineSnapshot | undefined;
  #cf: ColumnFamily = 0;
  #cursor: EngineIterator | undefined;

  bound(key: Uint8Array): Uint8Array {
    return encodeBytes(key);
  }

  find(snapshot: EngineSnapshot, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    if (snapshot !== this.#snapshot || cf !== this.#cf || this.#cursor === undefined) {
      this.#cursor = snapshot.iterator(cf);
      this.#snapshot = snapshot;
      this.#cf = cf;
    }
    const cursor = this.#cursor;
    const prefix = this.#prefixes.dataKey(key);
    cursor.seek(prefix);
    return cursor.valid && isVersionOf(cursor.key(), prefix) ? cursor.value() : undefined;
  }

  detach(): void {
    this.#cursor = undefined;
    this.#snapshot = undefined;
  }

  findMany(
    snapshot: EngineSnapshot,
    cf: ColumnFamily,
    keys: readonly Uint8Array[],
    bytesMax: number,
  ): readonly (Uint8Array | undefined)[] {
    using cursor = snapshot.iterator(cf);
    const newest: Uint8Array[] = [];
    const places: number[] = [];
    // Collect all block misses, so that they are loaded together.
    let missing: BlockMiss | undefined;
    for (let i = 0; i < keys.length; i++) {
      const prefix = this.#prefixes.dataKey(keys[i] as Uint8Array);
      try {
        cursor.seek(prefix);
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        missing =
          missing === undefined ? thrown : new BlockMiss(thrown.snapshot, [...missing.blocks, ...thrown.blocks]);
        continue;
      }
      if (!cursor.valid || !isVersionOf(cursor.key(), prefix)) continue;
      newest.push(cursor.key().slice());
      places.push(i);
    }
    if (missing !== undefined) throw missing;
    const values = snapshot.multiGet(cf, newest, bytesMax);
    const found: (Uint8Array | undefined)[] = new Array(places[values.length] ?? keys.length).fill(undefined);
    for (let i = 0; i < values.length; i++) found[places[i] as number] = values[i];
    return found;
  }

  rows(snapshot: EngineSnapshot, cf: ColumnFamily, range: DataRange, reverse: boolean): RawRows {
    const iterator = snapshot.iterator(cf, range);
    return reverse ? new RowsBackwards(iterator, (version) => snapshot.get(cf, version)) : new RowsForwards(iterator);
  }

  put(
    batch: WriteBatch,
    cf: ColumnFamily,
    key: Uint8Array,
    value: Uint8Array,
    expirySeconds: number,
    stamp: Uint8Array,
  ): void {
    batch.put(cf, this.#version(key, stamp), encodeRawValue('V2', value, expirySeconds));
  }

  delete(batch: WriteBatch, cf: ColumnFamily, key: Uint8Array, stamp: Uint8Array): void {
    batch.put(cf, this.#version(key, stamp), V2_TOMBSTONE);
  }

  #version(key: Uint8Array, stamp: Uint8Array): Uint8Array {
    const version = this.#versions.dataKey(key);
    version.set(stamp, version.length - TIMESTAMP_BYTES);
    return version;
  }
}

/** A reusable byte buffer. */
class Bytes {
  #buffer = new Uint8Array(256);
  view: Uint8Array = this.#buffer.subarray(0, 0);

  /** Returns a view of `length` bytes with unspecified contents. */
  reserve(length: number): Uint8Array {
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(length * 2);
    if (length !== this.view.length || this.view.buffer !== this.#buffer.buffer) {
      this.view = this.#buffer.subarray(0, length);
    }
    return this.view;
  }

  set(bytes: Uint8Array): void {
    this.reserve(bytes.length).set(bytes);
  }
}

/** Decodes the user key of a version into `out`. */
function decodeUserKey(version: Uint8Array, out: Bytes): Uint8Array {
  const end = encodedBytesEnd(version, 1);
  const length = decodedBytesLength(version, 1, end);
  readEncodedBytes(version, 1, out.reserve(length), length);
  return out.view;
}

/** A forward scan sees the newest version of a key first, returns it and skips the older ones. */
class RowsForwards implements RawRows {
  readonly #iterator: EngineIterator;
  readonly #userKey = new Bytes();
  /** The key of the consumed row, without its timestamp. */
  readonly #passed = new Bytes();
  #state: 'unplaced' | 'at-row' | 'consumed' | 'passing' = 'unplaced';

  constructor(iterator: EngineIterator) {
    this.#iterator = iterator;
  }

  advance(): boolean {
    const iterator = this.#iterator;
    if (this.#state === 'unplaced') iterator.seekToFirst();
    else if (this.#state === 'consumed') this.#pass(false);
    else if (this.#state === 'passing') this.#pass(true);
    this.#state = 'at-row';
    return iterator.valid;
  }

  /**
   * Skips the remaining versions of the key. `interrupted` means that a block miss invalidated the iterator's position.
   */
  #pass(interrupted: boolean): void {
    const iterator = this.#iterator;
    if (!interrupted) {
      const key = iterator.key();
      this.#passed.set(key.subarray(0, key.length - TIMESTAMP_BYTES));
      this.#state = 'passing';
      for (let i = 0; i < STEPS_MAX; i++) {
        iterator.next();
        if (!iterator.valid || !isVersionOf(iterator.key(), this.#passed.view)) return;
      }
    }
    const { view } = this.#passed;
    const oldest = new Uint8Array(view.length + TIMESTAMP_BYTES).fill(0xff);
    oldest.set(view);
    iterator.seek(oldest);
    if (iterator.valid && isVersionOf(iterator.key(), view)) iterator.next();
  }

  consume(): void {
    this.#state = 'consumed';
  }

  key(): Uint8Array {
    return decodeUserKey(this.#iterator.key(), this.#userKey);
  }

  value(): Uint8Array {
    return this.#iterator.value();
  }

  [Symbol.dispose](): void {
    this.#iterator[Symbol.dispose]();
  }
}

/**
 * A reverse scan sees the oldest version first. It keeps the key of each version until a different key shows that it was
 * the newest. Most rows have one version, so it reads the first value as it passes, and looks up a later one afterwards.
 */
class RowsBackwards implements RawRows {
  readonly #iterator: EngineIterator;
  readonly #userKey = new Bytes();
  readonly #newest = new Bytes();
  readonly #lookUp: (version: Uint8Array) => Uint8Array | undefined;
  #value: Uint8Array | undefined;
  #prefix: Uint8Array | undefined;
  #state: 'unplaced' | 'at-row' | 'searching' | 'stepping' = 'unplaced';

  constructor(iterator: EngineIterator, lookUp: (version: Uint8Array) => Uint8Array | undefined) {
    this.#lookUp = lookUp;
    this.#iterator = iterator;
  }

  advance(): boolean {
    const iterator = this.#iterator;
    if (this.#state === 'unplaced') {
      iterator.seekToLast();
      this.#state = 'searching';
    } else if (this.#state === 'stepping') {
      // A block miss invalidated the position while stepping back from the last kept version.
      iterator.seekForPrev(this.#newest.view);
      iterator.prev();
      this.#state = 'searching';
    }
    if (this.#state === 'searching') {
      while (iterator.valid && this.#belongs(iterator.key())) this.#keepAndStep();
      this.#state = 'at-row';
    }
    return this.#prefix !== undefined;
  }

  /** Returns whether a version belongs to the current row. The first version of a row always does. */
  #belongs(version: Uint8Array): boolean {
    return this.#prefix === undefined || isVersionOf(version, this.#prefix);
  }

  #keepAndStep(): void {
    const iterator = this.#iterator;
    // This may throw BlockMiss, which leaves the iterator in place.
    this.#value = this.#prefix === undefined ? iterator.value() : undefined;
    const version = iterator.key();
    this.#newest.set(version);
    this.#prefix ??= version.slice(0, version.length - TIMESTAMP_BYTES);
    this.#state = 'stepping';
    iterator.prev();
    this.#state = 'searching';
  }

  consume(): void {
    this.#prefix = undefined;
    this.#state = 'searching';
  }

  key(): Uint8Array {
    return decodeUserKey(this.#newest.view, this.#userKey);
  }

  value(): Uint8Array {
    this.#value ??= must(this.#lookUp(this.#newest.view), 'a snapshot has the versions that its iterator returns');
    return this.#value;
  }

  [Symbol.dispose](): void {
    this.#iterator[Symbol.dispose]();
  }
}
