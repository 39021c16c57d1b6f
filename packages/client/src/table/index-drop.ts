/**
 * Drops an index while the table is in use, by the steps of an index build in reverse:
 *
 *   public --> writing --(wait for leases)--> deleting --(wait for leases, delete the entries)--> removed
 *
 * The first step also marks the index as dropped and frees its name. The entries are deleted in transactions, not as a
 * range, because older snapshots may still read them.
 */
import { changeIndexStates, changeTable } from './catalog.ts';
import { batchesOf } from './index-audit.ts';
import { checkpointKey } from './index-build.ts';
import type { LiveTable } from './live-table.ts';
import type { StoredIndex, StoredTable } from './stored-table.ts';
import type { TableClient } from './table-client.ts';
import { indexPrefix, rangeOfPrefix } from './table-keys.ts';

/** Also finishes the drops that were interrupted. Returns false if the table has no index `name`. */
export async function dropIndex(client: TableClient, live: LiveTable, name: string): Promise<boolean> {
  let existed = false;
  const table = await changeTable(client, await live.refresh(), (before) => {
    existed = before.indexes.some((index) => index.name === name);
    return { ...before, indexes: before.indexes.map((index) => (index.name === name ? marked(index) : index)) };
  });
  const dropped = table.indexes.filter(({ isDropped }) => isDropped === true);
  if (dropped.length === 0) return existed;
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
  await live.refresh();
  return existed;
}

function marked(index: StoredIndex): StoredIndex {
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
