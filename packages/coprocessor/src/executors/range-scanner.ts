/** Iterates over the key ranges of a request and tracks its progress. */

import { EMPTY_BYTES, successor } from '@tessera/base';
import type { Budget } from '@tessera/datum/budget';
import { ErrorNumber, evaluationError } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { ScanProgress } from './executor.ts';

/**
 * A block of rows, as offsets into buffers. The key of row `i` is `keyBytes[places[4 * i], places[4 * i + 1])`, and
 * its value is `valueSources[i][places[4 * i + 2], places[4 * i + 3])`. The values stay valid for the lifetime of the
 * snapshot. Everything else is borrowed until the next call.
 */
export interface RowBlock {
  readonly keyBytes: Uint8Array;
  readonly valueSources: readonly Uint8Array[];
  readonly places: Int32Array;
  readonly count: number;
}

/** Reads a region at the request's timestamp, by user keys. Any read may throw a cache miss and is then repeated. */
export interface RowReader {
  readonly key: Uint8Array;
  /** Stays valid for the lifetime of the snapshot. */
  readonly value: Uint8Array;
  /** Valid only after a call to `needCommitTs`. */
  readonly commitTs: bigint;
  /** Enables `commitTs`. Call this before any read. */
  needCommitTs(): void;
  /** Moves to the row with exactly this key. Returns false if there is none. */
  get(key: Uint8Array): boolean;
  /** Starts iterating over a range. `reach` is the end of the last range, if others follow in a forward scan. */
  seek(range: KeyRange, backward: boolean, reach?: Uint8Array): void;
  /** Moves to the next row of the range. Returns false at its end. */
  next(): boolean;
  /**
   * Returns up to `most` rows, or undefined at the end of the range. Afterward `key` is the key of the last row. The
   * key offsets are valid only with `withKeys`. A reader that returns one row at a time omits this method.
   */
  readonly nextRows?: ((most: number, withKeys: boolean) => RowBlock | undefined) | undefined;
}

/** The work of one seek or point lookup. */
const SEEK_UNITS = 512;
/** A scan ends a batch early once its rows reach this size, which bounds the memory of the batch. */
export const BATCH_BYTES_MAX = 4 * 2 ** 20;

/** Returns whether `end` is the prefix successor of `start`, which denotes one key if keys are unique. */
function isPoint({ start, end }: KeyRange): boolean {
  let at = start.length - 1;
  while (at >= 0 && start[at] === 0xff) at--;
  if (at < 0 || end.length !== start.length || end[at] !== (start[at] as number) + 1) return false;
  for (let i = 0; i < end.length; i++) if (i !== at && end[i] !== (i < at ? start[i] : 0)) return false;
  return true;
}

/** Returns whether a range has room for only one key, as TiDB's lookups by a clustered primary key have. */
function isSingleKey({ start, end }: KeyRange): boolean {
  if (end.length !== start.length + 1 || end[start.length] !== 0) return false;
  for (let i = start.length - 1; i >= 0; i--) if (start[i] !== end[i]) return false;
  return true;
}

export class RangeScanner implements ScanProgress {
  readonly #reader: RowReader;
  readonly ranges: readonly KeyRange[];
  readonly #backward: boolean;
  /** Whether a range of one key is read with a point lookup. This is correct only for unique keys. */
  readonly #takesPoints: boolean;
  readonly #budget: Budget;
  #index = -1;
  #inRange = false;
  #counts: number[] = [];
  /** The start of the current page, in scan order. */
  #from: Uint8Array | undefined;
  /** Whether the reader's current row marks the progress of the scan, and whether all ranges are finished. */
  #isAtRow = false;
  #isAtEnd = false;
  /** Whether the scan must end here as a page, although rows remain. */
  endsPage = false;
  /** The scan fails when it has read more rows than this. 0 means no limit. */
  maxKeysRead = 0;
  #keysRead = 0;
  readonly #single = { keyBytes: EMPTY_BYTES, valueSources: [EMPTY_BYTES], places: new Int32Array(4), count: 1 };

  constructor(reader: RowReader, ranges: readonly KeyRange[], backward: boolean, takesPoints: boolean, budget: Budget) {
    this.#budget = budget;
    this.#reader = reader;
    this.ranges = backward ? [...ranges].reverse() : ranges;
    this.#backward = backward;
    this.#takesPoints = takesPoints;
  }

  /** Moves the reader to the next row. Returns false after the last range. */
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

  /** Returns the next rows like `RowReader.nextRows`, or undefined after the last range or at the end of a page. */
  nextRows(most: number, withKeys: boolean): RowBlock | undefined {
    const reader = this.#reader;
    if (this.endsPage) return undefined;
    if (reader.nextRows === undefined) return this.next() ? this.#currentRow() : undefined;
    for (;;) {
      if (this.#inRange) {
        const allowed = this.maxKeysRead > 0 ? Math.min(most, this.maxKeysRead - this.#keysRead + 1) : most;
        const block = reader.nextRows(allowed, withKeys);
        if (block !== undefined) {
          this.#found(block.count);
          return block;
        }
        this.#inRange = false;
      }
      const found = this.#begin();
      if (found === true) return this.#currentRow();
      if (found === false) return undefined;
    }
  }

  /** Returns the current row as a block. */
  #currentRow(): RowBlock {
    const { key, value } = this.#reader;
    const block = this.#single;
    block.keyBytes = key;
    block.valueSources[0] = value;
    block.places[1] = key.length;
    block.places[3] = value.length;
    return block;
  }

  /**
   * Starts the next range. Returns true if it is a point and the reader is at its row, false if no range is left, and
   * otherwise undefined.
   */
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
    if ((this.#takesPoints && isPoint(range)) || isSingleKey(range)) {
      const exists = this.#reader.get(range.start);
      this.#begun();
      return exists ? this.#found(1) : undefined;
    }
    const last = this.ranges[this.ranges.length - 1] as KeyRange;
    this.#reader.seek(range, this.#backward, this.#backward || range === last ? undefined : last.end);
    this.#begun();
    this.#inRange = true;
    return undefined;
  }

  #begun(): void {
    this.#index++;
    this.#counts.push(0);
  }

  #found(rows: number): true {
    this.#counts[this.#counts.length - 1] = (this.#counts.at(-1) ?? 0) + rows;
    this.#isAtRow = true;
    this.#keysRead += rows;
    // The number and the text are those of TiDB's own error.
    if (this.hasReadTooMany)
      throw evaluationError(ErrorNumber.maxKeysReadExceeded, 'tidb_max_keys_read limit exceeded');
    return true;
  }

  get hasReadTooMany(): boolean {
    return this.maxKeysRead > 0 && this.#keysRead > this.maxKeysRead;
  }

  takeRowCounts(): number[] {
    const counts = this.#counts;
    this.#counts = [0];
    return counts;
  }

  /** Returns the boundary of what has been read: just past the last row, or the end of the last range. */
  #reached(): Uint8Array {
    const last = this.ranges.at(-1);
    if (this.#isAtEnd && last !== undefined) return this.#backward ? last.start : last.end;
    if (!this.#isAtRow) return new Uint8Array(0);
    const { key } = this.#reader;
    return this.#backward ? key : successor(key);
  }

  takeRange(): KeyRange {
    const from = this.#from ?? new Uint8Array(0);
    const to = this.#reached();
    this.#from = to;
    return this.#backward ? { start: to, end: from } : { start: from, end: to };
  }
}
