/**
 * Fixed-width 64-bit integers in keys and values. They are big-endian, so that byte order equals numeric order. The
 * "desc" form is the complement, so that newer timestamps sort first.
 *
 * Hot paths use two uint32 halves, `high` and `low`. Each bigint shift or `Number` conversion calls into V8's runtime
 * and takes 40 ns or more, so bigints are split and joined through typed arrays that share one buffer.
 */
import { u32beAt } from '@tessera/base';

const WHOLE = new BigUint64Array(1);
/** All supported platforms are little-endian, so the low half comes first. */
const HALVES = new Uint32Array(WHOLE.buffer);

/** The low and the high half of `value` modulo 2^64, borrowed until the next call of this file's functions. */
export function halvesOf(value: bigint): Uint32Array {
  WHOLE[0] = value;
  return HALVES;
}

export function u64OfHalves(high: number, low: number): bigint {
  HALVES[0] = low;
  HALVES[1] = high;
  return WHOLE[0] as bigint;
}

// HOT: every versioned key passes here.
export function writeU64Halves(target: Uint8Array, offset: number, high: number, low: number): void {
  target[offset] = high >>> 24;
  target[offset + 1] = high >>> 16;
  target[offset + 2] = high >>> 8;
  target[offset + 3] = high;
  target[offset + 4] = low >>> 24;
  target[offset + 5] = low >>> 16;
  target[offset + 6] = low >>> 8;
  target[offset + 7] = low;
}

export function writeU64(target: Uint8Array, offset: number, value: bigint): void {
  const halves = halvesOf(value);
  writeU64Halves(target, offset, halves[1] as number, halves[0] as number);
}

export function readU64(bytes: Uint8Array, offset: number): bigint {
  return u64OfHalves(u32beAt(bytes, offset), u32beAt(bytes, offset + 4));
}

/** Writes a non-negative safe integer, such as an id or a number of seconds. */
export function writeU64Number(target: Uint8Array, offset: number, value: number): void {
  writeU64Halves(target, offset, Math.floor(value / 4_294_967_296), value >>> 0);
}

/** Reads the value as a number. Values of 2^53 and above lose their low bits, which is acceptable only for times. */
export function readU64Approximate(bytes: Uint8Array, offset: number): number {
  return u32beAt(bytes, offset) * 4_294_967_296 + u32beAt(bytes, offset + 4);
}

export function writeU64DescHalves(target: Uint8Array, offset: number, high: number, low: number): void {
  writeU64Halves(target, offset, ~high, ~low);
}

export function writeU64Desc(target: Uint8Array, offset: number, value: bigint): void {
  const halves = halvesOf(value);
  writeU64DescHalves(target, offset, halves[1] as number, halves[0] as number);
}

export function readU64Desc(bytes: Uint8Array, offset: number): bigint {
  return u64OfHalves(~u32beAt(bytes, offset), ~u32beAt(bytes, offset + 4));
}
