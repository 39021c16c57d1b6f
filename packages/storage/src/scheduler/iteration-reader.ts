/**
 * A reader shared by all requests of one event-loop iteration, which also share a snapshot. Its iterator is often
 * already near the next key. It is dropped at the end of the iteration, so that it does not outlive the snapshot for
 * long.
 */
import type { EngineSnapshot } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { startCountingReads } from '../common/read-counting.ts';
import { MvccReader } from '../mvcc/mvcc-reader.ts';

// HOT
export class IterationReader {
  readonly #tasks: Tasks;
  #reader: MvccReader | undefined;
  #dropDue = false;
  readonly #endIteration = (): void => {
    this.#dropDue = false;
    this.drop();
  };

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  /** Returns the reader for a request that is about to read. */
  of(snapshot: EngineSnapshot): MvccReader {
    startCountingReads();
    const shared = this.#reader;
    if (shared !== undefined && shared.snapshot === snapshot) return shared;
    const reader = new MvccReader(snapshot);
    this.#reader = reader;
    if (!this.#dropDue) {
      this.#dropDue = true;
      this.#tasks.defer(this.#endIteration);
    }
    return reader;
  }

  /** Discards the reader. Call it after a failed read, which leaves the iterator's position undefined. */
  drop(): void {
    this.#reader = undefined;
  }
}
