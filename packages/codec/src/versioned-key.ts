/**
 * Engine keys of transactional data consist of 'z' and the memcomparable user key. In the write and default CFs a
 * descending timestamp follows, so that newer versions of a key sort first.
 */

import { CodecError } from './codec-error.ts';
import { readU64Desc, writeU64Desc } from './fixed64.ts';
import { DATA_PREFIX } from './local-keys.ts';
import { decodeBytes, encodedBytesLength, writeEncodedBytes } from './memcomparable.ts';

export const TIMESTAMP_BYTES = 8;

/** 'z' + the encoded user key, owned by the caller. */
export function txnDataKey(userKey: Uint8Array): Uint8Array {
  const out = new Uint8Array(1 + encodedBytesLength(userKey.length));
  out[0] = DATA_PREFIX;
  writeEncodedBytes(out, 1, userKey);
  return out;
}

/** V8 allocates a longer array outside its heap, which costs as much as a lookup in the engine. */
const HEAP_BYTES_MAX = 64;
const SHARED_BYTES = 4096;
let shared = new Uint8Array(0);
let sharedAt = 0;

/** Like {@link txnDataKey}, for a key that is used briefly. A long one shares its buffer with others, and keeps it alive. */
export function briefDataKey(userKey: Uint8Array): Uint8Array {
  const length = 1 + encodedBytesLength(userKey.length);
  if (length <= HEAP_BYTES_MAX || length > SHARED_BYTES / 8) return txnDataKey(userKey);
  if (sharedAt + length > shared.length) [shared, sharedAt] = [new Uint8Array(SHARED_BYTES), 0];
  shared[sharedAt] = DATA_PREFIX;
  return shared.subarray(sharedAt, (sharedAt = writeEncodedBytes(shared, sharedAt + 1, userKey)));
}

/** The user key of a data key with or without a timestamp, owned by the caller. Throws {@link CodecError}. */
export function userKeyOfDataKey(dataKey: Uint8Array): Uint8Array {
  return decodeBytes(dataKey, 1);
}

/** `dataKey` at `ts`, owned by the caller. */
export function versionedKey(dataKey: Uint8Array, ts: bigint): Uint8Array {
  const out = new Uint8Array(dataKey.length + TIMESTAMP_BYTES);
  out.set(dataKey);
  writeU64Desc(out, dataKey.length, ts);
  return out;
}

/** Timestamp of a versioned key that ends at `end`. Throws {@link CodecError} when it is too short to have one. */
export function timestampOfKey(key: Uint8Array, end = key.length): bigint {
  if (end <= TIMESTAMP_BYTES)
    throw new CodecError('KeyLength', `a key of ${end} bytes is too short to have a timestamp`);
  return readU64Desc(key, end - TIMESTAMP_BYTES);
}

/**
 * Whether the data key in `[start, end)` of `bytes` has the shape of a transactional key: whole groups of the
 * memcomparable encoding, of which the last is padded. For a versioned key, pass the offset of its timestamp as `end`.
 *
 * The raw API V1 can store arbitrary keys in the lock and write CFs. Transactional code skips the keys for which this
 * is false, and the raw API rejects those for which it is true. HOT: it looks at two bytes only.
 */
export function isTxnKey(bytes: Uint8Array, start: number, end: number): boolean {
  const length = end - start - 1;
  if (length < 9 || length % 9 !== 0) return false;
  const marker = bytes[end - 1] as number;
  return marker >= 0xf7 && marker < 0xff && bytes[end - 2] === 0;
}

/** Whether `key` is a version of `dataKey`. */
export function isVersionOf(key: Uint8Array, dataKey: Uint8Array): boolean {
  const length = dataKey.length;
  if (key.length !== length + TIMESTAMP_BYTES) return false;
  // Compare backward, because adjacent keys share long prefixes.
  for (let i = length - 1; i >= 0; i--) if (key[i] !== dataKey[i]) return false;
  return true;
}
