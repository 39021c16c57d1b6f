/**
 * Numbers the groups of a hash aggregation in the order of their first rows. It works a column at a time: each value of a
 * key gets a code of one word, and a group is then a tuple of codes. With one key, the code is the group.
 *
 * Keys with few values can still form many groups. Their codes need a collation key for only a few rows of each batch.
 */
import type { Budget, Work } from '@tessera/datum/budget';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { KeyTable, type KeyWriter, keyWriterOf } from './key-table.ts';
import { RepeatedValues } from './repeated-values.ts';
import { rowBytes, SHORT_BYTES_MAX, TYPED, type Vector } from './vector.ts';

/** The work of finding a value in a table. */
const KEY_UNITS = 8;
/** In a tuple, an integer below this magnitude is its own code, which is then negative. */
const SMALL_LIMIT = 2 ** 29;

/** The codes of one key. Values that compare as equal have the same one. */
// HOT
class KeyCodes {
  /** The codes of the current batch, by row. */
  codes = new Int32Array(0);
  readonly #owner: GroupTable;
  readonly #table: KeyTable;
  readonly #write: KeyWriter;
  readonly #keepsSmall: boolean;
  readonly #repeated = new RepeatedValues();

  constructor(owner: GroupTable, type: FieldType, isInTuple: boolean) {
    this.#owner = owner;
    this.#table = new KeyTable(owner.budget);
    this.#write = keyWriterOf(type.evalType, type);
    this.#keepsSmall = isInTuple && (type.evalType === 'Int' || type.evalType === 'Enum');
  }

  /** Sets the codes of `keys[index]`. */
  *encode(keys: readonly Vector[], index: number, rows: Int32Array): Work<void> {
    const { budget } = this.#owner;
    const repeated = this.#repeated;
    const size = (rows[rows.length - 1] as number) + 1;
    if (this.codes.length < size) {
      const capacity = Math.max(size, 2 * this.codes.length);
      budget.hold(4 * (capacity - this.codes.length));
      this.codes = new Int32Array(capacity);
    }
    const isSearched = !this.#keepsSmall && repeated.isPromising(rows);
    const distinct = (isSearched && repeated.find(keys[index] as Vector, rows, budget)) || rows;
    for (let i = 0; i < distinct.length;) {
      i = this.#encodeFrom(keys, keys[index] as Vector, distinct, i);
      if (budget.spend(0)) yield;
    }
    if (distinct !== rows) this.#spread(rows, repeated.origins);
  }

  /** Returns the index at which the slice was used up. */
  #encodeFrom(keys: readonly Vector[], key: Vector, rows: Int32Array, from: number): number {
    const { budget } = this.#owner;
    const { states, numbers, mask } = key;
    const { codes } = this;
    const table = this.#table;
    const keepsSmall = this.#keepsSmall;
    budget.spend(from === 0 ? rows.length : 0);
    for (let i = from; i < rows.length; i++) {
      const row = rows[i] as number;
      const at = row & mask;
      if (keepsSmall && states[at] === TYPED && Math.abs(numbers[at] as number) < SMALL_LIMIT) {
        codes[row] = (numbers[at] as number) - SMALL_LIMIT;
        continue;
      }
      const bytes = key.payloadBytes(at);
      if (bytes > SHORT_BYTES_MAX) checkLimit('argumentBytes', rowBytes(keys, row));
      this.#write(table, key, at);
      codes[row] = this.#owner.finish(table);
      if (budget.spend(KEY_UNITS + bytes)) return i + 1;
    }
    return rows.length;
  }

  #spread(rows: Int32Array, origins: Int32Array): void {
    const { codes } = this;
    for (let i = 0; i < rows.length; i++) codes[rows[i] as number] = codes[origins[i] as number] as number;
  }

  clear(): void {
    this.#table.clear();
  }
}

// HOT
export class GroupTable {
  readonly budget: Budget;
  readonly #keys: readonly KeyCodes[];
  readonly #tuples: KeyTable | undefined;
  #heldBytes = 0;

  constructor(types: readonly FieldType[], budget: Budget) {
    this.budget = budget;
    this.#keys = types.map((type) => new KeyCodes(this, type, types.length > 1));
    this.#tuples = types.length > 1 ? new KeyTable(budget) : undefined;
  }

  /** Reads the keys of a batch that is not empty. */
  *load(keys: readonly Vector[], rows: Int32Array): Work<void> {
    for (let k = 0; k < keys.length; k++) yield* (this.#keys[k] as KeyCodes).encode(keys, k, rows);
  }

  /** Returns the group of a row. Call it for all rows of the batch in order. */
  groupOf(row: number): number {
    const keys = this.#keys;
    const tuples = this.#tuples;
    if (tuples === undefined) return (keys[0] as KeyCodes).codes[row] as number;
    for (let k = 0; k < keys.length; k++) tuples.pushWord((keys[k] as KeyCodes).codes[row] as number);
    return this.finish(tuples);
  }

  /** Ends the new key of one of the tables and returns its number. If it is added, its memory is charged. */
  finish(table: KeyTable): number {
    const { size } = table;
    const number = table.finish(true);
    if (number === size) {
      this.#heldBytes += table.bytesOf(number);
      this.budget.hold(table.bytesOf(number));
    }
    return number;
  }

  /** Removes all groups, and releases their memory. */
  clear(): void {
    for (const key of this.#keys) key.clear();
    this.#tuples?.clear();
    this.budget.hold(-this.#heldBytes);
    this.#heldBytes = 0;
  }
}
