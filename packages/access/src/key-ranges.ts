/** Extracts the keys that a request accesses, for the rule tables. There is one function for each request shape. */
import { EMPTY_BYTES, type KeyRange } from '@tessera/base';
import { decodeBytes } from '@tessera/codec';
import type { KeyOrRange } from './decision.ts';

type Bytes = Uint8Array;

export const one = ({ key }: { readonly key: Bytes }): KeyOrRange[] => [{ start: key, end: undefined }];

export const several = ({ keys }: { readonly keys: readonly Bytes[] }): KeyOrRange[] =>
  keys.map((key) => ({ start: key, end: undefined }));

/** Returns the keys of a list of mutations, key-value pairs or writes. */
export const ofParts = (parts: readonly { readonly key: Bytes }[]): KeyOrRange[] => parts.flatMap(one);

interface Locking {
  readonly mutations: readonly { readonly key: Bytes }[];
  readonly primaryLock?: Bytes;
  readonly primaryKey?: Bytes;
  readonly secondaries?: readonly Bytes[];
}

/**
 * The keys that a request locks, and the keys that its locks refer to. Clients that resolve a lock act on its primary
 * and secondaries with their own rights, so a user must not be able to point a lock at keys that it may not write.
 */
export const mutations = (request: Locking): KeyOrRange[] => {
  const named = [request.primaryLock ?? request.primaryKey ?? EMPTY_BYTES, ...(request.secondaries ?? [])];
  return [...ofParts(request.mutations), ...several({ keys: named.filter((key) => key.length > 0) })];
};

/**
 * Raw writes to the lock and write column families could forge transactional records, which refer to arbitrary keys.
 * They therefore count as writes to all keys.
 */
export function rawWrite<Q extends { readonly cf: string }>(
  keysOf: (request: Q) => KeyOrRange[],
): (request: Q) => KeyOrRange[] {
  return (request) =>
    request.cf === '' || request.cf === 'default' ? keysOf(request) : [{ start: EMPTY_BYTES, end: EMPTY_BYTES }];
}

export const between = ({ startKey, endKey }: KeyRange): KeyOrRange[] => [{ start: startKey, end: endKey }];

/** In a reverse scan, `startKey` is the upper bound. */
export const scanned = (request: KeyRange & { readonly reverse: boolean }): KeyOrRange[] =>
  request.reverse ? [{ start: request.endKey, end: request.startKey }] : between(request);

export const ranges = (request: { readonly ranges: readonly KeyRange[]; readonly reverse?: boolean }): KeyOrRange[] =>
  request.ranges.flatMap((range) => scanned({ ...range, reverse: request.reverse === true }));

/**
 * Decodes memcomparable region boundaries. If they are not validly encoded, the request counts as accessing all keys.
 */
export const encodedBetween = ({ startKey, endKey }: KeyRange): KeyOrRange[] => {
  try {
    return [{ start: keyOf(startKey), end: keyOf(endKey) }];
  } catch {
    return [{ start: EMPTY_BYTES, end: EMPTY_BYTES }];
  }
};

function keyOf(boundary: Bytes): Bytes {
  return boundary.length === 0 ? boundary : decodeBytes(boundary);
}
