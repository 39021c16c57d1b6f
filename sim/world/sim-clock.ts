/**
 * The clock of one machine, which outlives its processes. The monotonic clock runs slightly fast or slow and may stall
 * for some milliseconds. The wall clock has an arbitrary offset and may jump in either direction.
 */
import type { Clock, Timer } from '@tessera/env';
import type { Scheduler } from './scheduler.ts';
import type { SimProcess } from './sim-process.ts';

/** The minimum timer delay, which ensures that time advances despite rounding. */
const TICK_MS = 0.001;
/** A shorter timer is not rescheduled when time is skipped, and fires late. */
const SOON_MS = 200;
const START_WALL_MS = 1_767_225_600_000;

export class MachineClock {
  readonly #scheduler: Scheduler;
  /** Local milliseconds per millisecond of true time. */
  #rate: number;
  /** The local time at `#sinceMs`, from which the current rate applies. */
  #localMs: number;
  #sinceMs: number;
  #wallOffsetMs: number;

  /** `offsetMs` is the initial error of the wall clock, and `uptimeMs` the initial value of the monotonic clock. */
  constructor(scheduler: Scheduler, rate: number, offsetMs: number, uptimeMs = offsetMs) {
    this.#scheduler = scheduler;
    this.#rate = rate;
    this.#localMs = uptimeMs;
    this.#wallOffsetMs = offsetMs - uptimeMs;
    this.#sinceMs = scheduler.nowMs;
  }

  monotonicMs(): number {
    return this.#runningMs() + this.#scheduler.skippedMs;
  }

  #runningMs(): number {
    return this.#localMs + Math.max(0, this.#scheduler.nowMs - this.#sinceMs) * this.#rate;
  }

  wallMs(): number {
    return Math.floor(START_WALL_MS + this.#wallOffsetMs + this.monotonicMs());
  }

  /** Returns the true milliseconds until the clock shows `localMs`, assuming that the clock is not adjusted. */
  untilMs(localMs: number): number {
    const standingMs = Math.max(0, this.#sinceMs - this.#scheduler.nowMs);
    return standingMs + Math.max(0, localMs - this.monotonicMs()) / this.#rate;
  }

  setRate(rate: number): void {
    this.#localMs = this.#runningMs();
    this.#sinceMs = Math.max(this.#sinceMs, this.#scheduler.nowMs);
    this.#rate = rate;
  }

  /** Stops the clock for `forMs`. */
  stall(forMs: number): void {
    this.#localMs = this.#runningMs();
    this.#sinceMs = this.#scheduler.nowMs + forMs;
  }

  /** Steps the wall clock, as an operator or NTP does. */
  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }
}

/** One process's view of the machine's clock. */
export class SimClock implements Clock {
  readonly #machine: MachineClock;
  readonly #process: SimProcess;

  constructor(machine: MachineClock, process: SimProcess) {
    this.#machine = machine;
    this.#process = process;
  }

  wallMs(): number {
    return this.#machine.wallMs();
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const process = this.#process;
    const dueMs = this.monotonicMs() + Math.max(0, delayMs);
    let live = true;
    process.timers++;
    const cancel = (): void => {
      if (live) process.timers--;
      live = false;
      if (delayMs > SOON_MS) process.scheduler.onSkip.delete(wait);
    };
    const wait = (): void => {
      process.after(Math.max(TICK_MS, this.#machine.untilMs(dueMs)), 'timer', () => {
        if (!live) return;
        // The clock has slowed down since the timer was set.
        if (this.monotonicMs() < dueMs) {
          wait();
          return;
        }
        cancel();
        callback();
      });
    };
    wait();
    if (delayMs > SOON_MS) process.scheduler.onSkip.add(wait);
    return { cancel };
  }
}
