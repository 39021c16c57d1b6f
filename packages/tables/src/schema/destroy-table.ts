/** Deletes the keys of a table that has left the catalog. */
import { ignoreFault, startsWith } from '@tessera/base';
import { resolveLocks, type StoreRange, type TxnContext } from '@tessera/client-core';
import { entriesPrefix, namespaceOfTable, tableBlockPrefix, tablePrefix } from '@tessera/codec';
import type { TableClient } from '../catalog/table-client.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';

/** `name` is the table's stored name, or only its part up to the first slash. */
export async function destroyTable(client: TableClient, txn: TxnContext, id: number, name: string): Promise<void> {
  const prefix = tablePrefix(id);
  // The table may hold the only commit record of a crashed client, without which its other locks would be rolled back.
  // A drop does not fail because other keys are unavailable, or because the user may not read them.
  await resolveSecondaries(txn, prefix, namespaceOfTable(name)).catch(ignoreFault);
  const { start, end } = rangeOfPrefix(prefix);
  await client.deleteRange(start, end);
}

/** Resolves the locks whose primary key begins with `prefix`. An application's transactions stay in its namespace. */
async function resolveSecondaries(txn: TxnContext, prefix: Uint8Array, namespace: string | undefined): Promise<void> {
  const { keys } = txn;
  const ranges: readonly StoreRange[] =
    namespace !== undefined && startsWith(prefix, tableBlockPrefix(namespace))
      ? [entriesPrefix(namespace), tableBlockPrefix(namespace)].map((one) => rangeOfPrefix(keys.storeKey(one)))
      : [keys];
  const operation = txn.operation('drop', {});
  const [now, stored] = [await txn.timestamp(operation), keys.storeKey(prefix)];
  await Promise.all(
    ranges.map((range) => resolveLocks(txn, range, now, operation, ({ primary }) => startsWith(primary, stored))),
  );
}
