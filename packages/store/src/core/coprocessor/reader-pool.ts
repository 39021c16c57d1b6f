/**
 * The reader threads of a store (docs/internals/adr/0010-reader-threads.md). The event loop makes all decisions:
 *
 *   waiting --> the first reader that grants a permit --> that reader's queue, by weight --> a quantum --> end
 *                                                               ^--- a new permit, if demoted <--'
 *
 * A reader starts when long requests have lacked one for a while, and stops when it is idle or its memory is needed. Only
 * queries that have already run long wait for a reader to start.
 */
import { describeError, type Logger, must } from '@tessera/base';
import {
  type Helpers,
  type MemoryShare,
  type ReaderEnv,
  type ReaderProgram,
  type ReaderThread,
  Reservation,
  type Timer,
  type WorkClass,
  WorkQueue,
} from '@tessera/env';
import { Permits } from '@tessera/storage';
import type { Quantum, QuantumReport } from './reader.ts';
import { ScannedRegions } from './scanned-regions.ts';

const MIB = 1024 * 1024;
/** A thread with its compiled code, its young generation and its spare buffers. */
const THREAD_BYTES = 64 * MIB;
const CACHE_BYTES_MIN = 8 * MIB;
/** A cache may grow by this much in one quantum. */
const CACHE_STEP_BYTES = 16 * MIB;
/** The typical duration of a slice, for a clock that stands still. */
export const SLICE_MS = 0.2;
/** The first reader starts after this many slices, or about 0.1 s of work, have lacked one within the window. */
const DEMAND_SLICES = 512;
/**
 * A further reader starts after about a second of work has competed for the others. It does not relieve the event loop,
 * and it spends several seconds of CPU time on compiling the evaluator again, which a shorter burst would not repay.
 */
const FURTHER_DEMAND_SLICES = 4096;
const DEMAND_WINDOW_MS = 10_000;
/**
 * A new reader needs seconds of CPU time to compile the evaluator and to fill its cache. After a single burst, such as an ANALYZE,
 * it still stops soon. It stays longer if an idle one has stopped within `RECURRENCE_MS` before its start.
 */
const IDLE_MS = 30_000;
const RECURRING_IDLE_MS = 120_000;
const RECURRENCE_MS = 120_000;
/** Work keeps a reader for this multiple of its duration. A load below half of that which starts a reader does not keep one. */
const KEPT_PER_WORK = (2 * DEMAND_WINDOW_MS) / (DEMAND_SLICES * SLICE_MS);
const CHECK_MS = 1000;
/** The time without a start after a reader has failed, or has been stopped for its memory. */
const BACKOFF_MS = 5000;

export interface ReaderPoolConfig {
  readonly threadsMin: number;
  readonly threadsMax: number;
  /** The number of {@link Permits} of all readers together. Each reader has at least one. */
  readonly concurrency: number;
  /** The total size of the readers' block caches. */
  readonly cacheBytes: number;
}

export interface ReaderPoolOptions {
  readonly env: ReaderEnv;
  readonly helpers: Helpers;
  readonly log: Logger;
  readonly memory: MemoryShare;
  /** See `StoreOptions.prefersReaders`. */
  readonly takesAll: boolean;
  config(): ReaderPoolConfig;
}

export type Thread = ReaderThread<Quantum, QuantumReport>;

export interface ReaderTask {
  readonly work: WorkClass;
  readonly regionId: number;
  /** False once the task needs no further quantum. */
  readonly isPending: boolean;
  /** A cancelled task needs no permit for its last quantum, in which the reader only forgets it. */
  readonly isCancelled: boolean;
  /** Never rejects. Resolves with undefined if the quantum has failed or was not needed. */
  runQuantum(thread: Thread, cacheBytes: number): Promise<QuantumReport | undefined>;
  /** Returns the task to the event loop, because no reader will run it. */
  evict(): void;
}

interface Reader {
  readonly thread: Thread;
  readonly memory: Reservation;
  readonly tasks: Set<ReaderTask>;
  readonly permits: Permits<ReaderTask>;
  readonly queue: WorkQueue<ReaderTask>;
  running: { readonly work: WorkClass; readonly ended: Promise<void> } | undefined;
  cacheUsedBytes: number;
  readonly idleMs: number;
  /** The reader stops at this time unless it gets more work. */
  keptUntilMs: number;
}

export class ReaderPool {
  readonly options: ReaderPoolOptions;
  /** The requests that were given to the pool, those that a reader failed to serve, and the CPU time of all readers. */
  readonly totals = { requests: 0, failures: 0, cpuMs: 0 };
  readonly scanned: ScannedRegions = new ScannedRegions();
  /** Set when the coprocessor's code is loaded. */
  #program: ReaderProgram<Quantum, QuantumReport> | undefined;
  #readers: Reader[] = [];
  /** The tasks that no reader has begun. Each has requested a permit from every reader. */
  readonly #waiting = new Set<ReaderTask>();
  #starting: Promise<void> | undefined;
  readonly #stopping = new Set<Promise<void>>();
  #demandSlices = 0;
  #demandSinceMs = 0;
  #backoffUntilMs = 0;
  #idleStopMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: ReaderPoolOptions) {
    this.options = options;
  }

  get threads(): number {
    return this.#readers.length;
  }

  get isEnabled(): boolean {
    return this.options.config().threadsMax > 0;
  }

  get isReady(): boolean {
    return this.#wantedReaders().length > 0;
  }

  /** Resolves when the reader that is starting, if there is one, is ready or has failed. */
  get starting(): Promise<void> | undefined {
    return this.#starting;
  }

  load(program: ReaderProgram<Quantum, QuantumReport>): void {
    this.#program = program;
    this.#grow();
  }

  /** Records work that a further reader could have done. */
  demand(slices: number): void {
    const nowMs = this.options.env.clock.monotonicMs();
    if (nowMs - this.#demandSinceMs > DEMAND_WINDOW_MS) [this.#demandSinceMs, this.#demandSlices] = [nowMs, 0];
    this.#demandSlices += slices;
    this.#grow();
  }

  submit(task: ReaderTask): void {
    this.totals.requests++;
    this.#waiting.add(task);
    // The least loaded reader is tried first. Among equals, a region prefers the same one, whose cache has its blocks.
    const readers = this.#readers.map((_, i, all) => all[(task.regionId + i) % all.length] as Reader);
    for (const reader of readers.sort((a, b) => a.tasks.size - b.tasks.size)) this.#offer(reader, task);
  }

  /** Returns false if a reader has the task, which then learns of its cancellation in the next quantum. */
  withdraw(task: ReaderTask): boolean {
    if (this.#stopWaiting(task)) return true;
    for (const reader of this.#readers) if (reader.permits.withdraw(task)) this.#enqueue(reader, task);
    return false;
  }

  /** Resolves when no thread reads the engine any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#starting;
    for (const reader of this.#readers) this.#stop(reader);
    await Promise.all(this.#stopping);
  }

  #offer(reader: Reader, task: ReaderTask): void {
    if (!this.#waiting.has(task) || !this.#wantedReaders().includes(reader)) return;
    reader.permits.request(task, task.work, () => {
      this.#stopWaiting(task);
      reader.tasks.add(task);
      if (reader.running !== undefined && reader.running.work !== task.work) reader.thread.interrupt();
      this.#enqueue(reader, task);
    });
  }

  #stopWaiting(task: ReaderTask): boolean {
    if (!this.#waiting.delete(task)) return false;
    for (const { permits } of this.#readers) permits.withdraw(task);
    return true;
  }

  #evictWaiting(): void {
    if (this.isReady) return;
    for (const task of this.#waiting) if (this.#stopWaiting(task)) task.evict();
  }

  /** The other readers finish their requests and then stop, because the limit or the memory has been lowered. */
  #wantedReaders(): readonly Reader[] {
    const fitting = Math.floor(this.options.memory.capBytes / (THREAD_BYTES + CACHE_BYTES_MIN));
    return this.#readers.slice(0, Math.min(fitting, this.options.config().threadsMax));
  }

  #enqueue(reader: Reader, task: ReaderTask): void {
    const { work } = task;
    const push = (): void => {
      reader.queue.push(work, task);
      this.#runNext(reader);
    };
    // Background jobs that have used up their share continue when the scheduler resumes their class.
    if (work.rank.isSuspended) work.enqueue(push);
    else push();
  }

  #runNext(reader: Reader): void {
    if (reader.running !== undefined || !this.#readers.includes(reader)) return;
    const task = reader.queue.shift();
    if (task !== undefined) reader.running = { work: task.work, ended: this.#runQuantum(reader, task) };
  }

  async #runQuantum(reader: Reader, task: ReaderTask): Promise<void> {
    const { clock } = this.options.env;
    const { work } = task;
    const startMs = clock.monotonicMs();
    const report = await task.runQuantum(reader.thread, this.#reserveCache(reader));
    const slices = report?.slices ?? 0;
    const nowMs = clock.monotonicMs();
    const tookMs = nowMs - startMs || slices * SLICE_MS;
    reader.keptUntilMs = Math.min(nowMs + reader.idleMs, Math.max(nowMs, reader.keptUntilMs) + KEPT_PER_WORK * tookMs);
    reader.cacheUsedBytes = report?.cacheUsedBytes ?? reader.cacheUsedBytes;
    reader.queue.charge(work, tookMs);
    if (reader.tasks.size + this.#waiting.size > 1) this.demand(slices);
    if (!reader.thread.isAlive) this.#stop(reader, BACKOFF_MS);
    this.#evictWaiting();
    if (!task.isPending) {
      reader.tasks.delete(task);
      reader.permits.release(task);
    } else if (task.isCancelled) this.#enqueue(reader, task);
    else reader.permits.request(task, task.work, () => this.#enqueue(reader, task));
    reader.running = undefined;
    this.#runNext(reader);
  }

  /** Returns the capacity of a reader's cache for the next quantum. It shrinks while other work lacks memory. */
  #reserveCache({ memory, cacheUsedBytes }: Reader): number {
    const { capBytes, budget } = memory.share;
    const { threadsMax, cacheBytes } = this.options.config();
    // One more reader must always be able to start.
    const readers = Math.max(1, Math.min(threadsMax, this.#readers.length + 1));
    const bytesMax = Math.min(cacheBytes / readers, capBytes / readers - THREAD_BYTES);
    const wantedBytes = budget.freeBytes < 0 ? cacheUsedBytes / 2 : cacheUsedBytes + CACHE_STEP_BYTES;
    memory.tryResize(THREAD_BYTES + Math.floor(Math.max(CACHE_BYTES_MIN, Math.min(bytesMax, wantedBytes))));
    return memory.bytes - THREAD_BYTES;
  }

  #grow(): void {
    const { env, memory: share, config } = this.options;
    const { threadsMin, threadsMax } = config();
    const demandMin = this.threads === 0 ? DEMAND_SLICES : FURTHER_DEMAND_SLICES;
    const isWanted = this.threads < threadsMin || this.#demandSlices >= demandMin;
    if (!isWanted || this.threads >= threadsMax || this.#starting !== undefined || this.#isClosed) return;
    const bytes = THREAD_BYTES + CACHE_BYTES_MIN;
    if (env.clock.monotonicMs() < this.#backoffUntilMs || share.usedBytes + bytes > share.capBytes) return;
    const memory = new Reservation(share);
    if (!memory.tryResize(bytes)) return;
    this.#demandSlices = 0;
    this.#starting = this.#start(memory).then(() => {
      this.#starting = undefined;
      this.#grow();
    });
  }

  async #start(memory: Reservation): Promise<void> {
    const { env, helpers, log, config } = this.options;
    try {
      const thread = await must(
        this.#program && helpers.startReader?.(this.#program, env),
        'an enabled pool can start readers',
      );
      const nowMs = env.clock.monotonicMs();
      const idleMs = nowMs - this.#idleStopMs < RECURRENCE_MS ? RECURRING_IDLE_MS : IDLE_MS;
      const reader: Reader = {
        thread,
        memory,
        tasks: new Set(),
        permits: new Permits(() => Math.floor(config().concurrency / Math.max(1, this.threads))),
        queue: new WorkQueue(),
        running: undefined,
        cacheUsedBytes: 0,
        idleMs,
        keptUntilMs: nowMs + idleMs,
      };
      this.#readers.push(reader);
      for (const task of this.#waiting) this.#offer(reader, task);
      this.#checkLater();
    } catch (error) {
      memory.release();
      this.#backoffUntilMs = env.clock.monotonicMs() + BACKOFF_MS;
      log.warn?.('cannot start a reader thread', { error: describeError(error) });
    }
  }

  #checkLater(): void {
    const { env, memory, config } = this.options;
    if (this.#isClosed || this.threads === 0) return;
    this.#timer ??= env.clock.setTimer(CHECK_MS, () => {
      this.#timer = undefined;
      const wanted = this.#wantedReaders();
      const lacksMemory = memory.budget.freeBytes < 0 || memory.usedBytes > memory.capBytes;
      for (const reader of this.#readers.filter(({ tasks }) => tasks.size === 0)) {
        if (lacksMemory || !wanted.includes(reader) || !reader.thread.isAlive) this.#stop(reader, BACKOFF_MS);
        else if (env.clock.monotonicMs() >= reader.keptUntilMs && this.threads > config().threadsMin) {
          this.#idleStopMs = env.clock.monotonicMs();
          this.#stop(reader);
        }
      }
      this.#checkLater();
    });
  }

  #stop(reader: Reader, backoffMs = 0): void {
    if (!this.#readers.includes(reader)) return;
    this.#readers = this.#readers.filter((other) => other !== reader);
    for (const task of this.#waiting) {
      reader.permits.withdraw(task);
      // A reader that was not wanted may take the place of this one. A repeated request keeps its position.
      for (const other of this.#readers) this.#offer(other, task);
    }
    if (this.threads === 0) this.scanned.clear();
    this.#backoffUntilMs = Math.max(this.#backoffUntilMs, this.options.env.clock.monotonicMs() + backoffMs);
    reader.thread.interrupt();
    const stopped: Promise<void> = Promise.resolve(reader.running?.ended).then(async () => {
      await reader.thread.close();
      reader.memory.release();
      for (const task of reader.tasks) task.evict();
      this.#evictWaiting();
      this.#stopping.delete(stopped);
    });
    this.#stopping.add(stopped);
  }
}
