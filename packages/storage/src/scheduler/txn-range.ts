/**
 * Checks the user keys and ranges of transactional requests against their region, whose boundaries are encoded keys.
 */

import { compareBytes, type KeyRange, toHex } from '@tessera/base';
import { compareEncoded, dataEndKey, dataKey, encodeBytes, keyAtBoundary, txnDataKey } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { kvrpcpb, metapb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { keyNotInRegion } from '../common/region-errors.ts';

// HOT
export function checkKeyInRegion(key: Uint8Array, region: metapb.Region): RegionError | undefined {
  const { startKey, endKey } = region;
  const isInside = compareEncoded(key, startKey) >= 0 && (endKey.length === 0 || compareEncoded(key, endKey) < 0);
  return isInside ? undefined : keyNotInRegion(encodeBytes(key), region);
}

/** Returns the error for the first key that is outside the region. */
export function checkKeysInRegion(keys: readonly Uint8Array[], region: metapb.Region): RegionError | undefined {
  for (let i = 0; i < keys.length; i++) {
    const error = checkKeyInRegion(keys[i] as Uint8Array, region);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** Returns the whole range of a region. */
export function rangeOfRegion(region: KeyRange): DataRange {
  return { lower: dataKey(region.startKey), upper: dataEndKey(region.endKey) };
}

/**
 * Returns an error if a scan's end key is beyond the region. The scan would stop at the boundary, and the result would
 * look complete. Clients that know the region never request more than its range.
 */
export function endBeyondRegion(
  { startKey, endKey, reverse }: kvrpcpb.ScanRequest,
  region: metapb.Region,
): KeyErrorInit | undefined {
  if (endKey.length === 0) return undefined;
  const border = reverse ? region.startKey : region.endKey;
  // Compare user keys, because a boundary created for raw keys need not be a valid encoded key.
  const order = border.length === 0 ? 0 : compareBytes(endKey, keyAtBoundary(border));
  if (reverse ? order >= 0 : order <= 0) return undefined;
  const [start, end] = [encodeBytes(startKey), encodeBytes(endKey)];
  const range = (reverse ? [end, start] : [start, end]).map(shownKey).join(', ');
  const bound = [region.startKey, region.endKey].map(shownKey).join(', ');
  const sentence = `Request range exceeds bound, request range:[${range}), physical bound:[${bound})`;
  return { abort: `Error(InvalidReqRange): ${sentence}` };
}

const shownKey = (key: Uint8Array): string => toHex(key).toUpperCase();

/**
 * Returns the user key range `[start, end)`, or `[end, start)` in reverse, clipped to the region. An absent bound is
 * unbounded. The scan must start within the region.
 */
export function rangeInRegion(
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  reverse: boolean,
  region: metapb.Region,
): DataRange | { readonly regionError: RegionError } {
  const all = rangeOfRegion(region);
  const from = start === undefined ? undefined : encodeBytes(start);
  if (start !== undefined && from !== undefined) {
    // The region's end key is also allowed, because a reverse scan starts there.
    const isBeyond = region.endKey.length > 0 && compareBytes(start, keyAtBoundary(region.endKey)) > 0;
    if (isBeyond || compareBytes(from, region.startKey) < 0) return { regionError: keyNotInRegion(from, region) };
  }
  const first = from === undefined ? undefined : txnDataKey(start as Uint8Array);
  const last = end === undefined ? undefined : txnDataKey(end);
  const [low, high] = reverse ? [last, first] : [first, last];
  return {
    lower: low !== undefined && compareBytes(low, all.lower) > 0 ? low : all.lower,
    upper: high !== undefined && compareBytes(high, all.upper) < 0 ? high : all.upper,
  };
}
