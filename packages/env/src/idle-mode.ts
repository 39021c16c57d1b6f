/**
 * Stops the periodic work of an embedded database that has nothing to do, as a tickless kernel does.
 *
 *   awake --no recent change, and no deadline is near--> idle --a request, or the earliest deadline--> awake
 *
 * Periodic work uses {@link setTick}. A tick that comes due in idle mode is parked until the database wakes. Timeouts and
 * renewals use ordinary timers, which are never parked. To its owner, a parked tick is a pause of the process, so it can
 * delay work but cannot break a guarantee.
 *
 * Every request wakes the database, but only a change keeps it awake. Polls would otherwise keep each other running. Code
 * that polls for something that time alone can make due states when that is, with {@link IdleMode.addDeadline}.
 */

import { probe } from '@tessera/base';
import type { Clock, Idle, Timer } from './ports.ts';
import { sleep } from './sleep.ts';
import { stopwatch } from './suspension.ts';

type Deadline = Parameters<Idle['addDeadline']>[0];

/** This is no multiple of a tick's interval, because a tick that is in flight at a check wakes the database again. */
const CHECK_MS = 3070; // DRAWN: 307
/** These checks take longer than the split check and the store heartbeat, which must see the last change. */
const QUIET_CHECKS = 4; // DRAWN: 1
/** Parked ticks resume after a part of their interval, so that frequent ones go first and the waking request before all. */
const [RESUME_SHARE, RESUME_MS_MAX] = [0.1, 2000];
/** The database wakes this long before a deadline, so that its polls are running by then. */
const LEAD_MS = 1000;
/** Timers miss a suspension of the machine and a step of its clock, so a deadline is compared with the date this often. */
const ALARM_CHECK_MS = 5000;
/** A test can advance its fake timers at any time, and expects the usual delay. */
const FAKE_ALARM_CHECK_MS = 100;

export class IdleMode implements Idle {
  /** The clock for all components of the database. */
  readonly clock: Clock;
  readonly #deadlines = new Set<Deadline>();
  readonly #listeners = new Set<() => void>();
  /** The functions that resume the parked ticks. */
  readonly #parked = new Set<() => void>();
  #isIdle = false;
  #changes = 0;
  /** Present while this object decides when to enter idle mode. */
  #control: { timer: Timer | undefined; changes: number; quietChecks: number } | undefined;

  constructor(base: Clock) {
    this.clock = {
      ...base,
      wallMs: base.wallMs.bind(base),
      monotonicMs: base.monotonicMs.bind(base),
      setTimer: base.setTimer.bind(base),
      idle: this,
    };
  }

  get isIdle(): boolean {
    return this.#isIdle;
  }

  get changes(): number {
    return this.#changes;
  }

  wake(): void {
    if (!this.#isIdle) return;
    this.#isIdle = false;
    probe('an idle embedded database woke up', this.#parked.size > 0);
    for (const resume of this.#parked) resume();
    this.#parked.clear();
    this.#checkLater();
    for (const listener of this.#listeners) listener();
  }

  changed(): void {
    this.#changes++;
    this.wake();
  }

  addDeadline(deadline: Deadline): Disposable {
    this.#deadlines.add(deadline);
    this.changed();
    return { [Symbol.dispose]: () => void this.#deadlines.delete(deadline) };
  }

  subscribe(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /**
   * Lets the owners of the deadlines prepare for idle mode, and returns the time until the earliest one. It is 0 if one is
   * unknown, or if something has changed during the call.
   */
  async prepare(): Promise<number> {
    const [changes, sinceStartMs] = [this.#changes, stopwatch(this.clock)];
    const results = await Promise.allSettled(Array.from(this.#deadlines, async (deadline) => await deadline()));
    // The periodic work that has the deadline encounters the same failure, and reports it.
    const leftMs = results.reduce((ms, one) => Math.min(ms, one.status === 'fulfilled' ? one.value : 0), Infinity);
    return changes === this.#changes ? Math.max(0, leftMs - sinceStartMs()) : 0;
  }

  /** Enters idle mode automatically, until the result is disposed. Only the handle that runs the servers sees all changes. */
  control(): Disposable {
    this.#control = { timer: undefined, changes: this.#changes, quietChecks: 0 };
    this.#checkLater();
    return {
      [Symbol.dispose]: () => {
        this.#control?.timer?.cancel();
        this.#control = undefined;
        this.changed();
      },
    };
  }

  /** Without {@link control}, the caller is responsible for waking the database. */
  enter(): void {
    if (this.#isIdle) return;
    this.#isIdle = true;
    for (const listener of this.#listeners) listener();
  }

  #setTimer(delayMs: number, callback: () => void): void {
    if (this.#control === undefined) return;
    this.#control.timer?.cancel();
    this.#control.timer = this.clock.setTimer(delayMs, callback);
  }

  #checkLater(): void {
    this.#setTimer(CHECK_MS, () => void this.#check());
  }

  async #check(): Promise<void> {
    const control = this.#control;
    if (control === undefined) return;
    control.quietChecks = control.changes === this.#changes ? control.quietChecks + 1 : 0;
    control.changes = this.#changes;
    const leftMs = control.quietChecks < QUIET_CHECKS ? 0 : await this.prepare();
    if (leftMs > LEAD_MS + CHECK_MS && control.changes === this.#changes) {
      if (leftMs < Infinity) this.#wakeAfter(leftMs - LEAD_MS, stopwatch(this.clock));
      this.enter();
    } else if (control === this.#control) this.#checkLater();
  }

  #wakeAfter(delayMs: number, elapsedMs: () => number): void {
    const leftMs = delayMs - elapsedMs();
    const checkMs = this.clock.isFaked?.() === true ? FAKE_ALARM_CHECK_MS : ALARM_CHECK_MS;
    if (leftMs <= 0) this.wake();
    else this.#setTimer(Math.min(Math.ceil(leftMs), checkMs), () => this.#wakeAfter(delayMs, elapsedMs));
  }

  setTick(delayMs: number, tick: (wasParked: boolean) => void, isNeeded?: () => boolean): Timer {
    const resume = (): void => {
      timer = this.clock.setTimer(Math.min(RESUME_SHARE * delayMs, RESUME_MS_MAX), () => tick(true));
    };
    let timer = this.clock.setTimer(delayMs, () => {
      if (this.#isIdle && isNeeded?.() !== true) this.#parked.add(resume);
      else tick(false);
    });
    return {
      cancel: () => {
        timer.cancel();
        this.#parked.delete(resume);
      },
    };
  }
}

/** Sets a timer for periodic work. In idle mode it is parked, unless `isNeeded` returns true when it comes due. */
export function setTick(
  clock: Clock,
  delayMs: number,
  tick: (wasParked?: boolean) => void,
  isNeeded?: () => boolean,
): Timer {
  return clock.idle === undefined ? clock.setTimer(delayMs, tick) : clock.idle.setTick(delayMs, tick, isNeeded);
}

/** Like `sleep`, for the pause of a periodic loop. See {@link setTick}. */
export function nextTick(clock: Clock, delayMs: number, signal?: AbortSignal, isNeeded?: () => boolean): Promise<void> {
  return sleep({ setTimer: (ms, tick) => setTick(clock, ms, tick, isNeeded) }, delayMs, signal);
}
