/**
 * Drops an index while the table is in use, by the steps of an index build in reverse:
 *
 *   public --> writing --(wait for leases)--> deleting --(wait for leases, delete the entries)--> removed
 *
 * The first step also marks the index as dropped and frees its name. The entries are deleted in transactions, not as a
 * range, because older snapshots may still read them.
 */
import { warnOnce } from '@tessera/client-core/option-check';
import { changeIndexStates, changeTable } from '../catalog/catalog.ts';
import type { LiveTable } from '../catalog/live-table.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { checkNotRewriting } from '../definition/alter-table.ts';
import type { StoredIndex, StoredTable } from '../definition/stored-table.ts';
import { indexPrefix, rangeOfPrefix } from '../definition/table-keys.ts';
import { batchesOf } from './index-audit.ts';
import { checkpointKey } from './index-build.ts';

/** Also finishes the drops that were interrupted. Returns false if the table has no index `name`. */
export async function dropIndex(client: TableClient, live: LiveTable, name: string): Promise<boolean> {
  let existed = false;
  const table = await changeTable(client, await live.refresh(), (before) => {
    checkNotRewriting(before);
    const index = before.indexes.find((one) => one.name === name);
    // An index that was renamed to the name of a dropped one is not the index that a repeated call means.
    existed = index !== undefined && !(index.formerNames?.length && before.droppedIndexes?.includes(name));
    if (index !== undefined && !existed) warnOfRepeatedDrop(before.name, 'index', name);
    return existed ? withDroppedIndex(before, name) : before;
  });
  await finishDrops(client, live, table);
  await live.refresh();
  return existed;
}

export function warnOfRepeatedDrop(table: string, what: 'column' | 'index', name: string): void {
  warnOnce(
    `table ${table}: ${what} ${name} was not dropped, because it may have replaced the ${what} that an earlier call ` +
      'dropped. Remove the call, or drop it in a migration, which runs only once',
  );
}

/** The first step of a drop. */
export function withDroppedIndex(table: StoredTable, name: string): StoredTable {
  return {
    ...table,
    indexes: table.indexes.map((index) => (index.name === name ? markedDropped(index) : index)),
    droppedIndexes: [...new Set([...(table.droppedIndexes ?? []), name])],
  };
}

/** Removes the indexes of `table` that are marked as dropped. Any number of clients may do so at the same time. */
export async function finishDrops(client: TableClient, live: LiveTable, table: StoredTable): Promise<void> {
  const dropped = table.indexes.filter(({ isDropped }) => isDropped === true);
  if (dropped.length === 0) return;
  const writing = dropped.filter(({ state }) => state === 'writing');
  if (writing.length > 0) {
    await live.awaitLeases();
    await changeIndexStates(client, table, writing, 'deleting');
  }
  await live.awaitLeases();
  for (const { id } of dropped) {
    for await (const { pairs } of batchesOf(client, rangeOfPrefix(indexPrefix(table.id, id)))) {
      await client.transaction((txn) => txn.batchWrite(pairs.map(({ key }) => [key, undefined])));
    }
    await client.transaction((txn) => txn.delete(checkpointKey(table.id, id)));
  }
  await changeTable(client, table, (before) => without(before, dropped));
}

export function markedDropped({ becomes: _, ...index }: StoredIndex): StoredIndex {
  return {
    ...index,
    formerNames: [],
    name: `${index.name} (dropped ${index.id})`,
    isDropped: true,
    state: index.state === 'public' ? 'writing' : index.state,
    epoch: (index.epoch ?? 0) + 1,
  };
}

function without(table: StoredTable, dropped: readonly StoredIndex[]): StoredTable {
  const ids = dropped.map(({ id }) => id);
  return {
    ...table,
    indexes: table.indexes.filter(({ id }) => !ids.includes(id)),
    lastDroppedIndexId: Math.max(table.lastDroppedIndexId ?? 0, ...ids),
  };
}
