/**
 * Runs work that continues after its operation has returned: committing secondary keys, resolving locks that readers
 * encountered, and rollbacks. Correctness does not depend on it, because other clients finish whatever fails here.
 * Beyond {@link MAX_TASKS} concurrent tasks, an operation waits for its own task.
 */
import { describeError, type Logger, reportUnexpected, TesseraError } from '@tessera/base';
import { ClosedError } from '../common/errors.ts';

const MAX_TASKS = 1024; // DRAWN: 1, 4

export class Background {
  readonly #log: Logger;
  readonly #running = new Set<Promise<void>>();
  readonly #closing = new AbortController();

  constructor(log: Logger) {
    this.#log = log;
  }

  get closed(): boolean {
    return this.#closing.signal.aborted;
  }

  /** Aborted with ClosedError when the client closes. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Starts a task. Resolves immediately unless there are too many tasks, and never rejects. */
  async run(what: string, task: () => Promise<unknown>): Promise<void> {
    if (this.closed) return;
    const running = task().then(
      () => {},
      (error: unknown) => {
        reportUnexpected(this.#log, error, TesseraError);
        if (!this.closed) this.#log.debug?.('background work failed', { what, error: describeError(error) });
      },
    );
    this.#running.add(running);
    const done = running.then(() => {
      this.#running.delete(running);
    });
    if (this.#running.size > MAX_TASKS) await done;
  }

  /** Resolves when no task is running. */
  async drain(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  close(): void {
    this.#closing.abort(new ClosedError());
  }
}
