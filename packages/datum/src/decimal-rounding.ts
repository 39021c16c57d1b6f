/** Rounds decimals and shifts their decimal point. */
import {
  Decimal,
  DecimalResult,
  DIGITS_MAX,
  FRAC_DIGITS_MAX,
  WORD_BASE,
  WORD_DIGITS,
  WORDS,
  wordsOf,
} from './decimal.ts';
import { power } from './digits.ts';
import type { Loss, Lossy } from './lossy.ts';

/** Rounds half away from zero, toward zero, or away from zero. The last mode supports only rounding to an integer. */
type Rounding = 'half' | 'truncate' | 'up';

const FIRST_DIGIT = WORD_BASE / 10;

/** Rounds to `digits` fractional digits. A negative count rounds to a multiple of a power of ten. */
export function roundDecimal(
  value: Decimal,
  digits: number,
  rounding: Rounding,
  out: DecimalResult = new DecimalResult(),
): DecimalResult {
  const { isNegative, intWords, fracWords, fracDigits } = value;
  let frac = Math.min(digits, FRAC_DIGITS_MAX);
  let keptWords = frac > 0 ? wordsOf(frac) : ((frac + 1) / WORD_DIGITS) | 0;
  let loss: Loss = 'none';
  if (intWords + keptWords > WORDS) {
    keptWords = WORDS - intWords;
    frac = keptWords * WORD_DIGITS;
    loss = 'truncated';
  } else if (value.intDigits + frac < 0) return out.set(Decimal.zero, loss);
  let intDigits = intWords * WORD_DIGITS;
  const { words } = out.value.copy(value);
  for (let i = fracWords; i < keptWords; i++) words[intWords + i] = 0;
  if (frac >= fracDigits) return out.finish(isNegative, intDigits, frac, frac, loss);

  // Truncate after the word `last`, and increment that word if the remainder rounds up.
  let last = intWords + keptWords - 1;
  const dropped = keptWords * WORD_DIGITS - frac;
  if (dropped !== 0) {
    const unit = power(dropped - 1);
    const kept = ((words[last] as number) / unit) | 0;
    const digit = kept % 10;
    const isUp = rounding === 'half' ? digit >= 5 : rounding === 'up' && digit > 0;
    words[last] = unit * (kept - digit + (isUp ? 10 : 0));
  } else if (!roundsUp(words, last + 1, intWords + fracWords, rounding)) {
    if (last < 0) return out.set(Decimal.zero, 'none');
  } else if (last >= 0) words[last] = (words[last] as number) + 1;
  else words[++last] = WORD_BASE;
  if (keptWords < fracWords) out.value.clearWords(last + 1);

  // Propagate the carry of a word that overflowed, and prepend a word if necessary.
  let at = last;
  while (at >= 0 && (words[at] as number) >= WORD_BASE) {
    words[at] = (words[at] as number) - WORD_BASE;
    if (--at >= 0) words[at] = (words[at] as number) + 1;
  }
  if (at < 0) {
    let moved = intWords + Math.max(0, keptWords);
    if (intWords + keptWords >= WORDS) {
      frac = (keptWords - 1) * WORD_DIGITS;
      moved--;
      loss = 'truncated';
    }
    if (intDigits === DIGITS_MAX) loss = 'overflow';
    else intDigits++;
    words.copyWithin(1, 0, Math.min(moved, WORDS - 1))[0] = 1;
  }
  const shown = Math.max(0, frac);
  for (let i = 0; i <= last; i++) if (words[i] !== 0) return out.finish(isNegative, intDigits, shown, shown, loss);
  return out.set(Decimal.zero, 'none').finish(false, 1, shown, shown, 'none');
}

function roundsUp(words: Int32Array, first: number, end: number, rounding: Rounding): boolean {
  if (rounding === 'half') return (words[first] as number) >= 5 * FIRST_DIGIT;
  for (let i = first; rounding === 'up' && i < end; i++) if (words[i] !== 0) return true;
  return false;
}

/** Multiplies by 10^shift by moving the decimal point. */
export function shiftDecimal(value: Decimal, shift: number): Lossy<Decimal> {
  if (shift === 0) return { value, loss: 'none' };
  if (value.isZero) return { value: Decimal.zero, loss: 'none' };
  const limit = 2 * DIGITS_MAX;
  if (shift > limit) return { value, loss: 'overflow' };
  if (shift < -limit) return { value: Decimal.zero, loss: 'truncated' };

  // Find the significant digits, and how many of them precede the new decimal point.
  const all = value.words
    .subarray(0, value.intWords + value.fracWords)
    .reduce((text, word) => text + String(word).padStart(WORD_DIGITS, '0'), '');
  const first = all.search(/[1-9]/);
  const digits = all.slice(first).replace(/0+$/, '');
  const point = value.intWords * WORD_DIGITS + shift - first;
  const int = Math.max(0, point);
  const frac = Math.max(0, digits.length - point);
  const lack = wordsOf(int) + wordsOf(frac) - WORDS;
  if (lack <= 0) return { value: placed(value.isNegative, digits, point, frac), loss: 'none' };
  if (wordsOf(frac) < lack) return { value, loss: 'overflow' };
  const fits = (wordsOf(frac) - lack) * WORD_DIGITS;
  const kept = point + fits;
  if (kept <= 0) return { value: Decimal.zero, loss: 'truncated' };
  const isUp = (digits[kept] ?? '0') >= '5';
  const rounded = (BigInt(digits.slice(0, kept)) + (isUp ? 1n : 0n)).toString();
  return { value: placed(value.isNegative, rounded, rounded.length - fits, fits), loss: 'truncated' };
}

/** Builds a number from its digits, of which `point` precede the point. A negative `point` adds leading zeros. */
function placed(isNegative: boolean, digits: string, point: number, frac: number): Decimal {
  const int = Math.max(0, point);
  const front = wordsOf(int) * WORD_DIGITS - point;
  const text = ('0'.repeat(front) + digits).padEnd(DIGITS_MAX, '0');
  const value = new Decimal().setLayout(isNegative, int, frac, frac);
  for (let i = 0; i < WORDS; i++) value.words[i] = Number(text.slice(i * WORD_DIGITS, (i + 1) * WORD_DIGITS));
  return value;
}
