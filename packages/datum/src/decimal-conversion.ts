/** Converts decimals to and from integers, doubles and strings. */

import { Decimal, DecimalResult, DIGITS_MAX, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from './decimal.ts';
import { largestDecimal } from './decimal-arithmetic.ts';
import { roundDecimal, shiftDecimal } from './decimal-rounding.ts';
import { boundedInteger, digitsEnd, power, valueOfDigits } from './digits.ts';
import { Pair } from './double-double.ts';
import { invalidData, QueryError } from './eval-error.ts';
import {
  addInts,
  divideInts,
  I64_MAX,
  I64_MIN,
  type Int,
  isExact,
  multiplyInts,
  remainderOfInts,
  U64_MAX,
} from './int.ts';
import type { Loss, Lossy } from './lossy.ts';
import { plainTextOfReal } from './real.ts';

/** Converts an integer of at most 81 digits. */
export function decimalOfInt(value: Int, out: Decimal = new Decimal()): Decimal {
  const words = out.clearWords();
  let count = 0;
  for (let rest = value < 0 ? -value : value; count === 0 || rest > 0; rest = divideInts(rest, WORD_BASE)) {
    for (let i = count++; i > 0; i--) words[i] = words[i - 1] as number;
    words[0] = Number(remainderOfInts(rest, WORD_BASE));
  }
  return out.setLayout(value < 0, count * WORD_DIGITS, 0, 0);
}

/** Returns the integer part. It saturates at the limits of a 64-bit integer, and a negative number is never unsigned. */
export function intOfDecimal({ isNegative, intWords, fracWords, words }: Decimal, isUnsigned = false): Lossy<Int> {
  if (isNegative && isUnsigned) return { value: 0, loss: 'overflow' };
  let value: Int = 0;
  for (let i = 0; i < intWords; i++)
    value = addInts(multiplyInts(value, WORD_BASE), isNegative ? 0 - (words[i] as number) : (words[i] as number));
  const limit = isNegative ? I64_MIN : isUnsigned ? U64_MAX : I64_MAX;
  if (typeof value === 'bigint' && (isNegative ? value < limit : value > limit))
    return { value: limit, loss: 'overflow' };
  let fraction = 0;
  for (let i = intWords; i < intWords + fracWords; i++) fraction |= words[i] as number;
  return { value, loss: fraction === 0 ? 'none' : 'truncated' };
}

/** The powers of ten that are exact in a double. */
export const TENS: Float64Array = Float64Array.from({ length: 23 }, (_, digits) => Number(`1e${digits}`));

/** Returns the unsigned digits as an integer, such as 12345 for 123.45. It is exact if it is below 2^53. */
export function scaledOfDecimal({ intWords, fracDigits, words }: Decimal): number {
  let scaled = 0;
  for (let i = 0; i < intWords; i++) scaled = scaled * WORD_BASE + (words[i] as number);
  for (let left = fracDigits, i = intWords; left > 0; left -= WORD_DIGITS, i++) {
    const digits = Math.min(left, WORD_DIGITS);
    scaled = scaled * power(digits) + (((words[i] as number) / power(WORD_DIGITS - digits)) | 0);
  }
  return scaled;
}

export function realOfDecimal(value: Decimal): number {
  const scaled = scaledOfDecimal(value);
  if (!isExact(scaled) || value.fracDigits >= TENS.length) return realOfWide(value);
  // Both operands are exact, so the quotient is the nearest double.
  return (value.isNegative ? -scaled : scaled) / (TENS[value.fracDigits] as number);
}

const [WIDE, TERM, BASE] = [new Pair(), new Pair(), new Pair(WORD_BASE, 0)];

/** The error of a pair can change the rounding only next to the midpoint of two doubles. The text decides those cases. */
function realOfWide(value: Decimal): number {
  const { words, intWords, fracWords } = value;
  WIDE.set(0);
  for (let i = 0; i < intWords + fracWords; i++) WIDE.multiply(BASE).add(TERM.set(words[i] as number));
  for (let i = 0; i < fracWords; i++) WIDE.divide(BASE);
  const { high, low } = WIDE;
  if (high + low * (1 + 2 ** -30) !== high) return Number(value.toString());
  return value.isNegative ? -high : high;
}

/** Converts the shortest representation of a double. Throws {@link QueryError} if it has too many digits. */
export function decimalOfReal(value: number, out?: DecimalResult): Decimal {
  const text = plainTextOfReal(value);
  if (!Number.isFinite(value)) throw invalidData(`${text} can't be convert to decimal'`);
  const { value: decimal, loss } = parseDecimal(text, out) as DecimalResult;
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
const NOT_SPACE = /[^ \t\n\f\r]/;

/**
 * Parses the number at the start of a string, or returns undefined if there is none. Surrounding spaces are ignored,
 * and any other trailing character counts as truncation.
 */
export function parseDecimal(text: string, out: DecimalResult = new DecimalResult()): DecimalResult | undefined {
  const signAt = text.charCodeAt(0) > 0x20 ? 0 : Math.max(0, text.search(NOT_SPACE));
  const intAt = text[signAt] === '-' || text[signAt] === '+' ? signAt + 1 : signAt;
  const point = digitsEnd(text, intAt);
  const fracAt = text.startsWith('.', point) ? point + 1 : point;
  const end = digitsEnd(text, fracAt);
  if (point === intAt && end === fracAt) return undefined;
  const intDigits = Math.min(point - intAt, DIGITS_MAX);
  const intWords = wordsOf(intDigits);
  const fracDigits = Math.min(end - fracAt, (WORDS - intWords) * WORD_DIGITS);
  const words = out.value.clearWords();
  for (let i = intWords - 1, to = point; i >= 0; i--, to -= WORD_DIGITS)
    words[i] = valueOfDigits(text, Math.max(intAt, to - WORD_DIGITS), to);
  for (let i = intWords, from = fracAt; from < fracAt + fracDigits; i++, from += WORD_DIGITS) {
    const digits = Math.min(WORD_DIGITS, end - from);
    words[i] = valueOfDigits(text, from, from + digits) * power(WORD_DIGITS - digits);
  }
  const loss = intDigits < point - intAt ? 'overflow' : fracDigits < end - fracAt ? 'truncated' : 'none';
  out.finish(text[signAt] === '-', intDigits, fracDigits, fracDigits, loss);

  const rest = text.slice(end);
  if (rest.startsWith('e') || rest.startsWith('E')) {
    const exponent = exponentOf(rest.slice(1));
    if (exponent === undefined) return undefined;
    const shifted = scaled(out, exponent);
    out.set(shifted.value, shifted.loss);
  } else if (rest !== '' && NOT_SPACE.test(rest)) out.loss = 'truncated';
  if (out.value.isZero) out.value.isNegative = false;
  return out;
}

/** Returns 0 if there is no number, and undefined if it does not fit into 64 bits. */
function exponentOf(text: string): number | undefined {
  const digits = /^[ \t]*([-+]?\d+)/.exec(text)?.[1] ?? '0';
  const exponent = boundedInteger(digits);
  return exponent > I64_MAX || exponent < I64_MIN ? undefined : Number(exponent);
}

function scaled({ value, loss }: Lossy<Decimal>, exponent: number): Lossy<Decimal> {
  const largest: Lossy<Decimal> = { value: largestDecimal(DIGITS_MAX, 0, value.isNegative), loss: 'overflow' };
  if (exponent > EXPONENT_MAX) return largest;
  if (loss === 'overflow') return { value, loss };
  if (exponent < -EXPONENT_MAX - 1) return { value: Decimal.zero, loss: 'truncated' };
  const shifted = shiftDecimal(value, exponent);
  if (shifted.loss === 'overflow') return largest;
  return loss === 'truncated' ? { value: shifted.value, loss } : shifted;
}
