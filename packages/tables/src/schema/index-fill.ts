/**
 * Writes the index entries of one batch of a backfill, in an optimistic transaction that has read the rows once.
 *
 * While an index is being built, a writer that changes or deletes a row also writes the key of the row's old entry
 * (`row-writer.ts`). The batch writes that key too, so at most one of the two commits, and the rows need no locks.
 *
 * A unique index is the exception, because a writer leaves the entry alone if a duplicate owns it in the writer's snapshot.
 * That duplicate may be gone from the snapshot of the batch. The commit therefore locks the rows of unique entries.
 */
import { equalBytes, latin1 } from '@tessera/base';
import type { KvPair, Transaction } from '@tessera/client-core';
import type { Index, IndexEntry } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';

/** Returns false if a unique entry has another owner. The transaction must then be rolled back. */
export async function fillEntries(
  txn: Transaction,
  layout: Layout,
  indexes: readonly Index[],
  rows: readonly KvPair[],
): Promise<boolean> {
  const unique: { readonly rowKey: Uint8Array; readonly entry: IndexEntry }[] = [];
  for (const { key, value } of rows) {
    const row = layout.readRow(key, value);
    const handle = key.slice(layout.rowPrefix.length);
    for (const index of indexes) {
      const entry = layout.entryOf(index, handle, row);
      if (index.isUnique) unique.push({ rowKey: key, entry });
      else txn.putOwned(entry.key, entry.value, false);
    }
  }
  if (unique.length === 0) return true;
  const keys = unique.map(({ entry }) => entry.key);
  if (new Set(keys.map((key) => latin1(key))).size < keys.length) return false;
  const stored = await txn.batchGet(keys);
  if (unique.some(({ entry }, i) => !equalBytes(stored[i] ?? entry.value, entry.value))) return false;
  const missing = unique.filter((_, i) => stored[i] === undefined);
  for (const { entry } of missing) txn.putOwned(entry.key, entry.value, false);
  await txn.lockKeys(missing.map(({ rowKey }) => rowKey));
  return true;
}
