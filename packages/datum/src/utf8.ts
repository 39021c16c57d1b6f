/** Validates and decodes UTF-8, and converts between character and byte offsets. */
import { isUtf8 } from 'node:buffer';
import { QueryError } from './eval-error.ts';

/** For shorter strings, the call to the native validator costs more than it saves. */
const NATIVE_CHECK_BYTES_MIN = 64;

/** Returns the offset of the first invalid byte, or the length if the whole string is valid. */
export function validUtf8End(bytes: Uint8Array): number {
  if (bytes.length > NATIVE_CHECK_BYTES_MIN && isUtf8(bytes)) return bytes.length;
  let at = 0;
  while (at < bytes.length) {
    const character = characterAt(bytes, at);
    if (character === INVALID) return at;
    at += widthOf(character);
  }
  return at;
}

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** Decodes UTF-8, and replaces invalid sequences with U+FFFD. */
export function decodeUtf8(bytes: Uint8Array): string {
  return DECODER.decode(bytes);
}

/** Represents a byte that is not part of a valid character. */
export const INVALID = -1;

/** Returns the code point at a byte offset, or {@link INVALID}. */
export function characterAt(bytes: Uint8Array, at: number, end = bytes.length): number {
  const first = bytes[at] as number;
  if (first < 0x80) return first;
  const length = first < 0xc2 || first >= 0xf5 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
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

const isContinuation = (byte: number | undefined): boolean => ((byte ?? 0) & 0xc0) === 0x80;

/** Returns an offset at most three bytes before `at` where the string can be split without splitting a character. */
export function characterStart(bytes: Uint8Array, at: number): number {
  for (let start = at; start >= 0 && start >= at - 3; start--) if (!isContinuation(bytes[start])) return start;
  return at;
}

export function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if ((bytes[at] as number) >= 0x80) return false;
  return true;
}

/** Counts the characters of valid UTF-8. */
export function countCharacters(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) if (((bytes[at] as number) & 0xc0) !== 0x80) count++;
  return count;
}

/** Returns the byte offset of the character with the given index in valid UTF-8, or the length if there are fewer. */
export function offsetOfCharacter(bytes: Uint8Array, index: number): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) if (((bytes[at] as number) & 0xc0) !== 0x80 && count++ === index) return at;
  return bytes.length;
}

/** Returns `bytes` if it is valid UTF-8, and otherwise throws {@link QueryError}. */
export function checkedUtf8(bytes: Uint8Array): Uint8Array {
  const end = validUtf8End(bytes);
  if (end === bytes.length) return bytes;
  const length = wrongLength(bytes.subarray(end));
  throw new QueryError(`invalid input value: Utf8Error { valid_up_to: ${end}, error_len: ${length} }`);
}

/** Decodes UTF-8. Throws {@link QueryError} if it is invalid. */
export function strictText(bytes: Uint8Array): string {
  return decodeUtf8(checkedUtf8(bytes));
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
