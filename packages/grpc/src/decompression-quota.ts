/**
 * Bounds how much a server decompresses in one event-loop iteration. Gzip expands by a factor of up to a thousand, so
 * one socket read can otherwise hold seconds of work. Calls that find the quota used up continue in FIFO order.
 */
import type { Tasks } from '@tessera/env';

/** About 10 ms of work. The message that exceeds it is still completed. */
const BYTES_PER_ITERATION = 4 * 1024 * 1024;

export class DecompressionQuota {
  readonly #tasks: Tasks;
  #usedBytes = 0;
  #waiting: (() => void)[] = [];
  #isScheduled = false;

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  get isUsedUp(): boolean {
    return this.#usedBytes >= BYTES_PER_ITERATION;
  }

  charge(bytes: number): void {
    this.#usedBytes += bytes;
    this.#schedule();
  }

  /** Calls `retry` in the next iteration. It waits again if the quota is used up by then. */
  wait(retry: () => void): void {
    this.#waiting.push(retry);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#tasks.defer(() => {
      this.#isScheduled = false;
      this.#usedBytes = 0;
      const waiting = this.#waiting;
      this.#waiting = [];
      let served = 0;
      while (served < waiting.length && !this.isUsedUp) waiting[served++]?.();
      if (served < waiting.length) this.#waiting = waiting.slice(served).concat(this.#waiting);
    });
  }
}
