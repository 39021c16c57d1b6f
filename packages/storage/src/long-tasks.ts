/**
 * Reads of many keys run in steps of bounded work, with other work of the loop in between, on one retained snapshot: one long
 * scan must not hold up everyone else. Which of them goes on next: `read-pool.ts`.
 */
import { addLoads, BlockMiss } from '@tessera/engine';
import { type DriverOptions, isLate, type RegionErrorResponse } from './driver.ts';
import type { kvrpcpb } from './messages.ts';
import type { RegionSnapshot } from './raft-kv.ts';
import { markReads } from './read-mark.ts';
import { type PooledRead, ReadPool } from './read-pool.ts';
import { deadlineExceeded } from './region-errors.ts';
import { continueRequest, type Reply, type RequestWork, WorkTimes } from './reply.ts';

export interface LongTask<Response> {
  /** Absent: none but those of every read. */
  readonly limits?: TaskLimits | undefined;
  /** True when there is nothing more to do. May throw BlockMiss and is then called again: it must not repeat what it has done. */
  step(): boolean;
  /** What must come before the next step: a client that takes what it was sent. Never rejects. */
  readonly waitsFor?: Promise<void> | undefined;
  /** Answers; only after `step` returned true. */
  answer(reply: Reply<Response>): void;
  /** Called once, however it ends. */
  end?(): void;
}

/** Of plans of the coprocessor. */
export interface TaskLimits {
  /** How long it may take when its request does not say. */
  readonly durationMs: number;
  /** The message of the region error of one that took longer. */
  readonly lateText: string;
}

export interface TaskStart<Response> {
  readonly region: RegionSnapshot;
  readonly context: kvrpcpb.Context | undefined;
  /** Of its transaction, 0 without one. */
  readonly startTs: bigint;
  readonly reply: Reply<Response | RegionErrorResponse>;
  /** Makes the answer of a fault. */
  readonly fail: (thrown: unknown) => Response;
  /** Runs after the answer. */
  readonly ended?: () => void;
}

export class LongTasks {
  readonly pool: ReadPool;
  readonly #options: DriverOptions;
  /** Tasks that wait for the disk, or have not looked at what it brought yet. */
  readonly #loading = new Set<PooledRead>();

  constructor(options: DriverOptions) {
    this.#options = options;
    this.pool = options.readPool ?? new ReadPool(options);
  }

  /** The first step runs at once when the pool has nothing against it. */
  start<Response>(task: LongTask<Response>, start: TaskStart<Response>): void {
    const { region, context, startTs, ended } = start;
    region.retain();
    const run = (): void => {
      if (!this.#step(task, start, read)) return;
      this.pool.end(read);
      region.release();
      continueRequest(start.reply, () => task.end?.());
      ended?.();
    };
    const read = this.pool.begin(run, context, startTs, task.limits !== undefined);
    this.pool.start(read);
  }

  /** True when the request is answered; else `read` goes on: in its turn, or as soon as the disk has brought what it missed. */
  #step<Response>(task: LongTask<Response>, start: TaskStart<Response>, read: PooledRead): boolean {
    const { region, reply, fail } = start;
    this.#loading.delete(read);
    if (this.#isLate(task, start)) {
      reply.done({ regionError: deadlineExceeded(task.limits?.lateText) });
      return true;
    }
    markReads();
    try {
      const isDone = task.step();
      // What it has missed is of no use any more. Others that share the snapshot may wait for theirs.
      if (this.#loading.size === 0) region.data.unpin();
      if (isDone) {
        noteSteps(reply, read);
        task.answer(reply);
        return true;
      }
      const { waitsFor } = task;
      if (waitsFor === undefined) this.pool.again(read);
      else void waitsFor.then(() => this.pool.again(read));
    } catch (thrown) {
      if (!(thrown instanceof BlockMiss)) {
        reply.done(fail(thrown));
        return true;
      }
      // A load that fails fails the step that follows it.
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
          noteLoad(reply.work, thrown, this.#options.clock.monotonicMs() - missedMs);
          this.pool.resume(read);
        });
    }
    return false;
  }

  #isLate<Response>({ limits }: LongTask<Response>, { context, reply }: TaskStart<Response>): boolean {
    const { clock } = this.#options;
    if (limits === undefined || (context?.maxExecutionDurationMs ?? 0) > 0) {
      return isLate(context, reply.receivedMs, clock);
    }
    return clock.monotonicMs() - reply.receivedMs >= limits.durationMs;
  }
}

function noteLoad(work: RequestWork | undefined, { loaded }: BlockMiss, tookMs: number): void {
  if (work === undefined) return;
  work.times ??= new WorkTimes();
  work.times.blockReadMs += tookMs;
  addLoads(work, loaded);
}

/** The last step is over but for its answer. What is left of the time since the request's arrival it has waited for its turns. */
function noteSteps({ work, receivedMs }: Reply<never>, { steps }: PooledRead): void {
  if (work === undefined) return;
  const times = Object.assign((work.times ??= new WorkTimes()), steps.times);
  const otherMs = times.snapshotMs + times.processMs + times.blockReadMs;
  times.scheduleWaitMs = Math.max(0, times.startedMs - receivedMs - otherMs);
}
