/**
 * The clock of one machine, which outlives its processes. The monotonic clock runs slightly fast or slow and may stall
 * for some milliseconds. The wall clock has an arbitrary offset and may jump in either direction.
 */
import type { Clock, Timer } from '@tessera/env';
import type { Scheduler } from './scheduler.ts';
import type { SimProcess } from './sim-process.ts';

/** The minimum timer delay, which ensures that time advances despite rounding. */
const TICK_MS = 0.001;
const START_WALL_MS = 1_767_225_600_000;

export class MachineClock {
  readonly #scheduler: Scheduler;
  /** Local milliseconds per millisecond of true time. */
  #rate: number;
  /** The local time at `#sinceMs`, from which the current rate applies. */
  #localMs: number;
  #sinceMs: number;
  #wallOffsetMs = 0;

  constructor(scheduler: Scheduler, rate: number, offsetMs: number) {
    this.#scheduler = scheduler;
    this.#rate = rate;
    this.#localMs = offsetMs;
    this.#sinceMs = scheduler.nowMs;
  }

  monotonicMs(): number {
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
    this.#localMs = this.monotonicMs();
    this.#sinceMs = Math.max(this.#sinceMs, this.#scheduler.nowMs);
    this.#rate = rate;
  }

  /** Stops the clock for `forMs`. */
  stall(forMs: number): void {
    this.#localMs = this.monotonicMs();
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
    const wait = (): void => {
      process.after(Math.max(TICK_MS, this.#machine.untilMs(dueMs)), 'timer', () => {
        if (!live) return;
        // The clock has slowed down since the timer was set.
        if (this.monotonicMs() < dueMs) {
          wait();
          return;
        }
        live = false;
        process.timers--;
        callback();
      });
    };
    wait();
    return {
      cancel: () => {
        if (live) process.timers--;
        live = false;
      },
    };
  }
}
