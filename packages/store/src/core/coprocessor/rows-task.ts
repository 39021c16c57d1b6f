/** Runs a coprocessor request over the rows of one region: on the event loop and, if it turns out to be long, on a reader. */
import { must } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import { RequestType } from '@tessera/coprocessor';
import { readCounts } from '@tessera/engine';
import type { Memory, MemoryShare, Tasks } from '@tessera/env';
import type { KeyRange, ResponseInit as Response } from '@tessera/proto/coprocessor';
import type { BucketMetaInit } from '@tessera/proto/metapb';
import { type LongTask, mvcc, reportReadLoad, type Steps, startCountingReads, type TaskLimits } from '@tessera/storage';
import {
  denial,
  Evaluation,
  type EvaluationPorts,
  type Outcome,
  rejection,
  requestBytes,
  type StreamSink,
} from './evaluation.ts';
import { quotaBytesOf, resizeWithinQuota } from './memory-quota.ts';
import { type AdmittedRequest, OffloadedRequest } from './offloaded-request.ts';
import { type ReaderPool, SLICE_MS } from './reader-pool.ts';
import { dataHull, estimateVersions, isKnownLong, isLong, SLICE_VERSIONS } from './request-length.ts';

export interface CoprocessorContext extends EvaluationPorts {
  readonly tasks: Tasks;
  readonly memory?: Memory | undefined;
  readonly limits: CoprocessorLimits;
  readonly readers: ReaderPool;
  /** Returns the buckets of a region, or undefined if it has none. */
  readonly bucketsOf: (regionId: number) => BucketMetaInit | undefined;
}

export interface CoprocessorLimits {
  readonly memory: MemoryShare;
  /** Returns the timeout of a request that does not specify one. */
  readonly durationMs: () => number;
}

const LATE = 'Coprocessor task terminated due to exceeding the deadline';
/** A slow slice counts as up to this many. A still slower one was probably interrupted by the system. */
const SLOWDOWN_MAX = 4;
/** The response that ends a stream successfully. */
const STREAMED: Response = {};

export class RowsTask implements LongTask<Response> {
  readonly limits: TaskLimits;
  readonly #admitted: AdmittedRequest;
  readonly #context: CoprocessorContext;
  readonly #report: (rows: { readonly stats: mvcc.MvccStats }) => void;
  readonly #sink: StreamSink | undefined;
  /** The cache version, which only responses to plans have. */
  readonly #cacheLastVersion: number | undefined;
  readonly #bucketsVersion: number | undefined;
  #runner: Evaluation | OffloadedRequest;
  #outcome: Outcome | undefined;
  /** What the current runner has read, and the most that any has. Rows that are read again count once. */
  #read = mvcc.newMvccStats();
  #reported: mvcc.MvccStats | undefined;
  #timeMs = 0;
  #slices = 0;
  /** The request's length is judged after this many slices, and then after twice as many. */
  #nextCheckSlices: number;
  /** Whether the request would have moved if a reader had been running. */
  #lacksReader = false;
  #awaitedReader: Promise<void> | undefined;

  /** `report` records and resets read statistics. With a `sink`, the response is streamed to it. */
  constructor(
    admitted: AdmittedRequest,
    context: CoprocessorContext,
    report: (rows: { readonly stats: mvcc.MvccStats }) => void,
    sink: StreamSink | undefined,
  ) {
    const { request, region } = admitted;
    this.#admitted = admitted;
    this.#context = context;
    this.#report = report;
    this.#sink = sink;
    this.limits = { durationMs: context.limits.durationMs(), lateText: LATE };
    this.#bucketsVersion = context.bucketsOf(region.region.id)?.version;
    const isCount = request.countsUpTo > 0;
    if (request.tp === RequestType.dag && !isCount) this.#cacheLastVersion = region.appliedIndex;
    // A stream cannot start again, because its client has received a part of it. Only the event loop has the tallies of a count.
    const mayMove = sink === undefined && !isCount && request.ranges.length > 0 && context.readers.isEnabled;
    // A store that serves only short requests has no readers, and so never estimates a range.
    this.#nextCheckSlices = !mayMove ? Number.POSITIVE_INFINITY : context.readers.threads > 0 ? 0 : 1;
    this.#runner = this.#evaluate();
  }

  /** See `CoprocessorRun.alsoReads`. */
  get alsoReads(): readonly KeyRange[] {
    return this.#runner instanceof Evaluation ? this.#runner.run.alsoReads : [];
  }

  get progress(): number {
    return this.#runner instanceof Evaluation ? this.#runner.rows.progress : -1;
  }

  get runsElsewhere(): boolean {
    return this.#runner instanceof OffloadedRequest;
  }

  get waitsFor(): Promise<void> | undefined {
    return this.#runner instanceof Evaluation ? (this.#awaitedReader ?? this.#sink?.drained) : this.#runner.ended;
  }

  step(steps: Steps): boolean {
    const runner = this.#runner;
    this.#awaitedReader = undefined;
    if (runner instanceof OffloadedRequest) this.#takeResult(runner);
    else if (this.#shouldMove(runner, steps)) this.#move(runner, steps);
    else if (this.#awaitedReader === undefined) this.#runSlice(runner);
    return this.#outcome !== undefined;
  }

  #evaluate(): Evaluation {
    const { request, region, memory } = this.#admitted;
    const reserve = (bytes: number): void => {
      if (!resizeWithinQuota(memory, bytes)) throw denial(bytes, quotaBytesOf(memory.share));
    };
    const evaluation = new Evaluation(request, region, this.#context, reserve, this.#sink);
    evaluation.rows.sample = region.flow.sampler?.begin();
    return evaluation;
  }

  #runSlice(evaluation: Evaluation): void {
    const { clock, memory: heap, readers } = this.#context;
    const { blockReadBytes } = readCounts;
    const startMs = clock.monotonicMs();
    try {
      this.#outcome = evaluation.step();
      this.#slices++;
    } finally {
      const tookMs = clock.monotonicMs() - startMs;
      this.#timeMs += tookMs;
      if (this.#lacksReader) readers.demand(Math.max(1, Math.min(SLOWDOWN_MAX, tookMs / SLICE_MS)));
      this.#count(evaluation.rows);
      // Most blocks that a long scan reads are not cached.
      heap?.received?.((readCounts.blockReadBytes - blockReadBytes) / 2);
    }
    evaluation.send();
  }

  #count(rows: { readonly stats: mvcc.MvccStats }): void {
    const { stats } = rows;
    const read = this.#read;
    read.totalVersions += stats.totalVersions;
    read.processedVersions += stats.processedVersions;
    read.processedBytes += stats.processedBytes;
    const reported = this.#reported;
    if (reported !== undefined) {
      for (const key of ['totalVersions', 'processedVersions', 'processedBytes'] as const) {
        stats[key] = Math.max(0, read[key] - reported[key]);
        reported[key] += stats[key];
      }
    }
    this.#report(rows);
  }

  #shouldMove({ run }: Evaluation, steps: Steps): boolean {
    const { totalVersions } = this.#read;
    const slices = this.#nextCheckSlices;
    // A scan of cold data ends most slices early with a miss, so its versions count too.
    if (Math.max(this.#slices, totalVersions / SLICE_VERSIONS) < slices) return false;
    this.#nextCheckSlices = 2 * slices || 1;
    const { request, region } = this.#admitted;
    const { readers } = this.#context;
    const filledShare = run.filledShare?.();
    const versions = (): number => estimateVersions(region.engine, request.ranges);
    const pays =
      slices === 0
        ? filledShare === undefined && isKnownLong(versions())
        : isLong(slices, Math.max(1, totalVersions) / versions(), filledShare ?? 0);
    if (!pays && !readers.options.takesAll) return false;
    this.#lacksReader = !readers.isReady;
    if (!this.#lacksReader) return true;
    // Its work on the event loop would be repeated, and the start adds little to a query that has already run long.
    if (steps.hasRunLong) this.#awaitedReader = readers.starting;
    if (this.#awaitedReader !== undefined) this.#nextCheckSlices = slices;
    return false;
  }

  #move({ rows, run }: Evaluation, steps: Steps): void {
    const { request, region, memory } = this.#admitted;
    const bounds = { lower: dataKey(region.region.startKey), upper: dataEndKey(region.region.endKey) };
    const ranges = dataHull([...request.ranges, ...run.alsoReads], bounds);
    const shared = must(region.engine.share?.(region.data, ranges), 'a store with readers has an engine that shares');
    rows.close();
    memory.resize(requestBytes(request));
    this.#nextCheckSlices = Number.POSITIVE_INFINITY;
    this.#reported = this.#read;
    this.#read = mvcc.newMvccStats();
    this.#runner = new OffloadedRequest(this.#admitted, shared, steps, this.#context.readers, (stats) => {
      startCountingReads();
      this.#count({ stats });
    });
  }

  #takeResult({ result }: OffloadedRequest): void {
    if (result?.kind === 'error') throw result.error;
    if (result?.kind !== 'evicted') {
      this.#outcome = result;
      return;
    }
    this.#read = mvcc.newMvccStats();
    try {
      this.#runner = this.#evaluate();
    } catch (thrown) {
      this.#outcome = { kind: 'failure', response: rejection(thrown) };
    }
  }

  answer(reply: { done(response: Response): void }): void {
    const outcome = this.#outcome as Outcome;
    if (outcome.kind === 'failure') reply.done(outcome.response);
    else if (this.#sink !== undefined) reply.done(STREAMED);
    else {
      const cacheLastVersion = this.#cacheLastVersion;
      const canBeCached = cacheLastVersion !== undefined && outcome.canBeCached;
      reply.done({ ...outcome.result, cacheLastVersion, canBeCached, latestBucketsVersion: this.#bucketsVersion });
    }
  }

  end(): void {
    const runner = this.#runner;
    const { region, memory } = this.#admitted;
    const rows = runner instanceof Evaluation ? runner.rows : undefined;
    rows?.close();
    reportReadLoad(region.flow, { timeMs: this.#timeMs, isOffLoop: false, sample: rows?.sample });
    if (runner instanceof OffloadedRequest && runner.isPending) runner.cancel();
    else memory.release();
    // The rows of a response are in its chunks and in its message.
    if (this.#outcome?.kind === 'result') this.#context.memory?.received?.(2 * this.#outcome.result.data.length);
  }
}
