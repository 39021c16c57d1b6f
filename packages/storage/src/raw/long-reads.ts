/**
 * Reads of many keys: RawBatchGet, RawScan, RawBatchScan and RawChecksum. Each runs in steps (`long-tasks.ts`) and
 * writes its results directly into the encoded response, without an object per row.
 */
import { copyBytes } from '@tessera/base';
import { Crc64Xor, liveValueLength } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import { CF, type ColumnFamily } from '@tessera/engine';
import type { Writer } from '@tessera/proto';
import type { kvrpcpb } from '../common/messages.ts';
import { PairWriter } from '../common/pair-writer.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { type RowSample, selectRow } from '../common/read-load.ts';
import type { ReadMemory, Reply } from '../common/reply.ts';
import type { LongTask } from '../read-pool/long-tasks.ts';
import type { RawRows } from './layout.ts';
import { keyOutside, type RawRequest } from './point-reads.ts';
import {
  checkKeysApi,
  checkRangeApi,
  checkRangesApi,
  type RawCommandKind,
  type RawEnv,
  type RegionFailure,
  rawColumnFamily,
} from './raw-command.ts';
import { openRange, resolveRanges } from './raw-ranges.ts';
import { hidesTxnRows, isTxnRow } from './txn-rows.ts';

/** The limits of one step: about fifty microseconds of work. */
const STEP_ROWS = 128; // DRAWN: 1, 4
const STEP_BYTES = 64 * 1024; // DRAWN: 100
/** The number of lookups per multi-get, whose block misses are loaded together. */
const STEP_LOOKUPS = 64; // DRAWN: 1, 3
/** The values of one multi-get stay in memory together. It ends at this size, which 64 blocks of the usual size have. */
const LOOKUP_BYTES = 1024 * 1024; // DRAWN: 200

export interface LongRead<Request extends RawRequest, Response> {
  readonly kind: RawCommandKind;
  check(request: Request, env: RawEnv): string | undefined;
  /**
   * Returns an error message or a region error if the request cannot run. `arena` is empty, and the task owns it until
   * it responds.
   */
  open(
    request: Request,
    region: RegionSnapshot,
    env: RawEnv,
    arena: Writer,
    memory: ReadMemory,
  ): LongTask<Response> | string | RegionFailure;
  fail(text: string): Response;
}

/** A response that is a list of pairs reports a request-level error as one pair that has only the error. */
function failedPair(text: string): kvrpcpb.KvPairInit {
  return { error: { abort: text } };
}

class BatchGetTask implements LongTask<kvrpcpb.RawBatchGetResponseInit> {
  readonly #keys: readonly Uint8Array[];
  readonly #hides: boolean;
  readonly #cf: ColumnFamily;
  readonly #region: RegionSnapshot;
  readonly #env: RawEnv;
  readonly #out: PairWriter;
  /** The results of the current multi-get. Large values take several steps to copy. */
  #found: readonly (Uint8Array | undefined)[] = [];
  #foundFrom = 0;
  #next = 0;

  constructor(
    { keys, context }: kvrpcpb.RawBatchGetRequest,
    cf: ColumnFamily,
    region: RegionSnapshot,
    env: RawEnv,
    out: PairWriter,
  ) {
    this.#hides = hidesTxnRows(context, env.api);
    this.#keys = keys;
    this.#cf = cf;
    this.#region = region;
    this.#env = env;
    this.#out = out;
  }

  get progress(): number {
    return this.#next;
  }

  step(): boolean {
    const keys = this.#keys;
    if (this.#next === this.#foundFrom + this.#found.length) {
      const wanted = keys.slice(this.#next, this.#next + STEP_LOOKUPS);
      this.#found = this.#env.layout.findMany(this.#region.data, this.#cf, wanted, LOOKUP_BYTES);
      this.#foundFrom = this.#next;
    }
    const now = this.#env.api === 'V1' ? 0 : this.#env.nowSeconds();
    const out = this.#out;
    const bytesAtMost = out.sizeBytes + STEP_BYTES;
    const end = this.#foundFrom + this.#found.length;
    while (this.#next < end && out.sizeBytes < bytesAtMost && !out.isClosed) {
      const stored = this.#found[this.#next - this.#foundFrom];
      const key = keys[this.#next] as Uint8Array;
      const isMissing = stored === undefined || (this.#hides && isTxnRow(this.#region.data, this.#cf, key));
      this.#next++;
      if (isMissing) continue;
      const length = liveValueLength(this.#env.api, stored, now);
      if (length >= 0) out.add(key, stored, length);
    }
    return this.#next === keys.length || out.isClosed;
  }

  answer(reply: Reply<kvrpcpb.RawBatchGetResponseInit>): void {
    if (this.#out.full) reply.done({ pairs: [failedPair(this.#out.fullText)] });
    else this.#out.answer(reply);
  }
}

export const rawBatchGet: LongRead<kvrpcpb.RawBatchGetRequest, kvrpcpb.RawBatchGetResponseInit> = {
  kind: 'raw_batch_get',
  check: (request, env) => checkKeysApi('raw_batch_get', request.context, env, request.keys),
  fail: (text) => ({ pairs: [failedPair(text)] }),
  open(request, region, env, arena, memory) {
    const cf = rawColumnFamily(request.cf, env);
    if (typeof cf === 'string') return cf;
    for (const key of request.keys) {
      const outside = keyOutside(key, region, env);
      if (outside !== undefined) return outside;
    }
    const out = new PairWriter(arena, { reads: region.flow, memory, pageBytes: request.pageBytes });
    return new BatchGetTask(request, cf, region, env, out);
  },
};

interface ScanOptions {
  readonly cf: ColumnFamily;
  readonly limit: number;
  readonly keyOnly: boolean;
  readonly reverse: boolean;
  /** Whether the rows of transactions are skipped. */
  readonly hides: boolean;
}

class ScanTask implements LongTask<kvrpcpb.RawScanResponseInit> {
  readonly #ranges: readonly DataRange[];
  readonly #options: ScanOptions;
  readonly #region: RegionSnapshot;
  readonly #env: RawEnv;
  readonly #out: PairWriter;
  /** The number of rows that have been read. */
  progress = 0;
  #range = 0;
  #rowsOfRange = 0;
  readonly #sample: RowSample | undefined;
  #cursor: RawRows | undefined;

  constructor(
    ranges: readonly DataRange[],
    options: ScanOptions,
    region: RegionSnapshot,
    env: RawEnv,
    out: PairWriter,
  ) {
    this.#ranges = ranges;
    this.#options = options;
    this.#sample = region.flow.sampler?.begin();
    this.#region = region;
    this.#env = env;
    this.#out = out;
  }

  step(): boolean {
    const { cf, limit, keyOnly, reverse, hides } = this.#options;
    const api = this.#env.api;
    const now = api === 'V1' ? 0 : this.#env.nowSeconds();
    const out = this.#out;
    const bytesAtMost = out.sizeBytes + STEP_BYTES;
    const sample = this.#sample;
    let rows = 0;
    while (this.#range < this.#ranges.length && limit > 0) {
      this.#cursor ??= this.#env.layout.rows(
        this.#region.data,
        cf,
        this.#ranges[this.#range] as DataRange,
        reverse,
        keyOnly && api === 'V1',
      );
      const cursor = this.#cursor;
      while (this.#rowsOfRange < limit && cursor.advance()) {
        const key = cursor.key();
        const isHidden = hides && isTxnRow(this.#region.data, cf, key);
        const stored = keyOnly && api === 'V1' ? undefined : cursor.value();
        const length = isHidden ? -1 : stored === undefined ? 0 : liveValueLength(api, stored, now);
        cursor.consume();
        this.progress++;
        if (length >= 0) {
          out.add(key, stored, keyOnly ? 0 : length);
          this.#rowsOfRange++;
          if (sample !== undefined && ++sample.rows > sample.next) selectRow(sample, copyBytes(key));
        }
        if (out.isClosed) return true;
        if (++rows >= STEP_ROWS || out.sizeBytes >= bytesAtMost) return false;
      }
      cursor[Symbol.dispose]();
      this.#cursor = undefined;
      this.#rowsOfRange = 0;
      this.#range++;
    }
    return true;
  }

  answer(reply: Reply<kvrpcpb.RawScanResponseInit>): void {
    if (this.#sample !== undefined) this.#region.flow.sampler?.finish(this.#sample, true);
    if (this.#out.full) reply.done({ kvs: [failedPair(this.#out.fullText)] });
    else this.#out.answer(reply);
  }
}

export const rawScan: LongRead<kvrpcpb.RawScanRequest, kvrpcpb.RawScanResponseInit> = {
  kind: 'raw_scan',
  check({ context, startKey, endKey }, env) {
    return checkRangeApi('raw_scan', context, env, startKey, endKey.length === 0 ? undefined : endKey);
  },
  fail: (text) => ({ kvs: [failedPair(text)] }),
  open(request, region, env, arena, memory) {
    const cf = rawColumnFamily(request.cf, env);
    if (typeof cf === 'string') return cf;
    const { limit, keyOnly, reverse } = request;
    const range = openRange(env.layout, request.startKey, request.endKey, reverse, region.region);
    if ('regionError' in range) return range;
    const out = new PairWriter(arena, { reads: region.flow, memory, pageBytes: request.pageBytes });
    return new ScanTask(
      [range],
      { cf, limit, keyOnly, reverse, hides: hidesTxnRows(request.context, env.api) },
      region,
      env,
      out,
    );
  },
};

export const rawBatchScan: LongRead<kvrpcpb.RawBatchScanRequest, kvrpcpb.RawBatchScanResponseInit> = {
  kind: 'raw_batch_scan',
  check: (request, env) => checkRangesApi('raw_batch_scan', request.context, env, request.ranges),
  fail: (text) => ({ kvs: [failedPair(text)] }),
  open(request, region, env, arena, memory) {
    const cf = rawColumnFamily(request.cf, env);
    if (typeof cf === 'string') return cf;
    const { eachLimit: limit, keyOnly, reverse } = request;
    const ranges = resolveRanges(env.layout, request.ranges, reverse, region.region);
    if (typeof ranges === 'string' || 'regionError' in ranges) return ranges;
    return new ScanTask(
      ranges,
      { cf, limit, keyOnly, reverse, hides: hidesTxnRows(request.context, env.api) },
      region,
      env,
      new PairWriter(arena, { reads: region.flow, memory }),
    );
  },
};

class ChecksumTask implements LongTask<kvrpcpb.RawChecksumResponseInit> {
  readonly #ranges: readonly DataRange[];
  readonly #region: RegionSnapshot;
  readonly #env: RawEnv;
  readonly #hides: boolean;
  readonly #sum = new Crc64Xor();
  /** The number of rows that have been read. */
  progress = 0;
  #range = 0;
  #cursor: RawRows | undefined;

  constructor(ranges: readonly DataRange[], region: RegionSnapshot, env: RawEnv, hides: boolean) {
    this.#hides = hides;
    this.#ranges = ranges;
    this.#region = region;
    this.#env = env;
  }

  step(): boolean {
    const now = this.#env.api === 'V1' ? 0 : this.#env.nowSeconds();
    const bytesAtMost = this.#sum.bytes + STEP_BYTES;
    let rows = 0;
    while (this.#range < this.#ranges.length) {
      this.#cursor ??= this.#env.layout.rows(
        this.#region.data,
        CF.default,
        this.#ranges[this.#range] as DataRange,
        false,
        false,
      );
      const cursor = this.#cursor;
      while (cursor.advance()) {
        const key = cursor.key();
        const isHidden = this.#hides && isTxnRow(this.#region.data, CF.default, key);
        const stored = cursor.value();
        const length = isHidden ? -1 : liveValueLength(this.#env.api, stored, now);
        cursor.consume();
        this.progress++;
        if (length >= 0) this.#sum.add(key, stored, length);
        if (++rows >= STEP_ROWS || this.#sum.bytes >= bytesAtMost) return false;
      }
      cursor[Symbol.dispose]();
      this.#cursor = undefined;
      this.#range++;
    }
    return true;
  }

  answer(reply: Reply<kvrpcpb.RawChecksumResponseInit>): void {
    const { checksum, pairs, bytes } = this.#sum;
    reply.done({ checksum, totalKvs: pairs, totalBytes: bytes });
  }
}

/** Checksums user keys and user values, so that a client can compute the same result. */
export const rawChecksum: LongRead<kvrpcpb.RawChecksumRequest, kvrpcpb.RawChecksumResponseInit> = {
  kind: 'raw_checksum',
  check(request, env) {
    if (request.algorithm !== 0) return `unknown checksum algorithm ${request.algorithm}`;
    return checkRangesApi('raw_checksum', request.context, env, request.ranges);
  },
  fail: (error) => ({ error }),
  open(request, region, env) {
    const ranges: DataRange[] = [];
    for (const { startKey, endKey } of request.ranges) {
      const range = openRange(env.layout, startKey, endKey, false, region.region);
      if ('regionError' in range) return range;
      ranges.push(range);
    }
    return new ChecksumTask(ranges, region, env, hidesTxnRows(request.context, env.api));
  },
};
