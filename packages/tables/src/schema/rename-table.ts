/** The step `renameTable`. Rows, indexes and the sequence belong to the id of a table, so only the catalog changes. */
import { fromUtf8 } from '@tessera/base';
import type { Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { readStored, replaceStored } from '../catalog/catalog.ts';
import { hasRows } from '../catalog/first-writer.ts';
import { parentNames } from '../definition/stored-constraint.ts';
import type { StoredTable } from '../definition/stored-table.ts';
import { NO_WRITER, writerKey } from '../definition/table-keys.ts';

/**
 * `isManaged` indicates whether a step has created or changed the table that has the name `to`. The caller has already renamed
 * the table's links (`renameLinks`).
 */
export async function renameTable(
  txn: Transaction,
  table: StoredTable,
  to: string,
  isManaged: () => Promise<boolean>,
): Promise<void> {
  if (to === table.name) return;
  const other = await readStored(txn, to);
  if (other !== undefined) {
    // A definition that was opened before the migration has created a table that a new database would not have.
    const marker = await txn.get(writerKey(other.id));
    const isUnused = marker !== undefined && fromUtf8(marker) === NO_WRITER && !(await hasRows(txn, other.id));
    const isLinked = other.referencedBy !== undefined || parentNames(other).some((name) => name !== to);
    if (!isUnused || isLinked || (await isManaged())) {
      throw new InvalidArgumentError(`cannot rename table ${table.name}, because table ${to} exists; drop it first`);
    }
    // This conflicts with a client that is about to write its first row.
    await txn.delete(writerKey(other.id));
  }
  await replaceStored(txn, [table.name], [{ ...table, name: to }]);
}
