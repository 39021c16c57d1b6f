/**
 * Limits the calls that complete synchronously in one iteration of an application's event loop, so that a loop of awaited calls
 * does not starve its timers and sockets. A time slice would also count the application's own work between the calls.
 */
import type { Tasks } from './ports.ts';

export class IterationQuota {
  readonly #tasks: Pick<Tasks, 'defer'>;
  readonly #callsMax: number;
  readonly #renew: () => void;
  #calls = 0;

  /** `renewed` is called at the end of each iteration that had calls. */
  constructor(tasks: Pick<Tasks, 'defer'>, callsMax: number, renewed?: () => void) {
    this.#tasks = tasks;
    this.#callsMax = callsMax;
    this.#renew = () => {
      this.#calls = 0;
      renewed?.();
    };
  }

  get isExceeded(): boolean {
    return this.#calls > this.#callsMax;
  }

  /** HOT: counts `calls`, and returns whether this iteration still allows them. */
  take(calls: number): boolean {
    if (this.#calls === 0) this.#tasks.defer(this.#renew);
    this.#calls += calls;
    return !this.isExceeded;
  }
}
