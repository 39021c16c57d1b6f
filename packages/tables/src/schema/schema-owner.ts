/**
 * Settles what migrations and definitions both say about a table. Migrations own the schema:
 *
 * - A definition cannot bring back what a step has removed. The record of migrations names those steps, so the rule
 *   also holds for the migrations that earlier versions have applied, and for a table that no longer exists.
 * - A definition can still add a nullable column, an index or a TTL that no step has mentioned. A later step adopts or
 *   replaces the addition, so it has the same result as on a new database.
 */

import type { Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { existing } from '../definition/alter-table.ts';
import type { Generator } from '../definition/definition.ts';
import { Layout } from '../definition/layout.ts';
import {
  findNamed,
  type IndexShape,
  isSameKind,
  lastColumnId,
  type StoredIndex,
  type StoredTable,
} from '../definition/stored-table.ts';
import { migrated, tableOf } from '../definition/table-definition.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { infoOf } from '../definition/table-info.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { withDroppedIndex } from './index-drop.ts';

/** The columns of a record (`migration-log.ts`) that every version has written. */
type LogRow = {
  readonly position: number;
  readonly steps: readonly string[];
  readonly progress: { readonly step: string; readonly phase: string } | null;
};

const DROPPED = 'dropTable)';

/** The steps that have changed one table since it was last dropped. For its former name, a rename counts as a drop. */
export class TableHistory {
  /** Each step as its method, followed by the arguments after the table, as in `dropIndex, byEmail)`. */
  #steps: string[] = [];
  /** What the last step has done, if it has left no table with this name. */
  removal: string | undefined;

  /** Adds the steps in the record `log`, which knows the table as `name`. */
  async read(txn: Transaction, log: StoredTable, name: string): Promise<void> {
    const layout = new Layout(log);
    const records: LogRow[] = [];
    for await (const { key, value } of txn.scan(rangeOfPrefix(layout.rowPrefix))) {
      records.push(layout.rowOf(layout.readRow(key, value)) as LogRow);
    }
    const all = records
      .sort((a, b) => a.position - b.position)
      .flatMap(({ steps, progress }) => (progress?.phase === 'cleanup' ? [...steps, progress.step] : steps));
    this.#follow(all, name);
  }

  #follow(all: readonly string[], name: string): void {
    for (const [i, step] of all.entries()) {
      const [method = ''] = step.split('(', 1);
      const args = step.slice(method.length + 1, -1);
      const isOwn = args === name || args.startsWith(`${name}, `);
      const isRename = method === 'renameTable';
      if (isRename && args === `${name}, ${name}`) continue;
      if (isRename && args.endsWith(`, ${name}`)) {
        // The table brings its steps along. Definitions of an earlier table with this name must not change it.
        const former = new TableHistory();
        former.#follow(all.slice(0, i), args.slice(0, -name.length - 2));
        this.#steps = [...this.#steps.filter((one) => one === DROPPED), ...former.#steps, 'createTable)'];
        this.removal = undefined;
      } else if (isOwn && (isRename || method === 'dropTable')) {
        this.#steps = [DROPPED];
        this.removal = isRename ? `renamed it to ${args.slice(name.length + 2)}` : 'dropped it';
      } else if (isOwn) {
        this.#steps.push(`${method}${args.slice(name.length)})`);
        if (method === 'createTable') this.removal = undefined;
      }
    }
  }

  get isEmpty(): boolean {
    return this.#steps.length === 0;
  }

  /** Whether a step of `method` has had `name` as its first argument after the table. */
  has(method: string, name?: string): boolean {
    const start = name === undefined ? method : `${method}, ${name}`;
    return this.#steps.some((step) => step === `${start})` || step.startsWith(`${start}, `));
  }
}

export interface Opened {
  /** The table to store. */
  readonly table: StoredTable;
  /** The definition without the indexes that the table must not get. */
  readonly wanted: StoredTable;
  readonly warnings: readonly string[];
}

/** Like `migrated`, for a table that migrations have changed. Throws TableChangedError. */
export function openOwned(stored: StoredTable, declared: StoredTable, history: TableHistory): Opened {
  const warnings: string[] = [];
  // The definition may be that of the table which had this name before.
  const isRecreated = history.has('dropTable');
  const isRetired = (name: string): boolean => {
    const column = findNamed(stored.columns, name);
    if (column !== undefined) return column.isRetired === true;
    return isRecreated || history.has('dropColumn', name) || history.has('renameColumn', name);
  };
  const lost = declared.columns.filter(({ name, type }) => isRetired(name) && !type.endsWith('?'));
  if (lost.length > 0) {
    const changes = lost.map(({ name }) => `a migration has dropped column ${name}`);
    throw new TableChangedError(stored.name, changes);
  }
  const isDropped = (index: IndexShape): boolean => {
    const current = findNamed(stored.indexes, index.name);
    if (index.columns.some(isRetired)) return true;
    if (current !== undefined && hasShape(stored, current, index)) return false;
    if (isRecreated) return true;
    if (!history.has('dropIndex', index.name) && !history.has('renameIndex', index.name)) return false;
    // An index that the table has never had under this name is not that of an earlier release.
    const shapes = stored.droppedShapes?.filter(({ name }) => name === index.name) ?? [];
    const mayBeEqual = (one: IndexShape): boolean =>
      hasShape(stored, one, index) || one.columns.some((name) => findNamed(stored.columns, name) === undefined);
    return current !== undefined || shapes.length === 0 || shapes.some(mayBeEqual);
  };
  const ignored = declared.indexes.filter(isDropped);
  for (const { name } of ignored) {
    warnings.push(
      `table ${stored.name}: the index ${name} of the definition is neither built nor enforced, because a migration ` +
        'has removed it. To bring it back, call addIndex() in a migration',
    );
  }
  const { ttl, ...rest } = declared;
  const mayChangeTtl =
    ttl && !isRecreated && !history.has('setTtl') && !history.has('dropTtl') && !isRetired(ttl.column);
  const wanted = { ...rest, indexes: declared.indexes.filter((index) => !ignored.includes(index)) };
  const merged = migrated(stored, { ...wanted, ...(mayChangeTtl && { ttl }) });
  const added: string[] = merged.ttl?.seconds === stored.ttl?.seconds ? [] : ['a TTL'];
  const columns = merged.columns.map((column) => {
    const before = stored.columns.find(({ id }) => id === column.id);
    if (before !== undefined) {
      const names = [column.name, ...(column.formerNames ?? [])];
      return isRecreated || names.some((name) => history.has('setGenerated', name)) ? before : column;
    }
    if (isRetired(column.name)) return { ...column, isRetired: true as const };
    added.push(`column ${column.name}`);
    return column;
  });
  const indexes = merged.indexes.map((index): StoredIndex => {
    if (stored.indexes.some(({ id }) => id === index.id)) return index;
    added.push(`index ${index.name}`);
    return { ...index, byDefinition: true };
  });
  if (added.length > 0) {
    warnings.push(
      `table ${stored.name} is managed by migrations, but its definition has added ${added.join(', ')}. Make the ` +
        'change in a migration too, so that later steps find it in a new database',
    );
  }
  const table = { ...merged, columns, indexes };
  return { table: JSON.stringify(table) === JSON.stringify(stored) ? stored : table, wanted, warnings };
}

/** Whether two indexes have the same uniqueness and columns, under any of the columns' names. */
export function hasShape({ columns }: StoredTable, a: IndexShape, b: IndexShape): boolean {
  const idsOf = (index: IndexShape): string => index.columns.map((name) => findNamed(columns, name)?.id).join();
  return a.isUnique === b.isUnique && idsOf(a) === idsOf(b);
}

/** Gives a table that a definition has created everything that the step `createTable` would have given it. */
export function adoptTable(stored: StoredTable, wanted: StoredTable): StoredTable {
  const differing = wanted.columns.flatMap(({ name, type }) => {
    const column = findNamed(stored.columns, name);
    if (column === undefined ? type.endsWith('?') : isSameKind(column.type, type)) return [];
    return [column === undefined ? `it lacks column ${name}` : `column ${name} is ${column.type}, not ${type}`];
  });
  const primaryKey = wanted.primaryKey.map((name) => findNamed(stored.columns, name)?.name);
  if (primaryKey.join() !== stored.primaryKey.join())
    differing.push(`its primary key is ${stored.primaryKey.join(', ')}`);
  if (differing.length > 0) {
    throw new InvalidArgumentError(
      `createTable: table ${stored.name} exists, but ${differing.join(', and ')}; pass the definition that the table ` +
        'has, and call migrate() before you open the table',
    );
  }
  const missing = wanted.columns.filter(({ name }) => findNamed(stored.columns, name) === undefined);
  const columns = stored.columns.map((column) => {
    const generated = wanted.columns.find(({ name }) => name === column.name)?.generated;
    return generated === undefined ? column : { ...column, generated };
  });
  let table: StoredTable = {
    ...stored,
    columns: [...columns, ...missing.map((column, i) => ({ ...column, id: lastColumnId(stored) + i + 1 }))],
    indexes: stored.indexes.map((index) => ({ ...index, byDefinition: true })),
    // A TTL that the table has, or has had, stays as it is, because a shorter one would delete rows.
    ...(wanted.ttl && stored.ttl === undefined && stored.hadTtl !== true && { ttl: wanted.ttl }),
  };
  for (const index of wanted.indexes) table = addIndex(table, index);
  return table;
}

/** Adds an index that has yet to be built, or adopts an equal one. */
export function addIndex(table: StoredTable, wanted: IndexShape): StoredTable {
  const { name, isUnique } = wanted;
  const found = findNamed(table.indexes, name);
  const columns = wanted.columns.map((column) => existing(table, 'column', table.columns, column).name);
  if (found !== undefined && !hasShape(table, found, wanted)) {
    throw new InvalidArgumentError(
      `table ${table.name}: cannot add index ${name}, because a different index has or had this name; call ` +
        'dropIndex() first',
    );
  }
  if (found !== undefined) {
    const { byDefinition: _, ...adopted } = found;
    return { ...table, indexes: table.indexes.map((index) => (index === found ? adopted : index)) };
  }
  const id = Math.max(table.lastDroppedIndexId ?? 0, ...table.indexes.map((index) => index.id)) + 1;
  return validated({ ...table, indexes: [...table.indexes, { id, state: 'deleting', name, isUnique, columns }] });
}

/** Begins to drop an index, if the table has it, and remembers what it was. */
export function dropOwnedIndex(table: StoredTable, name: string): StoredTable {
  const index = findNamed(table.indexes, name);
  if (index === undefined) return table;
  const { isUnique, columns } = index;
  const shapes = [index.name, ...(index.formerNames ?? [])].map((one) => ({ name: one, isUnique, columns }));
  return { ...withDroppedIndex(table, index.name), droppedShapes: [...(table.droppedShapes ?? []), ...shapes] };
}

export function setGenerator(table: StoredTable, name: string, generator: Generator | null): StoredTable {
  const found = existing(table, 'column', table.columns, name);
  const { generated: _, ...plain } = found;
  const column = generator === null ? plain : { ...plain, generated: generator };
  return validated({ ...table, columns: table.columns.map((one) => (one === found ? column : one)) });
}

/** Throws InvalidArgumentError unless a definition could describe the table. */
function validated(table: StoredTable): StoredTable {
  tableOf(infoOf(table).definition);
  return table;
}
