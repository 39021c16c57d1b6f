/** CONV(), which converts an integer from one base to another. */
import { overflow } from '@tessera/datum/eval-error';
import { addInts, asUnsigned, I64_MAX, I64_MIN, type Int, multiplyInts, U64_MAX } from '@tessera/datum/int';

/**
 * Returns NULL if a base is not between 2 and 36. If `from` is negative, the input is signed and is clamped to the
 * signed range. If `to` is negative, the output is signed.
 */
export function convertBase(text: string, from: number, to: number): string | null {
  const fromBase = Math.abs(from);
  const toBase = Math.abs(to);
  if (fromBase < 2 || fromBase > 36 || toBase < 2 || toBase > 36) return null;

  const trimmed = text.trim();
  const isNegative = trimmed.startsWith('-');
  const start = isNegative || trimmed.startsWith('+') ? 1 : 0;
  let end = start;
  let value: Int = 0;
  for (; end < trimmed.length && digitOf(trimmed.charCodeAt(end)) < fromBase; end++)
    if (typeof value === 'number' || value <= U64_MAX)
      value = addInts(multiplyInts(value, fromBase), digitOf(trimmed.charCodeAt(end)));
  if (end === start) return '0';
  if (typeof value === 'bigint' && value > U64_MAX)
    throw overflow('BIGINT UNSIGNED', `conv(${trimmed.slice(start, end)})`);
  if (from < 0) {
    const limit = isNegative ? -I64_MIN : I64_MAX;
    if (value > limit) value = limit;
  }
  if (isNegative && to > 0 && value <= I64_MAX) value = asUnsigned(multiplyInts(value, -1));
  const written = value.toString(toBase).toUpperCase();
  return isNegative && to < 0 ? `-${written}` : written;
}

/** Returns the value of a digit or a letter, and 36 for any other character. */
function digitOf(code: number): number {
  if (code >= 0x30 && code <= 0x39) return code - 0x30;
  return ((code | 0x20) - 0x61) >>> 0 < 26 ? (code | 0x20) - 0x61 + 10 : 36;
}
