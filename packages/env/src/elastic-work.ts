/**
 * Pauses bulk work while the event loop lacks a core, like the elastic CPU control of CockroachDB.
 *
 * Time slices do not protect a point read on a saturated machine. The kernel runs a thread promptly only if it has slept, and
 * a loop that always has work waits for tens of milliseconds behind garbage collection, compaction and other processes. Bulk
 * work usually causes most of that competition itself.
 */
import type { Clock, ElasticWork, WorkClass } from './ports.ts';

/**
 * A pause lasts until the preceding wait for a core is this fraction of the time. No wait during a pause is counted, so elastic
 * work may also run for at least this fraction of the time.
 */
const WAITING_SHARE = 1 / 5;
const PAUSE_MS_MAX = 100;
/** This much time without contention is remembered, so that an occasional preemption causes no pause. */
const CREDIT_MS_MAX = 40;
/** A sample takes several system calls. */
const SAMPLE_MS = 2;
/** Without a point read in this time, a pause would benefit no client. */
const PROTECTED_MS = 200;
const NO_SAMPLE = { atMs: Number.NEGATIVE_INFINITY, runQueueMs: 0 };

export class ElasticPauses {
  readonly #clock: Clock;
  readonly #runQueueMs: () => number;
  #protectedUntilMs = Number.NEGATIVE_INFINITY;
  #sample = NO_SAMPLE;
  #creditMs = 0;
  #totalMs = 0;
  #isPaused = false;
  /** The classes that have queued steps. */
  readonly #active = new Set<WorkClass>();

  /** `runQueueMs` returns the total time for which the thread has waited for a core. */
  constructor(clock: Clock, runQueueMs: () => number) {
    this.#clock = clock;
    this.#runQueueMs = runQueueMs;
  }

  get totalMs(): number {
    return this.#totalMs;
  }

  notePointRead(nowMs: number): void {
    this.#protectedUntilMs = nowMs + PROTECTED_MS;
  }

  /** Makes the steps of `work` observe the pauses. No other code may use that class. */
  limit(work: WorkClass): ElasticWork {
    let queued = 0;
    const enqueue: ElasticWork['enqueue'] = (step, position) => {
      if (queued++ === 0) {
        this.#active.add(work);
        work.setSuspended(this.#isPaused);
      }
      work.enqueue(() => {
        if (--queued === 0) this.#active.delete(work);
        if (this.#mayRun()) step();
        else enqueue(step, 'first');
      }, position);
    };
    return { mayRun: () => work.mayRun() && this.#mayRun(), enqueue };
  }

  /** Starts a pause if one is due. */
  #mayRun(): boolean {
    if (this.#isPaused) return false;
    const [nowMs, previous] = [this.#clock.monotonicMs(), this.#sample];
    const elapsedMs = nowMs - previous.atMs;
    if (nowMs >= this.#protectedUntilMs || elapsedMs < SAMPLE_MS) return true;
    this.#sample = { atMs: nowMs, runQueueMs: this.#runQueueMs() };
    if (previous === NO_SAMPLE) return true;
    const neededMs = Math.min((this.#sample.runQueueMs - previous.runQueueMs) / WAITING_SHARE, PAUSE_MS_MAX);
    this.#creditMs = Math.min(this.#creditMs + elapsedMs - neededMs, CREDIT_MS_MAX);
    if (this.#creditMs > -SAMPLE_MS) return true;
    this.#clock.setTimer(-this.#creditMs, () => this.#setPaused(false));
    this.#totalMs -= this.#creditMs;
    this.#creditMs = 0;
    // The first step after the pause runs, however long it has waited to be scheduled.
    this.#sample = NO_SAMPLE;
    this.#setPaused(true);
    return false;
  }

  /** All classes pause together, so that they keep their places in the fair queue. */
  #setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    for (const work of this.#active) work.setSuspended(isPaused);
  }
}
