/**
 * Reads a watch in batches, together with its resolved timestamp. Changes are in order for each key, and may be ahead of
 * the resolved timestamp. A gap precedes every resolved timestamp that is later than its cause.
 */
import { assert } from '@tessera/base';
import type { Change } from './change.ts';
import type { Watcher } from './watcher.ts';

export class ChangeReader {
  readonly #watcher: Promise<Watcher>;
  readonly #fromTs: bigint;
  #open: Watcher | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(watcher: Promise<Watcher>, fromTs: bigint) {
    this.#watcher = watcher;
    this.#fromTs = fromTs;
    watcher.then(
      (open) => (this.#open = open),
      (error: unknown) => (this.#failure = { error }),
    );
  }

  /** Resolves when {@link take} has something new to return or to throw. */
  async wait(): Promise<void> {
    await (await this.#watcher).queue.changed();
  }

  /** Returns the changes that have arrived. Every change up to `resolvedTs` has been returned by now. */
  take(): { readonly changes: readonly Change[]; readonly resolvedTs: bigint } {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#open === undefined) return { changes: [], resolvedTs: this.#fromTs };
    const { queue } = this.#open;
    const changes = queue.takeAll() as Change[];
    assert(queue.place.key === undefined, 'a watch in key order has no position within a timestamp');
    return { changes, resolvedTs: queue.place.ts };
  }

  close(): void {
    this.#watcher.then(
      (watcher) => watcher.close(),
      () => {},
    );
  }
}
