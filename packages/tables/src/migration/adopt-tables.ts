/**
 * Moves tables, with the record of their migrations, into an application's namespace. Rows, indexes and sequences belong to
 * the ID of a table, so only the catalog and the record change. They do so in one transaction.
 *
 * The record is copied, because applications that have shared it each need it, and so does a release that is rolled back.
 */
import type { TxnContext } from '@tessera/client-core';
import { isPermissionDenied } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { checkArgument, NAME, rule } from '@tessera/client-core/option-check';
import { LOG_TABLE, readStored, storedTables, tableHint } from '../catalog/catalog.ts';
import { renameLinks } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { historyOf } from '../schema/open-stored.ts';
import { renameTable } from '../schema/rename-table.ts';
import { hasRun, MigrationLog } from './migration-log.ts';
import type { MigrationRecord, RecordedIdentity } from './migration-record.ts';
import { namespaceOfRecord } from './old-migration-records.ts';

const prefixOf = (name: string): string => name.slice(0, name.indexOf('/') + 1);
const TABLES = rule(
  (names) =>
    Array.isArray(names) &&
    names.every(
      (name) => NAME(name) === undefined && !name.endsWith(LOG_TABLE) && prefixOf(name) === prefixOf(names[0]),
    ),
  `an array of the names of tables from one namespace, without ${LOG_TABLE}`,
);

/** See `db.adoptTables`. */
export async function adoptTables(
  client: TableClient,
  context: TxnContext,
  app: string,
  names: readonly string[],
): Promise<string[]> {
  checkArgument('adoptTables', 'the argument', names, TABLES);
  const [from, to] = [prefixOf(names[0] ?? ''), `${app}/`];
  if (from === to) throw new InvalidArgumentError(`adoptTables: the tables belong to the app "${app}" already`);
  const hasRecord = (await readStored(await client.snapshot(), from + LOG_TABLE)) !== undefined;
  const [source, target] = hasRecord
    ? [await MigrationLog.open(client, context, from), await MigrationLog.open(client, context, to)]
    : [];
  await client.transaction(async (txn) => {
    await renameLinks(txn, new Map(names.map((name) => [name, to + name.slice(from.length)])));
    for (const name of new Set(names)) {
      const [table, moved] = [await readStored(txn, name), to + name.slice(from.length)];
      if (table !== undefined)
        await renameTable(txn, table, moved, async () => (await historyOf(txn, moved))?.isEmpty === false);
      else if ((await readStored(txn, moved)) === undefined)
        throw new InvalidArgumentError(`adoptTables: table "${name}" does not exist${await tableHint(client, name)}`);
    }
    if (source === undefined || target === undefined || (await target.records(txn)).some(hasRun)) return;
    const records = await source.records(txn);
    await target.replace(
      txn,
      records.map((record) => movedRecord(record, from, app, names)),
    );
    // The empty namespace records the move.
    const own = records.filter((record) => namespaceOfRecord(record) === app || record.finishedAt === null);
    await source.replace(
      txn,
      own.map((record) => ({ ...record, namespace: '' })),
    );
  });
  const left = await storedTables(client, {}, from);
  return left.map(({ name }) => name).filter((name) => prefixOf(name) === from && name !== from + LOG_TABLE);
}

function movedRecord(record: MigrationRecord, from: string, app: string, names: readonly string[]): MigrationRecord {
  const { name, steps, progress } = record;
  if (progress !== null && progress.table !== '' && !names.includes(progress.table)) {
    throw new InvalidArgumentError(
      `adoptTables: migration "${name}" has stopped in ${progress.step}; add ${progress.table} to the tables, or finish ` +
        'the migration with the release that began it',
    );
  }
  // The id of this step is a hash that includes the table's stored name.
  const loosened = <T extends RecordedIdentity>(identity: T, step = ''): T =>
    step.startsWith('createTable(') ? { ...identity, isNameOnly: true } : identity;
  const table = progress?.table ? `${app}/${progress.table.slice(from.length)}` : '';
  return {
    ...record,
    namespace: app,
    identities: record.identities.map((identity, i) => loosened(identity, steps[i])),
    progress: progress && { ...loosened(progress, progress.step), table },
  };
}

/** An application whose record is still outside its namespace would run its migrations on its entries a second time. */
export async function checkAdopted(client: TableClient, context: TxnContext, app: string): Promise<void> {
  const records = await MigrationLog.list(client, context, '').catch((error: unknown) => {
    if (isPermissionDenied(error)) return [];
    throw error;
  });
  const earlier = records.find((record) => hasRun(record) && namespaceOfRecord(record) === app);
  if (earlier === undefined) return;
  throw new InvalidArgumentError(
    `migrate: "${app}" has run migration "${earlier.name}" without the option app; call db.adoptTables() once with ` +
      'the names of its tables, which also brings the record of its migrations',
  );
}
