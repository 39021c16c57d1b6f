/**
 * Addition, subtraction, multiplication, division and remainder of decimals. As in MySQL, the operands determine how
 * many words the result has on each side of the point. If nine words are not enough, the last ones are truncated.
 *
 * Products are exact, as in MySQL and TiDB. If both factors have several words, TiKV can leave a tenth digit in a
 * word and then lose it.
 *
 * `out` must not hold an operand.
 */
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
import type { Loss } from './lossy.ts';

/** The maximum number of fractional digits in a product. */
const PRODUCT_FRAC_DIGITS_MAX = 31;

/** Given the words that a result wants on each side of the point, these return what nine words can provide. */
const intRoom = (int: number): number => Math.min(int, WORDS);
const fracRoom = (int: number, frac: number): number => Math.min(frac, WORDS - intRoom(int));
const lossOf = (int: number, frac: number): Loss =>
  int + frac <= WORDS ? 'none' : int > WORDS ? 'overflow' : 'truncated';

/** Returns the largest number with `precision` digits, of which `frac` are fractional. */
export function largestDecimal(precision: number, frac: number, isNegative = false): Decimal {
  const largest = new Decimal().setLayout(isNegative, precision - frac, frac, frac);
  const { words } = largest;
  let index = 0;
  for (let left = precision - frac; left > 0;) {
    const digits = left % WORD_DIGITS || WORD_DIGITS;
    words[index++] = power(digits) - 1;
    left -= digits;
  }
  for (let left = frac; left > 0; left -= WORD_DIGITS) {
    words[index++] = WORD_BASE - power(WORD_DIGITS - Math.min(left, WORD_DIGITS));
  }
  return largest;
}

export function addDecimals(a: Decimal, b: Decimal, out: DecimalResult = new DecimalResult()): DecimalResult {
  return a.isNegative === b.isNegative ? addMagnitudes(a, b, out) : subtractMagnitudes(a, b, out);
}

export function subtractDecimals(a: Decimal, b: Decimal, out: DecimalResult = new DecimalResult()): DecimalResult {
  return a.isNegative === b.isNegative ? subtractMagnitudes(a, b, out) : addMagnitudes(a, b, out);
}

/** The result has the sign of `a`. */
function addMagnitudes(a: Decimal, b: Decimal, out: DecimalResult): DecimalResult {
  const shown = Math.max(a.shownFracDigits, b.shownFracDigits);
  const intMax = Math.max(a.intWords, b.intWords);
  // A carry may need one more word.
  const int = a.wordAt(-intMax) + b.wordAt(-intMax) >= WORD_BASE - 1 ? intMax + 1 : intMax;
  if (int > WORDS)
    return out.set(largestDecimal(DIGITS_MAX, 0), 'overflow').finish(false, DIGITS_MAX, 0, shown, 'overflow');
  const wantedFrac = Math.max(a.fracWords, b.fracWords);
  const frac = fracRoom(int, wantedFrac);
  const words = out.value.clearWords(int + frac);
  for (let i = int + frac - 1, carry = 0; i >= 0; i--) {
    const sum = a.wordAt(i - int) + b.wordAt(i - int) + carry;
    carry = Number(sum >= WORD_BASE);
    words[i] = sum - carry * WORD_BASE;
  }
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  return out.finish(a.isNegative, int * WORD_DIGITS, fracDigits, shown, lossOf(int, wantedFrac));
}

/** Subtracts the magnitudes. The result has the sign of `a`, or the opposite sign if `b` is larger. */
function subtractMagnitudes(a: Decimal, b: Decimal, out: DecimalResult): DecimalResult {
  const shown = Math.max(a.shownFracDigits, b.shownFracDigits);
  const words = out.value.clearWords();
  const order = a.compareMagnitude(b);
  if (order === 0) return out.finish(false, 1, 0, shown, 'none');
  const larger = order > 0 ? a : b;
  const smaller = order > 0 ? b : a;
  const int = Math.max(0, -leadingPlace(larger));
  const wantedFrac = Math.max(a.fracWords, b.fracWords);
  const frac = fracRoom(int, wantedFrac);
  for (let i = int + frac - 1, borrow = 0; i >= 0; i--) {
    const difference = larger.wordAt(i - int) - smaller.wordAt(i - int) - borrow;
    borrow = Number(difference < 0);
    words[i] = difference + borrow * WORD_BASE;
  }
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  return out.finish(a.isNegative === order > 0, int * WORD_DIGITS, fracDigits, shown, lossOf(int, wantedFrac));
}

export function multiplyDecimals(a: Decimal, b: Decimal, out: DecimalResult = new DecimalResult()): DecimalResult {
  const wantedInt = wordsOf(a.intDigits + b.intDigits);
  const int = intRoom(wantedInt);
  const frac = fracRoom(wantedInt, a.fracWords + b.fracWords);
  const loss = lossOf(wantedInt, a.fracWords + b.fracWords);
  const isNegative = a.isNegative !== b.isNegative;
  const shown = Math.min(a.shownFracDigits + b.shownFracDigits, FRAC_DIGITS_MAX);
  const fracDigits = Math.min(a.fracDigits + b.fracDigits, PRODUCT_FRAC_DIGITS_MAX, frac * WORD_DIGITS);
  const words = out.value.clearWords();
  if (loss === 'overflow') return out.finish(isNegative, int * WORD_DIGITS, fracDigits, shown, loss);

  // Words that do not fit into the result are dropped from the operands, starting with the longer operand.
  const excess = a.fracWords + b.fracWords - frac;
  const half = excess >> 1;
  const isLonger = a.fracWords > b.fracWords;
  const aEnd = a.intWords + a.fracWords - (isLonger ? excess - half : half);
  const bEnd = b.intWords + b.fracWords - (isLonger ? half : excess - half);
  let all = 0;
  for (let i = aEnd - 1, start = int + frac - 1; i >= 0; i--, start--) {
    for (let j = bEnd - 1, to = start, carry = 0; j >= 0 || carry > 0; j--, to--) {
      if (to < 0) return out.finish(isNegative, int * WORD_DIGITS, fracDigits, shown, 'overflow');
      carry = addProduct(words, to, a.words[i] as number, j >= 0 ? (b.words[j] as number) : 0, carry);
      all |= words[to] as number;
    }
  }
  if (isNegative && all === 0) return out.finish(false, 1, 0, 0, loss);

  let zeros = 0;
  while (words[zeros] === 0 && int - zeros > 1) zeros++;
  // The words after the moved ones keep their values.
  for (let i = zeros; zeros > 0 && i < int + wordsOf(fracDigits); i++) words[i - zeros] = words[i] as number;
  return out.finish(isNegative, (int - zeros) * WORD_DIGITS, fracDigits, shown, loss);
}

/**
 * Adds x * y + carry to a word and returns the next carry. `y` and the carries may be negative. The product of two words
 * has up to 18 digits, which is not exact in a double. The carry is estimated in doubles and is off by at most 1, so
 * the lowest 32 bits of the product are enough to find the word and to correct the carry.
 */
function addProduct(words: Int32Array, at: number, x: number, y: number, carry: number): number {
  const added = (words[at] as number) + carry;
  const over = Math.floor((x * y + added) * (1 / WORD_BASE)) | 0;
  const word = (Math.imul(x, y) + added - Math.imul(over, WORD_BASE)) | 0;
  const correction = word < 0 ? -1 : word >= WORD_BASE ? 1 : 0;
  words[at] = word - correction * WORD_BASE;
  return over + correction;
}

/** Returns the position of the first nonzero word, as in `wordAt`. The number must not be zero. */
function leadingPlace({ words, intWords }: Decimal): number {
  let first = 0;
  while (words[first] === 0) first++;
  return first - intWords;
}

/** The integers of a long division, most significant word first. Each has at most 27 words, and zeros around them. */
const [DIVISOR, REST, QUOTIENT] = [0, 0, 0].map(() => new Int32Array(4 * WORDS)) as [
  Int32Array,
  Int32Array,
  Int32Array,
];

/** Writes the significant words and `shift` zeros from index `at` on, and returns their end. Two more zeros follow. */
function loadInteger(value: Decimal, shift: number, target: Int32Array, at: number): number {
  let end = at;
  for (let place = leadingPlace(value); place < value.fracWords + shift + 2; place++)
    target[end++] = value.wordAt(place);
  return end - 2;
}

/**
 * Divides the words of two nonzero numbers as integers, after appending zero words to them (Knuth's algorithm D). Returns
 * the number of words in {@link QUOTIENT} and in {@link REST}.
 */
function divideWords(a: Decimal, aShift: number, b: Decimal, bShift: number): number {
  const size = loadInteger(b, bShift, DIVISOR, 0);
  const count = loadInteger(a, aShift, REST, 1);
  REST[0] = 0;
  const top = (DIVISOR[0] as number) + ((DIVISOR[1] as number) + (DIVISOR[2] as number) / WORD_BASE) / WORD_BASE;
  for (let i = 0; i < size; i++) QUOTIENT[i] = 0;
  for (let j = 0; j + size < count; j++) {
    const upper = (REST[j] as number) * WORD_BASE + (REST[j + 1] as number) + (REST[j + 2] as number) / WORD_BASE;
    // The margin exceeds all rounding errors, so the estimate is right or one too large.
    let word = Math.floor(upper / top + 1e-4) | 0;
    let carry = 0;
    for (let i = size; i > 0; i--) carry = addProduct(REST, j + i, DIVISOR[i - 1] as number, 0 - word, carry);
    if ((REST[j] as number) + carry < 0) {
      word--;
      carry = 0;
      for (let i = size; i > 0; i--) carry = addProduct(REST, j + i, DIVISOR[i - 1] as number, 1, carry);
    }
    REST[j] = 0;
    QUOTIENT[j + size] = word;
  }
  return count;
}

/** Copies the `count` words before index `end` to a result. Returns whether any of them is not zero. */
function takeWords(from: Int32Array, end: number, count: number, out: DecimalResult): boolean {
  const words = out.value.clearWords();
  let all = 0;
  for (let i = Math.max(0, count - end); i < count; i++) all |= words[i] = from[end - count + i] as number;
  return all !== 0;
}

const startsLower = (a: Decimal, b: Decimal): boolean => a.wordAt(leadingPlace(a)) < b.wordAt(leadingPlace(b));

/** Returns the number of integer words in the quotient. */
function quotientWords(a: Decimal, b: Decimal): number {
  return Math.max(0, leadingPlace(b) - leadingPlace(a) + (startsLower(a, b) ? 0 : 1));
}

/** Returns undefined if `b` is 0. The result has `increment` more fractional digits than `a`. */
export function divideDecimals(
  a: Decimal,
  b: Decimal,
  increment: number,
  out: DecimalResult = new DecimalResult(),
): DecimalResult | undefined {
  if (b.isZero) return undefined;
  const shown = Math.min(a.shownFracDigits + increment, FRAC_DIGITS_MAX);
  if (a.isZero) return out.set(Decimal.zero, 'none').finish(false, 0, shown, shown, 'none');
  const wordFrac = (a.fracWords + b.fracWords) * WORD_DIGITS;
  const wantedInt = quotientWords(a, b);
  const wantedFrac = wordsOf(wordFrac + Math.max(0, increment - (wordFrac - a.fracDigits - b.fracDigits)));
  const int = intRoom(wantedInt);
  const frac = fracRoom(wantedInt, wantedFrac);
  const shift = int + frac - wantedInt + b.fracWords - a.fracWords;
  const hasDigits = takeWords(QUOTIENT, divideWords(a, Math.max(0, shift), b, Math.max(0, -shift)), int + frac, out);
  const isNegative = a.isNegative !== b.isNegative && hasDigits;
  return out.finish(isNegative, int * WORD_DIGITS, frac * WORD_DIGITS, shown, lossOf(wantedInt, wantedFrac));
}

/** Returns undefined if `b` is 0. The result has the sign of `a`. */
export function remainderOfDecimals(
  a: Decimal,
  b: Decimal,
  out: DecimalResult = new DecimalResult(),
): DecimalResult | undefined {
  if (b.isZero) return undefined;
  const shown = Math.max(a.shownFracDigits, b.shownFracDigits);
  if (a.isZero) return out.set(Decimal.zero, 'none').finish(false, 0, shown, shown, 'none');
  const fracWords = Math.max(a.fracWords, b.fracWords);
  const count = divideWords(a, fracWords - a.fracWords, b, fracWords - b.fracWords);
  let restWords = count;
  while (restWords > 0 && REST[count - restWords] === 0) restWords--;

  // Long division leaves the remainder at the word of `a` where it stops, or one word later if that word became 0.
  let place = leadingPlace(a) + quotientWords(a, b) + (startsLower(a, b) ? 1 : 0);
  if (restWords > Math.max(0, fracWords - place)) place--;
  const wantedInt = Math.max(0, -place);
  const int = intRoom(wantedInt);
  const frac = fracRoom(wantedInt, fracWords);
  takeWords(REST, count - (fracWords - frac), int + frac, out);
  if (int + frac === 0) return out.finish(false, 1, 0, shown, 'none');
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  const intDigits = Math.min(int * WORD_DIGITS, b.intDigits);
  return out.finish(a.isNegative && restWords > 0, intDigits, fracDigits, shown, lossOf(wantedInt, fracWords));
}
