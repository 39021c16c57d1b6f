/**
 * SUM and AVG of decimals and integers. The sum is kept as two doubles, its integer part and its scaled fraction, and
 * becomes a {@link Decimal} only when they are no longer exact. It has the layout that adding the values one by one
 * with `addDecimals` would give, because the chunk encoding exposes that.
 */
import { DECIMALS } from '@tessera/datum/arithmetic';
import { ITEM_UNITS } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { type Decimal, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from '@tessera/datum/decimal';
import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import {
  decimalOfWords,
  EXACT_LIMIT,
  fillWords,
  firstWordOf,
  intDigitsOf,
  layoutOf,
  layoutOfInt,
  scaleOf,
  shownOf,
  TENS,
  wordsOfWhole,
  ZERO_LAYOUT,
} from '../columns/scaled-decimal.ts';
import { NULL, TYPED, type Vector } from '../columns/vector.ts';
import type { AggregateState } from './aggregate.ts';

/** The sum of two fractions of this scale is still exact. */
const FRACTION_DIGITS_MAX = 15;

// HOT
export class DecimalSum implements AggregateState {
  readonly #isUnsigned: boolean;
  readonly #withCount: boolean;
  #count = 0;
  /** Neither part has the opposite sign of the sum. */
  #whole = 0;
  #fraction = 0;
  #layout = ZERO_LAYOUT;
  #large: Decimal | undefined;

  /** `isUnsigned` applies to integers. */
  constructor(isUnsigned: boolean, withCount: boolean) {
    this.#isUnsigned = isUnsigned;
    this.#withCount = withCount;
  }

  add(values: Vector, at: number, { budget }: EvalContext): void {
    const state = values.states[at];
    if (state === NULL) return;
    this.#count++;
    if (state === TYPED && this.#large === undefined && this.#addTyped(values, at)) return;
    const value = values.get(at) as bigint | Decimal;
    const added =
      typeof value !== 'bigint' ? value : decimalOfInt(this.#isUnsigned ? BigInt.asUintN(64, value) : value);
    this.#large = DECIMALS.add(this.#total(), added);
    budget.spend(2 * ITEM_UNITS);
  }

  /** Returns false and changes nothing if the value or the sum is too large. */
  #addTyped(values: Vector, at: number): boolean {
    const scaled = values.numbers[at] as number;
    const isInt = values.kind === 'Int';
    if (isInt && this.#isUnsigned && scaled < 0) return false;
    const layout = isInt ? layoutOfInt(scaled) : (values.extras[at] as number);
    const known = this.#layout;
    const scale = Math.max(scaleOf(known), scaleOf(layout));
    const ownUnit = TENS[scaleOf(layout)] as number;
    const a = this.#whole;
    const b = Math.trunc(scaled / ownUnit);
    const wholes = Math.abs(a) + Math.abs(b);
    if (scale > FRACTION_DIGITS_MAX || wholes >= EXACT_LIMIT - 1) return false;
    const x = this.#fraction * (TENS[scale - scaleOf(known)] as number);
    const y = (scaled - b * ownUnit) * (TENS[scale - scaleOf(layout)] as number);
    const shown = Math.max(shownOf(known), shownOf(layout));
    const unit = TENS[scale] as number;
    let whole = a + b;
    let fraction = x + y;
    let words: number;
    if ((a < 0 || x < 0) === scaled < 0) {
      words = wordsOf(Math.max(intDigitsOf(known), intDigitsOf(layout)));
      const top = words > 0 ? wholes : firstWordOf(Math.abs(x), scale) + firstWordOf(Math.abs(y), scale);
      if (words < 2 && top >= WORD_BASE - 1) words++;
      const carry = Math.trunc(fraction / unit);
      whole += carry;
      fraction -= carry * unit;
    } else {
      words = wordsOfWhole(Math.max(Math.abs(a), Math.abs(b)));
      const borrow = whole * fraction < 0 ? Math.sign(whole) : 0;
      whole -= borrow;
      fraction += borrow * unit;
      if (whole === 0 && fraction === 0) words = -1;
    }
    this.#whole = whole;
    this.#fraction = fraction;
    this.#layout = words < 0 ? ZERO_LAYOUT | (shown << 8) : layoutOf(scale, shown, words * WORD_DIGITS);
    return true;
  }

  #total(): Decimal {
    if (this.#large !== undefined) return this.#large;
    const words = new Uint32Array(WORDS);
    fillWords(words, Math.abs(this.#whole), Math.abs(this.#fraction), this.#layout);
    return decimalOfWords(this.#whole < 0 || this.#fraction < 0, words, this.#layout);
  }

  write(columns: readonly Vector[], offset: number, row: number): void {
    if (this.#withCount) (columns[offset] as Vector).setNumber(row, this.#count);
    const out = columns[this.#withCount ? offset + 1 : offset] as Vector;
    const scaled = this.#whole * (TENS[scaleOf(this.#layout)] as number) + this.#fraction;
    if (this.#count === 0) out.setNull(row);
    else if (this.#large !== undefined || Math.abs(scaled) >= EXACT_LIMIT) out.set(row, this.#total());
    else {
      out.setNumber(row, scaled + 0);
      out.extras[row] = this.#layout;
    }
  }
}
