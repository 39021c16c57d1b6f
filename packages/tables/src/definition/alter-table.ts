/**
 * Schema changes that affect only the stored definition. Each returns `table` itself if there is nothing to change.
 * Rows and index entries refer to ids, which a change neither alters nor reuses.
 */
import { nameHint } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { CONNECTIVES } from './condition.ts';
import {
  findNamed,
  lastColumnId,
  type StoredColumn,
  type StoredIndex,
  type StoredTable,
  type StoredTtl,
} from './stored-table.ts';

/** The stores scan no more columns. The limits of indexes bound the work of opening a table and of each write. */
const COUNTS_MAX = { columns: 5000, indexes: 512, constraints: 512, 'columns in a key': 64 } as const;

export function checkCount(table: string, what: keyof typeof COUNTS_MAX, count: number): void {
  if (count <= COUNTS_MAX[what]) return;
  throw new InvalidArgumentError(`table ${table} would have ${count} ${what}, but the limit is ${COUNTS_MAX[what]}`);
}

/** Throws InvalidArgumentError if a migration is rewriting the table, which relies on a stable definition. */
export function checkNotRewriting({ name, rewrite }: StoredTable): void {
  if (rewrite === undefined) return;
  throw new InvalidArgumentError(
    `table ${name} cannot be altered until migration "${rewrite.migration}" has finished; migrate() resumes it`,
  );
}

export function renameColumn(table: StoredTable, from: string, to: string): StoredTable {
  checkColumnName(to);
  const columns = renamed(table, 'column', table.columns, from, to);
  if (columns === table.columns) return table;
  const replace = (name: string): string => (name === from ? to : name);
  return {
    ...table,
    columns,
    primaryKey: table.primaryKey.map(replace),
    indexes: table.indexes.map((index) => ({ ...index, columns: index.columns.map(replace) })),
    ...(table.ttl && { ttl: { ...table.ttl, column: replace(table.ttl.column) } }),
  };
}

export function checkColumnName(name: string): void {
  if (!CONNECTIVES.includes(name)) return;
  throw new InvalidArgumentError(`a column cannot be named "${name}", which is a reserved word in conditions`);
}

export function renameIndex(table: StoredTable, from: string, to: string): StoredTable {
  const indexes = renamed(table, 'index', table.indexes, from, to);
  return indexes === table.indexes ? table : { ...table, indexes };
}

function renamed<T extends StoredColumn | StoredIndex>(
  table: StoredTable,
  what: string,
  all: readonly T[],
  from: string,
  to: string,
): readonly T[] {
  if (typeof to !== 'string' || to === '')
    throw new InvalidArgumentError(`the new name of ${what} ${from} must be a non-empty string`);
  const found = existing(table, what, all, from);
  const other = findNamed(all, to);
  if (other !== undefined && other !== found) {
    const reason = other.name === to ? 'exists; drop it first' : `is a former name of ${other.name}`;
    throw new InvalidArgumentError(
      `table ${table.name}: cannot rename ${what} ${from}, because ${what} ${to} ${reason}`,
    );
  }
  if (from === to || (found.name !== from && other === found)) return all;
  if (found.name !== from)
    throw new InvalidArgumentError(`table ${table.name}: ${what} ${from} was renamed to ${found.name}`);
  const formerNames = [...(found.formerNames ?? []).filter((name) => name !== to), from];
  return all.map((one) => (one === found ? { ...one, name: to, formerNames } : one));
}

export function makeNullable(table: StoredTable, name: string): StoredTable {
  const column = existing(table, 'column', table.columns, name);
  if (column.type.endsWith('?')) return table;
  if (table.primaryKey.includes(column.name)) {
    throw new InvalidArgumentError(`column ${name} is in the primary key and must not be nullable`);
  }
  const nullable: StoredColumn = { ...column, type: `${column.type}?`, wasRequired: true };
  return { ...table, columns: table.columns.map((one) => (one === column ? nullable : one)) };
}

export function dropColumn(table: StoredTable, name: string): StoredTable {
  const column = findNamed(table.columns, name);
  if (column === undefined) return table;
  const index = table.indexes.find(({ columns }) => columns.includes(name));
  const reject = (reason: string): never => {
    throw new InvalidArgumentError(`table ${table.name}: cannot drop column ${name}, because ${reason}`);
  };
  if (column.name !== name) reject(`it was renamed to ${column.name}; use that name`);
  if (table.primaryKey.includes(name)) reject('it is in the primary key');
  if (index !== undefined) reject(`the index ${index.name} uses it; call dropIndex() first`);
  if (table.ttl?.column === name) reject('the ttl uses it; call dropTtl() first');
  return withoutColumn(table, column);
}

export function withoutColumn(table: StoredTable, { id, name }: StoredColumn): StoredTable {
  return {
    ...table,
    columns: table.columns.filter((one) => one.id !== id),
    lastDroppedColumnId: Math.max(table.lastDroppedColumnId ?? 0, id),
    droppedColumns: [...(table.droppedColumns ?? []), name],
  };
}

/**
 * Whether the column `name` may have taken the name of a dropped column, so that dropping it may be the repetition of
 * an earlier call. Releases before `SINCE.migrations` did not record the names, so after their drops every renamed
 * column may have.
 */
export function mayReplaceDropped(table: StoredTable, name: string): boolean {
  const { columns, droppedColumns = [] } = table;
  const column = columns.find((one) => one.name === name);
  const hasUnnamedDrops = lastColumnId(table) > columns.length + droppedColumns.length;
  const wasRenamed = (column?.formerNames?.length ?? 0) > 0;
  return column !== undefined && (droppedColumns.includes(name) || (hasUnnamedDrops && wasRenamed));
}

export function setTtl(table: StoredTable, { column: name, seconds }: StoredTtl): StoredTable {
  const column = existing(table, 'column', table.columns, name);
  if (!column.type.startsWith('datetime')) {
    throw new InvalidArgumentError(`the ttl column ${name} must be a datetime, not ${column.type}`);
  }
  const isSet = table.ttl?.column === column.name && table.ttl.seconds === seconds;
  return isSet ? table : { ...table, ttl: { column: column.name, seconds } };
}

export function dropTtl(table: StoredTable): StoredTable {
  const { ttl, ...rest } = table;
  return ttl === undefined ? table : { ...rest, hadTtl: true };
}

export function existing<T extends StoredColumn | StoredIndex>(
  table: StoredTable,
  what: string,
  all: readonly T[],
  name: string,
): T {
  const found = findNamed(all, name);
  if (found !== undefined) return found;
  const names = all
    .filter((one) => !('becomes' in one || 'isRetired' in one || 'isDropped' in one))
    .map((one) => one.name);
  const advice = what === 'column' ? '; if only a definition adds it, call addColumn() in an earlier step' : '';
  const hint = nameHint(name, names, what === 'column' ? 'columns' : 'indexes');
  throw new InvalidArgumentError(`table ${table.name} has no ${what} "${name}"${advice}; ${hint}`);
}
