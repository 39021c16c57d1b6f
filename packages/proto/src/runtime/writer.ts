/**
 * Protobuf writer: a growable arena with a cursor. Generated code appends directly to it. A transport may own one per
 * connection and send its contents in one write.
 *
 * A nested message reserves one byte for its length, and its body is shifted if it turns out to be 128 bytes or longer.
 * Most messages of the protocol are short, and a memmove costs less than a separate pass to compute sizes.
 *
 * HOT: no allocation per field.
 */
import { assert, copyInto, copyPart, LastView } from '@tessera/base';

const U64_MAX = 2n ** 64n - 1n;
const BIG = new BigUint64Array(1);
const HALVES = new Uint32Array(BIG.buffer);
const FLOAT64 = new Float64Array(1);
const FLOAT64_BYTES = new Uint8Array(FLOAT64.buffer);
const FLOAT32 = new Float32Array(1);
const FLOAT32_BYTES = new Uint8Array(FLOAT32.buffer);
const utf8Write = (
  Buffer.prototype as unknown as {
    utf8Write: (this: Uint8Array, text: string, offset: number, length: number) => number;
  }
).utf8Write;

/** Below this a loop is cheaper than the call into native code. */
const SHORT_TEXT = 24;
const SHORT_SLICE = 24;

/**
 * Returns a plain view, because code that sees both Buffers and Uint8Arrays needs a type check on every byte access.
 */
function plain(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}

export class Writer {
  /** The arena. Replaced when it grows: never keep it across a write. */
  buffer: Uint8Array;
  /** Bytes used so far. */
  position = 0;
  /** Created on demand, because most writers never need it. */
  #arenaView: LastView | undefined;

  constructor(capacityBytes = 1024) {
    this.buffer = plain(Buffer.allocUnsafeSlow(capacityBytes));
  }

  /** A view of what was written; borrowed until the next write. */
  view(): Uint8Array {
    return this.buffer.subarray(0, this.position);
  }

  /**
   * Returns an owned copy of the output. A short copy comes from Node's pool, which is far cheaper than a new
   * allocation.
   */
  finish(): Uint8Array {
    const copy = plain(Buffer.allocUnsafe(this.position));
    copy.set(this.view());
    return copy;
  }

  /** Ensures capacity for `count` more bytes. */
  ensure(count: number): void {
    const needed = this.position + count;
    if (needed > this.buffer.length) this.#grow(needed);
  }

  #grow(needed: number): void {
    // The lengths and fields that follow a large value must not make the buffer grow again.
    const grown = plain(Buffer.allocUnsafeSlow(Math.max(needed + (needed >>> 8), this.buffer.length * 2)));
    grown.set(this.buffer.subarray(0, this.position));
    this.buffer = grown;
  }

  /**
   * Advances by `count` bytes, which the caller fills in. Returns a view of the whole arena, valid until the next
   * write.
   */
  reserve(count: number): DataView {
    this.ensure(count);
    this.position += count;
    return (this.#arenaView ??= new LastView()).of(this.buffer);
  }

  /** A field tag. */
  tag(value: number): void {
    this.ensure(5);
    if (value < 128) this.buffer[this.position++] = value;
    else this.#varint32(value);
  }

  /** Writes an unsigned value below 2^32. The caller has ensured the capacity. */
  #varint32(value: number): void {
    const buffer = this.buffer;
    let position = this.position;
    let rest = value;
    while (rest > 127) {
      buffer[position++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    buffer[position++] = rest;
    this.position = position;
  }

  /** A non-negative safe integer (uint32, uint64 as number, lengths). */
  unsigned(value: number): void {
    assert(value >= 0, 'negative value for an unsigned field');
    this.ensure(10);
    let rest = value;
    while (rest > 0x7fffffff) {
      assert(rest < 2 ** 70, 'an unsigned field has at most ten bytes');
      this.buffer[this.position++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    this.#varint32(rest);
  }

  /** The counterpart of the reader's `uint64Saturating`: a saturated value is written as 2^64-1 again. */
  unsignedSaturating(value: number): void {
    if (value >= Number.MAX_SAFE_INTEGER) this.big(U64_MAX);
    else this.unsigned(value);
  }

  /** int32, enum and int64 as number: negative values take ten bytes. */
  signed(value: number): void {
    if (value >= 0) this.unsigned(value);
    else this.big(BigInt(value));
  }

  /** sint32 and sint64 as number, zig-zag. */
  zigzag(value: number): void {
    if (value >= -0x40000000 && value < 0x40000000) this.unsigned(((value << 1) ^ (value >> 31)) >>> 0);
    else this.zigzagBig(BigInt(value));
  }

  zigzagBig(value: bigint): void {
    this.big((value << 1n) ^ (value >> 63n));
  }

  /** uint64 or int64 (two's complement) as bigint. */
  big(value: bigint): void {
    this.ensure(10);
    BIG[0] = value;
    let low = HALVES[0] as number;
    let high = HALVES[1] as number;
    const buffer = this.buffer;
    let position = this.position;
    while (high !== 0) {
      buffer[position++] = (low & 127) | 128;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    while (low > 127) {
      buffer[position++] = (low & 127) | 128;
      low >>>= 7;
    }
    buffer[position++] = low;
    this.position = position;
  }

  bool(value: boolean): void {
    this.ensure(1);
    this.buffer[this.position++] = value ? 1 : 0;
  }

  fixed32(value: number): void {
    this.ensure(4);
    for (let shift = 0; shift < 32; shift += 8) this.buffer[this.position++] = (value >>> shift) & 0xff;
  }

  fixed64(value: bigint): void {
    BIG[0] = value;
    this.fixed32(HALVES[0] as number);
    this.fixed32(HALVES[1] as number);
  }

  double(value: number): void {
    FLOAT64[0] = value;
    this.raw(FLOAT64_BYTES);
  }

  float(value: number): void {
    FLOAT32[0] = value;
    this.raw(FLOAT32_BYTES);
  }

  /** Bytes without a length. */
  raw(bytes: Uint8Array): void {
    this.ensure(bytes.length);
    copyInto(this.buffer, this.position, bytes);
    this.position += bytes.length;
  }

  /** A part of `source` without a length. */
  slice(source: Uint8Array, start: number, end: number): void {
    this.ensure(end - start);
    // The call costs as much as copying a few dozen bytes.
    if (end - start > SHORT_SLICE) copyPart(this.buffer, this.position, source, start, end);
    else {
      const { buffer } = this;
      let to = this.position;
      for (let i = start; i < end; i++) buffer[to++] = source[i] as number;
    }
    this.position += end - start;
  }

  bytes(value: Uint8Array): void {
    this.unsigned(value.length);
    this.raw(value);
  }

  string(value: string): void {
    const start = this.begin();
    // UTF-8 takes at most three bytes per UTF-16 unit.
    this.ensure(value.length * 3);
    if (value.length > SHORT_TEXT || !this.#ascii(value)) {
      this.position += utf8Write.call(this.buffer, value, this.position, this.buffer.length - this.position);
    }
    this.end(start);
  }

  /** False, and nothing written, when `value` is not ASCII. */
  #ascii(value: string): boolean {
    const buffer = this.buffer;
    const start = this.position;
    for (let i = 0; i < value.length; i++) {
      const unit = value.charCodeAt(i);
      if (unit > 127) return false;
      buffer[start + i] = unit;
    }
    this.position = start + value.length;
    return true;
  }

  /** Opens a length-delimited field; pass the result to {@link end}. */
  begin(): number {
    this.ensure(1);
    return ++this.position;
  }

  /** Closes the field that {@link begin} opened at `start`, filling in its length. */
  end(start: number): void {
    const length = this.position - start;
    if (length < 128) {
      this.buffer[start - 1] = length;
      return;
    }
    this.#moveEnd(start, 1, length);
  }

  /**
   * Like {@link begin} for a field that often exceeds 127 bytes. It reserves two length bytes, enough for up to 16 KiB.
   */
  beginLong(): number {
    this.ensure(2);
    this.position += 2;
    return this.position;
  }

  endLong(start: number): void {
    const length = this.position - start;
    if (length >= 0x4000) {
      this.#moveEnd(start, 2, length);
      return;
    }
    this.buffer[start - 2] = (length & 0x7f) | 0x80;
    this.buffer[start - 1] = length >> 7;
  }

  /** Shifts the body, because its length needs more than the `reserved` bytes before `start`. */
  #moveEnd(start: number, reserved: number, length: number): void {
    const extra = (length < 0x4000 ? 2 : length < 0x200000 ? 3 : length < 0x10000000 ? 4 : 5) - reserved;
    this.ensure(extra);
    this.buffer.copyWithin(start + extra, start, this.position);
    const finish = this.position + extra;
    this.position = start - reserved;
    this.#varint32(length);
    this.position = finish;
  }
}

/**
 * Returns the encoded size of a field with `length` bytes and a one-byte tag, for encoders that write lengths first. An
 * empty field is omitted.
 */
export function fieldBytes(length: number): number {
  if (length === 0) return 0;
  return length + (length < 0x80 ? 2 : length < 0x4000 ? 3 : length < 0x20_0000 ? 4 : length < 0x1000_0000 ? 5 : 6);
}

/** Kept between calls unless a large message has made it grow beyond this. */
const SCRATCH_BYTES_MAX = 1 << 20;
let scratch: Writer | undefined;

/** Runs `write` over `message` with a shared writer; the result is owned by the caller. */
export function encodeWith<T>(write: (message: T, writer: Writer) => void, message: T): Uint8Array {
  const writer = scratch ?? new Writer();
  // Take the writer while it is in use, so that an exception cannot leave a partial message in it.
  scratch = undefined;
  writer.position = 0;
  write(message, writer);
  const bytes = writer.finish();
  if (writer.buffer.length <= SCRATCH_BYTES_MAX) scratch = writer;
  return bytes;
}
