/** A growable buffer for encoding rows and columns, with methods for each byte order that the formats use. */

/** V8 keeps a typed array of this size on its heap, where it is much cheaper to allocate than a larger one. */
const FIRST_BYTES = 64;
/** Up to this size, a loop copies bytes faster than a call that needs a view. */
const SHORT_COPY_BYTES = 48;
const SCRATCH = new DataView(new ArrayBuffer(8));
const SCRATCH_BYTES = new Uint8Array(SCRATCH.buffer);

/** Copies `source[start, end)` to `target` at offset `at`. */
export function copyRange(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void {
  if (end - start > SHORT_COPY_BYTES) target.set(source.subarray(start, end), at);
  else for (let from = start, to = at; from < end; ) target[to++] = source[from++] as number;
}

export class ByteSink {
  bytes: Uint8Array;
  length = 0;

  constructor(capacity = FIRST_BYTES) {
    this.bytes = new Uint8Array(capacity);
  }

  /** Ensures capacity for `count` more bytes. */
  reserve(count: number): void {
    if (this.length + count > this.bytes.length) this.#grow(this.length + count);
  }

  #grow(needed: number): void {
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

  f64be(value: number): void {
    SCRATCH.setFloat64(0, value);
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

  /** Returns a copy of the contents. */
  take(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  clear(): void {
    this.length = 0;
  }
}
