/**
 * Transactional reads of many keys, which run in steps: KvBatchGet, KvScan, KvScanLock, ScanRangeLocks,
 * KvBufferBatchGet and MvccGetBy*.
 */
import { clip, type KeyRange, overlapping, unionOf } from '@tessera/base';
import { type LockRecord, txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import type { ScanRangeLocksRequest } from '@tessera/proto/tesserapb';
import type { kvrpcpb } from '../common/messages.ts';
import { PairWriter, type PairWriterOptions } from '../common/pair-writer.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import type { RowSampler } from '../common/read-load.ts';
import type { ReadMemory, Reply, RequestWork } from '../common/reply.ts';
import { ResponseSize } from '../common/response-limit.ts';
import { giveArena, takeArena } from '../common/spare-arenas.ts';
import { rangeOfKey } from '../fence/fence-guard.ts';
import { KeyByStartTs, mvccInfo } from '../mvcc/mvcc-info.ts';
import { MvccReader, newMvccStats } from '../mvcc/mvcc-reader.ts';
import type { MvccRows } from '../mvcc/mvcc-rows.ts';
import type { LongTask } from '../read-pool/long-tasks.ts';
import { KvBufferBatchGet } from '../txn/flush.ts';
import { KvScan } from '../txn/kv-scan.ts';
import { KvBatchGet, prepareBatchGet, prepareScan } from '../txn/reads.ts';
import { KvScanLock, prepareScanLock } from '../txn/resolve-lock.ts';
import { abort, apiRejection, checkRangeApi, checkReadApi, checkTxnApi } from './txn-command.ts';
import { checkKeysInRegion, endBeyondRegion, rangeInRegion, rangeOfRegion } from './txn-range.ts';
import type { ReadDependencies, TxnLongRead } from './txn-reads.ts';

/** The locks in one response of ScanRangeLocks. */
const RANGE_LOCKS_MAX = 1024; // DRAWN: 1, 3

/**
 * Runs `operation`, with a new reader for each step, until it returns true.
 *
 * With `memoryLocks`, the reader also sees the leader's in-memory locks. Only commands that list locks may set it.
 * Those locks are current, so they could hide an older lock in the task's snapshot, and they are pessimistic, so they
 * never block a read of values.
 */
class Steps<Response> implements LongTask<Response> {
  readonly #region: RegionSnapshot;
  readonly #dependencies: ReadDependencies;
  readonly #operation: (reader: MvccReader) => boolean;
  readonly #response: () => Response;
  readonly #work: RequestWork | undefined;
  readonly #memoryLocks: boolean;

  constructor(
    region: RegionSnapshot,
    dependencies: ReadDependencies,
    operation: (reader: MvccReader) => boolean,
    response: () => Response,
    work: RequestWork | undefined,
    memoryLocks = false,
  ) {
    this.#work = work;
    this.#region = region;
    this.#dependencies = dependencies;
    this.#operation = operation;
    this.#response = response;
    this.#memoryLocks = memoryLocks;
  }

  step(): boolean {
    const { data } = this.#region;
    using reader = this.#memoryLocks ? this.#dependencies.readerOf(this.#region) : new MvccReader(data, newMvccStats());
    const atEnd = this.#operation(reader);
    this.#dependencies.count(reader, this.#region, this.#work);
    return atEnd;
  }

  answer(reply: Reply<Response>): void {
    reply.done(this.#response());
  }
}

/** KvScan or KvBatchGet. */
interface PairsRead {
  readonly rows: MvccRows;
  readonly error: kvrpcpb.KeyErrorInit | undefined;
  step(): boolean;
}

/** A read whose pairs are encoded as they are found. */
class PairsTask implements LongTask<PairsResponse> {
  readonly #arena = takeArena();
  readonly #out: PairWriter;
  readonly #read: PairsRead;
  readonly #count: () => void;
  readonly #sampler: RowSampler | undefined;

  constructor(
    open: (out: PairWriter) => PairsRead,
    region: RegionSnapshot,
    dependencies: ReadDependencies,
    work: RequestWork | undefined,
    options: PairWriterOptions,
  ) {
    this.#out = new PairWriter(this.#arena, options);
    this.#read = open(this.#out);
    this.#sampler = region.flow.sampler;
    this.#read.rows.sample = this.#sampler?.begin();
    this.#count = () => dependencies.count(this.#read.rows, region, work);
  }

  get progress(): number {
    return this.#read.rows.progress;
  }

  step(): boolean {
    try {
      return this.#read.step();
    } finally {
      this.#count();
    }
  }

  answer(reply: Reply<PairsResponse>): void {
    const { error } = this.#read;
    if (error === undefined) this.#out.answer(reply);
    else reply.done(failedPairs(error));
  }

  end(): void {
    const { rows } = this.#read;
    rows.pause();
    if (rows.sample !== undefined) this.#sampler?.finish(rows.sample, false);
    giveArena(this.#arena);
  }
}

interface PairsResponse {
  readonly error?: kvrpcpb.KeyErrorInit | undefined;
  readonly pairs?: readonly kvrpcpb.KvPairInit[] | undefined;
}

/** As in TiKV, a request-level error is reported both in `error` and as a pair. */
const failedPairs = (error: kvrpcpb.KeyErrorInit): PairsResponse => ({ error, pairs: [{ error }] });

export const kvBatchGet: TxnLongRead<kvrpcpb.BatchGetRequest, kvrpcpb.BatchGetResponseInit> = {
  kind: 'batch_get',
  checkApi: ({ context, keys }, api) => checkReadApi('batch_get', context, api, keys),
  prepare: prepareBatchGet,
  readTs: (request) => request.version,
  ranges: (request) => request.keys.map(rangeOfKey),
  failed: failedPairs,
  open(request, region, dependencies, work, memory) {
    const regionError = checkKeysInRegion(request.keys, region.region);
    if (regionError !== undefined) return { regionError };
    if (work !== undefined) work.keysRequested = request.keys.length;
    return new PairsTask((out) => new KvBatchGet(request, region.data, out), region, dependencies, work, {
      memory,
      pageBytes: request.pageBytes,
    });
  },
};

function openBound(key: Uint8Array): Uint8Array | undefined {
  return key.length === 0 ? undefined : key;
}

export const kvScan: TxnLongRead<kvrpcpb.ScanRequest, kvrpcpb.ScanResponseInit> = {
  kind: 'scan',
  checkApi: ({ context, startKey, endKey }, api) => checkRangeApi('scan', context, api, startKey, openBound(endKey)),
  readTs: (request) => request.version,
  ranges: ({ startKey, endKey, reverse }) => [reverse ? { startKey: endKey, endKey: startKey } : { startKey, endKey }],
  prepare(request, env) {
    const start = txnDataKey(request.startKey);
    const end = request.endKey.length === 0 ? undefined : txnDataKey(request.endKey);
    return request.reverse ? prepareScan(end, start, request, env) : prepareScan(start, end, request, env);
  },
  failed: failedPairs,
  open(request, region, dependencies, work, memory) {
    const range = rangeInRegion(request.startKey, openBound(request.endKey), request.reverse, region.region);
    if ('regionError' in range) return range;
    const error = endBeyondRegion(request, region.region);
    if (error !== undefined) return this.failed(error);
    return new PairsTask((out) => new KvScan(request, range, region.data, out), region, dependencies, work, {
      memory,
      pageBytes: request.pageBytes,
    });
  },
};

export const kvScanLock: TxnLongRead<kvrpcpb.ScanLockRequest, kvrpcpb.ScanLockResponseInit> = {
  kind: 'scan_lock',
  checkApi: ({ context }, api) => checkTxnApi('scan_lock', context, api),
  readTs: () => undefined,
  raises: ({ maxVersion }) => maxVersion,
  ranges: () => [],
  prepare({ maxVersion, startKey, endKey }, env) {
    const [lower, upper] = [openBound(startKey), openBound(endKey)].map((key) => key && txnDataKey(key));
    return prepareScanLock(maxVersion, lower, upper, env);
  },
  failed: (error) => ({ error }),
  open(request, region, dependencies, work, memory) {
    const range = rangeInRegion(openBound(request.startKey), openBound(request.endKey), false, region.region);
    if ('regionError' in range) return range;
    const scan = new KvScanLock(request, range.lower, range.upper, new ResponseSize(memory));
    return new Steps(
      region,
      dependencies,
      (reader) => scan.step(reader),
      () => scan.response(),
      work,
      true,
    );
  },
};

/** The locks that a range command must see resolved. */
export const scanRangeLocks: TxnLongRead<ScanRangeLocksRequest, kvrpcpb.ScanLockResponseInit> = {
  kind: 'scan_lock',
  checkApi: ({ context }, api) => checkTxnApi('scan_lock', context, api),
  readTs: () => undefined,
  ranges: () => [],
  prepare: () => undefined,
  failed: (error) => ({ error }),
  open({ maxTs, ranges: given, dependents }, region, dependencies, work, memory) {
    const ranges = unionOf(given);
    const isInside = (key: Uint8Array): boolean => overlapping(ranges, rangeOfKey(key)).length > 0;
    // A pessimistic lock has no value, and the fence rejects its prewrite.
    const accepts = ({ kind, primary, secondaries }: LockRecord): boolean =>
      kind !== 'pessimistic' && (!dependents || isInside(primary) || secondaries.some(isInside));
    const whole = rangeOfRegion(region.region);
    const own = { startKey: whole.lower, endKey: whole.upper };
    const parts = dependents ? [own] : clip(ranges.map(dataKeysOf), own);
    const size = new ResponseSize(memory);
    const selection = { maxVersion: maxTs, limit: RANGE_LOCKS_MAX, accepts };
    const scans = parts.map(({ startKey, endKey }) => new KvScanLock(selection, startKey, endKey, size));
    let response: kvrpcpb.ScanLockResponseInit = {};
    // The client repeats the request until it returns nothing, so the first range that has locks is enough.
    const step = (reader: MvccReader): boolean => {
      if (scans[0]?.step(reader) === false) return false;
      response = scans.shift()?.response() ?? {};
      return scans.length === 0 || response.locks?.length !== 0;
    };
    return new Steps(region, dependencies, step, () => response, work);
  },
};

function dataKeysOf({ startKey, endKey }: KeyRange): KeyRange {
  return { startKey: txnDataKey(startKey), endKey: endKey.length === 0 ? endKey : txnDataKey(endKey) };
}

export const kvBufferBatchGet: TxnLongRead<kvrpcpb.BufferBatchGetRequest, kvrpcpb.BufferBatchGetResponseInit> = {
  kind: 'buffer_batch_get',
  checkApi: ({ context, keys }, api) => checkReadApi('buffer_batch_get', context, api, keys),
  readTs: () => undefined,
  ranges: () => [],
  prepare: () => undefined,
  failed: (error) => ({ error }),
  open(request, region, dependencies, work, memory) {
    const regionError = checkKeysInRegion(request.keys, region.region);
    if (regionError !== undefined) return { regionError };
    if (work !== undefined) work.keysRequested = request.keys.length;
    const read = new KvBufferBatchGet(request, new ResponseSize(memory));
    return new Steps(
      region,
      dependencies,
      (reader) => read.step(reader),
      () => read.response(),
      work,
    );
  },
};

function asText(refusal: string | undefined): kvrpcpb.KeyErrorInit | undefined {
  return refusal === undefined ? undefined : abort(refusal);
}

/** The two MvccGetBy* commands report errors as a string. */
function failedText(error: kvrpcpb.KeyErrorInit): { readonly error: string } {
  return { error: error.abort ?? '' };
}

function mvccResponse(reader: MvccReader, key: Uint8Array, memory: ReadMemory): kvrpcpb.MvccGetByKeyResponseInit {
  const size = new ResponseSize(memory);
  const info = mvccInfo(reader, key, size);
  return size.error === undefined ? { info } : { error: size.error };
}

export const mvccGetByKey: TxnLongRead<kvrpcpb.MvccGetByKeyRequest, kvrpcpb.MvccGetByKeyResponseInit> = {
  kind: 'key_mvcc',
  checkApi: ({ context }, api) => asText(apiRejection('key_mvcc', context, api)),
  readTs: () => undefined,
  ranges: () => [],
  prepare: () => undefined,
  failed: failedText,
  open(request, region, dependencies, work, memory) {
    const regionError = checkKeysInRegion([request.key], region.region);
    if (regionError !== undefined) return { regionError };
    let response: kvrpcpb.MvccGetByKeyResponseInit = {};
    const run = (reader: MvccReader): true => {
      response = mvccResponse(reader, txnDataKey(request.key), memory);
      return true;
    };
    return new Steps(region, dependencies, run, () => response, work, true);
  },
};

export const mvccGetByStartTs: TxnLongRead<kvrpcpb.MvccGetByStartTsRequest, kvrpcpb.MvccGetByStartTsResponseInit> = {
  kind: 'start_ts_mvcc',
  checkApi: ({ context }, api) => asText(apiRejection('start_ts_mvcc', context, api)),
  readTs: () => undefined,
  ranges: () => [],
  prepare: () => undefined,
  failed: failedText,
  open(request, region, dependencies, work, memory) {
    const { lower, upper } = rangeOfRegion(region.region);
    let response: kvrpcpb.MvccGetByStartTsResponseInit = { info: {} };
    const search = new KeyByStartTs(request.startTs, lower, upper);
    const run = (reader: MvccReader): boolean => {
      if (search.key === undefined && !search.step(reader)) return false;
      const { key } = search;
      if (key !== undefined) response = { key: userKeyOfDataKey(key), ...mvccResponse(reader, key, memory) };
      return true;
    };
    return new Steps(region, dependencies, run, () => response, work, true);
  },
};
