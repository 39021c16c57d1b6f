/** Finds a row by its stored key, for tools that show stored bytes. */
import { startsWith } from '@tessera/base';
import type { Snapshot } from '@tessera/client-core';
import { Layout, type PlainRow } from '../definition/layout.ts';
import { readStored } from './catalog.ts';

/**
 * Returns the primary key of the row of table `name` that is stored under `key`, or undefined if there is no such row.
 * It reads the row, because the key holds only the sort weights of a text with a collation.
 */
export async function primaryKeyAt(snapshot: Snapshot, name: string, key: Uint8Array): Promise<PlainRow | undefined> {
  const table = await readStored(snapshot, name);
  if (table === undefined) return undefined;
  const layout = new Layout(table);
  const value = startsWith(key, layout.rowPrefix) ? await snapshot.get(key) : undefined;
  return value && layout.pick(layout.primary, layout.readRow(key, value));
}
