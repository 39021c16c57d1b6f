/** Powers of ten, and a parser for integers of any length. `BigInt(text)` takes seconds for millions of digits. */
import { type Int, intOf } from './int.ts';

const POWERS = Int32Array.from({ length: 10 }, (_, digits) => 10 ** digits);

/** Returns 10 to the given power, which must be from 0 to 9. */
export function power(digits: number): number {
  return POWERS[digits] as number;
}

/** Returns the offset after the decimal digits that start at `from`. */
export function digitsEnd(text: string, from: number): number {
  let at = from;
  while (at < text.length && (text.charCodeAt(at) - 0x30) >>> 0 < 10) at++;
  return at;
}

/** Returns the value of the decimal digits `text[from, to)`, which is exact for up to 15 digits. */
export function valueOfDigits(text: string, from: number, to: number): number {
  let value = 0;
  for (let at = from; at < to; at++) value = 10 * value + (text.charCodeAt(at) - 0x30);
  return value;
}

/** Every 64-bit integer has fewer digits than this. */
const DIGITS_MAX = 40;
/** A double holds every integer with this many digits. */
export const EXACT_DIGITS = 15;

/** Parses an optional sign and decimal digits. A magnitude of 10^40 or more is returned as 10^40. */
export function boundedInteger(text: string): Int {
  if (text.length <= EXACT_DIGITS) return Number(text) || 0;
  const digits = text.slice((/^[-+]?0*/.exec(text) as RegExpExecArray)[0].length);
  const magnitude = digits.length > DIGITS_MAX ? 10n ** BigInt(DIGITS_MAX) : BigInt(digits);
  return intOf(text.startsWith('-') ? -magnitude : magnitude);
}
