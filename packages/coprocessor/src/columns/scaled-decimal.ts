/**
 * Decimals of up to 15 digits as an integer in a double, such as 12345 for 123.45, and a layout. Comparisons, sums and
 * products of this form are several times faster than those of words.
 *
 * The chunk encoding exposes the words of a decimal, and they depend on how it was computed. The layout therefore holds
 * everything else that a {@link Decimal} has, and the operations derive it by the rules of `decimal-arithmetic.ts`:
 *
 *   fractional digits | displayed fractional digits << 8 | integer digits << 16 | shifted words << 24
 *
 * A product drops its leading zero words by shifting the others, which leaves copies of its last words after its end.
 */
import { assert } from '@tessera/base';
import { type Decimal, FRAC_DIGITS_MAX, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from '@tessera/datum/decimal';
import { scaledOfDecimal, TENS } from '@tessera/datum/decimal-conversion';
import { power } from '@tessera/datum/digits';
import { EXACT_LIMIT } from '@tessera/datum/int';

/** With these limits, no operation runs out of words. */
const SCALE_MAX = 18;
const INT_DIGITS_MAX = 27;
assert(2 * wordsOf(INT_DIGITS_MAX) + wordsOf(SCALE_MAX) < WORDS, 'a product of scaled decimals fits into the words');
assert(SCALE_MAX <= 2 * WORD_DIGITS && SCALE_MAX < TENS.length, 'a scaled fraction has two words and an exact unit');
/** A number is too large if this many digits follow its first one. */
export const INEXACT_DIGITS = 16;

export const layoutOf = (scale: number, shown: number, intDigits: number): number =>
  scale | (shown << 8) | (intDigits << 16);
export const scaleOf = (layout: number): number => layout & 0xff;
export const shownOf = (layout: number): number => (layout >> 8) & 0xff;
export const intDigitsOf = (layout: number): number => (layout >> 16) & 0xff;

/** The layout of `Decimal.zero`. */
export const ZERO_LAYOUT: number = layoutOf(0, 0, 1);

/** The part of a vector that holds numbers. The state of a typed row is 0. */
export interface Numbers {
  readonly states: Uint8Array;
  readonly numbers: Float64Array;
  readonly extras: Int32Array;
}

// HOT
export function setScaled(out: Numbers, row: number, scaled: number, layout: number): true {
  out.states[row] = 0;
  out.numbers[row] = scaled;
  out.extras[row] = layout;
  return true;
}

/** Overwrites `out`, and returns it. */
export function unpackScaled({ numbers, extras }: Numbers, at: number, out: Decimal): Decimal {
  const scaled = numbers[at] as number;
  const layout = extras[at] as number;
  const scale = scaleOf(layout);
  const shift = layout >> 24;
  const words = out.setLayout(scaled < 0, intDigitsOf(layout), scale, shownOf(layout)).clearWords();
  const point = shift + out.intWords;
  const whole = Math.floor(Math.abs(scaled) / (TENS[scale] as number));
  const fraction = Math.abs(scaled) - whole * (TENS[scale] as number);
  const top = whole < WORD_BASE ? 0 : Math.floor(whole / WORD_BASE);
  if (point > 0) words[point - 1] = whole - top * WORD_BASE;
  if (point > 1) words[point - 2] = top;
  words[point] = firstWordOf(fraction, scale);
  if (scale > WORD_DIGITS) {
    const rest = fraction - (words[point] as number) * (TENS[scale - WORD_DIGITS] as number);
    words[point + 1] = rest * (TENS[2 * WORD_DIGITS - scale] as number);
  }
  if (shift > 0) for (let i = shift; i < point + out.fracWords; i++) words[i - shift] = words[i] as number;
  return out;
}

/** Returns whether a decimal has a scaled form. `magnitude` is its digits as an integer. */
export const fitsScaled = (magnitude: number, isNegative: boolean, intDigits: number, scale: number): boolean =>
  magnitude < EXACT_LIMIT && scale <= SCALE_MAX && intDigits <= INT_DIGITS_MAX && !(isNegative && magnitude === 0);

/** Stores a decimal if {@link unpackScaled} gives exactly the same one back. */
export function packScaled(out: Numbers, row: number, value: Decimal): boolean {
  const { words, intWords, fracWords, intDigits, fracDigits, shownFracDigits, isNegative } = value;
  if (intWords > 0 && words[0] !== 0 && WORD_DIGITS * (intWords - 1) + fracDigits >= INEXACT_DIGITS) return false;
  const scaled = scaledOfDecimal(value);
  if (!fitsScaled(scaled, isNegative, intDigits, fracDigits)) return false;
  const used = intWords + fracWords;
  let unused = fracWords === 0 ? 0 : (words[used - 1] as number) % power(WORD_DIGITS * fracWords - fracDigits);
  for (let i = used; i < WORDS; i++) unused |= words[i] as number;
  return (
    unused === 0 && setScaled(out, row, isNegative ? -scaled : scaled, layoutOf(fracDigits, shownFracDigits, intDigits))
  );
}

/** Returns a negative number if `a[i]` is less than `b[j]`. */
export function compareScaled(a: Numbers, i: number, b: Numbers, j: number): number {
  let x = a.numbers[i] as number;
  let y = b.numbers[j] as number;
  // A product that is no longer exact is larger in magnitude than the other operand, so the order is still right.
  const shift = scaleOf(a.extras[i] as number) - scaleOf(b.extras[j] as number);
  if (shift > 0) y *= TENS[shift] as number;
  else if (shift < 0) x *= TENS[-shift] as number;
  return Number(x > y) - Number(x < y);
}

/** Returns the first word of a scaled fraction. */
function firstWordOf(fraction: number, scale: number): number {
  if (scale <= WORD_DIGITS) return fraction * (TENS[WORD_DIGITS - scale] as number);
  return Math.floor(fraction / (TENS[scale - WORD_DIGITS] as number));
}

/** Stores the result for two scaled decimals. It returns false and changes nothing if the result needs words. */
export type ScaledOperation = (out: Numbers, row: number, a: Numbers, i: number, b: Numbers, j: number) => boolean;

/** Stores `a + sign * b`, like a {@link ScaledOperation}. */
export function addScaled(out: Numbers, row: number, a: Numbers, i: number, b: Numbers, j: number, sign = 1): boolean {
  const first = a.extras[i] as number;
  const second = b.extras[j] as number;
  const scale = Math.max(scaleOf(first), scaleOf(second));
  const shown = Math.max(shownOf(first), shownOf(second));
  const x = (a.numbers[i] as number) * (TENS[scale - scaleOf(first)] as number);
  const y = (b.numbers[j] as number) * (TENS[scale - scaleOf(second)] as number);
  const p = Math.abs(x);
  const q = Math.abs(y);
  if (p + q >= EXACT_LIMIT) return false;
  const unit = TENS[scale] as number;
  let words: number;
  if ((x < 0 === y < 0) === sign > 0) {
    words = wordsOf(Math.max(intDigitsOf(first), intDigitsOf(second)));
    if (words === 0 || (words === 1 && p + q >= (WORD_BASE - 2) * unit)) words += carryWords(p, q, scale, words);
  } else if (p === q) return setScaled(out, row, 0, ZERO_LAYOUT | (shown << 8));
  else words = Number(Math.max(p, q) >= unit) + Number(Math.max(p, q) >= WORD_BASE * unit);
  return setScaled(out, row, x + sign * y, layoutOf(scale, shown, words * WORD_DIGITS));
}

/** Returns 1 if the first words of two magnitudes with at most one integer word may carry. */
function carryWords(p: number, q: number, scale: number, intWords: number): number {
  const unit = TENS[scale] as number;
  const top =
    intWords === 0 ? firstWordOf(p, scale) + firstWordOf(q, scale) : Math.floor(p / unit) + Math.floor(q / unit);
  return Number(top >= WORD_BASE - 1);
}

/** Adds `b[j]` to `sums[i]`. Most values have the scale and sign of their sum and cause no carry, so its layout stays. */
export function accumulate(sums: Numbers, i: number, b: Numbers, j: number): boolean {
  const layout = sums.extras[i] as number;
  const sum = sums.numbers[i] as number;
  const value = b.numbers[j] as number;
  const digits = intDigitsOf(layout);
  const limit = digits === WORD_DIGITS ? (WORD_BASE - 2) * (TENS[scaleOf(layout)] as number) : EXACT_LIMIT;
  const isAlike = ((layout ^ (b.extras[j] as number)) & 0xffff) === 0 && intDigitsOf(b.extras[j] as number) <= digits;
  if (
    !isAlike ||
    (digits !== WORD_DIGITS && digits !== 2 * WORD_DIGITS) ||
    sum < 0 ||
    value < 0 ||
    !(sum + value < limit && sum + value < EXACT_LIMIT)
  )
    return addScaled(sums, i, sums, i, b, j, 1);
  sums.numbers[i] = sum + value;
  return true;
}

export const subtractScaled: ScaledOperation = (out, row, a, i, b, j) => addScaled(out, row, a, i, b, j, -1);

export const multiplyScaled: ScaledOperation = (out, row, a, i, b, j) => {
  const first = a.extras[i] as number;
  const second = b.extras[j] as number;
  const x = a.numbers[i] as number;
  const y = b.numbers[j] as number;
  const product = x * y;
  const scale = scaleOf(first) + scaleOf(second);
  if (scale > SCALE_MAX || Math.abs(product) >= EXACT_LIMIT) return false;
  if (product === 0 && x < 0 !== y < 0) return setScaled(out, row, 0, ZERO_LAYOUT);
  const provided = wordsOf(intDigitsOf(first) + intDigitsOf(second));
  const words = Math.min(provided, Math.abs(product) < WORD_BASE * (TENS[scale] as number) ? 1 : 2);
  const shown = Math.min(shownOf(first) + shownOf(second), FRAC_DIGITS_MAX);
  return setScaled(out, row, product, layoutOf(scale, shown, words * WORD_DIGITS) | ((provided - words) << 24));
};
