/**
 * Explicit migrations that change only the stored definition. Each returns `table` itself if it has been applied
 * before, so that every process of an application can run it at startup. Rows and index entries refer to ids, which a
 * migration neither changes nor reuses.
 */
import { InvalidArgumentError } from '../common/errors.ts';
import { CONNECTIVES } from './condition.ts';
import { findNamed, type StoredColumn, type StoredIndex, type StoredTable } from './stored-table.ts';

export function renameColumn(table: StoredTable, from: string, to: string): StoredTable {
  if (CONNECTIVES.includes(to)) {
    throw new InvalidArgumentError(`a column cannot be named "${to}", which is a reserved word in conditions`);
  }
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
    const reason = other.name === to ? 'exists' : `is a former name of ${other.name}`;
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
  return {
    ...table,
    columns: table.columns.filter((one) => one !== column),
    lastDroppedColumnId: Math.max(table.lastDroppedColumnId ?? 0, column.id),
  };
}

export function dropTtl(table: StoredTable): StoredTable {
  const { ttl, ...rest } = table;
  return ttl === undefined ? table : rest;
}

function existing<T extends StoredColumn | StoredIndex>(
  table: StoredTable,
  what: string,
  all: readonly T[],
  name: string,
): T {
  const found = findNamed(all, name);
  if (found === undefined) throw new InvalidArgumentError(`table ${table.name} has no ${what} "${name}"`);
  return found;
}
