/** Watches the rows of a table, by decoding the changes of its row keys. */
import type { Change, Watch, WatchOptions, WatchRange } from '@tessera/client-core';
import type { LiveTable } from './catalog/live-table.ts';
import type { PlainRow } from './definition/layout.ts';
import { TableChangedError } from './definition/table-errors.ts';

/** Options of `table.watch()`. All but `prefix` have the same meaning as in `client.watch()`. */
export type TableWatchOptions<Prefix = never> = Omit<WatchOptions, keyof WatchRange | 'previous'> & {
  /** Reports only the rows whose primary key begins with these values, such as `[tenant]`. Default: all rows. */
  readonly prefix?: Prefix;
};

/**
 * The change of one row. All changes of a transaction have the same `commitTs`. A `gap` means that any rows may have
 * changed without being reported, for example by a restore, so read the table again.
 *
 * As in a watch of entries, `key` lists the parts of the primary key, `value` is the new row and `previous` the old one.
 * `new` and `old` are other names of the same objects.
 */
export type TableChange<R> =
  | RowChange<'insert', undefined, R>
  | RowChange<'update', R, R>
  | RowChange<'delete', R, undefined>
  | {
      readonly kind: 'gap';
      readonly value?: undefined;
      readonly previous?: undefined;
      readonly old: undefined;
      readonly new: undefined;
    };

/** A {@link TableChange} that is not a gap. */
export interface RowChange<K, Before, After> {
  readonly kind: K;
  readonly key: unknown[];
  readonly value: After;
  readonly previous: Before;
  readonly new: After;
  readonly old: Before;
  readonly commitTs: bigint;
}

/** A stream of row changes, created by `table.watch()`. It supports one reader at a time. */
export class TableWatch<R> implements AsyncIterableIterator<TableChange<R>, undefined>, AsyncDisposable {
  /** Resolves with the timestamp after which changes are delivered. A query that starts later misses nothing. */
  readonly startTs: Promise<bigint>;
  /** Resolves when the watch has started. Every later commit is reported, so read the current state after this. */
  readonly ready: Promise<void>;
  readonly #watch: Watch<Change>;
  readonly #live: LiveTable;
  readonly #tableId: number;
  /** While a change is being decoded, the position before it. */
  #undelivered: { readonly token: string | undefined } | undefined;

  /** Use `table.watch`. */
  constructor(watch: Watch<Change>, live: LiveTable) {
    this.startTs = watch.startTs;
    this.ready = watch.ready;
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
    // A migration that is rewriting the table may have replaced a column without adding another.
    let layout = this.#live.cachedTable.rewrite === undefined ? this.#live.cachedLayout : await this.#live.layout();
    if (change.kind === 'gap' || (change.kind === 'put' && layout.lacksColumnsOf(change.value))) {
      layout = await this.#live.refresh();
    }
    if (layout.id !== this.#tableId) throw new TableChangedError(layout.name, ['it was dropped']);
    if (change.kind === 'gap') return { kind: 'gap', old: undefined, new: undefined };
    const { key, previous, commitTs } = change;
    const rowOf = (value: Uint8Array): PlainRow => layout.rowOf(layout.readRow(key, value));
    const before = previous && rowOf(previous);
    const after = change.kind === 'put' ? rowOf(change.value) : undefined;
    const row = after ?? before;
    if (row === undefined) return undefined;
    const kind = after === undefined ? 'delete' : before === undefined ? 'insert' : 'update';
    const parts = layout.primary.map(({ name }) => row[name]);
    return { kind, key: parts, value: after, previous: before, new: after, old: before, commitTs } as TableChange<R>;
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
