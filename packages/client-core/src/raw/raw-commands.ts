/**
 * The raw store commands: how each is sent, whether it is idempotent, and how its response becomes a result. Values are
 * copied, and the keys of scans are converted to user keys.
 */

import { EMPTY_BYTES } from '@tessera/base';
import { RANGE_HAS_TXN_KEYS } from '@tessera/codec/error-texts';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as tikvpb from '@tessera/proto/tikvpb';
import { type ClientError, RequestRejectedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import type { ValueSlab } from '../common/value-slab.ts';
import type { Command, Open, RegionRequest } from '../routing/call.ts';
import type { BatchPage, StoreRange } from '../routing/fan-out.ts';
import type { KvPair, Page } from '../routing/kv-pair.ts';
import type { CachedRegion } from '../routing/region-cache.ts';

export interface CompareAndSwapResult {
  readonly swapped: boolean;
  /** The value before the call, or undefined if the key did not exist. */
  readonly previous: Uint8Array | undefined;
}

export interface Checksum {
  /** The XOR of the CRC-64 of every key-value pair, which does not depend on their order. */
  readonly checksum: bigint;
  readonly totalKvs: number;
  readonly totalBytes: number;
}

interface Failable {
  readonly regionError: kvrpcpb.RawPutResponse['regionError'];
  readonly error: string;
}

function refused(name: string, error: string): RequestRejectedError {
  return new RequestRejectedError(`${name}: ${error}`);
}

function failure(name: string, pairs: readonly kvrpcpb.KvPair[]): ClientError | undefined {
  for (const { error } of pairs) {
    if (error !== undefined) return refused(name, error.abort || error.retryable || 'a key could not be read');
  }
  return undefined;
}

const write = <Init>(
  name: 'RawPut' | 'RawBatchPut' | 'RawDelete' | 'RawBatchDelete' | 'RawDeleteRange',
  kind: NonNullable<Command<RegionRequest, Failable, void>['kind']>,
): Command<Open<Init>, Failable, void> => ({
  name,
  kind,
  method: tikvpb.Tikv[name],
  effect: 'write',
  output: ({ error }) => (error === '' ? undefined : refused(name, error)),
});

/** Returns the commands for one key space. The values of their responses are copied into `slab`. */
export function rawCommands(keys: KeySpace, slab: ValueSlab) {
  const get: Command<Open<kvrpcpb.RawGetRequestInit>, kvrpcpb.RawGetResponse, Uint8Array | undefined> = {
    name: 'RawGet',
    kind: 'rawGet',
    method: tikvpb.Tikv.RawGet,
    effect: 'read',
    output: ({ error, notFound, value }) => {
      if (error !== '') return refused('RawGet', error);
      return notFound ? undefined : slab.copy(value);
    },
  };

  /** Returns only the keys that exist. They are store keys, for the caller to match. */
  const batchGet: Command<
    Open<kvrpcpb.RawBatchGetRequestInit>,
    kvrpcpb.RawBatchGetResponse,
    BatchPage & { readonly pairs: readonly KvPair[] }
  > = {
    name: 'RawBatchGet',
    kind: 'rawBatchGet',
    method: tikvpb.Tikv.RawBatchGet,
    effect: 'read',
    output: ({ pairs, hasMore }) => {
      const found = pairs.map(({ key, value }) => ({ key: slab.copy(key), value: slab.copy(value) }));
      return failure('RawBatchGet', pairs) ?? { pairs: found, last: hasMore ? found.at(-1)?.key : undefined };
    },
  };

  const scan: Command<Open<kvrpcpb.RawScanRequestInit>, kvrpcpb.RawScanResponse, Page> = {
    name: 'RawScan',
    kind: 'rawScan',
    method: tikvpb.Tikv.RawScan,
    effect: 'read',
    output: ({ kvs, hasMore }, { region, request }) => {
      const pairs = kvs.map(({ key, value }) => ({ key: slab.copy(keys.userKey(key)), value: slab.copy(value) }));
      const last = hasMore || kvs.length >= (request.limit ?? 0) ? kvs.at(-1) : undefined;
      return failure('RawScan', kvs) ?? { pairs, region: region as CachedRegion, last: last && slab.copy(last.key) };
    },
  };

  /** Returns the remaining seconds, 0 if the key does not expire, or undefined if it does not exist. */
  const getTtl: Command<Open<kvrpcpb.RawGetKeyTTLRequestInit>, kvrpcpb.RawGetKeyTTLResponse, number | undefined> = {
    name: 'RawGetKeyTTL',
    kind: undefined,
    method: tikvpb.Tikv.RawGetKeyTTL,
    effect: 'read',
    output: ({ error, notFound, ttl }) => {
      if (error !== '') return refused('RawGetKeyTTL', error);
      return notFound ? undefined : ttl;
    },
  };

  const compareAndSwap: Command<Open<kvrpcpb.RawCASRequestInit>, kvrpcpb.RawCASResponse, CompareAndSwapResult> = {
    name: 'RawCompareAndSwap',
    kind: undefined,
    method: tikvpb.Tikv.RawCompareAndSwap,
    effect: 'once',
    output: ({ error, succeed, previousNotExist, previousValue }) => {
      if (error !== '') return refused('RawCompareAndSwap', error);
      return { swapped: succeed, previous: previousNotExist ? undefined : slab.copy(previousValue) };
    },
  };

  const checksum: Command<Open<kvrpcpb.RawChecksumRequestInit>, kvrpcpb.RawChecksumResponse, Checksum> = {
    name: 'RawChecksum',
    kind: undefined,
    method: tikvpb.Tikv.RawChecksum,
    effect: 'read',
    output: ({ error, checksum, totalKvs, totalBytes }) =>
      error === '' ? { checksum, totalKvs, totalBytes } : refused('RawChecksum', error),
  };

  /** Returns the range if the store has deleted nothing, because it may contain transactional keys. */
  const deleteRange: Command<Open<kvrpcpb.RawDeleteRangeRequestInit>, Failable, StoreRange | undefined> = {
    ...write('RawDeleteRange', 'rawDeleteRange'),
    output: ({ error }, { request: { startKey = EMPTY_BYTES, endKey = EMPTY_BYTES } }) => {
      if (RANGE_HAS_TXN_KEYS.isIn(error)) return { start: startKey, end: endKey };
      return error === '' ? undefined : refused('RawDeleteRange', error);
    },
  };

  return {
    get,
    batchGet,
    scan,
    getTtl,
    compareAndSwap,
    checksum,
    put: write<kvrpcpb.RawPutRequestInit>('RawPut', 'rawPut'),
    batchPut: write<kvrpcpb.RawBatchPutRequestInit>('RawBatchPut', 'rawBatchPut'),
    delete: write<kvrpcpb.RawDeleteRequestInit>('RawDelete', 'rawDelete'),
    batchDelete: write<kvrpcpb.RawBatchDeleteRequestInit>('RawBatchDelete', 'rawBatchDelete'),
    deleteRange,
  } as const;
}

export type RawCommands = ReturnType<typeof rawCommands>;
