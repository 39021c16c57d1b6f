/**
 * A reader and a writer for the small tagged records of the lock and write CFs: fixed-width integers, varints and
 * length-prefixed bytes. The reader checks every length, because records come from files and from peers.
 */
import { u32beAt } from '@tessera/base';
import { CodecError } from './codec-error.ts';
import { halvesOf, readU64, u64OfHalves, writeU64, writeU64Halves, writeU64Number } from './fixed64.ts';

/** Reads forward; every method throws {@link CodecError} when the bytes end too early. Bytes it returns are views. */
export class RecordReader {
  readonly bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get done(): boolean {
    return this.#at >= this.bytes.length;
  }

  /** The number of unread bytes, which bounds any count in the record. */
  get left(): number {
    return this.bytes.length - this.#at;
  }

  u8(): number {
    const byte = this.bytes[this.#at++];
    if (byte === undefined) throw new CodecError('ValueLength', 'the record is truncated');
    return byte;
  }

  u64(): bigint {
    const at = this.#take(8);
    return readU64(this.bytes, at);
  }

  // HOT: called once per record. It works on 32-bit halves and creates only one bigint.
  varU64(): bigint {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = this.u8();
      const group = byte & 0x7f;
      if (shift < 28) low |= group << shift;
      else if (shift === 28) {
        low |= group << 28;
        high = group >>> 4;
      } else if (shift < 63) high |= group << (shift - 32);
      else {
        if (group > 1) break;
        high |= group << 31;
      }
      if (byte < 0x80) return u64OfHalves(high, low);
    }
    throw new CodecError('ValueMeta', 'a varint has more than 64 bits');
  }

  /** Reads a varint that must be below 2^53. */
  varNumber(): number {
    // HOT: lengths and TTLs take at most four bytes, and need no bigint.
    const start = this.#at;
    for (let shift = 0, small = 0; shift < 28; shift += 7) {
      const byte = this.u8();
      small |= (byte & 0x7f) << shift;
      if (byte < 0x80) return small;
    }
    this.#at = start;
    const value = this.varU64();
    const halves = halvesOf(value);
    if ((halves[1] as number) >= 2 ** 21) throw new CodecError('ValueMeta', `${value} is out of range`);
    return halves[1] === 0 ? (halves[0] as number) : (halves[1] as number) * 4_294_967_296 + (halves[0] as number);
  }

  /** Reads a fixed-width integer. Values of 2^53 and above saturate at the largest safe integer. */
  u64Saturated(): number {
    const at = this.#take(8);
    const high = u32beAt(this.bytes, at);
    return high >= 2 ** 21 ? Number.MAX_SAFE_INTEGER : high * 4_294_967_296 + u32beAt(this.bytes, at + 4);
  }

  view(length: number): Uint8Array {
    const at = this.#take(length);
    return this.bytes.subarray(at, at + length);
  }

  /** "Compact bytes": a zig-zag length, then the bytes. */
  compactBytes(): Uint8Array {
    const zigzag = this.varNumber();
    if (zigzag % 2 !== 0) throw new CodecError('ValueLength', 'a byte string has a negative length');
    return this.view(zigzag / 2);
  }

  #take(length: number): number {
    const at = this.#at;
    if (length > this.bytes.length - at) throw new CodecError('ValueLength', 'the record is truncated');
    this.#at = at + length;
    return at;
  }
}

const FIRST_CAPACITY = 256;

/** Builds one record at a time in a buffer it keeps. */
export class RecordWriter {
  #bytes = new Uint8Array(FIRST_CAPACITY);
  #length = 0;

  u8(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  u64(value: bigint): void {
    this.#reserve(8);
    writeU64(this.#bytes, this.#length, value);
    this.#length += 8;
  }

  varU64(value: bigint): void {
    this.#reserve(10);
    const halves = halvesOf(value);
    const bytes = this.#bytes;
    let at = this.#length;
    let low = (halves[0] as number) | 0;
    let high = (halves[1] as number) | 0;
    while (high !== 0 || low >>> 7 !== 0) {
      bytes[at++] = low | 0x80;
      low = (low >>> 7) | (high << 25);
      high >>>= 7;
    }
    bytes[at++] = low;
    this.#length = at;
  }

  /** The counterpart of the reader's `u64Saturated`: the largest safe integer is written as 2^64-1. */
  u64Saturated(value: number): void {
    this.#reserve(8);
    if (value >= Number.MAX_SAFE_INTEGER) writeU64Halves(this.#bytes, this.#length, -1, -1);
    else writeU64Number(this.#bytes, this.#length, value);
    this.#length += 8;
  }

  /** `value` must be a non-negative safe integer. */
  varNumber(value: number): void {
    this.#reserve(10);
    let rest = value;
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#length++] = rest;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  compactBytes(bytes: Uint8Array): void {
    this.varNumber(bytes.length * 2);
    this.raw(bytes);
  }

  /** What was written since the last call, borrowed until something is written again. */
  finish(): Uint8Array {
    const out = this.#bytes.subarray(0, this.#length);
    this.#length = 0;
    return out;
  }

  #reserve(length: number): void {
    const needed = this.#length + length;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes);
    this.#bytes = grown;
  }
}
