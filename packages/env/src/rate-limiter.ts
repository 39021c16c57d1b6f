/**
 * Limits the bytes per second of background work, such as compactions, snapshots and backups. It is a token bucket whose
 * callers wait in FIFO order, except that urgent ones go first.
 */
import { assert } from '@tessera/base';
import type { Clock, Timer } from './ports.ts';

/** The maximum idle time that is credited as a burst, so that small requests pass immediately. */
const BURST_MS = 100;

interface Waiter {
  readonly bytes: number;
  resolve(): void;
}

/** Bytes per second, where 0 means unlimited. A function is called for each request, so that the rate can change. */
type Rate = number | (() => number);

export class RateLimiter {
  readonly #clock: Clock | undefined;
  #rate: Rate = 0;
  /** The time at which all granted bytes will have been paid for. */
  #paidUntilMs = Number.NEGATIVE_INFINITY;
  readonly #urgent: Waiter[] = [];
  readonly #others: Waiter[] = [];
  #timer: Timer | undefined;
  /** The number of calls of {@link hurry} in progress. */
  #hurried = 0;
  #isClosed = false;
  /** Total bytes requested, and the number of requests that had to wait. */
  bytes = 0;
  waits = 0;

  constructor(clock: Clock | undefined, rate: Rate) {
    this.#clock = clock;
    this.set(rate);
  }

  /** It is infinite if there is no limit. */
  get bytesPerSecond(): number {
    return (typeof this.#rate === 'number' ? this.#rate : this.#rate()) || Number.POSITIVE_INFINITY;
  }

  /** Changes the rate, also for the callers that wait. The debt at the previous rate is forgotten. */
  set(rate: Rate): void {
    if (rate === this.#rate || this.#isClosed) return;
    assert(rate === 0 || this.#clock !== undefined, 'a rate needs a clock');
    this.#rate = rate;
    this.#paidUntilMs = Number.NEGATIVE_INFINITY;
    this.#timer?.cancel();
    this.#release();
  }

  /** Exempts urgent callers from the limit while `work` is in progress. */
  async hurry<T>(work: Promise<T>): Promise<T> {
    this.#hurried++;
    for (const { resolve } of this.#urgent.splice(0)) resolve();
    return await work.finally(() => this.#hurried--);
  }

  /** Resolves when the earlier bytes are paid for, so later callers wait for these. Returns undefined if no limit applies. */
  borrow(bytes: number, isUrgent = false): Promise<void> | undefined {
    this.bytes += bytes;
    if (this.bytesPerSecond === Number.POSITIVE_INFINITY || (isUrgent && this.#hurried > 0)) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    (isUrgent ? this.#urgent : this.#others).push({ bytes, resolve });
    if (this.#timer !== undefined) this.waits++;
    else this.#release();
    return promise;
  }

  /** Resolves when these bytes are paid for too. */
  async take(bytes: number): Promise<void> {
    void this.borrow(bytes);
    await this.borrow(0);
  }

  /** Releases all waiters and disables the limit. */
  close(): void {
    this.set(0);
    this.#isClosed = true;
  }

  /** Grants the queued requests that the rate allows. */
  #release(): void {
    const nowMs = this.#clock?.monotonicMs() ?? 0;
    this.#timer = undefined;
    for (;;) {
      const queue = this.#urgent.length > 0 ? this.#urgent : this.#others;
      const [next] = queue;
      if (next === undefined) return;
      if (this.#paidUntilMs > nowMs) {
        this.#timer = this.#clock?.setTimer(this.#paidUntilMs - nowMs, () => this.#release());
        return;
      }
      queue.shift();
      this.#paidUntilMs = Math.max(this.#paidUntilMs, nowMs - BURST_MS) + (next.bytes * 1000) / this.bytesPerSecond;
      next.resolve();
    }
  }
}
