/**
 * Lets changes to the levels run one at a time, in the order of their calls. The merge of a compaction can take
 * minutes, so the next change may run during it if it does not conflict with that compaction.
 */
import { assert } from '@tessera/base';
import type { Health } from '../common/health.ts';
import type { Compaction } from './compaction-picker.ts';

/** `merging` is the compaction whose merge is running. Its edit is installed after this change has ended. */
export type LevelChange<T> = (merging: Compaction | undefined) => Promise<T>;

interface Waiter {
  readonly mayRunDuring: ((merging: Compaction) => boolean) | undefined;
  /** Never rejects. */
  readonly run: LevelChange<void>;
}

export class LevelLock {
  readonly #health: Health;
  readonly #waiters: Waiter[] = [];
  /** Resolves when all changes that were queued so far have ended. */
  #last: Promise<void> = Promise.resolve();
  #holders = 0;
  #merging: Compaction | undefined;
  /** The change that is running during a merge. */
  #concurrent: Promise<void> | undefined;

  constructor(health: Health) {
    this.#health = health;
  }

  get isHeld(): boolean {
    return this.#holders > 0;
  }

  hold<T>(change: LevelChange<T>, mayRunDuring?: (merging: Compaction) => boolean): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const waiter: Waiter = { mayRunDuring, run: (merging) => this.#run(change, merging).then(resolve, reject) };
    this.#waiters.push(waiter);
    this.#last = this.#last.then(() =>
      this.#waiters[0] === waiter ? this.#waiters.shift()?.run(undefined) : undefined,
    );
    this.#admit();
    return promise;
  }

  /** Runs the merge of the holder's compaction. Changes that do not conflict with it run concurrently. */
  async share<T>(compaction: Compaction, merge: () => Promise<T>): Promise<T> {
    assert(this.#holders === 1, 'the holder of the lock shares it');
    this.#merging = compaction;
    this.#admit();
    try {
      return await merge();
    } finally {
      this.#merging = undefined;
      await this.#concurrent;
    }
  }

  /** Resolves when all queued changes, and those that they cause, have ended. */
  async idle(): Promise<void> {
    let last: Promise<void>;
    do {
      last = this.#last;
      await last;
      // Lets the caller of a change queue the next one.
      await Promise.resolve();
      await Promise.resolve();
    } while (last !== this.#last);
  }

  #admit(): void {
    const merging = this.#merging;
    if (merging === undefined || this.#concurrent !== undefined) return;
    // Only the first waiter is considered. An ingestion that overtook a deletion of files would lose its own.
    const [waiter] = this.#waiters;
    if (waiter?.mayRunDuring?.(merging) !== true) return;
    this.#waiters.shift();
    this.#concurrent = waiter.run(merging).then(() => {
      this.#concurrent = undefined;
      this.#admit();
    });
  }

  async #run<T>(change: LevelChange<T>, merging: Compaction | undefined): Promise<T> {
    this.#holders++;
    try {
      this.#health.check();
      assert(this.#holders === (merging === undefined ? 1 : 2), 'only one change to the levels runs at a time');
      return await change(merging);
    } catch (error) {
      return this.#health.rethrowFromChange(error);
    } finally {
      this.#holders--;
    }
  }
}
