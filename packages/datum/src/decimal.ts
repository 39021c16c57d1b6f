/**
 * Exact numbers of up to 81 digits, stored in words of nine digits as in MySQL. The chunk encoding contains these
 * words, so the position of the digits and the unused trailing words are both part of a result.
 *
 *   12345678901.5   words 12, 345678901, 500000000; 11 integer digits and 1 fractional digit
 *
 * See decimal-arithmetic.ts, decimal-rounding.ts and decimal-conversion.ts for the operations. They write to a last
 * argument `out`, which a caller can reuse so that nothing is allocated. Only its owner may change a decimal.
 */

import { ByteSink } from './byte-sink.ts';
import { type ByteSource, SIGN_BIT } from './byte-source.ts';
import { power } from './digits.ts';
import { invalidData } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import type { Loss, Lossy } from './lossy.ts';

export const DECIMAL_CHUNK_BYTES = 40;
export const WORDS = 9;
export const WORD_DIGITS = 9;
export const WORD_BASE = 1_000_000_000;
/** The maximum number of digits. */
export const DIGITS_MAX: number = WORDS * WORD_DIGITS;
/** The maximum number of fractional digits that a result displays. */
export const FRAC_DIGITS_MAX = 30;
/** The encoded size in bytes, indexed by the number of digits. */
const DIGIT_BYTES: readonly number[] = [0, 1, 1, 2, 2, 3, 3, 4, 4, 4];

/** Returns the number of words that hold the given number of digits. */
export function wordsOf(digits: number): number {
  return ((digits + WORD_DIGITS - 1) / WORD_DIGITS) | 0;
}

/** Returns the encoded size of the digits on one side of the point. */
export function storedBytes(digits: number): number {
  return ((digits / WORD_DIGITS) | 0) * 4 + (DIGIT_BYTES[digits % WORD_DIGITS] as number);
}

/** Returns the group of `size` encoded bytes at `at`. `mask` has the bits to invert, from the first byte on. */
export function groupAt(bytes: Uint8Array, at: number, size: number, mask: number): number {
  let word = (bytes[at] as number) << 24;
  if (size > 1) word |= (bytes[at + 1] as number) << 16;
  if (size > 2) word |= (bytes[at + 2] as number) << 8;
  if (size > 3) word |= bytes[at + 3] as number;
  return ((word ^ mask) >>> (32 - 8 * size)) | 0;
}

// HOT
export class Decimal {
  isNegative = false;
  /** The number of integer and fractional digits that the words provide for. */
  intDigits = 1;
  fracDigits = 0;
  /** The number of fractional digits that are displayed. */
  shownFracDigits = 0;
  /** Always nine words. The integer words come first. */
  readonly words: Int32Array = new Int32Array(WORDS);
  /** The number of words on each side of the decimal point. */
  intWords = 1;
  fracWords = 0;

  static readonly zero: Decimal = new Decimal();

  /** Sets everything except the words. */
  setLayout(isNegative: boolean, intDigits: number, fracDigits: number, shownFracDigits: number): this {
    this.isNegative = isNegative;
    // A count that was computed from a double would make V8 store the counts of all decimals as doubles.
    this.intDigits = intDigits | 0;
    this.fracDigits = fracDigits | 0;
    this.shownFracDigits = shownFracDigits | 0;
    this.intWords = wordsOf(intDigits);
    this.fracWords = wordsOf(fracDigits);
    return this;
  }

  /** Sets the words from index `from` on to 0, and returns all words. */
  clearWords(from = 0): Int32Array {
    const { words } = this;
    for (let i = from; i < WORDS; i++) words[i] = 0;
    return words;
  }

  copy(other: Decimal): this {
    for (let i = 0; i < WORDS; i++) this.words[i] = other.words[i] as number;
    return this.setLayout(other.isNegative, other.intDigits, other.fracDigits, other.shownFracDigits);
  }

  get isZero(): boolean {
    const { words } = this;
    for (let i = this.intWords + this.fracWords - 1; i >= 0; i--) if (words[i] !== 0) return false;
    return true;
  }

  /**
   * Returns the word at a position relative to the point. 0 is the first fractional word, and -1 the last integer word.
   */
  wordAt(place: number): number {
    const index = this.intWords + place;
    return index < 0 || place >= this.fracWords ? 0 : (this.words[index] as number);
  }

  /** The number of integer digits without leading zeros. */
  get intDigitsNeeded(): number {
    const { intWords, words } = this;
    let first = 0;
    while (first < intWords && words[first] === 0) first++;
    if (first === intWords) return 0;
    let digits = 1;
    while (digits < WORD_DIGITS && (words[first] as number) >= power(digits)) digits++;
    return digits + (intWords - first - 1) * WORD_DIGITS;
  }

  /** Returns a negative number if this value is less than `other`. */
  compare(other: Decimal): number {
    if (this.isNegative !== other.isNegative) return this.isNegative ? -1 : 1;
    const order = this.compareMagnitude(other);
    return this.isNegative ? 0 - order : order;
  }

  compareMagnitude(other: Decimal): number {
    const end = Math.max(this.fracWords, other.fracWords);
    for (let place = -Math.max(this.intWords, other.intWords); place < end; place++) {
      const difference = this.wordAt(place) - other.wordAt(place);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  /** Formats all fractional digits, including those that are not displayed. */
  writeText(out: ByteSink): ByteSink {
    const { intWords, fracWords, fracDigits, words } = this;
    if (this.isNegative) out.text('-');
    let i = 0;
    while (i < intWords - 1 && words[i] === 0) i++;
    out.digits(intWords === 0 ? 0 : (words[i++] as number));
    for (; i < intWords + fracWords; i++)
      (i === intWords ? out.text('.') : out).digits(words[i] as number, WORD_DIGITS);
    out.length -= fracWords * WORD_DIGITS - fracDigits;
    return out;
  }

  toString(): string {
    return this.writeText(new ByteSink()).toString();
  }

  /** Advances `source` past an encoded decimal. */
  static skip(source: ByteSource): void {
    const precision = source.u8();
    const frac = source.u8();
    if (precision < frac) throw invalidData(`invalid decimal, precision ${precision} < frac_cnt ${frac}`);
    source.skip(storedBytes(precision - frac) + storedBytes(frac));
  }

  /**
   * Reads the precision, the scale and the digits. All bits of a negative number are inverted, and then the first bit
   * of every number is flipped.
   */
  static read(source: ByteSource, out: Decimal = new Decimal()): Decimal {
    const { bytes } = source;
    let at = source.at + 2;
    Decimal.skip(source);
    const frac = bytes[at - 1] as number;
    let int = (bytes[at - 2] as number) - frac;
    const sign = at < source.at && (bytes[at] as number) < 0x80 ? -1 : 0;
    const words = out.clearWords();
    for (let left = int + frac, index = 0, mask = sign ^ SIGN_BIT; left > 0; mask = sign) {
      const isInt = left > frac;
      const digits = isInt ? (left - frac) % WORD_DIGITS || WORD_DIGITS : Math.min(left, WORD_DIGITS);
      const size = DIGIT_BYTES[digits] as number;
      const word = groupAt(bytes, at, size, mask);
      if (word < 0 || word >= power(digits))
        throw invalidData(`a decimal contains the invalid digit group ${word >>> 0}`);
      at += size;
      left -= digits;
      if (isInt && index === 0 && word === 0) int -= digits;
      else if (index === WORDS) throw invalidData(`a decimal has more than ${DIGITS_MAX} digits`);
      else words[index++] = isInt ? word : word * power(WORD_DIGITS - digits);
    }
    return int === 0 && frac === 0 ? out.setLayout(false, 1, 0, 0) : out.setLayout(sign !== 0, int, frac, frac);
  }

  write(sink: ByteSink): void {
    this.#write(sink, this.intDigitsNeeded, this.fracDigits);
  }

  /** Encodes with the precision and scale of a column. Decimals in index keys sort correctly only in this form. */
  writeAs({ length, decimal }: Pick<FieldType, 'length' | 'decimal'>, sink: ByteSink): void {
    this.#write(sink, length - decimal, decimal);
  }

  #write(sink: ByteSink, intDigits: number, fracDigits: number): void {
    const { intWords, words } = this;
    const first = intWords - wordsOf(intDigits);
    sink.u8(Math.max(1, intDigits + fracDigits));
    sink.u8(fracDigits);
    const start = sink.length;
    if (intDigits + fracDigits === 0) sink.u8(0);
    const put = (word: number, digits: number): void => {
      for (let left = (DIGIT_BYTES[digits] as number) - 1; left >= 0; left--) sink.u8((word >>> (8 * left)) & 0xff);
    };
    for (let i = first; i < intWords; i++) {
      put(words[i] ?? 0, i === first ? intDigits % WORD_DIGITS || WORD_DIGITS : WORD_DIGITS);
    }
    for (let left = fracDigits, i = intWords; left > 0; left -= WORD_DIGITS, i++) {
      const digits = Math.min(left, WORD_DIGITS);
      put(Math.trunc((words[i] ?? 0) / power(WORD_DIGITS - digits)), digits);
    }
    const isNegative = this.isNegative && intDigits + fracDigits > 0;
    if (isNegative) for (let i = start; i < sink.length; i++) sink.bytes[i] = ~(sink.bytes[i] as number);
    sink.bytes[start] = (sink.bytes[start] as number) ^ 0x80;
  }
}

/** The destination of an operation that may lose digits. */
export class DecimalResult implements Lossy<Decimal> {
  readonly value: Decimal = new Decimal();
  loss: Loss = 'none';

  /** Sets everything except the words of the value. */
  finish(isNegative: boolean, intDigits: number, fracDigits: number, shownFracDigits: number, loss: Loss): this {
    this.value.setLayout(isNegative, intDigits, fracDigits, shownFracDigits);
    this.loss = loss;
    return this;
  }

  set(value: Decimal, loss: Loss): this {
    this.value.copy(value);
    this.loss = loss;
    return this;
  }
}
