/**
 * Keeps the two ends of each reference in step: the constraint in the child's definition, and the child's name in the
 * parent's `referencedBy`. Both change in one transaction, and raise the epochs of their tables, so that no writer commits
 * with one end alone after its lease.
 */
import type { Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { namespaceOfTable } from '@tessera/codec';
import { childNames, linkedName, localName, parentNames } from '../definition/stored-constraint.ts';
import { findNamed, isSameKind, type StoredTable } from '../definition/stored-table.ts';
import { createStored, readStored, writeStored } from './catalog.ts';

export function inNextEpoch(table: StoredTable): StoredTable {
  return { ...table, epoch: (table.epoch ?? 0) + 1 };
}

/** Stores a new table. The writers of its parents do not know it yet, so its references to them remain to be validated. */
export async function createLinked(txn: Transaction, wanted: StoredTable): Promise<StoredTable> {
  const constraints = wanted.constraints?.map((one) =>
    one.rule.kind === 'reference' && one.rule.table !== localName(wanted.name) ? { ...one, validatingSince: 0 } : one,
  );
  const table = await createStored(txn, { ...wanted, ...(constraints && { constraints }) });
  await linkParents(txn, table);
  return table;
}

/** Explains why the references of `child` to `parent` do not fit its primary key. Returns undefined if they do. */
export function keyMismatch(child: StoredTable, parent: StoredTable): string | undefined {
  const typesOf = (table: StoredTable, names: readonly string[]): string[] =>
    names.map((name) => findNamed(table.columns, name)?.type ?? '');
  const key = typesOf(parent, parent.primaryKey);
  for (const { name, rule } of child.constraints ?? []) {
    if (rule.kind !== 'reference' || linkedName(child.name, rule.table) !== parent.name) continue;
    const own = typesOf(child, rule.columns);
    if (own.length === key.length && own.every((type, i) => isSameKind(type, key[i] as string))) continue;
    return (
      `the columns of constraint ${name} have the types (${own.join(', ')}), but the primary key of table ` +
      `${parent.name} has (${key.join(', ')})`
    );
  }
  return undefined;
}

/** Returns the other tables that `child` references. Rejects with InvalidArgumentError if one is missing or does not fit. */
export async function readParents(txn: Transaction, child: StoredTable): Promise<StoredTable[]> {
  const parents: StoredTable[] = [];
  for (const name of parentNames(child)) {
    const parent = name === child.name ? child : await readStored(txn, name);
    if (parent === undefined) {
      throw new InvalidArgumentError(
        `table ${child.name} references table ${name}, which does not exist; create that table first`,
      );
    }
    const mismatch = keyMismatch(child, parent);
    if (mismatch !== undefined) throw new InvalidArgumentError(`table ${child.name}: ${mismatch}`);
    if (parent !== child) parents.push(parent);
  }
  return parents;
}

export function withChild(parent: StoredTable, child: StoredTable): StoredTable {
  return inNextEpoch({
    ...parent,
    referencedBy: [...new Set([...(parent.referencedBy ?? []), localName(child.name)])],
  });
}

/** Records in the parents of `child` that it has a new reference. */
export async function linkParents(txn: Transaction, child: StoredTable): Promise<void> {
  for (const parent of await readParents(txn, child)) await writeStored(txn, withChild(parent, child));
}

/** Records in the parents of `before` that it has lost references. Without `after`, it is being dropped. */
export async function unlinkParents(txn: Transaction, before: StoredTable, after?: StoredTable): Promise<void> {
  const kept = after === undefined ? [] : parentNames(after);
  for (const name of parentNames(before)) {
    const found = name === before.name ? undefined : await readStored(txn, name);
    if (found === undefined) continue;
    const { referencedBy: all = [], ...parent } = found;
    const referencedBy = all.filter((one) => kept.includes(name) || one !== localName(before.name));
    await writeStored(txn, inNextEpoch({ ...parent, ...(referencedBy.length > 0 && { referencedBy }) }));
  }
}

/** Rejects with InvalidArgumentError if another table references this one. */
export async function checkUnreferenced(txn: Transaction, table: StoredTable): Promise<void> {
  for (const name of childNames(table)) {
    const child = name === table.name ? undefined : await readStored(txn, name);
    const reference = child?.constraints?.find(
      ({ rule }) => rule.kind === 'reference' && rule.table === localName(table.name),
    );
    if (reference === undefined) continue;
    throw new InvalidArgumentError(
      `table ${table.name} cannot be dropped, because the constraint ${reference.name} of table ${name} references ` +
        'it; drop that table or that constraint first',
    );
  }
}

/** Gives both ends of the references of some tables their future names. `moves` has those names by the current ones. */
export async function renameLinks(txn: Transaction, moves: ReadonlyMap<string, string>): Promise<void> {
  const future = (name: string): string => moves.get(name) ?? name;
  const linked = new Set<string>();
  for (const name of moves.keys()) {
    const table = await readStored(txn, name);
    for (const other of table === undefined ? [] : [...parentNames(table), ...childNames(table)]) {
      if (namespaceOfTable(future(other)) !== namespaceOfTable(future(name))) {
        throw new InvalidArgumentError(
          `table ${name} cannot move to another app without table ${other}, because a reference links them`,
        );
      }
      linked.add(name).add(other);
    }
  }
  for (const name of linked) {
    const table = await readStored(txn, name);
    if (table === undefined) continue;
    const moved = (local: string): string => localName(future(linkedName(name, local)));
    const referencedBy = table.referencedBy?.map(moved);
    const constraints = table.constraints?.map((one) =>
      one.rule.kind === 'reference' ? { ...one, rule: { ...one.rule, table: moved(one.rule.table) } } : one,
    );
    await writeStored(
      txn,
      inNextEpoch({ ...table, ...(referencedBy && { referencedBy }), ...(constraints && { constraints }) }),
    );
  }
}
