/**
 * The event loop's side of a request that runs on a reader. It keeps the snapshot and the memory until the reader has
 * forgotten the request, which can be after its deadline, because the reader uses the snapshot's memtables and files.
 */
import { describeError } from '@tessera/base';
import { addLoads, isCorruption, type SharedSnapshot } from '@tessera/engine';
import { HelperDied, type Reservation, type WorkClass } from '@tessera/env';
import * as coprocessor from '@tessera/proto/coprocessor';
import { Region } from '@tessera/proto/metapb';
import {
  type mvcc,
  type RegionSnapshot,
  type RequestWork,
  reportReadLoad,
  type Steps,
  WorkTimes,
} from '@tessera/storage';
import type { Outcome } from './evaluation.ts';
import { quotaBytesOf, resizeWithinQuota } from './memory-quota.ts';
import type { QuantumReport, RequestEnd, RequestStart } from './reader.ts';
import type { ReaderPool, ReaderTask, Thread } from './reader-pool.ts';

/** A reader blocks while it asks for memory, so it gets twice what it needs and this much, if the quota is half free. */
const SPARE_BYTES = 2 * 1024 * 1024;
const CANCELLED: Outcome = { kind: 'failure', response: { otherError: 'the client has cancelled the request' } };

/** After `evicted`, the request starts again on the event loop. */
export type OffloadResult =
  Outcome | { readonly kind: 'evicted' } | { readonly kind: 'error'; readonly error: unknown };

/** A request that has passed all checks, and what it reports to. */
export interface AdmittedRequest {
  readonly request: coprocessor.Request;
  readonly region: RegionSnapshot;
  readonly memory: Reservation;
  readonly work: RequestWork | undefined;
  readonly reply: { readonly isAbandoned?: boolean | undefined };
}

export class OffloadedRequest implements ReaderTask {
  readonly #ended = Promise.withResolvers<void>();
  readonly #admitted: AdmittedRequest;
  readonly #shared: SharedSnapshot;
  readonly #steps: Steps;
  readonly #pool: ReaderPool;
  readonly #count: (stats: mvcc.MvccStats) => void;
  readonly #id: number;
  #hasStarted = false;
  #isCancelled = false;
  #result: OffloadResult | undefined;

  /** `count` records the rows of each quantum. */
  constructor(
    admitted: AdmittedRequest,
    shared: SharedSnapshot,
    steps: Steps,
    pool: ReaderPool,
    count: (stats: mvcc.MvccStats) => void,
  ) {
    this.#admitted = admitted;
    this.#shared = shared;
    this.#steps = steps;
    this.#pool = pool;
    this.#count = count;
    this.#id = pool.totals.requests;
    admitted.region.retain();
    pool.submit(this);
  }

  /** Resolves when there is a {@link result}. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  get result(): OffloadResult | undefined {
    return this.#result;
  }

  get isPending(): boolean {
    return this.#result === undefined;
  }

  get isCancelled(): boolean {
    return this.#isCancelled || this.#admitted.reply.isAbandoned === true;
  }

  get work(): WorkClass {
    return this.#steps.work;
  }

  get regionId(): number {
    return this.#admitted.region.region.id;
  }

  /** Ends a pending request, and releases its memory afterwards. */
  cancel(): void {
    this.#isCancelled = true;
    if (this.#pool.withdraw(this)) this.#finish(CANCELLED);
  }

  evict(): void {
    this.#finish({ kind: 'evicted' });
  }

  async runQuantum(thread: Thread, cacheBytes: number): Promise<QuantumReport | undefined> {
    const { memory, region } = this.#admitted;
    const { isCancelled } = this;
    if (!thread.isAlive) this.evict();
    else if (isCancelled && !this.#hasStarted) this.#finish(CANCELLED);
    if (!this.isPending) return undefined;
    try {
      const start = this.#hasStarted ? undefined : this.#start();
      const quantum = { id: this.#id, start, isCancelled, cacheBytes, reservedBytes: this.#reserve(memory.bytes) };
      const call = { opensFiles: start !== undefined, reserve: (bytes: number) => this.#reserve(bytes) };
      const { result: report, cpuMs, diskMs } = await thread.call(quantum, call);
      memory.resize(Math.min(memory.bytes, report.usedBytes));
      this.#steps.charge(cpuMs, true);
      this.#pool.totals.cpuMs += cpuMs;
      reportReadLoad(region.flow, { timeMs: cpuMs, isOffLoop: true, sample: report.end?.sample });
      this.#addWork(report.work, diskMs);
      if (report.end !== undefined) this.#finish(this.#outcomeOf(report.end));
      else if (isCancelled) this.#finish(CANCELLED);
      return report;
    } catch (thrown) {
      await this.#shared.rethrow(thrown).catch((error) => this.#fail(error));
      return undefined;
    }
  }

  #start(): RequestStart {
    const { request, region, memory } = this.#admitted;
    this.#hasStarted = true;
    return {
      request: new Uint8Array(coprocessor.Request.encode({ ...request, tasks: [] })),
      region: new Uint8Array(Region.encode(region.region)),
      snapshot: this.#shared.ship(),
      fillsCache: this.#pool.scanned.admits(this.regionId, request),
      quotaBytes: quotaBytesOf(memory.share),
      sample: region.flow.sampler?.begin(),
    };
  }

  /** Returns the reserved size, which is less than `bytes` if the quota denies them. */
  #reserve(bytes: number): number {
    const { memory } = this.#admitted;
    const ampleBytes = 2 * bytes + SPARE_BYTES;
    const hasSpare = memory.share.usedBytes + ampleBytes <= quotaBytesOf(memory.share) / 2;
    if (!hasSpare || !resizeWithinQuota(memory, Math.ceil(ampleBytes))) resizeWithinQuota(memory, Math.ceil(bytes));
    return memory.bytes;
  }

  #addWork(done: RequestWork, diskMs: number): void {
    const { work } = this.#admitted;
    this.#count(done);
    if (work === undefined) return;
    work.times ??= new WorkTimes();
    work.times.blockReadMs += diskMs;
    addLoads(work, done);
    work.blocksUsed += done.blocksUsed;
    work.keysSkipped += done.keysSkipped;
    work.deletesSkipped += done.deletesSkipped;
  }

  #outcomeOf({ response, data, findings }: RequestEnd): Outcome {
    this.#shared.learn(findings);
    const { range, canBeCached, locked, regionError, otherError } = coprocessor.Response.decode(response);
    return data === undefined
      ? { kind: 'failure', response: { locked, regionError, otherError: otherError || undefined } }
      : { kind: 'result', result: { data, range }, canBeCached };
  }

  /**
   * A request that has killed its reader must not get the chance to kill the store. Other failures are retried on the
   * event loop, which can wait for a file descriptor, and which reports a malformed record as it always does.
   */
  #fail(error: unknown): void {
    this.#pool.totals.failures++;
    this.#pool.options.log.warn?.('a reader thread failed to serve a request', {
      region: this.regionId,
      error: describeError(error),
    });
    this.#finish(error instanceof HelperDied || isCorruption(error) ? { kind: 'error', error } : { kind: 'evicted' });
  }

  #finish(result: OffloadResult): void {
    this.#result = result;
    this.#admitted.region.release();
    if (this.#isCancelled) this.#admitted.memory.release();
    this.#ended.resolve();
  }
}
