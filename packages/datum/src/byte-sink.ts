/** A growable buffer for encoding rows and columns, with methods for each byte order that the formats use. */
import { copyPart, fromUtf8 } from '@tessera/base';
import type { Span } from './span.ts';
import { wordViewOf } from './word-view.ts';

/** V8 keeps a typed array of this size on its heap, where it is much cheaper to allocate than a larger one. */
const FIRST_BYTES = 64;
/** Up to this size, a loop copies bytes faster than a native call. */
const SHORT_COPY_BYTES = 56;
/** In this range of sizes, a loop over words is the fastest. */
const WORD_COPY_BYTES_MIN = 8;
const WORD_COPY_BYTES_MAX = 128;
const ENCODER = new TextEncoder();
const SCRATCH = new DataView(new ArrayBuffer(8));
const SCRATCH_BYTES = new Uint8Array(SCRATCH.buffer);

/** Copies `source[start, end)` to `target` at offset `at`. The ranges must not overlap. */
// HOT
export function copyRange(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void {
  const length = end - start;
  if (length >= WORD_COPY_BYTES_MIN && length <= WORD_COPY_BYTES_MAX && copyWords(source, start, length, target, at))
    return;
  if (length > SHORT_COPY_BYTES) copyPart(target, at, source, start, end);
  else for (let i = 0; i < length; i++) target[(at + i) | 0] = source[(start + i) | 0] as number;
}

/** Returns false if one of the buffers has no view. The last two words may overlap the ones before them. */
function copyWords(source: Uint8Array, start: number, length: number, target: Uint8Array, at: number): boolean {
  const to = wordViewOf(target);
  const from = to && wordViewOf(source);
  if (to === undefined || from === undefined) return false;
  for (let next = 0; next < length; next += 8) {
    const i = Math.min(next, length - 8);
    to.setInt32(at + i, from.getInt32(start + i, true), true);
    to.setInt32(at + i + 4, from.getInt32(start + i + 4, true), true);
  }
  return true;
}

export class ByteSink {
  declare bytes: Uint8Array;
  length = 0;
  readonly #beforeGrowth: ((neededBytes: number) => void) | undefined;

  /** `beforeGrowth` may throw to limit the size. */
  constructor(capacity = FIRST_BYTES, beforeGrowth?: (neededBytes: number) => void) {
    this.bytes = new Uint8Array(capacity);
    this.#beforeGrowth = beforeGrowth;
  }

  /** Ensures capacity for `count` more bytes. */
  reserve(count: number): void {
    if (this.length + count > this.bytes.length) this.#grow(this.length + count);
  }

  #grow(needed: number): void {
    this.#beforeGrowth?.(needed);
    const grown = new Uint8Array(Math.max(needed, this.bytes.length * 2, 1024));
    copyRange(this.bytes, 0, this.length, grown, 0);
    this.bytes = grown;
  }

  u8(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  zeros(count: number): void {
    this.reserve(count);
    this.bytes.fill(0, this.length, this.length + count);
    this.length += count;
  }

  u16le(value: number): void {
    this.u8(value);
    this.u8(value >>> 8);
  }

  u32le(value: number): void {
    this.reserve(4);
    const { bytes, length } = this;
    bytes[length] = value;
    bytes[length + 1] = value >>> 8;
    bytes[length + 2] = value >>> 16;
    bytes[length + 3] = value >>> 24;
    this.length = length + 4;
  }

  u32be(value: number): void {
    this.reserve(4);
    const { bytes, length } = this;
    bytes[length] = value >>> 24;
    bytes[length + 1] = value >>> 16;
    bytes[length + 2] = value >>> 8;
    bytes[length + 3] = value;
    this.length = length + 4;
  }

  u64be(value: bigint): void {
    SCRATCH.setBigUint64(0, value);
    this.raw(SCRATCH_BYTES);
  }

  u64le(value: bigint): void {
    SCRATCH.setBigUint64(0, value, true);
    this.raw(SCRATCH_BYTES);
  }

  f32le(value: number): void {
    SCRATCH.setFloat32(0, value, true);
    this.raw(SCRATCH_BYTES, 0, 4);
  }

  f64le(value: number): void {
    SCRATCH.setFloat64(0, value, true);
    this.raw(SCRATCH_BYTES);
  }

  /** Writes a varint that is below 2^32. */
  varU32(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest >>>= 7) this.u8(rest | 0x80);
    this.u8(rest);
  }

  /** Writes `source[start, end)` prefixed with its length as a zigzag varint. */
  compactBytes(source: Uint8Array, start = 0, end = source.length): void {
    this.varU32(2 * (end - start));
    this.raw(source, start, end);
  }

  /** Writes a varint: seven bits in each byte, least significant first. */
  varU64(value: bigint): void {
    let rest = BigInt.asUintN(64, value);
    while (rest >= 0x80n) {
      this.u8(Number(rest & 0x7fn) | 0x80);
      rest >>= 7n;
    }
    this.u8(Number(rest));
  }

  /** Writes a zigzag varint, in which small negative numbers are short. */
  varI64(value: bigint): void {
    this.varU64(BigInt.asUintN(64, (value << 1n) ^ (value >> 63n)));
  }

  raw(source: Uint8Array, start = 0, end = source.length): void {
    this.reserve(end - start);
    copyRange(source, start, end, this.bytes, this.length);
    this.length += end - start;
  }

  span({ bytes, start, end }: Span): this {
    this.raw(bytes, start, end);
    return this;
  }

  /** Writes a string as UTF-8. */
  text(text: string): this {
    this.reserve(text.length);
    const { bytes, length } = this;
    let all = text.length > SHORT_COPY_BYTES ? 0x80 : 0;
    for (let i = 0; i < text.length && all < 0x80; i++) all |= bytes[length + i] = text.charCodeAt(i);
    if (all < 0x80) this.length += text.length;
    else {
      this.reserve(Buffer.byteLength(text));
      this.length += ENCODER.encodeInto(text, this.bytes.subarray(length)).written;
    }
    return this;
  }

  /** Writes a code point as UTF-8. */
  character(code: number): void {
    const more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x1_0000 ? 2 : 3;
    this.reserve(1 + more);
    const { bytes, length } = this;
    bytes[length] = more === 0 ? code : (0xff80 >> more) | (code >> (6 * more));
    for (let i = 1; i <= more; i++) bytes[length + i] = 0x80 | ((code >> (6 * (more - i))) & 0x3f);
    this.length = length + 1 + more;
  }

  /** Writes the decimal digits of an integer from 0 to 2^53, with leading zeros up to `width` digits. */
  digits(value: number, width = 1): this {
    if (value >= 1e9) {
      const upper = Math.floor(value / 1e9);
      return this.digits(upper, width - 9).digits(value - upper * 1e9, 9);
    }
    let count = 1;
    for (let limit = 10; value >= limit; limit *= 10) count++;
    count = Math.max(count, width);
    this.reserve(count);
    const { bytes, length } = this;
    for (let at = length + count - 1, rest = value | 0; at >= length; at--, rest = (rest / 10) | 0)
      bytes[at] = 0x30 + (rest % 10);
    this.length += count;
    return this;
  }

  /** Decodes the contents as UTF-8. */
  toString(): string {
    return fromUtf8(this.bytes.subarray(0, this.length));
  }

  /** Returns a copy of the contents. */
  take(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  clear(): this {
    this.length = 0;
    return this;
  }
}
