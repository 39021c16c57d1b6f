/**
 * Blind writes (put, batch put, delete, batch delete and delete range) as functions from a request to a write batch.
 * All their responses have the same two fields.
 *
 * The checks run in TiKV's order, also for the atomic forms (`for_cas`), which need nothing else here.
 */
import { isBeforeEnd, type KeyRange } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import type { ColumnFamily, WriteBatch } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import type { RawRequest } from './point-reads.ts';
import {
  checkCf,
  checkKeyApi,
  checkKeySize,
  checkKeySizes,
  checkKeysApi,
  checkPutKey,
  checkPutKeys,
  checkRangeApi,
  expiryOf,
  isSchemaRecord,
  type RawCommandKind,
  type RawEnv,
  rawColumnFamily,
  TTL_NOT_ENABLED,
} from './raw-command.ts';

export interface WriteOutcome {
  readonly regionError?: RegionError | undefined;
  readonly error?: string | undefined;
}

export interface RawWriteRequest extends RawRequest {
  readonly cf: string;
}

export interface RawWrite<Request extends RawRequest> {
  readonly kind: RawCommandKind;
  /** Returns the failure that rejects the request. If there is none, `build` will succeed. */
  check(request: Request, env: RawEnv): WriteOutcome | undefined;
  /** `stamp` is the timestamp for all versions of this write (see `layout.ts`). */
  build(request: Request, env: RawEnv, batch: WriteBatch, stamp: Uint8Array): void;
  /** Whether the command writes versions and therefore needs a timestamp. */
  readonly isStamped: boolean;
  /** Returns the keys that the request writes, or the range that it deletes. */
  target(request: Request): readonly Uint8Array[] | KeyRange;
}

function asError(text: string | undefined): WriteOutcome | undefined {
  return text === undefined ? undefined : { error: text };
}

/** Call only after `check` has accepted the name. */
function checkedCf(name: string, env: RawEnv): ColumnFamily {
  return rawColumnFamily(name, env) as ColumnFamily;
}

const EMPTY_REQUEST = 'an empty request';

// HOT
export const rawPut: RawWrite<kvrpcpb.RawPutRequest> = {
  kind: 'raw_put',
  isStamped: true,
  check: (request, env) =>
    asError(
      checkKeyApi(request.forCas ? 'raw_atomic_store' : 'raw_put', request.context, env, request.key) ??
        checkKeySize(request.key, env) ??
        (env.api === 'V1' && request.ttl !== 0 ? TTL_NOT_ENABLED : undefined) ??
        checkCf(request.cf, env) ??
        checkPutKey(request.cf, request.key),
    ),
  build(request, env, batch, stamp) {
    const cf = checkedCf(request.cf, env);
    env.layout.put(batch, cf, request.key, request.value, expiryOf(request.ttl, env), stamp);
  },
  target: (request) => [request.key],
};

/** Checks that there is no TTL, one for all pairs or one per pair. Returns an error message otherwise. */
function ttlsOf(request: kvrpcpb.RawBatchPutRequest, env: RawEnv): string | undefined {
  const { ttls, pairs } = request;
  if (env.api === 'V1') return ttls.some((ttl) => ttl !== 0) ? TTL_NOT_ENABLED : undefined;
  if (ttls.length <= 1 || ttls.length === pairs.length) return undefined;
  return 'The length of ttls does not equal to the length of pairs';
}

function keysExceptSchema({ pairs }: kvrpcpb.RawBatchPutRequest): Uint8Array[] {
  return pairs.filter((pair) => !isSchemaRecord(pair)).map((pair) => pair.key);
}

export const rawBatchPut: RawWrite<kvrpcpb.RawBatchPutRequest> = {
  kind: 'raw_batch_put',
  isStamped: true,
  check(request, env) {
    const keys = request.pairs.map((pair) => pair.key);
    return asError(
      checkKeysApi(request.forCas ? 'raw_atomic_store' : 'raw_batch_put', request.context, env, keys) ??
        checkCf(request.cf, env) ??
        checkKeySizes(keys, env) ??
        ttlsOf(request, env) ??
        checkPutKeys(request.cf, request.cf === 'write' ? keysExceptSchema(request) : keys) ??
        (keys.length === 0 ? EMPTY_REQUEST : undefined),
    );
  },
  build(request, env, batch, stamp) {
    const cf = checkedCf(request.cf, env);
    const { pairs, ttls } = request;
    for (let i = 0; i < pairs.length; i++) {
      const { key, value } = pairs[i] as kvrpcpb.KvPair;
      const ttl = (ttls.length === 1 ? ttls[0] : ttls[i]) ?? 0;
      env.layout.put(batch, cf, key, value, expiryOf(ttl, env), stamp);
    }
  },
  target: (request) => request.pairs.map((pair) => pair.key),
};

export const rawDelete: RawWrite<kvrpcpb.RawDeleteRequest> = {
  kind: 'raw_delete',
  isStamped: true,
  check: (request, env) =>
    asError(
      checkKeyApi(request.forCas ? 'raw_atomic_store' : 'raw_delete', request.context, env, request.key) ??
        checkKeySize(request.key, env) ??
        checkCf(request.cf, env),
    ),
  build(request, env, batch, stamp) {
    env.layout.delete(batch, checkedCf(request.cf, env), request.key, stamp);
  },
  target: (request) => [request.key],
};

export const rawBatchDelete: RawWrite<kvrpcpb.RawBatchDeleteRequest> = {
  kind: 'raw_batch_delete',
  isStamped: true,
  check: (request, env) =>
    asError(
      checkKeysApi(request.forCas ? 'raw_atomic_store' : 'raw_batch_delete', request.context, env, request.keys) ??
        checkCf(request.cf, env) ??
        checkKeySizes(request.keys, env) ??
        (request.keys.length === 0 ? EMPTY_REQUEST : undefined),
    ),
  build(request, env, batch, stamp) {
    const cf = checkedCf(request.cf, env);
    for (const key of request.keys) env.layout.delete(batch, cf, key, stamp);
  },
  target: (request) => request.keys,
};

export const rawDeleteRange: RawWrite<kvrpcpb.RawDeleteRangeRequest> = {
  kind: 'raw_delete_range',
  isStamped: false,
  check(request, env) {
    const { startKey, endKey } = request;
    const text =
      checkKeySizes([startKey, endKey], env) ??
      checkRangeApi('raw_delete_range', request.context, env, startKey, endKey) ??
      checkCf(request.cf, env);
    if (text !== undefined) return { error: text };
    if (isBeforeEnd(startKey, endKey)) return undefined;
    const bounds = `start_key: [${startKey.join(', ')}], end_key: [${endKey.join(', ')}]`;
    return { regionError: { message: `invalid delete range command, ${bounds}` } };
  },
  build(request, env, batch) {
    const { layout } = env;
    const [start, end] = [layout.bound(request.startKey), layout.bound(request.endKey)];
    batch.deleteRange(checkedCf(request.cf, env), dataKey(start), dataEndKey(end));
  },
  target: (request) => request,
};
