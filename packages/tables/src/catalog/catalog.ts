/**
 * The catalog stores the definition of each table as JSON, by name, in the key range of a table of its own. Table ids
 * start far above those that TiDB allocates. Every function that returns a definition has checked that its ID belongs to
 * the namespace of its name (`table-owner.ts`).
 *
 * Every program loads this module at its start, so it must not import the codecs of rows.
 */
import { concatBytes, fromUtf8, ignoreFault, nameHint, SINCE, utf8 } from '@tessera/base';
import type { CallOptions, Snapshot, StoreRange, Transaction } from '@tessera/client-core';
import { isPermissionDenied, observeReads, reportRange } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import {
  CATALOG_ID,
  composeTimestamp,
  DEFINITION_PREFIX,
  FIRST_BLOCK_ID,
  namespaceOfTable,
  TABLE_BLOCK_IDS,
  tableBlockOf,
  tablePrefix,
} from '@tessera/codec';
import { checkDependencies } from '../definition/stored-constraint.ts';
import type { IndexState, StoredIndex, StoredTable } from '../definition/stored-table.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { metadataKey, NO_WRITER, rangeOfPrefix, rowPrefix, writerKey } from '../definition/table-keys.ts';
import type { TableClient } from './table-client.ts';
import { type Claim, isEvident, isTableId, type Ownership, ownerKey, ownerOf, ownershipAmong } from './table-owner.ts';

type Source = Pick<Snapshot | Transaction, 'get' | 'scan'>;

const LAST_ID = concatBytes(rowPrefix(CATALOG_ID), utf8('#'));

/** The keys of the catalog and of all tables. */
export const TABLE_KEYS: StoreRange = { start: tablePrefix(CATALOG_ID), end: tablePrefix(2 * CATALOG_ID) };
/** The name of the table that records migrations, after the prefix of a table namespace. */
export const LOG_TABLE = 'tessera_migrations';
export { ownershipAmong, type StoredTable };

/** A name of this length fits a key of 8 KiB in any script. */
const NAME_LENGTH_MAX = 2048;

function keyOf(name: string): Uint8Array {
  if (name.length > NAME_LENGTH_MAX || !name.isWellFormed()) {
    throw new InvalidArgumentError(
      `the table name ${show(name)} has more than ${NAME_LENGTH_MAX} characters, or an unpaired surrogate`,
    );
  }
  return concatBytes(DEFINITION_PREFIX, utf8(name));
}

/** Notifies a migration that its code has inspected a definition. Reads of single catalog keys only renew leases. */
export function reportDefinitionRead(name: string): void {
  reportRange(keyOf(name), keyOf(`${name}\0`));
}

/** Stores a new table under the next ID. */
export async function createStored(txn: Transaction, wanted: StoredTable): Promise<StoredTable> {
  const table = { ...wanted, id: await allocateTableId(txn, wanted.name) };
  await writeStored(txn, table);
  await txn.put(writerKey(table.id), NO_WRITER);
  return table;
}

/**
 * Releases before `SINCE.migrations` neither track their writes during a rewrite nor fill a column that a migration has
 * made required. They reject a table whose primary key names an unknown column, and their error shows this name.
 */
const OLD_CLIENT_FENCE = `(a migration of this table needs Tessera ${SINCE.migrations} or later: upgrade this client)`;
/** Releases before `SINCE.constraints` would ignore constraints, and are kept out in the same way. */
const CONSTRAINT_FENCE = `(the constraints of this table need Tessera ${SINCE.constraints} or later: upgrade this client)`;

/** Rejects with InvalidArgumentError if the definition lacks something that one of its constraints needs. */
export async function writeStored(txn: Transaction, table: StoredTable): Promise<void> {
  checkDependencies(table);
  await putStored(txn, table);
}

function fenceOf({ constraints, referencedBy, rewrite, columns }: StoredTable): string[] {
  if (constraints !== undefined || referencedBy !== undefined) return [CONSTRAINT_FENCE];
  const isMigrated = rewrite !== undefined || columns.some((one) => one.wasNullable ?? one.default !== undefined);
  return isMigrated ? [OLD_CLIENT_FENCE] : [];
}

async function putStored(txn: Transaction, table: StoredTable): Promise<void> {
  const primaryKey = [...table.primaryKey, ...fenceOf(table)];
  await txn.put(keyOf(table.name), JSON.stringify({ ...table, primaryKey }));
  if (!isEvident(table)) await txn.put(ownerKey(table.id), ownerOf(table));
}

/** Stores the owner record of a table that needs one and has none, so that no later claim can dispute its ID. */
export async function recordOwner(client: TableClient, table: StoredTable, options: CallOptions): Promise<void> {
  if (isEvident(table)) return;
  await client
    .transaction(async (txn) => {
      if ((await txn.get(ownerKey(table.id))) !== undefined) return;
      if ((await readStored(txn, table.name))?.id === table.id) await txn.put(ownerKey(table.id), ownerOf(table));
    }, options)
    // A user who may only read, or a standby, leaves the record to another client.
    .catch(ignoreFault);
}

async function ownershipOf(from: Source, claim: Claim, options: CallOptions): Promise<Ownership> {
  if (isEvident(claim)) return 'own';
  const { id } = claim;
  if (!isTableId(id)) return 'foreign';
  // A migration must not count as having read the table, or all definitions.
  return await observeReads(undefined, async () => {
    try {
      const owner = await from.get(ownerKey(id), options);
      if (owner !== undefined) return fromUtf8(owner) === ownerOf(claim) ? 'own' : 'foreign';
      if (id > (await lastIdBeside(from, id))) return 'foreign';
      return ownershipAmong(claim, await scanStored(from, '', options));
    } catch (error) {
      // A user who may not read the evidence is confined to its grants, which name tables with shared IDs one by one.
      if (isPermissionDenied(error)) return id < FIRST_BLOCK_ID ? 'own' : 'foreign';
      throw error;
    }
  });
}

/** Returns the highest ID that has been allocated from the counter that `id` comes from. */
async function lastIdBeside(from: Source, id: number): Promise<number> {
  if (id < FIRST_BLOCK_ID) return await lastSharedId(from);
  const block = id - (id % TABLE_BLOCK_IDS);
  const stored = await from.get(metadataKey(block, 'block'));
  return stored === undefined ? block : block + (JSON.parse(fromUtf8(stored)) as TableBlock).used;
}

/** Rejects with TableChangedError unless the ID belongs to the namespace of the name. */
export async function checkOwner(from: Source, claim: Claim, options: CallOptions = {}): Promise<void> {
  const ownership = await ownershipOf(from, claim, options);
  if (ownership === 'own') return;
  const [id, namespace] = [JSON.stringify(claim.id), JSON.stringify(ownerOf(claim))];
  throw new TableChangedError(claim.name, [
    ownership === 'foreign'
      ? `its stored ID ${id} does not belong to the namespace ${namespace}, and deleteApp() removes the definition`
      : `a table of another namespace has the same ID ${id}; open the table once as the user of its true namespace`,
  ]);
}

/** `name` comes from the key. The user of a namespace can write any name into a value, but only its own keys. */
export function decodeStored(name: string, value: Uint8Array): StoredTable {
  const table = JSON.parse(fromUtf8(value)) as StoredTable;
  const primaryKey = table.primaryKey.filter((column) => column !== OLD_CLIENT_FENCE && column !== CONSTRAINT_FENCE);
  return { ...table, name, primaryKey };
}

/** The namespace that has taken a block of table IDs, and the number of IDs that it has used. */
interface TableBlock {
  readonly namespace: string;
  readonly used: number;
}

const blockKey = (namespace: string): Uint8Array => metadataKey(tableBlockOf(namespace), 'block');

/** Returns the state of the block to which `namespace` hashes, which may belong to another namespace. */
export async function readBlock(from: Pick<Snapshot | Transaction, 'get'>, namespace: string): Promise<TableBlock> {
  const stored = await from.get(blockKey(namespace));
  return stored === undefined ? { namespace, used: 0 } : (JSON.parse(fromUtf8(stored)) as TableBlock);
}

/** Reserves the ID of a new table: in the block of its namespace, or else from the counter that all tables share. */
export async function allocateTableId(txn: Transaction, name: string): Promise<number> {
  const namespace = namespaceOfTable(name);
  if (namespace !== undefined) {
    const block = await readBlock(txn, namespace);
    const used = block.used + 1;
    // The namespace's own user may write the record, and must not be able to direct an administrator out of the block.
    if (block.namespace === namespace && Number.isInteger(used) && used > 0 && used < TABLE_BLOCK_IDS) {
      await txn.put(blockKey(namespace), JSON.stringify({ namespace, used }));
      return tableBlockOf(namespace) + used;
    }
  }
  const id = (await lastSharedId(txn)) + 1;
  await txn.put(LAST_ID, String(id));
  return id;
}

/** Returns the highest ID that the shared counter has given out. */
export async function lastSharedId(from: Pick<Snapshot | Transaction, 'get'>): Promise<number> {
  const stored = await from.get(LAST_ID);
  return stored === undefined ? CATALOG_ID : Number(fromUtf8(stored));
}

/** Whether a table has ever been created, even if it was dropped later. */
export async function hasCatalog(snapshot: Snapshot): Promise<boolean> {
  for await (const _ of snapshot.scan({ ...TABLE_KEYS, limit: 1, keyOnly: true })) return true;
  return false;
}

/** Removes and stores definitions as they are, for a restore. */
export async function replaceStored(
  txn: Transaction,
  removed: readonly string[],
  tables: readonly StoredTable[],
): Promise<void> {
  for (const name of removed) await txn.delete(keyOf(name));
  for (const table of tables) await putStored(txn, table);
}

/** `checkedId` is an ID that an earlier call has returned for this name. */
export async function readStored(
  from: Source,
  name: string,
  options: CallOptions = {},
  checkedId?: number,
): Promise<StoredTable | undefined> {
  const stored = await from.get(keyOf(name), options);
  if (stored === undefined) return undefined;
  const table = decodeStored(name, stored);
  if (checkedId === undefined || table.id !== checkedId) await checkOwner(from, table, options);
  return table;
}

/**
 * Returns the end of an error message about a missing table, with the tables of its namespace. It is empty if the
 * catalog cannot be read, as for a user who may not list the tables.
 */
export async function tableHint(client: TableClient, name: string, options: CallOptions = {}): Promise<string> {
  const namespace = name.slice(0, name.indexOf('/') + 1);
  // A migration that catches the error must not count as having read all definitions.
  const tables = await observeReads(undefined, () => storedTables(client, options, namespace).catch(() => undefined));
  if (tables === undefined) return '';
  const names = tables
    .filter((table) => !table.name.endsWith(LOG_TABLE))
    .map((table) => table.name.slice(namespace.length));
  return `; ${nameHint(name.slice(namespace.length), names, 'tables')}`;
}

/** The definitions of the tables whose names begin with `prefix`, ordered by name. It omits those with a foreign ID. */
export async function storedTables(
  client: Pick<TableClient, 'snapshot'>,
  options: CallOptions,
  prefix = '',
): Promise<StoredTable[]> {
  const snapshot = await client.snapshot(undefined, options);
  const tables = await scanStored(snapshot, prefix, options);
  const ownerships = await Promise.all(tables.map((table) => ownershipOf(snapshot, table, options)));
  return tables.filter((_, i) => ownerships[i] !== 'foreign');
}

async function scanStored(from: Source, prefix: string, options: CallOptions): Promise<StoredTable[]> {
  const tables: StoredTable[] = [];
  for await (const { key, value } of from.scan({ ...options, ...rangeOfPrefix(keyOf(prefix)) })) {
    const name = fromUtf8(key.subarray(DEFINITION_PREFIX.length));
    try {
      tables.push(decodeStored(name, value));
    } catch (error) {
      // What the user of one namespace has stored must not fail the commands that list all tables.
      if (namespaceOfTable(name) === undefined) throw error;
    }
  }
  return tables;
}

/** Removes a definition. Until the rows are deleted, the owner record keeps other namespaces from claiming them. */
export async function removeStored(txn: Transaction, table: StoredTable): Promise<void> {
  await txn.delete(keyOf(table.name));
  await txn.put(ownerKey(table.id), ownerOf(table));
}

/** Rejects with TableChangedError if the table was dropped, or if `id` is given and the table was created again. */
export async function readExisting(from: Source, name: string, id?: number): Promise<StoredTable> {
  const table = await readStored(from, name, {}, id);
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

/** A commit that takes longer must renew the lease on its definitions. An index build waits for two leases before its backfill. */
export const LEASE_MS = 4000;
/** The lease as a difference of timestamps. */
export const LEASE: bigint = composeTimestamp(LEASE_MS, 0);
