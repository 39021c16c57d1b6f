/**
 * LIKE. The pattern is split at each `%` into segments. The first segment must match at the start of the string and the
 * last at its end. Each segment in between is matched at its leftmost position, which never needs backtracking.
 *
 * The cost is linear unless a middle segment contains `_`. Such a segment is tried at every position, with yields.
 */
import { type Budget, finished, resumable, type Work } from '@tessera/datum/budget';
import { type Collation, collationOf } from '@tessera/datum/collation';
import type { FieldType } from '@tessera/datum/field-type';
import { lowBits } from '@tessera/datum/int';
import { Span } from '@tessera/datum/span';
import { characterAt, INVALID, widthOf } from '@tessera/datum/utf8';
import { indexOfUnits } from '../data/substring-search.ts';
import { bound, type FunctionDefinition } from '../expression/function.ts';

const ASCII_END = 0x80;
const UNDERSCORE = 0x5f;
const PERCENT = 0x25;
const REPLACEMENT_CHARACTER = 0xfffd;
/** The wildcard `_` in a compiled pattern. All other units are non-negative. */
const ANY_ONE = -1;
const UNIT_WORK = 4;
const RUN_UNITS = 1024;
const ENDING_UNITS = 64;

class Matcher {
  readonly #budget: Budget;
  readonly #collation: Collation;
  /** Whether a unit of a string is a byte by definition, and whether it matches only itself. */
  readonly #hasBytes: boolean;
  readonly #isExact: boolean;

  /** The units of all segments, and the end of each one. */
  #pattern: Int32Array = new Int32Array(16);
  readonly #ends: number[] = [];
  /** Whether the units are bytes, so that a string needs no conversion. */
  #isBytewise = false;
  #hasAnyOne = false;

  /** The part of the current string that has yet to be converted to character classes in `#classes`. */
  #unconverted = new Span();
  #classes: Int32Array = new Int32Array(16);
  #asciiClasses: Int32Array | undefined;
  /** The units `#text[#at, #end)` remain for the segments from this index on. */
  #text: Uint8Array | Int32Array = this.#classes;
  #at = 0;
  #end = 0;
  #segment = 0;

  constructor(type: FieldType, budget: Budget) {
    this.#budget = budget;
    this.#collation = collationOf(type);
    // Clusters that use the old collation framework compare code points, whatever the collation.
    this.#hasBytes = type.collate < 0 && this.#collation.like === 'bytes';
    this.#isExact = type.collate >= 0 || !this.#collation.ignoresCase;
  }

  #classOf(character: number): number {
    const valid = character === INVALID ? REPLACEMENT_CHARACTER : character;
    return this.#isExact ? valid : this.#collation.likeClass(valid);
  }

  /** Returns an array with space for `count` units. */
  #grown(units: Int32Array, count: number): Int32Array {
    if (count <= units.length) return units;
    this.#budget.hold(4 * (count + 64 - units.length));
    return new Int32Array(count + 64);
  }

  /** Compiles a pattern, and then matches a string. */
  *compile(source: Span, escapeCode: number, text: Span): Work<boolean> {
    const { bytes, start, end } = source;
    this.#pattern = this.#grown(this.#pattern, end - start);
    // UTF-8 can be searched bytewise if characters match only themselves and no wildcard counts them.
    const mayBeBytewise = this.#hasBytes || (this.#isExact && escapeCode < 0x80);
    for (this.#isBytewise = mayBeBytewise; ; this.#isBytewise = false) {
      let count = (this.#ends.length = 0);
      let needsCharacters = (this.#hasAnyOne = false);
      for (let at = start, isEscaped = false; at < end;) {
        const decoded = this.#hasBytes ? (bytes[at] as number) : characterAt(bytes, at, end);
        const character = decoded === INVALID ? REPLACEMENT_CHARACTER : decoded;
        const next = at + (this.#hasBytes ? 1 : widthOf(decoded));
        const isWildcard = !isEscaped && character !== escapeCode;
        // An escape character at the end of the pattern stands for itself.
        isEscaped = !isEscaped && character === escapeCode && next < end;
        needsCharacters ||= character === REPLACEMENT_CHARACTER;
        if (isWildcard && character === PERCENT) this.#ends.push(count);
        else if (isWildcard && character === UNDERSCORE) {
          needsCharacters = this.#hasAnyOne = true;
          this.#pattern[count++] = ANY_ONE;
        } else if (!isEscaped && !this.#isBytewise) this.#pattern[count++] = this.#classOf(character);
        else if (!isEscaped) while (at < next) this.#pattern[count++] = bytes[at++] as number;
        at = next;
        if (this.#budget.spend(UNIT_WORK)) yield;
      }
      this.#ends.push(count);
      if (this.#hasBytes || !this.#isBytewise || !needsCharacters) return yield* finished(this.match(text));
    }
  }

  /** This consumes `text`. */
  // HOT
  match(text: Span): boolean | Work<boolean> {
    this.#unconverted = text;
    this.#segment = 0;
    if (this.#isBytewise) {
      this.#text = text.bytes;
      this.#at = text.start;
      this.#end = text.start = text.end;
    } else {
      if (this.#hasWrongEnd(text)) return false;
      this.#text = this.#classes = this.#grown(this.#classes, text.length);
      this.#at = this.#end = 0;
    }
    return resumable(this);
  }

  /** Returns true if the ASCII characters at either end rule out a match, which saves most conversions. */
  #hasWrongEnd({ bytes, start, end }: Span): boolean {
    const ends = this.#ends;
    const count = ends[ends.length - 1] as number;
    const head = Math.min(ends[0] as number, end - start, ENDING_UNITS);
    const tail = Math.min(ends.length > 1 ? count - (ends[ends.length - 2] as number) : 0, end - start, ENDING_UNITS);
    return this.#differs(bytes, start, 0, head, 1) || this.#differs(bytes, end - 1, count - 1, tail, -1);
  }

  /** Compares up to `count` bytes in the direction `step`, for as long as they are ASCII. */
  #differs(bytes: Uint8Array, at: number, unit: number, count: number, step: number): boolean {
    const ascii = this.#ascii;
    const pattern = this.#pattern;
    for (let i = 0; i !== count * step && (bytes[at + i] as number) < ASCII_END; i += step) {
      const wanted = pattern[unit + i];
      if (wanted !== ascii[bytes[at + i] as number] && wanted !== ANY_ONE) return true;
    }
    return false;
  }

  get #ascii(): Int32Array {
    return (this.#asciiClasses ??= Int32Array.from({ length: ASCII_END }, (_, code) => this.#classOf(code)));
  }

  advance(): boolean | undefined {
    while (this.#unconverted.length > 0) if (this.#budget.spend(UNIT_WORK * this.#convert())) return undefined;
    const ends = this.#ends;
    const last = ends.length - 1;
    if (this.#segment === 0) {
      const head = ends[0] as number;
      const count = ends[last] as number;
      if (last === 0 ? this.#end - this.#at !== count : this.#end - this.#at < count) return false;
      const tail = last === 0 ? 0 : count - (ends[last - 1] as number);
      if (this.#matched(this.#at, 0, head) < head || this.#matched(this.#end - tail, count - tail, count) < tail)
        return false;
      this.#at += head;
      this.#end -= tail;
      this.#segment = 1;
    }
    for (; this.#segment < last; this.#segment++) {
      const start = ends[this.#segment - 1] as number;
      const end = ends[this.#segment] as number;
      const found = this.#find(start, end);
      if (found === undefined) return undefined;
      if (found < 0) return false;
      this.#at = found + end - start;
    }
    return true;
  }

  /** Converts a run of characters, and returns their number. */
  #convert(): number {
    const { bytes, start, end } = this.#unconverted;
    const classes = this.#classes;
    const ascii = this.#ascii;
    const first = this.#end;
    let at = start;
    let count = 0;
    for (; at < end && count < RUN_UNITS; count++) {
      const byte = bytes[at] as number;
      const character = byte < ASCII_END ? byte : characterAt(bytes, at, end);
      classes[first + count] = byte < ASCII_END ? (ascii[byte] as number) : this.#classOf(character);
      at += byte < ASCII_END ? 1 : widthOf(character);
    }
    this.#unconverted.start = at;
    this.#end += count;
    return count;
  }

  /** Returns how many units of the pattern from `start` to `end` match the string from `at` on. */
  #matched(at: number, start: number, end: number): number {
    const pattern = this.#pattern;
    const text = this.#text;
    let i = start;
    while (i < end && (pattern[i] === text[at + i - start] || pattern[i] === ANY_ONE)) i++;
    return i - start;
  }

  /** Returns the leftmost position of a segment, -1 if there is none, or undefined if the slice is used up. */
  #find(start: number, end: number): number | undefined {
    let anyOne = this.#hasAnyOne ? start : end;
    while (anyOne < end && this.#pattern[anyOne] !== ANY_ONE) anyOne++;
    if (anyOne === end) return indexOfUnits(this.#text, this.#at, this.#end, this.#pattern, start, end);
    for (; this.#at + end - start <= this.#end; this.#at++) {
      const matched = this.#matched(this.#at, start, end);
      if (matched === end - start) return this.#at;
      if (!this.#budget.spend(UNIT_WORK + matched)) continue;
      this.#at++;
      return undefined;
    }
    return -1;
  }
}

export const like: FunctionDefinition = bound(['Bytes', 'Bytes', 'Int'], 'Int', ({ returns, constant, budget }) => {
  const matcher = new Matcher(returns, budget);
  const isConstant = constant(1) !== undefined && constant(2) !== undefined;
  let isCompiled = false;
  return (_, text, pattern, escapeCode) => {
    if (isCompiled) return matcher.match(text);
    isCompiled = isConstant;
    return matcher.compile(pattern, lowBits(escapeCode, 32) >>> 0, text);
  };
});
