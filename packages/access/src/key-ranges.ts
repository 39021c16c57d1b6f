/** Which keys a request is about, as the tables of rules need it: one function for each shape of requests. */
import { EMPTY_BYTES } from '@tessera/base';
import { decodeBytes } from '@tessera/codec';
import type { KeyRange } from './decision.ts';

type Bytes = Uint8Array;

export const one = ({ key }: { readonly key: Bytes }): KeyRange[] => [{ start: key, end: undefined }];

export const several = ({ keys }: { readonly keys: readonly Bytes[] }): KeyRange[] =>
  keys.map((key) => ({ start: key, end: undefined }));

/** Mutations, pairs, writes. */
export const ofParts = (parts: readonly { readonly key: Bytes }[]): KeyRange[] => parts.flatMap(one);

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
export const mutations = (request: Locking): KeyRange[] => {
  const named = [request.primaryLock ?? request.primaryKey ?? EMPTY_BYTES, ...(request.secondaries ?? [])];
  return [...ofParts(request.mutations), ...several({ keys: named.filter((key) => key.length > 0) })];
};

/**
 * Raw writes to the lock and write column families could forge transactional records, which refer to arbitrary keys.
 * They therefore count as writes to all keys.
 */
export function rawWrite<Q extends { readonly cf: string }>(
  keysOf: (request: Q) => KeyRange[],
): (request: Q) => KeyRange[] {
  return (request) =>
    request.cf === '' || request.cf === 'default' ? keysOf(request) : [{ start: EMPTY_BYTES, end: EMPTY_BYTES }];
}

interface Bounds {
  readonly startKey: Bytes;
  readonly endKey: Bytes;
}

export const between = ({ startKey, endKey }: Bounds): KeyRange[] => [{ start: startKey, end: endKey }];

/** A reverse scan begins at its end. */
export const scanned = (request: Bounds & { readonly reverse: boolean }): KeyRange[] =>
  request.reverse ? [{ start: request.endKey, end: request.startKey }] : between(request);

export const ranges = (request: { readonly ranges: readonly Bounds[]; readonly reverse?: boolean }): KeyRange[] =>
  request.ranges.flatMap((range) => scanned({ ...range, reverse: request.reverse === true }));

/** Borders in the form of region borders; what is not of that form is all keys. */
export const encodedBetween = ({ startKey, endKey }: Bounds): KeyRange[] => {
  try {
    return [{ start: keyOf(startKey), end: keyOf(endKey) }];
  } catch {
    return [{ start: EMPTY_BYTES, end: EMPTY_BYTES }];
  }
};

function keyOf(border: Bytes): Bytes {
  return border.length === 0 ? border : decodeBytes(border);
}
