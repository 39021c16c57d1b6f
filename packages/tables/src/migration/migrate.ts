/**
 * Named migrations: the choice of those that are pending, and the lock of their runner.
 *
 * Runners queue on a pessimistic lock, so that only one normally calls `up`. The lock expires if its holder is killed
 * or paused. Correctness does not depend on it, but on the record (`migration-log.ts`).
 */
import { fromUtf8 } from '@tessera/base';
import type { Transaction, TxnContext } from '@tessera/client-core';
import { isInCallbackOf, runCallback } from '@tessera/client-core';
import { DeadlineExceededError, InvalidArgumentError, UndeterminedError } from '@tessera/client-core/errors';
import {
  CALL_RULES,
  checkArgument,
  checkOptions,
  FLAG,
  FUNCTION,
  NAME,
  rule,
  warnOnce,
} from '@tessera/client-core/option-check';
import { LockWaitTimeoutError, TransactionError } from '@tessera/client-core/txn-errors';
import { storedTables } from '../catalog/catalog.ts';
import { LOCKING, type TableClient } from '../catalog/table-client.ts';
import { MigrationError } from '../definition/table-errors.ts';
import { NO_WRITER, writerKey } from '../definition/table-keys.ts';
import { checkAdopted } from './adopt-tables.ts';
import { hasRun, infoOfRecord, MigrationLog, Superseded } from './migration-log.ts';
import type { MigrationRecord } from './migration-record.ts';
import { type MigrationContext, MigrationRun, type MigrationScope } from './migration-run.ts';
import { migratorOf } from './migration-steps.ts';
import type { MigrateOptions, Migration, MigrationInfo } from './migration-types.ts';

export { adoptTables } from './adopt-tables.ts';

/** A waiting runner begins a new transaction this often, because the wait may be longer than any timeout. */
const LOCK_WAIT_MS = 1000;
/** A request times out if the process was paused, or the database was unavailable. The record makes a retry safe. */
const TIMEOUTS_MAX = 3;
/** The `up` of a baseline whose migrations the database has applied. */
const NOTHING = (): void => {};
const MIGRATIONS = rule(Array.isArray, "an array such as [{ name: '001-priority', async up(m) { ... } }]");
const NAMES = rule(
  (value) => Array.isArray(value) && value.length > 0 && value.every((name) => NAME(name) === undefined),
  "an array of names, such as ['001-users', '002-orders']",
);
/** The transactions in which this process holds a runner's lock. */
const heldLocks = new Set<Transaction>();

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
  const recorded = await MigrationLog.list(client, txn, scope.prefix);
  if (pendingOf(migrations, recorded).length === 0) return [];
  if (scope.prefix !== '' && !recorded.some(hasRun)) await checkAdopted(client, txn, scope.prefix.slice(0, -1));
  const log = await MigrationLog.open(client, txn, scope.prefix);
  const key = await log.lockKey();
  const applied: string[] = [];
  const { schemaLeases } = txn.core;
  let timeouts = 0;
  const runPending = async (lock: Transaction): Promise<void> => {
    // Nothing is written under the lock, so it does not matter whether it is still held at the end.
    await using _ = lock;
    await lock.lockKeys([key], { lockWaitMs: LOCK_WAIT_MS, ...(options.signal && { signal: options.signal }) });
    const records = await log.records();
    const pending = pendingOf(migrations, records);
    if (pending.length === 0) return;
    schemaLeases.migrationToken = txn.core.newUuid();
    heldLocks.add(lock);
    try {
      for (const migration of pending) {
        const isBaseline = migration.up === NOTHING || migration.replaces !== undefined;
        const record = await log.begin(migration.name, isBaseline, scope.namespace);
        if (record.finishedAt !== null) continue;
        const following = new Set(
          migrations.slice(migrations.findIndex(({ name }) => name === record.name) + 1).flatMap(namesOf),
        );
        const later = records.filter((one) => following.has(one.name) && hasRun(one));
        const run = new MigrationRun(context, log, migration, record, later);
        try {
          await runCallback(lock, () => run.run(() => migration.up(migratorOf(run, scope))));
        } finally {
          if (run.hasAdvanced) timeouts = 0;
        }
        applied.push(migration.name);
        if (later[0] !== undefined && migration.up !== NOTHING && migration.outOfOrder !== true) {
          warnOnce(
            `migration "${migration.name}" has run after "${later[0].name}", which follows it in the list. Their steps ` +
              'touch different data. To silence this warning, add outOfOrder: true to the migration',
          );
        }
      }
    } finally {
      heldLocks.delete(lock);
      schemaLeases.migrationToken = undefined;
      // A marker that remains costs its table's readers their lease until the next write.
      await releaseTables(client, scope.prefix).catch(() => {});
    }
  };
  for (;;) {
    try {
      await runPending(await client.begin(LOCKING));
      return applied;
    } catch (error) {
      if (error instanceof LockWaitTimeoutError && isWaitingForCaller(error)) {
        throw new InvalidArgumentError('migrate was called during a migration; put all migrations into one list');
      }
      const cause = error instanceof MigrationError ? error.cause : error;
      const hasLostLock = error instanceof Superseded || (error instanceof TransactionError && error.retryable);
      const isTimeout = cause instanceof DeadlineExceededError || cause instanceof UndeterminedError;
      if (!(hasLostLock || error instanceof LockWaitTimeoutError || (isTimeout && ++timeouts < TIMEOUTS_MAX)))
        throw error;
    }
  }
}

/** Whether the lock belongs to the run whose `up` has made this call, through any client, and may be waiting for it. */
function isWaitingForCaller({ lockTs }: LockWaitTimeoutError): boolean {
  return [...heldLocks].some((lock) => lock.startTs === lockTs && isInCallbackOf(lock));
}

/** Deletes the markers of the tables that this or a killed run has written to. See `first-writer.ts`. */
async function releaseTables(client: TableClient, prefix: string): Promise<void> {
  const keys = (await storedTables(client, {}, prefix)).map(({ id }) => writerKey(id));
  await client.transaction(async (txn) => {
    for (const [i, marker] of (await txn.batchGet(keys)).entries()) {
      if (marker !== undefined && fromUtf8(marker) !== NO_WRITER) await txn.delete(keys[i] as Uint8Array);
    }
  });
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
    for (const [member, check] of [
      ['replaces', NAMES],
      ['outOfOrder', FLAG],
    ] as const) {
      if (migration[member] !== undefined) {
        checkArgument('migrate', `the member "${member}" of migration "${name}"`, migration[member], check);
      }
    }
    for (const one of namesOf(migration)) {
      if (names.has(one)) throw new InvalidArgumentError(`migrate: two migrations have the name "${one}"`);
      names.add(one);
    }
    if ('down' in migration) {
      throw new InvalidArgumentError(
        `migrate: migration "${name}" has a down(), which would never run; undo a change in a new migration`,
      );
    }
  }
  return migrations;
}

function namesOf({ name, replaces = [] }: Pick<Migration, 'name' | 'replaces'>): string[] {
  return [name, ...replaces];
}

/**
 * A baseline runs in a database that has none of its migrations, and is only recorded in one that has all.
 * One that is applied is checked too, because its `replaces` may have grown.
 */
function baselineOf<Tx>(migration: Migration<Tx>, records: readonly MigrationRecord[]): Migration<Tx> {
  const { name, replaces = [] } = migration;
  if (!isApplied(name, records) && !records.some((one) => replaces.includes(one.name) && hasRun(one))) return migration;
  const missing = replaces.find((one) => !isApplied(one, records));
  if (missing === undefined) return { name, up: NOTHING };
  throw new MigrationError(
    name,
    `the database has run only some of the migrations that it replaces, and lacks "${missing}"; first run a release ` +
      `that has "${missing}" as a migration. If "${missing}" is an earlier baseline, remove it from replaces`,
  );
}

function isApplied(name: string, records: readonly MigrationRecord[]): boolean {
  return records.some((one) => one.name === name && one.finishedAt !== null);
}

/**
 * An earlier release of the application lacks the latest migrations, and has nothing to run. One that also has a
 * pending migration has renamed an applied one, or comes from another branch, and would apply it to the wrong schema.
 */
function pendingOf<Tx>(migrations: readonly Migration<Tx>[], records: readonly MigrationRecord[]): Migration<Tx>[] {
  const pending = migrations.map((one) => baselineOf(one, records)).filter(({ name }) => !isApplied(name, records));
  const known = new Set(migrations.flatMap(namesOf));
  const unknown = records.find((one) => hasRun(one) && !known.has(one.name) && !(one.isBaseline && one.finishedAt));
  if (unknown === undefined) return pending;
  const first = pending.find(({ up }) => up !== NOTHING);
  if (first === undefined) return [];
  throw new MigrationError(
    first.name,
    `the database has run migration "${unknown.name}", which is not in the list; keep every migration in the list ` +
      "under its original name, or name it in a baseline's replaces",
  );
}
