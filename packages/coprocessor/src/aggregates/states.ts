/** The per-group states of the aggregate functions. */

import type { Arithmetic } from '@tessera/datum/arithmetic';
import { ITEM_UNITS } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { overflow } from '@tessera/datum/eval-error';
import type { Value } from '@tessera/datum/value';
import type { RowOrder } from '../columns/row-order.ts';
import { EXACT_LIMIT } from '../columns/scaled-decimal.ts';
import { NULL, TYPED, Vector } from '../columns/vector.ts';
import { type AggregateState, NumberStates } from './aggregate.ts';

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

/** A state that keeps one of its input values. A typed number needs no object. */
abstract class KeptValue implements AggregateState {
  heldBytes = 0;
  /** The type of the kept value, or undefined if there is none yet. */
  protected kind: Vector['kind'] | undefined;
  #number = 0;
  #extra = 0;
  #value: Value | null | undefined = null;

  abstract add(values: Vector, at: number, context: EvalContext): void;

  protected keep(values: Vector, at: number, { budget }: EvalContext): void {
    const isNumber = values.states[at] === TYPED && !values.hasBytes && values.kind !== 'Enum';
    this.kind = values.kind;
    this.#number = values.numbers[at] as number;
    this.#extra = values.extras[at] as number;
    this.#value = isNumber ? undefined : values.owned(at);
    if (isNumber && this.heldBytes === 0) return;
    const bytes = values.keptBytes(at);
    budget.hold(bytes - this.heldBytes);
    budget.spend(bytes);
    this.heldBytes = bytes;
  }

  protected copyTo(out: Vector, row: number): void {
    if (this.#value !== undefined) out.set(row, this.#value);
    else if (out.kind === this.kind) {
      out.setNumber(row, this.#number);
      out.extras[row] = this.#extra;
    } else {
      const typed = new Vector(this.kind as Vector['kind'], 1);
      this.copyTo(typed, 0);
      out.copy(row, typed, 0);
    }
  }

  write(columns: readonly Vector[], offset: number, row: number): void {
    this.copyTo(columns[offset] as Vector, row);
  }
}

export class First extends KeptValue {
  override add(values: Vector, at: number, context: EvalContext): void {
    if (this.kind === undefined) this.keep(values, at, context);
  }
}

/** What all groups of one MIN or MAX share. */
export interface Ranking {
  readonly order: RowOrder;
  /** 1 for MAX, and -1 for MIN. */
  readonly sign: number;
  /** A vector of one row, into which a state loads its value to compare it. */
  readonly known: Vector;
}

export class Extremum extends KeptValue {
  readonly #ranking: Ranking;

  constructor(ranking: Ranking) {
    super();
    this.#ranking = ranking;
  }

  override add(values: Vector, at: number, context: EvalContext): void {
    if (values.states[at] === NULL) return;
    if (this.kind !== undefined) {
      const { order, sign, known } = this.#ranking;
      if (this.heldBytes > 0) context.budget.spend(this.heldBytes + values.payloadBytes(at));
      this.copyTo(known, 0);
      if (order(values, at, known, 0) * sign <= 0) return;
    }
    this.keep(values, at, context);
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
    const state = values.states[at];
    if (state === NULL) return;
    const { numbers } = this;
    const value = state === TYPED ? (values.numbers[at] as number) : (values.get(at) as number);
    numbers[2 * group] = (numbers[2 * group] as number) + 1;
    numbers[2 * group + 1] = (numbers[2 * group + 1] as number) + value;
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    const count = this.numbers[2 * group] as number;
    if (this.#withCount) (columns[offset] as Vector).setNumber(group, count);
    const out = columns[this.#withCount ? offset + 1 : offset] as Vector;
    out.set(group, count === 0 ? null : (this.numbers[2 * group + 1] as number));
    return 0;
  }
}

const INT_MAX = 2n ** 63n;

/** SUM_INT, which returns the sum of integers as an integer. */
export class IntSum implements AggregateState {
  readonly #isUnsigned: boolean;
  #isEmpty = true;
  /** The sum while it is exact in a double, and afterward. */
  #small = 0;
  #large: bigint | undefined;

  constructor(isUnsigned: boolean) {
    this.#isUnsigned = isUnsigned;
  }

  add(values: Vector, at: number): void {
    if (values.states[at] === NULL) return;
    this.#isEmpty = false;
    const number = values.numbers[at] as number;
    const isSmall = values.states[at] === TYPED && Math.abs(number) + Math.abs(this.#small) < EXACT_LIMIT;
    if (isSmall && this.#large === undefined && (number >= 0 || !this.#isUnsigned)) {
      this.#small += number;
      return;
    }
    const value = values.get(at) as bigint;
    const added = this.#isUnsigned ? BigInt.asUintN(64, value) : value;
    const before = this.#large ?? BigInt(this.#small);
    const sum = before + added;
    const fits = this.#isUnsigned ? sum < 2n * INT_MAX : sum < INT_MAX && sum >= -INT_MAX;
    if (!fits) throw overflow(this.#isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', `(${before} + ${added})`);
    this.#large = sum;
  }

  write(columns: readonly Vector[], offset: number, row: number): void {
    (columns[offset] as Vector).set(row, this.#isEmpty ? null : BigInt.asIntN(64, this.#large ?? BigInt(this.#small)));
  }
}

/** Folds the two halves of the integers separately. */
export class BitFold implements AggregateState {
  readonly #fold: (a: number, b: number) => number;
  #high: number;
  #low: number;

  constructor(first: number, fold: (a: number, b: number) => number) {
    this.#high = this.#low = first;
    this.#fold = fold;
  }

  add(values: Vector, at: number): void {
    if (values.states[at] === NULL) return;
    const boxed = values.states[at] === TYPED ? undefined : (values.get(at) as bigint);
    this.#high = this.#fold(this.#high, boxed === undefined ? values.high(at) : Number(boxed >> 32n));
    this.#low = this.#fold(this.#low, boxed === undefined ? values.low(at) : Number(BigInt.asIntN(32, boxed)));
  }

  write(columns: readonly Vector[], offset: number, row: number): void {
    (columns[offset] as Vector).set(row, (BigInt(this.#high) << 32n) | BigInt(this.#low >>> 0));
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
