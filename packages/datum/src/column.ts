/**
 * The columns of a batch. Numbers are stored in typed arrays, and other values in a list. A scanned column keeps its
 * stored encoding until an expression needs its values. A column that is only returned is never decoded.
 */

import { assert } from '@tessera/base';
import { ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import type { EvalContext } from './context.ts';
import { decodeDatum } from './datum.ts';
import type { EvalType, FieldType } from './field-type.ts';
import type { Value } from './value.ts';
import { memoryBytes } from './value-size.ts';

export interface Column {
  readonly length: number;
  /** Returns `null` for SQL NULL. */
  get(row: number): Value | null;
}

/** A column to which values are being appended. */
export interface ColumnBuilder extends Column {
  push(value: Value | null): void;
}

const FIRST_ROWS = 32;
/** The memory of a {@link DatumColumn} without rows. */
export const EMPTY_COLUMN_BYTES = 1024;

export const SIGN_BIT = 0x8000_0000;

/** Reads a big-endian 32-bit integer. */
export function half(bytes: Uint8Array, at: number): number {
  const first = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return first | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number);
}

/** A column of signed or unsigned 64-bit integers. */
export class IntColumn implements ColumnBuilder {
  length = 0;
  values: BigInt64Array;
  nulls: Uint8Array;
  /** A view of `values` as 32-bit halves, low half first. It gives access without allocating a bigint. */
  halves: Int32Array;

  constructor(capacity = FIRST_ROWS) {
    this.values = new BigInt64Array(Math.max(1, capacity));
    this.halves = new Int32Array(this.values.buffer);
    this.nulls = new Uint8Array(Math.max(1, capacity));
  }

  get(row: number): bigint | null {
    return this.nulls[row] === 1 ? null : (this.values[row] as bigint);
  }

  push(value: Value | null): void {
    const at = this.length++;
    if (at === this.nulls.length) this.#grow();
    if (value === null) this.nulls[at] = 1;
    else this.values[at] = value as bigint;
  }

  /** Appends a number that is given as two 32-bit halves. */
  pushHalves(low: number, high: number): void {
    const at = this.length++;
    if (at === this.nulls.length) this.#grow();
    this.halves[2 * at] = low;
    this.halves[2 * at + 1] = high;
  }

  /** Appends a memcomparable integer: eight big-endian bytes with the sign bit flipped. */
  pushOrdered(bytes: Uint8Array, at: number): void {
    const high = half(bytes, at) ^ SIGN_BIT;
    this.pushHalves(half(bytes, at + 4), high);
  }

  /** Ensures capacity for `count` more rows, so that the caller can write them in place. */
  reserve(count: number): void {
    while (this.length + count > this.nulls.length) this.#grow();
  }

  #grow(): void {
    const { values, nulls } = this;
    this.values = new BigInt64Array(nulls.length * 2);
    this.values.set(values);
    this.halves = new Int32Array(this.values.buffer);
    this.nulls = new Uint8Array(nulls.length * 2);
    this.nulls.set(nulls);
  }
}

class RealColumn implements ColumnBuilder {
  length = 0;
  values: Float64Array;
  nulls: Uint8Array;

  constructor(capacity = FIRST_ROWS) {
    this.values = new Float64Array(Math.max(1, capacity));
    this.nulls = new Uint8Array(Math.max(1, capacity));
  }

  get(row: number): number | null {
    return this.nulls[row] === 1 ? null : (this.values[row] as number);
  }

  push(value: Value | null): void {
    const at = this.length++;
    if (at === this.nulls.length) this.#grow();
    if (value === null) this.nulls[at] = 1;
    else this.values[at] = value as number;
  }

  #grow(): void {
    const { values, nulls } = this;
    this.values = new Float64Array(nulls.length * 2);
    this.values.set(values);
    this.nulls = new Uint8Array(nulls.length * 2);
    this.nulls.set(nulls);
  }
}

/** A column of any non-numeric type. */
class ValueColumn implements ColumnBuilder {
  readonly values: (Value | null)[] = [];

  get length(): number {
    return this.values.length;
  }

  get(row: number): Value | null {
    return this.values[row] as Value | null;
  }

  push(value: Value | null): void {
    this.values.push(value);
  }
}

export function newColumn(type: EvalType, capacity?: number): ColumnBuilder {
  if (type === 'Int') return new IntColumn(capacity);
  return type === 'Real' ? new RealColumn(capacity) : new ValueColumn();
}

/** A column of datums in their stored encoding, concatenated in one buffer. */
export class DatumColumn {
  readonly sink = new ByteSink();
  /** The end offset of each datum. */
  ends: Int32Array;
  length = 0;

  constructor(capacity = FIRST_ROWS) {
    this.ends = new Int32Array(Math.max(1, capacity));
  }

  /** Completes the datum that was written to the sink. */
  finish(): void {
    if (this.length === this.ends.length) {
      const grown = new Int32Array(this.ends.length * 2);
      grown.set(this.ends);
      this.ends = grown;
    }
    this.ends[this.length++] = this.sink.length;
  }

  push(datum: Uint8Array, start = 0, end = datum.length): void {
    this.sink.raw(datum, start, end);
    this.finish();
  }

  startOf(row: number): number {
    return row === 0 ? 0 : (this.ends[row - 1] as number);
  }

  writeTo(out: ByteSink, row: number): void {
    out.raw(this.sink.bytes, this.startOf(row), this.ends[row]);
  }

  /** Returns a view of one datum. */
  datum(row: number): Uint8Array {
    return this.sink.bytes.subarray(this.startOf(row), this.ends[row]);
  }

  /** Removes the rows from index `length` on. */
  truncate(length: number): void {
    assert(length <= this.length, 'truncation cannot lengthen a column');
    this.length = length;
    this.sink.length = length === 0 ? 0 : (this.ends[length - 1] as number);
  }

  /** Decodes the given rows. All other rows of the result are NULL. */
  *decode(type: FieldType, context: EvalContext, rows: readonly number[] | Int32Array): Work<Column> {
    const { evalType } = type;
    const column = newColumn(evalType, this.length);
    const wanted = new Uint8Array(this.length);
    for (const row of rows) wanted[row] = 1;
    for (let row = 0; row < this.length; row++) {
      const value =
        wanted[row] === 1
          ? decodeDatum(this.sink.bytes, this.startOf(row), this.ends[row] as number, type, evalType, context)
          : null;
      column.push(value);
      const bytes = memoryBytes(value);
      context.budget.holdForBatch(bytes);
      if (context.budget.spend(ITEM_UNITS + bytes)) yield;
    }
    return column;
  }
}
