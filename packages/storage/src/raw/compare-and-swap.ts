/** RawCompareAndSwap under its latch: read, compare, write. */
import { equalBytes } from '@tessera/base';
import { liveValueLength } from '@tessera/codec';
import type { ColumnFamily, WriteBatch } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { keyOutside } from './point-reads.ts';
import {
  checkKeyApi,
  checkKeySize,
  checkPutKey,
  expiryOf,
  type RawEnv,
  rawColumnFamily,
  TTL_NOT_ENABLED,
} from './raw-command.ts';
import { checkNoTxnRows, hidesTxnRows } from './txn-rows.ts';

export function checkCompareAndSwap(request: kvrpcpb.RawCASRequest, env: RawEnv): string | undefined {
  const cf = rawColumnFamily(request.cf, env);
  return (
    checkKeyApi('raw_compare_and_swap', request.context, env, request.key) ??
    (typeof cf === 'string' ? cf : undefined) ??
    (env.api === 'V1' && request.ttl !== 0 ? TTL_NOT_ENABLED : undefined) ??
    checkKeySize(request.key, env) ??
    (request.delete ? undefined : checkPutKey(request.cf, request.key))
  );
}

/**
 * Compares the value in the snapshot with the expected one and adds the write, if any, to `batch`. `stamp` is the
 * version timestamp (see `layout.ts`). The response contains the previous value whether or not it matched, and borrows
 * from the snapshot.
 */
export function compareAndSwap(
  request: kvrpcpb.RawCASRequest,
  region: RegionSnapshot,
  env: RawEnv,
  batch: WriteBatch,
  stamp: Uint8Array,
): kvrpcpb.RawCASResponseInit {
  const { key } = request;
  const outside = keyOutside(key, region, env);
  if (outside !== undefined) return outside;
  const cf = rawColumnFamily(request.cf, env) as ColumnFamily;
  const error = hidesTxnRows(request.context, env.api) ? checkNoTxnRows(region.data, cf, [key]) : undefined;
  if (error !== undefined) return { error };
  const stored = env.layout.find(region.data, cf, key);
  const length = stored === undefined ? -1 : liveValueLength(env.api, stored, env.nowSeconds());
  const seen = length < 0 ? undefined : stored?.subarray(0, length);
  const expected = request.previousNotExist ? undefined : request.previousValue;
  const succeed = seen === undefined || expected === undefined ? seen === expected : equalBytes(seen, expected);
  if (succeed && !request.delete) {
    env.layout.put(batch, cf, key, request.value, expiryOf(request.ttl, env), stamp);
  } else if (succeed && seen !== undefined) {
    env.layout.delete(batch, cf, key, stamp);
  }
  return seen === undefined ? { succeed, previousNotExist: true } : { succeed, previousValue: seen };
}
