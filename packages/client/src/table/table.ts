/** A table: the methods that write rows, on top of those that query them. */
// biome-ignore-all lint/complexity/noArguments: detects surplus arguments without adding them to public signatures
import { equalBytes } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { InvalidArgumentError } from '../errors.ts';
import type { ReadView, Transaction } from '../txn/transaction.ts';
import type { TxnWorld } from '../txn/txn-world.ts';
import { forgetStored, openStored } from './catalog.ts';
import type { Columns, Key, NewRow, PrimaryKey, Row, TableDefinition } from './definition.ts';
import { buildIndexes, type IndexBuild } from './index-build.ts';
import { dropIndex } from './index-drop.ts';
import type { Layout, PlainRow, Values } from './layout.ts';
import { LiveTable } from './live-table.ts';
import { tableOf } from './migration.ts';
import { EVERYTHING, Query, rejectSurplus, type TableView } from './query.ts';
import { RowSource } from './row-source.ts';
import { duplicate, type RowChange, writeRows } from './row-writer.ts';
import { checkTable, type TableCheck, type TableCheckOptions } from './table-check.ts';
import type { TableClient } from './table-client.ts';
import { rangeOfPrefix } from './table-keys.ts';

const USE_WITHIN = 'use within(txn) for a transaction';
const USE_ARRAY = `pass several rows as one array, and ${USE_WITHIN}`;

export interface TableWorld {
  readonly client: TableClient;
  readonly txn: TxnWorld;
  readonly live: LiveTable;
}

/** The columns that an update changes. `undefined` leaves a column unchanged, and `null` clears it. */
export type Changes<C extends Columns> = { readonly [N in keyof C]?: Row<C>[N] | undefined };

/**
 * Each write is a transaction of its own, which is retried after a write conflict, and each query reads one snapshot.
 * Use {@link Table.within} to combine calls in one transaction. Arguments are copied before a method returns.
 */
export class Table<C extends Columns, P extends PrimaryKey<C>> extends Query<C> {
  readonly #world: TableWorld;
  readonly #txn: Transaction | undefined;
  /** The online index build that started when this table was opened, or undefined if all its indexes were complete. */
  readonly indexBuild: IndexBuild | undefined;

  /** Use `client.table`. */
  constructor(world: TableWorld, indexBuild?: IndexBuild, txn?: Transaction) {
    super({ view: () => openView(world, txn) }, EVERYTHING);
    this.#world = world;
    this.#txn = txn;
    this.indexBuild = indexBuild;
  }

  /**
   * The same table, read and written in `txn`. Calls may overlap, as in `Promise.all`: they take effect in the order
   * in which they were made. A call that fails has no effect.
   */
  within(txn: Transaction): Table<C, P> {
    return new Table(this.#world, this.indexBuild, txn);
  }

  /** The row with this primary key, or undefined if there is none. */
  async get(key: Key<C, P>): Promise<Row<C> | undefined> {
    const { client, live } = this.#world;
    const handle = this.#handleOf(key);
    const read = async (from: Pick<Transaction, 'get'> | undefined, layout: Layout): Promise<Row<C> | undefined> => {
      const rowKey = layout.rowKey(handle);
      const value = await (from ?? (await client.snapshot())).get(rowKey);
      return value && (layout.rowOf(layout.readRow(rowKey, value)) as Row<C>);
    };
    const txn = this.#txn;
    if (txn === undefined) return await read(undefined, await live.layout());
    // The queue is released as soon as the read has started, so that overlapping reads run concurrently.
    const { row } = await txn.enqueue(async () => ({ row: read(txn, await live.layout()) }));
    return await row;
  }

  /**
   * Inserts one row or a list of rows. Rejects with {@link DuplicateRowError}, and inserts none, if one of them
   * violates the primary key or a unique constraint.
   */
  async insert(rows: NewRow<C> | readonly NewRow<C>[]): Promise<void> {
    rejectSurplus('insert', arguments[1], USE_ARRAY);
    await this.#write(this.#changesOf(rows, true));
  }

  /**
   * Inserts one row or a list of rows, replacing those with the same primary keys. Columns that are not in this
   * table's definition, because a later version of the application added them, keep their values.
   */
  async upsert(rows: NewRow<C> | readonly NewRow<C>[]): Promise<void> {
    rejectSurplus('upsert', arguments[1], USE_ARRAY);
    await this.#write(this.#changesOf(rows, false));
  }

  /** Changes columns of one row. Returns false if there is no such row. The primary key cannot be changed. */
  async update(key: Key<C, P>, changes: Changes<C>): Promise<boolean> {
    rejectSurplus('update', arguments[2], USE_WITHIN);
    const handle = this.#handleOf(key);
    const assignments = this.#world.live.cachedLayout.parseChanges(changes as PlainRow);
    const after = (layout: Layout, before: Values | undefined): Values | undefined => {
      const row = before && layout.assign(before, assignments);
      if (row === undefined || equalBytes(layout.handleOf(row), handle)) return row;
      throw new InvalidArgumentError(
        `table ${layout.name}: an update cannot change the primary key; delete the row and insert a new one`,
      );
    };
    return (await this.#write([{ handle, after }]))[0] as boolean;
  }

  /** Deletes one row. Returns false if there is no such row. */
  async delete(key: Key<C, P>): Promise<boolean> {
    rejectSurplus('delete', arguments[1], USE_WITHIN);
    return (await this.#write([{ handle: this.#handleOf(key), after: () => undefined }]))[0] as boolean;
  }

  /**
   * Verifies that the committed rows and indexes agree, and repairs the indexes if `repair` is set. It reads the whole
   * table in transactions of its own, and is safe while other clients write.
   */
  check(options: TableCheckOptions = {}): Promise<TableCheck> {
    return checkTable(this.#world.client, this.#world.live.name, options);
  }

  /**
   * Drops a secondary index or a unique constraint, complete or not, while the table is in use. It takes about ten
   * seconds, and resumes if it is called again after an interruption. Returns false if there is no such index. Remove
   * the index from the definition first, or the next `client.table` builds it again.
   */
  dropIndex(name: string): Promise<boolean> {
    return dropIndex(this.#world.client, this.#world.live, name);
  }

  /** Deletes the table with its rows and indexes. It waits a few seconds, until no other client can write to it. */
  async drop(): Promise<void> {
    const { client, live } = this.#world;
    const { id } = await forgetStored(client, live.name);
    await live.awaitLeases();
    const { start, end } = rangeOfPrefix(tablePrefix(id));
    await client.deleteRange(start, end);
  }

  #handleOf(key: unknown): Uint8Array {
    return this.#world.live.cachedLayout.handleOfKey(Array.isArray(key) ? key : [key]);
  }

  #changesOf(rows: object | readonly object[], mustBeNew: boolean): RowChange[] {
    const { cachedLayout } = this.#world.live;
    return Array.from((Array.isArray(rows) ? rows : [rows]) as readonly PlainRow[], (row) => {
      const assignments = cachedLayout.parseRow(row);
      return {
        handle: cachedLayout.handleOf(cachedLayout.assign(undefined, assignments)),
        after: (layout, before) => {
          const values = layout.assign(before, assignments);
          if (mustBeNew && before !== undefined) throw duplicate(layout, layout.primary, values);
          return values;
        },
      };
    });
  }

  /** Returns whether each row existed before. */
  #write(changes: readonly RowChange[]): Promise<boolean[]> {
    const { client, live } = this.#world;
    const txn = this.#txn;
    if (txn === undefined) return client.transaction((own) => writeRows(own, live, changes));
    return txn.enqueue(() => writeRows(txn, live, changes));
  }
}

async function openView({ client, txn: world, live }: TableWorld, txn: Transaction | undefined): Promise<TableView> {
  const capture = async (): Promise<readonly [Layout, ReadView]> => {
    const layout = await live.layout();
    if (txn !== undefined) return [layout, txn.readView(rangeOfPrefix(layout.prefix))];
    return [layout, { snapshot: await client.snapshot(), writes: [], options: {} }];
  };
  const [layout, view] = await (txn === undefined ? capture() : txn.enqueue(capture));
  const indexes = await live.completeIndexes(layout, view.snapshot);
  return { layout, source: new RowSource(world, layout, indexes, view) };
}

/** See `client.table`. */
export async function openTable<C extends Columns, P extends PrimaryKey<C>>(
  client: TableClient,
  txn: TxnWorld,
  definition: TableDefinition<C, P>,
): Promise<Table<C, P>> {
  const wanted = tableOf(definition as unknown as TableDefinition);
  const namesOf = (parts: readonly { readonly name: string }[]): string[] => parts.map(({ name }) => name);
  const stored = await openStored(client, wanted);
  const live = new LiveTable(client, txn, stored, namesOf(wanted.columns));
  await live.refresh();
  return new Table({ client, txn, live }, buildIndexes(client, live, stored, namesOf(wanted.indexes)));
}
