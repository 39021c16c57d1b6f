/**
 * Runs reads of many keys in bounded steps on one retained snapshot, yielding to the event loop between steps, so that
 * a long scan does not block other requests. `read-pool.ts` decides which task runs next.
 */
import { addLoads, BlockMiss, readCounts } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { startCountingReads } from '../common/read-counting.ts';
import { deadlineExceeded, unavailableReplica } from '../common/region-errors.ts';
import { continueRequest, type Reply, type RequestWork, WorkTimes } from '../common/reply.ts';
import type { Steps } from '../resource-control/steps.ts';
import type { DriverOptions, RegionErrorResponse } from './driver.ts';
import { type PooledRead, ReadPool } from './read-pool.ts';

export interface LongTask<Response> {
  /** If absent, only the limits common to all reads apply. */
  readonly limits?: TaskLimits | undefined;
  /**
   * Returns true when the task is complete. If it throws BlockMiss it is called again, and must not repeat finished
   * work.
   */
  step(steps: Steps): boolean;
  /**
   * Changes whenever the task makes progress. A task needs it if all of its steps may end in a miss, because the blocks
   * that were loaded for it stay pinned until it has made progress.
   */
  readonly progress?: number;
  /** A promise to await before the next step, for backpressure from a streaming client. Never rejects. */
  readonly waitsFor?: Promise<void> | undefined;
  /** Set if `waitsFor` is the task's work on another thread. The step after it needs no permit. */
  readonly runsElsewhere?: boolean;
  /** Sends the response. Called only after `step` has returned true. */
  answer(reply: Reply<Response>): void;
  /** Called once when the task ends, whatever the outcome. */
  end?(): void;
}

/** The limits of a coprocessor task. */
export interface TaskLimits {
  /** The timeout for a request that does not specify one. */
  readonly durationMs: number;
  /** The message of the region error for a task that times out. */
  readonly lateText: string;
}

export interface TaskStart<Response> {
  readonly region: RegionSnapshot;
  readonly context: kvrpcpb.Context | undefined;
  /** The start timestamp of the task's transaction, or 0 if it has none. */
  readonly startTs: bigint;
  readonly reply: Reply<Response | RegionErrorResponse>;
  /** Builds the response for an exception. */
  readonly fail: (thrown: unknown) => Response;
  /** Called after the response is sent. */
  readonly ended?: () => void;
}

/** A task that waits for the disk delays the unpinning of another task's blocks by at most this many steps. */
const PINNED_STEPS_MAX = 4; // DRAWN: 1
/** The iterators of a task and the first buffer of its response. */
const CURSOR_BYTES = 64 * 1024;
/** Iterators keep their current blocks and their read-ahead alive, even if the cache has evicted them. */
const CURSOR_BLOCKS_BYTES_MAX = 2 * 1024 * 1024;

/** The progress of a task after its last step, and the number of steps with progress since it last unpinned its blocks. */
interface Pins {
  progress: number | undefined;
  steps: number;
  /** The size of the blocks that the task has read from disk. */
  diskBytes: number;
}

export class LongTasks {
  readonly pool: ReadPool;
  readonly #options: DriverOptions;
  /** Tasks that are waiting for a disk read or have not used its result yet. */
  readonly #loading = new Set<PooledRead>();

  constructor(options: DriverOptions) {
    this.#options = options;
    this.pool = options.readPool ?? new ReadPool(options);
  }

  /** Starts a task. Its first step runs immediately if the pool allows it. */
  start<Response>(task: LongTask<Response>, start: TaskStart<Response>): void {
    const { region, context, startTs, ended } = start;
    region.retain();
    const pins: Pins = { progress: task.progress, steps: 0, diskBytes: 0 };
    const run = (): void => {
      if (!this.#step(task, start, read, pins)) return;
      this.pool.end(read);
      region.release();
      continueRequest(start.reply, () => task.end?.());
      ended?.();
    };
    const read = this.pool.begin(run, context, startTs, task.limits !== undefined);
    this.pool.start(read);
  }

  /**
   * Returns true if the response was sent. Otherwise `read` is queued again, or resumed when its missing blocks are
   * loaded.
   */
  #step<Response>(task: LongTask<Response>, start: TaskStart<Response>, read: PooledRead, pins: Pins): boolean {
    const { region, reply, fail } = start;
    this.#loading.delete(read);
    if (this.#leftMs(task, start) <= 0) {
      noteSteps(reply, read);
      reply.done({ regionError: deadlineExceeded(task.limits?.lateText) });
      return true;
    }
    startCountingReads();
    const { blockReadBytes } = readCounts;
    try {
      const isDone = task.step(read.steps);
      this.#advanced(task, region, pins);
      if (isDone) {
        noteSteps(reply, read);
        task.answer(reply);
        return true;
      }
      if (!reserveCursors(reply, pins, readCounts.blockReadBytes - blockReadBytes)) return true;
      const { waitsFor } = task;
      if (waitsFor === undefined) this.pool.again(read);
      else this.#await(waitsFor, read, this.#leftMs(task, start), task.runsElsewhere === true);
    } catch (thrown) {
      if (!(thrown instanceof BlockMiss)) {
        const regionError = unavailableReplica(thrown, region.region.id);
        noteSteps(reply, read);
        reply.done(regionError === undefined ? fail(thrown) : { regionError });
        return true;
      }
      if (task.progress !== pins.progress) this.#advanced(task, region, pins);
      if (!reserveCursors(reply, pins, readCounts.blockReadBytes - blockReadBytes)) return true;
      // If the load fails, make the next step throw its error.
      const failed = (error: unknown): void => {
        task.step = () => {
          throw error;
        };
      };
      const missedMs = this.#options.clock.monotonicMs();
      this.#loading.add(read);
      void region.engine
        .load(thrown)
        .catch(failed)
        .then(() => {
          pins.diskBytes += thrown.loaded.blockReadBytes;
          noteLoad(reply.work, thrown, this.#options.clock.monotonicMs() - missedMs);
          this.pool.resume(read);
        });
    }
    return false;
  }

  /** The blocks loaded for a task are no longer needed, but other tasks on the same snapshot may still need theirs. */
  #advanced<Response>({ progress }: LongTask<Response>, region: RegionSnapshot, pins: Pins): void {
    pins.progress = progress;
    if (this.#loading.size > 0 && ++pins.steps < PINNED_STEPS_MAX) return;
    pins.steps = 0;
    region.data.unpin();
  }

  /** A task that waits for its client or for another thread holds its snapshot and its memory only until the deadline. */
  #await(ready: Promise<void>, read: PooledRead, leftMs: number, runsElsewhere: boolean): void {
    this.pool.releasePermit(read);
    let isLate = false;
    const expire = (): void => {
      isLate = true;
      this.pool.resume(read);
    };
    const timer = Number.isFinite(leftMs)
      ? this.#options.clock.setTimer(Math.max(1, Math.ceil(leftMs)), expire)
      : undefined;
    void ready.then(() => {
      timer?.cancel();
      if (isLate) return;
      if (runsElsewhere) this.pool.resume(read);
      else this.pool.again(read);
    });
  }

  /** Returns the time until the task's deadline, which is infinite if it has none. */
  #leftMs<Response>({ limits }: LongTask<Response>, { context, reply }: TaskStart<Response>): number {
    const limitMs = context?.maxExecutionDurationMs || limits?.durationMs;
    if (limitMs === undefined) return Number.POSITIVE_INFINITY;
    return limitMs - (this.#options.clock.monotonicMs() - reply.receivedMs);
  }
}

/** Reserves what a task keeps until its next step. Returns false after ending the task for lack of memory. */
function reserveCursors(reply: Reply<RegionErrorResponse>, pins: Pins, readBytes: number): boolean {
  pins.diskBytes += readBytes;
  if (reply.reserveCursors?.(CURSOR_BYTES + Math.min(pins.diskBytes, CURSOR_BLOCKS_BYTES_MAX)) !== false) return true;
  reply.done({});
  return false;
}

function noteLoad(work: RequestWork | undefined, { loaded }: BlockMiss, tookMs: number): void {
  if (work === undefined) return;
  work.times ??= new WorkTimes();
  work.times.blockReadMs += tookMs;
  addLoads(work, loaded);
}

/**
 * Records the timings after the last step. Any time since arrival that is not otherwise accounted for was spent queued.
 */
function noteSteps({ work, receivedMs }: Reply<never>, { steps }: PooledRead): void {
  if (work === undefined) return;
  const times = (work.times ??= new WorkTimes());
  ({ startedMs: times.startedMs, processMs: times.processMs } = steps.times);
  const otherMs = times.snapshotMs + times.processMs + times.blockReadMs + times.memoryWaitMs;
  times.scheduleWaitMs = Math.max(0, times.startedMs - receivedMs - otherMs);
}
