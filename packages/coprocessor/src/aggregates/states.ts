/** The per-group states of the aggregate functions. */

import type { Arithmetic } from '@tessera/datum/arithmetic';
import { ITEM_UNITS, OBJECT_BYTES } from '@tessera/datum/budget';
import { copyRange } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { overflow } from '@tessera/datum/eval-error';
import type { EvalType } from '@tessera/datum/field-type';
import { addInts, asUnsigned, I64_MAX, I64_MIN, type Int, U64_MAX } from '@tessera/datum/int';
import type { Value } from '@tessera/datum/value';
import type { RowOrder } from '../columns/row-order.ts';
import { scaleOf } from '../columns/scaled-decimal.ts';
import { NULL, TYPED, type Vector } from '../columns/vector.ts';
import { type AggregateState, NumberStates, VectorStates } from './aggregate.ts';

// HOT
export class Counts extends NumberStates {
  constructor() {
    super(1);
  }

  override add(group: number, values: Vector, at: number): void {
    if (values.states[at] !== NULL) this.numbers[group] = (this.numbers[group] as number) + 1;
  }

  addRun(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number {
    const { numbers } = this;
    const { states, mask } = values;
    if (groups === undefined) {
      let count = 0;
      for (let n = from; n < rows.length; n++) count += Number(states[(rows[n] as number) & mask] !== NULL);
      numbers[0] = (numbers[0] as number) + count;
    } else for (let n = from; n < rows.length; n++) this.add(groups[n] as number, values, (rows[n] as number) & mask);
    return rows.length;
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    (columns[offset] as Vector).setNumber(group, this.numbers[group] as number);
    return 0;
  }
}

/** States that keep one of their input values. */
abstract class KeptValues extends VectorStates {
  /** Returns the memory that is held for a value, in addition to its row. */
  #heldBytes(group: number): number {
    const { kept } = this;
    if (kept.isNull(group)) return 0;
    return kept.hasBytes ? OBJECT_BYTES + (kept.sources[group] as Uint8Array).length : kept.keptBytes(group);
  }

  protected keep(group: number, values: Vector, at: number, { budget }: EvalContext): void {
    const { kept } = this;
    const before = this.#heldBytes(group);
    const size = values.payloadBytes(at);
    if (!kept.hasBytes || values.isNull(at)) kept.copy(group, values, at);
    else {
      // Each group has a buffer of its own, which a later value reuses.
      const old = kept.isNull(group) ? undefined : kept.sources[group];
      const buffer = old !== undefined && old.length >= size ? old : new Uint8Array(size);
      copyRange(values.sources[at] as Uint8Array, values.starts[at] as number, values.ends[at] as number, buffer, 0);
      kept.setBytes(group, buffer, 0, size);
      kept.extras[group] = values.extras[at] as number;
    }
    budget.hold(this.#heldBytes(group) - before);
    budget.spend(size);
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    return super.write(group, columns, offset) + this.#heldBytes(group);
  }
}

export class Firsts extends KeptValues {
  /** Groups get their first rows in the order of their numbers, so this many have a value. */
  #seen = 0;

  override add(group: number, values: Vector, at: number, context: EvalContext): void {
    if (group === this.#seen) this.keep(this.#seen++, values, at, context);
  }

  override remove(count: number): void {
    super.remove(count);
    this.#seen -= count;
  }
}

export class Extrema extends KeptValues {
  readonly #order: RowOrder;
  readonly #sign: number;

  /** `sign` is 1 for MAX, and -1 for MIN. */
  constructor(kind: EvalType, order: RowOrder, sign: number) {
    super(kind);
    this.#order = order;
    this.#sign = sign;
  }

  /** Takes the values whose doubles alone decide their order. The signs must agree, because an integer may be unsigned. */
  // HOT
  addRun(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number {
    const { kept } = this;
    const { states, numbers, extras, mask, kind } = values;
    if (kept.hasBytes || kept.hasObjects) return from;
    const sign = this.#sign;
    const isDecimal = kind === 'Decimal';
    const isInt = kind === 'Int';
    for (let n = from; n < rows.length; n++) {
      const at = (rows[n] as number) & mask;
      if (states[at] === NULL) continue;
      const group = groups === undefined ? 0 : (groups[n] as number);
      const value = numbers[at] as number;
      const extra = extras[at] as number;
      if (states[at] !== TYPED) return n;
      if (kept.states[group] !== NULL) {
        const old = kept.numbers[group] as number;
        const oldExtra = kept.extras[group] as number;
        if (kept.states[group] !== TYPED || (isInt && value < 0 !== old < 0)) return n;
        if (extra !== oldExtra && (isDecimal ? scaleOf(extra) !== scaleOf(oldExtra) : value === old)) return n;
        if (!(value * sign > old * sign)) continue;
      }
      kept.setNumber(group, value);
      kept.extras[group] = extra;
    }
    return rows.length;
  }

  override add(group: number, values: Vector, at: number, context: EvalContext): void {
    const { kept } = this;
    if (values.isNull(at)) return;
    context.budget.spend(kept.payloadBytes(group) + values.payloadBytes(at));
    if (kept.isNull(group) || this.#order(values, at, kept, group) * this.#sign > 0)
      this.keep(group, values, at, context);
  }
}

/** SUM of doubles, and also AVG, which returns a count and a sum. A state is the count and the sum. */
export class RealSums extends NumberStates {
  readonly #withCount: boolean;

  constructor(withCount: boolean) {
    super(2);
    this.#withCount = withCount;
  }

  override add(group: number, values: Vector, at: number): void {
    if (values.isNull(at)) return;
    const { numbers } = this;
    numbers[2 * group] = (numbers[2 * group] as number) + 1;
    numbers[2 * group + 1] = (numbers[2 * group + 1] as number) + (values.numbers[at] as number);
  }

  addRun(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number {
    const { mask } = values;
    for (let n = from; n < rows.length; n++)
      this.add(groups === undefined ? 0 : (groups[n] as number), values, (rows[n] as number) & mask);
    return rows.length;
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    const count = this.numbers[2 * group] as number;
    if (this.#withCount) (columns[offset] as Vector).setNumber(group, count);
    const out = columns[this.#withCount ? offset + 1 : offset] as Vector;
    if (count === 0) out.setNull(group);
    else out.setNumber(group, this.numbers[2 * group + 1] as number);
    return 0;
  }
}

/** SUM_INT, which returns the sum of integers as an integer. */
export class IntSums extends VectorStates {
  readonly #isUnsigned: boolean;

  constructor(isUnsigned: boolean) {
    super('Int');
    this.#isUnsigned = isUnsigned;
  }

  #valueAt(vector: Vector, at: number): Int {
    return this.#isUnsigned ? asUnsigned(vector.int(at)) : vector.int(at);
  }

  override add(group: number, values: Vector, at: number): void {
    if (values.isNull(at)) return;
    const before = this.kept.isNull(group) ? 0 : this.#valueAt(this.kept, group);
    const sum = addInts(before, this.#valueAt(values, at));
    if (typeof sum === 'bigint' && (sum < I64_MIN || sum > (this.#isUnsigned ? U64_MAX : I64_MAX)))
      throw overflow(this.#isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', `(${before} + ${this.#valueAt(values, at)})`);
    this.kept.setInt(group, sum);
  }
}

/** Folds the two halves of the integers separately. */
export class BitFolds extends VectorStates {
  readonly #first: number;
  readonly #fold: (a: number, b: number) => number;

  constructor(first: number, fold: (a: number, b: number) => number) {
    super('Int');
    this.#first = first;
    this.#fold = fold;
  }

  override add(group: number, values: Vector, at: number): void {
    const { kept } = this;
    if (kept.isNull(group)) kept.setNumber(group, this.#first);
    if (values.isNull(at)) return;
    kept.setHalves(group, this.#fold(kept.high(group), values.high(at)), this.#fold(kept.low(group), values.low(at)));
  }
}

/** Computes the count, sum and variance incrementally. Each value adds `(n x - sum)^2 / (n (n - 1))`. */
export class Variance<T extends Value> implements AggregateState {
  readonly #arithmetic: Arithmetic<T>;
  readonly #isSample: boolean;
  #count = 0;
  #sum: T;
  #squares: T;

  constructor(arithmetic: Arithmetic<T>, isSample: boolean) {
    this.#arithmetic = arithmetic;
    this.#isSample = isSample;
    this.#sum = arithmetic.zero;
    this.#squares = arithmetic.zero;
  }

  add(values: Vector, at: number, { budget }: EvalContext): void {
    const value = values.get(at);
    if (value === null) return;
    budget.spend(typeof value === 'number' ? ITEM_UNITS : 16 * ITEM_UNITS);
    const { add, subtract, multiply, divide, of } = this.#arithmetic;
    const count = ++this.#count;
    this.#sum = add(this.#sum, value as T);
    if (count === 1) return;
    const distance = subtract(multiply(value as T, of(count)), this.#sum);
    this.#squares = add(this.#squares, divide(multiply(distance, distance), of(count * (count - 1))));
  }

  write(columns: readonly Vector[], offset: number, row: number): void {
    for (const [i, value] of this.#result().entries()) (columns[offset + i] as Vector).set(row, value);
  }

  #result(): (Value | null)[] {
    const count = BigInt(this.#count);
    const divisor = this.#isSample ? this.#count - 1 : this.#count;
    if (this.#count === 0) return [count, null, null];
    const variance = divisor === 0 ? null : this.#arithmetic.divide(this.#squares, this.#arithmetic.of(divisor));
    return [count, this.#sum, variance];
  }
}
