/** The program of a reader thread. Each call runs one request for a quantum of time, and the event loop chooses the next. */
import { must } from '@tessera/base';
import { addLoads, BlockMiss, ReaderCache, type ReaderSnapshot } from '@tessera/engine';
import type { ReaderContext, ReaderProgram } from '@tessera/env';
import * as coprocessor from '@tessera/proto/coprocessor';
import { Region } from '@tessera/proto/metapb';
import { countReads, mvcc, type RequestWork, type RowSample, startCountingReads } from '@tessera/storage';
import { denial, Evaluation, type Outcome, rejection } from './evaluation.ts';
import { TaskWork } from './task-details.ts';

/** The round trip between two quanta takes about a hundredth of this. A request of another class interrupts a quantum. */
const QUANTUM_MS = 25;
/** Ends a quantum on a clock that stands still while code runs, as in the simulator. */
const QUANTUM_SLICES_WITHOUT_TIME = 8;
/** ANALYZE, checksums and the first scan of a region have a separate cache of up to this size. */
const PASSING_CACHE_BYTES = 4 * 1024 * 1024;

/** Messages are encoded, because cloning a view would copy the whole buffer behind it. */
export interface RequestStart {
  readonly request: Uint8Array;
  readonly region: Uint8Array;
  readonly snapshot: unknown;
  readonly fillsCache: boolean;
  readonly quotaBytes: number;
  readonly sample: RowSample | undefined;
}

export interface Quantum {
  readonly id: number;
  /** Present in the first quantum of a request. */
  readonly start: RequestStart | undefined;
  readonly isCancelled: boolean;
  /** The memory that is reserved for the request, and for the reader's block cache. */
  readonly reservedBytes: number;
  readonly cacheBytes: number;
}

export interface RequestEnd {
  /** The encoded response without its data. */
  readonly response: Uint8Array;
  /** Undefined if the request has failed. */
  readonly data: Uint8Array | undefined;
  readonly sample: RowSample | undefined;
  readonly findings: unknown;
}

export interface QuantumReport {
  readonly slices: number;
  readonly work: RequestWork;
  readonly usedBytes: number;
  readonly cacheUsedBytes: number;
  /** If present, the reader has forgotten the request. It also has after a cancellation or an error. */
  readonly end: RequestEnd | undefined;
}

export const program: ReaderProgram<Quantum, QuantumReport> = {
  module: import.meta.url,
  open(context) {
    const [lasting, passing] = [new ReaderCache(context), new ReaderCache(context)];
    const requests = new Map<number, ReaderRequest>();
    return async (quantum) => {
      const { id, start, isCancelled } = quantum;
      passing.blocks.resize(Math.min(PASSING_CACHE_BYTES, quantum.cacheBytes / 2));
      lasting.blocks.resize(Math.max(0, quantum.cacheBytes - passing.blocks.usedBytes));
      if (start !== undefined) {
        const opened = (start.fillsCache ? lasting : passing).open(start.snapshot);
        requests.set(id, new ReaderRequest(start, opened, context));
      }
      const request = must(requests.get(id), 'a request continues on the reader that has begun it');
      let continues = false;
      try {
        const report = await request.run(quantum);
        continues = report.end === undefined && !isCancelled;
        return { ...report, cacheUsedBytes: lasting.blocks.usedBytes + passing.blocks.usedBytes };
      } finally {
        if (!continues) {
          requests.delete(id);
          await request.close();
        }
      }
    };
  },
};

class ReaderRequest {
  readonly #start: RequestStart;
  readonly #opened: ReaderSnapshot;
  readonly #context: ReaderContext;
  #evaluation: Evaluation | undefined;
  #usedBytes = 0;
  #reservedBytes = 0;

  constructor(start: RequestStart, opened: ReaderSnapshot, context: ReaderContext) {
    this.#start = start;
    this.#opened = opened;
    this.#context = context;
  }

  async run({ reservedBytes, isCancelled }: Quantum): Promise<Omit<QuantumReport, 'cacheUsedBytes'>> {
    const context = this.#context;
    const startMs = context.clock.monotonicMs();
    const work = new TaskWork();
    this.#reservedBytes = reservedBytes;
    let outcome: Outcome | undefined;
    let slices = 0;
    for (let isOver = isCancelled; !isOver;) {
      const result = this.#step(work);
      slices++;
      if (result instanceof BlockMiss) {
        await this.#opened.load(result);
        addLoads(work, result.loaded);
      } else outcome = result;
      // The outcome borrows buffers that other requests reuse.
      if (outcome !== undefined) break;
      await context.pause();
      const tookMs = context.clock.monotonicMs() - startMs;
      isOver = context.isInterrupted || (tookMs === 0 ? slices >= QUANTUM_SLICES_WITHOUT_TIME : tookMs >= QUANTUM_MS);
    }
    const stats = this.#evaluation?.rows.stats ?? {};
    Object.assign(work, stats);
    Object.assign(stats, mvcc.newMvccStats());
    return { slices, work, usedBytes: this.#usedBytes, end: outcome && this.#end(outcome) };
  }

  #step(work: RequestWork): Outcome | BlockMiss | undefined {
    const { snapshot } = this.#opened;
    const progress = this.#evaluation?.rows.progress;
    startCountingReads();
    try {
      this.#evaluation ??= this.#open();
      const outcome = this.#evaluation.step();
      snapshot.unpin();
      return outcome;
    } catch (thrown) {
      if (!(thrown instanceof BlockMiss)) return { kind: 'failure', response: rejection(thrown) };
      if (this.#evaluation?.rows.progress !== progress) snapshot.unpin();
      return thrown;
    } finally {
      countReads(work);
    }
  }

  #open(): Evaluation {
    const { request, region, quotaBytes, sample } = this.#start;
    const source = { data: this.#opened.snapshot, region: Region.decode(region) };
    const evaluation = new Evaluation(coprocessor.Request.decode(request), source, this.#context, (bytes) => {
      if (bytes > this.#reservedBytes) this.#reservedBytes = this.#context.reserve(bytes);
      if (bytes > this.#reservedBytes) throw denial(bytes, quotaBytes);
      this.#usedBytes = bytes;
    });
    evaluation.rows.sample = sample;
    return evaluation;
  }

  #end(outcome: Outcome): RequestEnd {
    const isResult = outcome.kind === 'result';
    const response = isResult ? { range: outcome.result.range, canBeCached: outcome.canBeCached } : outcome.response;
    return {
      response: new Uint8Array(coprocessor.Response.encode(response)),
      data: isResult ? this.#context.transferable(outcome.result.data) : undefined,
      sample: this.#start.sample,
      findings: this.#opened.findings(),
    };
  }

  async close(): Promise<void> {
    this.#evaluation?.rows.close();
    await this.#opened.close();
  }
}
