/**
 * Keys that stay in one region: those that begin with the same word in braces, as in Redis Cluster.
 *
 *   {order-17}/head  {order-17}/line/1  {order-17}/line/2     never parted
 *   order/17/head                                             no group
 *
 * Whoever wants a region to be cut inside a group gets the cut in front of it, or behind it where the region begins with the group. All splits
 * pass here: those of the size and load checks, of PD and of clients. Merging parts nothing.
 */
import { compareBytes, prefixEnd } from '@tessera/base';
import { decodeBytes, encodeBytes, findEncodedEnd, keyModeOf } from '@tessera/codec';
import type { Region } from '@tessera/proto/metapb';

const OPEN = 0x7b;
const CLOSE = 0x7d;
/** Mode and keyspace in front of a raw key of API V2. */
const KEYSPACE_PREFIX_BYTES = 4;
/** A longer word names no group: values that happen to begin with a brace, such as JSON, would be looked through. */
const WORD_BYTES_MAX = 256;

/** The keys, each moved out of the group that it would part; some may be equal, or outside of the region, afterwards. */
export function withoutParting(region: Region, keys: readonly Uint8Array[]): Uint8Array[] {
  return keys.map((key) => {
    const group = groupOf(key);
    if (group === undefined) return key;
    return compareBytes(group.start, region.startKey) > 0 ? group.start : group.end;
  });
}

/** Of a region's border, which is encoded unless it is of raw pairs in API V1. */
function groupOf(border: Uint8Array): { readonly start: Uint8Array; readonly end: Uint8Array } | undefined {
  const isEncoded = isEncodedKey(border);
  const key = isEncoded ? decodeBytes(border) : border;
  const from = isEncoded && keyModeOf(key) === 'raw' ? KEYSPACE_PREFIX_BYTES : 0;
  if (key[from] !== OPEN) return undefined;
  const close = key.subarray(from, from + WORD_BYTES_MAX).indexOf(CLOSE);
  if (close < 2) return undefined;
  const start = key.subarray(0, from + close + 1);
  const end = prefixEnd(start);
  return isEncoded ? { start: encodeBytes(start), end: encodeBytes(end) } : { start, end };
}

function isEncodedKey(key: Uint8Array): boolean {
  return findEncodedEnd(key) === key.length;
}
