/**
 * Named migrations: the choice of those that are pending, and their steps.
 *
 * Runners queue on a pessimistic lock, so that only one normally calls `up`. The lock expires if its holder is killed
 * or paused. Correctness does not depend on it, but on the record (`migration-log.ts`).
 */
import { types } from 'node:util';
import { copyArgument } from '../common/copy-argument.ts';
import { DeadlineExceededError, InvalidArgumentError, UndeterminedError } from '../common/errors.ts';
import {
  ANY,
  CALL_RULES,
  checkArgument,
  checkArity,
  checkOptions,
  FLAG,
  FUNCTION,
  NAME,
  rule,
} from '../common/option-check.ts';
import type { Transaction } from '../txn/transaction.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import { LockWaitTimeoutError, TransactionError } from '../txn/txn-errors.ts';
import { dropColumn, dropTtl, makeNullable, renameColumn, renameIndex, setTtl } from './alter-table.ts';
import { Column } from './column.ts';
import type { AnyDefinition } from './definition.ts';
import { withDroppedIndex } from './index-drop.ts';
import { infoOfRecord, MigrationLog, type MigrationRecord, type Transact } from './migration-log.ts';
import { type MigrationContext, MigrationRun, type Step } from './migration-run.ts';
import type { BackfillOptions, MigrateOptions, Migration, MigrationInfo, Migrator } from './migration-types.ts';
import { type Target, withColumn } from './rewrite-states.ts';
import { findNamed, type StoredTable } from './stored-table.ts';
import { LOCKING, type TableClient } from './table-client.ts';
import { tableOf, ttlOf } from './table-definition.ts';
import { MigrationError } from './table-errors.ts';

/** A waiting runner begins a new transaction this often, because the wait may be longer than any timeout. */
const LOCK_WAIT_MS = 1000;
/** A request times out if the process was paused, or the database was unavailable. The record makes a retry safe. */
const TIMEOUTS_MAX = 3;
const MIGRATIONS = rule(Array.isArray, "an array such as [{ name: '001-priority', async up(m) { ... } }]");
const BACKFILL_RULES = { default: ANY, backfill: FUNCTION } as const;

/** What differs between the client and the key-value API. */
export interface MigrationScope<Tx> {
  /** Precedes the names of all tables. */
  readonly prefix: string;
  readonly transact: Transact<Tx>;
}

/** See `client.migrate`. */
export async function migrate<Tx>(
  client: TableClient,
  txn: TxnContext,
  scope: MigrationScope<Tx>,
  given: readonly Migration<Tx>[],
  options: MigrateOptions = {},
): Promise<string[]> {
  const migrations = checked(given);
  checkOptions('migrate', options, { signal: CALL_RULES.signal });
  const context: MigrationContext<Tx> = { client, txn, ...scope, signal: options.signal };
  if (pendingOf(migrations, await MigrationLog.list(client, txn, scope.prefix)).length === 0) return [];
  const log = await MigrationLog.open(client, txn, scope.prefix);
  const key = await log.lockKey();
  const applied: string[] = [];
  const runPending = async (lock: Transaction): Promise<void> => {
    // Nothing is written under the lock, so it does not matter whether it is still held at the end.
    await using _ = lock;
    await lock.lockKeys([key], { lockWaitMs: LOCK_WAIT_MS, ...(options.signal && { signal: options.signal }) });
    for (const migration of pendingOf(migrations, await log.records())) {
      const record = await log.begin(migration.name);
      if (record.finishedAt !== null) continue;
      const run = new MigrationRun(context, log, record);
      if (await run.run(() => migration.up(migratorOf(run, scope.prefix)))) applied.push(migration.name);
    }
  };
  for (let timeouts = 0; ; ) {
    try {
      await runPending(await client.begin(LOCKING));
      return applied;
    } catch (error) {
      const cause = error instanceof MigrationError ? error.cause : error;
      const isQueued = error instanceof LockWaitTimeoutError || (error instanceof TransactionError && error.retryable);
      const isTimeout = cause instanceof DeadlineExceededError || cause instanceof UndeterminedError;
      if (!isQueued && !(isTimeout && ++timeouts < TIMEOUTS_MAX)) throw error;
    }
  }
}

/** See `client.migrations`. */
export async function listMigrations(client: TableClient, txn: TxnContext, prefix: string): Promise<MigrationInfo[]> {
  return (await MigrationLog.list(client, txn, prefix)).map(infoOfRecord);
}

function checked<Tx>(given: readonly Migration<Tx>[]): Migration<Tx>[] {
  checkArgument('migrate', 'the migrations', given, MIGRATIONS);
  const migrations = [...given];
  const names = new Set<string>();
  for (const [i, migration] of migrations.entries()) {
    checkArgument('migrate', `the name of migration ${i + 1}`, migration?.name, NAME);
    const { name, up } = migration;
    checkArgument('migrate', `the member "up" of migration "${name}"`, up, FUNCTION);
    if (names.has(name)) throw new InvalidArgumentError(`migrate: two migrations have the name "${name}"`);
    if ('down' in migration) {
      throw new InvalidArgumentError(
        `migrate: migration "${name}" has a down(), which would never run; undo a change in a new migration`,
      );
    }
    names.add(name);
  }
  return migrations;
}

/**
 * An earlier release of the application lacks the latest migrations, and has nothing to run. One that also has a
 * pending migration has renamed an applied one, or comes from another branch, and would apply it to the wrong schema.
 */
function pendingOf<Tx>(migrations: readonly Migration<Tx>[], records: readonly MigrationRecord[]): Migration<Tx>[] {
  const pending = migrations.filter(({ name }) => !records.some((one) => one.name === name && one.finishedAt !== null));
  const unknown = records.find(
    ({ name, finishedAt, steps, progress }) =>
      (finishedAt !== null || steps.length > 0 || progress !== null) && !migrations.some((one) => one.name === name),
  );
  if (pending[0] === undefined || unknown === undefined) return pending;
  throw new MigrationError(
    pending[0].name,
    `the database has run migration "${unknown.name}", which is not in the list; keep every migration in the list ` +
      'under its original name',
  );
}

function migratorOf<Tx>(run: MigrationRun<Tx>, prefix: string): Migrator<Tx> {
  /** `names` are the leading arguments, which identify the step in the record. `more` is the number of the others. */
  const add = (
    method: string,
    args: IArguments,
    names: Readonly<Record<string, string>>,
    more: number,
    define: (name: string, table: string) => Step<Tx>,
  ): Promise<void> =>
    run.add(() => {
      checkArity(method, args, Object.keys(names).length + more);
      for (const [name, value] of Object.entries(names)) checkArgument(method, name, value, NAME);
      return define(`${method}(${Object.values(names).join(', ')})`, prefix + names['table']);
    });
  const alter =
    (change: (table: StoredTable) => StoredTable) =>
    (name: string, table: string): Step<Tx> => ({ kind: 'alter', name, table, change });
  const fill = (name: string, table: string, target: Target, options: BackfillOptions): Step<Tx> => {
    const { backfill, default: fallback } = options;
    const compute = backfill === undefined ? () => fallback : (row: object) => backfill(row);
    return { kind: 'rewrite', name, table, tracks: 'writes', plan: { target, compute } };
  };
  return {
    createTable(definition) {
      return add('createTable', arguments, { 'the name of the definition': definition?.name }, 0, (name) => {
        const wanted = tableOf({ ...(definition as unknown as AnyDefinition), name: prefix + definition.name });
        return { kind: 'create table', name, table: wanted };
      });
    },
    addColumn(table, column, type, given = {}) {
      return add('addColumn', arguments, { table, column, type }, 1, (name, qualified) => {
        const options = backfillOptions('addColumn', given);
        const { isNullable } = new Column(0, column, type, 0);
        if (options.backfill !== undefined || options.default !== undefined) {
          return fill(name, qualified, { kind: 'add', name: column, type, default: options.default }, options);
        }
        if (isNullable) return alter((stored) => withColumn(stored, column, type))(name, qualified);
        throw new InvalidArgumentError(
          `addColumn: column ${column} is required, so existing rows need a value; pass { default } or { backfill }`,
        );
      });
    },
    makeRequired(table, column, given = {}) {
      return add('makeRequired', arguments, { table, column }, 1, (name, qualified) => {
        const options = backfillOptions('makeRequired', given);
        const target: Target = { kind: 'require', name: column, default: options.default };
        if (options.backfill !== undefined || options.default !== undefined)
          return fill(name, qualified, target, options);
        const backfill = (): never => {
          throw new InvalidArgumentError(`column ${column} is null; pass { default } or { backfill }`);
        };
        return fill(name, qualified, target, { backfill });
      });
    },
    changeColumn(table, column, type, convert) {
      return add('changeColumn', arguments, { table, column, type }, 1, (name, qualified) => {
        if (convert !== undefined) checkArgument('changeColumn', 'convert', convert, FUNCTION);
        const { isNullable } = new Column(0, column, type, 0);
        const compute = async (row: object, value: unknown): Promise<unknown> => {
          if (value === null && isNullable) return null;
          const converted = convert === undefined ? cast(value, type) : await convert(value, row);
          if (converted !== undefined) return converted;
          throw new InvalidArgumentError('convert returned undefined; return the new value, or null to erase it');
        };
        const target: Target = { kind: 'change', name: column, type };
        return { kind: 'rewrite', name, table: qualified, tracks: 'writes', plan: { target, compute } };
      });
    },
    updateRows(table, change, options = {}) {
      return add('updateRows', arguments, { table }, 2, (name, qualified) => {
        checkArgument('updateRows', 'the second argument', change, FUNCTION);
        checkOptions('updateRows', options, { revisit: FLAG });
        const tracks = options.revisit === true ? 'writes' : 'inserts';
        return {
          kind: 'rewrite',
          name,
          table: qualified,
          tracks,
          plan: { target: undefined, compute: (row) => change(row) },
        };
      });
    },
    renameColumn(table, from, to) {
      return add(
        'renameColumn',
        arguments,
        { table, from, to },
        0,
        alter((stored) => renameColumn(stored, from, to)),
      );
    },
    renameIndex(table, from, to) {
      return add(
        'renameIndex',
        arguments,
        { table, from, to },
        0,
        alter((stored) => renameIndex(stored, from, to)),
      );
    },
    makeNullable(table, column) {
      return add(
        'makeNullable',
        arguments,
        { table, column },
        0,
        alter((stored) => makeNullable(stored, column)),
      );
    },
    dropColumn(table, column) {
      // A new database lacks the nullable columns that only earlier definitions have added.
      return add(
        'dropColumn',
        arguments,
        { table, column },
        0,
        alter((stored) => dropColumn(stored, column)),
      );
    },
    dropIndex(table, index) {
      return add('dropIndex', arguments, { table, index }, 0, (name, qualified) => {
        const change = (stored: StoredTable): StoredTable => {
          const found = findNamed(stored.indexes, index);
          return found === undefined ? stored : withDroppedIndex(stored, found.name);
        };
        return { kind: 'drop index', name, table: qualified, change };
      });
    },
    setTtl(table, ttl) {
      return add('setTtl', arguments, { table }, 1, (name, qualified) => {
        const wanted = ttlOf(ttl);
        return alter((stored) => setTtl(stored, wanted))(name, qualified);
      });
    },
    dropTtl(table) {
      return add('dropTtl', arguments, { table }, 0, alter(dropTtl));
    },
    transaction(work) {
      return add('transaction', arguments, {}, 1, (name) => {
        checkArgument('transaction', 'the first argument', work, FUNCTION);
        return { kind: 'transaction', name, work };
      });
    },
  };
}

function backfillOptions(method: string, options: BackfillOptions): BackfillOptions {
  checkOptions(method, options, BACKFILL_RULES);
  if (typeof options.default !== 'function') return copyArgument(options) as BackfillOptions;
  throw new InvalidArgumentError(`${method}: default is stored, so it must be a value; pass a function as backfill`);
}

/** Converts a value without loss where only its JavaScript type differs. The column then validates the result. */
function cast(value: unknown, type: string): unknown {
  if (type.startsWith('text')) {
    if (types.isDate(value)) return value.toISOString();
    return ['number', 'bigint', 'boolean'].includes(typeof value) ? String(value) : value;
  }
  if (typeof value !== 'number' && typeof value !== 'bigint' && typeof value !== 'string') return value;
  const digits = String(value).replace(/^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$/, '$1$2');
  if (/^-?0\d/.test(digits) && /^(decimal|bigint|int|real)/.test(type)) {
    throw new InvalidArgumentError(
      `${type} would lose the leading zero of "${digits}"; pass a function that converts it`,
    );
  }
  if (type.startsWith('decimal')) return digits;
  if (type.startsWith('bigint')) return /^-?\d+$/.test(digits) ? BigInt(digits) : value;
  return /^(int|real)/.test(type) && String(Number(digits)) === digits ? Number(digits) : value;
}
