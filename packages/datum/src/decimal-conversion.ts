/** Converts decimals to and from integers, doubles and strings. */

import { Decimal, type DecimalResult, DIGITS_MAX, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from './decimal.ts';
import { largestDecimal } from './decimal-arithmetic.ts';
import { roundDecimal, shiftDecimal } from './decimal-rounding.ts';
import { boundedInteger } from './digits.ts';
import { invalidData, QueryError } from './eval-error.ts';
import type { Loss, Lossy } from './lossy.ts';
import { plainTextOfReal } from './real.ts';

const BASE = BigInt(WORD_BASE);
const I64_MIN = -(2n ** 63n);
const I64_MAX = 2n ** 63n - 1n;
const U64_MAX = 2n ** 64n - 1n;

/** Converts an integer of at most 81 digits. */
export function decimalOfInt(value: bigint): Decimal {
  const words = new Uint32Array(WORDS);
  const magnitude = value < 0n ? -value : value;
  let count = 1;
  for (let rest = magnitude / BASE; rest > 0n; rest /= BASE) count++;
  for (let i = count - 1, rest = magnitude; i >= 0; i--, rest /= BASE) words[i] = Number(rest % BASE);
  return new Decimal(value < 0n, count * WORD_DIGITS, 0, 0, words);
}

/** Returns the integer part. The loss is 'truncated' if the fraction is not zero. */
function wholePart(value: Decimal): Lossy<bigint> {
  const { intWords, fracWords, words } = value;
  let whole = 0n;
  for (let i = 0; i < intWords; i++) whole = whole * BASE + BigInt(words[i] as number);
  const isWhole = words.subarray(intWords, intWords + fracWords).every((word) => word === 0);
  return { value: value.isNegative ? -whole : whole, loss: isWhole ? 'none' : 'truncated' };
}

/** Converts to a signed 64-bit integer, and saturates on overflow. */
export function intOfDecimal(value: Decimal): Lossy<bigint> {
  const whole = wholePart(value);
  if (whole.value > I64_MAX) return { value: I64_MAX, loss: 'overflow' };
  if (whole.value < I64_MIN) return { value: I64_MIN, loss: 'overflow' };
  return whole;
}

/** Converts to an unsigned 64-bit integer. A negative number overflows to 0. */
export function unsignedOfDecimal(value: Decimal): Lossy<bigint> {
  if (value.isNegative) return { value: 0n, loss: 'overflow' };
  const whole = wholePart(value);
  return whole.value > U64_MAX ? { value: U64_MAX, loss: 'overflow' } : whole;
}

export function realOfDecimal(value: Decimal): number {
  return Number(value.toString());
}

/** Converts the shortest representation of a double. Throws {@link QueryError} if it has too many digits. */
export function decimalOfReal(value: number): Decimal {
  const text = plainTextOfReal(value);
  if (!Number.isFinite(value)) throw invalidData(`${text} can't be convert to decimal'`);
  const { value: decimal, loss } = parseDecimal(text) as DecimalResult;
  if (loss !== 'none') throw lossyParse(text, loss);
  return decimal;
}

/** Returns TiKV's error for a string that cannot be parsed exactly. */
export function lossyParse(text: string, loss: Loss): QueryError {
  return new QueryError(`parsing ${text} will ${loss === 'overflow' ? 'overflow' : 'truncated'}`);
}

/** Formats a decimal for a message, rounded to its displayed scale. */
export function shownText(value: Decimal): string {
  return roundDecimal(value, value.shownFracDigits, 'half').value.toString();
}

const EXPONENT_MAX = 2 ** 30 - 1;

/**
 * Parses the number at the start of a string, or returns undefined if there is none. Surrounding spaces are ignored,
 * and any other trailing character counts as truncation.
 */
export function parseDecimal(text: string): DecimalResult | undefined {
  const found = /^[ \t\n\f\r]*([-+]?)(\d*)(?:\.(\d*))?/.exec(text) as RegExpExecArray;
  const [all, sign, int = '', frac = ''] = found;
  if (int === '' && frac === '') return undefined;
  const wantedInt = wordsOf(int.length);
  const intWords = Math.min(wantedInt, WORDS);
  const fracWords = Math.min(wordsOf(frac.length), WORDS - intWords);
  let loss: Loss = wantedInt > WORDS ? 'overflow' : fracWords < wordsOf(frac.length) ? 'truncated' : 'none';
  const intDigits = Math.min(int.length, DIGITS_MAX);
  const fracDigits = Math.min(frac.length, fracWords * WORD_DIGITS);
  const digits =
    int.slice(int.length - intDigits).padStart(intWords * WORD_DIGITS, '0') +
    frac.slice(0, fracDigits).padEnd(fracWords * WORD_DIGITS, '0');
  const words = new Uint32Array(WORDS);
  for (let i = 0; i < intWords + fracWords; i++)
    words[i] = Number(digits.slice(i * WORD_DIGITS, (i + 1) * WORD_DIGITS));
  let value = new Decimal(sign === '-', intDigits, fracDigits, fracDigits, words);

  const rest = text.slice(all.length);
  if (/^[eE]/.test(rest)) {
    const exponent = exponentOf(rest.slice(1));
    if (exponent === undefined) return undefined;
    ({ value, loss } = scaled({ value, loss }, exponent));
  } else if (/[^ \t\n\f\r]/.test(rest)) {
    loss = 'truncated';
  }
  return { value: value.isZero ? value.withSign(false) : value, loss };
}

/** Returns 0 if there is no number, and undefined if it does not fit into 64 bits. */
function exponentOf(text: string): number | undefined {
  const digits = /^[ \t]*([-+]?\d+)/.exec(text)?.[1] ?? '0';
  const exponent = boundedInteger(digits);
  return exponent > I64_MAX || exponent < I64_MIN ? undefined : Number(exponent);
}

function scaled({ value, loss }: DecimalResult, exponent: number): DecimalResult {
  const largest: DecimalResult = { value: largestDecimal(DIGITS_MAX, 0, value.isNegative), loss: 'overflow' };
  if (exponent > EXPONENT_MAX) return largest;
  if (loss === 'overflow') return { value, loss };
  if (exponent < -EXPONENT_MAX - 1) return { value: Decimal.zero, loss: 'truncated' };
  const shifted = shiftDecimal(value, exponent);
  if (shifted.loss === 'overflow') return largest;
  return loss === 'truncated' ? { value: shifted.value, loss } : shifted;
}
