/**
 * Splits a region that would overload any store, so that the new part has as much load as another store can take. The
 * split key comes from the per-bucket load that stores report.
 */
import type { HotKind } from '../../cluster/flow.ts';
import type { HotBucket } from '../../cluster/hot-buckets.ts';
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
  { startKey, endKey }: RegionInfo,
  buckets: readonly HotBucket[],
  kind: HotKind,
  dimension: Dimension,
  share: number,
): Cut | undefined {
  const load = (bucket: HotBucket): number => loadOf(bucket, kind, dimension);
  const total = buckets.reduce((sum, bucket) => sum + load(bucket), 0);
  let best: Cut | undefined;
  let left = 0;
  for (const bucket of buckets) {
    const key = bucket.startKey;
    const cut = { key, share: Math.min(left, total - left) / total };
    const isInside = key > startKey && (endKey === '' || key < endKey);
    const isCloser = best === undefined || Math.abs(cut.share - share) < Math.abs(best.share - share);
    if (isInside && cut.share > 0 && isCloser) best = cut;
    left += load(bucket);
  }
  return best;
}
