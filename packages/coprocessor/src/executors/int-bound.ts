/**
 * A fast path for top-N. Once N rows are retained, the first sort key alone excludes most other rows. If that key is an
 * integer, those rows are skipped without allocating a bigint for each.
 */
import { IntColumn, SIGN_BIT } from '@tessera/datum/column';
import type { Value } from '@tessera/datum/value';
import { ChosenRows, type Vector } from '../expression/vector.ts';

// HOT
export class IntBound {
  readonly #column: IntColumn;
  readonly #rows: Int32Array;
  readonly #isUnsigned: boolean;
  readonly #isDescending: boolean;
  /** Whether this is the only sort key, so that a tie also excludes a row. */
  readonly #isAlone: boolean;

  private constructor(
    column: IntColumn,
    rows: Int32Array,
    type: Pick<IntKey, 'isUnsigned' | 'isDescending' | 'isAlone'>,
  ) {
    this.#column = column;
    this.#rows = rows;
    this.#isUnsigned = type.isUnsigned;
    this.#isDescending = type.isDescending;
    this.#isAlone = type.isAlone;
  }

  /** Returns undefined if the values are not stored in an integer column. */
  static of(values: Vector | undefined, key: IntKey): IntBound | undefined {
    if (!(values instanceof ChosenRows) || !(values.column instanceof IntColumn)) return undefined;
    return new IntBound(values.column, values.rows, key);
  }

  /**
   * Returns the first row in `[from, end)` that may sort before a row with the key `last`, or `end` if there is none.
   */
  next(from: number, end: number, last: Value | null): number {
    // NULL sorts first, so other values precede it only in descending order.
    if (last === null) return from;
    const { halves, nulls } = this.#column;
    const rows = this.#rows;
    const flip = this.#isUnsigned ? SIGN_BIT : 0;
    const lastHigh = Number((last as bigint) >> 32n) ^ flip;
    const lastLow = Number(BigInt.asUintN(32, last as bigint));
    const sign = this.#isDescending ? -1 : 1;
    const least = this.#isAlone ? 0 : 1;
    for (let i = from; i < end; i++) {
      const row = rows[i] as number;
      if (nulls[row] === 1) {
        if (this.#isDescending) continue;
        return i;
      }
      const high = (halves[2 * row + 1] as number) ^ flip;
      const order = high === lastHigh ? ((halves[2 * row] as number) >>> 0) - lastLow : high - lastHigh;
      if (order * sign < least) return i;
    }
    return end;
  }
}

export interface IntKey {
  readonly isUnsigned: boolean;
  readonly isDescending: boolean;
  readonly isAlone: boolean;
}
