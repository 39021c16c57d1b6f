/** Validates and decodes UTF-8, and converts between character and byte offsets. */
import { isUtf8 } from 'node:buffer';
import { QueryError } from './eval-error.ts';
import { wordViewOf } from './word-view.ts';

/** For shorter strings, the call to the native validator costs more than it saves. */
const NATIVE_CHECK_BYTES_MIN = 128;
/** The highest bit of each byte in a word. */
export const HIGH_BITS: number = 0x8080_8080 | 0;

/** Returns the offset of the first byte that is not ASCII, or `end`. */
// HOT
export function asciiEnd(bytes: Uint8Array, start: number, end: number): number {
  const view = end - start < 4 ? undefined : wordViewOf(bytes);
  let at = start;
  if (view !== undefined) {
    while (at + 4 < end && (view.getInt32(at, true) & HIGH_BITS) === 0) at += 4;
    if (at + 4 >= end && (view.getInt32(end - 4, true) & HIGH_BITS) === 0) return end;
  }
  while (at < end && (bytes[at] as number) < 0x80) at++;
  return at;
}

const isLongAndValid = (bytes: Uint8Array, start: number, end: number): boolean =>
  end - start > NATIVE_CHECK_BYTES_MIN && isUtf8(bytes.subarray(start, end));

/** Returns the offset of the first invalid byte, or `end` if the whole string is valid. */
export function validUtf8End(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  if (isLongAndValid(bytes, start, end)) return end;
  let at = asciiEnd(bytes, start, end);
  while (at < end) {
    const character = characterAt(bytes, at, end);
    if (character === INVALID) return at;
    at += widthOf(character);
  }
  return at;
}

/** Represents a byte that is not part of a valid character. */
export const INVALID = -1;

/** Returns the code point at a byte offset, or {@link INVALID}. */
export function characterAt(bytes: Uint8Array, at: number, end = bytes.length): number {
  const first = bytes[at] as number;
  if (first < 0x80) return first;
  if (first < 0xc2 || first >= 0xe0 || at + 2 > end) return longCharacterAt(bytes, at, end);
  const second = (bytes[at + 1] as number) ^ 0x80;
  return second < 0x40 ? ((first & 0x1f) << 6) | second : INVALID;
}

function longCharacterAt(bytes: Uint8Array, at: number, end: number): number {
  const first = bytes[at] as number;
  const length = first < 0xe0 || first >= 0xf5 ? 0 : first < 0xf0 ? 3 : 4;
  if (length === 0 || at + length > end) return INVALID;
  let character = first & (0x7f >>> length);
  for (let i = 1; i < length; i++) {
    const byte = bytes[at + i] as number;
    if ((byte & 0xc0) !== 0x80) return INVALID;
    character = (character << 6) | (byte & 0x3f);
  }
  // Reject overlong encodings, surrogates, and values above U+10FFFF.
  const isSurrogate = character >= 0xd800 && character < 0xe000;
  return widthOf(character) !== length || isSurrogate || character > 0x10_ffff ? INVALID : character;
}

/** Returns the number of bytes that encode a code point. {@link INVALID} stands for one byte. */
export function widthOf(character: number): number {
  return character < 0x80 ? 1 : character < 0x800 ? 2 : character < 0x1_0000 ? 3 : 4;
}

const CODE_POINTS = 0x11_0000;

/** Caches a function of a character. The function's results must be below 2^32 - 1. */
export function cachedByCharacter(compute: (character: number) => number): (character: number) => number {
  let results: Uint32Array | undefined;
  return (character) => {
    results ??= new Uint32Array(CODE_POINTS);
    return (results[character] ||= compute(character) + 1) - 1;
  };
}

const isContinuation = (byte: number | undefined): boolean => ((byte ?? 0) & 0xc0) === 0x80;

/** Returns an offset at most three bytes before `at` where the string can be split without splitting a character. */
export function characterStart(bytes: Uint8Array, at: number): number {
  for (let start = at; start >= 0 && start >= at - 3; start--) if (!isContinuation(bytes[start])) return start;
  return at;
}

/** Counts the characters of valid UTF-8. */
export function countCharacters(bytes: Uint8Array, start: number, end: number): number {
  const view = wordViewOf(bytes);
  let continuations = 0;
  let at = start;
  // This counts the bytes 10xxxxxx without a branch.
  for (; view !== undefined && at + 4 <= end; at += 4) {
    const word = view.getInt32(at, true);
    continuations += Math.imul(((word & ~(word << 1)) >>> 7) & 0x0101_0101, 0x0101_0101) >>> 24;
  }
  for (; at < end; at++) if (isContinuation(bytes[at])) continuations++;
  return end - start - continuations;
}

/** Returns the number of characters. Throws {@link QueryError} if the string is not valid UTF-8. */
// HOT
export function checkUtf8(bytes: Uint8Array, start: number, end: number): number {
  const ascii = asciiEnd(bytes, start, end);
  return ascii === end ? end - start : ascii - start + checkCharacters(bytes, start, ascii, end);
}

/** Returns the number of characters from the offset `from` on. */
function checkCharacters(bytes: Uint8Array, start: number, from: number, end: number): number {
  const view = end + 3 <= bytes.length ? wordViewOf(bytes) : undefined;
  const common = view === undefined || end - from > NATIVE_CHECK_BYTES_MIN ? -1 : countCommon(view, from, end);
  if (common >= 0) return common;
  const valid = validUtf8End(bytes, from, end);
  if (valid < end) throw invalidUtf8(bytes, start, valid, end);
  return countCharacters(bytes, from, end);
}

/**
 * Validates and counts characters of up to three bytes, a word at a time and without branches. Each mask has the highest
 * bit of the bytes of its kind. Returns -1 for invalid bytes, and for the lead bytes whose validity depends on the next
 * byte: E0, ED, and those of four bytes. It may read three bytes after `end`.
 */
// HOT
function countCommon(view: DataView, start: number, end: number): number {
  let continuations = 0;
  let carried = 0;
  let flaws = 0;
  for (let at = start; at < end; at += 4) {
    const word = view.getInt32(at, true) & (-1 >>> (8 * Math.max(0, at + 4 - end)));
    const leads = word & (word << 1) & HIGH_BITS;
    const longLeads = leads & (word << 2);
    const following = (word & HIGH_BITS) ^ leads;
    flaws |= following ^ (carried | (leads << 8) | (longLeads << 16));
    carried = (leads >>> 24) | (longLeads >>> 16);
    // Adding 0x7f sets the highest bit of each byte that is not zero. This finds C0 and C1, and then E0 and ED.
    flaws |= (leads ^ longLeads) & ~((word & 0x1e1e_1e1e) + 0x7f7f_7f7f);
    const nibbles = word & 0x0f0f_0f0f;
    flaws |= longLeads & ((word << 3) | ~((nibbles + 0x7f7f_7f7f) & ((nibbles ^ 0x0d0d_0d0d) + 0x7f7f_7f7f)));
    continuations += Math.imul(following >>> 7, 0x0101_0101) >>> 24;
  }
  return (flaws | carried) === 0 ? end - start - continuations : -1;
}

function invalidUtf8(bytes: Uint8Array, start: number, at: number, end: number): QueryError {
  const length = wrongLength(bytes.subarray(at, end));
  return new QueryError(`invalid input value: Utf8Error { valid_up_to: ${at - start}, error_len: ${length} }`);
}

/** Formats the length of an invalid sequence as Rust does. `None` means that the string ends within a character. */
function wrongLength(bytes: Uint8Array): string {
  for (let length = 1; length <= bytes.length; length++) {
    // Check whether some continuation bytes would complete a valid character.
    const isBegun = [0x80, 0x90, 0xa0].some((next) => {
      const tried = Uint8Array.from([...bytes.subarray(0, length), next, 0x80, 0x80]);
      return validUtf8End(tried) > length;
    });
    if (!isBegun) return `Some(${Math.max(1, length - 1)})`;
  }
  return 'None';
}
