/** The handle that `open` returns, and the transactions and collections that are made from it. */

import { must } from '@tessera/base';
import {
  type AnyTable,
  type CallOptions,
  type Client,
  ClosedError,
  type Columns,
  InvalidArgumentError,
  type MigrateOptions,
  type Migration,
  type MigrationInfo,
  type MigrationRow,
  type Migrator,
  type PrimaryKey,
  type StepOptions,
  type Table,
  type TableDefinition,
  type TableInfo,
  type TableOf,
  type Transaction,
} from '@tessera/client';
import {
  adoptTablesInto,
  deleteRangeAfter,
  dropTablesIn,
  migrateIn,
  migrationsIn,
  strayCall,
  tablesIn,
  trackWrites,
} from '@tessera/client/extension';
import { definitionsPrefix } from '@tessera/codec';
import { holdProcess } from '@tessera/env/application';
import { type Key, type KeyPart, type KeyPartInput, partsOf } from '@tessera/kv-format';
import { type StopOptions, stopTimeoutOf, withinStopTimeout } from './consumer.ts';
import { type CollectionOptions, Entries } from './entries.ts';
import { holding } from './holding.ts';
import type { Entry } from './listing.ts';
import { type Lock, type TryLockOptions, tryLock } from './lock.ts';
import {
  COUNT,
  checkArgument,
  checkArity,
  checkCall,
  checkOptions,
  DURATION,
  FUNCTION,
  given,
  oneOf,
  type Rules,
  SCHEMA,
  SIGNAL,
} from './options.ts';
import { Queue, type QueueOptions } from './queue.ts';
import { type Attempt, type AutoScope, attemptOf, attempts, type Scope } from './scope.ts';
import { sweep } from './sweeper.ts';
import { traceTable } from './table-spans.ts';
import { type WaitLockOptions, waitForLock } from './wait-for-lock.ts';
import { KvWatch, type KvWatchOptions } from './watch.ts';

/** Options of {@link Database.transaction}. */
export interface TransactionOptions {
  /**
   * With 'serializable', the transaction also runs again if an entry, listing or query result that it read has changed
   * by the time it commits. Default: 'snapshot'.
   */
  readonly isolation?: 'snapshot' | 'serializable' | undefined;
  /** The maximum number of attempts, after which the last conflict is thrown. Default: 50. */
  readonly maxAttempts?: number | undefined;
  /** The timeout of each call in the transaction, and of its commit. Default: the database's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Aborts the transaction. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The table that `db.table` returns, as in `KvTable<typeof definition>`. `T` may also be the type of a table of the
 * client. Its `within` also accepts the transactions of this API.
 */
export type KvTable<T> = { within(tx: KvTransaction | Transaction): KvTable<T> } & (T extends {
  readonly primaryKey: unknown;
}
  ? TableOf<T>
  : T);

/** The result of the callback of {@link KvMigrator.updateEntries}. */
// biome-ignore lint/suspicious/noConfusingVoidType: a callback without a return statement has this type
export type EntryChange = { readonly value: unknown } | void;

/** The steps of a {@link KvMigration}. */
export interface KvMigrator extends Migrator<KvTransaction> {
  /**
   * Calls `change` for each entry that `list({ prefix })` would return, in batches that each commit once. It returns
   * `{ value }` to replace the value and keep the TTL, or nothing. With `tx` it can delete the entry, or write rows and
   * entries outside the prefix. It is called again if its batch is retried, so it must have no other side effects.
   */
  updateEntries(
    prefix: readonly KeyPartInput[],
    change: (entry: Entry<MigrationRow>, tx: KvTransaction) => EntryChange | Promise<EntryChange>,
    options: StepOptions,
  ): Promise<void>;
}

/** A migration for {@link Database.migrate}. */
export type KvMigration = Migration<KvTransaction, KvMigrator>;

const TRANSACTION: Rules<TransactionOptions> = {
  isolation: oneOf('snapshot', 'serializable'),
  maxAttempts: COUNT,
  timeoutMs: DURATION,
  signal: SIGNAL,
};
const COLLECTION: Rules<CollectionOptions> = { schema: SCHEMA, ttlMs: DURATION };

/**
 * The argument of a {@link Database.transaction} callback. Reads see one snapshot and the transaction's own writes.
 * Calls that overlap take effect in the order in which they were made.
 */
export class KvTransaction extends Entries {
  readonly [Symbol.toStringTag] = 'KvTransaction';
  readonly #attempt: Attempt;

  static {
    trackWrites(KvTransaction.prototype, ['tryLock'], (tx) => tx.#attempt.source);
  }

  /** @internal */
  constructor(attempt: Attempt) {
    super(attempt);
    this.#attempt = attempt;
    attempts.set(this, attempt);
  }

  /**
   * Calls `work`, whose calls on the database are then allowed in this transaction's callback. They are independent of the
   * transaction: they do not see its writes, are not validated or rolled back, and are repeated if the callback is retried.
   */
  outside<T>(work: () => T): T {
    checkArity('outside', arguments, 1);
    return this.#attempt.source.outside(work);
  }

  /** Acquires a lock if this transaction commits. Returns undefined if the lock is held. */
  async tryLock(name: Key, options: TryLockOptions = {}): Promise<Lock | undefined> {
    checkArity('tryLock', arguments, 2);
    return tryLock(this.#attempt, name, options);
  }
}

/** The entries under one key prefix, with one type. Its keys are relative to the prefix. */
export class Collection<Value = unknown, Input = Value> extends Entries<Value, Input> {
  readonly #scope: Scope;
  readonly #prefix: readonly KeyPart[];
  readonly #options: CollectionOptions<Input, Value>;

  /** @internal */
  constructor(scope: Scope, prefix: readonly KeyPart[], options: CollectionOptions<Input, Value>) {
    super(scope, prefix, options);
    this.#scope = scope;
    this.#prefix = prefix;
    this.#options = options;
  }

  /** Returns a view of this collection whose reads and writes are part of `tx`. */
  within(tx: KvTransaction): Collection<Value, Input> {
    checkArity('within', arguments, 1);
    return new Collection(attemptOf(tx, this.#scope.context), this.#prefix, this.#options);
  }

  /** Streams the committed changes of the collection's entries. */
  watch(options: KvWatchOptions = {}): KvWatch<Value> {
    checkArity('watch', arguments, 1);
    return new KvWatch(this.#scope.context, this.#prefix, options);
  }
}

/** @internal How long `close` and the exit of the process wait for the removal of expired data that is in progress. */
export const SWEEP_MS_MAX = 2000;

const scopes = new WeakMap<Database, AutoScope>();

/** Gives the adapters of this package access to snapshots. */
export function scopeOf(db: Database): AutoScope {
  return must(scopes.get(db), 'a database from open()');
}

/** Runs a batch of an adapter as one transaction, in call order with the other calls on its keys. */
export async function writeBatch<T>(
  db: Database,
  keys: readonly (readonly KeyPart[])[],
  work: (tx: KvTransaction) => Promise<T>,
): Promise<T> {
  const scope = scopeOf(db);
  const storedKeys = keys.map((key) => scope.context.layout.data.key(key));
  return await scope.write({ operation: 'transaction' }, (attempt) => work(new KvTransaction(attempt)), storedKeys);
}

/** An open database, returned by {@link open}. It is safe for concurrent use, so one per process is enough. */
export class Database extends Entries implements AsyncDisposable {
  readonly #scope: AutoScope;
  readonly #closing: AbortController;
  #closed: Promise<void> | undefined;
  #releaseProcess: (() => void) | undefined;

  readonly #tablePrefix: string;
  /** @internal */
  readonly isInMemory: boolean;

  static {
    trackWrites(Database.prototype, ['transaction'], (db) => db.#scope.affected);
  }

  /** @internal */
  constructor(scope: AutoScope, closing: AbortController, app: string | undefined, isInMemory = false) {
    super(scope);
    this.isInMemory = isInMemory;
    this.#tablePrefix = app === undefined ? '' : `${app}/`;
    this.#scope = scope;
    this.#closing = closing;
    scopes.set(this, scope);
  }

  /**
   * The underlying client, for lower-level calls. Its pending calls are not tracked, so once this
   * property has been read, the process stays alive until `close`.
   */
  get client(): Client {
    if (this.#releaseProcess === undefined && this.#closed === undefined) {
      void holdProcess(new Promise<void>((resolve) => (this.#releaseProcess = resolve)));
    }
    return this.#scope.context.client;
  }

  /** @internal Runs `work` with the client, and keeps the process alive only until it has finished. */
  withClient<T>(work: (client: Client) => Promise<T>): Promise<T> {
    return holdProcess(work(this.#scope.context.client));
  }

  /** Returns a new UUID of version 7. IDs sort by their time of creation, so they make good key parts. */
  newId(): string {
    checkArity('newId', arguments, 0);
    return this.#scope.context.services.newUuid();
  }

  /**
   * Runs `work` in a serializable transaction, and commits its writes atomically. If another transaction has
   * changed what it reads or writes, `work` runs again, so it must have no other side effects. If `work` throws,
   * nothing is written. While it runs, its calls on this handle must use `tx`, `within(tx)` or `tx.outside`.
   */
  async transaction<T>(work: (tx: KvTransaction) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    checkArity('transaction', arguments, 2);
    checkArgument('transaction', 'the first argument', work, FUNCTION);
    checkOptions('transaction', options, TRANSACTION);
    const run = (attempt: Attempt): Promise<T> => attempt.source.runCallback(() => work(new KvTransaction(attempt)));
    return await this.#scope.write({ operation: 'transaction' }, run, undefined, given(options));
  }

  /** Returns the entries under `prefix` as a typed collection. It stores nothing itself. */
  collection<Value = unknown, Input = Value>(
    prefix: Key,
    options: CollectionOptions<Input, Value> = {},
  ): Collection<Value, Input> {
    checkArity('collection', arguments, 2);
    checkOptions('collection', options, COLLECTION);
    const { data } = this.#scope.context.layout;
    // The round trip validates and copies the parts.
    return new Collection(this.#scope, data.parts(data.key(partsOf(prefix))), { ...options });
  }

  /** Streams the committed changes of entries, from this and every other process. */
  watch<T = unknown>(options: KvWatchOptions = {}): KvWatch<T> {
    checkArity('watch', arguments, 1);
    return new KvWatch(this.#scope.context, [], options);
  }

  /** Waits until the lock is free, and acquires it. Locks are not reentrant, and waiting handles are served in FIFO order. */
  async lock(name: Key, options: WaitLockOptions = {}): Promise<Lock> {
    checkArity('lock', arguments, 2);
    this.#scope.context.services.guard.check('lock');
    return holdProcess(waitForLock(this.#scope, name, options));
  }

  /** Acquires a lock, or returns undefined if it is held or a waiter is about to acquire it. */
  async tryLock(name: Key, options: TryLockOptions = {}): Promise<Lock | undefined> {
    checkArity('tryLock', arguments, 2);
    return tryLock(this.#scope, name, options);
  }

  /** Returns the queue with this name. A queue does not need to be created. */
  queue<Value = unknown, Input = Value>(name: string, options: QueueOptions<Input, Value> = {}): Queue<Value, Input> {
    checkArity('queue', arguments, 2);
    return new Queue(this.#scope, name, options);
  }

  /** Returns the sorted names of the queues that have jobs. */
  async queues(): Promise<string[]> {
    checkArity('queues', arguments, 0);
    return this.#scope.read({ operation: 'queues' }, async ({ source }) => {
      const names: string[] = [];
      for await (const name of this.#scope.context.layout.queues.names(source)) names.push(name);
      return names;
    });
  }

  /** Opens an existing table with its stored definition. */
  table(name: string, options?: CallOptions): Promise<KvTable<AnyTable>>;
  /** Opens a table, and creates it if it does not exist. */
  table<const C extends Columns, const P extends PrimaryKey<C>, O extends keyof C & string = never>(
    definition: TableDefinition<C, P, O>,
    options?: CallOptions,
  ): Promise<KvTable<Table<C, P, O>>>;
  async table(definition: object | string, options?: CallOptions): Promise<unknown> {
    checkCall('table', arguments, 1);
    const { context } = this.#scope;
    const table = holding(await holdProcess(context.client.table(this.#qualified(definition) as string, options)));
    if (context.tracer !== undefined)
      traceTable(
        table,
        context.tracer,
        typeof definition === 'string' ? definition : (definition as { name: string }).name,
      );
    // An index build is pending work, whether or not the application awaits it.
    if (table.indexBuild !== undefined) {
      holdProcess(table.indexBuild.done).catch((error: unknown) => context.closing.aborted || context.report(error));
    }
    const withinSource = table.within.bind(table);
    const within = (tx: KvTransaction | Transaction): AnyTable => {
      const view = withinSource(tx instanceof KvTransaction ? attemptOf(tx, context).source : tx);
      view.within = within;
      return view;
    };
    return Object.assign(table, { within });
  }

  /**
   * Applies the migrations that the database has not recorded yet, in the order of the list, and returns the names of
   * those that this call has completed. Each step applies exactly once, so every process may call it at startup. Each
   * `app` has its own record. Rejects with {@link MigrationError}.
   */
  async migrate(migrations: readonly KvMigration[], options?: MigrateOptions): Promise<string[]> {
    checkArity('migrate', arguments, 2);
    this.#scope.context.services.guard.check('migrate');
    const transact = <T>(work: (txn: Transaction, tx: KvTransaction) => Promise<T>): Promise<T> =>
      this.transaction((tx) => work(attemptOf(tx, this.#scope.context).source, tx));
    return await this.withClient(async (client) => {
      const walkEntries = (await import('./entry-migration.ts')).entryWalker(this.#scope.context);
      const scope = {
        prefix: this.#tablePrefix,
        namespace: this.#scope.context.layout.name,
        transact,
        walkEntries,
      };
      return await migrateIn(client, scope, migrations as readonly Migration<KvTransaction>[], options);
    });
  }

  /** Lists the migrations that have been applied or begun, in that order. */
  async migrations(): Promise<MigrationInfo[]> {
    checkArity('migrations', arguments, 0);
    return await this.withClient((client) => migrationsIn(client, this.#tablePrefix));
  }

  /** Adds the table namespace to a name. An invalid name is passed on, so that the client rejects it. */
  #qualified(definition: object | string): object | string {
    const name = typeof definition === 'string' ? definition : (definition as { name?: unknown } | null)?.name;
    if (this.#tablePrefix === '' || typeof name !== 'string' || name === '') return definition;
    return typeof definition === 'string'
      ? this.#tablePrefix + name
      : { ...definition, name: this.#tablePrefix + name };
  }

  /** Lists the tables with their stored definitions. With the option `app`, it lists only those of the application. */
  async tables(options?: CallOptions): Promise<TableInfo[]> {
    checkCall('tables', arguments, 0);
    return await this.withClient((client) => tablesIn(client, this.#tablePrefix, options));
  }

  /**
   * Moves tables that were created without `app` into this handle's app, together with the record of their migrations. Stop
   * the application's other processes first. It is atomic, and copies no rows. Calling it again has no effect. Returns the
   * names of the tables that it has left behind.
   */
  async adoptTables(names: readonly string[]): Promise<string[]> {
    checkArity('adoptTables', arguments, 1);
    this.#scope.context.services.guard.check('adoptTables');
    const { app } = this;
    if (app === undefined)
      throw new InvalidArgumentError('adoptTables: the database was opened without the option app');
    return await this.withClient((client) => adoptTablesInto(client, app, names));
  }

  /**
   * Deletes everything that this handle's `app` has stored: its entries, locks, queues, tables and record of migrations.
   * It is not atomic, so stop the application's other processes first, and call it again after a failure.
   */
  async deleteApp(): Promise<void> {
    checkArity('deleteApp', arguments, 0, 'it deletes the app of this handle');
    this.#scope.context.services.guard.check('deleteApp');
    const { name, range } = this.#scope.context.layout;
    if (this.app === undefined) {
      throw new InvalidArgumentError('deleteApp: the database was opened without the option app');
    }
    const dropTables = async (client: Client): Promise<void> => {
      await dropTablesIn(client, this.#tablePrefix);
      // These definitions are not listed, because they are malformed or have the ID of another namespace's table.
      await client.transaction(async (txn) => {
        for await (const { key } of txn.scan({ prefix: definitionsPrefix(name), keyOnly: true })) await txn.delete(key);
      });
    };
    await this.withClient((client) => deleteRangeAfter(client, range, () => dropTables(client)));
  }

  /** @internal The option `app` of this handle. */
  get app(): string | undefined {
    return this.#tablePrefix === '' ? undefined : this.#tablePrefix.slice(0, -1);
  }

  /** Deletes the expired entries and locks now, and returns their number. This also happens every five seconds. */
  removeExpired(): Promise<number> {
    checkArity('removeExpired', arguments, 0);
    if (this.#scope.affected !== undefined) return Promise.reject(strayCall('removeExpired'));
    return holdProcess(sweep(this.#scope));
  }

  /**
   * Stops the consumers, aborts the signals of jobs and locks, waits up to `timeoutMs` for running handlers, and closes
   * the database. Leases are renewed until then, and an interrupted job loses no attempt. Other pending calls reject.
   * Locks that are still held expire with their leases. A server that does not respond delays it by at most
   * `timeoutMs` and two seconds. Calling it again has no effect.
   */
  async close(options?: StopOptions): Promise<void> {
    this.#closed ??= holdProcess(this.#close(stopTimeoutOf('close', options)));
    await this.#closed;
  }

  async #close(timeoutMs: number): Promise<void> {
    const { client, services, clock, consumers, lockLines } = this.#scope.context;
    const stopped = Array.from(consumers, (consumer) => consumer.stop({ timeoutMs }));
    this.#closing.abort(new ClosedError());
    const finish = async (): Promise<void> => {
      await Promise.all([...stopped, lockLines.ended()]);
      await services.sweeper.finishAll(Math.min(timeoutMs, SWEEP_MS_MAX));
      await client.drain();
    };
    try {
      await withinStopTimeout(clock, timeoutMs, finish());
      await client.close();
    } finally {
      this.#releaseProcess?.();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
