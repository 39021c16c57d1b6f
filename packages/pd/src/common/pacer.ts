/**
 * Spreads a long computation over event-loop iterations, so that timestamp requests do not wait for all of it. A
 * computation that ends within one slice never pauses.
 */
import { type Clock, sleep } from '@tessera/env';

const SLICE_MS = 0.5;

export class Pacer {
  readonly #clock: Clock;
  #sinceMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Lets other work run if the current slice is used up. */
  async pace(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#sinceMs < SLICE_MS) return;
    await sleep(this.#clock, 0);
    this.#sinceMs = this.#clock.monotonicMs();
  }

  /** Like `items.map(each)`, with pauses. */
  async map<T, U>(items: Iterable<T>, each: (item: T) => U): Promise<U[]> {
    const results: U[] = [];
    for (const item of items) {
      results.push(each(item));
      if (this.#clock.monotonicMs() - this.#sinceMs >= SLICE_MS) await this.pace();
    }
    return results;
  }
}
