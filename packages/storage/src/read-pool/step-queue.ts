/**
 * Schedules the steps of a store's long reads, like TiKV's multi-level read pool. A read starts at level 0 and is
 * demoted as its transaction accumulates time, so short reads overtake long ones. `CommandPri` High is never demoted,
 * and Low starts at the lowest level.
 *
 * Between two socket polls of the event loop, long reads get one time slice of an eighth of a millisecond, plus at most
 * two steps. That bounds the delay of a point read or Raft message, however many scans are running:
 *
 *   poll: first steps of new reads  ->  deferred task: steps of queued reads  ->  poll ...
 *         |<------------------------- one slice ------------------------->|
 *
 * If other work makes the iterations long, the slice grows with them, so that overload does not starve long reads.
 */
import { assert } from '@tessera/base';
import { type Clock, sliceAfterWaitMs, type Tasks } from '@tessera/env';
import { kvrpcpb } from '../common/messages.ts';
import type { Lane } from '../resource-control/lanes.ts';

const LEVELS = 3;
/** The accumulated time at which a read is demoted to level 1, and to level 2. */
const SINKS_AT_MS = [5, 100] as const;
/**
 * The time slice. No step starts once it is used up, and each step takes about fifty microseconds. Doubling it gives no
 * measurable gain.
 */
const SLICE_MS = 0.125;
/** Bounds an iteration when the clock does not advance during it, as in simulations. */
const STEPS_PER_ITERATION = 8;
/** Every Nth pick at a level goes to the lower levels instead, so that no read starves. */
const PASSES_EVERY = 5;

/** The time used by all reads of one query, since a client may split a long query into many requests. */
export interface UsedTime {
  usedMs: number;
}

export class Steps {
  readonly #run: () => void;
  readonly #priority: number;
  readonly #query: UsedTime;
  /** The read's resource group lane, or undefined if resource control is inactive. */
  readonly lane: Lane | undefined;
  #usedMs = 0;
  #startedMs = 0;

  /** `run` executes one step and requeues the read if there is more to do. `priority` is a `CommandPri`. */
  constructor(run: () => void, priority: number, query: UsedTime = { usedMs: 0 }, lane?: Lane) {
    this.#run = run;
    this.lane = lane;
    this.#priority = priority;
    this.#query = query;
  }

  get level(): number {
    if (this.#priority === kvrpcpb.CommandPri.High) return 0;
    if (this.#priority === kvrpcpb.CommandPri.Low) return LEVELS - 1;
    const { usedMs } = this.#query;
    return usedMs < SINKS_AT_MS[0] ? 0 : usedMs < SINKS_AT_MS[1] ? 1 : 2;
  }

  /** The start time of the current step, and the time used by the earlier steps. */
  get times(): { readonly startedMs: number; readonly processMs: number } {
    return { startedMs: this.#startedMs, processMs: this.#usedMs };
  }

  /** Returns the duration of the step. */
  run(clock: Clock): number {
    this.#startedMs = clock.monotonicMs();
    this.#run();
    const tookMs = clock.monotonicMs() - this.#startedMs;
    this.#usedMs += tookMs;
    this.#query.usedMs += tookMs;
    return tookMs;
  }
}

export interface StepQueueOptions {
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** The time slice. Default: {@link SLICE_MS}. */
  readonly sliceMs?: number | undefined;
}

export class StepQueue {
  readonly #clock: Clock;
  readonly #tasks: Tasks;
  readonly #sliceMs: number;
  readonly #ran: (tookMs: number, lane: Lane | undefined) => void;
  readonly #levels: readonly Steps[][] = Array.from({ length: LEVELS }, () => []);
  readonly #picks: number[] = new Array(LEVELS).fill(0);
  #deferred = false;
  /** The time used in the current slice, which starts when the deferred task ends. */
  #spentMs = 0;
  /** New reads used up the previous slice, so the queued reads were skipped. */
  #passed = false;
  /** The time at which the deferred task was scheduled. */
  #wokenMs = 0;

  /**
   * `ran` is called after each step with its lane. The lane is omitted for a first step that ran immediately, which is
   * charged as part of its request.
   */
  constructor(
    { clock, tasks, sliceMs = SLICE_MS }: StepQueueOptions,
    ran: (tookMs: number, lane: Lane | undefined) => void = () => undefined,
  ) {
    this.#clock = clock;
    this.#tasks = tasks;
    this.#sliceMs = sliceMs;
    this.#ran = ran;
  }

  /** Runs the first step immediately, unless the read is below level 0 or the slice is used up. */
  start(steps: Steps): void {
    if (steps.level > 0 || !this.#hasTime) this.push(steps);
    else {
      this.#run(steps, undefined);
      this.#wake();
    }
  }

  get #hasTime(): boolean {
    return this.#spentMs < this.#sliceMs;
  }

  /** Resumes a read after a disk load: immediately, or first in the next slice. */
  resume(steps: Steps): void {
    if (this.#hasTime) this.#run(steps, steps.lane);
    else (this.#levels[0] as Steps[]).unshift(steps);
    this.#wake();
  }

  push(steps: Steps): void {
    (this.#levels[steps.level] as Steps[]).push(steps);
    this.#wake();
  }

  #run(steps: Steps, lane: Lane | undefined): void {
    const tookMs = steps.run(this.#clock);
    this.#spentMs += tookMs;
    this.#ran(tookMs, lane);
  }

  #wake(): void {
    if (this.#deferred) return;
    this.#deferred = true;
    this.#wokenMs = this.#clock.monotonicMs();
    this.#tasks.defer(() => this.#runSlice());
  }

  #runSlice(): void {
    this.#deferred = false;
    const otherMs = this.#waiting(0) === 0 ? 0 : this.#clock.monotonicMs() - this.#wokenMs - this.#spentMs;
    const sliceMs = Math.max(this.#sliceMs, sliceAfterWaitMs(otherMs));
    const stepsMax = (STEPS_PER_ITERATION * sliceMs) / this.#sliceMs;
    // Queued reads are skipped for at most one slice, so that new reads cannot starve them.
    if (this.#spentMs >= sliceMs && !this.#passed) this.#passed = true;
    else {
      this.#passed = false;
      for (let i = 0; i < stepsMax && this.#waiting(0) > 0; i++) {
        if (i > 0 && this.#spentMs >= sliceMs) break;
        const next = this.#pick();
        this.#run(next, next.lane);
      }
    }
    this.#spentMs = 0;
    if (this.#waiting(0) > 0) this.#wake();
  }

  #waiting(fromLevel: number): number {
    let waiting = 0;
    for (let level = fromLevel; level < LEVELS; level++) waiting += (this.#levels[level] as Steps[]).length;
    return waiting;
  }

  #pick(): Steps {
    for (let level = 0; level < LEVELS; level++) {
      const queue = this.#levels[level] as Steps[];
      if (queue.length === 0) continue;
      const picks = ++(this.#picks[level] as number);
      if (picks % PASSES_EVERY === 0 && this.#waiting(level + 1) > 0) continue;
      return takeFirst(queue);
    }
    assert(false, 'a step is picked only while one waits');
  }
}

/** Removes and returns the first read of the resource group that is due next. */
function takeFirst(queue: Steps[]): Steps {
  const first = queue[0] as Steps;
  if (first.lane === undefined) return queue.shift() as Steps;
  let best = 0;
  let { lane } = first;
  for (let i = 1; i < queue.length; i++) {
    const other = (queue[i] as Steps).lane;
    if (other === undefined || other === lane || !other.precedes(lane)) continue;
    best = i;
    lane = other;
  }
  return queue.splice(best, 1)[0] as Steps;
}
