/**
 * A row-by-row cursor that exposes the current row as offsets into buffers, so that rows need no view of their own.
 * It fetches rows from the engine in batches, which grow while the cursor advances without seeking.
 *
 * If a move throws BlockMiss, the position is undefined and the operation must restart.
 */
import { EMPTY_BYTES, viewOf } from '@tessera/base';
import type { EngineIterator, RowBatch, RowTaker } from '@tessera/engine';
import { copyKey } from './row-block.ts';

/** The size of the first batch after a seek. Most seeks need only a row or two. */
const ROWS_AT_FIRST = 4; // DRAWN: 1
const ROWS_OF_RANGE = 16; // DRAWN: 2
/** Batches grow more slowly from this size on, because a scan may stop at any row. */
const ROWS_DOUBLED_MIN = 64; // DRAWN: 2
const ROWS_MAX = 512; // DRAWN: 16

// HOT
export class RowScanner implements Disposable {
  valid = false;
  keyBytes: Uint8Array = EMPTY_BYTES;
  readonly #iterator: EngineIterator;
  /** The current batch. `at` is the current row, and `end` is exclusive. */
  rows: RowBatch | undefined;
  at = 0;
  end = 0;
  #wanted: number;
  #keyView: DataView | undefined;
  /** If set, the cursor skips the gaps that earlier scans found to be empty at this timestamp. */
  gapsAt: bigint | undefined;
  /** The number of batches fetched so far, which identifies the current batch. */
  loads = 0;

  /** `expectedRows` is the size of the first batch, for a caller that knows how many rows it needs. */
  constructor(iterator: EngineIterator, expectedRows = 0) {
    this.#iterator = iterator;
    this.#wanted = Math.min(Math.max(expectedRows, ROWS_AT_FIRST), ROWS_MAX);
  }

  get keyStart(): number {
    return (this.rows as RowBatch).places[4 * this.at] as number;
  }

  get keyEnd(): number {
    return (this.rows as RowBatch).places[4 * this.at + 1] as number;
  }

  /** Returns a view of `keyBytes`. */
  keyView(): DataView {
    return (this.#keyView ??= viewOf(this.keyBytes));
  }

  seekToFirst(): void {
    this.#iterator.seekToFirst();
    this.#sought();
  }

  seekToLast(): void {
    this.#iterator.seekToLast();
    this.#sought();
  }

  seek(key: Uint8Array): void {
    this.#iterator.seek(key);
    this.#sought();
  }

  seekForPrev(key: Uint8Array): void {
    this.#iterator.seekForPrev(key);
    this.#sought();
  }

  /** See `EngineIterator.moveOn`. The upper bound usually ends the first batch. */
  moveOn(lower: Uint8Array, upper: Uint8Array): boolean {
    if (this.#iterator.moveOn?.(lower, upper) !== true) return false;
    this.#wanted = ROWS_OF_RANGE;
    this.#load();
    return true;
  }

  /** Moves to the next row, or to the previous one after `seekToLast` or `seekForPrev`. */
  step(): void {
    if (++this.at < this.end) return;
    this.#iterator.nextRows();
    this.#load();
  }

  /** Offers the rows after the current batch. If any is taken, the last of them becomes the batch. */
  offer(taker: RowTaker): boolean {
    if (this.#iterator.offerRows?.(taker) !== true) return false;
    const wanted = this.#wanted;
    this.#wanted = 1;
    this.#load();
    this.#wanted = wanted;
    return true;
  }

  /** Moves to row `at` of the current batch. */
  passTo(at: number): void {
    this.at = at;
  }

  /** Reports that `[first, end)` has no visible rows at timestamp `at` or later. */
  reportGap(first: Uint8Array, end: Uint8Array, at: bigint): void {
    this.#iterator.reportGap?.(first, end, at);
  }

  /** Valid until the cursor moves. */
  value(): Uint8Array {
    const { valueSources, places } = this.rows as RowBatch;
    return (valueSources[this.at] as Uint8Array).subarray(places[4 * this.at + 2], places[4 * this.at + 3]);
  }

  [Symbol.dispose](): void {
    this.#iterator[Symbol.dispose]();
  }

  #sought(): void {
    if (this.loads > 0) this.#wanted = ROWS_AT_FIRST;
    this.#load();
  }

  /** Returns a copy of the last key in the current batch. Requires `valid`. */
  lastKey(): Uint8Array {
    const { keyBytes, places, end } = this.rows as RowBatch;
    return copyKey(keyBytes, places[4 * end - 4] as number, places[4 * end - 3] as number);
  }

  #load(): void {
    this.loads++;
    const { gapsAt } = this;
    if (gapsAt !== undefined && this.#iterator.valid) this.#iterator.passGap?.(gapsAt);
    this.valid = this.#iterator.valid;
    if (!this.valid) return;
    const rows = this.#iterator.rows(this.#wanted);
    this.#wanted = Math.min(this.#wanted * (this.#wanted < ROWS_DOUBLED_MIN ? 4 : 2), ROWS_MAX);
    this.rows = rows;
    this.at = rows.begin;
    this.end = rows.end;
    if (this.keyBytes !== rows.keyBytes) this.#keyView = undefined;
    this.keyBytes = rows.keyBytes;
  }
}
