/**
 * TSO timestamps have wall-clock milliseconds in the high 46 bits and a logical counter in the low 18 bits. Zero means
 * no timestamp, and {@link TS_MAX} means "read the latest version".
 */

export const LOGICAL_BITS = 18;
export const TS_MAX: bigint = 2n ** 64n - 1n;
const LOGICAL_SHIFT = BigInt(LOGICAL_BITS);
const LOGICAL_MASK = (1n << LOGICAL_SHIFT) - 1n;

export function composeTimestamp(physicalMs: number, logical: number): bigint {
  return (BigInt(physicalMs) << LOGICAL_SHIFT) | BigInt(logical);
}

export function physicalMsOf(timestamp: bigint): number {
  return Number(timestamp >> LOGICAL_SHIFT);
}

export function logicalOf(timestamp: bigint): number {
  return Number(timestamp & LOGICAL_MASK);
}

export function laterTs(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

export function earlierTs(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

/** The longest lease of a range fence, and so the longest time for which a killed command stops other writers. */
export const FENCE_LEASE_MS_MAX = 600_000;
