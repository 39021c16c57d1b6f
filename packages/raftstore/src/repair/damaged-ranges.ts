/**
 * Translates the engine's lost ranges into the ranges that a repair replaces.
 *
 * Replicas collect MVCC garbage independently, so they differ physically. Mixing the versions of one key from two
 * replicas could bring back a deleted value, or leave a write record without its value. A repair therefore replaces
 * whole keys, in the default and write column families together. Locks are never collected, and are repaired alone.
 */
import { fromLatin1, type KeySpan, latin1 } from '@tessera/base';
import { dataEndKey, dataKey, findEncodedEnd, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, type LostRange, spansWithin, unionOfSpans } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';

/** Column families that are repaired together. */
export interface FamilyGroup {
  readonly isLocks: boolean;
  readonly families: readonly ColumnFamily[];
}

export const LOCKS: FamilyGroup = { isLocks: true, families: [CF.lock] };
export const VALUES: FamilyGroup = { isLocks: false, families: [CF.default, CF.write] };

/** Appended to an encoded key, this sorts after all of its versions. */
const AFTER_VERSIONS = `${'\xff'.repeat(TIMESTAMP_BYTES)}\0`;

/** Returns the data keys of a region. */
export function spanOf({ startKey, endKey }: Region): KeySpan<string> {
  return { start: latin1(dataKey(startKey)), end: latin1(dataEndKey(endKey)) };
}

/** Returns the encoded key whose versions `bound` would separate, if there is one. */
function keySplitBy(bound: string): string | undefined {
  const end = 1 + findEncodedEnd(fromLatin1(bound).subarray(1));
  const suffix = bound.slice(end);
  const splits = end > 0 && suffix !== '' && suffix !== AFTER_VERSIONS && suffix.length <= AFTER_VERSIONS.length;
  return splits ? bound.slice(0, end) : undefined;
}

/** Returns the last boundary between two user keys that is not after `bound`. */
export function keyBoundaryBefore(bound: string): string {
  return keySplitBy(bound) ?? bound;
}

function keyBoundaryAfter(bound: string): string {
  const key = keySplitBy(bound);
  return key === undefined || key + AFTER_VERSIONS < bound ? bound : key + AFTER_VERSIONS;
}

/** Returns the sorted ranges of `region` in which this store has no usable copy of `group`. */
export function damagedSpans(lost: readonly LostRange[], region: Region, group: FamilyGroup): KeySpan<string>[] {
  const whole = spanOf(region);
  const inRegion = spansWithin(lost, whole).filter(({ cf }) => group.families.includes(cf));
  const widened = inRegion.map(({ start, end }) => ({ start: keyBoundaryBefore(start), end: keyBoundaryAfter(end) }));
  return spansWithin(unionOfSpans(widened), whole);
}
