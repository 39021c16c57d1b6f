/** A string as a range of a larger buffer. Unlike a `subarray`, it can be moved without allocating. */
import { EMPTY_BYTES, fromUtf8 } from '@tessera/base';
import { asciiEnd, checkUtf8, validUtf8End } from './utf8.ts';

/** Up to this length, building an ASCII string in a loop is faster than a call of the native decoder. */
const SHORT_TEXT_BYTES = 32;
const CODES: number[][] = Array.from({ length: SHORT_TEXT_BYTES + 1 }, (_, length) => Array.from({ length }, () => 0));

// HOT
export class Span {
  /** With `declare`, a field never holds undefined, so V8 need not check its type when it is read. */
  declare bytes: Uint8Array;
  declare start: number;
  declare end: number;

  constructor(bytes: Uint8Array = EMPTY_BYTES, start = 0, end: number = bytes.length) {
    this.bytes = bytes;
    this.start = start;
    this.end = end;
  }

  get length(): number {
    return this.end - this.start;
  }

  set(bytes: Uint8Array, start: number, end: number): this {
    this.bytes = bytes;
    return this.narrow(start, end);
  }

  /** Moves to another range of the same buffer. */
  narrow(start: number, end: number): this {
    // An offset that was computed from a double would make V8 store the offsets of all spans as doubles.
    this.start = start | 0;
    this.end = end | 0;
    return this;
  }

  view(): Uint8Array {
    return this.length === this.bytes.length ? this.bytes : this.bytes.subarray(this.start, this.end);
  }

  get isAscii(): boolean {
    return asciiEnd(this.bytes, this.start, this.end) === this.end;
  }

  /** Returns the number of characters. Throws {@link QueryError} if the string is not valid UTF-8. */
  checkUtf8(): number {
    return checkUtf8(this.bytes, this.start, this.end);
  }

  /** Like {@link checkUtf8}, without counting. */
  requireUtf8(): void {
    if (validUtf8End(this.bytes, this.start, this.end) < this.end) this.checkUtf8();
  }

  /** Returns the offset in {@link bytes} that is `count` characters after the offset `from`, or the end. */
  skipCharacters(from: number, count: number): number {
    const { bytes, end } = this;
    let left = count;
    for (let at = from; at < end; at++) if (((bytes[at] as number) & 0xc0) !== 0x80 && left-- === 0) return at;
    return end;
  }

  /** Decodes UTF-8, and replaces invalid sequences with U+FFFD. */
  toString(): string {
    const { bytes, start, length } = this;
    if (length > SHORT_TEXT_BYTES || !this.isAscii) return fromUtf8(this.view());
    const codes = CODES[length] as number[];
    for (let i = 0; i < length; i++) codes[i] = bytes[start + i] as number;
    return String.fromCharCode(...codes);
  }

  /** Decodes each byte as one character. */
  toLatin1(): string {
    return this.isAscii ? this.toString() : Buffer.from(this.view()).toString('latin1');
  }
}
