/** Operations on lists of key ranges. */

import { compareBytes } from './bytes.ts';
import { ALL_KEYS, earlierEnd, isBeforeEnd, type KeyRange, overlapOf } from './key-range.ts';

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

/**
 * Covers sorted, disjoint ranges with at most `countMax` of them. It closes the gaps whose bounds have the longest common
 * prefix, which are the likeliest to have few keys.
 */
export function widened(ranges: readonly KeyRange[], countMax: number): readonly KeyRange[] {
  if (ranges.length <= countMax) return ranges;
  const gaps = ranges.slice(1).map(({ startKey }, before) => {
    const { endKey } = ranges[before] as KeyRange;
    const differs = endKey.findIndex((byte, i) => byte !== startKey[i]);
    return { startKey: endKey, endKey: startKey, commonBytes: differs < 0 ? endKey.length : differs };
  });
  const closed = gaps.sort((a, b) => b.commonBytes - a.commonBytes).slice(0, ranges.length - countMax);
  return unionOf([...ranges, ...closed]);
}

/** Divides `range` so that each part is either inside or outside of `inner`. */
export function splitAt(range: KeyRange, inner: readonly KeyRange[]): KeyRange[] {
  const inside = inner.flatMap((one) => overlapOf(one, range) ?? []);
  return [...inside, ...gapsOf(range, inside)];
}

/** Returns the items that overlap `range`, by binary search. The items are sorted and disjoint. */
export function overlapping<T extends KeyRange>(items: readonly T[], range: KeyRange): T[] {
  const firstThat = (holds: (item: T) => boolean): number => {
    let [low, high] = [0, items.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (holds(items[middle] as T)) high = middle;
      else low = middle + 1;
    }
    return low;
  };
  return items.slice(
    firstThat(({ endKey }) => isBeforeEnd(range.startKey, endKey)),
    firstThat(({ startKey }) => !isBeforeEnd(startKey, range.endKey)),
  );
}

/** Keeps the items that overlap `range`, and limits them to it. */
export function clip<T extends KeyRange>(items: readonly T[], range: KeyRange): T[] {
  return items.flatMap((item) => {
    const overlap = overlapOf(item, range);
    return overlap === undefined ? [] : [{ ...item, ...overlap }];
  });
}

/** Returns the parts of the ranges that are outside of all `removed` ones. */
export function without(ranges: readonly KeyRange[], removed: readonly KeyRange[]): KeyRange[] {
  const union = unionOf(removed);
  return ranges.flatMap((range) => gapsOf(range, overlapping(union, range)));
}
