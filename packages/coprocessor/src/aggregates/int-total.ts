/**
 * SUM and AVG of integers, whose result is a decimal. Decimal addition allocates two objects for each row, so the sum
 * is kept in a double while that is exact. The state also tracks how many words the equivalent decimal would have,
 * because the chunk encoding exposes that number.
 */
import { IntColumn } from '@tessera/datum/column';
import { Decimal, WORD_BASE, WORD_DIGITS, WORDS } from '@tessera/datum/decimal';
import { addDecimals } from '@tessera/datum/decimal-arithmetic';
import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import { exactly } from '@tessera/datum/lossy';
import type { Value } from '@tessera/datum/value';
import { ChosenRows, type Vector } from '../expression/vector.ts';
import type { AggregateState } from './aggregate.ts';

/** Half of the largest exact integer in a double, so that the sum of two such values is still exact. */
const EXACT_MAX = 2 ** 52;
const HIGH = 2 ** 32;

// HOT
export class IntTotal implements AggregateState {
  readonly #isUnsigned: boolean;
  readonly #withCount: boolean;
  #count = 0;
  #sum = 0;
  /** The number of words in the equivalent decimal. It is 0 after the sum cancels to zero, which has one digit. */
  #words = 0;
  /** The sum, once it no longer fits into a double. */
  #large: Decimal | undefined;

  constructor(isUnsigned: boolean, withCount: boolean) {
    this.#isUnsigned = isUnsigned;
    this.#withCount = withCount;
  }

  add(value: Value | null): void {
    if (value === null) return;
    const exact = this.#isUnsigned ? BigInt.asUintN(64, value as bigint) : (value as bigint);
    const number = Number(exact);
    if (!this.#addNumber(number)) this.#addLarge(exact);
  }

  addMany(values: Vector, count: number): void {
    if (!(values instanceof ChosenRows) || !(values.column instanceof IntColumn)) {
      for (let i = 0; i < count; i++) this.add(values.get(i));
      return;
    }
    const { column, rows } = values;
    const { halves, nulls } = column;
    const isUnsigned = this.#isUnsigned;
    for (let i = 0; i < count; i++) {
      const row = rows[i] as number;
      if (nulls[row] === 1) continue;
      const high = halves[2 * row + 1] as number;
      const number = (isUnsigned ? high >>> 0 : high) * HIGH + ((halves[2 * row] as number) >>> 0);
      if (!this.#addNumber(number)) this.add(column.get(row));
    }
  }

  /** Returns false and changes nothing if the number or the sum is too large. */
  #addNumber(number: number): boolean {
    const sum = this.#sum;
    if (this.#large !== undefined || number > EXACT_MAX || number < -EXACT_MAX) return false;
    if (sum > EXACT_MAX || sum < -EXACT_MAX) return false;
    const [a, b] = [sum < 0 ? -sum : sum, number < 0 ? -number : number];
    if (sum < 0 === number < 0) {
      // A carry may need one more word.
      this.#words = this.#words === 2 || a + b >= WORD_BASE - 1 ? 2 : 1;
    } else this.#words = a === b ? 0 : Math.max(a, b) >= WORD_BASE ? 2 : 1;
    this.#sum = sum + number;
    this.#count++;
    return true;
  }

  #addLarge(value: bigint): void {
    this.#large = exactly(addDecimals(this.#total(), decimalOfInt(value)));
    this.#count++;
  }

  #total(): Decimal {
    if (this.#large !== undefined) return this.#large;
    if (this.#words === 0) return Decimal.zero;
    const magnitude = Math.abs(this.#sum);
    const words = new Uint32Array(WORDS);
    const top = Math.floor(magnitude / WORD_BASE);
    if (this.#words === 2) words[0] = top;
    words[this.#words - 1] = magnitude - top * WORD_BASE;
    return new Decimal(this.#sum < 0, this.#words * WORD_DIGITS, 0, 0, words);
  }

  result(): (Value | null)[] {
    const sum = this.#count === 0 ? null : this.#total();
    return this.#withCount ? [BigInt(this.#count), sum] : [sum];
  }
}
