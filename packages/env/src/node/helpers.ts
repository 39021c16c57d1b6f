/**
 * The pool of helper threads, which all stores of a process share. Threads start on demand and run one job at a time.
 * Urgent jobs (flushes) are scheduled first, and one thread is reserved for them, so that they never wait for a
 * compaction. Backups and restores get one further thread for the same reason. An idle thread exits, which frees its heap and the memtables that it has read. A thread that dies fails its
 * job. Both are replaced when another thread is needed.
 *
 * If no thread can start, because a resource is exhausted, the host forbids threads or a bundler has dropped their files,
 * jobs run on the event loop instead.
 */

import { availableParallelism } from 'node:os';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { describeError, TesseraError } from '@tessera/base';
import {
  type Cancellation,
  HelperDied,
  type Helpers,
  InlineHelpers,
  type Job,
  type JobCall,
  type JobService,
} from '../helpers.ts';
import type { RemoteDisk } from '../ports.ts';
import type { ThreadProfile } from '../profiler.ts';
import type { ReaderEnv, ReaderProgram, ReaderThread } from '../reader-thread.ts';
import { nodeTasks } from './clock.ts';
import { type FromHelper, type LogLevel, receiveError, sendError, type ToHelper } from './helper-messages.ts';
import { nodeMachine } from './machine.ts';
import { mayCollect } from './memory.ts';
import { NodeReader } from './reader-thread.ts';
import { realMonotonicMs, realTimers } from './real-timers.ts';
import type { ProfileOrder } from './thread-profiler.ts';
import { startOfThread } from './thread-start.ts';
import { warnProgram } from './warning.ts';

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
/** The time after a failed start of a thread during which no other start is attempted. */
const RESTART_MS = 10_000;
/** The idle time after which a thread in an application's process exits. It holds 20 to 40 MiB. */
const APPLICATION_IDLE_MS = 5000;
/**
 * A new thread spends about a second on loading and compiling its code, which is more than a small flush takes. A server
 * that flushes every few minutes therefore keeps its thread. One that only flushes periodically does not.
 */
const SERVER_IDLE_MS = 30_000;
const SERVER_KEPT_MS = 240_000;

const LOG_LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

interface Waiting {
  readonly module: string;
  readonly disk: RemoteDisk;
  readonly input: unknown;
  readonly cancellation: Cancellation;
  readonly urgent: boolean;
  readonly isAwaited: boolean;
  readonly hasOwnThread: boolean;
  readonly service: JobService | undefined;
  answer(question: unknown): unknown;
  resolve(result: unknown): void;
  reject(error: unknown): void;
  /** Runs the job on the event loop, because its thread failed before the job started. */
  fallBack(cause: unknown): void;
}

class Helper {
  readonly #worker: Worker;
  /** A channel of our own, because the host and its loaders may send messages on the thread's default channel. */
  readonly #port: MessagePort;
  #job: Waiting | undefined;
  #hasJobStarted = false;
  readonly #idleMs: number;
  #idleTimer: NodeJS.Timeout | undefined;
  /** Callbacks of the profiling commands in flight. Responses arrive in the same order. */
  readonly #profiles: ((profile: ThreadProfile | undefined) => void)[] = [];
  readonly #free: (helper: Helper) => void;
  readonly #gone: (helper: Helper) => void;

  constructor(idleMs: number, free: (helper: Helper) => void, gone: (helper: Helper) => void) {
    this.#idleMs = idleMs;
    this.#free = free;
    this.#gone = gone;
    const { port1, port2: pool } = new MessageChannel();
    this.#port = port1;
    this.#worker = new Worker(new URL('./helper.worker.ts', import.meta.url), {
      workerData: { pool },
      transferList: [pool],
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MEGABYTES_MAX, maxYoungGenerationSizeMb: YOUNG_MEGABYTES_MAX },
      ...startOfThread(),
    });
    this.#port.on('message', (message: FromHelper) => this.#heard(message));
    this.#port.unref();
    this.#worker.on('error', (error) => this.#died(error));
    this.#worker.once('exit', (code) => this.#died(new Error(`exit code ${code}`)));
    this.#worker.unref();
  }

  get job(): Waiting | undefined {
    return this.#job;
  }

  run(job: Waiting): void {
    this.#job = job;
    this.#hasJobStarted = false;
    realTimers.clearTimeout(this.#idleTimer);
    // A running job keeps the process alive, and an idle thread does not.
    this.#worker.ref();
    const { module, disk, input, cancellation, service } = job;
    const logLevels = service && LOG_LEVELS.filter((level) => service.env.log[level] !== undefined);
    const buffer = cancellation.flag.buffer as SharedArrayBuffer;
    try {
      this.#send({ kind: 'run', mayCollect: mayCollect(), module, disk, input, cancellation: buffer, logLevels });
      if (service?.signal.aborted === true) this.#abort();
      else service?.signal.addEventListener('abort', this.#abort);
    } catch (error) {
      // The input cannot be cloned.
      this.#finish(() => job.reject(error));
    }
  }

  readonly #abort = (): void => this.#send({ kind: 'abort' });

  collectGarbage(): void {
    this.#send({ kind: 'collect' });
  }

  #send(message: ToHelper): void {
    this.#port.postMessage(message);
  }

  /**
   * Resolves with undefined if there is no profile or the thread exits first. A busy thread responds at its next pause.
   */
  profile(order: ProfileOrder): Promise<ThreadProfile | undefined> {
    const response = Promise.withResolvers<ThreadProfile | undefined>();
    this.#profiles.push(response.resolve);
    this.#send({ kind: 'profile', order });
    return response.promise;
  }

  #heard(message: FromHelper): void {
    if (message.kind === 'profile') {
      this.#profiles.shift()?.(message.profile);
      return;
    }
    const job = this.#job;
    if (job === undefined) return;
    if (message.kind === 'started') this.#hasJobStarted = true;
    else if (message.kind === 'log') job.service?.env.log[message.level]?.(message.message, message.fields);
    else if (message.kind === 'ask') void this.#answer(job, message.question);
    else if (message.kind === 'done') this.#finish(() => job.resolve(message.result));
    else if (this.#hasJobStarted && message.error.code !== undefined)
      this.#finish(() => job.reject(receiveError(message.error)));
    else {
      // The error may be a failed import, which the thread would remember forever.
      this.#stop(receiveError(message.error));
    }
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
    this.#job?.service?.signal.removeEventListener('abort', this.#abort);
    this.#job = undefined;
    this.#worker.unref();
    this.#idleTimer = realTimers.setTimeout(() => this.#stop(undefined), this.#idleMs);
    // A host's timers may be numbers, as in a browser.
    this.#idleTimer.unref?.();
    settle();
    this.#free(this);
  }

  #stop(error: Error | undefined): void {
    this.#retire(error, error);
    void this.#worker.terminate();
  }

  #died(cause: unknown): void {
    // The exit can overtake the thread's last messages.
    for (let next = receiveMessageOnPort(this.#port); next !== undefined; next = receiveMessageOnPort(this.#port)) {
      if ((next.message as FromHelper).kind === 'started') this.#hasJobStarted = true;
    }
    this.#retire(cause, new HelperDied('a helper thread ended in the middle of its job', cause));
  }

  #retire(cause: unknown, failure: Error | undefined): void {
    realTimers.clearTimeout(this.#idleTimer);
    for (const resolve of this.#profiles.splice(0)) resolve(undefined);
    const job = this.#job;
    job?.service?.signal.removeEventListener('abort', this.#abort);
    this.#job = undefined;
    this.#gone(this);
    if (this.#hasJobStarted) job?.reject(failure);
    else job?.fallBack(cause);
  }
}

export class NodeHelpers implements Helpers {
  readonly cores: number;
  readonly #size: number;
  readonly #idleMs: number;
  readonly #keptMs: number;
  #lastJobEndMs = -Infinity;
  readonly #inline = new InlineHelpers(nodeTasks);
  readonly #helpers: Helper[] = [];
  readonly #readers = new Set<Pick<Helper, 'profile' | 'collectGarbage'>>();
  readonly #waiting: Waiting[] = [];
  #failedStartMs = -Infinity;
  #mayExceedLimit = true;

  /**
   * `size` is the maximum number of threads. It is raised to two, because one is reserved for urgent jobs. An idle thread
   * exits after `idleMs`. If the last one has exited and a job follows within `keptMs`, its thread stays that long.
   */
  constructor(size: number, idleMs: number = APPLICATION_IDLE_MS, keptMs: number = idleMs, cores = 1) {
    this.cores = cores;
    this.#size = Math.max(2, size);
    this.#idleMs = idleMs;
    this.#keptMs = keptMs;
  }

  /** The number of live threads. */
  get running(): number {
    return this.#helpers.length;
  }

  get threads(): number {
    return this.#size;
  }

  run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O> {
    const { remote } = call.disk;
    const avoidsStart = call.isSmall === true && this.#helpers.every((helper) => helper.job !== undefined);
    if (remote === undefined || avoidsStart || realMonotonicMs() < this.#failedStartMs + RESTART_MS)
      return this.#inline.run(job, input, call);
    return new Promise<O>((resolve, reject) => {
      if (this.#waiting.length >= WAITING_MAX) {
        reject(new TesseraError('KV:Helper:Busy', `the helper thread queue is full (${WAITING_MAX} jobs)`));
        return;
      }
      const { cancellation, urgent = false, isAwaited = false, service } = call;
      this.#waiting.push({
        module: job.module,
        disk: remote,
        input,
        cancellation,
        urgent,
        isAwaited: isAwaited && this.#mayExceedLimit,
        hasOwnThread: service !== undefined || (call.hasOwnThread === true && this.#mayExceedLimit),
        service,
        reject,
        answer: (question) => call.answer(question),
        resolve: (result) => resolve(result as O),
        fallBack: (cause) => {
          this.#noteFailedStart(cause);
          resolve(this.#inline.run(job, input, call));
        },
      });
      this.#dispatch();
    });
  }

  async startReader<I, O>(program: ReaderProgram<I, O>, env: ReaderEnv): Promise<ReaderThread<I, O>> {
    if (env.disk.remote === undefined) return await this.#inline.startReader(program, env);
    const reader: NodeReader<I, O> = new NodeReader(program.module, env.disk, () => this.#readers.delete(reader));
    await reader.ready;
    this.#readers.add(reader);
    return reader;
  }

  #noteFailedStart(cause: unknown): void {
    if (this.#failedStartMs === -Infinity) {
      warnProgram(
        `cannot start a helper thread, so flushes and compactions run on the event loop: ${describeError(cause)}; ` +
          'if the application is bundled, mark tessera-kv as external',
      );
    }
    this.#failedStartMs = realMonotonicMs();
  }

  /** Sends a profiling command to every live thread. */
  async profile(order: ProfileOrder): Promise<readonly (ThreadProfile | undefined)[]> {
    const profiles = await Promise.all([...this.#helpers, ...this.#readers].map((helper) => helper.profile(order)));
    return profiles.map((profile, i) => profile && { ...profile, thread: `${profile.thread}-${i + 1}` });
  }

  stayWithinLimit(): void {
    this.#mayExceedLimit = false;
  }

  collectGarbage(): void {
    for (const helper of [...this.#helpers, ...this.#readers]) helper.collectGarbage();
  }

  #dispatch(): void {
    for (let at = this.#next(); at >= 0; at = this.#next()) {
      const [job] = this.#waiting.splice(at, 1);
      if (job === undefined) return;
      try {
        (this.#helpers.find((helper) => helper.job === undefined) ?? this.#start()).run(job);
      } catch (error) {
        // The thread cannot be created.
        job.fallBack(error);
      }
    }
  }

  /**
   * Returns the index of the next job to run, or -1. Jobs with their own thread and one awaited job do not count towards
   * the limit. Of the other jobs, urgent ones go first, and the rest must leave one thread to them.
   */
  #next(): number {
    const running = this.#helpers.flatMap(({ job }) => (job === undefined || job.hasOwnThread ? [] : [job]));
    const runsAwaited = running.some((job) => job.isAwaited);
    const beyond = this.#waiting.findIndex((job) => job.hasOwnThread || (job.isAwaited && !runsAwaited));
    if (beyond >= 0) return beyond;
    const busy = running.length - (runsAwaited ? 1 : 0);
    if (busy >= this.#size) return -1;
    const urgent = this.#waiting.findIndex((job) => job.urgent);
    if (urgent >= 0) return urgent;
    return this.#waiting.length > 0 && busy < this.#size - 1 ? 0 : -1;
  }

  #start(): Helper {
    const isRecurring = this.#helpers.length === 0 && realMonotonicMs() < this.#lastJobEndMs + this.#keptMs;
    const helper = new Helper(
      isRecurring ? this.#keptMs : this.#idleMs,
      () => {
        this.#lastJobEndMs = realMonotonicMs();
        this.#dispatch();
      },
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

/** The pool for all stores on this thread of an application. One core is left for the event loop. */
export const nodeHelpers: NodeHelpers = new NodeHelpers(Math.min(HELPERS_MAX, availableParallelism() - 1));

/**
 * Creates the pool for one of the `loops` event loops of a server. Together the pools have about one thread per core,
 * but each has at least two.
 */
export function serverHelpers(loops: number): NodeHelpers {
  const cores = loops === 1 ? availableParallelism() - 1 : Math.floor(availableParallelism() / loops);
  return new NodeHelpers(Math.min(HELPERS_MAX, cores), SERVER_IDLE_MS, SERVER_KEPT_MS, nodeMachine.cpuQuota() / loops);
}
