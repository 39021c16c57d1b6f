/**
 * Decodes, compares and sums decimals in the words of their vectors. The values of a column have one scale and usually one
 * sign, so their words line up. Each function declines other values, which `datum` then handles.
 */
import { SIGN_BIT } from '@tessera/datum/byte-source';
import { groupAt, storedBytes, WORD_BASE, WORD_DIGITS, WORDS, wordsOf } from '@tessera/datum/decimal';
import { power } from '@tessera/datum/digits';
import { INEXACT_DIGITS, intDigitsOf, layoutOf, scaleOf } from './scaled-decimal.ts';
import { type Vector, WIDE } from './vector.ts';

/** The bits of a layout other than its integer digits. */
const ALIKE_MASK = ~layoutOf(0, 0, 0xff);

/** Like `Decimal.read`, for a valid number that is too large to be scaled. */
// HOT
export function decodeWide(out: Vector, row: number, bytes: Uint8Array, start: number, end: number): boolean {
  const scale = bytes[start + 1] as number;
  let intDigits = (bytes[start] as number) - scale;
  const size = 2 + storedBytes(Math.max(0, intDigits)) + storedBytes(scale);
  if (intDigits <= 0 || start + size > end || wordsOf(intDigits) + wordsOf(scale) > WORDS) return false;
  const words = out.reserveWords();
  const sign = ((bytes[start + 2] as number) >> 7) - 1;
  const first = WORDS * row;
  let to = first;
  let at = start + 2;
  for (let left = intDigits, digits = left % WORD_DIGITS || WORD_DIGITS; left > 0; digits = WORD_DIGITS) {
    const word = groupAt(bytes, at, storedBytes(digits), at === start + 2 ? sign ^ SIGN_BIT : sign);
    if (word < 0 || word >= power(digits)) return false;
    if (to === first && word === 0) intDigits -= digits;
    else words[to++] = word;
    at += storedBytes(digits);
    left -= digits;
  }
  if (to === first || WORD_DIGITS * (to - first - 1) + scale < INEXACT_DIGITS) return false;
  for (let left = scale; left > 0; left -= WORD_DIGITS) {
    const digits = Math.min(left, WORD_DIGITS);
    const word = groupAt(bytes, at, storedBytes(digits), sign);
    if (word < 0 || word >= power(digits)) return false;
    words[to++] = word * power(WORD_DIGITS - digits);
    at += 4;
  }
  while (to < first + WORDS) words[to++] = 0;
  return out.setWide(row, false, sign !== 0, layoutOf(scale, scale, intDigits));
}

/** Whether two rows are wide and have the same sign and scale. */
function areAlike(a: Vector, i: number, b: Vector, j: number): boolean {
  const difference = (a.extras[i] as number) ^ (b.extras[j] as number);
  return a.states[i] === WIDE && b.states[j] === WIDE && (difference & ALIKE_MASK) === 0;
}

/** Returns a negative number if `a[i]` is less than `b[j]`, or undefined. */
export function compareWide(a: Vector, i: number, b: Vector, j: number): number | undefined {
  if (!areAlike(a, i, b, j)) return undefined;
  const layout = a.extras[i] as number;
  const intWords = wordsOf(intDigitsOf(layout));
  if (intWords !== wordsOf(intDigitsOf(b.extras[j] as number))) return undefined;
  for (let k = 0, count = intWords + wordsOf(scaleOf(layout)); k < count; k++) {
    const difference = (a.words[WORDS * i + k] as number) - (b.words[WORDS * j + k] as number);
    if (difference !== 0) return (a.numbers[i] as number) + (b.numbers[j] as number) < 0 ? -difference : difference;
  }
  return 0;
}

/** Adds `b[j]` to `sums[i]`, if `addDecimals` would keep the layout of the sum. The sum must be a result of that function. */
export function accumulateWide(sums: Vector, i: number, b: Vector, j: number): boolean {
  if (!areAlike(sums, i, b, j) || sums.numbers[i] === 0) return false;
  const layout = sums.extras[i] as number;
  const intWords = wordsOf(intDigitsOf(layout));
  const extraWords = intWords - wordsOf(intDigitsOf(b.extras[j] as number));
  const { words } = sums;
  const added = b.words;
  const first = WORDS * i;
  const top = (words[first] as number) + (extraWords === 0 ? (added[WORDS * j] as number) : 0);
  if (extraWords < 0 || top >= WORD_BASE - 1) return false;
  for (let k = intWords + wordsOf(scaleOf(layout)) - 1, carry = 0; k >= 0; k--) {
    const word = k < extraWords ? 0 : (added[WORDS * j + k - extraWords] as number);
    const sum = (words[first + k] as number) + word + carry;
    carry = Number(sum >= WORD_BASE);
    words[first + k] = sum - carry * WORD_BASE;
  }
  return true;
}
