/**
 * Flushes data that has been in a memtable for `storage.flush-interval`. A store with few writes thus replays little at
 * its next startup, and can truncate its raft log. Full memtables and a large raft log trigger flushes earlier (see the
 * engine, and `LogGc` in raftstore).
 */
import { describeError, type Logger } from '@tessera/base';
import type { KvEngine } from '@tessera/engine';
import { type Clock, setTick, type Timer } from '@tessera/env';

export class EngineFlush {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #engine: KvEngine;
  #intervalMs = 0;
  #timer: Timer | undefined;
  /** The sequence number of the latest write at the previous check. */
  #seen: number;

  constructor({ clock }: { readonly clock: Clock }, log: Logger, engine: KvEngine) {
    this.#clock = clock;
    this.#log = log;
    this.#engine = engine;
    this.#seen = engine.sequence;
  }

  /** Sets the flush interval. 0 disables periodic flushes. */
  every(intervalMs: number): void {
    if (intervalMs === this.#intervalMs) return;
    this.#intervalMs = intervalMs;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (intervalMs > 0) this.#arm();
  }

  close(): void {
    this.every(0);
  }

  /** Checks twice per interval, so that no write stays unflushed for longer than one interval. */
  #arm(): void {
    this.#timer = setTick(this.#clock, this.#intervalMs / 2, () => {
      this.#check();
      this.#arm();
    });
  }

  #check(): void {
    const { persistedSequence, sequence } = this.#engine;
    if (persistedSequence < this.#seen) {
      this.#engine.flush({ inBackground: true }).catch((error) => {
        // If the engine has stopped, its owner is notified separately. A full disk may have space at the next attempt.
        if (this.#timer !== undefined) this.#log.warn?.('periodic flush failed', { error: describeError(error) });
      });
    }
    this.#seen = sequence;
  }
}
