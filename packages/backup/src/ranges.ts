/** Key ranges are half-open, and an empty end is unbounded. */
import { compareBytes } from '@tessera/base';
import type { UserRange } from './bulk-cluster.ts';

/** The parts of `range` that no range of `done` covers. */
export function gapsOf(range: UserRange, done: readonly UserRange[]): UserRange[] {
  const sorted = [...done].sort((a, b) => compareBytes(a.startKey, b.startKey));
  const gaps: UserRange[] = [];
  let at: Uint8Array | undefined = range.startKey;
  for (const { startKey, endKey } of sorted) {
    if (at === undefined) break;
    if (compareBytes(startKey, at) > 0) gaps.push({ startKey: at, endKey: least(startKey, range.endKey) });
    if (endKey.length === 0) at = undefined;
    else if (compareBytes(endKey, at) > 0) at = endKey;
    if (at !== undefined && range.endKey.length > 0 && compareBytes(at, range.endKey) >= 0) at = undefined;
  }
  if (at !== undefined) gaps.push({ startKey: at, endKey: range.endKey });
  return gaps;
}

export function least(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length === 0 || b.length === 0) return a.length === 0 ? b : a;
  return compareBytes(a, b) <= 0 ? a : b;
}

/** The larger of two start keys. */
export function later(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) >= 0 ? a : b;
}

/** Returns undefined if the ranges do not overlap. */
export function overlapOf(a: UserRange, b: UserRange): UserRange | undefined {
  const startKey = later(a.startKey, b.startKey);
  const endKey = least(a.endKey, b.endKey);
  return endKey.length > 0 && compareBytes(startKey, endKey) >= 0 ? undefined : { startKey, endKey };
}

export function laterTs(a: bigint, b: bigint): bigint {
  if (a > b) return a;
  return b;
}

/** Divides `range` so that each part is either inside or outside of `inner`. */
export function splitAt(range: UserRange, inner: readonly UserRange[]): UserRange[] {
  const inside = inner.flatMap((one) => overlapOf(one, range) ?? []);
  return [...inside, ...gapsOf(range, inside)];
}

/** Keeps the items that overlap `range`, and limits them to it. */
export function clip<T extends UserRange>(items: readonly T[], range: UserRange): T[] {
  return items.flatMap((item) => {
    const overlap = overlapOf(item, range);
    return overlap === undefined ? [] : [{ ...item, ...overlap }];
  });
}
