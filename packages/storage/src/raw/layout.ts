/**
 * How raw key-value pairs are stored in the engine. V1 and V1TTL store one row per key, without encoding it. V2 stores
 * one row per version (`versioned-layout.ts`). The commands are the same for all layouts.
 */

import { dataKey, encodeRawValue } from '@tessera/codec';
import type { ColumnFamily, DataRange, EngineIterator, EngineSnapshot, RowBatch, WriteBatch } from '@tessera/engine';
import { KeyScratch } from './key-scratch.ts';

/** Iterates over the keys of a range. Any call may throw BlockMiss and can then be retried. */
export interface RawRows extends Disposable {
  /** Moves to the first row, or to the next one after `consume`. Returns false at the end. */
  advance(): boolean;
  /** Marks the row as processed. Its key and value stay readable until the next `advance`. */
  consume(): void;
  /** Returns the user key, borrowed. */
  key(): Uint8Array;
  /** Returns the value in its stored encoding, borrowed. */
  value(): Uint8Array;
}

export interface RawLayout {
  /** Converts a user key to the encoding of region boundaries. May return the argument itself. */
  bound(key: Uint8Array): Uint8Array;
  /**
   * Returns the stored value, even if expired. It is valid until the next `find` on the same snapshot, unless {@link
   * detach} is called.
   */
  find(snapshot: EngineSnapshot, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined;
  /** Keeps the last result of `find` valid for the lifetime of the snapshot. */
  detach(): void;
  /** Like `find` for each key, in order. The values are borrowed from the snapshot. */
  findMany(
    snapshot: EngineSnapshot,
    cf: ColumnFamily,
    keys: readonly Uint8Array[],
    bytesMax: number,
  ): readonly (Uint8Array | undefined)[];
  /** With `keysOnly`, values need not be read. */
  rows(snapshot: EngineSnapshot, cf: ColumnFamily, range: DataRange, reverse: boolean, keysOnly: boolean): RawRows;
  /**
   * `stamp` is the version timestamp as eight bytes in descending encoding, and is unused in V1. An `expirySeconds` of
   * 0 means no expiry.
   */
  put(
    batch: WriteBatch,
    cf: ColumnFamily,
    key: Uint8Array,
    value: Uint8Array,
    expirySeconds: number,
    stamp: Uint8Array,
  ): void;
  delete(batch: WriteBatch, cf: ColumnFamily, key: Uint8Array, stamp: Uint8Array): void;
}

// HOT
export class PlainLayout implements RawLayout {
  readonly #api: 'V1' | 'V1ttl';
  readonly #scratch = new KeyScratch();

  constructor(api: 'V1' | 'V1ttl') {
    this.#api = api;
  }

  bound(key: Uint8Array): Uint8Array {
    return key;
  }

  find(snapshot: EngineSnapshot, cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    return snapshot.get(cf, this.#scratch.dataKey(key));
  }

  detach(): void {}

  findMany(
    snapshot: EngineSnapshot,
    cf: ColumnFamily,
    keys: readonly Uint8Array[],
    bytesMax: number,
  ): readonly (Uint8Array | undefined)[] {
    return snapshot.multiGet(
      cf,
      keys.map((key) => dataKey(key)),
      bytesMax,
    );
  }

  rows(snapshot: EngineSnapshot, cf: ColumnFamily, range: DataRange, reverse: boolean, keysOnly: boolean): RawRows {
    return new PlainRows(snapshot.iterator(cf, range), reverse, keysOnly);
  }

  put(batch: WriteBatch, cf: ColumnFamily, key: Uint8Array, value: Uint8Array, expirySeconds: number): void {
    batch.put(cf, this.#scratch.dataKey(key), encodeRawValue(this.#api, value, expirySeconds));
  }

  delete(batch: WriteBatch, cf: ColumnFamily, key: Uint8Array): void {
    batch.delete(cf, this.#scratch.dataKey(key));
  }
}

/** The size of the first batch. Later batches grow, so that short scans do not decode rows that they never read. */
const ROWS_AT_FIRST = 8; // DRAWN: 1
const ROWS_MAX = 256; // DRAWN: 8

class PlainRows implements RawRows {
  readonly #iterator: EngineIterator;
  readonly #reverse: boolean;
  readonly #keysOnly: boolean;
  #rows: RowBatch | undefined;
  #at = 0;
  #end = 0;
  #wanted = ROWS_AT_FIRST;
  #consumed = true;
  /** The iterator is positioned on rows that have not been fetched yet. */
  #placed = false;

  constructor(iterator: EngineIterator, reverse: boolean, keysOnly: boolean) {
    this.#iterator = iterator;
    this.#reverse = reverse;
    this.#keysOnly = keysOnly;
  }

  advance(): boolean {
    if (!this.#consumed) return true;
    if (this.#at + 1 < this.#end) this.#at++;
    else {
      const iterator = this.#iterator;
      if (!this.#placed) this.#place();
      if (!iterator.valid) return false;
      this.#rows = iterator.rows(this.#wanted, this.#keysOnly);
      this.#wanted = Math.min(4 * this.#wanted, ROWS_MAX);
      this.#at = this.#rows.begin;
      this.#end = this.#rows.end;
      this.#placed = false;
    }
    this.#consumed = false;
    return true;
  }

  /** Moves the iterator separately from fetching rows, because a block miss during the fetch leaves it in place. */
  #place(): void {
    if (this.#rows !== undefined) this.#iterator.nextRows();
    else if (this.#reverse) this.#iterator.seekToLast();
    else this.#iterator.seekToFirst();
    this.#placed = true;
  }

  consume(): void {
    this.#consumed = true;
  }

  key(): Uint8Array {
    const { keyBytes, places } = this.#rows as RowBatch;
    // Strip the data key prefix.
    return keyBytes.subarray((places[4 * this.#at] as number) + 1, places[4 * this.#at + 1]);
  }

  value(): Uint8Array {
    const { valueSources, places } = this.#rows as RowBatch;
    return (valueSources[this.#at] as Uint8Array).subarray(places[4 * this.#at + 2], places[4 * this.#at + 3]);
  }

  [Symbol.dispose](): void {
    this.#iterator[Symbol.dispose]();
  }
}
