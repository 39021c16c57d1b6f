/**
 * The rate limiter for background writes (`rocksdb.rate-bytes-per-sec`). It is a token bucket with a burst of 100 ms.
 * Flushes have priority over compactions, because memory fills up while they wait.
 */
import { assert } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';

const BURST_MS = 100;
/** Maximum delay that the unused part of one merge's quota causes for other merges. */
const PORTION_MS = 1;
/** Maximum quota that a merge can still hold after the rate has been lowered. */
const PORTION_BYTES_MAX = 8 * 1024 * 1024;

interface Waiter {
  readonly bytes: number;
  resolve(): void;
}

export class WriteRate {
  readonly #clock: Clock | undefined;
  #bytesPerSec = Number.POSITIVE_INFINITY;
  /** The time at which all granted bytes will have been paid for. */
  #paidUntilMs = Number.NEGATIVE_INFINITY;
  readonly #urgent: Waiter[] = [];
  readonly #others: Waiter[] = [];
  #timer: Timer | undefined;
  /** The number of flushes that a request is waiting for. */
  #hurried = 0;
  /** Total bytes requested, and the number of requests that had to wait. */
  bytes = 0;
  waits = 0;

  constructor(clock: Clock | undefined, bytesPerSec: number) {
    this.#clock = clock;
    this.set(bytesPerSec);
  }

  /** Sets the rate. 0 means unlimited. */
  set(bytesPerSec: number): void {
    assert(bytesPerSec === 0 || this.#clock !== undefined, 'a rate needs a clock');
    this.#bytesPerSec = bytesPerSec === 0 ? Number.POSITIVE_INFINITY : bytesPerSec;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#release();
  }

  /** The quota to grant at once. A round trip from a helper thread takes as long as merging 100 KiB. */
  get portionBytes(): number {
    return Math.min(PORTION_BYTES_MAX, Math.floor((this.#bytesPerSec * PORTION_MS) / 1000));
  }

  /** Exempts flushes from the limit while `work` is in progress, because requests are waiting for it. */
  async hurry<T>(work: Promise<T>): Promise<T> {
    this.#hurried++;
    for (const { resolve } of this.#urgent.splice(0)) resolve();
    return await work.finally(() => this.#hurried--);
  }

  /** Requests quota. Returns undefined if the write is not limited. */
  take(bytes: number, urgent: boolean): Promise<void> | undefined {
    this.bytes += bytes;
    if (this.#bytesPerSec === Number.POSITIVE_INFINITY || (urgent && this.#hurried > 0)) return undefined;
    const { promise, resolve } = Promise.withResolvers<void>();
    (urgent ? this.#urgent : this.#others).push({ bytes, resolve });
    if (this.#timer !== undefined) this.waits++;
    else this.#release();
    return promise;
  }

  /** Releases all waiters and disables the limit. */
  close(): void {
    this.set(0);
  }

  /** Grants the queued requests that the rate allows. */
  #release(): void {
    const nowMs = this.#clock?.monotonicMs() ?? 0;
    for (;;) {
      const queue = this.#urgent.length > 0 ? this.#urgent : this.#others;
      const [next] = queue;
      if (next === undefined) return;
      const waitMs = this.#paidUntilMs - nowMs;
      if (waitMs > 0 && this.#bytesPerSec !== Number.POSITIVE_INFINITY) {
        this.#timer = this.#clock?.setTimer(waitMs, () => {
          this.#timer = undefined;
          this.#release();
        });
        return;
      }
      queue.shift();
      // Recently unused quota may be spent now, up to the burst.
      const from = Math.max(this.#paidUntilMs, nowMs - BURST_MS);
      if (this.#bytesPerSec !== Number.POSITIVE_INFINITY) {
        this.#paidUntilMs = from + (next.bytes * 1000) / this.#bytesPerSec;
      }
      next.resolve();
    }
  }
}
