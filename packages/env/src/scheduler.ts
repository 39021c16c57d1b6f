/**
 * The scheduler, which divides the time of an event loop among classes of work. Every loop whose length grows with a
 * request, the data or the number of regions names its class in one call:
 *
 *   for (const region of regions) {
 *     inspect(region);
 *     await tasks.background.yield();
 *   }
 *
 * Code without promises asks `mayRun()`, and otherwise passes its next step to `enqueue`.
 *
 * Work runs at once until the time slice of its class ends, and is queued afterward. Each iteration of the event loop
 * gives one slice to the queued class that is furthest behind its weight, so sockets are polled between any two:
 *
 *   poll: new work, within its slice  ->  a slice of queued work  ->  poll  ->  a slice of queued work ...
 *
 * The design follows the scheduling groups of Seastar.
 */
import { FairQueue } from './fair-queue.ts';
import type { Clock, Rank, Tasks, WorkClass } from './ports.ts';

interface Policy {
  /** The fraction of the time that the class gets at least. The sum is below 1, which leaves time for the sockets. */
  readonly weight: number;
  /** No step begins after the class has run this long. A point read waits for one slice and one step. */
  readonly sliceMs: number;
  /** The length of a slice on a clock that stands still while code runs, as in the simulator. */
  readonly sliceSteps: number;
  /** Whether new work begins a slice without being queued first. */
  readonly startsAtOnce: boolean;
}

const RAFT: Policy = { weight: 0.3, sliceMs: 1, sliceSteps: 1024, startsAtOnce: true };
const SHORT: Policy = { weight: 0.3, sliceMs: 2, sliceSteps: 256, startsAtOnce: true };
const LONG: Policy = { weight: 0.2, sliceMs: 0.125, sliceSteps: 8, startsAtOnce: true };
const BACKGROUND: Policy = { weight: 0.1, sliceMs: 0.125, sliceSteps: 1, startsAtOnce: false };

/**
 * If other work makes the iterations long, a slice grows up to this length, so that its class still gets its weight. It
 * grows further only while unscheduled work takes longer in every iteration, as on a starved machine.
 */
const SLICE_MS_MAX = 10;
/**
 * The scheduler cannot time what a function does after its next `await`. It therefore resumes only this many in one
 * slice that have not yielded again.
 */
const RESUMED_MAX = 8; // DRAWN: 1
const RESOLVED = Promise.resolve();

type Stopwatch = Pick<Clock, 'monotonicMs'>;
/** A callback, or a function that waits in `yield`. */
type Step = (() => void) | { readonly resume: () => void };

/** The queue of a top-level class, and its time slice, which the classes below it share. */
class Slice extends FairQueue<Step> {
  readonly #policy: Policy;
  readonly #clock: Stopwatch;
  readonly #wake: () => void;
  /** A slice is `taken` by new work, or `granted` to queued work. */
  #state: 'none' | 'taken' | 'granted' = 'none';
  #endMs = 0;
  #stepsLeft = 0;
  #lastReadMs = 0;
  #chargedUntilMs = 0;
  #waitingSinceMs = 0;
  #resumed = 0;
  #isServing = false;
  #isPassing = false;

  constructor(root: FairQueue<Step>, policy: Policy, clock: Stopwatch, wake: () => void) {
    super(root, policy.weight);
    this.#policy = policy;
    this.#clock = clock;
    this.#wake = wake;
  }

  // HOT: one clock read.
  mayRun(): boolean {
    if (this.isReady) return false;
    const nowMs = this.#clock.monotonicMs();
    if (this.#state === 'none') {
      if (!this.#policy.startsAtOnce) return false;
      this.#begin('taken', nowMs, this.#policy.sliceMs);
    }
    return this.#takeStep(nowMs);
  }

  /**
   * Like `mayRun`, for a function that continues in a later microtask. Only one may be between the check and its step,
   * because all functions that one event has woken would otherwise pass before any of them has used time.
   */
  mayPass(): boolean {
    if (this.#isPassing || !this.mayRun()) return false;
    this.#isPassing = true;
    void RESOLVED.then(this.#passed);
    return true;
  }

  readonly #passed = (): void => {
    this.#isPassing = false;
  };

  countSteps(steps: number): void {
    if (this.#clock.monotonicMs() === this.#lastReadMs) this.#stepsLeft -= steps;
  }

  #begin(state: 'taken' | 'granted', nowMs: number, lengthMs: number): void {
    this.#state = state;
    this.#endMs = nowMs + lengthMs;
    this.#stepsLeft = this.#policy.sliceSteps;
    this.#lastReadMs = nowMs;
    this.#resumed = 0;
    this.#wake();
  }

  #takeStep(nowMs: number): boolean {
    if (nowMs >= this.#endMs) return false;
    if (nowMs === this.#lastReadMs) return this.#stepsLeft-- > 0;
    this.#lastReadMs = nowMs;
    return true;
  }

  end(): void {
    this.#state = 'none';
  }

  /** Must be called before a step of this class becomes ready. */
  expectStep(): void {
    if (!this.isReady && !this.#isServing) this.#waitingSinceMs = this.#clock.monotonicMs();
    this.#wake();
  }

  /** Passes the rest of the slice from a function that has yielded to the next step. */
  handOver(): void {
    if (this.#state !== 'granted' || this.#resumed === 0) return;
    this.#resumed--;
    if (this.#isServing) return;
    this.#isServing = true;
    void RESOLVED.then(() => this.#serve(this.#charge(this)));
  }

  /** Runs queued steps, and returns the length of the slice. */
  grant(nowMs: number, limitMs: number): number {
    const { weight, sliceMs } = this.#policy;
    const earnedMs = ((nowMs - this.#waitingSinceMs) * weight) / (1 - weight);
    const lengthMs = Math.max(sliceMs, Math.min(earnedMs, limitMs));
    this.#begin('granted', nowMs, lengthMs);
    this.#chargedUntilMs = nowMs;
    this.#serve(nowMs);
    return lengthMs;
  }

  #serve(startMs: number): void {
    let nowMs = startMs;
    this.#isServing = true;
    while (this.isReady && this.#state === 'granted' && this.#resumed < RESUMED_MAX && this.#takeStep(nowMs)) {
      const leaf = this.pickLeaf();
      const step = leaf.shift();
      if (typeof step !== 'function') {
        this.#resume(step.resume, leaf);
        return;
      }
      step();
      nowMs = this.#charge(leaf);
    }
    this.#isServing = false;
    this.#waitingSinceMs = nowMs;
  }

  /** The function continues in a microtask, and the slice in the one after it. */
  #resume(resume: () => void, leaf: FairQueue<Step>): void {
    this.#resumed++;
    resume();
    void RESOLVED.then(() => this.#serve(this.#charge(leaf)));
  }

  /** Returns the time. The charge is limited, because a very long step was probably interrupted by the system. */
  #charge(queue: FairQueue<Step>): number {
    const nowMs = this.#clock.monotonicMs();
    queue.charge(
      Math.min(nowMs - this.#chargedUntilMs, SLICE_MS_MAX) || this.#policy.sliceMs / this.#policy.sliceSteps,
    );
    this.#chargedUntilMs = nowMs;
    return nowMs;
  }
}

class ScheduledClass implements WorkClass {
  readonly #slice: Slice;
  readonly #queue: FairQueue<Step>;
  /** The steps of this class itself, which compete with its subclasses. */
  readonly #steps: FairQueue<Step>;

  constructor(slice: Slice, queue: FairQueue<Step>) {
    this.#slice = slice;
    this.#queue = queue;
    this.#steps = new FairQueue(queue);
  }

  get rank(): Rank {
    return this.#steps;
  }

  yield(): Promise<void> {
    if (this.#slice.mayPass()) return RESOLVED;
    return new Promise((resume) => {
      this.enqueue({ resume });
      this.#slice.handOver();
    });
  }

  mayRun(): boolean {
    return this.#slice.mayRun();
  }

  enqueue(step: Step, position?: 'first'): void {
    this.#slice.expectStep();
    this.#steps.push(step, position);
  }

  async map<T, U>(items: Iterable<T>, each: (item: T) => U): Promise<U[]> {
    const results: U[] = [];
    for (const item of items) {
      results.push(each(item));
      if (!this.mayRun()) await this.yield();
    }
    return results;
  }

  countSteps(steps: number): void {
    this.#slice.countSteps(steps);
  }

  subclass(weight: number, priority = 0): WorkClass {
    return new ScheduledClass(this.#slice, new FairQueue(this.#queue, weight, priority));
  }

  setWeight(weight: number): void {
    this.#queue.weight = weight;
  }

  setSuspended(isSuspended: boolean): void {
    if (!isSuspended) this.#slice.expectStep();
    this.#queue.setSuspended(isSuspended);
  }

  charge(ms: number): void {
    this.#queue.chargeAmongSiblings(ms);
  }
}

/** Creates the scheduler of an event loop. `sliceMsMin` suits a loop on which latency matters less than CPU time. */
export function createTasks(clock: Stopwatch, defer: Tasks['defer'], sliceMsMin = 0): Tasks {
  const root = new FairQueue<Step>();
  const slices: Slice[] = [];
  let isDue = false;
  /** The end of the previous iteration's slice, and the time which that iteration spent outside of it. */
  let [grantedUntilMs, unscheduledMs] = [Number.POSITIVE_INFINITY, 0];
  const endIteration = (): void => {
    isDue = false;
    for (const slice of slices) slice.end();
    if (!root.isReady) {
      grantedUntilMs = Number.POSITIVE_INFINITY;
      return;
    }
    const nowMs = clock.monotonicMs();
    const limitMs = Math.max(SLICE_MS_MAX, Math.min(unscheduledMs, nowMs - grantedUntilMs));
    unscheduledMs = nowMs - grantedUntilMs;
    grantedUntilMs = nowMs + (root.pickChild() as Slice).grant(nowMs, limitMs);
  };
  const wake = (): void => {
    if (isDue) return;
    isDue = true;
    defer(endIteration);
  };
  const open = (policy: Policy): WorkClass => {
    const slice = new Slice(root, { ...policy, sliceMs: Math.max(policy.sliceMs, sliceMsMin) }, clock, wake);
    slices.push(slice);
    return new ScheduledClass(slice, slice);
  };
  return { defer, raft: open(RAFT), short: open(SHORT), long: open(LONG), background: open(BACKGROUND) };
}

/** Adds the scheduler to an application's own environment, whose `tasks` may have only `defer`. */
export function withScheduler<E extends { readonly clock: Clock; readonly tasks: Tasks }>(env: E): E {
  const { clock, tasks } = env;
  return tasks.long === undefined ? { ...env, tasks: createTasks(clock, (task) => tasks.defer(task)) } : env;
}
