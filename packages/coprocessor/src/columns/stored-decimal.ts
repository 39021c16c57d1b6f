/** Decodes stored decimals straight into the scaled or the wide form of a vector, with the result of `Decimal.read`. */
import { assert } from '@tessera/base';
import { SIGN_BIT } from '@tessera/datum/byte-source';
import { groupAt, storedBytes, WORD_DIGITS, WORDS, wordsOf } from '@tessera/datum/decimal';
import { power } from '@tessera/datum/digits';
import { fitsScaled, INEXACT_DIGITS, layoutOf, setScaled, ZERO_LAYOUT } from './scaled-decimal.ts';
import type { Vector } from './vector.ts';

/** Nine integer digits and this many fractional ones are exact in a double. */
const SHORT_SCALE_MAX = 6;

/** Each stored value begins with its precision and scale. They rarely differ within a column, so the last ones are cached. */
// HOT
export class DecimalDecoder {
  #precision = -1;
  #scale = 0;
  /** The size of a value, or -1 if it has no digits or too many. */
  #size = -1;
  #intGroups = 0;
  #groups = 0;
  /** The offset of the last integer group, or -1 if the values are no amounts. */
  #wholeAt = -1;
  #wholeDigits = 0;
  #wholeLimit = 1;
  #fractionSize = 0;
  #unit = 1;
  /** For each group of digits: its size in bytes, 10 to the number of its digits, and the factor that makes it a word. */
  readonly #table = new Int32Array(3 * WORDS);

  /** Returns false if the value is invalid or unusual. */
  decode(out: Vector, row: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (bytes[start] !== this.#precision || bytes[start + 1] !== this.#scale) this.#prepare(bytes, start);
    if (end - start !== this.#size) return false;
    return this.#decodeAmount(out, row, bytes, start, end) || this.#decodeAny(out, row, bytes, start);
  }

  /** Decodes a positive number with one integer group after any zeros, and a short fraction, like most amounts of money. */
  #decodeAmount(out: Vector, row: number, bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#wholeAt < 0) return false;
    const wholeAt = start + this.#wholeAt;
    let mask = SIGN_BIT;
    for (let at = start + 2; at < wholeAt; at++, mask = 0) if (bytes[at] !== mask >>> 24) return false;
    const size = this.#fractionSize;
    const whole = groupAt(bytes, wholeAt, end - size - wholeAt, mask);
    const fraction = groupAt(bytes, end - size, size, 0);
    const scale = this.#scale;
    if ((whole | fraction) < 0 || whole >= this.#wholeLimit || fraction >= this.#unit) return false;
    return setScaled(
      out,
      row,
      whole * this.#unit + fraction,
      layoutOf(scale, scale, whole === 0 ? 0 : this.#wholeDigits),
    );
  }

  #decodeAny(out: Vector, row: number, bytes: Uint8Array, start: number): boolean {
    const table = this.#table;
    const scale = this.#scale;
    const words = this.#precision < INEXACT_DIGITS ? undefined : out.reserveWords();
    const sign = ((bytes[start + 2] as number) >> 7) - 1;
    let intDigits = this.#precision - scale;
    let scaled = 0;
    let to = WORDS * row;
    for (let group = 0, at = start + 2, mask = sign ^ SIGN_BIT; group < this.#groups; group++, mask = sign) {
      const size = table[3 * group] as number;
      const limit = table[3 * group + 1] as number;
      const value = groupAt(bytes, at, size, mask);
      if (value < 0 || value >= limit) return false;
      at += size;
      scaled = scaled * limit + value;
      if (scaled === 0 && group < this.#intGroups) intDigits = WORD_DIGITS * (this.#intGroups - group - 1);
      else if (words !== undefined) words[to++] = Math.imul(value, table[3 * group + 2] as number);
    }
    if (intDigits + scale === 0) return setScaled(out, row, 0, ZERO_LAYOUT);
    const layout = layoutOf(scale, scale, intDigits);
    if (fitsScaled(scaled, sign !== 0, intDigits, scale)) return setScaled(out, row, scaled * (sign | 1), layout);
    if (words === undefined) return false;
    while (to < WORDS * (row + 1)) words[to++] = 0;
    return out.setWide(row, scaled === 0, sign !== 0, layout);
  }

  #prepare(bytes: Uint8Array, start: number): void {
    const scale = (this.#scale = bytes[start + 1] ?? 0);
    const intDigits = (this.#precision = bytes[start] ?? 0) - scale;
    this.#size = -1;
    this.#intGroups = wordsOf(intDigits);
    this.#groups = this.#intGroups + wordsOf(scale);
    if (intDigits < 0 || this.#groups === 0 || this.#groups > WORDS) return;
    this.#size = 2 + storedBytes(intDigits) + storedBytes(scale);
    this.#wholeDigits = Math.min(intDigits, WORD_DIGITS);
    this.#wholeLimit = power(this.#wholeDigits);
    this.#fractionSize = storedBytes(scale);
    this.#unit = power(Math.min(scale, SHORT_SCALE_MAX));
    const isAmount = intDigits > 0 && scale > 0 && scale <= SHORT_SCALE_MAX;
    this.#wholeAt = isAmount ? this.#size - this.#fractionSize - storedBytes(this.#wholeDigits) : -1;
    let groupsBytes = 0;
    for (let group = 0; group < this.#groups; group++) {
      const place = group - this.#intGroups;
      const left = place < 0 ? intDigits + WORD_DIGITS * (place + 1) : scale - WORD_DIGITS * place;
      const digits = Math.min(WORD_DIGITS, left);
      groupsBytes += storedBytes(digits);
      this.#table[3 * group] = storedBytes(digits);
      this.#table[3 * group + 1] = power(digits);
      this.#table[3 * group + 2] = place < 0 ? 1 : power(WORD_DIGITS - digits);
    }
    assert(2 + groupsBytes === this.#size, 'the groups of digits fill a value, so decoding stays within it');
  }
}
