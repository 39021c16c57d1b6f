/**
 * Half-open key ranges. As in TiKV's protocol, an empty end key is unbounded, so a region is a {@link KeyRange} too.
 * An empty start key needs no special case, because it sorts first. Never compare an end key with `compareBytes`: an
 * unbounded end would sort before every key.
 */
import { compareBytes, EMPTY_BYTES, prefixEnd } from './bytes.ts';

/** The keys in `[startKey, endKey)`, as bytes or as `latin1` strings. */
export interface KeyRange<Key extends Uint8Array | string = Uint8Array> {
  readonly startKey: Key;
  /** An empty end key is unbounded. */
  readonly endKey: Key;
}

/** A {@link KeyRange} with the field names of scan options, which the client and the engine pass on unchanged. */
export interface KeySpan<Key extends Uint8Array | string = Uint8Array> {
  readonly start: Key;
  readonly end: Key;
}

export const ALL_KEYS: KeyRange = { startKey: EMPTY_BYTES, endKey: EMPTY_BYTES };

/** Returns the range of the keys that start with `prefix`. */
export function prefixRange(prefix: Uint8Array): KeyRange {
  return { startKey: prefix, endKey: prefixEnd(prefix) };
}

export function isBeforeEnd(key: Uint8Array, endKey: Uint8Array): boolean {
  return endKey.length === 0 || compareBytes(key, endKey) < 0;
}

/** Whether a range that ends at `inner` ends no later than one that ends at `outer`. */
export function endsNoLater(inner: Uint8Array, outer: Uint8Array): boolean {
  return outer.length === 0 || (inner.length > 0 && compareBytes(inner, outer) <= 0);
}

export function laterStart(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) >= 0 ? a : b;
}

export function earlierEnd(a: Uint8Array, b: Uint8Array): Uint8Array {
  return endsNoLater(a, b) ? a : b;
}

export function laterEnd(a: Uint8Array, b: Uint8Array): Uint8Array {
  return endsNoLater(a, b) ? b : a;
}

export function rangeContains({ startKey, endKey }: KeyRange, key: Uint8Array): boolean {
  return compareBytes(startKey, key) <= 0 && isBeforeEnd(key, endKey);
}

export function rangeCovers(outer: KeyRange, inner: KeyRange): boolean {
  return compareBytes(outer.startKey, inner.startKey) <= 0 && endsNoLater(inner.endKey, outer.endKey);
}

/** Whether two non-empty ranges have a key in common. */
export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return isBeforeEnd(b.startKey, a.endKey) && isBeforeEnd(a.startKey, b.endKey);
}

/** Returns the keys that are in both ranges, or undefined if there are none. */
export function overlapOf(a: KeyRange, b: KeyRange): KeyRange | undefined {
  const startKey = laterStart(a.startKey, b.startKey);
  const endKey = earlierEnd(a.endKey, b.endKey);
  return isBeforeEnd(startKey, endKey) ? { startKey, endKey } : undefined;
}
