/**
 * The port for helper threads, which run long jobs (flushes, compactions, file verification) that must not block the
 * event loop. A {@link Job} is exported by a module. Its input and result are plain data: they are structured-cloned,
 * and shared buffers stay shared.
 *
 * On Node a thread pool runs the jobs (`node/helpers.ts`). {@link InlineHelpers} runs the same code on the event loop
 * in time slices, for simulation, tests and disks that other threads cannot open.
 */
import { type Logger, TesseraError } from '@tessera/base';
import type { Network } from './network.ts';
import type { Clock, Disk, Random, RemoteDisk, Tasks } from './ports.ts';
import { inlineReader, type ReaderEnv, type ReaderProgram, type ReaderThread } from './reader-thread.ts';

export interface ServiceEnv {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly tasks: Tasks;
  readonly log: Logger;
}

/** What a job needs that calls other servers and mostly waits for them, for minutes or hours. */
export interface JobService {
  /** On a helper thread, this has the ports of that thread and writes to the caller's log. */
  readonly env: ServiceEnv;
  /** Aborts when the job must end. */
  readonly signal: AbortSignal;
}

/** The environment of a job, on whichever thread it runs. */
export interface JobContext {
  /** Whether the job runs in a helper thread, and not on its caller's event loop. */
  readonly hasThread?: boolean;
  readonly disk: Disk;
  /** Present if the caller has passed {@link JobCall.service}. */
  readonly service?: JobService | undefined;
  /** True if the caller has cancelled the job. The job checks this in every time slice. */
  readonly cancelled: boolean;
  /** Yields if the thread is shared. Call it every few milliseconds. */
  pause(): Promise<void>;
  /** Sends a request to the caller and resolves with the result of {@link JobCall.answer}. Both must be plain data. */
  ask(question: unknown): Promise<unknown>;
}

/** A kind of work. The module at `module` (its import.meta.url) exports it under the name `job`. */
export interface Job<I, O> {
  readonly module: string;
  run(input: I, context: JobContext): Promise<O>;
}

/** A cancellation flag that is shared with the threads that run the jobs. */
export class Cancellation {
  readonly flag: Int32Array;

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(4)) {
    this.flag = new Int32Array(buffer);
  }

  get cancelled(): boolean {
    return Atomics.load(this.flag, 0) !== 0;
  }

  cancel(): void {
    Atomics.store(this.flag, 0, 1);
  }
}

/** An idle thread uses 18 MiB. A compaction adds heap, two 0.5 MB buffers per input, and the index of an SST file. */
export const HELPER_THREAD_BYTES: number = 36 * 1024 * 1024;

export interface JobCall {
  /** The job's disk. If it has no `Disk.remote`, other threads cannot open it, and the job runs on the event loop. */
  readonly disk: Disk;
  readonly cancellation: Cancellation;
  /** An urgent job is scheduled first and never waits for a non-urgent one. */
  readonly urgent?: boolean;
  /** The job takes less time than the start of a thread, so it runs on the event loop unless a thread is idle. */
  readonly isSmall?: boolean;
  /** A client waits for the job. One such job runs beyond the limit of the pool, so that compactions cannot hold it up. */
  readonly isAwaited?: boolean;
  /** The caller has reserved {@link HELPER_THREAD_BYTES}, so the job runs beyond the limit of the pool. */
  readonly hasOwnThread?: boolean;
  /** A service gets a thread beyond the limit of the pool, so that it neither waits for other jobs nor blocks them. */
  readonly service?: JobService;
  answer(question: unknown): unknown;
}

export interface Helpers {
  /** The maximum number of threads. If absent, jobs run on the event loop. */
  readonly threads?: number;
  /** The cores that a server's event loop and its threads may use. It is absent or 1 in an application's process. */
  readonly cores?: number;
  /**
   * Resolves with the job's result or rejects with its error. A TesseraError keeps its code and details. Rejects with
   * {@link HelperDied} if the thread dies, and with `KV:Helper:Busy` if too many jobs are queued.
   */
  run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O>;
  /** Resolves when a new reader thread has loaded its program. The caller reserves its memory. Absent if there are none. */
  startReader?<I, O>(program: ReaderProgram<I, O>, env: ReaderEnv): Promise<ReaderThread<I, O>>;
  /** Makes awaited jobs wait their turn from now on, because the process has no memory for a further thread. */
  stayWithinLimit?(): void;
  /** Asks every thread to collect its garbage, which a busy one does at its next pause. */
  collectGarbage?(): void;
}

/** The thread that ran the job exited without a result, because it ran out of memory or had an uncaught exception. */
export class HelperDied extends TesseraError {
  override name = 'HelperDied';

  constructor(message: string, cause?: unknown) {
    super('KV:Helper:Died', message, { cause });
  }
}

export async function openRemoteDisk({ module, settings }: RemoteDisk): Promise<Disk> {
  const { openDisk } = (await import(module)) as { openDisk(settings: unknown): Disk | Promise<Disk> };
  return await openDisk(settings);
}

/**
 * Runs jobs deterministically on the event loop, in time slices. Input and result are cloned as they are for a thread.
 */
export class InlineHelpers implements Helpers {
  readonly #tasks: Tasks;

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  async run<I, O>(job: Job<I, O>, input: I, call: JobCall): Promise<O> {
    const result = await job.run(structuredClone(input), {
      disk: call.disk,
      service: call.service,
      get cancelled(): boolean {
        return call.cancellation.cancelled;
      },
      pause: () => this.#tasks.background.yield(),
      ask: async (question) => await call.answer(question),
    });
    return structuredClone(result);
  }

  async startReader<I, O>(program: ReaderProgram<I, O>, env: ReaderEnv): Promise<ReaderThread<I, O>> {
    return inlineReader(program, env, this.#tasks.long);
  }
}
