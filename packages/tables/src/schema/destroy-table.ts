/** Deletes the keys of a table, in one order with the transactions that touch them. */
import { deleteRange, type TxnContext } from '@tessera/client-core';
import { tablePrefix } from '@tessera/codec';
import { forgetStored, prepareDrop } from '../catalog/catalog.ts';
import { awaitLeases } from '../catalog/live-table.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';

/** The definition is removed under the range's fence, so a drop that cannot be ordered leaves the table as it is. */
export async function dropTable(client: TableClient, txn: TxnContext, name: string): Promise<void> {
  const table = await prepareDrop(client, name);
  await destroyTable(txn, table.id, async () => {
    await forgetStored(client, table);
    await awaitLeases(client, txn, table.id);
  });
}

/** The table must have left the catalog when `prepare` has resolved. */
export function destroyTable(txn: TxnContext, id: number, prepare = async (): Promise<void> => {}): Promise<void> {
  return deleteRange(txn, rangeOfPrefix(txn.keys.storeKey(tablePrefix(id))), { prepare, isGarbage: true });
}
