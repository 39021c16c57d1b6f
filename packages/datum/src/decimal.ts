/**
 * Exact numbers of up to 81 digits, stored in words of nine digits as in MySQL. The chunk encoding contains these
 * words, so the position of the digits and the unused trailing words are both part of a result.
 *
 *   12345678901.5   words 12, 345678901, 500000000; 11 integer digits and 1 fractional digit
 *
 * See decimal-arithmetic.ts, decimal-rounding.ts and decimal-conversion.ts for the operations.
 */

import type { ByteSink } from './byte-sink.ts';
import type { ByteSource } from './byte-source.ts';
import { invalidData } from './eval-error.ts';
import type { FieldType } from './field-type.ts';
import type { Lossy } from './lossy.ts';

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
const POWERS = [1, 10, 100, 1000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000, 1_000_000_000] as const;

/** Returns 10 to the given power, which must be at most 9. */
export function power(digits: number): number {
  return POWERS[digits] as number;
}

/** Returns the number of words that hold the given number of digits. */
export function wordsOf(digits: number): number {
  return Math.trunc((digits + WORD_DIGITS - 1) / WORD_DIGITS);
}

/** Returns the encoded size of the digits on one side of the point. */
export function storedBytes(digits: number): number {
  return Math.trunc(digits / WORD_DIGITS) * 4 + (DIGIT_BYTES[digits % WORD_DIGITS] as number);
}

export class Decimal {
  readonly isNegative: boolean;
  /** The number of integer and fractional digits that the words provide for. */
  readonly intDigits: number;
  readonly fracDigits: number;
  /** The number of fractional digits that are displayed. */
  readonly shownFracDigits: number;
  /** Always nine words. The integer words come first. */
  readonly words: Uint32Array;
  /** The number of words on each side of the decimal point. */
  readonly intWords: number;
  readonly fracWords: number;

  constructor(isNegative: boolean, intDigits: number, fracDigits: number, shownFracDigits: number, words: Uint32Array) {
    this.isNegative = isNegative;
    this.intDigits = intDigits;
    this.fracDigits = fracDigits;
    this.shownFracDigits = shownFracDigits;
    this.words = words;
    this.intWords = wordsOf(intDigits);
    this.fracWords = wordsOf(fracDigits);
  }

  static readonly zero: Decimal = new Decimal(false, 1, 0, 0, new Uint32Array(WORDS));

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
    while (digits <= WORD_DIGITS && (words[first] as number) >= power(digits)) digits++;
    return digits + (intWords - first - 1) * WORD_DIGITS;
  }

  withSign(isNegative: boolean): Decimal {
    if (isNegative === this.isNegative) return this;
    return new Decimal(isNegative, this.intDigits, this.fracDigits, this.shownFracDigits, this.words);
  }

  withShownFracDigits(shown: number): Decimal {
    if (shown === this.shownFracDigits) return this;
    return new Decimal(this.isNegative, this.intDigits, this.fracDigits, shown, this.words);
  }

  get negated(): Decimal {
    return this.isZero ? this : this.withSign(!this.isNegative);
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
  toString(): string {
    const { intWords, fracWords, fracDigits, words } = this;
    let int = '';
    for (let i = 0; i < intWords; i++) {
      if (int !== '') int += String(words[i]).padStart(WORD_DIGITS, '0');
      else if (words[i] !== 0) int = String(words[i]);
    }
    let text = `${this.isNegative ? '-' : ''}${int || '0'}`;
    if (fracDigits === 0) return text;
    text += '.';
    for (let i = intWords; i < intWords + fracWords; i++) text += String(words[i]).padStart(WORD_DIGITS, '0');
    return text.slice(0, text.length - (fracWords * WORD_DIGITS - fracDigits));
  }

  /** Advances `source` past an encoded decimal. */
  static skip(source: ByteSource): void {
    const precision = source.u8();
    const frac = source.u8();
    if (precision < frac) throw invalidData(`invalid decimal, precision ${precision} < frac_cnt ${frac}`);
    source.raw(storedBytes(precision - frac) + storedBytes(frac));
  }

  /**
   * Reads the precision, the scale and the digits. All bits of a negative number are inverted, and then the first bit
   * of every number is flipped.
   */
  static read(source: ByteSource): Decimal {
    const precision = source.u8();
    const frac = source.u8();
    if (precision < frac) throw invalidData(`invalid decimal, precision ${precision} < frac_cnt ${frac}`);
    let int = precision - frac;
    const { bytes } = source;
    let { at } = source;
    source.skip(storedBytes(int) + storedBytes(frac));
    const isNegative = at < source.at && (bytes[at] as number) < 0x80;
    const mask = isNegative ? 0xff : 0;
    const words = new Uint32Array(WORDS);
    let flip = 0x80;
    let index = 0;
    for (let left = precision; left > 0; ) {
      const isInt = left > frac;
      const digits = isInt ? (left - frac) % WORD_DIGITS || WORD_DIGITS : Math.min(left, WORD_DIGITS);
      let word = 0;
      for (const end = at + (DIGIT_BYTES[digits] as number); at < end; at++, flip = 0)
        word = word * 256 + ((bytes[at] as number) ^ mask ^ flip);
      if (word >= power(digits)) throw invalidData(`a decimal contains the invalid digit group ${word}`);
      left -= digits;
      if (isInt && index === 0 && word === 0) int -= digits;
      else if (index === WORDS) throw invalidData(`a decimal has more than ${DIGITS_MAX} digits`);
      else words[index++] = isInt ? word : word * power(WORD_DIGITS - digits);
    }
    if (int === 0 && frac === 0) return Decimal.zero;
    return new Decimal(isNegative, int, frac, frac, words);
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

  writeChunk(sink: ByteSink): void {
    sink.u8(this.intDigits);
    sink.u8(this.fracDigits);
    sink.u8(this.shownFracDigits);
    sink.u8(this.isNegative ? 1 : 0);
    for (let i = 0; i < WORDS; i++) sink.u32le(this.words[i] as number);
  }
}

export type DecimalResult = Lossy<Decimal>;
