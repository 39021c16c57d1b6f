/** The per-group states of the aggregate functions. */

import type { Arithmetic } from '@tessera/datum/arithmetic';
import { IntColumn } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { overflow } from '@tessera/datum/eval-error';
import type { Order } from '@tessera/datum/order';
import type { Value } from '@tessera/datum/value';
import { memoryBytes } from '@tessera/datum/value-size';
import { ChosenRows, ConstantVector, type Vector } from '../expression/vector.ts';
import type { AggregateState } from './aggregate.ts';

export class Count implements AggregateState {
  #count = 0;

  addMany(values: Vector, count: number): void {
    if (values instanceof ConstantVector) this.#count += values.value === null ? 0 : count;
    else if (values instanceof ChosenRows && values.column instanceof IntColumn) {
      const { nulls } = values.column;
      for (let i = 0; i < count; i++) this.#count += 1 - (nulls[values.rows[i] as number] as number);
    } else for (let i = 0; i < count; i++) if (values.get(i) !== null) this.#count++;
  }

  add(value: Value | null): void {
    if (value !== null) this.#count++;
  }

  result(): Value[] {
    return [BigInt(this.#count)];
  }
}

export class First implements AggregateState {
  #first: Value | null | undefined;

  heldBytes = 0;

  add(value: Value | null, { budget }: EvalContext): void {
    if (this.#first !== undefined) return;
    this.#first = value;
    this.heldBytes = memoryBytes(value);
    budget.hold(this.heldBytes);
  }

  result(): (Value | null)[] {
    return [this.#first ?? null];
  }
}

/** MAX if `sign` is 1, and MIN if it is -1. */
export class Extremum implements AggregateState {
  readonly #order: Order;
  readonly #sign: number;
  #found: Value | null = null;
  heldBytes = 0;

  constructor(order: Order, sign: number) {
    this.#order = order;
    this.#sign = sign;
  }

  add(value: Value | null, { budget }: EvalContext): void {
    if (value === null) return;
    budget.spend(this.heldBytes);
    if (this.#found !== null && this.#order(value, this.#found) * this.#sign <= 0) return;
    this.#found = value;
    const bytes = memoryBytes(value);
    budget.hold(bytes - this.heldBytes);
    this.heldBytes = bytes;
  }

  result(): (Value | null)[] {
    return [this.#found];
  }
}

/** SUM, and also AVG, which returns a count and a sum. */
export class Sum<T extends Value> implements AggregateState {
  readonly #arithmetic: Arithmetic<T>;
  readonly #withCount: boolean;
  #sum: T;
  #count = 0;

  constructor(arithmetic: Arithmetic<T>, withCount: boolean) {
    this.#arithmetic = arithmetic;
    this.#withCount = withCount;
    this.#sum = arithmetic.zero;
  }

  add(value: Value | null): void {
    if (value === null) return;
    this.#sum = this.#arithmetic.add(this.#sum, value as T);
    this.#count++;
  }

  result(): (Value | null)[] {
    const sum = this.#count === 0 ? null : this.#sum;
    return this.#withCount ? [BigInt(this.#count), sum] : [sum];
  }
}

const INT_MAX = 2n ** 63n;

/** SUM_INT, which returns the sum of integers as an integer. */
export class IntSum implements AggregateState {
  readonly #isUnsigned: boolean;
  #sum: bigint | undefined;

  constructor(isUnsigned: boolean) {
    this.#isUnsigned = isUnsigned;
  }

  add(value: Value | null): void {
    if (value === null) return;
    const added = this.#isUnsigned ? BigInt.asUintN(64, value as bigint) : (value as bigint);
    const before = this.#sum ?? 0n;
    const sum = before + added;
    const fits = this.#isUnsigned ? sum < 2n * INT_MAX : sum < INT_MAX && sum >= -INT_MAX;
    if (!fits) throw overflow(this.#isUnsigned ? 'BIGINT UNSIGNED' : 'BIGINT', `(${before} + ${added})`);
    this.#sum = sum;
  }

  result(): (Value | null)[] {
    return [this.#sum === undefined ? null : BigInt.asIntN(64, this.#sum)];
  }
}

export class BitFold implements AggregateState {
  readonly #fold: (a: bigint, b: bigint) => bigint;
  #bits: bigint;

  constructor(first: bigint, fold: (a: bigint, b: bigint) => bigint) {
    this.#bits = first;
    this.#fold = fold;
  }

  add(value: Value | null): void {
    if (value !== null) this.#bits = this.#fold(this.#bits, value as bigint);
  }

  result(): Value[] {
    return [this.#bits];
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

  add(value: Value | null): void {
    if (value === null) return;
    const { add, subtract, multiply, divide, of } = this.#arithmetic;
    const count = ++this.#count;
    this.#sum = add(this.#sum, value as T);
    if (count === 1) return;
    const distance = subtract(multiply(value as T, of(count)), this.#sum);
    this.#squares = add(this.#squares, divide(multiply(distance, distance), of(count * (count - 1))));
  }

  result(): (Value | null)[] {
    const count = BigInt(this.#count);
    const divisor = this.#isSample ? this.#count - 1 : this.#count;
    if (this.#count === 0) return [count, null, null];
    const variance = divisor === 0 ? null : this.#arithmetic.divide(this.#squares, this.#arithmetic.of(divisor));
    return [count, this.#sum, variance];
  }
}
