/** A table: the methods that write rows and change the schema, on top of those that query them. */

import { isPlain, startsWith } from '@tessera/base';
import type { CallOptions, Latch, Transaction, TxnContext } from '@tessera/client-core';
import { Snapshot, trackWrites } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { CALL_RULES, checkArgument, checkArity, checkCall, LIST, NAME, show } from '@tessera/client-core/option-check';
import { changeTable, readStored, reportDefinitionRead, storedTables, tableHint } from './catalog/catalog.ts';
import { IdGenerator } from './catalog/generated.ts';
import { LiveTable } from './catalog/live-table.ts';
import type { TableClient } from './catalog/table-client.ts';
import { runWrite, type TableContext, timeOf } from './catalog/table-context.ts';
import {
  checkNotRewriting,
  dropColumn,
  dropTtl,
  makeNullable,
  mayReplaceDropped,
  renameColumn,
  renameIndex,
  setTtl,
} from './definition/alter-table.ts';
import type {
  AnyDefinition,
  ColumnName,
  Columns,
  Key,
  KeyPrefix,
  NewRow,
  OptionalName,
  PrimaryKey,
  Row,
  TableTtl,
} from './definition/definition.ts';
import { type Patch, plainFilter } from './definition/filter.ts';
import { type Assignments, type Layout, type PlainRow, sizeBytesOf } from './definition/layout.ts';
import type { StoredTable } from './definition/stored-table.ts';
import { tableOf, ttlOf } from './definition/table-definition.ts';
import { ConstraintError, TableChangedError } from './definition/table-errors.ts';
import { infoOf, type TableInfo } from './definition/table-info.ts';
import { rangeOfPrefix } from './definition/table-keys.ts';
import {
  limited,
  optionsOf,
  type Returned,
  type Returning,
  returnedNames,
  type TableWriteOptions,
  UPSERT_RULES,
  type UpsertOptions,
  WRITE_RULES,
} from './definition/table-options.ts';
import { Query } from './query/query.ts';
import { RowChanges } from './query/query-order.ts';
import { changedRows, changeOf } from './query/query-write.ts';
import { validateConstraints } from './schema/constraint-audit.ts';
import { dropTable } from './schema/destroy-table.ts';
import { beginBuild, buildIndexes, type IndexBuild } from './schema/index-build.ts';
import { dropIndex, warnOfRepeatedDrop } from './schema/index-drop.ts';
import { openStored } from './schema/open-stored.ts';
import { checkTable, type TableCheck, type TableCheckOptions } from './schema/table-check.ts';
import { TableWatch, type TableWatchOptions } from './table-watch.ts';
import { deleteExpired, startSweeper } from './write/expiry.ts';
import { NewRows } from './write/row-insert.ts';
import { readRowsAhead, writeRows } from './write/row-writer.ts';

/** A batch holds its old rows in memory, and is repeated if it conflicts with a writer. */
const DELETE_BATCH_ROWS = 128;
const NO_OPTIONS: CallOptions = {};
const USE_WITHIN = 'use within(txn) for a transaction';
const USE_ARRAY = `pass several rows as one array, and ${USE_WITHIN}`;
const USE_LIMITS = 'its options are signal and timeoutMs';
const WATCH_RULES = { prefix: true, from: true, order: true, maxBufferBytes: true, signal: CALL_RULES.signal } as const;
const USE_KEY = 'write a key of several columns as an array, and use filter() or getMany() for several rows';

type Reader = Transaction | Snapshot;

/** A table whose columns are not known at compile time, as `client.table(name)` returns it. */
export type AnyTable = Table<Columns, PrimaryKey<Columns>, string>;

/** The table that a definition opens, as in `TableOf<typeof definition>`. */
export type TableOf<D> = D extends { readonly columns: infer C extends Columns; readonly primaryKey: infer P }
  ? Table<C, Extract<P, PrimaryKey<C>>, OptionalName<D> & ColumnName<C>>
  : never;

/**
 * Each write is a transaction of its own, which is retried after a write conflict, and each query reads one snapshot.
 * Use {@link Table.within} to combine calls in one transaction. Arguments are copied before a method returns.
 */
export class Table<C extends Columns, P extends PrimaryKey<C>, O extends ColumnName<C> = never> extends Query<C> {
  readonly #context: TableContext;
  readonly #txn: Transaction | undefined;
  /** The online index build that started when this table was opened, or undefined if all its indexes were complete. */
  readonly indexBuild: IndexBuild | undefined;

  static {
    const writes = ['insert', 'upsert', 'patch', 'delete', 'deletePrefix'] as const;
    trackWrites(Table.prototype as AnyTable, writes, (own) => own.#txn ?? own.#context.txn.core.guard.current);
  }

  /** Use `client.table`. */
  constructor(context: TableContext, indexBuild?: IndexBuild, txn?: Transaction) {
    super({
      context,
      txn,
      conditions: [],
      order: [],
      limit: Number.POSITIVE_INFINITY,
      selected: undefined,
      relations: [],
    });
    this.#context = context;
    this.#txn = txn;
    this.indexBuild = indexBuild;
  }

  /**
   * The same table, read and written in `txn`. Calls may overlap, as in `Promise.all`: they take effect in the order
   * in which they were made. A call that fails has no effect.
   */
  within(txn: Transaction): Table<C, P, O> {
    if (typeof txn?.belongsTo !== 'function') {
      throw new InvalidArgumentError(`within: expected a transaction of the table's client, not ${show(txn)}`);
    }
    if (!txn.belongsTo(this.#context.txn)) {
      throw new InvalidArgumentError(
        "within: the transaction belongs to another client or handle; begin it on the table's own",
      );
    }
    return new Table(this.#context, this.indexBuild, txn);
  }

  // Reads by primary key

  /** The row with this primary key, or undefined if there is none. */
  async get(key: Key<C, P>, options?: CallOptions): Promise<Row<C> | undefined> {
    checkCall('get', arguments, 1, USE_KEY);
    const handle = this.#handleOf(key);
    // HOT: the common call avoids the closures and promises of the general path.
    // It takes its timestamp at once, so no later write can overtake it.
    const { live, txn: txnContext } = this.#context;
    if (this.#txn === undefined) this.#guard('get');
    const layout = options === undefined && this.#txn === undefined ? live.leasedLayout : undefined;
    const ts =
      layout === undefined || txnContext.core.order.hasWrites ? undefined : txnContext.tryTimestamp(NO_OPTIONS);
    if (layout !== undefined && ts !== undefined) {
      const snapshot = new Snapshot(txnContext, ts, undefined, undefined);
      const rowKey = layout.rowKey(handle);
      return this.#rowOf(snapshot, layout, rowKey, await snapshot.get(rowKey));
    }
    return await this.#read('get', [handle], options, async (from, layout, limits) => {
      const rowKey = layout.rowKey(handle);
      return this.#rowOf(from, layout, rowKey, await from.get(rowKey, limits));
    });
  }

  /** Reads rows in one batch. Returns them in the order of `keys`, with undefined for each that does not exist. */
  async getMany(keys: Iterable<Key<C, P>>, options?: CallOptions): Promise<(Row<C> | undefined)[]> {
    checkCall('getMany', arguments, 1);
    checkArgument('getMany', 'the keys', keys, LIST);
    const handles = Array.from(keys, (key) => this.#handleOf(key));
    return await this.#read('getMany', handles, options, async (from, layout, limits) => {
      const rowKeys = handles.map((handle) => layout.rowKey(handle));
      const values = await from.batchGet(rowKeys, limits);
      return rowKeys.map((rowKey, i) => this.#rowOf(from, layout, rowKey, values[i]));
    });
  }

  #read<T>(
    method: string,
    handles: readonly Uint8Array[],
    options: CallOptions | undefined,
    read: (from: Reader, layout: Layout, options: CallOptions) => Promise<T>,
  ): Promise<T> {
    const { client, live } = this.#context;
    const txn = this.#txn;
    return this.#call(method, optionsOf(method, options, CALL_RULES, USE_WITHIN), async (limits) => {
      if (txn === undefined) {
        this.#guard(method);
        // Later writes wait only until the read has its timestamp.
        const [layout, snapshot] = await this.#inOrder(
          () => handles,
          undefined,
          limits,
          async () =>
            [live.leasedLayout ?? (await live.layout(limits)), await client.snapshot(undefined, limits)] as const,
        );
        return await read(snapshot, layout, limits);
      }
      // The queue is released as soon as the read has started, so that overlapping reads run concurrently.
      const started = txn.enqueue(async () => ({ result: read(txn, await live.layout(limits), limits) }));
      return await txn.trackRead(started.then(({ result }) => result));
    });
  }

  /**
   * Runs a call after the earlier calls on the same rows. A transaction orders its calls itself. `change` has the values
   * that a write assigns, and is undefined for a read.
   */
  #inOrder<T>(
    handles: () => readonly Uint8Array[],
    change: RowChanges | undefined,
    { signal }: CallOptions,
    work: (call?: Latch) => Promise<T>,
  ): Promise<T> {
    if (this.#txn !== undefined) return work();
    const { live, txn } = this.#context;
    const keys = (): Uint8Array[] => handles().map((handle) => live.cachedLayout.rowKey(handle));
    return txn.core.order.run(change === undefined ? 'read' : 'write', keys, work, { signal }, change);
  }

  /** Reserves the memory of copied values, and of the rows that are encoded from them. Throws OverloadedError. */
  #reserve(valueBytes: number): Disposable | undefined {
    if (this.#txn === undefined) return this.#context.txn.core.reserveArguments(2 * valueBytes);
    this.#txn.reserve(2 * valueBytes);
    return undefined;
  }

  #rowOf(from: Reader, layout: Layout, key: Uint8Array, value: Uint8Array | undefined): Row<C> | undefined {
    if (value === undefined) return undefined;
    const values = layout.readRow(key, value);
    if (layout.ttl !== undefined) {
      const context = this.#context;
      const nowMs = from instanceof Snapshot ? context.txn.core.clock.calendarMs(from.ts) : timeOf(context, from);
      if (layout.isExpired(values, nowMs)) return undefined;
    }
    return layout.rowOf(values) as Row<C>;
  }

  // Writes

  /**
   * Inserts one row or a list of rows. Rejects with {@link DuplicateRowError}, and inserts none, if one of them
   * violates the primary key or a unique constraint. With `returning`, it returns them with their generated values.
   */
  insert<const R extends Exclude<Returning<C>, false>>(
    rows: readonly NewRow<C, O>[],
    options: TableWriteOptions<R> & { readonly returning: R },
  ): Promise<Returned<C, R>[]>;
  insert<const R extends Exclude<Returning<C>, false>>(
    row: NewRow<C, O>,
    options: TableWriteOptions<R> & { readonly returning: R },
  ): Promise<Returned<C, R>>;
  insert(rows: NewRow<C, O> | readonly NewRow<C, O>[], options?: TableWriteOptions): Promise<void>;
  async insert(rows: object, options?: TableWriteOptions<unknown>): Promise<unknown> {
    checkCall('insert', arguments, 1, USE_ARRAY);
    return this.#put('insert', rows, options);
  }

  /**
   * Inserts one row or a list of rows, replacing those with the same primary keys. With `onConflict`, it updates those
   * with the same values in that unique index, and keeps their omitted columns; see {@link UpsertOptions.omitted}.
   * Columns that are not in this table's definition,
   * because a later version of the application added them, keep their values.
   */
  upsert<const R extends Exclude<Returning<C>, false>>(
    rows: readonly NewRow<C, O>[],
    options: UpsertOptions<R> & { readonly returning: R },
  ): Promise<Returned<C, R>[]>;
  upsert<const R extends Exclude<Returning<C>, false>>(
    row: NewRow<C, O>,
    options: UpsertOptions<R> & { readonly returning: R },
  ): Promise<Returned<C, R>>;
  upsert(rows: NewRow<C, O> | readonly NewRow<C, O>[], options?: UpsertOptions): Promise<void>;
  async upsert(rows: object, options?: UpsertOptions<unknown>): Promise<unknown> {
    checkCall('upsert', arguments, 1, USE_ARRAY);
    return this.#put('upsert', rows, options);
  }

  async #put(
    method: 'insert' | 'upsert',
    given: object,
    unchecked: UpsertOptions<unknown> | undefined,
  ): Promise<unknown> {
    const context = this.#context;
    const options: UpsertOptions<unknown> =
      method === 'insert'
        ? optionsOf<TableWriteOptions<unknown>>(method, unchecked, WRITE_RULES, USE_ARRAY)
        : optionsOf(method, unchecked, UPSERT_RULES, USE_ARRAY);
    const names = returnedNames(context.live.cachedLayout, options.returning);
    const isList = Array.isArray(given);
    const rows = new NewRows(context, isList ? given : [given as PlainRow], method === 'insert', options);
    if (this.#txn === undefined) this.#guard(method);
    using _ = this.#reserve(rows.sizeBytes);
    const result = await this.#call(method, options, (limits) =>
      this.#inOrder(
        () => rows.knownHandles(),
        new RowChanges('insert', rows.assignments),
        limits,
        (call) => rows.write(this.#txn, limits, call),
      ),
    );
    if (names === false) return undefined;
    return isList ? changedRows(result, names) : changedRows(result, names)[0];
  }

  /**
   * Changes columns of one row. Only `op.increment` adds to a number, so values may come from a request. The primary key
   * cannot be changed. Returns whether the row exists, or with `returning` the changed row or undefined.
   */
  async patch<const R extends Returning<C> = false>(
    key: Key<C, P>,
    changes: Patch<C>,
    options?: TableWriteOptions<R>,
  ): Promise<R extends false ? boolean : Returned<C, R> | undefined> {
    checkCall('patch', arguments, 2);
    const assignments = this.#context.live.cachedLayout.parseChanges(changes as PlainRow);
    return (await this.#change('patch', key, assignments, options)) as never;
  }

  /** Deletes one row. Returns whether it existed, or with `returning` the deleted row or undefined. */
  async delete<const R extends Returning<C> = false>(
    key: Key<C, P>,
    options?: TableWriteOptions<R>,
  ): Promise<R extends false ? boolean : Returned<C, R> | undefined> {
    checkCall('delete', arguments, 1, USE_KEY);
    return (await this.#change('delete', key, undefined, options)) as never;
  }

  /**
   * Deletes the rows whose primary key begins with these values, such as those of one tenant, and returns their number.
   * Outside a transaction it commits in batches, so there may be any number of rows. Later writes of such
   * rows wait for it. Call it again after a failure.
   */
  async deletePrefix(prefix: KeyPrefix<C, P>, options?: CallOptions): Promise<number> {
    checkCall('deletePrefix', arguments, 1, 'pass the values as one array');
    const context = this.#context;
    const { primary } = context.live.cachedLayout;
    const values: readonly unknown[] = prefix;
    const range = rangeOfPrefix(context.live.cachedLayout.rowKeyPrefix(values));
    if (values.length === 0) throw new InvalidArgumentError('deletePrefix: the empty prefix would delete every row');
    const checked = optionsOf('deletePrefix', options, CALL_RULES, USE_WITHIN);
    const names = primary.map(({ name }) => name);
    const condition = Object.fromEntries(values.map((value, i) => [names[i], { '=': value }]));
    const filter = plainFilter(condition);
    const selectedIn = (txn: Transaction) => (new Table(context, undefined, txn) as unknown as AnyTable).filter(filter);
    if (this.#txn !== undefined) return await selectedIn(this.#txn).delete(checked);
    this.#guard('deletePrefix');
    const isInPrefix = (key: Uint8Array): boolean => startsWith(key, range.start);
    const handleOf = (row: PlainRow): Uint8Array => this.#handleOf(names.map((name) => row[name]));
    const explain = (error: unknown): never => {
      if (!(error instanceof ConstraintError) || error.table !== context.live.name) throw error;
      if (!isInPrefix(context.live.cachedLayout.rowKey(handleOf(error.key)))) throw error;
      const reason =
        `${error.message.replace(/^.*? is violated: /s, '')}. Both rows are to be deleted, but deletePrefix commits ` +
        'in batches; call it in a transaction, as within(txn).deletePrefix(), to delete them together';
      throw new ConstraintError(error.table, error.constraint, error.kind, error.key, reason);
    };
    let deleted = 0;
    const deleteAll = async (reader: Transaction, call: Latch, limits: CallOptions): Promise<void> => {
      for await (const rows of selectedIn(reader)
        .select(...names)
        .pages(limits)) {
        while (rows.length > 0) {
          if (deleted > 0) call.noteBlocked();
          const changes = rows
            .splice(0, context.txn.core.batchSize(DELETE_BATCH_ROWS))
            .map((row) => changeOf(handleOf(row), undefined));
          const { outcomes, cascaded = [] } = await runWrite(context, undefined, limits, call, (txn) =>
            writeRows(txn, context.live, changes, timeOf(context, txn), limits),
          ).catch(explain);
          deleted += outcomes.filter(({ before }) => before !== undefined).length;
          deleted += cascaded.filter(isInPrefix).length;
        }
      }
    };
    await this.#call('deletePrefix', checked, (limits) => {
      // A query outside a transaction would wait for this call's own latch.
      const options = { ...limits, isolation: 'snapshot', maxAttempts: 1 } as const;
      const run = (call: Latch) =>
        context.client.transaction((txn) => deleteAll(txn, call, limits), { ...options, call });
      return context.txn.core.order.runBatches(range, run, { signal: limits.signal });
    });
    return deleted;
  }

  async #change(
    method: string,
    key: unknown,
    assignments: Assignments | undefined,
    unchecked: TableWriteOptions<unknown> | undefined,
  ): Promise<unknown> {
    const context = this.#context;
    const options = optionsOf(method, unchecked, WRITE_RULES, USE_WITHIN);
    const names = returnedNames(context.live.cachedLayout, options.returning);
    const handle = this.#handleOf(key);
    const changes = [changeOf(handle, assignments)];
    if (this.#txn === undefined) this.#guard(method);
    using _ = assignments && this.#reserve(sizeBytesOf(assignments));
    const result = await this.#call(method, options, (limits) =>
      this.#inOrder(
        () => [handle],
        new RowChanges('update', assignments === undefined ? [] : [assignments]),
        limits,
        (call) =>
          runWrite(
            context,
            this.#txn,
            limits,
            call,
            (txn) => writeRows(txn, context.live, changes, timeOf(context, txn), limits),
            (txn) => ({
              writes: () => [context.live.cachedLayout.rowKey(handle)],
              readAhead: (read) =>
                readRowsAhead(txn, context.live.cachedLayout, changes, timeOf(context, txn), limits, read),
            }),
          ),
      ),
    );
    return names === false ? result.outcomes[0]?.before !== undefined : changedRows(result, names)[0];
  }

  /**
   * Deletes the expired rows now, in transactions of its own, and returns their number. A client that has opened the
   * table with its `ttl` also does this in the background.
   */
  async deleteExpired(options?: CallOptions): Promise<number> {
    checkCall('deleteExpired', arguments, 0);
    this.#guard('deleteExpired');
    const checked = optionsOf('deleteExpired', options, CALL_RULES, USE_LIMITS);
    return await this.#call('deleteExpired', checked, (limits) => deleteExpired(this.#context, limits));
  }

  /**
   * Streams the committed changes of rows in commit order, each with the old and the new row. An expired row is
   * reported when it is deleted or replaced.
   */
  watch(options?: TableWatchOptions<KeyPrefix<C, P>>): TableWatch<Row<C>> {
    checkCall('watch', arguments, 0);
    const { client, live } = this.#context;
    const checked = optionsOf('watch', options, WATCH_RULES, `its options are ${Object.keys(WATCH_RULES).join(', ')}`);
    const { prefix: values = [] } = checked;
    const prefix = live.cachedLayout.rowKeyPrefix(values);
    return new TableWatch(client.watch({ ...checked, prefix, previous: true }), live);
  }

  // Schema changes and maintenance

  /** Returns the stored definition and the state of each index. */
  async describe(options?: CallOptions): Promise<TableInfo> {
    checkCall('describe', arguments, 0);
    const { live } = this.#context;
    await this.#call('describe', optionsOf('describe', options, CALL_RULES, USE_LIMITS), (limits) =>
      live.refresh(limits),
    );
    reportDefinitionRead(live.cachedTable.name);
    return infoOf(live.cachedTable);
  }

  /**
   * Verifies that the committed rows satisfy the constraints and agree with the indexes, and repairs the indexes if `repair` is set. It reads the whole
   * table in transactions of its own, and is safe while other clients write.
   */
  async check(options: TableCheckOptions = {}): Promise<TableCheck> {
    checkCall('check', arguments, 0);
    this.#guard('check');
    return checkTable(this.#context, options);
  }

  /** Renames a column. Definitions with the former name keep working. Returns false if it was already renamed. */
  async renameColumn(from: string, to: string): Promise<boolean> {
    checkArity('renameColumn', arguments, 2);
    checkArgument('renameColumn', 'from', from, NAME);
    checkArgument('renameColumn', 'to', to, NAME);
    return this.#alter((table) => renameColumn(table, from, to));
  }

  /** Renames an index. Definitions with the former name keep working. Returns false if it was already renamed. */
  async renameIndex(from: string, to: string): Promise<boolean> {
    checkArity('renameIndex', arguments, 2);
    checkArgument('renameIndex', 'from', from, NAME);
    checkArgument('renameIndex', 'to', to, NAME);
    return this.#alter((table) => renameIndex(table, from, to));
  }

  /** Allows null in a column, after which definitions may omit it. Returns false if it was already nullable. */
  async makeNullable(column: string): Promise<boolean> {
    checkArity('makeNullable', arguments, 1);
    checkArgument('makeNullable', 'column', column, NAME);
    return this.#alter((table) => makeNullable(table, column));
  }

  /**
   * Drops a column, whose values can never be read again. Clients whose definition still has the column then fail with
   * {@link TableChangedError}. Returns false if there is no such column. It also returns false, with a warning, if
   * the column has taken the name of a dropped one, so that repeating the call destroys nothing. Only a migration can
   * drop such a column.
   */
  async dropColumn(name: string): Promise<boolean> {
    checkArity('dropColumn', arguments, 1);
    checkArgument('dropColumn', 'name', name, NAME);
    return this.#alter((table) => {
      if (!mayReplaceDropped(table, name)) return dropColumn(table, name);
      warnOfRepeatedDrop(table.name, 'column', name);
      return table;
    });
  }

  /**
   * Replaces the TTL, also by one that makes rows expire earlier, which a definition never does. Returns false if the
   * table has this TTL already.
   */
  async setTtl(ttl: TableTtl): Promise<boolean> {
    checkArity('setTtl', arguments, 1);
    const checked = ttlOf(ttl);
    const isChanged = await this.#alter((table) => setTtl(table, checked));
    await startSweeper(this.#context);
    return isChanged;
  }

  /** Stops rows from expiring. Expired rows that were not deleted yet reappear. Returns false if there is no TTL. */
  async dropTtl(): Promise<boolean> {
    checkArity('dropTtl', arguments, 0);
    return this.#alter(dropTtl);
  }

  async #alter(change: (table: StoredTable) => StoredTable): Promise<boolean> {
    const { client, live } = this.#context;
    this.#guard('a schema change');
    let isChanged = false;
    await changeTable(client, await live.refresh(), (before) => {
      const after = change(before);
      isChanged = after !== before;
      if (isChanged) checkNotRewriting(before);
      return after;
    });
    // A handle that has dropped one of its own columns fails on its next use, but the migration has succeeded.
    await live.refresh().catch((error: unknown) => {
      if (!(error instanceof TableChangedError)) throw error;
    });
    return isChanged;
  }

  /**
   * Drops a secondary index or a unique constraint, complete or not, while the table is in use. It takes about ten
   * seconds if other clients may have the table open, and resumes if it is called again after an interruption. Returns false if there is no such index. Remove
   * the index from the definition first, or the next `client.table` builds it again.
   */
  async dropIndex(name: string): Promise<boolean> {
    checkArity('dropIndex', arguments, 1);
    checkArgument('dropIndex', 'name', name, NAME);
    this.#guard('dropIndex');
    return dropIndex(this.#context.client, this.#context.live, name);
  }

  /** Deletes the table with its rows and indexes. It waits until no other client can write to it, for up to five seconds. */
  async drop(): Promise<void> {
    // A test hook passes its context, but a name or a row means that the caller wants to delete less than the table.
    if (typeof arguments[0] !== 'object' || isPlain(arguments[0]) || Array.isArray(arguments[0]))
      checkArity('drop', arguments, 0, 'it deletes the whole table; see dropColumn, dropIndex and delete');
    const { client, txn, live } = this.#context;
    this.#guard('drop');
    await dropTable(client, txn, live.name);
  }

  /** Throws InvalidArgumentError if the callback of a transaction has made the call. */
  #guard(method: string): void {
    this.#context.txn.core.guard.check(method, this.#context.live.name);
  }

  #handleOf(key: unknown): Uint8Array {
    return this.#context.live.cachedLayout.handleOfKey(Array.isArray(key) ? key : [key]);
  }

  #call<T>(method: string, options: CallOptions, call: (options: CallOptions) => Promise<T>): Promise<T> {
    return limited(this.#context.txn.env.clock, method, options, call);
  }
}

/** See `client.table`. */
export async function openTable(
  client: TableClient,
  txn: TxnContext,
  definition: AnyDefinition | string,
  options: CallOptions | undefined,
): Promise<AnyTable> {
  const checked = optionsOf('table', options, CALL_RULES, 'put it into the definition');
  return await limited(txn.env.clock, 'table', checked, async (limits) => {
    const ids = new IdGenerator(client, txn.env);
    if (typeof definition === 'string') {
      const stored = await readStored(await client.snapshot(undefined, limits), definition, limits);
      if (stored === undefined) {
        reportDefinitionRead(definition);
        const hint = await tableHint(client, definition, limits);
        throw new InvalidArgumentError(`table "${definition}" does not exist; pass a definition to create it${hint}`);
      }
      return new Table({ client, txn, ids, live: new LiveTable(client, txn, stored) });
    }
    const { table: stored, wanted } = await openStored(client, tableOf(definition), limits);
    await validateConstraints(client, txn, stored, wanted.constraints?.map(({ name }) => name) ?? [], limits);
    const live = new LiveTable(client, txn, stored, {
      table: wanted,
      defaults: definition.defaults,
      schema: definition.schema,
    });
    await live.refresh(limits);
    const context = { client, txn, ids, live };
    if (stored.ttl !== undefined) await startSweeper(context);
    const names = wanted.indexes.map(({ name }) => name);
    return new Table(context, buildIndexes(context, await beginBuild(context, stored, names), names));
  });
}

/** Drops all tables whose names have this prefix, whichever of them reference each other. */
export async function dropTables(client: TableClient, txn: TxnContext, prefix: string): Promise<void> {
  const tables = await storedTables(client, {}, prefix);
  await Promise.all(tables.map(({ name }) => dropTable(client, txn, name, true)));
}

/** See `client.tables`. */
export async function listTables(
  client: TableClient,
  txn: TxnContext,
  options: CallOptions | undefined,
  prefix = '',
): Promise<TableInfo[]> {
  const checked = optionsOf('tables', options, CALL_RULES, USE_LIMITS);
  const tables = await limited(txn.env.clock, 'tables', checked, (limits) => storedTables(client, limits, prefix));
  return tables.flatMap((table) => {
    try {
      return infoOf(table);
    } catch (error) {
      // What the user of one namespace has stored must not fail the list of all tables.
      if (prefix !== '' || !table.name.includes('/')) throw error;
      return [];
    }
  });
}
