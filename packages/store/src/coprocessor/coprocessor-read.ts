/**
 * Push-down as a read of many keys: it waits for its region, meets locks and takes turns with others as every long read does, and a
 * plan instead of a loop decides what is done with the rows.
 */

import { compareBytes } from '@tessera/base';
import { encodeBytes, txnDataKey } from '@tessera/codec';
import {
  type CoprocessorAnswer,
  type CoprocessorRun,
  type KeyRange,
  LimitError,
  openRequest,
  openStream,
  QueryError,
  RequestType,
  type StreamStep,
} from '@tessera/coprocessor';
import type { Clock, Random, Tasks } from '@tessera/env';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { BucketMetaInit } from '@tessera/proto/metapb';
import {
  keyInRegion,
  keyNotInRegion,
  type LongTask,
  mvcc,
  type RegionSnapshot,
  type TaskLimits,
  type TxnLongRead,
  txn,
} from '@tessera/storage';
import { type MemoryQuota, type MemoryShare, quotaExceeded } from './memory-quota.ts';

type Response = coprocessor.ResponseInit;

export interface CoprocessorWorld {
  readonly clock: Clock;
  readonly random: Random;
  readonly tasks: Tasks;
  readonly limits: CoprocessorLimits;
  /** Into which parts a region is divided; undefined: into none. */
  readonly bucketsOf: (regionId: number) => BucketMetaInit | undefined;
  /** Hears of each step of a plan that is run. */
  readonly runs?: ((step: string) => void) | undefined;
}

export interface CoprocessorLimits {
  readonly memory: MemoryQuota;
  /** Of a request that does not say how long it may take. */
  readonly durationMs: () => number;
}

/** What an open plan takes beside its request and its answer: columns of a batch, expressions. */
const PLAN_BYTES = 64 * 1024;
const LATE = 'Coprocessor task terminated due to exceeding the deadline';
const FULL = 'Coprocessor task canceled due to exceeding max pending tasks';

/** Other requests hold the memory that this one needs. The client retries later. */
class QuotaBusy extends Error {}

function rangesOf({ ranges }: coprocessor.Request): KeyRange[] {
  return ranges.map(({ start, end }) => ({ start, end }));
}

function failed(error: KeyErrorInit): Response {
  return error.locked === undefined
    ? { otherError: error.abort ?? error.retryable ?? 'the read failed' }
    : { locked: error.locked };
}

const requestBytes = ({ data }: coprocessor.Request): number => PLAN_BYTES + data.length;

/** Converts an expected exception to a response. Any other exception is rethrown. */
function rejection(thrown: unknown): Response {
  if (thrown instanceof QuotaBusy) return quotaExceeded();
  if (thrown instanceof QueryError) return { otherError: thrown.message };
  throw thrown;
}

/** The first key that the region does not hold. */
function keyOutside({ start, end }: KeyRange, { region }: RegionSnapshot): Uint8Array | undefined {
  const [lower, upper] = [encodeBytes(start), encodeBytes(end)];
  if (compareBytes(lower, region.startKey) < 0) return lower;
  return region.endKey.length > 0 && compareBytes(upper, region.endKey) > 0 ? upper : undefined;
}

/** Where the messages of a stream go. */
export interface StreamSink {
  send(response: Response): void;
  /** Nobody listens any more. */
  readonly closed: boolean;
  /** Pending while the client has not taken what it was sent; undefined: it has. */
  readonly drained: Promise<void> | undefined;
}

/** The end of a stream, after its messages. */
export const STREAMED: Response = {};

/** Sends messages as they are made; its answer is their end. */
class StreamRun implements CoprocessorRun {
  readonly alsoReads = [];
  readonly #sink: StreamSink;
  readonly #stream: { step(): StreamStep };
  #message: StreamStep['message'];

  constructor(sink: StreamSink, stream: { step(): StreamStep }) {
    this.#sink = sink;
    this.#stream = stream;
  }

  step(): CoprocessorAnswer | undefined {
    if (this.#sink.closed) return END;
    const { message, isLast } = this.#stream.step();
    this.#message = message;
    return isLast ? END : undefined;
  }

  /** After what the message has cost was counted: it tells that. */
  send(): void {
    if (this.#message !== undefined) this.#sink.send(this.#message);
    this.#message = undefined;
  }
}

/** Work over the rows of one region, a batch a step. */
class RowsTask implements LongTask<Response> {
  readonly #rows: mvcc.MvccRows;
  readonly #run: CoprocessorRun;
  readonly #sink: StreamSink | undefined;
  /** Goes with answers to plans. */
  readonly #cacheLastVersion: number | undefined;
  readonly #count: (rows: mvcc.MvccRows) => void;
  readonly #bucketsVersion: number | undefined;
  readonly limits: TaskLimits;
  readonly #memory: MemoryShare;

  #answer: CoprocessorAnswer | undefined;
  #failure: Response | undefined;

  /** `count` notes after each step what was read. With a `sink` the answer goes there, message by message. */
  constructor(
    request: coprocessor.Request,
    region: RegionSnapshot,
    { clock, random, limits, bucketsOf, runs }: CoprocessorWorld,
    memory: MemoryShare,
    count: (rows: mvcc.MvccRows) => void,
    sink: StreamSink | undefined,
  ) {
    this.#count = count;
    this.#bucketsVersion = bucketsOf(region.region.id)?.version;
    this.#sink = sink;
    this.limits = { durationMs: limits.durationMs(), lateText: LATE };
    this.#memory = memory;
    const view = mvcc.readViewOf(request.context, request.startTs);
    this.#rows = new mvcc.MvccRows(region.data, view);
    if (request.isCacheEnabled) this.#rows.needHoldsForLater();
    if (request.tp === RequestType.dag) this.#cacheLastVersion = region.appliedIndex;
    // The leader of a replica was asked about the ranges alone.
    const looksUp = request.context?.replicaRead !== true && request.context?.staleRead !== true;
    const reserve = (usedBytes: number): void => {
      const bytes = requestBytes(request) + usedBytes;
      if (memory.set(bytes)) return;
      const quotaBytes = limits.memory.limitBytes();
      if (bytes <= quotaBytes) throw new QuotaBusy();
      throw new LimitError(
        `coprocessor limit exceeded: the request needs at least ${bytes} bytes, which exceeds the memory quota of ${quotaBytes} bytes (server.end-point-memory-quota); use paging, process fewer rows, or raise the quota`,
      );
    };
    const options = {
      reserve,
      holds: looksUp ? (key: Uint8Array) => keyInRegion(encodeBytes(key), region.region) : undefined,
      ranges: rangesOf(request),
      reader: this.#rows,
      pagingSize: sink === undefined ? request.pagingSize : 0,
      world: {
        nowMs: () => clock.wallMs(),
        randomU32: () => random.u32(),
        monotonicMs: () => clock.monotonicMs(),
        runs,
      },
    };
    const { tp, data } = request;
    this.#run =
      sink === undefined ? openRequest(tp, data, options) : new StreamRun(sink, openStream(tp, data, options));
  }

  /** See `CoprocessorRun`. */
  get alsoReads(): readonly KeyRange[] {
    return this.#run.alsoReads;
  }

  get waitsFor(): Promise<void> | undefined {
    return this.#sink?.drained;
  }

  step(): boolean {
    try {
      this.#answer = this.#run.step();
    } catch (thrown) {
      if (thrown instanceof mvcc.BlockedRead) this.#failure = failed(mvcc.keyErrorOf(thrown.failure));
      else this.#failure = rejection(thrown);
    } finally {
      this.#count(this.#rows);
    }
    if (this.#run instanceof StreamRun) this.#run.send();
    return this.#answer !== undefined || this.#failure !== undefined;
  }

  answer(reply: { done(response: Response): void }): void {
    if (this.#sink !== undefined) {
      reply.done(this.#failure ?? STREAMED);
      return;
    }
    const cacheLastVersion = this.#cacheLastVersion;
    // Rows that are looked up may be written while the index stays as it is.
    const canBeCached = cacheLastVersion !== undefined && this.#rows.holdsForLater && this.alsoReads.length === 0;
    const latestBucketsVersion = this.#bucketsVersion;
    reply.done(this.#failure ?? { ...this.#answer, cacheLastVersion, canBeCached, latestBucketsVersion });
  }

  end(): void {
    this.#rows.pause();
    this.#memory.set(0);
  }
}

const END: CoprocessorAnswer = { data: new Uint8Array(0) };

/** The lock in memory that stops the read. */
function prepareRanges(
  ranges: readonly KeyRange[],
  { context, startTs }: Pick<coprocessor.Request, 'context' | 'startTs'>,
  env: Parameters<typeof txn.prepareRanges>[3],
): KeyErrorInit | undefined {
  const keys = ranges.map(({ start, end }) => ({ lower: txnDataKey(start), upper: txnDataKey(end) }));
  return txn.prepareRanges(keys, startTs, context, env);
}

/** With a `sink` for one request: that of a stream. */
export function coprocessorRead(
  world: CoprocessorWorld,
  sink?: StreamSink,
): TxnLongRead<coprocessor.Request, Response> {
  return {
    kind: 'coprocessor',
    fullText: FULL,
    checkApi: () => undefined,
    readTs: ({ startTs }) => startTs,
    ranges: ({ ranges }) => ranges.map(({ start, end }) => ({ startKey: start, endKey: end })),
    prepare({ context, ranges, startTs }, env) {
      return prepareRanges(ranges, { context, startTs }, env);
    },
    failed,
    open(request, region, reads, work) {
      for (const range of rangesOf(request)) {
        const outside = keyOutside(range, region);
        if (outside !== undefined) return { regionError: keyNotInRegion(outside, region.region) };
      }
      const { appliedIndex } = region;
      const buckets = world.bucketsOf(region.region.id);
      const known = request.context?.bucketsVersion ?? 0;
      // The client has cut its request by borders that are not those any more.
      if (known !== 0 && (buckets?.version ?? 0) > known) {
        return {
          regionError: { message: 'the buckets of the region have changed', bucketVersionNotMatch: { ...buckets } },
        };
      }
      if (sink === undefined && request.isCacheEnabled && request.cacheIfMatchVersion === appliedIndex) {
        return { isCacheHit: true, cacheLastVersion: appliedIndex };
      }
      const memory = world.limits.memory.open();
      if (!memory.set(requestBytes(request))) return quotaExceeded();
      try {
        const task = new RowsTask(request, region, world, memory, (rows) => reads.count(rows, region, work), sink);
        // As in `prepare`: nothing has happened since the snapshot was taken.
        const blocked = task.alsoReads.length > 0 && prepareRanges(task.alsoReads, request, reads.env);
        if (!blocked) return task;
        task.end();
        return failed(blocked);
      } catch (thrown) {
        memory.set(0);
        return rejection(thrown);
      }
    },
  };
}
