/** Reads numbers and strings from encoded bytes. Reading past the end throws {@link QueryError}. */
import { invalidData } from './eval-error.ts';

export class ByteSource {
  readonly bytes: Uint8Array;
  at: number;
  readonly end: number;
  /** The view is created on first use, because most sources never need it. */
  #made: DataView | undefined;

  constructor(bytes: Uint8Array, at = 0, end = bytes.length) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  get #view(): DataView {
    const { buffer, byteOffset, byteLength } = this.bytes;
    return (this.#made ??= new DataView(buffer, byteOffset, byteLength));
  }

  get left(): number {
    return this.end - this.at;
  }

  #take(count: number): number {
    const { at } = this;
    if (count < 0 || at + count > this.end) throw invalidData('unexpected end of data');
    this.at = at + count;
    return at;
  }

  u8(): number {
    return this.bytes[this.#take(1)] as number;
  }

  u16le(): number {
    const at = this.#take(2);
    return (this.bytes[at] as number) | ((this.bytes[at + 1] as number) << 8);
  }

  u32le(): number {
    return this.u16le() + this.u16le() * 0x1_0000;
  }

  u64be(): bigint {
    return this.#view.getBigUint64(this.#take(8));
  }

  u64le(): bigint {
    return this.#view.getBigUint64(this.#take(8), true);
  }

  f32le(): number {
    return this.#view.getFloat32(this.#take(4), true);
  }

  f64le(): number {
    return this.#view.getFloat64(this.#take(8), true);
  }

  /** Reads a memcomparable integer: eight big-endian bytes with the sign bit flipped. */
  orderedI64(): bigint {
    return BigInt.asIntN(64, this.u64be() ^ (1n << 63n));
  }

  /** Reads a memcomparable double. */
  orderedF64(): number {
    const at = this.#take(8);
    const bits = this.#view.getBigUint64(at);
    const plain = bits >> 63n === 1n ? bits ^ (1n << 63n) : BigInt.asUintN(64, ~bits);
    return f64OfBits(plain);
  }

  varU64(): bigint {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = this.u8();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
      if (shift >= 63n) throw invalidData('a varint is longer than 10 bytes');
    }
  }

  varI64(): bigint {
    const value = this.varU64();
    return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
  }

  /** Returns a view of the next `count` bytes. */
  raw(count: number): Uint8Array {
    const at = this.#take(count);
    return this.bytes.subarray(at, at + count);
  }

  /** Reads bytes that are prefixed with their length. */
  compactBytes(): Uint8Array {
    return this.raw(Number(this.varI64()));
  }
}

const SCRATCH = new DataView(new ArrayBuffer(8));

function f64OfBits(bits: bigint): number {
  SCRATCH.setBigUint64(0, bits);
  return SCRATCH.getFloat64(0);
}

/** Returns the memcomparable bits of a double, which {@link ByteSource.orderedF64} reads. */
export function orderedBitsOfF64(value: number): bigint {
  SCRATCH.setFloat64(0, value);
  const bits = SCRATCH.getBigUint64(0);
  return bits >> 63n === 0n ? bits | (1n << 63n) : BigInt.asUintN(64, ~bits);
}
