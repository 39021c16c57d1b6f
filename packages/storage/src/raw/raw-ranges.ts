/**
 * Scan ranges. A forward scan covers [start, end). A reverse scan has its bounds swapped and covers the keys below
 * `start` down to `end`. An empty end is unbounded. Ranges are clipped to the region, and the client continues from its
 * boundary.
 */
import { compareBytes, laterStart } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import type { kvrpcpb, metapb } from '../common/messages.ts';
import { scanStartInRegion } from '../common/region-check.ts';
import { keyNotInRegion } from '../common/region-errors.ts';
import type { RawLayout } from './layout.ts';
import type { RegionFailure } from './raw-command.ts';

function smaller(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) < 0 ? a : b;
}

/** `start` is where the scan begins, in either direction. */
export function openRange(
  layout: RawLayout,
  start: Uint8Array,
  end: Uint8Array,
  reverse: boolean,
  region: metapb.Region,
): DataRange | RegionFailure {
  const [startKey, endKey] = [layout.bound(start), layout.bound(end)];
  if (!scanStartInRegion(startKey, region)) return { regionError: keyNotInRegion(startKey, region) };
  const first = dataKey(region.startKey);
  const last = dataEndKey(region.endKey);
  if (reverse) return { lower: laterStart(dataKey(endKey), first), upper: smaller(dataKey(startKey), last) };
  return { lower: laterStart(dataKey(startKey), first), upper: smaller(dataEndKey(endKey), last) };
}

/**
 * Resolves the ranges of a batch scan. An empty end means the start of the next range, or the region's end for the
 * last.
 */
export function resolveRanges(
  layout: RawLayout,
  ranges: readonly kvrpcpb.KeyRange[],
  reverse: boolean,
  region: metapb.Region,
): DataRange[] | string | RegionFailure {
  const out: DataRange[] = [];
  for (const [i, { startKey, endKey: given }] of ranges.entries()) {
    const endKey = given.length === 0 ? (ranges[i + 1]?.startKey ?? given) : given;
    const order = compareBytes(startKey, endKey);
    if (endKey.length > 0 && (reverse ? order <= 0 : order >= 0)) return 'Invalid KeyRanges';
    const range = openRange(layout, startKey, endKey, reverse, region);
    if ('regionError' in range) return range;
    out.push(range);
  }
  return out;
}
