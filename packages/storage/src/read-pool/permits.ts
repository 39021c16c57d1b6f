/**
 * The admission rule for the queries of one thread, which is the event loop or a reader. Only a few run at a time, and the
 * others wait in FIFO order. The first queries of a burst thus finish early, and a deadline fails only the last ones.
 *
 * A permit is valid for one class of work, so a demoted query waits again. A class without a permit gets one beyond the
 * limit, so that an urgent query does not wait for the end of a report.
 */
import type { WorkClass } from '@tessera/env';

export class Permits<T> {
  readonly #limit: () => number;
  readonly #held = new Map<T, WorkClass>();
  readonly #waiting = new Map<WorkClass, Map<T, () => void>>();

  constructor(limit: () => number) {
    this.#limit = limit;
  }

  /** Calls `granted` when `query` holds a permit for `work`, which may be at once. It gives up one for another class. */
  request(query: T, work: WorkClass, granted: () => void): void {
    if (this.#held.get(query) === work) {
      granted();
      return;
    }
    if (!this.#held.delete(query) && this.#waiting.get(work)?.has(query) !== true) this.withdraw(query);
    this.#waiting.set(work, (this.#waiting.get(work) ?? new Map<T, () => void>()).set(query, granted));
    this.#grant();
  }

  /** Cancels the request of `query`, and returns whether it was waiting. */
  withdraw(query: T): boolean {
    for (const waiting of this.#waiting.values()) if (waiting.delete(query)) return true;
    return false;
  }

  // HOT: most reads have no permit.
  release(query: T): void {
    if (this.#held.size > 0 && this.#held.delete(query)) this.#grant();
  }

  #grant(): void {
    for (const [work, waiting] of this.#waiting) {
      for (const [query, granted] of waiting) {
        if (this.#held.size >= this.#limit() && [...this.#held.values()].includes(work)) break;
        waiting.delete(query);
        this.#held.set(query, work);
        granted();
      }
      if (this.#waiting.get(work)?.size === 0) this.#waiting.delete(work);
    }
  }
}
