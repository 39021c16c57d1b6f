/**
 * A key has three forms: the *user key*, the *store key* that is sent in requests, and the *region key* by which
 * regions are ordered. For raw keys in API V1, all three are equal. API V2 prefixes the user key with the mode and the
 * keyspace, and orders regions by the memcomparable encoding of the result.
 */
import { EMPTY_BYTES, fromLatin1, latin1, prefixEnd } from '@tessera/base';
import { encodeBytes, keyAtBoundary, keyspacePrefix } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';

export interface KeySpace {
  readonly apiVersion: kvrpcpb.APIVersion;
  /** The store keys of this key space are `[start, end)`. An empty end means unbounded. */
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  /** Returns the store key, which may be the argument itself. */
  storeKey(userKey: Uint8Array): Uint8Array;
  /** Returns the user key as a view of the argument. */
  userKey(storeKey: Uint8Array): Uint8Array;
  /** Returns the region key as a latin1 string. */
  regionKey(storeKey: Uint8Array): string;
  /** Converts a region boundary, given as a region key, to a store key that is clamped to this key space. */
  startOf(border: string): Uint8Array;
  endOf(border: string): Uint8Array;
}

export const V1_KEYS: KeySpace = {
  apiVersion: kvrpcpb.APIVersion.V1,
  start: EMPTY_BYTES,
  end: EMPTY_BYTES,
  storeKey: (key) => key,
  userKey: (key) => key,
  regionKey: (key) => latin1(key),
  startOf: fromLatin1,
  endOf: fromLatin1,
};

/** Transactional keys in API V1. They are sent unchanged, but regions are ordered by their memcomparable encoding. */
export const TXN_V1_KEYS: KeySpace = {
  ...V1_KEYS,
  regionKey: (key) => latin1(encodeBytes(key)),
  startOf: (border) => (border === '' ? EMPTY_BYTES : keyAtBoundary(fromLatin1(border))),
  endOf: (border) => (border === '' ? EMPTY_BYTES : keyAtBoundary(fromLatin1(border))),
};

/** Returns the raw or transactional key space of one API V2 keyspace. */
export function v2Keys(mode: 'raw' | 'txn', keyspaceId: number): KeySpace {
  return keysAfterPrefix(keyspacePrefix(mode, keyspaceId));
}

function keysAfterPrefix(prefix: Uint8Array): KeySpace {
  const end = prefixEnd(prefix);
  const first = latin1(encodeBytes(prefix));
  const last = latin1(encodeBytes(end));
  return {
    apiVersion: kvrpcpb.APIVersion.V2,
    start: prefix,
    end,
    storeKey: (key) => {
      const out = new Uint8Array(prefix.length + key.length);
      out.set(prefix);
      out.set(key, prefix.length);
      return out;
    },
    userKey: (key) => key.subarray(prefix.length),
    regionKey: (key) => latin1(encodeBytes(key)),
    startOf: (border) => (border <= first ? prefix : keyAtBoundary(fromLatin1(border))),
    endOf: (border) => (border === '' || border >= last ? end : keyAtBoundary(fromLatin1(border))),
  };
}
