/** Compares signed integers for a whole batch without allocating bigints. Most conditions are of this kind. */
import { type Column, IntColumn } from '@tessera/datum/column';
import type { Value } from '@tessera/datum/value';
import { ChosenRows, ConstantVector, type Vector } from './vector.ts';

/** Bit flags for the outcomes that make a comparison true. */
export const Order = { less: 1, equal: 2, greater: 4 } as const;

const NULL = 2;

/** A column whose values are true, false or NULL. */
export class TruthColumn implements Column {
  readonly length: number;
  /** Each value is 1, 0 or {@link NULL}. */
  readonly values: Uint8Array;

  constructor(length: number) {
    this.length = length;
    this.values = new Uint8Array(length);
  }

  get(row: number): Value | null {
    const value = this.values[row];
    return value === NULL ? null : value === 1 ? 1n : 0n;
  }
}

/** Maps every row of a batch to row 0 of a column. */
const FIRST = new Int32Array(1024);

interface Ints {
  readonly column: IntColumn;
  readonly rows: Int32Array;
}

function intsOf(vector: Vector, count: number): Ints | undefined {
  if (vector instanceof ChosenRows) {
    return vector.column instanceof IntColumn ? { column: vector.column, rows: vector.rows } : undefined;
  }
  if (!(vector instanceof ConstantVector) || count > FIRST.length) return undefined;
  const column = new IntColumn(1);
  column.push(vector.value);
  return { column, rows: FIRST };
}

// HOT
/** Returns undefined if an operand is neither an integer column nor a constant. */
export function compareInts(orders: number, first: Vector, second: Vector, count: number): TruthColumn | undefined {
  const a = intsOf(first, count);
  const b = intsOf(second, count);
  if (a === undefined || b === undefined) return undefined;
  const truths = new TruthColumn(count);
  const { values } = truths;
  const { halves: aHalves, nulls: aNulls } = a.column;
  const { halves: bHalves, nulls: bNulls } = b.column;
  for (let i = 0; i < count; i++) {
    const aRow = a.rows[i] as number;
    const bRow = b.rows[i] as number;
    if ((aNulls[aRow] as number) + (bNulls[bRow] as number) > 0) {
      values[i] = NULL;
      continue;
    }
    let difference = (aHalves[2 * aRow + 1] as number) - (bHalves[2 * bRow + 1] as number);
    if (difference === 0) difference = ((aHalves[2 * aRow] as number) >>> 0) - ((bHalves[2 * bRow] as number) >>> 0);
    const order = difference < 0 ? Order.less : difference > 0 ? Order.greater : Order.equal;
    values[i] = (orders & order) === 0 ? 0 : 1;
  }
  return truths;
}
