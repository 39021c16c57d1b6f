/** Walks the ranges of a request, one row at a time, and knows how far it has come. */

import { concatBytes } from '@tessera/base';
import type { Budget } from '../budget.ts';
import type { ScanProgress } from './executor.ts';

export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/**
 * Rows that lie ready, as places in two buffers: the key of row `i` is `keyBytes[places[4 * i], places[4 * i + 1])`, its value
 * `valueBytes[places[4 * i + 2], places[4 * i + 3])`. Borrowed until the next call, but for the values: these stay as long as the snapshot.
 */
export interface RowBlock {
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  readonly places: Int32Array;
  readonly count: number;
}

/** The data of a region as of the request's timestamp; keys as requests have them. Any read may throw a miss and is then repeated. */
export interface RowReader {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Means nothing unless it was asked for. */
  readonly commitTs: bigint;
  /** Asks for `commitTs`; before any read. */
  needCommitTs(): void;
  /** True: the row of exactly this key is current. */
  get(key: Uint8Array): boolean;
  /** Begins to walk a range. */
  seek(range: KeyRange, backward: boolean): void;
  /** True: the next row of the range is current. */
  next(): boolean;
  /**
   * The next rows of the range, `most` at most; undefined: there are no more. Of the last one `key` is current. Without `withKeys` places of
   * keys mean nothing. Absent where rows come one by one.
   */
  readonly nextRows?: ((most: number, withKeys: boolean) => RowBlock | undefined) | undefined;
}

/** The work of one seek or point lookup. */
const SEEK_UNITS = 512;
/** A scan ends a batch early once its rows reach this size, which bounds the memory of the batch. */
export const BATCH_BYTES_MAX = 4 * 2 ** 20;
const ZERO = new Uint8Array(1);

/** `end` is the first key that does not begin with `start`, or follows a key of 0xff alone. */
function isPoint({ start, end }: KeyRange): boolean {
  let at = start.length - 1;
  while (at >= 0 && start[at] === 0xff) at--;
  if (at < 0) return end.length === start.length + 1 && end.at(-1) === 0 && start.every((byte, i) => byte === end[i]);
  if (end.length !== start.length || end[at] !== (start[at] as number) + 1) return false;
  return end.every((byte, i) => (i < at ? byte === start[i] : i === at || byte === 0));
}

/** The current row alone. Its value is copied: such readers lend it for a moment only. */
function blockOf({ key, value }: RowReader): RowBlock {
  return {
    keyBytes: key,
    valueBytes: value.slice(),
    count: 1,
    places: Int32Array.of(0, key.length, 0, value.length),
  };
}

export class RangeScanner implements ScanProgress {
  readonly #reader: RowReader;
  readonly ranges: readonly KeyRange[];
  readonly #backward: boolean;
  /** Ranges of one key are read as such; keys of unique handles only. */
  readonly #takesPoints: boolean;
  readonly #budget: Budget;
  #index = -1;
  #inRange = false;
  #counts: number[] = [];
  scannedRows = 0;
  /** Where the page began, in the order of the walk. */
  #from: Uint8Array | undefined;
  /** The row that the reader gave last is how far the walk has come; at its end all ranges are done. */
  #isAtRow = false;
  #isAtEnd = false;

  constructor(reader: RowReader, ranges: readonly KeyRange[], backward: boolean, takesPoints: boolean, budget: Budget) {
    this.#budget = budget;
    this.#reader = reader;
    this.ranges = backward ? [...ranges].reverse() : ranges;
    this.#backward = backward;
    this.#takesPoints = takesPoints;
  }

  /** True: `reader` has the next row. */
  next(): boolean {
    for (;;) {
      if (this.#inRange) {
        if (this.#reader.next()) return this.#found(1);
        this.#inRange = false;
      }
      const found = this.#begin();
      if (found !== undefined) return found;
    }
  }

  /** The next rows of a range, as `RowReader.nextRows` gives them; undefined: there are no more. */
  nextRows(most: number, withKeys: boolean): RowBlock | undefined {
    const reader = this.#reader;
    if (reader.nextRows === undefined) return this.next() ? blockOf(reader) : undefined;
    for (;;) {
      if (this.#inRange) {
        const block = reader.nextRows(most, withKeys);
        if (block !== undefined) {
          this.#found(block.count);
          return block;
        }
        this.#inRange = false;
      }
      const found = this.#begin();
      if (found === true) return blockOf(reader);
      if (found === false) return undefined;
    }
  }

  /** Begins the next range. True: it is a key whose row the reader has; false: there is no other; undefined: its rows are to be read. */
  #begin(): boolean | undefined {
    const range = this.ranges[this.#index + 1];
    if (range === undefined) {
      this.#isAtEnd = true;
      return false;
    }
    // A request may have many ranges without rows, so the scanner must be able to end the slice by itself.
    this.#budget.interruptIfDue();
    this.#budget.spend(SEEK_UNITS);
    this.#from ??= this.#backward ? range.end : range.start;
    if (this.#takesPoints && isPoint(range)) {
      const exists = this.#reader.get(range.start);
      this.#begun();
      return exists ? this.#found(1) : undefined;
    }
    this.#reader.seek(range, this.#backward);
    this.#begun();
    this.#inRange = true;
    return undefined;
  }

  #begun(): void {
    this.#index++;
    this.#counts.push(0);
  }

  #found(rows: number): true {
    this.scannedRows += rows;
    this.#counts[this.#counts.length - 1] = (this.#counts.at(-1) ?? 0) + rows;
    this.#isAtRow = true;
    return true;
  }

  takeRowCounts(): number[] {
    const counts = this.#counts;
    this.#counts = [0];
    return counts;
  }

  /** Up to where everything is read: behind the last row, or the end of the last range. */
  #reached(): Uint8Array {
    const last = this.ranges.at(-1);
    if (this.#isAtEnd && last !== undefined) return this.#backward ? last.start : last.end;
    if (!this.#isAtRow) return new Uint8Array(0);
    const { key } = this.#reader;
    return this.#backward ? key : concatBytes(key, ZERO);
  }

  takeRange(): KeyRange {
    const from = this.#from ?? new Uint8Array(0);
    const to = this.#reached();
    this.#from = to;
    return this.#backward ? { start: to, end: from } : { start: from, end: to };
  }
}
