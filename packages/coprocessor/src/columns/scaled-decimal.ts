/**
 * Decimals as an integer in a double, such as 12345 for 123.45, and a layout.
 *
 * The chunk encoding exposes the words of a decimal, and they depend on how it was computed. The layout therefore holds
 * everything else that a {@link Decimal} has, and the operations derive it by the rules of `decimal-arithmetic.ts`:
 *
 *   fractional digits | displayed fractional digits << 8 | integer digits << 16 | shifted words << 24
 *
 * A product drops its leading zero words by shifting the others, which leaves copies of its last words after its end.
 */
import { Decimal, FRAC_DIGITS_MAX, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from '@tessera/datum/decimal';
import type { FieldType } from '@tessera/datum/field-type';

/** Integers below this magnitude are exact in a double. */
export const EXACT_LIMIT: number = 2 ** 53;
/** With these limits, no operation runs out of words. */
export const SCALE_MAX = 18;
const INT_DIGITS_MAX = 27;

export const TENS: Float64Array = Float64Array.from({ length: SCALE_MAX + 1 }, (_, digits) => Number(`1e${digits}`));

export const layoutOf = (scale: number, shown: number, intDigits: number): number =>
  scale | (shown << 8) | (intDigits << 16);
export const scaleOf = (layout: number): number => layout & 0xff;
export const shownOf = (layout: number): number => (layout >> 8) & 0xff;
export const intDigitsOf = (layout: number): number => (layout >> 16) & 0xff;

/** The layout of `Decimal.zero`. */
export const ZERO_LAYOUT: number = layoutOf(0, 0, 1);

/** Returns the layout that `decimalOfInt` gives an integer below 2^53. */
export const layoutOfInt = (value: number): number =>
  layoutOf(0, 0, (Math.abs(value) < WORD_BASE ? 1 : 2) * WORD_DIGITS);

/** The part of a vector that holds decimals. */
interface Decimals {
  readonly numbers: Float64Array;
  readonly extras: Int32Array;
}

/** The state of a typed row is 0. */
interface Column extends Decimals {
  readonly states: Uint8Array;
  readonly mask: number;
}

/** Like `wordsOf`, in integer arithmetic. */
const wordsOfDigits = (digits: number): number => ((digits + 8) / 9) | 0;

/** Fills nine words from the magnitudes of the integer part and of the scaled fraction. */
export function fillWords(words: Uint32Array, whole: number, fraction: number, layout: number): void {
  const scale = scaleOf(layout);
  const shift = layout >> 24;
  const point = shift + wordsOf(intDigitsOf(layout));
  for (let i = 0; i < WORDS; i++) words[i] = 0;
  const top = Math.floor(whole / WORD_BASE);
  if (point > 0) words[point - 1] = whole - top * WORD_BASE;
  if (point > 1) words[point - 2] = top;
  if (scale <= WORD_DIGITS) words[point] = fraction * (TENS[WORD_DIGITS - scale] as number);
  else {
    const unit = TENS[scale - WORD_DIGITS] as number;
    const first = Math.floor(fraction / unit);
    words[point] = first;
    words[point + 1] = (fraction - first * unit) * (TENS[2 * WORD_DIGITS - scale] as number);
  }
  if (shift > 0) for (let i = shift; i < point + wordsOf(scale); i++) words[i - shift] = words[i] as number;
}

export function fillScaledWords(words: Uint32Array, scaled: number, layout: number): void {
  const unit = TENS[scaleOf(layout)] as number;
  const whole = Math.floor(Math.abs(scaled) / unit);
  fillWords(words, whole, Math.abs(scaled) - whole * unit, layout);
}

export function decimalOfWords(isNegative: boolean, words: Uint32Array, layout: number): Decimal {
  return new Decimal(isNegative, intDigitsOf(layout), scaleOf(layout), shownOf(layout), words);
}

export function decimalOfScaled(scaled: number, layout: number): Decimal {
  const words = new Uint32Array(WORDS);
  fillScaledWords(words, scaled, layout);
  return decimalOfWords(scaled < 0, words, layout);
}

const CHECKED = new Uint32Array(WORDS);

/** Stores a decimal if {@link decimalOfScaled} gives exactly the same one back. */
export function setScaled(out: Decimals, row: number, value: Decimal): boolean {
  const { words, intWords, intDigits, fracDigits, shownFracDigits, isNegative } = value;
  if (fracDigits > SCALE_MAX || intDigits > INT_DIGITS_MAX || (shownFracDigits | fracDigits | intDigits) >>> 8 !== 0)
    return false;
  let scaled = 0;
  for (let i = 0; i < intWords; i++) scaled = scaled * WORD_BASE + (words[i] as number);
  for (let left = fracDigits, i = intWords; left > 0; left -= WORD_DIGITS, i++) {
    const digits = Math.min(left, WORD_DIGITS);
    scaled =
      scaled * (TENS[digits] as number) + Math.floor((words[i] as number) / (TENS[WORD_DIGITS - digits] as number));
  }
  if (scaled >= EXACT_LIMIT || (isNegative && scaled === 0)) return false;
  const layout = layoutOf(fracDigits, shownFracDigits, intDigits);
  fillScaledWords(CHECKED, scaled, layout);
  for (let i = 0; i < WORDS; i++) if (CHECKED[i] !== words[i]) return false;
  out.numbers[row] = isNegative ? -scaled : scaled;
  out.extras[row] = layout;
  return true;
}

/** Returns a negative number if `a[i]` is less than `b[j]`. */
export function compareScaled(a: Decimals, i: number, b: Decimals, j: number): number {
  let x = a.numbers[i] as number;
  let y = b.numbers[j] as number;
  // A product that is no longer exact is larger in magnitude than the other operand, so the order is still right.
  const shift = scaleOf(a.extras[i] as number) - scaleOf(b.extras[j] as number);
  if (shift > 0) y *= TENS[shift] as number;
  else if (shift < 0) x *= TENS[-shift] as number;
  return x < y ? -1 : x > y ? 1 : 0;
}

/** Returns the number of words that an integer part needs. */
export const wordsOfWhole = (whole: number): number => (whole < 1 ? 0 : whole < WORD_BASE ? 1 : 2);

/** Returns the first word of a scaled fraction. */
export function firstWordOf(fraction: number, scale: number): number {
  if (scale <= WORD_DIGITS) return fraction * (TENS[WORD_DIGITS - scale] as number);
  return Math.floor(fraction / (TENS[scale - WORD_DIGITS] as number));
}

/** Stores `a + sign * b`, as the loop of a kernel. It declines a result that does not fit. */
export function addScaled(out: Column, a: Column, b: Column, rows: Int32Array, from: number, sign: number): number {
  for (let n = from; n < rows.length; n++) {
    const row = rows[n] as number;
    const i = row & a.mask;
    const j = row & b.mask;
    if (a.states[i] !== 0 || b.states[j] !== 0) return n;
    out.states[row] = 0;
    const first = a.extras[i] as number;
    const second = b.extras[j] as number;
    const scale = Math.max(scaleOf(first), scaleOf(second));
    const shown = Math.max(shownOf(first), shownOf(second));
    const x = (a.numbers[i] as number) * (TENS[scale - scaleOf(first)] as number);
    const y = (b.numbers[j] as number) * (TENS[scale - scaleOf(second)] as number);
    const p = Math.abs(x);
    const q = Math.abs(y);
    if (p + q >= EXACT_LIMIT) return n;
    const unit = TENS[scale] as number;
    let words: number;
    if ((x < 0 === y < 0) === sign > 0) {
      words = wordsOfDigits(Math.max(intDigitsOf(first), intDigitsOf(second)));
      if (words === 0 && firstWordOf(p, scale) + firstWordOf(q, scale) >= WORD_BASE - 1) words = 1;
      else if (
        words === 1 &&
        p + q >= (WORD_BASE - 2) * unit &&
        Math.floor(p / unit) + Math.floor(q / unit) >= WORD_BASE - 1
      )
        words = 2;
    } else if (p === q) {
      out.numbers[row] = 0;
      out.extras[row] = ZERO_LAYOUT | (shown << 8);
      continue;
    } else words = wordsOfWhole(Math.floor(Math.max(p, q) / unit));
    out.numbers[row] = x + sign * y;
    out.extras[row] = layoutOf(scale, shown, words * WORD_DIGITS);
  }
  return rows.length;
}

/** Stores `a * b`, like {@link addScaled}. */
export function multiplyScaled(out: Column, a: Column, b: Column, rows: Int32Array, from: number): number {
  for (let n = from; n < rows.length; n++) {
    const row = rows[n] as number;
    const i = row & a.mask;
    const j = row & b.mask;
    if (a.states[i] !== 0 || b.states[j] !== 0) return n;
    out.states[row] = 0;
    const first = a.extras[i] as number;
    const second = b.extras[j] as number;
    const x = a.numbers[i] as number;
    const y = b.numbers[j] as number;
    const product = x * y;
    const scale = scaleOf(first) + scaleOf(second);
    if (scale > SCALE_MAX || Math.abs(product) >= EXACT_LIMIT) return n;
    if (product === 0 && x < 0 !== y < 0) {
      out.numbers[row] = 0;
      out.extras[row] = ZERO_LAYOUT;
      continue;
    }
    const provided = wordsOfDigits(intDigitsOf(first) + intDigitsOf(second));
    const words = Math.min(provided, Math.abs(product) < WORD_BASE * (TENS[scale] as number) ? 1 : 2);
    const shown = Math.min(shownOf(first) + shownOf(second), FRAC_DIGITS_MAX);
    out.numbers[row] = product;
    out.extras[row] = layoutOf(scale, shown, words * WORD_DIGITS) | ((provided - words) << 24);
  }
  return rows.length;
}

/** Stores a decimal as `fitDecimal` would. Returns false if that would round, overflow or not fit. */
export function fitScaled(out: Decimals, row: number, scaled: number, layout: number, type: FieldType): boolean {
  const { length, decimal } = type;
  const scale = scaleOf(layout);
  out.numbers[row] = scaled;
  out.extras[row] = layout;
  if (length === -1 || decimal === -1) return true;
  if (length < decimal || decimal < scale || decimal > SCALE_MAX) return false;
  if (Math.abs(scaled) >= (TENS[Math.min(SCALE_MAX, length - decimal + scale)] as number)) return false;
  if (decimal === scale) return true;
  const padded = scaled * (TENS[decimal - scale] as number);
  out.numbers[row] = padded;
  out.extras[row] = layoutOf(decimal, decimal, wordsOf(intDigitsOf(layout)) * WORD_DIGITS);
  return Math.abs(padded) < EXACT_LIMIT && layout >> 24 === 0;
}
