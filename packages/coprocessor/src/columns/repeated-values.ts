/**
 * Finds the rows of a batch that repeat the raw value of an earlier row. A status, a country or a day has few distinct
 * values, and finding an equal one costs less than a function call or a collation key.
 */
import type { Budget } from '@tessera/datum/budget';
import { wordViewOf } from '@tessera/datum/word-view';
import { NULL, TYPED, type Vector } from './vector.ts';

/** A smaller batch has too few repetitions. The search does not yield, so larger batches and longer strings are left out. */
const ROWS_MIN = 128;
const ROWS_MAX = 1024;
const STRING_BYTES_MAX = 96;
/** A value whose slot is taken by another one counts as new. With this many slots, that is rare. */
const SLOT_BITS = 12;
/** After each search that fails, this many times as many batches are skipped. */
const BACKOFF_FACTOR = 4;
const VALUE_UNITS = 6;

const GOLDEN = 0x9e37_79b1;
const NULL_WORD = -1;
const NO_ROWS = new Int32Array(0);
const DOUBLE = new Float64Array(1);
const DOUBLE_WORDS = new Int32Array(DOUBLE.buffer);

/** A slot is 0, or the offset in {@link words} of a value that follows its row. All searches share both arrays. */
const slots = new Int32Array(1 << SLOT_BITS);
const words = new Int32Array((ROWS_MAX / 2 + 2) * (STRING_BYTES_MAX / 4 + 3));

// HOT
export class RepeatedValues {
  /** After a successful search: for each index of the searched rows, a distinct row that has its value. */
  origins: Int32Array = NO_ROWS;
  #distinct: Int32Array = NO_ROWS;
  #skipsLeft = 0;
  #skips = 1;

  /** Returns whether to call {@link find} for a batch. */
  isPromising(rows: Int32Array): boolean {
    return rows.length >= ROWS_MIN && rows.length <= ROWS_MAX && this.#skipsLeft-- <= 0;
  }

  /**
   * Returns ascending rows that include the last row and the first occurrence of each value. Returns undefined if these
   * would be more than half of the rows.
   */
  find(column: Vector, rows: Int32Array, budget: Budget): Int32Array | undefined {
    if (this.origins.length < rows.length) {
      const capacity = rows.length <= ROWS_MAX / 2 ? ROWS_MAX / 2 : ROWS_MAX;
      budget.hold(8 * (capacity - this.origins.length));
      const both = new Int32Array(2 * capacity);
      this.origins = both.subarray(0, capacity);
      this.#distinct = both.subarray(capacity);
    }
    const count = column.kind === 'VectorFloat32' ? -1 : this.#search(column, rows, budget);
    if (count < 0) {
      this.#skipsLeft = this.#skips *= BACKOFF_FACTOR;
      return undefined;
    }
    this.#skips = 1;
    const last = rows[rows.length - 1] as number;
    this.#distinct[count] = last;
    return this.#distinct.subarray(0, this.#distinct[count - 1] === last ? count : count + 1);
  }

  /** Returns the number of distinct rows, or -1. Each value is written after the distinct ones, and stays if it is new. */
  #search(column: Vector, rows: Int32Array, budget: Budget): number {
    const { states, numbers, extras, sources, starts, ends, mask, hasBytes } = column;
    const { origins } = this;
    const distinct = this.#distinct;
    const typeMask = column.kind === 'Json' ? 0xff : 0;
    let count = 0;
    let from = 1;
    let units = 0;
    slots.fill(0);
    for (let n = 0; n < rows.length && 2 * count <= rows.length; n++) {
      const row = rows[n] as number;
      const at = row & mask;
      const state = states[at];
      let to = from;
      if (state === NULL) words[to++] = NULL_WORD;
      else if (state === TYPED && hasBytes) {
        const type = (extras[at] as number) & typeMask;
        to = writeString(sources[at] as Uint8Array, starts[at] as number, ends[at] as number, type, from);
      } else if (state === TYPED) {
        DOUBLE[0] = numbers[at] as number;
        words[to++] = extras[at] as number;
        words[to++] = DOUBLE_WORDS[0] as number;
        words[to++] = DOUBLE_WORDS[1] as number;
      }
      units += VALUE_UNITS + to - from;
      let hash = 0;
      for (let i = from; i < to; i++) hash = Math.imul((hash ^ (hash >>> 15)) + (words[i] as number), GOLDEN);
      const slot = Math.imul(hash ^ (hash >>> 15), GOLDEN) >>> (32 - SLOT_BITS);
      // A wide decimal or a long string has no words. The first word of any other value determines their number.
      const other = to === from ? -1 : (slots[slot] as number);
      let same = from;
      if (other > 0) while (same < to && words[same] === words[other + same - from]) same++;
      if (other > 0 && same === to) {
        origins[n] = words[other - 1] as number;
        continue;
      }
      origins[n] = distinct[count++] = row;
      if (other !== 0) continue;
      slots[slot] = from;
      words[from - 1] = row;
      from = to + 1;
    }
    budget.spend(units);
    return 2 * count <= rows.length ? count : -1;
  }
}

/** Writes a string to {@link words} from index `from` on, unless it is too long. Returns the next index. */
function writeString(bytes: Uint8Array, start: number, end: number, type: number, from: number): number {
  if (end - start > STRING_BYTES_MAX) return from;
  const view = end - start < 4 ? undefined : wordViewOf(bytes);
  let to = from;
  words[to++] = ((end - start) << 8) | type;
  for (let next = start; next < end; next += 4) {
    // The last word overlaps the one before it.
    const at = Math.max(start, Math.min(next, end - 4));
    let word = 0;
    if (view !== undefined) word = view.getInt32(at, true);
    else for (let i = Math.min(end, at + 4) - 1; i >= at; i--) word = (word << 8) | (bytes[i] as number);
    words[to++] = word;
  }
  return to;
}
