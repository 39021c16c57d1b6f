/** Reads of one key: RawGet and RawGetKeyTTL, as functions of a snapshot. */
import { decodeRawValue, liveValueLength } from '@tessera/codec';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { keyInRegion } from '../common/region-check.ts';
import { keyNotInRegion } from '../common/region-errors.ts';
import { checkKeyApi, type RawCommandKind, type RawEnv, type RegionFailure, rawColumnFamily } from './raw-command.ts';
import { hidesTxnRows, isTxnRow } from './txn-rows.ts';

/** The part of a request that every raw command has. */
export interface RawRequest {
  readonly context: kvrpcpb.Context | undefined;
}

export interface PointRead<Request extends RawRequest, Response> {
  readonly kind: RawCommandKind;
  /** Runs the checks that need no region. Returns an error message to reject the request. */
  check(request: Request, env: RawEnv): string | undefined;
  /** May throw BlockMiss and be run again. The response borrows from the snapshot. */
  run(request: Request, region: RegionSnapshot, env: RawEnv): Response;
  fail(text: string): Response;
}

const NOT_FOUND = { notFound: true } as const;

/** Returns a region error if the key is outside the region. */
export function keyOutside(key: Uint8Array, { region }: RegionSnapshot, { layout }: RawEnv): RegionFailure | undefined {
  if (region.startKey.length === 0 && region.endKey.length === 0) return undefined;
  const regionKey = layout.bound(key);
  return keyInRegion(regionKey, region) ? undefined : { regionError: keyNotInRegion(regionKey, region) };
}

// HOT
export const rawGet: PointRead<kvrpcpb.RawGetRequest, kvrpcpb.RawGetResponseInit> = {
  kind: 'raw_get',
  check: (request, env) => checkKeyApi('raw_get', request.context, env, request.key),
  fail: (error) => ({ error }),
  run(request, region, env) {
    const cf = rawColumnFamily(request.cf, env);
    if (typeof cf === 'string') return { error: cf };
    const outside = keyOutside(request.key, region, env);
    if (outside !== undefined) return outside;
    if (hidesTxnRows(request.context, env.api) && isTxnRow(region.data, cf, request.key)) return NOT_FOUND;
    const stored = env.layout.find(region.data, cf, request.key);
    if (stored === undefined) return NOT_FOUND;
    region.flow.keysRead++;
    region.flow.bytesRead += request.key.length + stored.length;
    if (env.api === 'V1') return { value: stored };
    const length = liveValueLength(env.api, stored, env.nowSeconds());
    return length < 0 ? NOT_FOUND : { value: stored.subarray(0, length) };
  },
};

export const rawGetKeyTtl: PointRead<kvrpcpb.RawGetKeyTTLRequest, kvrpcpb.RawGetKeyTTLResponseInit> = {
  kind: 'raw_get_key_ttl',
  check(request, env) {
    const mismatch = checkKeyApi('raw_get_key_ttl', request.context, env, request.key);
    if (mismatch !== undefined || env.api !== 'V1') return mismatch;
    return 'ttl is not enabled, values have no ttl to get';
  },
  fail: (error) => ({ error }),
  run(request, region, env) {
    const cf = rawColumnFamily(request.cf, env);
    if (typeof cf === 'string') return { error: cf };
    const outside = keyOutside(request.key, region, env);
    if (outside !== undefined) return outside;
    const stored = env.layout.find(region.data, cf, request.key);
    if (stored === undefined) return NOT_FOUND;
    const { expirySeconds, deleted } = decodeRawValue(env.api, stored);
    if (deleted) return NOT_FOUND;
    if (expirySeconds === 0) return { ttl: 0 };
    const rest = expirySeconds - env.nowSeconds();
    return rest <= 0 ? NOT_FOUND : { ttl: rest };
  },
};
