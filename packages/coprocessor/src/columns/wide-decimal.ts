/**
 * Compares and sums decimals in the words of their vectors. The values of a column have one scale and usually one
 * sign, so their words line up. Each function declines other values, which `datum` then handles.
 */
import { WORD_BASE, WORDS, wordsOf } from '@tessera/datum/decimal';
import { intDigitsOf, layoutOf, scaleOf } from './scaled-decimal.ts';
import { type Vector, WIDE } from './vector.ts';

/** The bits of a layout other than its integer digits. */
const ALIKE_MASK = ~layoutOf(0, 0, 0xff);

/** Whether two rows are wide and have the same sign and scale. */
function areAlike(a: Vector, i: number, b: Vector, j: number): boolean {
  const difference = (a.extras[i] as number) ^ (b.extras[j] as number);
  return a.states[i] === WIDE && b.states[j] === WIDE && (difference & ALIKE_MASK) === 0;
}

/** Returns a negative number if `a[i]` is less than `b[j]`, or undefined. */
// HOT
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
