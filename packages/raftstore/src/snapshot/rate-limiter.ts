/** A shared rate limiter. Callers wait when the budget is used up. */
import type { Clock } from '@tessera/env';

/** The maximum idle time that is credited as a burst, so that small requests pass immediately. */
const BURST_MS = 100;

export class RateLimiter {
  readonly #clock: Clock;
  readonly #bytesPerSecond: () => number;
  /** The budget is used up until this time. */
  #freeAtMs = Number.NEGATIVE_INFINITY;
  /** The wake-up callbacks of the waiting callers. */
  readonly #wakes = new Set<() => void>();
  #closed = false;

  /** A function is called for each request, so that the rate can change. */
  constructor(clock: Clock, bytesPerSecond: number | (() => number)) {
    this.#clock = clock;
    this.#bytesPerSecond = typeof bytesPerSecond === 'number' ? () => bytesPerSecond : bytesPerSecond;
  }

  /** Resolves when the limit allows these bytes, in FIFO order. */
  async take(bytes: number): Promise<void> {
    if (this.#closed) return;
    const nowMs = this.#clock.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs - BURST_MS) + (bytes * 1000) / this.#bytesPerSecond();
    if (this.#freeAtMs > nowMs) await this.#sleep(this.#freeAtMs - nowMs);
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#wakes.delete(wake);
        resolve();
      };
      const timer = this.#clock.setTimer(delayMs, wake);
      this.#wakes.add(wake);
    });
  }

  /** Releases all waiting callers immediately. */
  close(): void {
    this.#closed = true;
    for (const wake of this.#wakes) wake();
  }
}
