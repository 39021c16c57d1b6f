/**
 * Key groups: keys that start with the same tag in braces stay in one region, like hash tags in Redis Cluster.
 *
 *   {order-17}/head  {order-17}/line/1  {order-17}/line/2     never split
 *   order/17/head                                             not in a group
 *
 * A split key inside a group is moved to the start of the group, or to its end if the region starts with the group.
 * This applies to all splits: by size, by load, from PD and from clients. A merge cannot separate keys.
 */
import { compareBytes, prefixEnd } from '@tessera/base';
import { decodeBytes, encodeBytes, findEncodedEnd, keyModeOf } from '@tessera/codec';
import type { Region } from '@tessera/proto/metapb';

const OPEN = 0x7b;
const CLOSE = 0x7d;
/** The mode and keyspace prefix of an API V2 raw key. */
const KEYSPACE_PREFIX_BYTES = 4;
/** The maximum tag length. It bounds the scan of keys that merely start with a brace, such as JSON. */
const WORD_BYTES_MAX = 256;

/** Moves each split key out of the group that it would split. The results may repeat or fall outside the region. */
export function withoutParting(region: Region, keys: readonly Uint8Array[]): Uint8Array[] {
  return keys.map((key) => {
    const group = groupOf(key);
    if (group === undefined) return key;
    return compareBytes(group.start, region.startKey) > 0 ? group.start : group.end;
  });
}

/**
 * Returns a boundary near `key` that is a valid encoded key, because TiKV's transactional clients decode every boundary. The
 * ninth byte of an encoding is a marker, so it separates raw keys of API V1 only by their first eight bytes.
 */
export function encodedBoundaryNear(key: Uint8Array): Uint8Array {
  const end = findEncodedEnd(key);
  if (end >= 0) return key.subarray(0, end);
  const head = key.subarray(0, 8);
  // With a complete tag, the padding would put the boundary inside a group of raw keys.
  return encodeBytes(head[0] === OPEN && head.includes(CLOSE) ? head.subarray(0, head.indexOf(CLOSE)) : head);
}

/** Returns the group that contains a region boundary. Boundaries are encoded, except for RawKV in API V1. */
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
