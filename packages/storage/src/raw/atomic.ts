/**
 * RawAtomic: evaluates the request's comparisons and applies all of its writes or none, under the latches of all its
 * keys.
 */
import { equalBytes } from '@tessera/base';
import { liveValueLength } from '@tessera/codec';
import type { ColumnFamily, WriteBatch } from '@tessera/engine';
import type * as tesserapb from '@tessera/proto/tesserapb';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { keyOutside } from './point-reads.ts';
import {
  checkCf,
  checkKeySizes,
  checkKeysApi,
  checkPutKeys,
  expiryOf,
  type RawEnv,
  rawColumnFamily,
  TTL_NOT_ENABLED,
} from './raw-command.ts';
import { checkNoTxnRows, hidesTxnRows } from './txn-rows.ts';

export function atomicKeys({ comparisons, writes }: tesserapb.RawAtomicRequest): Uint8Array[] {
  return [...comparisons, ...writes].map(({ key }) => key);
}

export function checkAtomic(request: tesserapb.RawAtomicRequest, env: RawEnv): string | undefined {
  const keys = atomicKeys(request);
  const putKeys = request.writes.filter((write) => !write.delete).map(({ key }) => key);
  return (
    checkKeysApi('raw_atomic_store', request.context, env, keys) ??
    checkCf(request.cf, env) ??
    (env.api === 'V1' && request.writes.some(({ ttl }) => ttl !== 0) ? TTL_NOT_ENABLED : undefined) ??
    checkKeySizes(keys, env) ??
    checkPutKeys(request.cf, putKeys)
  );
}

/**
 * May throw BlockMiss and be run again. `batch` stays empty if a comparison fails. The response borrows from the
 * snapshot.
 */
export function runAtomic(
  request: tesserapb.RawAtomicRequest,
  region: RegionSnapshot,
  env: RawEnv,
  batch: WriteBatch,
  stamp: Uint8Array,
): tesserapb.RawAtomicResponseInit {
  for (const key of atomicKeys(request)) {
    const outside = keyOutside(key, region, env);
    if (outside !== undefined) return outside;
  }
  const cf = rawColumnFamily(request.cf, env) as ColumnFamily;
  const error = hidesTxnRows(request.context, env.api)
    ? checkNoTxnRows(region.data, cf, atomicKeys(request))
    : undefined;
  if (error !== undefined) return { error };
  for (const [failed, { key, absent, value }] of request.comparisons.entries()) {
    const stored = env.layout.find(region.data, cf, key);
    const length = stored === undefined ? -1 : liveValueLength(env.api, stored, env.nowSeconds());
    if (stored === undefined || length < 0) {
      if (!absent) return { failed, absent: true };
      continue;
    }
    const seen = stored.subarray(0, length);
    if (absent || !equalBytes(seen, value)) return { failed, value: seen };
  }
  for (const write of request.writes) {
    if (write.delete) env.layout.delete(batch, cf, write.key, stamp);
    else env.layout.put(batch, cf, write.key, write.value, expiryOf(write.ttl, env), stamp);
  }
  return { succeed: true };
}
