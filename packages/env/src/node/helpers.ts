/**
 * The pool of helper threads, which all stores of a process share. Threads start on demand and run one job at a time.
 * Urgent jobs (flushes) are scheduled first, and one thread is reserved for them, so that they never wait for a
 * compaction. A thread that dies fails its job and is replaced when another is needed.
 */
import { existsSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { TesseraError } from '@tessera/base';
import { type Cancellation, HelperDied, type Helpers, InlineHelpers, type Job, type JobCall } from '../helpers.ts';
import type { RemoteDisk } from '../ports.ts';
import type { ThreadProfile } from '../profiler.ts';
import { nodeTasks } from './clock.ts';
import { type FromHelper, receiveError, sendError, type ToHelper } from './helper-messages.ts';
import type { ProfileOrder } from './thread-profiler.ts';
import { startOfThread } from './thread-start.ts';

/**
 * Maximum number of queued jobs over all stores. Two or three per store is normal, so reaching this indicates a bug.
 */
const WAITING_MAX = 1024;
/** A job needs half a megabyte of input per sorted run and the index of one SST file. Shared arenas do not count. */
const HEAP_MEGABYTES_MAX = 512;
/**
 * V8 also tolerates off-heap garbage (I/O chunks) of two thirds of this size. Halving it would double those
 * collections.
 */
const YOUNG_MEGABYTES_MAX = 12;

interface Waiting {
  readonly module: string;
  readonly disk: RemoteDisk;
  readonly input: unknown;
  readonly cancellation: Cancellation;
  readonly urgent: boolean;
  answer(question: unknown): unknown;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

function workerUrl(): URL {
  return new URL('./helper.worker.ts', import.meta.url);
}

class Helper {
  readonly #worker: Worker;
  #job: Waiting | undefined;
  /** Callbacks of the profiling commands in flight. Responses arrive in the same order. */
  readonly #profiles: ((profile: ThreadProfile | undefined) => void)[] = [];
  readonly #free: (helper: Helper) => void;
  readonly #gone: (helper: Helper) => void;

  constructor(free: (helper: Helper) => void, gone: (helper: Helper) => void) {
    this.#free = free;
    this.#gone = gone;
    this.#worker = new Worker(workerUrl(), {
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MEGABYTES_MAX, maxYoungGenerationSizeMb: YOUNG_MEGABYTES_MAX },
      ...startOfThread(),
    });
    this.#worker.on('message', (message: FromHelper) => this.#heard(message));
    this.#worker.once('error', (error) => this.#died(error));
    this.#worker.once('exit', (code) => this.#died(new Error(`exit code ${code}`)));
    this.#worker.unref();
  }

  get busy(): boolean {
    return this.#job !== undefined;
  }

  run(job: Waiting): void {
    this.#job = job;
    // A running job keeps the process alive, and an idle thread does not.
    this.#worker.ref();
    const { module, disk, input, cancellation } = job;
    const buffer = cancellation.flag.buffer as SharedArrayBuffer;
    try {
      this.#send({ kind: 'run', module, disk, input, cancellation: buffer });
    } catch (error) {
      // The input cannot be cloned.
      this.#finish(() => job.reject(error));
    }
  }

  #send(message: ToHelper): void {
    this.#worker.postMessage(message);
  }

  /**
   * Resolves with undefined if there is no profile or the thread exits first. A busy thread responds at its next pause.
   */
  profile(order: ProfileOrder): Promise<ThreadProfile | undefined> {
    const told = Promise.withResolvers<ThreadProfile | undefined>();
    this.#profiles.push(told.resolve);
    this.#send({ kind: 'profile', order });
    return told.promise;
  }

  #heard(message: FromHelper): void {
    if (message.kind === 'profile') {
      this.#profiles.shift()?.(message.profile);
      return;
    }
    const job = this.#job;
    if (job === undefined) return;
    if (message.kind === 'ask') void this.#answer(job, message.question);
    else if (message.kind === 'done') this.#finish(() => job.resolve(message.result));
    else this.#finish(() => job.reject(receiveError(message.error)));
  }

  async #answer(job: Waiting, question: unknown): Promise<void> {
    try {
      const value = await job.answer(question);
      if (this.#job === job) this.#send({ kind: 'answer', value });
    } catch (error) {
      if (this.#job === job) this.#send({ kind: 'refusal', error: sendError(error) });
    }
  }

  #finish(settle: () => void): void {
    this.#job = undefined;
    this.#worker.unref();
    settle();
    this.#free(this);
  }

  #died(cause: unknown): void {
    for (const told of this.#profiles.splice(0)) told(undefined);
    const job = this.#job;
    this.#job = undefined;
    this.#gone(this);
    job?.reject(new HelperDied('a helper thread ended in the middle of its job', cause));
  }
}

export class NodeHelpers implements Helpers {
  readonly #size: number;
  readonly #inline = new InlineHelpers(nodeTasks);
  readonly #helpers: Helper[] = [];
  readonly #waiting: Waiting[] = [];

  /** `size` is the maximum number of threads. It is raised to two, because one is reserved for urgent jobs. */
  constructor(size: number) {
    this.#size = Math.max(2, size);
  }

  get threads(): number {
    return this.#size;
  }

  canStartThreads(): boolean {
    try {
      return existsSync(workerUrl());
    } catch {
      // A CommonJS bundle has no `import.meta.url`.
      return false;
    }
  }

  run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O> {
    const { remote } = call.disk;
    if (remote === undefined) return this.#inline.run(job, input, call);
    return new Promise<O>((resolve, reject) => {
      if (this.#waiting.length >= WAITING_MAX) {
        reject(new TesseraError('KV:Helper:Busy', `the helper thread queue is full (${WAITING_MAX} jobs)`));
        return;
      }
      const { cancellation, urgent = false } = call;
      this.#waiting.push({
        module: job.module,
        disk: remote,
        input,
        cancellation,
        urgent,
        reject,
        answer: (question) => call.answer(question),
        resolve: (result) => resolve(result as O),
      });
      this.#dispatch();
    });
  }

  /** Sends a profiling command to every live thread. */
  async profile(order: ProfileOrder): Promise<readonly (ThreadProfile | undefined)[]> {
    const profiles = await Promise.all(this.#helpers.map((helper) => helper.profile(order)));
    return profiles.map((profile, i) => profile && { ...profile, thread: `${profile.thread}-${i + 1}` });
  }

  #dispatch(): void {
    for (let at = this.#next(); at >= 0; at = this.#next()) {
      const [job] = this.#waiting.splice(at, 1);
      if (job === undefined) return;
      const idle = this.#helpers.find((helper) => !helper.busy) ?? this.#start();
      idle.run(job);
    }
  }

  /** Returns the index of the next job to run, or -1. Urgent jobs go first. Other jobs must leave one thread free. */
  #next(): number {
    const busy = this.#helpers.filter((helper) => helper.busy).length;
    if (busy >= this.#size) return -1;
    const urgent = this.#waiting.findIndex((job) => job.urgent);
    if (urgent >= 0) return urgent;
    return this.#waiting.length > 0 && busy < this.#size - 1 ? 0 : -1;
  }

  #start(): Helper {
    const helper = new Helper(
      () => this.#dispatch(),
      (gone) => {
        const at = this.#helpers.indexOf(gone);
        if (at >= 0) this.#helpers.splice(at, 1);
        this.#dispatch();
      },
    );
    this.#helpers.push(helper);
    return helper;
  }
}

/** More threads would only wait for the disk. */
const HELPERS_MAX = 4;

/** The pool for all stores on this thread. One core is left for the event loop. */
export const nodeHelpers: NodeHelpers = new NodeHelpers(Math.min(HELPERS_MAX, availableParallelism() - 1));

/**
 * Creates the pool for one of `loops` store threads. Together the pools have about one thread per core, but each has at
 * least two.
 */
export function helpersOfOne(loops: number): NodeHelpers {
  return new NodeHelpers(Math.min(HELPERS_MAX, Math.floor(availableParallelism() / loops)));
}
