/**
 * The catalog stores the definition of each table as JSON, by name, in the key range of a table of its own. Table ids
 * start far above those that TiDB allocates.
 *
 * Every program loads this module at its start, so it must not import the codecs of rows.
 */
import { concatBytes, fromUtf8, nameHint, SINCE, utf8 } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { observeReads, reportRange } from '../../common/read-observer.ts';
import type { StoreRange } from '../../routing/fan-out.ts';
import type { CallOptions } from '../../routing/router.ts';
import type { Snapshot } from '../../txn/snapshot.ts';
import type { Transaction } from '../../txn/transaction.ts';
import type { IndexState, StoredIndex, StoredTable } from '../definition/stored-table.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { NO_WRITER, rangeOfPrefix, rowPrefix, writerKey } from '../definition/table-keys.ts';
import type { TableClient } from './table-client.ts';

const CATALOG_ID = 2 ** 40;
const LAST_ID = concatBytes(rowPrefix(CATALOG_ID), utf8('#'));

/** The keys of the catalog and of all tables. */
export const TABLE_KEYS: StoreRange = { start: tablePrefix(CATALOG_ID), end: tablePrefix(2 * CATALOG_ID) };
/** The key of a definition is this prefix, followed by the name of the table. */
export const DEFINITION_PREFIX: Uint8Array = keyOf('');
/** The name of the table that records migrations, after the prefix of a table namespace. */
export const LOG_TABLE = 'tessera_migrations';
export type { StoredTable };

function keyOf(name: string): Uint8Array {
  return concatBytes(rowPrefix(CATALOG_ID), utf8(`/${name}`));
}

/** Notifies a migration that its code has inspected a definition. Reads of single catalog keys only renew leases. */
export function reportDefinitionRead(name: string): void {
  reportRange(keyOf(name), keyOf(`${name}\0`));
}

/** Stores a new table under the next ID. */
export async function createStored(txn: Transaction, wanted: StoredTable): Promise<StoredTable> {
  const table = { ...wanted, id: await allocateTableIds(txn, 1) };
  await writeStored(txn, table);
  await txn.put(writerKey(table.id), NO_WRITER);
  return table;
}

/**
 * Releases before `SINCE.migrations` neither track their writes during a rewrite nor fill a column that a migration has
 * made required. They reject a table whose primary key names an unknown column, and their error shows this name.
 */
const OLD_CLIENT_FENCE = `(a migration of this table needs Tessera ${SINCE.migrations} or later: upgrade this client)`;

export function writeStored(txn: Transaction, table: StoredTable): Promise<void> {
  const isFenced =
    table.rewrite !== undefined || table.columns.some((one) => one.wasNullable ?? one.default !== undefined);
  const primaryKey = isFenced ? [...table.primaryKey, OLD_CLIENT_FENCE] : table.primaryKey;
  return txn.put(keyOf(table.name), JSON.stringify({ ...table, primaryKey }));
}

export function decodeStored(value: Uint8Array): StoredTable {
  const table = JSON.parse(fromUtf8(value)) as StoredTable;
  return { ...table, primaryKey: table.primaryKey.filter((name) => name !== OLD_CLIENT_FENCE) };
}

/** Reserves `count` consecutive table IDs, and returns the first. */
export async function allocateTableIds(txn: Transaction, count: number): Promise<number> {
  const stored = await txn.get(LAST_ID);
  const last = stored === undefined ? CATALOG_ID : Number(fromUtf8(stored));
  await txn.put(LAST_ID, String(last + count));
  return last + 1;
}

/** Whether a table has ever been created, even if it was dropped later. */
export async function hasCatalog(snapshot: Snapshot): Promise<boolean> {
  return (await snapshot.get(LAST_ID)) !== undefined;
}

/** Removes and stores definitions as they are, for a restore. */
export async function replaceStored(
  txn: Transaction,
  removed: readonly string[],
  tables: readonly StoredTable[],
): Promise<void> {
  for (const name of removed) await txn.delete(keyOf(name));
  for (const table of tables) await writeStored(txn, table);
}

export async function readStored(
  from: Pick<Snapshot | Transaction, 'get'>,
  name: string,
  options: CallOptions = {},
): Promise<StoredTable | undefined> {
  const stored = await from.get(keyOf(name), options);
  return stored && decodeStored(stored);
}

/**
 * Returns the end of an error message about a missing table, with the tables of its namespace. It is empty if the
 * catalog cannot be read, as for a user who may not list the tables.
 */
export async function tableHint(client: TableClient, name: string, options: CallOptions = {}): Promise<string> {
  // A migration that catches the error must not count as having read all definitions.
  const tables = await observeReads(undefined, () => storedTables(client, options)).catch(() => undefined);
  if (tables === undefined) return '';
  const namespace = name.slice(0, name.indexOf('/') + 1);
  const names = tables
    .filter((table) => table.name.startsWith(namespace) && !table.name.endsWith(LOG_TABLE))
    .map((table) => table.name.slice(namespace.length));
  return `; ${nameHint(name.slice(namespace.length), names, 'tables')}`;
}

/** The definitions of all tables, ordered by name. */
export async function storedTables(client: TableClient, options: CallOptions): Promise<StoredTable[]> {
  const snapshot = await client.snapshot(undefined, options);
  const tables: StoredTable[] = [];
  for await (const { value } of snapshot.scan({ ...options, ...rangeOfPrefix(keyOf('')) })) {
    tables.push(decodeStored(value));
  }
  return tables;
}

/** Removes the definition and returns it. The rows remain, but no client can find them. */
export function forgetStored(client: TableClient, name: string): Promise<StoredTable> {
  return client.transaction(async (txn) => {
    const table = await readExisting(txn, name);
    await txn.delete(keyOf(name));
    return table;
  });
}

/** Rejects with TableChangedError if the table was dropped, or if `id` is given and the table was created again. */
export async function readExisting(
  from: Pick<Snapshot | Transaction, 'get'>,
  name: string,
  id?: number,
): Promise<StoredTable> {
  const table = await readStored(from, name);
  if (table !== undefined && (id === undefined || table.id === id)) return table;
  throw new TableChangedError(name, ['it was dropped']);
}

/** Replaces the definition of an existing table in a transaction, and returns the new one. */
export function changeTable(
  client: TableClient,
  { name, id }: Pick<StoredTable, 'name' | 'id'>,
  change: (table: StoredTable) => StoredTable,
): Promise<StoredTable> {
  return client.transaction(async (txn) => {
    const before = await readExisting(txn, name, id);
    const after = change(before);
    if (JSON.stringify(after) !== JSON.stringify(before)) await writeStored(txn, after);
    return after;
  });
}

/**
 * Moves indexes to the state `to`, as a compare-and-swap: an index is skipped if its state has changed since `seen`
 * was read. Returns the table as it is afterwards.
 */
export function changeIndexStates(
  client: TableClient,
  table: StoredTable,
  seen: readonly StoredIndex[],
  to: IndexState,
  failure?: string,
): Promise<StoredTable> {
  const moved = (index: StoredIndex): StoredIndex => {
    if (!seen.some((one) => one.id === index.id && one.state === index.state && one.epoch === index.epoch))
      return index;
    const { failure: _, ...rest } = index;
    return { ...rest, state: to, epoch: (index.epoch ?? 0) + 1, ...(failure !== undefined && { failure }) };
  };
  return changeTable(client, table, (before) => ({ ...before, indexes: before.indexes.map(moved) }));
}
