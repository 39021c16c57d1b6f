/**
 * Repeats work on a tick, which is parked in an idle embedded database (`idle-mode.ts`). Each interval begins when the
 * previous run has ended, so runs never overlap and a pause causes no burst. The work handles its own faults: an exception
 * is a bug, and reaches the process like that of any timer.
 */
import { setTick } from './idle-mode.ts';
import type { Clock, Timer } from './ports.ts';

export class PeriodicTask {
  readonly #arm: () => Timer;
  readonly #work: () => void | Promise<void>;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #isStarted = false;

  /** A function for `intervalMs` is called before each interval. For `isNeeded`, see {@link setTick}. */
  constructor(
    clock: Clock,
    intervalMs: number | (() => number),
    work: () => void | Promise<void>,
    isNeeded?: () => boolean,
  ) {
    const run = (): void => this.#run();
    this.#arm = () => setTick(clock, typeof intervalMs === 'number' ? intervalMs : intervalMs(), run, isNeeded);
    this.#work = work;
  }

  get isStarted(): boolean {
    return this.#isStarted;
  }

  /** Begins an interval, in place of the current one. During a run, the interval begins after it. */
  start(): this {
    this.#isStarted = true;
    this.#timer?.cancel();
    this.#timer = this.#running === undefined ? this.#arm() : undefined;
    return this;
  }

  /** No further run begins until the next `start`. */
  stop(): void {
    this.#isStarted = false;
    this.#timer?.cancel();
  }

  /** Stops, and resolves when the run in progress has ended. */
  async close(): Promise<void> {
    this.stop();
    await this.#running;
  }

  #run(): void {
    const next = (): void => {
      this.#running = undefined;
      if (this.#isStarted) this.start();
    };
    const running = this.#work();
    if (running instanceof Promise) this.#running = running.then(next);
    else next();
  }
}
