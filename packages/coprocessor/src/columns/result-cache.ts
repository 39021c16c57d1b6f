/**
 * Remembers an integer, such as the group of a row, by the raw values of some columns. Columns such as a
 * status or a month have few distinct values, and finding one here costs less than building its key for a collation.
 */
import { assert } from '@tessera/base';
import type { Budget } from '@tessera/datum/budget';
import { NULL, TYPED, type Vector, WIDE } from './vector.ts';

/** A smaller batch does not justify allocating a cache. */
export const CACHED_ROWS_MIN = 128;
/** A value takes three words. They hold the `extras` and the number, or the bytes of a string after its length plus 1. */
const VALUE_WORDS = 3;
const STRING_BYTES_MAX = 11;
/** These last words are neither the top of a string nor that of a number other than NaN. */
const NULL_WORD = -1;
const UNCACHED_WORD = -2;
const SLOT_BITS = 10;
/** The cache is given up once it has had this many more misses than hits. */
const MISSES_MAX = 1024;
/** The work of loading and finding one value. */
const VALUE_UNITS = 6;

const DOUBLE = new Float64Array(1);
const DOUBLE_WORDS = new Int32Array(DOUBLE.buffer);

// HOT
export class ResultCache {
  readonly #budget: Budget;
  /** The words of one key. A slot has one more, which is 0 if it is empty and otherwise twice the result plus 1. */
  readonly #width: number;
  readonly #slots: Int32Array;
  /** The keys of the current batch, by the index of their row in the selection. */
  #keys = new Int32Array(0);
  #count = 0;
  /** The index at which {@link fill} stopped, and the slot of its key. */
  #missedIndex = -1;
  #missedSlot = 0;
  #credit = MISSES_MAX;

  constructor(columns: number, budget: Budget) {
    this.#budget = budget;
    this.#width = VALUE_WORDS * columns;
    this.#slots = new Int32Array((this.#width + 1) << SLOT_BITS);
    budget.hold(this.#slots.byteLength);
  }

  /** Reads the keys of a batch. Returns false if the cache has been given up. */
  load(columns: readonly Vector[], rows: Int32Array): boolean {
    if (this.#credit <= 0) return false;
    const width = this.#width;
    assert(VALUE_WORDS * columns.length === width, 'every batch has the columns that the cache was created for');
    if (this.#keys.length < width * rows.length) {
      this.#budget.hold(4 * (width * rows.length - this.#keys.length));
      this.#keys = new Int32Array(width * rows.length);
    }
    this.#count = rows.length;
    this.#missedIndex = -1;
    for (const [i, column] of columns.entries())
      (column.hasBytes ? loadStrings : loadNumbers)(this.#keys, VALUE_WORDS * i, width, column, rows);
    this.#budget.spend(VALUE_UNITS * columns.length * rows.length);
    return true;
  }

  /** Sets the known results from index `from` on, and returns the index of the first miss. */
  fill(results: Int32Array, from: number): number {
    const slots = this.#slots;
    const keys = this.#keys;
    const width = this.#width;
    const count = this.#count;
    assert(count <= results.length, 'every row of the batch has space for its result');
    let n = from;
    for (let key = n * width; n < count; n++, key += width) {
      let hash = 0;
      for (let i = key; i < key + width; i += VALUE_WORDS) {
        const mixed = Math.imul(keys[i] as number, 0x27d4_eb2f) + Math.imul(keys[i + 1] as number, 0x85eb_ca6b);
        hash = Math.imul((hash >>> 7) ^ (mixed + (keys[i + 2] as number)), 0x9e37_79b1);
      }
      const slot = (hash >>> (32 - SLOT_BITS)) * (width + 1);
      const result = slots[slot + width] as number;
      let difference = ~result & 1;
      for (let i = 0; i < width; i++) difference |= (slots[slot + i] as number) ^ (keys[key + i] as number);
      if (difference !== 0) {
        this.#missedIndex = n;
        this.#missedSlot = slot;
        break;
      }
      results[n] = result >> 1;
    }
    this.#credit = Math.min(MISSES_MAX, this.#credit + n - from - (n < count ? 1 : 0));
    return n;
  }

  /** Stores the result for the index that missed last, unless it has more than 31 bits or a value is too long. */
  learn(index: number, result: number): void {
    assert(index === this.#missedIndex, 'a result is stored for the row that missed last');
    const width = this.#width;
    const key = index * width;
    if ((result << 1) >> 1 !== result) return;
    for (let i = VALUE_WORDS - 1; i < width; i += VALUE_WORDS) if (this.#keys[key + i] === UNCACHED_WORD) return;
    for (let i = 0; i < width; i++) this.#slots[this.#missedSlot + i] = this.#keys[key + i] as number;
    this.#slots[this.#missedSlot + width] = 2 * result + 1;
  }
}

function loadNumbers(keys: Int32Array, first: number, width: number, column: Vector, rows: Int32Array): void {
  const { states, numbers, extras, mask, kind } = column;
  for (let n = 0, key = first; n < rows.length; n++, key += width) {
    const at = (rows[n] as number) & mask;
    const state = kind === 'VectorFloat32' ? WIDE : states[at];
    DOUBLE[0] = numbers[at] as number;
    keys[key] = state === TYPED ? (extras[at] as number) : 0;
    keys[key + 1] = state === TYPED ? (DOUBLE_WORDS[0] as number) : 0;
    keys[key + 2] = state === TYPED ? (DOUBLE_WORDS[1] as number) : state === NULL ? NULL_WORD : UNCACHED_WORD;
  }
}

function loadStrings(keys: Int32Array, first: number, width: number, column: Vector, rows: Int32Array): void {
  const { states, sources, starts, ends, mask } = column;
  const bytesMax = column.kind === 'Bytes' ? STRING_BYTES_MAX : -1;
  for (let n = 0, key = first; n < rows.length; n++, key += width) {
    const at = (rows[n] as number) & mask;
    const start = starts[at] as number;
    const end = ends[at] as number;
    let low = 0;
    let middle = 0;
    let high = 0;
    if (states[at] !== TYPED || end - start > bytesMax) high = states[at] === NULL ? NULL_WORD : UNCACHED_WORD;
    else {
      const bytes = sources[at] as Uint8Array;
      low = end - start + 1;
      for (let i = start; i < end; i++) {
        high = (high << 8) | (middle >>> 24);
        middle = (middle << 8) | (low >>> 24);
        low = (low << 8) | (bytes[i] as number);
      }
    }
    keys[key] = low;
    keys[key + 1] = middle;
    keys[key + 2] = high;
  }
}
