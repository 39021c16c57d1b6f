/**
 * Addition, subtraction, multiplication, division and remainder of decimals. As in MySQL, the operands determine how
 * many words the result has on each side of the point. If nine words are not enough, the last ones are truncated.
 *
 * Products are exact, as in MySQL and TiDB. If both factors have several words, TiKV can leave a tenth digit in a
 * word and then lose it.
 */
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

const BASE = BigInt(WORD_BASE);
/** The maximum number of fractional digits in a product. */
const PRODUCT_FRAC_DIGITS_MAX = 31;

interface Room {
  readonly int: number;
  readonly frac: number;
  readonly loss: Loss;
}

function roomFor(int: number, frac: number): Room {
  if (int + frac <= WORDS) return { int, frac, loss: 'none' };
  if (int > WORDS) return { int: WORDS, frac: 0, loss: 'overflow' };
  return { int, frac: WORDS - int, loss: 'truncated' };
}

/** Returns the largest number with `precision` digits, of which `frac` are fractional. */
export function largestDecimal(precision: number, frac: number, isNegative = false): Decimal {
  const words = new Uint32Array(WORDS);
  let index = 0;
  for (let left = precision - frac; left > 0; ) {
    const digits = left % WORD_DIGITS || WORD_DIGITS;
    words[index++] = power(digits) - 1;
    left -= digits;
  }
  for (let left = frac; left > 0; left -= WORD_DIGITS) {
    words[index++] = WORD_BASE - power(WORD_DIGITS - Math.min(left, WORD_DIGITS));
  }
  return new Decimal(isNegative, precision - frac, frac, frac, words);
}

export function addDecimals(a: Decimal, b: Decimal): DecimalResult {
  const sum = a.isNegative === b.isNegative ? addMagnitudes(a, b) : subtractMagnitudes(a, b);
  return { value: sum.value.withShownFracDigits(Math.max(a.shownFracDigits, b.shownFracDigits)), loss: sum.loss };
}

export function subtractDecimals(a: Decimal, b: Decimal): DecimalResult {
  const difference = a.isNegative === b.isNegative ? subtractMagnitudes(a, b) : addMagnitudes(a, b);
  const shown = Math.max(a.shownFracDigits, b.shownFracDigits);
  return { value: difference.value.withShownFracDigits(shown), loss: difference.loss };
}

/** The result has the sign of `a`. */
function addMagnitudes(a: Decimal, b: Decimal): DecimalResult {
  const intMax = Math.max(a.intWords, b.intWords);
  // A carry may need one more word.
  const isFull = a.wordAt(-intMax) + b.wordAt(-intMax) >= WORD_BASE - 1;
  const { int, frac, loss } = roomFor(isFull ? intMax + 1 : intMax, Math.max(a.fracWords, b.fracWords));
  if (loss === 'overflow') return { value: largestDecimal(DIGITS_MAX, 0), loss };
  const words = new Uint32Array(WORDS);
  let carry = 0;
  for (let i = int + frac - 1; i >= 0; i--) {
    const sum = a.wordAt(i - int) + b.wordAt(i - int) + carry;
    carry = sum >= WORD_BASE ? 1 : 0;
    words[i] = sum - carry * WORD_BASE;
  }
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  return { value: new Decimal(a.isNegative, int * WORD_DIGITS, fracDigits, fracDigits, words), loss };
}

/** Subtracts the magnitudes. The result has the sign of `a`, or the opposite sign if `b` is larger. */
function subtractMagnitudes(a: Decimal, b: Decimal): DecimalResult {
  const order = a.compareMagnitude(b);
  if (order === 0) return { value: Decimal.zero, loss: 'none' };
  const [larger, smaller] = order > 0 ? [a, b] : [b, a];
  const { int, frac, loss } = roomFor(wordsOf(larger.intDigitsNeeded), Math.max(a.fracWords, b.fracWords));
  const words = new Uint32Array(WORDS);
  let borrow = 0;
  for (let i = int + frac - 1; i >= 0; i--) {
    const difference = larger.wordAt(i - int) - smaller.wordAt(i - int) - borrow;
    borrow = difference < 0 ? 1 : 0;
    words[i] = difference + borrow * WORD_BASE;
  }
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  const isNegative = order > 0 ? a.isNegative : !a.isNegative;
  return { value: new Decimal(isNegative, int * WORD_DIGITS, fracDigits, fracDigits, words), loss };
}

export function multiplyDecimals(a: Decimal, b: Decimal): DecimalResult {
  const { int, frac, loss } = roomFor(wordsOf(a.intDigits + b.intDigits), a.fracWords + b.fracWords);
  const isNegative = a.isNegative !== b.isNegative;
  const shown = Math.min(a.shownFracDigits + b.shownFracDigits, FRAC_DIGITS_MAX);
  const fracDigits = Math.min(
    a.fracDigits + b.fracDigits,
    PRODUCT_FRAC_DIGITS_MAX,
    loss === 'none' ? DIGITS_MAX : frac * WORD_DIGITS,
  );
  const words = new Uint32Array(WORDS);
  const overflowed = (): DecimalResult => ({
    value: new Decimal(isNegative, int * WORD_DIGITS, fracDigits, shown, words),
    loss: 'overflow',
  });
  if (loss === 'overflow') return overflowed();

  // Words that do not fit into the result are dropped from the operands, starting with the longer operand.
  const excess = a.fracWords + b.fracWords - frac;
  const half = Math.trunc(excess / 2);
  const isLonger = a.fracWords > b.fracWords;
  const aEnd = a.intWords + a.fracWords - (isLonger ? excess - half : half);
  const bEnd = b.intWords + b.fracWords - (isLonger ? half : excess - half);
  for (let i = aEnd - 1, start = int + frac - 1; i >= 0; i--, start--) {
    let carry = 0;
    let to = start;
    for (let j = bEnd - 1; j >= 0 || carry > 0; j--, to--) {
      if (to < 0) return overflowed();
      carry = addProduct(words, to, a.words[i] as number, j >= 0 ? (b.words[j] as number) : 0, carry);
    }
  }
  if (isNegative && words.every((word) => word === 0)) return { value: Decimal.zero, loss };

  let zeros = 0;
  while (words[zeros] === 0 && int - zeros > 1) zeros++;
  // The words after the moved ones keep their values.
  words.copyWithin(0, zeros, int + wordsOf(fracDigits));
  return { value: new Decimal(isNegative, (int - zeros) * WORD_DIGITS, fracDigits, shown, words), loss };
}

/**
 * Adds x * y + carry to a word and returns the next carry. The product of two words has up to 18 digits, which is not
 * exact in a double. Splitting `x` at 10^5 keeps every intermediate result below 2^53.
 */
function addProduct(words: Uint32Array, at: number, x: number, y: number, carry: number): number {
  const upper = Math.trunc(x / 100_000) * y;
  const over = Math.trunc(upper / 10_000);
  const rest = (upper - over * 10_000) * 100_000 + (x % 100_000) * y + (words[at] as number) + carry;
  const restOver = Math.trunc(rest / WORD_BASE);
  words[at] = rest - restOver * WORD_BASE;
  return over + restOver;
}

/** Returns all words as one integer. */
function integerOf({ words, intWords, fracWords }: Decimal): bigint {
  let value = 0n;
  for (let i = 0; i < intWords + fracWords; i++) value = value * BASE + BigInt(words[i] as number);
  return value;
}

/** Splits an integer into its lowest `count` words. */
function wordsOfInteger(value: bigint, count: number): Uint32Array {
  const words = new Uint32Array(WORDS);
  for (let i = count - 1, rest = value; i >= 0 && rest > 0n; i--, rest /= BASE) words[i] = Number(rest % BASE);
  return words;
}

/** Returns the position, value and digit count of the first nonzero word. The number must not be zero. */
function leading(value: Decimal): { readonly place: number; readonly word: number; readonly digits: number } {
  let place = -value.intWords;
  while (value.wordAt(place) === 0) place++;
  const word = value.wordAt(place);
  return { place, word, digits: String(word).length };
}

/** Returns the number of integer words in the quotient. A negative result counts zero words after the point. */
function quotientWords(a: Decimal, b: Decimal): number {
  const [first, second] = [leading(a), leading(b)];
  return second.place - first.place + (first.word >= second.word ? 1 : 0);
}

/** Returns undefined if `b` is 0. The result has `increment` more fractional digits than `a`. */
export function divideDecimals(a: Decimal, b: Decimal, increment: number): DecimalResult | undefined {
  if (b.isZero) return undefined;
  const shown = Math.min(a.shownFracDigits + increment, FRAC_DIGITS_MAX);
  if (a.isZero) return { value: new Decimal(false, 0, shown, shown, new Uint32Array(WORDS)), loss: 'none' };
  const wordFrac = (a.fracWords + b.fracWords) * WORD_DIGITS;
  const added = Math.max(0, increment - (wordFrac - a.fracDigits - b.fracDigits));
  const wantedInt = Math.max(0, quotientWords(a, b));
  const { int, frac, loss } = roomFor(wantedInt, wordsOf(wordFrac + added));
  const shift = int + frac - wantedInt + b.fracWords - a.fracWords;
  const dividend = integerOf(a) * BASE ** BigInt(Math.max(0, shift));
  const words = wordsOfInteger(dividend / (integerOf(b) * BASE ** BigInt(Math.max(0, -shift))), int + frac);
  const isNegative = a.isNegative !== b.isNegative && words.some((word) => word !== 0);
  return { value: new Decimal(isNegative, int * WORD_DIGITS, frac * WORD_DIGITS, shown, words), loss };
}

/** Returns undefined if `b` is 0. The result has the sign of `a`. */
export function remainderOfDecimals(a: Decimal, b: Decimal): DecimalResult | undefined {
  if (b.isZero) return undefined;
  const shown = Math.max(a.shownFracDigits, b.shownFracDigits);
  if (a.isZero) return { value: new Decimal(false, 0, shown, shown, new Uint32Array(WORDS)), loss: 'none' };
  const fracWords = Math.max(a.fracWords, b.fracWords);
  const scaled = (value: Decimal): bigint => integerOf(value) * BASE ** BigInt(fracWords - value.fracWords);
  const rest = scaled(a) % scaled(b);

  // Long division leaves the remainder at the word of `a` where it stops, or one word later if that word became 0.
  const [first, second] = [leading(a), leading(b)];
  let place = first.place + Math.max(0, quotientWords(a, b)) + (first.word < second.word ? 1 : 0);
  if (rest >= BASE ** BigInt(Math.max(0, fracWords - place))) place--;
  const wantedInt = Math.max(0, -place);
  const { int, frac, loss } = roomFor(wantedInt, fracWords);
  if (int + frac === 0) return { value: Decimal.zero.withShownFracDigits(shown), loss: 'none' };
  const words = wordsOfInteger(rest / BASE ** BigInt(fracWords - frac), int + frac);
  const fracDigits = Math.min(Math.max(a.fracDigits, b.fracDigits), frac * WORD_DIGITS);
  const intDigits = Math.min(int * WORD_DIGITS, b.intDigits);
  return { value: new Decimal(a.isNegative && rest !== 0n, intDigits, fracDigits, shown, words), loss };
}
