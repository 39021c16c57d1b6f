/**
 * Exact integers that allocate only if they are large. An {@link Int} is a number if its magnitude is below 2^53, and
 * otherwise a bigint. Each value therefore has one form, and JavaScript's comparison operators work on any two.
 */
export type Int = number | bigint;

/** Integers below this magnitude are exact in a double. */
export const EXACT_LIMIT: number = 2 ** 53;
export const I64_MIN: bigint = -(2n ** 63n);
export const I64_MAX: bigint = 2n ** 63n - 1n;
export const U64_MAX: bigint = 2n ** 64n - 1n;

export const isExact = (value: number): boolean => Math.abs(value) < EXACT_LIMIT;

/** `BigInt(number)` and `Number(bigint)` call V8's runtime, which takes several times as long as a detour through these. */
const BITS = new BigInt64Array(1);
const HALVES = new Int32Array(BITS.buffer);
const HALF = 2 ** 32;
const BIG_LIMIT = 2n ** 53n;

export function intOf(value: bigint): Int {
  if (value >= BIG_LIMIT || value <= -BIG_LIMIT) return value;
  BITS[0] = value;
  return (HALVES[1] as number) * HALF + ((HALVES[0] as number) >>> 0);
}

export function bigOfHalves(high: number, low: number): bigint {
  HALVES[0] = low;
  HALVES[1] = high;
  return BITS[0] as bigint;
}

export const bigOf = (value: Int): bigint =>
  typeof value === 'bigint' ? value : isExact(value) ? bigOfHalves(Math.floor(value / HALF), value) : BigInt(value);

/** Converts a double that has no fraction. */
export const intOfWhole = (whole: number): Int => (isExact(whole) ? whole + 0 : BigInt(whole));

/** Interprets the 64 bits of a signed integer as unsigned. */
export const asUnsigned = (value: Int): Int => (value >= 0 ? value : BigInt.asUintN(64, bigOf(value)));

/** Returns the lowest `bits` bits as a signed number. `bits` is at most 32. */
export function lowBits(value: Int, bits: number): number {
  if (typeof value === 'bigint') BITS[0] = value;
  return ((typeof value === 'number' ? value : (HALVES[0] as number)) << (32 - bits)) >> (32 - bits);
}

export function addInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' && isExact(a + b) ? a + b : intOf(bigOf(a) + bigOf(b));
}

export function subtractInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' && isExact(a - b) ? a - b : intOf(bigOf(a) - bigOf(b));
}

export function multiplyInts(a: Int, b: Int): Int {
  // The addition turns -0 into 0.
  return typeof a === 'number' && typeof b === 'number' && isExact(a * b) ? a * b + 0 : intOf(bigOf(a) * bigOf(b));
}

/** Rounds toward zero. `b` must not be 0. */
export function divideInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' ? Math.trunc(a / b) + 0 : intOf(bigOf(a) / bigOf(b));
}

/** The result has the sign of `a`. `b` must not be 0. */
export function remainderOfInts(a: Int, b: Int): Int {
  if (typeof a === 'number' && typeof b === 'number') return a - Math.trunc(a / b) * b;
  return intOf(bigOf(a) % bigOf(b));
}
