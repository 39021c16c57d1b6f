/**
 * Locates the columns of a scan in rows of format 2. Most rows of a table have the same header, so the columns are
 * located once for a whole run of rows.
 */

import { ROW_V2, RowV2 } from '@tessera/datum/row-v2';
import type { RowBlock } from '../executors/range-scanner.ts';

const ABSENT = -2;
const NULL = -1;

// HOT
export class RowLayout {
  readonly #ids: readonly number[];
  readonly #row = new RowV2();
  /** The header that all rows of this layout share: version, flags, counts and column IDs. */
  #head = new Uint8Array(0);
  /** The positions of the offset array and of the values, relative to the start of a row. */
  offsetsAt = 0;
  valuesAt = 0;
  isBig = false;
  /** For each column, the index of its value, or {@link NULL} or {@link ABSENT}. */
  readonly #places: Int32Array;

  constructor(ids: readonly number[]) {
    this.#ids = ids;
    this.#places = new Int32Array(ids.length);
  }

  /**
   * Returns the end of the run of rows with the same header as row `from`, or `from` if that row has another format.
   */
  runFrom({ valueBytes, places, count }: RowBlock, from: number): number {
    let at = from;
    while (at < count) {
      const start = places[4 * at + 2] as number;
      const end = places[4 * at + 3] as number;
      if (!this.#fits(valueBytes, start, end)) {
        if (at > from || valueBytes[start] !== ROW_V2 || start === end) break;
        this.#learn(valueBytes.subarray(start, end));
      }
      at++;
    }
    return at;
  }

  isNull(column: number): boolean {
    return this.#places[column] === NULL;
  }

  isAbsent(column: number): boolean {
    return this.#places[column] === ABSENT;
  }

  /** Returns the index of a column's value in the row. */
  placeOf(column: number): number {
    return this.#places[column] as number;
  }

  #fits(bytes: Uint8Array, start: number, end: number): boolean {
    const head = this.#head;
    if (head.length === 0 || end - start < this.valuesAt) return false;
    for (let i = head.length - 1; i >= 0; i--) if (bytes[start + i] !== head[i]) return false;
    return true;
  }

  #learn(row: Uint8Array): void {
    this.#row.open(row);
    const { offsetsAt, valuesAt, isBig } = this.#row;
    this.#head = row.slice(0, offsetsAt);
    this.offsetsAt = offsetsAt;
    this.valuesAt = valuesAt;
    this.isBig = isBig;
    for (let i = 0; i < this.#ids.length; i++) {
      const found = this.#row.find(this.#ids[i] as number);
      this.#places[i] = found === 'value' ? this.#row.index : found === 'null' ? NULL : ABSENT;
    }
  }
}
