/**
 * Converts the writes of a raft entry to rows for subscribers of raw keys.
 *
 * API V2 stores versions, each with its timestamp. API V1 and V1ttl do not, so their rows have the timestamp 0. They
 * report a range deletion as a row without an operation type, whose key and value are the start and end of the range.
 */
import { EMPTY_BYTES, equalBytes, latin1 } from '@tessera/base';
import {
  CodecError,
  DATA_END_KEY,
  decodeRawValue,
  keyModeOf,
  type RawApi,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
} from '@tessera/codec';
import { BATCH_DELETE, BATCH_PUT, BatchCursor, CF } from '@tessera/engine';
import { mvcc } from '@tessera/storage';
import { ChangeRow, COMMITTED, DELETE, PUT } from './change-row.ts';

/** Adds the rows of an entry, which are views of `operations`. Returns their newest timestamp, or 0. */
export function readRawChanges(operations: Uint8Array, api: RawApi, rows: ChangeRow[]): bigint {
  const cursor = new BatchCursor(operations);
  let newest = 0n;
  let txnKeys: Set<string> | undefined;
  while (cursor.next()) {
    if (cursor.cf !== CF.default) continue;
    const { bytes, kind, keyStart, keyEnd, valueStart, valueEnd } = cursor;
    const key = bytes.subarray(keyStart, keyEnd);
    const value = bytes.subarray(valueStart, valueEnd);
    if (
      api === 'V1' &&
      (kind === BATCH_PUT || kind === BATCH_DELETE) &&
      mvcc.mayBeTxnRow(CF.default, key.subarray(1))
    ) {
      txnKeys ??= transactionalKeys(operations);
      if (txnKeys.has(latin1(key.subarray(0, -TIMESTAMP_BYTES)))) continue;
    }
    try {
      const row = api === 'V2' ? rawVersion(kind, key, value) : plainPair(kind, key, value, api);
      if (row === undefined) continue;
      rows.push(row);
      if (row.commitTs > newest) newest = row.commitTs;
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
    }
  }
  return newest;
}

/** A transaction writes or deletes a long value together with a lock or a record of its key. */
function transactionalKeys(operations: Uint8Array): Set<string> {
  const keys = new Set<string>();
  for (const cursor = new BatchCursor(operations); cursor.next();) {
    const { cf, bytes, keyStart, keyEnd } = cursor;
    if (cf !== CF.default)
      keys.add(latin1(bytes.subarray(keyStart, cf === CF.write ? keyEnd - TIMESTAMP_BYTES : keyEnd)));
  }
  return keys;
}

/** Returns undefined unless the operation writes a version of a raw key. Throws {@link CodecError}. */
export function rawVersion(kind: number, dataKey: Uint8Array, stored: Uint8Array): ChangeRow | undefined {
  if (kind !== BATCH_PUT || keyModeOf(dataKey.subarray(1)) !== 'raw') return undefined;
  const ts = timestampOfKey(dataKey);
  const { value, expirySeconds, deleted } = decodeRawValue('V2', stored);
  const row = new ChangeRow(COMMITTED, deleted ? DELETE : PUT, userKeyOfDataKey(dataKey), ts, ts, value);
  row.expireTsUnixSecs = expirySeconds;
  return row;
}

function plainPair(kind: number, dataKey: Uint8Array, stored: Uint8Array, api: RawApi): ChangeRow {
  const key = dataKey.subarray(1);
  if (kind === BATCH_DELETE) return new ChangeRow(COMMITTED, DELETE, key, 0n, 0n);
  if (kind !== BATCH_PUT) {
    const end = equalBytes(stored, DATA_END_KEY) ? EMPTY_BYTES : stored.subarray(1);
    return new ChangeRow(COMMITTED, 0, key, 0n, 0n, end);
  }
  const { value, expirySeconds } = decodeRawValue(api, stored);
  const row = new ChangeRow(COMMITTED, PUT, key, 0n, 0n, value);
  row.expireTsUnixSecs = expirySeconds;
  return row;
}
