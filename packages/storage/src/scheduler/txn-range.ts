/** User keys and ranges of transactional requests, checked against their region, whose borders are encoded keys. */
import { compareBytes, toHex } from '@tessera/base';
import { compareEncoded, dataEndKey, dataKey, encodeBytes, keyAtBorder } from '@tessera/codec';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { kvrpcpb, metapb } from '../messages.ts';
import type { RegionError } from '../raft-kv.ts';
import { keyNotInRegion } from '../region-errors.ts';

/** Data keys, half open. */
export interface TxnRange {
  readonly lower: Uint8Array;
  readonly upper: Uint8Array;
}

// HOT
export function checkKeyInRegion(key: Uint8Array, region: metapb.Region): RegionError | undefined {
  const { startKey, endKey } = region;
  const isInside = compareEncoded(key, startKey) >= 0 && (endKey.length === 0 || compareEncoded(key, endKey) < 0);
  return isInside ? undefined : keyNotInRegion(encodeBytes(key), region);
}

/** The error of the first key that the region does not hold. */
export function checkKeysInRegion(keys: readonly Uint8Array[], region: metapb.Region): RegionError | undefined {
  for (let i = 0; i < keys.length; i++) {
    const error = checkKeyInRegion(keys[i] as Uint8Array, region);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** All of a region. */
export function rangeOfRegion(region: metapb.Region): TxnRange {
  return { lower: dataKey(region.startKey), upper: dataEndKey(region.endKey) };
}

/**
 * Why a scan to `end` cannot be answered: it would have to end at the region's border, and look as if nothing came behind it. Clients that know the
 * region ask for no more than it has.
 */
export function endBeyondRegion(
  { startKey, endKey, reverse }: kvrpcpb.ScanRequest,
  region: metapb.Region,
): KeyErrorInit | undefined {
  if (endKey.length === 0) return undefined;
  const border = reverse ? region.startKey : region.endKey;
  // By keys: a border may be that of raw pairs, at which no encoded key ends.
  const order = border.length === 0 ? 0 : compareBytes(endKey, keyAtBorder(border));
  if (reverse ? order >= 0 : order <= 0) return undefined;
  const [start, end] = [encodeBytes(startKey), encodeBytes(endKey)];
  const range = (reverse ? [end, start] : [start, end]).map(shownKey).join(', ');
  const bound = [region.startKey, region.endKey].map(shownKey).join(', ');
  const sentence = `Request range exceeds bound, request range:[${range}), physical bound:[${bound})`;
  return { abort: `Error(InvalidReqRange): ${sentence}` };
}

const shownKey = (key: Uint8Array): string => toHex(key).toUpperCase();

/**
 * `[start, end)` of user keys, backwards `[end, start)`, cut at the region's borders. An absent bound is open. Where the walk
 * begins must be in the region.
 */
export function rangeInRegion(
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  reverse: boolean,
  region: metapb.Region,
): TxnRange | { readonly regionError: RegionError } {
  const all = rangeOfRegion(region);
  const from = start === undefined ? undefined : encodeBytes(start);
  if (start !== undefined && from !== undefined) {
    // At the end, too, where a walk backwards starts.
    const isBeyond = region.endKey.length > 0 && compareBytes(start, keyAtBorder(region.endKey)) > 0;
    if (isBeyond || compareBytes(from, region.startKey) < 0) return { regionError: keyNotInRegion(from, region) };
  }
  const first = from === undefined ? undefined : dataKey(from);
  const last = end === undefined ? undefined : dataKey(encodeBytes(end));
  const [low, high] = reverse ? [last, first] : [first, last];
  return {
    lower: low !== undefined && compareBytes(low, all.lower) > 0 ? low : all.lower,
    upper: high !== undefined && compareBytes(high, all.upper) < 0 ? high : all.upper,
  };
}
