/**
 * One incarnation of a process. All its events (timers, deferred tasks, disk completions and network input) pass
 * through here, so that it can be paused as by SIGSTOP and killed as by SIGKILL.
 *
 * A paused process receives no events, and its clock keeps running. When it resumes, pending events are ordered only
 * within each source, so a request that waited in a socket may be served before a long-overdue timer.
 */
import type { Prng } from '@tessera/base';
import type { Scheduler } from './scheduler.ts';

export type Source = 'timer' | 'task' | 'disk' | 'net';
const SOURCES: readonly Source[] = ['timer', 'task', 'disk', 'net'];

interface Held {
  readonly source: Source;
  readonly run: () => void;
}

export class SimProcess {
  readonly scheduler: Scheduler;
  alive = true;
  #paused = false;
  #held: Held[] = [];
  /** The events of a starved process that are due but have not run yet. */
  #queue: Held[] = [];
  #serving = false;
  /** The thread time that each event takes. It is non-zero under CPU contention. */
  eventMs = 0;
  /** Timers that are set and neither fired nor cancelled. */
  timers = 0;
  /** The number of its connections that have ended. */
  closedSockets = 0;

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler;
  }

  get paused(): boolean {
    return this.#paused;
  }

  after(delayMs: number, source: Source, run: () => void): void {
    this.scheduler.after(delayMs, () => this.#due(source, run));
  }

  sleep(delayMs: number, source: Source): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, source, resolve));
  }

  #due(source: Source, run: () => void): void {
    if (this.#paused) this.#held.push({ source, run });
    else if (this.alive && (this.eventMs > 0 || this.#queue.length > 0)) {
      this.#queue.push({ source, run });
      this.#serve();
    }
    // A disk operation of a dead process still completes, with a rejection.
    else if (this.alive || source === 'disk') run();
  }

  #serve(): void {
    if (this.#serving || this.#queue.length === 0) return;
    this.#serving = true;
    this.scheduler.after(this.eventMs, () => {
      this.#serving = false;
      this.#queue.shift()?.run();
      this.#serve();
    });
  }

  pause(): void {
    this.#paused = true;
    this.#held.push(...this.#queue.splice(0));
  }

  resume(prng: Prng): void {
    if (!this.#paused) return;
    this.#paused = false;
    const queues = SOURCES.map((source) => this.#held.filter((held) => held.source === source));
    this.#held = [];
    for (let left = queues.filter(({ length }) => length > 0); left.length > 0;) {
      const { source, run } = prng.pick(left).shift() as Held;
      this.after(0, source, run);
      left = left.filter(({ length }) => length > 0);
    }
  }

  kill(): void {
    this.alive = false;
    this.#paused = false;
    const left = [...this.#held.splice(0), ...this.#queue.splice(0)];
    for (const { source, run } of left) if (source === 'disk') this.after(0, source, run);
  }
}
