/**
 * Flushes data that has been in a memtable for `storage.flush-interval`. A store with few writes thus replays little at
 * its next startup, and can truncate its raft log. Full memtables and a large raft log trigger flushes earlier (see the
 * engine, and `LogGc` in raftstore).
 */
import { describeError, type Logger } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import { type Clock, PeriodicTask } from '@tessera/env';

export class EngineFlush {
  readonly #log: Logger;
  readonly #engine: KvEngine;
  #intervalMs = 0;
  readonly #checks: PeriodicTask;
  /** The sequence number of the latest write at the previous check. */
  #seen: number;

  constructor({ clock }: { readonly clock: Clock }, log: Logger, engine: KvEngine) {
    // Two checks per interval leave no write unflushed for longer than one interval.
    this.#checks = new PeriodicTask(
      clock,
      () => this.#intervalMs / 2,
      () => this.#check(),
    );
    this.#log = log;
    this.#engine = engine;
    this.#seen = engine.sequence;
  }

  /** Sets the flush interval. 0 disables periodic flushes. */
  every(intervalMs: number): void {
    if (intervalMs === this.#intervalMs) return;
    this.#intervalMs = intervalMs;
    if (intervalMs > 0) this.#checks.start();
    else this.#checks.stop();
  }

  close(): void {
    this.every(0);
  }

  #check(): void {
    const { persistedSequence, sequence } = this.#engine;
    if (persistedSequence < this.#seen) {
      this.#engine.flush({ inBackground: true }).catch((error) => {
        // If the engine has stopped, its owner is notified separately. A full disk may have space at the next attempt.
        if (this.#checks.isStarted) this.#log.warn?.('periodic flush failed', { error: describeError(error) });
      });
    }
    this.#seen = sequence;
  }
}
