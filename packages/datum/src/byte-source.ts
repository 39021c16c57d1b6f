/** Reads numbers and strings from encoded bytes. Reading past the end throws {@link QueryError}. */
import { i32leAt } from '@tessera/base';
import { invalidData } from './eval-error.ts';

export { i32leAt };

export class ByteSource {
  readonly bytes: Uint8Array;
  at: number;
  readonly end: number;

  constructor(bytes: Uint8Array, at = 0, end = bytes.length) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  /** Copies the next bytes to the start of a shared view, which is cheaper than creating a view of the source. */
  #view(count: number): DataView {
    const at = this.#take(count);
    for (let i = 0; i < count; i++) SCRATCH.setUint8(i, this.bytes[at + i] as number);
    return SCRATCH;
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
    return this.#view(8).getBigUint64(0);
  }

  u64le(): bigint {
    return this.#view(8).getBigUint64(0, true);
  }

  f32le(): number {
    return this.#view(4).getFloat32(0, true);
  }

  /** Reads a memcomparable integer: eight big-endian bytes with the sign bit flipped. */
  orderedI64(): bigint {
    return BigInt.asIntN(64, this.u64be() ^ (1n << 63n));
  }

  /** Reads a memcomparable double. */
  orderedF64(): number {
    return orderedF64At(this.bytes, this.#take(8));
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

  skip(count: number): void {
    this.#take(count);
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

/** The highest bit of a 32-bit integer. Memcomparable numbers have it flipped. */
export const SIGN_BIT: number = 1 << 31;

export function i32beAt(bytes: Uint8Array, at: number): number {
  const first = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return first | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number);
}

export function u16leAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

export function f64leAt(bytes: Uint8Array, at: number): number {
  SCRATCH.setInt32(0, i32leAt(bytes, at + 4));
  SCRATCH.setInt32(4, i32leAt(bytes, at));
  return SCRATCH.getFloat64(0);
}

export function orderedF64At(bytes: Uint8Array, at: number): number {
  const high = i32beAt(bytes, at);
  const low = i32beAt(bytes, at + 4);
  SCRATCH.setInt32(0, high < 0 ? high ^ SIGN_BIT : ~high);
  SCRATCH.setInt32(4, high < 0 ? low : ~low);
  return SCRATCH.getFloat64(0);
}

/** Compares `a[aStart, aEnd)` with `b[bStart, bEnd)` bytewise. */
export function compareSpans(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const length = Math.min(aEnd - aStart, bEnd - bStart);
  for (let i = 0; i < length; i++) {
    const difference = (a[aStart + i] as number) - (b[bStart + i] as number);
    if (difference !== 0) return difference;
    // The native comparison is faster for a long common prefix.
    if (i === 128) return Buffer.compare(a.subarray(aStart, aEnd), b.subarray(bStart, bEnd));
  }
  return aEnd - aStart - (bEnd - bStart);
}

/** Returns the memcomparable bits of a double, which {@link ByteSource.orderedF64} reads. */
export function orderedBitsOfF64(value: number): bigint {
  SCRATCH.setFloat64(0, value);
  const bits = SCRATCH.getBigUint64(0);
  return bits >> 63n === 0n ? bits | (1n << 63n) : BigInt.asUintN(64, ~bits);
}
