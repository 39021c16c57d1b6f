/** Operations on lists of key ranges. */

import type { KeyRange } from '@tessera/base';
import { ALL_KEYS, compareBytes, earlierEnd, isBeforeEnd, overlapOf } from '@tessera/base';

/** The parts of `range` that no range of `done` covers. */
export function gapsOf(range: KeyRange, done: readonly KeyRange[]): KeyRange[] {
  const sorted = [...done].sort((a, b) => compareBytes(a.startKey, b.startKey));
  const gaps: KeyRange[] = [];
  let at: Uint8Array | undefined = range.startKey;
  for (const { startKey, endKey } of sorted) {
    if (at === undefined) break;
    if (compareBytes(startKey, at) > 0) gaps.push({ startKey: at, endKey: earlierEnd(startKey, range.endKey) });
    if (endKey.length === 0) at = undefined;
    else if (compareBytes(endKey, at) > 0) at = endKey;
    if (at !== undefined && !isBeforeEnd(at, range.endKey)) at = undefined;
  }
  if (at !== undefined) gaps.push({ startKey: at, endKey: range.endKey });
  return gaps;
}

/** Returns the keys of all ranges as sorted, disjoint ranges. */
export function unionOf(ranges: readonly KeyRange[]): KeyRange[] {
  return gapsOf(ALL_KEYS, gapsOf(ALL_KEYS, ranges));
}

/** Divides `range` so that each part is either inside or outside of `inner`. */
export function splitAt(range: KeyRange, inner: readonly KeyRange[]): KeyRange[] {
  const inside = inner.flatMap((one) => overlapOf(one, range) ?? []);
  return [...inside, ...gapsOf(range, inside)];
}

/** Keeps the items that overlap `range`, and limits them to it. */
export function clip<T extends KeyRange>(items: readonly T[], range: KeyRange): T[] {
  return items.flatMap((item) => {
    const overlap = overlapOf(item, range);
    return overlap === undefined ? [] : [{ ...item, ...overlap }];
  });
}
