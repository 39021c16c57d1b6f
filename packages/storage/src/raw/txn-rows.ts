/**
 * In API V1, raw keys share their column families with the rows of transactions. TiKV's clients see those rows as raw
 * keys, and tools such as BR rely on that. For Tessera's client they do not exist: its reads skip them, and its writes
 * are rejected.
 */

import { successor, toHex } from '@tessera/base';
import { dataKey, findEncodedEnd, isTxnKey, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, type DataRange, type EngineSnapshot } from '@tessera/engine';
import type { StorageApi } from '../common/api-check.ts';
import { kvrpcpb } from '../common/messages.ts';

export function hidesTxnRows(context: kvrpcpb.Context | undefined, api: StorageApi): boolean {
  return context?.requestOrigin === kvrpcpb.RequestOrigin.RequestOriginTessera && api === 'V1';
}

// HOT: it inspects the length and at most two bytes.
/** Returns whether a raw key has the shape of a transactional row of `cf`. No UTF-8 text has. */
export function mayBeTxnRow(cf: ColumnFamily, key: Uint8Array): boolean {
  // The key has no data prefix, which `isTxnKey` expects at the start.
  return isTxnKey(key, -1, key.length - (cf === CF.lock ? 0 : TIMESTAMP_BYTES));
}

/**
 * An application may use the same shape for its keys in the default CF. A row there is a transaction's long value only if
 * its key is locked, or has a record at or after the row's timestamp. May throw BlockMiss.
 */
export function isTxnRow(snapshot: EngineSnapshot, cf: ColumnFamily, key: Uint8Array): boolean {
  if (!mayBeTxnRow(cf, key)) return false;
  if (cf !== CF.default) return true;
  if (findEncodedEnd(key) !== key.length - TIMESTAMP_BYTES) return false;
  const versioned = dataKey(key);
  const lower = versioned.subarray(0, -TIMESTAMP_BYTES);
  return (
    hasRows(snapshot, CF.write, { lower, upper: successor(versioned) }) || snapshot.get(CF.lock, lower) !== undefined
  );
}

/** Returns an error message if a write of one of `keys` would change a transactional row. May throw BlockMiss. */
export function checkNoTxnRows(
  snapshot: EngineSnapshot,
  cf: ColumnFamily,
  keys: readonly Uint8Array[],
): string | undefined {
  const key = keys.find((one) => isTxnRow(snapshot, cf, one));
  if (key === undefined) return undefined;
  return `key ${toHex(key.subarray(0, 64))} is where a transactional key is stored; use another raw key`;
}

/** Returns the range of the locks and records that refer to the long values in a range of data keys. */
export function recordsOfValues({ lower, upper }: DataRange): DataRange {
  // They are sorted before their value, so a range that starts among the versions of a key is widened.
  const keyEnd = findEncodedEnd(lower, 1);
  return { lower: keyEnd < 0 ? lower : lower.subarray(0, keyEnd), upper };
}

/** Returns whether a range of data keys in the default CF may hold a long value. May throw BlockMiss. */
export function mayHoldTxnRows(snapshot: EngineSnapshot, values: DataRange): boolean {
  const range = recordsOfValues(values);
  return hasRows(snapshot, CF.write, range) || hasRows(snapshot, CF.lock, range);
}

function hasRows(snapshot: EngineSnapshot, cf: ColumnFamily, range: DataRange): boolean {
  using cursor = snapshot.iterator(cf, range);
  cursor.seekToFirst();
  return cursor.valid;
}
