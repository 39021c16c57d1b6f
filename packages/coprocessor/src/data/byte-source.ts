/** Reads numbers and texts out of stored bytes. Throws {@link QueryError} at their end. */
import { invalidData } from '../eval-error.ts';

export class ByteSource {
  readonly bytes: Uint8Array;
  at: number;
  readonly end: number;
  /** Made when a number is read that needs it: most sources give a few bytes. */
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

  /** Eight bytes with the sign bit flipped, so that they order as numbers do. */
  orderedI64(): bigint {
    return BigInt.asIntN(64, this.u64be() ^ (1n << 63n));
  }

  /** A double whose bytes order as numbers do. */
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
      if (shift >= 63n) throw invalidData('a number of variable length has no end');
    }
  }

  varI64(): bigint {
    const value = this.varU64();
    return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
  }

  /** A view. */
  raw(count: number): Uint8Array {
    const at = this.#take(count);
    return this.bytes.subarray(at, at + count);
  }

  /** Bytes behind their length. */
  compactBytes(): Uint8Array {
    return this.raw(Number(this.varI64()));
  }
}

const SCRATCH = new DataView(new ArrayBuffer(8));

function f64OfBits(bits: bigint): number {
  SCRATCH.setBigUint64(0, bits);
  return SCRATCH.getFloat64(0);
}

/** The bits of a double, as {@link ByteSource.orderedF64} reads them. */
export function orderedBitsOfF64(value: number): bigint {
  SCRATCH.setFloat64(0, value);
  const bits = SCRATCH.getBigUint64(0);
  return bits >> 63n === 0n ? bits | (1n << 63n) : BigInt.asUintN(64, ~bits);
}
