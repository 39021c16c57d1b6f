/** Rounds decimals and shifts their decimal point. */
import {
  Decimal,
  type DecimalResult,
  DIGITS_MAX,
  FRAC_DIGITS_MAX,
  power,
  WORD_BASE,
  WORD_DIGITS,
  WORDS,
  wordsOf,
} from './decimal.ts';
import type { Loss } from './lossy.ts';

/** Rounds half away from zero, toward zero, or away from zero. The last mode supports only rounding to an integer. */
type Rounding = 'half' | 'truncate' | 'up';

const FIRST_DIGIT = WORD_BASE / 10;

/** Rounds to `digits` fractional digits. A negative count rounds to a multiple of a power of ten. */
export function roundDecimal(value: Decimal, digits: number, rounding: Rounding): DecimalResult {
  const { intWords, fracWords } = value;
  let frac = Math.min(digits, FRAC_DIGITS_MAX);
  let wantedFracWords = frac > 0 ? wordsOf(frac) : Math.trunc((frac + 1) / WORD_DIGITS);
  let loss: Loss = 'none';
  if (intWords + wantedFracWords > WORDS) {
    wantedFracWords = WORDS - intWords;
    frac = wantedFracWords * WORD_DIGITS;
    loss = 'truncated';
  } else if (value.intDigits + frac < 0) {
    return { value: Decimal.zero, loss };
  }
  const intDigits = intWords * WORD_DIGITS;
  const words = value.words.slice();
  if (wantedFracWords > fracWords) words.fill(0, intWords + fracWords, intWords + wantedFracWords);
  if (frac >= value.fracDigits) return { value: new Decimal(value.isNegative, intDigits, frac, frac, words), loss };

  // Truncate after the word `last`, and increment that word if the remainder rounds up.
  let last = intWords + wantedFracWords - 1;
  const dropped = wantedFracWords * WORD_DIGITS - frac;
  if (dropped === 0) {
    if (roundsUp(words, last + 1, intWords + fracWords, rounding)) {
      if (last >= 0) words[last] = (words[last] as number) + 1;
      else words[++last] = WORD_BASE;
    } else if (last < 0) {
      return { value: Decimal.zero, loss: 'none' };
    }
  } else {
    const unit = power(dropped - 1);
    const kept = Math.trunc((words[last] as number) / unit);
    const digit = kept % 10;
    const isUp = rounding === 'half' ? digit >= 5 : rounding === 'up' && digit > 0;
    words[last] = unit * (kept - digit + (isUp ? 10 : 0));
  }
  if (wantedFracWords < fracWords) words.fill(0, last + 1);
  return carried(words, last, { isNegative: value.isNegative, intWords, fracWords: wantedFracWords, frac, loss });
}

function roundsUp(words: Uint32Array, first: number, end: number, rounding: Rounding): boolean {
  if (rounding === 'half') return (words[first] as number) >= 5 * FIRST_DIGIT;
  return rounding === 'up' && words.subarray(first, end).some((word) => word !== 0);
}

interface Rounded {
  readonly isNegative: boolean;
  readonly intWords: number;
  readonly fracWords: number;
  readonly frac: number;
  readonly loss: Loss;
}

/** Propagates the carry of a word that overflowed, and prepends a word if necessary. */
function carried(words: Uint32Array, last: number, rounded: Rounded): DecimalResult {
  const { isNegative, intWords, fracWords } = rounded;
  let { frac, loss } = rounded;
  let intDigits = intWords * WORD_DIGITS;
  let at = last;
  while (at >= 0 && (words[at] as number) >= WORD_BASE) {
    words[at] = (words[at] as number) - WORD_BASE;
    if (--at >= 0) words[at] = (words[at] as number) + 1;
  }
  if (at < 0) {
    let kept = intWords + Math.max(0, fracWords);
    if (intWords + fracWords >= WORDS) {
      frac = (fracWords - 1) * WORD_DIGITS;
      kept--;
      loss = 'truncated';
    }
    if (intDigits === DIGITS_MAX) loss = 'overflow';
    else intDigits++;
    words.copyWithin(1, 0, Math.min(kept, WORDS - 1));
    words[0] = 1;
  }
  const shown = Math.max(0, frac);
  let first = 0;
  while (first <= last && words[first] === 0) first++;
  if (first > last) {
    return { value: new Decimal(false, 1, shown, shown, new Uint32Array(WORDS)), loss: 'none' };
  }
  return { value: new Decimal(isNegative, intDigits, shown, shown, words), loss };
}

/** Multiplies by 10^shift by moving the decimal point. */
export function shiftDecimal(value: Decimal, shift: number): DecimalResult {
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
  const words = new Uint32Array(WORDS);
  for (let i = 0; i < WORDS; i++) words[i] = Number(text.slice(i * WORD_DIGITS, (i + 1) * WORD_DIGITS));
  return new Decimal(isNegative, int, frac, frac, words);
}
