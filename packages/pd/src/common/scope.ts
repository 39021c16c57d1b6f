/** A bounded lifetime that owns periodic tasks and cleanup callbacks. */
import { type Clock, setTick, type Timer } from '@tessera/env';

export class Scope {
  readonly #clock: Clock;
  readonly #abort = new AbortController();
  readonly #timers = new Set<Timer>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Aborted when the scope ends. */
  get ending(): AbortSignal {
    return this.#abort.signal;
  }

  /**
   * Runs `task` periodically. The first run is after one interval. Later runs are aligned to multiples of the interval,
   * so that an idle process wakes up once for all due tasks. Pass a function if the interval can change. In an idle
   * embedded database, the task runs only while `isNeeded` returns true.
   */
  every(intervalMs: number | (() => number), task: () => void, isNeeded?: () => boolean): void {
    const interval = typeof intervalMs === 'number' ? () => intervalMs : intervalMs;
    const arm = (delayMs: number): void => {
      const timer = setTick(
        this.#clock,
        delayMs,
        () => {
          this.#timers.delete(timer);
          if (this.ending.aborted) return;
          task();
          arm(this.#untilNext(interval()));
        },
        isNeeded,
      );
      this.#timers.add(timer);
    };
    if (!this.ending.aborted) arm(interval());
  }

  /** Returns the delay until the next aligned run, between 0.5 and 1.5 intervals. */
  #untilNext(intervalMs: number): number {
    const leftMs = intervalMs - (this.#clock.monotonicMs() % intervalMs);
    return leftMs < intervalMs / 2 ? leftMs + intervalMs : leftMs;
  }

  /** Runs `task` when the scope ends. */
  atEnd(task: () => void): void {
    // Work that started after the scope ended must be cleaned up too.
    if (this.ending.aborted) task();
    else this.ending.addEventListener('abort', task, { once: true });
  }

  /** Whatever waits under {@link ending} rejects with `reason`. */
  end(reason?: Error): void {
    this.#abort.abort(reason);
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }
}
