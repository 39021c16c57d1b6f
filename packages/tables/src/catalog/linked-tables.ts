/**
 * Finds the tables at the other end of a table's references, for its writers. Every change of a link raises the epoch of
 * both tables (`references.ts`), so the lease on a table's own layout also covers what was found for that layout.
 */

import type { CallOptions, Snapshot, TxnContext } from '@tessera/client-core';
import { constraintsOf } from '../definition/constraints.ts';
import type { Layout } from '../definition/layout.ts';
import { childNames, parentNames } from '../definition/stored-constraint.ts';
import type { StoredTable } from '../definition/stored-table.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { rowPrefix } from '../definition/table-keys.ts';
import { readStored } from './catalog.ts';
import { LiveTable, schemaChanged } from './live-table.ts';
import { keyMismatch } from './references.ts';

/** The prefix of the rows of each referenced table, by its full name. */
export type ParentPrefixes = ReadonlyMap<string, Uint8Array>;

const PARENTS = new WeakMap<Layout, ParentPrefixes>();
const CHILDREN = new WeakMap<Layout, readonly LiveTable[]>();
/** The tables that a client's deletions have reached, by name. They are shared, because references may form cycles. */
const REACHED = new WeakMap<TxnContext, Map<string, LiveTable>>();

/** Omits a parent that does not list the table, which only a partial restore or a damaged catalog leaves. */
export async function readParentPrefixes(
  snapshot: Snapshot,
  table: StoredTable,
  options: CallOptions,
): Promise<ParentPrefixes> {
  const parents = await Promise.all(parentNames(table).map((name) => readStored(snapshot, name, options)));
  const isLinked = (parent: StoredTable | undefined): parent is StoredTable =>
    parent !== undefined && childNames(parent).includes(table.name) && keyMismatch(table, parent) === undefined;
  return new Map(parents.filter(isLinked).map(({ name, id }) => [name, rowPrefix(id)]));
}

/** Reads the definition that `layout` was made from in a new snapshot, and then whatever is linked with it. */
async function readLinks<T>(
  live: LiveTable,
  layout: Layout,
  options: CallOptions,
  read: (snapshot: Snapshot, table: StoredTable) => Promise<T>,
): Promise<T> {
  const snapshot = await live.latestSnapshot(options);
  const table = await readStored(snapshot, live.name, options, layout.id);
  if (table?.id === layout.id && (table.epoch ?? 0) === layout.epoch) return await read(snapshot, table);
  await live.refresh(options);
  throw schemaChanged(live.name);
}

/** The result of {@link parentsOf} if that needs no request. */
export function knownParentsOf(layout: Layout): ParentPrefixes | undefined {
  return PARENTS.get(layout);
}

export async function parentsOf(live: LiveTable, layout: Layout, options: CallOptions): Promise<ParentPrefixes> {
  const known = PARENTS.get(layout);
  if (known !== undefined) return known;
  const prefixes = await readLinks(live, layout, options, (snapshot, table) =>
    readParentPrefixes(snapshot, table, options),
  );
  for (const { name, parent } of constraintsOf(layout).references) {
    if (prefixes.has(parent)) continue;
    throw new TableChangedError(live.name, [
      `table ${parent}, which its constraint ${name} references, is missing or was replaced; drop the constraint`,
    ]);
  }
  PARENTS.set(layout, prefixes);
  return prefixes;
}

/** Returns the tables that reference this one, with layouts that are at least as new as `layout`. */
export async function childrenOf(live: LiveTable, layout: Layout, options: CallOptions): Promise<readonly LiveTable[]> {
  const known = CHILDREN.get(layout);
  if (known !== undefined) return known;
  const reached = REACHED.getOrInsertComputed(live.context, () => new Map());
  const open = async (snapshot: Snapshot, parent: StoredTable, name: string): Promise<LiveTable[]> => {
    if (name === live.name) return [live];
    const stored = await readStored(snapshot, name, options);
    if (stored === undefined || keyMismatch(stored, parent) !== undefined) return [];
    const shared = reached.get(name);
    const child = shared?.cachedTable.id === stored.id ? shared : new LiveTable(live.client, live.context, stored);
    reached.set(name, child);
    await child.refresh(options);
    return [child];
  };
  const children = await readLinks(live, layout, options, async (snapshot, table) =>
    (await Promise.all(childNames(table).map((name) => open(snapshot, table, name)))).flat(),
  );
  CHILDREN.set(layout, children);
  return children;
}
