/**
 * Runs a coprocessor request as a long read. Like a scan, it waits for a region snapshot, checks locks, and is
 * time-sliced by the read pool. A plan determines what happens to the rows.
 */

import { compareEncoded, encodeBytes, txnDataKey } from '@tessera/codec';
import {
  type CoprocessorResult,
  type CoprocessorRun,
  LimitError,
  openRequest,
  openStream,
  QueryError,
  RequestType,
  type StreamStep,
} from '@tessera/coprocessor';
import { readCounts } from '@tessera/engine';
import { type Clock, type Memory, type MemoryShare, type Random, Reservation, type Tasks } from '@tessera/env';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { BucketMetaInit } from '@tessera/proto/metapb';
import {
  keyInRegion,
  keyNotInRegion,
  type LongTask,
  mvcc,
  type ReadFlow,
  type RegionSnapshot,
  reportReadLoad,
  type TaskLimits,
  type TxnLongRead,
  txn,
} from '@tessera/storage';
import { quotaBytesOf, quotaExceeded, resizeWithinQuota } from './memory-quota.ts';

type Response = coprocessor.ResponseInit;

export interface CoprocessorContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly tasks: Tasks;
  readonly memory?: Memory | undefined;
  readonly limits: CoprocessorLimits;
  /** Returns the buckets of a region, or undefined if it has none. */
  readonly bucketsOf: (regionId: number) => BucketMetaInit | undefined;
  /** Called with the name of each executor of a plan that is opened. */
  readonly runs?: ((step: string) => void) | undefined;
}

export interface CoprocessorLimits {
  readonly memory: MemoryShare;
  /** Returns the timeout of a request that does not specify one. */
  readonly durationMs: () => number;
}

/** The fixed memory charge of an open plan, which covers small allocations. */
const PLAN_BYTES = 64 * 1024;
const LATE = 'Coprocessor task terminated due to exceeding the deadline';
const FULL = 'Coprocessor task canceled due to exceeding max pending tasks';

/** Other requests hold the memory that this one needs. The client retries later. */
class QuotaBusy extends Error {}

function failed(error: KeyErrorInit): Response {
  return error.locked === undefined
    ? { otherError: error.abort ?? error.retryable ?? 'the coprocessor could not read the region' }
    : { locked: error.locked };
}

const requestBytes = ({ data }: coprocessor.Request): number => PLAN_BYTES + data.length;

/** Converts an expected exception to a response. Any other exception is rethrown. */
function rejection(thrown: unknown): Response {
  if (thrown instanceof QuotaBusy) return quotaExceeded();
  if (thrown instanceof QueryError) return { otherError: thrown.message };
  throw thrown;
}

/** Returns a bound of the range that is outside the region, if there is one. */
function keyOutside({ start, end }: KeyRange, { region }: RegionSnapshot): Uint8Array | undefined {
  if (compareEncoded(start, region.startKey) < 0) return encodeBytes(start);
  return region.endKey.length > 0 && compareEncoded(end, region.endKey) > 0 ? encodeBytes(end) : undefined;
}

/** Receives the messages of a stream. */
export interface StreamSink {
  send(response: Response): void;
  /** Whether the client has closed the stream. */
  readonly closed: boolean;
  /** Resolves when the client has consumed the sent messages. It is undefined if the stream is writable. */
  readonly drained: Promise<void> | undefined;
}

/** The response that ends a stream successfully. */
export const STREAMED: Response = {};

/** Sends messages as they are produced. Its result marks the end of the stream. */
class StreamRun implements CoprocessorRun {
  readonly alsoReads = [];
  readonly #sink: StreamSink;
  readonly #stream: { step(): StreamStep };
  #message: StreamStep['message'];

  constructor(sink: StreamSink, stream: { step(): StreamStep }) {
    this.#sink = sink;
    this.#stream = stream;
  }

  step(): CoprocessorResult | undefined {
    if (this.#sink.closed) return END;
    const { message, isLast } = this.#stream.step();
    this.#message = message;
    return isLast ? END : undefined;
  }

  /** Call this after the read statistics have been updated, because the message includes them. */
  send(): void {
    if (this.#message !== undefined) this.#sink.send(this.#message);
    this.#message = undefined;
  }
}

/** Runs a request over the rows of one region, one time slice in each step. */
class RowsTask implements LongTask<Response> {
  readonly #rows: mvcc.MvccRows;
  readonly #run: CoprocessorRun;
  readonly #sink: StreamSink | undefined;
  /** The cache version, which only responses to plans have. */
  readonly #cacheLastVersion: number | undefined;
  readonly #count: (rows: mvcc.MvccRows) => void;
  readonly #bucketsVersion: number | undefined;
  readonly limits: TaskLimits;
  readonly #memory: Reservation;
  readonly #heap: Memory | undefined;
  readonly #clock: Clock;
  readonly #flow: ReadFlow;

  #timeMs = 0;
  #answer: CoprocessorResult | undefined;
  #failure: Response | undefined;

  /** `count` is called after each step to record read statistics. With a `sink`, the response is streamed to it. */
  constructor(
    request: coprocessor.Request,
    region: RegionSnapshot,
    { clock, random, limits, bucketsOf, runs, memory: heap }: CoprocessorContext,
    memory: Reservation,
    count: (rows: mvcc.MvccRows) => void,
    sink: StreamSink | undefined,
  ) {
    this.#count = count;
    this.#bucketsVersion = bucketsOf(region.region.id)?.version;
    this.#sink = sink;
    this.limits = { durationMs: limits.durationMs(), lateText: LATE };
    this.#memory = memory;
    this.#heap = heap;
    this.#clock = clock;
    this.#flow = region.flow;
    const view = mvcc.readViewOf(request.context, request.startTs);
    this.#rows = new mvcc.MvccRows(region.data, view);
    this.#rows.sample = region.flow.sampler?.begin();
    if (request.isCacheEnabled) this.#rows.needHoldsForLater();
    if (request.tp === RequestType.dag) this.#cacheLastVersion = region.appliedIndex;
    // A replica or stale read has checked only the request's ranges for locks, so it must not look up other rows.
    const looksUp = request.context?.replicaRead !== true && request.context?.staleRead !== true;
    const reserve = (usedBytes: number): void => {
      const bytes = requestBytes(request) + usedBytes;
      if (resizeWithinQuota(memory, bytes)) return;
      const quotaBytes = quotaBytesOf(limits.memory);
      if (bytes <= quotaBytes) throw new QuotaBusy();
      throw new LimitError(
        `coprocessor limit exceeded: the request needs at least ${bytes} bytes, which exceeds the memory quota of ${quotaBytes} bytes (server.end-point-memory-quota); use paging, process fewer rows, or raise the quota`,
      );
    };
    const options = {
      reserve,
      holds: looksUp ? (key: Uint8Array) => keyInRegion(encodeBytes(key), region.region) : undefined,
      ranges: request.ranges,
      reader: this.#rows,
      pagingSize: sink === undefined ? request.pagingSize : 0,
      pageBytes: request.pagingSizeBytes,
      ports: {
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

  /** See `CoprocessorRun.alsoReads`. */
  get alsoReads(): readonly KeyRange[] {
    return this.#run.alsoReads;
  }

  get progress(): number {
    return this.#rows.progress;
  }

  get waitsFor(): Promise<void> | undefined {
    return this.#sink?.drained;
  }

  step(): boolean {
    const { blockReadBytes } = readCounts;
    const startMs = this.#clock.monotonicMs();
    try {
      this.#answer = this.#run.step();
    } catch (thrown) {
      if (thrown instanceof mvcc.BlockedRead) this.#failure = failed(mvcc.keyErrorOf(thrown.failure));
      else this.#failure = rejection(thrown);
    } finally {
      this.#timeMs += this.#clock.monotonicMs() - startMs;
      this.#count(this.#rows);
      // Most blocks that a long scan reads are not cached.
      this.#heap?.received?.((readCounts.blockReadBytes - blockReadBytes) / 2);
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
    // A row that was looked up can change without a change to the index.
    const canBeCached = cacheLastVersion !== undefined && this.#rows.holdsForLater && this.alsoReads.length === 0;
    const latestBucketsVersion = this.#bucketsVersion;
    reply.done(this.#failure ?? { ...this.#answer, cacheLastVersion, canBeCached, latestBucketsVersion });
  }

  end(): void {
    reportReadLoad(this.#flow, { timeMs: this.#timeMs, isOffLoop: false, sample: this.#rows.sample });
    this.#rows.close();
    this.#memory.release();
    // The rows of a response are in its chunks and in its message.
    this.#heap?.received?.(2 * (this.#answer?.data.length ?? 0));
  }
}

const END: CoprocessorResult = { data: new Uint8Array(0) };

/** The ranges are converted lazily, because they are needed only if there is an in-memory lock. */
function* dataRangesOf(ranges: readonly KeyRange[]): Generator<{ lower: Uint8Array; upper: Uint8Array }> {
  for (const { start, end } of ranges) yield { lower: txnDataKey(start), upper: txnDataKey(end) };
}

/** Returns the in-memory lock that blocks the read, if there is one. */
function prepareRanges(
  ranges: readonly KeyRange[],
  { context, startTs }: Pick<coprocessor.Request, 'context' | 'startTs'>,
  env: Parameters<typeof txn.prepareRanges>[3],
): KeyErrorInit | undefined {
  return txn.prepareRanges(dataRangesOf(ranges), startTs, context, env);
}

/** With a `sink`, the returned command serves one streaming request. */
export function coprocessorRead(
  dependencies: CoprocessorContext,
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
      for (const range of request.ranges) {
        const outside = keyOutside(range, region);
        if (outside !== undefined) return { regionError: keyNotInRegion(outside, region.region) };
      }
      const { appliedIndex } = region;
      const buckets = dependencies.bucketsOf(region.region.id);
      const known = request.context?.bucketsVersion ?? 0;
      // The client split its request at bucket boundaries that have changed since.
      if (known !== 0 && (buckets?.version ?? 0) > known) {
        return {
          regionError: {
            message: 'the buckets of the region have changed; retry with the current buckets',
            bucketVersionNotMatch: { ...buckets },
          },
        };
      }
      if (sink === undefined && request.isCacheEnabled && request.cacheIfMatchVersion === appliedIndex) {
        return { isCacheHit: true, cacheLastVersion: appliedIndex };
      }
      const memory = new Reservation(dependencies.limits.memory);
      if (!resizeWithinQuota(memory, requestBytes(request))) return quotaExceeded();
      try {
        const task = new RowsTask(
          request,
          region,
          dependencies,
          memory,
          (rows) => reads.count(rows, region, work),
          sink,
        );
        // This check is as valid as the one in `prepare`, because nothing has run since the snapshot was taken.
        const blocked = task.alsoReads.length > 0 && prepareRanges(task.alsoReads, request, reads.env);
        if (!blocked) return task;
        task.end();
        return failed(blocked);
      } catch (thrown) {
        memory.release();
        return rejection(thrown);
      }
    },
  };
}
