/**
 * Splits a region that would overload any store, so that the new part has as much load as another store can take. The
 * split keys come from the samples or the buckets that stores report.
 */
import type { HotKind } from '../../cluster/flow.ts';
import type { HotBucket } from '../../cluster/hot-buckets.ts';
import type { SplitPoint } from '../../cluster/loads.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { Dimension } from './hot-config.ts';

/** Buckets have no query counts, so key counts are used instead. */
function loadOf(bucket: HotBucket, kind: HotKind, dimension: Dimension): number {
  if (kind === 'read') return dimension === 'byte' ? bucket.readBytes : bucket.readKeys;
  return dimension === 'byte' ? bucket.writeBytes : bucket.writeKeys;
}

/** A bucket boundary, and the fraction of the region's load on its lighter side. */
export interface Cut {
  readonly key: string;
  readonly share: number;
}

/**
 * Finds the boundary that splits off about `share` of the region's load, at either end. Returns undefined if one bucket
 * has all the load.
 */
export function cutOff(
  region: RegionInfo,
  buckets: readonly HotBucket[],
  kind: HotKind,
  dimension: Dimension,
  share: number,
): Cut | undefined {
  return bucketPoints(region, buckets, kind, dimension)
    .map((point) => ({ key: point.key, share: Math.min(point.share, 1 - point.share) }))
    .sort((a, b) => Math.abs(a.share - share) - Math.abs(b.share - share))[0];
}

/** Returns the bucket boundaries that have load on both sides. */
export function bucketPoints(
  { startKey, endKey }: RegionInfo,
  buckets: readonly HotBucket[],
  kind: HotKind,
  dimension: Dimension,
): SplitPoint[] {
  const total = buckets.reduce((sum, bucket) => sum + loadOf(bucket, kind, dimension), 0);
  const points: SplitPoint[] = [];
  let left = 0;
  for (const bucket of buckets) {
    const key = bucket.startKey;
    const isInside = key > startKey && (endKey === '' || key < endKey);
    if (isInside && left > 0 && left < total) points.push({ key, share: left / total });
    left += loadOf(bucket, kind, dimension);
  }
  return points;
}

/**
 * Chooses keys that split off parts of at least `part`, until those of at most `partMax` add up to `all`. All three are
 * shares of the region's load. Returns no keys if no part would be small enough.
 */
export function keysToShed(
  points: readonly SplitPoint[],
  { all, part, partMax }: Readonly<Record<'all' | 'part' | 'partMax', number>>,
): string[] {
  const keys: string[] = [];
  let [before, shed] = [0, 0];
  for (const [i, { key, share }] of points.entries()) {
    if (shed >= all) return keys;
    // A smaller part ends before a hot key.
    if (share - before < part && (points[i + 1]?.share ?? 1) - before <= partMax) continue;
    if (share - before <= partMax) shed += share - before;
    keys.push(key);
    before = share;
  }
  return shed > 0 || 1 - before <= partMax ? keys : [];
}
