/**
 * What all raw commands share: their names, their environment and the checks that run before the region is involved. A
 * failed check returns TiKV's error message, and the command decides which response field carries it.
 */
import { latin1, toHex } from '@tessera/base';
import { CodecError, dataKey, decodeWriteRecord, isTxnKey, TIMESTAMP_BYTES, timestampOfKey } from '@tessera/codec';
import { CF, type ColumnFamily } from '@tessera/engine';
import { ApiCheck, keyTooLarge, type StorageApi } from '../common/api-check.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import type { RawLayout } from './layout.ts';

/** Names as they appear in TiKV's error texts and metrics. */
export type RawCommandKind =
  | 'raw_get'
  | 'raw_batch_get'
  | 'raw_get_key_ttl'
  | 'raw_scan'
  | 'raw_batch_scan'
  | 'raw_checksum'
  | 'raw_put'
  | 'raw_batch_put'
  | 'raw_delete'
  | 'raw_batch_delete'
  | 'raw_delete_range'
  | 'raw_compare_and_swap'
  | 'raw_atomic_store';

export interface RawEnv {
  readonly api: StorageApi;
  /** How keys and values are stored in the engine. */
  readonly layout: RawLayout;
  /** `storage.max-key-size`, which can change at runtime. */
  readonly maxKeySizeBytes: number;
  /** Unix time. */
  nowSeconds(): number;
}

export interface RegionFailure {
  readonly regionError: RegionError;
}

const check = new ApiCheck(true, (key) => key, 'text');

export function checkKeyApi(
  kind: RawCommandKind,
  context: kvrpcpb.Context | undefined,
  env: RawEnv,
  key: Uint8Array,
): string | undefined {
  return check.key(kind, context, env.api, key);
}

export function checkKeysApi(
  kind: RawCommandKind,
  context: kvrpcpb.Context | undefined,
  env: RawEnv,
  keys: readonly Uint8Array[],
): string | undefined {
  return check.keys(kind, context, env.api, keys);
}

export function checkRangeApi(
  kind: RawCommandKind,
  context: kvrpcpb.Context | undefined,
  env: RawEnv,
  start: Uint8Array,
  end: Uint8Array | undefined,
): string | undefined {
  return check.range(kind, context, env.api, start, end);
}

export function checkRangesApi(
  kind: RawCommandKind,
  context: kvrpcpb.Context | undefined,
  env: RawEnv,
  ranges: readonly kvrpcpb.KeyRange[],
): string | undefined {
  const wrong = check.version(kind, context, env.api);
  if (wrong !== undefined || env.api !== 'V2') return wrong;
  for (const { startKey, endKey } of ranges) {
    const failure = checkRangeApi(kind, context, env, startKey, endKey);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/**
 * Returns the column family that a raw command names, or an error message. The raft CF is internal, and API V2 does not
 * allow naming a CF.
 */
export function rawColumnFamily(name: string, { api }: RawEnv): ColumnFamily | string {
  if (name === '') return CF.default;
  if (api === 'V2') return `cf is deprecated in API V2, cf name: ${name}`;
  switch (name) {
    case 'default':
      return CF.default;
    case 'lock':
      return CF.lock;
    case 'write':
      return CF.write;
    default:
      return `invalid cf name: ${name}`;
  }
}

/**
 * Rejects a raw put to the lock or write CF whose key transactions would take for one of their own, or that would be
 * sorted between the versions of a transactional key. No UTF-8 text is such a key.
 */
export function checkPutKey(cf: string, key: Uint8Array): string | undefined {
  if (cf !== 'lock' && cf !== 'write') return undefined;
  const stored = dataKey(key);
  let isReserved = isTxnKey(stored, 0, stored.length - (cf === 'write' ? TIMESTAMP_BYTES : 0));
  if (cf === 'write') {
    let end = 10;
    while (stored[end - 1] === 0xff) end += 9;
    isReserved ||= isTxnKey(stored, 0, end);
  }
  if (!isReserved) return undefined;
  return `key ${toHex(key.subarray(0, 64))} has the encoding of a transactional key, which is reserved in cf ${cf}; use the default cf`;
}

/** TiDB's keys of databases and tables: `m`, then the name of a hash, which is `DBs` or `DB:` and an ID. */
const TIDB_SCHEMA_KEY = /^mDB(s\0|:\d)/;

/**
 * `br restore point` replays TiDB's schema changes with `RawBatchPut`, as commit records in the write CF. Nothing but a
 * valid record under such a key is exempt from {@link checkPutKey}.
 */
export function isSchemaRecord({ key, value }: kvrpcpb.KvPair): boolean {
  if (!TIDB_SCHEMA_KEY.test(latin1(key.subarray(0, 5)))) return false;
  const stored = dataKey(key);
  if (!isTxnKey(stored, 0, stored.length - TIMESTAMP_BYTES)) return false;
  try {
    return decodeWriteRecord(value).startTs <= timestampOfKey(key);
  } catch (error) {
    if (error instanceof CodecError) return false;
    throw error;
  }
}

export function checkPutKeys(cf: string, keys: readonly Uint8Array[]): string | undefined {
  for (const key of keys) {
    const failure = checkPutKey(cf, key);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

export function checkKeySize(key: Uint8Array, env: RawEnv): string | undefined {
  if (key.length <= env.maxKeySizeBytes) return undefined;
  return keyTooLarge('text', key.length, env.maxKeySizeBytes);
}

export function checkCf(name: string, env: RawEnv): string | undefined {
  const cf = rawColumnFamily(name, env);
  return typeof cf === 'string' ? cf : undefined;
}

export function checkKeySizes(keys: readonly Uint8Array[], env: RawEnv): string | undefined {
  for (const key of keys) {
    const tooLong = checkKeySize(key, env);
    if (tooLong !== undefined) return tooLong;
  }
  return undefined;
}

export const TTL_NOT_ENABLED = 'ttl is not enabled, but get put request with ttl';

/** Returns the expiry time to store for a TTL of `ttlSeconds`. 0 means no expiry. */
export function expiryOf(ttlSeconds: number, env: RawEnv): number {
  return ttlSeconds === 0 ? 0 : Math.min(env.nowSeconds() + ttlSeconds, Number.MAX_SAFE_INTEGER);
}
