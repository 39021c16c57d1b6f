/**
 * Runs asynchronous jobs one at a time, in the order of the calls. The failure of a job goes to its caller alone, and the
 * next job runs nevertheless. The queue has no limit and cancels nothing: an owner checks `length` before it adds a job,
 * and awaits `idle` when it closes.
 */
export class SerialQueue {
  #tail: Promise<void> = Promise.resolve();
  #length = 0;

  /** The number of jobs that are waiting or running. */
  get length(): number {
    return this.#length;
  }

  /** The job never starts before this returns. */
  run<T>(job: () => T | Promise<T>): Promise<T> {
    this.#length++;
    const result = this.#tail.then(job);
    const ended = (): void => void this.#length--;
    this.#tail = result.then(ended, ended);
    return result;
  }

  /** Resolves when the jobs that have been added so far have ended. Never rejects. */
  idle(): Promise<void> {
    return this.#tail;
  }
}
