/**
 * Lets changes to the levels run one at a time, in the order of their calls. The merge of a compaction can take
 * minutes, so its holder lends the lock meanwhile, to the following changes that do not conflict with it:
 *
 *   compaction A   pick |--------- merge ---------| install
 *   compaction B          pick |-- merge --| install
 *   ingestion                    install
 *   file deletion                          (waits for all merges)   install
 */
import { assert } from '@tessera/base';
import type { Health } from '../common/health.ts';
import type { Compaction } from './compaction-picker.ts';

/** `merging` are the compactions whose merges are running. Their edits are not installed while the change has the lock. */
export type LevelChange<T> = (merging: readonly Compaction[]) => Promise<T>;

type Condition = (merging: readonly Compaction[]) => boolean;

export class LevelLock {
  readonly #health: Health;
  readonly #waiters: { readonly mayRunDuring: Condition | undefined; resolve(): void }[] = [];
  /** The holders whose merges have ended. They precede all waiters. */
  readonly #returning: (() => void)[] = [];
  /** The changes that have not ended yet. */
  readonly #pending = new Set<Promise<unknown>>();
  #isHeld = false;
  #merging: readonly Compaction[] = [];

  constructor(health: Health) {
    this.#health = health;
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  get merging(): readonly Compaction[] {
    return this.#merging;
  }

  /** Without `mayRunDuring`, the change waits until no merge is running. */
  hold<T>(change: LevelChange<T>, mayRunDuring?: Condition): Promise<T> {
    const ended: Promise<T> = this.#run(change, mayRunDuring).finally(() => this.#pending.delete(ended));
    this.#pending.add(ended);
    return ended;
  }

  /** Runs the merge of the holder's compaction without the lock, and takes the lock again afterwards. */
  async share<T>(compaction: Compaction, merge: () => Promise<T>): Promise<T> {
    assert(this.#isHeld, 'the holder of the lock shares it');
    this.#merging = [...this.#merging, compaction];
    this.#release();
    try {
      return await merge();
    } finally {
      await new Promise<void>((resolve) => {
        this.#returning.push(resolve);
        this.#admit();
      });
      this.#merging = this.#merging.filter((other) => other !== compaction);
    }
  }

  /** Resolves when the changes that were queued so far have ended. It delays no later change. */
  async passed(): Promise<void> {
    await Promise.allSettled(this.#pending);
  }

  /** Resolves when all queued changes, and those that they cause, have ended. */
  async idle(): Promise<void> {
    do {
      await this.passed();
      // Lets the caller of a change queue the next one.
      await Promise.resolve();
    } while (this.#pending.size > 0);
  }

  #release(): void {
    this.#isHeld = false;
    this.#admit();
  }

  #admit(): void {
    if (this.#isHeld) return;
    const next = this.#returning.shift() ?? this.#nextWaiter();
    this.#isHeld = next !== undefined;
    next?.();
  }

  /** Only the first waiter is considered. An ingestion that overtook a deletion of files would lose its own. */
  #nextWaiter(): (() => void) | undefined {
    const mayRun = this.#merging.length === 0 || this.#waiters[0]?.mayRunDuring?.(this.#merging) === true;
    return mayRun ? this.#waiters.shift()?.resolve : undefined;
  }

  async #run<T>(change: LevelChange<T>, mayRunDuring: Condition | undefined): Promise<T> {
    await new Promise<void>((resolve) => {
      this.#waiters.push({ mayRunDuring, resolve });
      this.#admit();
    });
    try {
      this.#health.check();
      return await change(this.#merging);
    } catch (error) {
      return this.#health.rethrowFromChange(error);
    } finally {
      this.#release();
    }
  }
}
