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
  const digits = digitsOf(/^[-+]/.test(trimmed) ? trimmed.slice(1) : trimmed, fromBase);
  if (digits === '') return '0';
  let value: Int = 0;
  // A number with more than 64 significant digits overflows in every base.
  for (const digit of digits.replace(/^0+/, '').slice(0, 65))
    value = addInts(multiplyInts(value, fromBase), Number.parseInt(digit, 36));
  if (value > U64_MAX) throw overflow('BIGINT UNSIGNED', `conv(${digits})`);
  if (from < 0) {
    const limit = isNegative ? -I64_MIN : I64_MAX;
    if (value > limit) value = limit;
  }
  if (isNegative && to > 0 && value <= I64_MAX) value = asUnsigned(multiplyInts(value, -1));
  const written = value.toString(toBase).toUpperCase();
  return isNegative && to < 0 ? `-${written}` : written;
}

const NOT_DIGITS: RegExp[] = [];

/** Returns the longest prefix that consists of digits of the base. */
function digitsOf(text: string, base: number): string {
  const end = text.search(
    (NOT_DIGITS[base] ??= new RegExp(`[^${'0123456789abcdefghijklmnopqrstuvwxyz'.slice(0, base)}]`, 'i')),
  );
  return end === -1 ? text : text.slice(0, end);
}
