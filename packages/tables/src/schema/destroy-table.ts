/** Deletes the keys of a table, in one order with the transactions that touch them. */
import { deleteRange, type Transaction, type TxnContext } from '@tessera/client-core';
import { tablePrefix } from '@tessera/codec';
import { readExisting, readStored, replaceStored } from '../catalog/catalog.ts';
import { awaitLeases } from '../catalog/live-table.ts';
import { checkUnreferenced, unlinkParents } from '../catalog/references.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { ownerKey, ownerOf } from '../catalog/table-owner.ts';
import type { StoredTable } from '../definition/stored-table.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';

/**
 * The definition is removed under the range's fence, so a drop that cannot be ordered leaves the table as it is. `isWholeApp`
 * means that the tables which are linked with it are being dropped too.
 */
export async function dropTable(client: TableClient, txn: TxnContext, name: string, isWholeApp = false): Promise<void> {
  const { id } = await client.transaction(async (own) => {
    const table = await readExisting(own, name);
    if (!isWholeApp) await checkUnreferenced(own, table);
    // Until the rows are deleted, the owner record keeps other namespaces from claiming them.
    await own.put(ownerKey(table.id), ownerOf(table));
    return table;
  });
  await destroyTable(txn, id, async () => {
    await client.transaction(async (own) => {
      const table = await readStored(own, name, {}, id);
      if (table?.id !== id) return;
      if (!isWholeApp) await unlink(own, table);
      await replaceStored(own, [name], []);
    });
    await awaitLeases(client, txn, id);
  });
}

/** Removes the links of a table that is being dropped. Rejects with InvalidArgumentError if another table references it. */
export async function unlink(txn: Transaction, table: StoredTable): Promise<void> {
  await checkUnreferenced(txn, table);
  await unlinkParents(txn, table);
}

/** The table must have left the catalog when `prepare` has resolved. */
export function destroyTable(txn: TxnContext, id: number, prepare = async (): Promise<void> => {}): Promise<void> {
  return deleteRange(txn, rangeOfPrefix(txn.keys.storeKey(tablePrefix(id))), { prepare, isGarbage: true });
}
