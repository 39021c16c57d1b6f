/**
 * SUM and AVG of decimals and integers. The sum is kept as two doubles, its integer part and its scaled fraction, and
 * becomes a {@link Decimal} only when they are no longer exact. It has the layout that adding the values one by one
 * with `addDecimals` would give, because the chunk encoding exposes that.
 */
import { DECIMALS } from '@tessera/datum/arithmetic';
import { ITEM_UNITS, OBJECT_BYTES } from '@tessera/datum/budget';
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
import { NumberStates } from './aggregate.ts';

/** The sum of two fractions of this scale is still exact. */
const FRACTION_DIGITS_MAX = 15;

/** Adding two numbers below this limit is exact. */
const HALF_EXACT_LIMIT = EXACT_LIMIT / 2;

/**
 * The parts of a state. Neither the whole nor the fraction has the opposite sign of the sum. The fraction of a positive
 * sum may exceed 1 until it is normalized. The layout is -1 once the sum is a {@link Decimal}.
 */
const COUNT = 0;
const WHOLE = 1;
const FRACTION = 2;
const LAYOUT = 3;
const WIDTH = 4;
/** The memory of a sum that is a decimal. */
const LARGE_BYTES = 3 * OBJECT_BYTES;

// HOT
export class DecimalSums extends NumberStates {
  readonly #isUnsigned: boolean;
  readonly #withCount: boolean;
  #large = new Map<number, Decimal>();

  /** `isUnsigned` applies to integers. */
  constructor(isUnsigned: boolean, withCount: boolean) {
    super(WIDTH);
    this.#isUnsigned = isUnsigned;
    this.#withCount = withCount;
  }

  /** Most values have the scale of a positive sum and cause no carry into a new word, so the layout stays the same. */
  addRun(groups: Int32Array | undefined, values: Vector, rows: Int32Array, from: number): number {
    const { numbers } = this;
    const isInt = values.kind === 'Int';
    for (let n = from; n < rows.length; n++) {
      const at = (rows[n] as number) & values.mask;
      if (values.states[at] === NULL) continue;
      const base = groups === undefined ? 0 : WIDTH * (groups[n] as number);
      const scaled = values.numbers[at] as number;
      const layout = isInt ? layoutOfInt(scaled) : (values.extras[at] as number);
      const known = (numbers[base + LAYOUT] as number) | 0;
      const digits = intDigitsOf(known);
      if (values.states[at] !== TYPED || known < 0 || ((known ^ layout) & 0xffff) !== 0) return n;
      const whole = numbers[base + WHOLE] as number;
      const fraction = numbers[base + FRACTION] as number;
      if (digits < WORD_DIGITS || intDigitsOf(layout) > digits || scaled < 0 || fraction < 0 || whole < 0) return n;
      if (whole + fraction + scaled >= HALF_EXACT_LIMIT) return n;
      if (digits === WORD_DIGITS && fraction + scaled >= (WORD_BASE - 2 - whole) * (TENS[scaleOf(known)] as number))
        return n;
      numbers[base + COUNT] = (numbers[base + COUNT] as number) + 1;
      numbers[base + FRACTION] = fraction + scaled;
    }
    return rows.length;
  }

  override add(group: number, values: Vector, at: number, context: EvalContext): void {
    const state = values.states[at];
    if (state === NULL) return;
    const { numbers } = this;
    const base = WIDTH * group;
    const count = numbers[base + COUNT] as number;
    numbers[base + COUNT] = count + 1;
    if (count === 0) numbers[base + LAYOUT] = ZERO_LAYOUT;
    const scaled = values.numbers[at] as number;
    const isInt = values.kind === 'Int';
    const isTyped = state === TYPED && numbers[base + LAYOUT] !== -1 && !(isInt && this.#isUnsigned && scaled < 0);
    if (isTyped && this.#addTyped(base, scaled, isInt ? layoutOfInt(scaled) : (values.extras[at] as number))) return;
    this.#addBoxed(group, values.get(at) as bigint | Decimal, context);
  }

  #addBoxed(group: number, value: bigint | Decimal, { budget }: EvalContext): void {
    const added =
      typeof value !== 'bigint' ? value : decimalOfInt(this.#isUnsigned ? BigInt.asUintN(64, value) : value);
    if (this.numbers[WIDTH * group + LAYOUT] !== -1) budget.hold(LARGE_BYTES);
    this.#large.set(group, DECIMALS.add(this.#total(group), added));
    this.numbers[WIDTH * group + LAYOUT] = -1;
    budget.spend(2 * ITEM_UNITS);
  }

  /** Moves the integer part of the fraction to the whole. */
  #normalize(base: number): void {
    const { numbers } = this;
    const unit = TENS[scaleOf(numbers[base + LAYOUT] as number)] as number;
    const carry = Math.trunc((numbers[base + FRACTION] as number) / unit);
    numbers[base + WHOLE] = (numbers[base + WHOLE] as number) + carry;
    numbers[base + FRACTION] = (numbers[base + FRACTION] as number) - carry * unit;
  }

  /** Returns false and leaves the sum unchanged if it would be too large. */
  #addTyped(base: number, scaled: number, layout: number): boolean {
    const { numbers } = this;
    this.#normalize(base);
    const known = (numbers[base + LAYOUT] as number) | 0;
    const scale = Math.max(scaleOf(known), scaleOf(layout));
    const ownUnit = TENS[scaleOf(layout)] as number;
    const a = numbers[base + WHOLE] as number;
    const b = Math.trunc(scaled / ownUnit);
    const wholes = Math.abs(a) + Math.abs(b);
    if (scale > FRACTION_DIGITS_MAX || wholes >= EXACT_LIMIT - 1) return false;
    const x = (numbers[base + FRACTION] as number) * (TENS[scale - scaleOf(known)] as number);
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
    numbers[base + WHOLE] = whole;
    numbers[base + FRACTION] = fraction;
    numbers[base + LAYOUT] = words < 0 ? ZERO_LAYOUT | (shown << 8) : layoutOf(scale, shown, words * WORD_DIGITS);
    return true;
  }

  #total(group: number): Decimal {
    const base = WIDTH * group;
    const layout = this.numbers[base + LAYOUT] as number;
    if (layout < 0) return this.#large.get(group) as Decimal;
    this.#normalize(base);
    const whole = this.numbers[base + WHOLE] as number;
    const fraction = this.numbers[base + FRACTION] as number;
    const words = new Uint32Array(WORDS);
    fillWords(words, Math.abs(whole), Math.abs(fraction), layout);
    return decimalOfWords(whole < 0 || fraction < 0, words, layout);
  }

  override write(group: number, columns: readonly Vector[], offset: number): number {
    const { numbers } = this;
    const base = WIDTH * group;
    const layout = (numbers[base + LAYOUT] as number) | 0;
    if (this.#withCount) (columns[offset] as Vector).setNumber(group, numbers[base + COUNT] as number);
    const out = columns[this.#withCount ? offset + 1 : offset] as Vector;
    const unit = layout < 0 ? Number.NaN : (TENS[scaleOf(layout)] as number);
    const scaled = (numbers[base + WHOLE] as number) * unit + (numbers[base + FRACTION] as number);
    if (numbers[base + COUNT] === 0) out.setNull(group);
    else if (Math.abs(scaled) < EXACT_LIMIT) {
      out.setNumber(group, scaled + 0);
      out.extras[group] = layout;
    } else out.set(group, this.#total(group));
    return layout < 0 ? LARGE_BYTES : 0;
  }

  override remove(count: number): void {
    super.remove(count);
    const open = this.#large.get(count);
    if (this.#large.size > 0) this.#large = new Map(open === undefined ? [] : [[0, open]]);
  }
}
