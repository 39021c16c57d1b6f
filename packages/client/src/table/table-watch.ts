/** Watches the rows of a table, by decoding the changes of its row keys. */
import type { Change } from '../watch/change.ts';
import type { Watch, WatchOptions, WatchRange } from '../watch/watch.ts';
import type { LiveTable } from './live-table.ts';
import { TableChangedError } from './table-errors.ts';

/** Options of `table.watch()`. They have the same meaning as in `client.watch()`. */
export type TableWatchOptions = Omit<WatchOptions, keyof WatchRange | 'previous'>;

/**
 * The change of one row. All changes of a transaction have the same `commitTs`. A `gap` means that any rows may have
 * changed without being reported, for example by a restore, so read the table again.
 */
export type TableChange<R> =
  | { readonly kind: 'insert'; readonly old: undefined; readonly new: R; readonly commitTs: bigint }
  | { readonly kind: 'update'; readonly old: R; readonly new: R; readonly commitTs: bigint }
  | { readonly kind: 'delete'; readonly old: R; readonly new: undefined; readonly commitTs: bigint }
  | { readonly kind: 'gap'; readonly old: undefined; readonly new: undefined };

/** A stream of row changes, created by `table.watch()`. It supports one reader at a time. */
export class TableWatch<R> implements AsyncIterableIterator<TableChange<R>, undefined>, AsyncDisposable {
  /** Resolves with the timestamp after which changes are delivered. A query that starts later misses nothing. */
  readonly startTs: Promise<bigint>;
  readonly #watch: Watch<Change>;
  readonly #live: LiveTable;
  readonly #tableId: number;
  /** While a change is being decoded, the position before it. */
  #undelivered: { readonly token: string | undefined } | undefined;

  /** Use `table.watch`. */
  constructor(watch: Watch<Change>, live: LiveTable) {
    this.startTs = watch.startTs;
    this.#watch = watch;
    this.#live = live;
    this.#tableId = live.cachedLayout.id;
  }

  /** The position after the last change that was read. Pass it as `from` to resume in a later watch. */
  get token(): string | undefined {
    return (this.#undelivered ?? this.#watch).token;
  }

  /** Waits for the next change. Rejects with TableChangedError if the table was dropped. */
  async next(): Promise<IteratorResult<TableChange<R>, undefined>> {
    for (;;) {
      const { token } = this;
      const { done, value } = await this.#watch.next();
      if (done === true) return { done, value: undefined };
      this.#undelivered = { token };
      try {
        const change = await this.#decode(value);
        this.#undelivered = undefined;
        if (change !== undefined) return { done: false, value: change };
      } catch (error) {
        await this.close();
        throw error;
      }
    }
  }

  /** Returns undefined for the deletion of a row that did not exist. */
  async #decode(change: Change): Promise<TableChange<R> | undefined> {
    let layout = this.#live.cachedLayout;
    if (change.kind === 'gap' || (change.kind === 'put' && layout.lacksColumnsOf(change.value))) {
      layout = await this.#live.refresh();
    }
    if (layout.id !== this.#tableId) throw new TableChangedError(layout.name, ['it was dropped']);
    if (change.kind === 'gap') return { kind: 'gap', old: undefined, new: undefined };
    const { key, previous, commitTs } = change;
    const rowOf = (value: Uint8Array): R => layout.rowOf(layout.readRow(key, value)) as R;
    if (change.kind === 'delete') return previous && { kind: 'delete', old: rowOf(previous), new: undefined, commitTs };
    if (previous === undefined) return { kind: 'insert', old: undefined, new: rowOf(change.value), commitTs };
    return { kind: 'update', old: rowOf(previous), new: rowOf(change.value), commitTs };
  }

  /** Closes the watch. Leaving a `for await` loop calls this method. */
  async return(): Promise<IteratorResult<TableChange<R>, undefined>> {
    await this.close();
    return { done: true, value: undefined };
  }

  /** Closes the watch, and completes pending calls of `next` with `done`. This method is idempotent. */
  close(): Promise<void> {
    return this.#watch.close();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
