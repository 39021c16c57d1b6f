/** CONV(), which converts an integer from one base to another. */
import { overflow } from '@tessera/datum/eval-error';

const I64_MAX = 2n ** 63n - 1n;
const U64_MAX = 2n ** 64n - 1n;

/**
 * Returns NULL if a base is not between 2 and 36. If `from` is negative, the input is signed and is clamped to the
 * signed range. If `to` is negative, the output is signed.
 */
export function convertBase(text: string, from: bigint, to: bigint): string | null {
  const fromBase = from < 0n ? -from : from;
  const toBase = to < 0n ? -to : to;
  if (fromBase < 2n || fromBase > 36n || toBase < 2n || toBase > 36n) return null;

  const trimmed = text.trim();
  const isNegative = trimmed.startsWith('-');
  const digits = digitsOf(/^[-+]/.test(trimmed) ? trimmed.slice(1) : trimmed, Number(fromBase));
  if (digits === '') return '0';
  let value = 0n;
  // A number with more than 64 significant digits overflows in every base.
  for (const digit of digits.replace(/^0+/, '').slice(0, 65))
    value = value * fromBase + BigInt(Number.parseInt(digit, 36));
  if (value > U64_MAX) throw overflow('BIGINT UNSIGNED', `conv(${digits})`);
  if (from < 0n) {
    const limit = isNegative ? I64_MAX + 1n : I64_MAX;
    if (value > limit) value = limit;
  }
  if (isNegative && to > 0n && value <= I64_MAX) value = BigInt.asUintN(64, -value);
  const written = value.toString(Number(toBase)).toUpperCase();
  return isNegative && to < 0n ? `-${written}` : written;
}

/** Returns the longest prefix that consists of digits of the base. */
function digitsOf(text: string, base: number): string {
  const end = text.search(new RegExp(`[^${'0123456789abcdefghijklmnopqrstuvwxyz'.slice(0, base)}]`, 'i'));
  return end === -1 ? text : text.slice(0, end);
}
