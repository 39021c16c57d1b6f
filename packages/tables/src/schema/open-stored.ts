/** Applies the application's definition to the catalog when a table is opened. */

import type { CallOptions, Transaction } from '@tessera/client-core';
import { isPermissionDenied } from '@tessera/client-core';
import { warnOnce } from '@tessera/client-core/option-check';
import { LOG_TABLE, readStored, recordOwner, writeStored } from '../catalog/catalog.ts';
import { createLinked } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { findNamed, type StoredTable } from '../definition/stored-table.ts';
import { hasConstraint, migrated, ttlWarning } from '../definition/table-definition.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import type { Opened, TableHistory } from './schema-owner.ts';

/**
 * Creates the table, or adds the columns and indexes that are new in `declared`. Rejects with TableChangedError if the
 * stored definition is incompatible.
 */
export async function openStored(client: TableClient, declared: StoredTable, options: CallOptions): Promise<Opened> {
  const opened = await client.transaction(async (txn): Promise<Opened> => {
    const stored = await readStored(txn, declared.name);
    const plain = (table: StoredTable): Opened => ({ table, wanted: declared, warnings: [] });
    if (stored !== undefined && isUnchanged(stored, declared)) return plain(stored);
    const owned = await openIfOwned(txn, stored, declared);
    if (stored === undefined) return plain(await createLinked(txn, declared));
    const result = owned ?? plain(migrated(stored, declared));
    if (result.table !== stored) await writeStored(txn, result.table);
    return result;
  }, options);
  const { table, warnings } = opened;
  await recordOwner(client, table, options);
  for (const warning of [...warnings, ttlWarning(table, declared.ttl)]) if (warning !== undefined) warnOnce(warning);
  for (const { name } of declared.columns.filter((one) => findNamed(table.columns, one.name)?.isRetired)) {
    warnOnce(
      `table ${table.name}: a migration has dropped column ${name}, so only definitions that declare it see its new ` +
        'values, and exports omit them. To bring it back, call addColumn() in a migration',
    );
  }
  for (const { name } of declared.constraints?.filter((one) => !hasConstraint(table, one)) ?? []) {
    warnOnce(
      `table ${table.name}: the constraint ${name} of the definition is not enforced, because a migration has dropped ` +
        'or replaced it. To bring it back, add it in a migration',
    );
  }
  return opened;
}

function isUnchanged(stored: StoredTable, declared: StoredTable): boolean {
  try {
    return migrated(stored, declared) === stored;
  } catch (error) {
    if (error instanceof TableChangedError) return false;
    throw error;
  }
}

/** Returns undefined if no migration has changed the table. */
async function openIfOwned(
  txn: Transaction,
  stored: StoredTable | undefined,
  declared: StoredTable,
): Promise<Opened | undefined> {
  const history = await historyOf(txn, declared.name);
  if (history === undefined || history.isEmpty) return undefined;
  if (stored !== undefined) return (await import('./schema-owner.ts')).openOwned(stored, declared, history);
  if (history.removal === undefined) return undefined;
  throw new TableChangedError(declared.name, [
    `a migration has ${history.removal}, so only createTable() in a migration creates it again`,
  ]);
}

/** Returns undefined if the database has no migrations. Each prefix of the name may be a table namespace. */
export async function historyOf(txn: Transaction, name: string): Promise<TableHistory | undefined> {
  let history: TableHistory | undefined;
  for (const end of [0, ...Array.from(name.matchAll(/\//g), ({ index }) => index + 1)]) {
    const log = await readStored(txn, name.slice(0, end) + LOG_TABLE).catch((error: unknown) => {
      // The user of a namespace may not read the record of the tables that have no namespace.
      if (!(end === 0 && name.includes('/') && isPermissionDenied(error))) throw error;
    });
    if (log === undefined) continue;
    history ??= new (await import('./schema-owner.ts')).TableHistory();
    await history.read(txn, log, name.slice(end));
  }
  return history;
}
