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

export function intOf(value: bigint): Int {
  const number = Number(value);
  return isExact(number) ? number : value;
}

/** Converts a double that has no fraction. */
export const intOfWhole = (whole: number): Int => (isExact(whole) ? whole + 0 : BigInt(whole));

/** Interprets the 64 bits of a signed integer as unsigned. */
export const asUnsigned = (value: Int): Int => (value >= 0 ? value : BigInt.asUintN(64, BigInt(value)));

/** Returns the lowest `bits` bits as a signed number. `bits` is at most 32. */
export function lowBits(value: Int, bits: number): number {
  return typeof value === 'number' ? (value << (32 - bits)) >> (32 - bits) : Number(BigInt.asIntN(bits, value));
}

export function addInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' && isExact(a + b) ? a + b : intOf(BigInt(a) + BigInt(b));
}

export function subtractInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' && isExact(a - b) ? a - b : intOf(BigInt(a) - BigInt(b));
}

export function multiplyInts(a: Int, b: Int): Int {
  // The addition turns -0 into 0.
  return typeof a === 'number' && typeof b === 'number' && isExact(a * b) ? a * b + 0 : intOf(BigInt(a) * BigInt(b));
}

/** Rounds toward zero. `b` must not be 0. */
export function divideInts(a: Int, b: Int): Int {
  return typeof a === 'number' && typeof b === 'number' ? Math.trunc(a / b) + 0 : intOf(BigInt(a) / BigInt(b));
}

/** The result has the sign of `a`. `b` must not be 0. */
export function remainderOfInts(a: Int, b: Int): Int {
  if (typeof a === 'number' && typeof b === 'number') return a - Math.trunc(a / b) * b;
  return intOf(BigInt(a) % BigInt(b));
}
