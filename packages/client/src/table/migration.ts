/** Validates table definitions, and compares the application's definition with the stored one. */
import { InvalidArgumentError } from '../errors.ts';
import { advise, OptionCheck } from '../option-check.ts';
import { CONNECTIVES } from './condition.ts';
import type { TableDefinition } from './definition.ts';
import { Layout } from './layout.ts';
import type { StoredColumn, StoredIndex, StoredTable } from './stored-table.ts';
import { TableChangedError } from './table-errors.ts';

const DEFINITION = new OptionCheck<TableDefinition>(
  { name: true, columns: true, primaryKey: true, indexes: true, uniqueIndexes: true },
  advise(
    'unique uniques uniqueIndex uniqueIndexes uniqueIndices uniqueKey uniqueKeys uniqueConstraints constraints',
    "declare unique constraints as uniqueIndexes: { byEmail: ['email'] }",
  ),
);

/** Converts a definition to a stored table that has no ID yet. Throws InvalidArgumentError if it is invalid. */
export function tableOf(definition: TableDefinition): StoredTable {
  DEFINITION.check('table', definition);
  const { name, columns, primaryKey, indexes = {}, uniqueIndexes = {} } = definition;
  if (name === '') throw new InvalidArgumentError('the table name must not be empty');
  const reserved = CONNECTIVES.find((word) => word in columns);
  if (reserved !== undefined) {
    throw new InvalidArgumentError(`a column cannot be named "${reserved}", which is a reserved word in conditions`);
  }
  const all = [
    ...Object.entries(indexes).map(([index, names]) => ({ name: index, isUnique: false, columns: names })),
    ...Object.entries(uniqueIndexes).map(([index, names]) => ({ name: index, isUnique: true, columns: names })),
  ];
  const invalid = all.find((index) => !Array.isArray(index.columns));
  if (invalid !== undefined) throw new InvalidArgumentError(`index ${invalid.name}: expected an array of column names`);
  const table: StoredTable = {
    id: 0,
    name,
    columns: Object.entries(columns).map(([column, type], i) => ({ id: i + 1, name: column, type })),
    primaryKey: typeof primaryKey === 'string' ? [primaryKey] : [...primaryKey],
    indexes: all.map((index, i) => ({ id: i + 1, state: 'public', ...index, columns: [...index.columns] })),
  };
  check(new Layout(table));
  return table;
}

function check({ primary, indexes }: Layout): void {
  const nullable = primary.find(({ isNullable }) => isNullable);
  if (nullable !== undefined)
    throw new InvalidArgumentError(`column ${nullable.name} is in the primary key and must not be nullable`);
  if (primary.length === 0) throw new InvalidArgumentError('the primary key must have at least one column');
  const json = [...primary, ...indexes.flatMap(({ columns }) => columns)].find(({ isJson }) => isJson);
  if (json !== undefined)
    throw new InvalidArgumentError(`column ${json.name}: a json column cannot be part of a primary key or an index`);
  const names = indexes.map(({ name }) => name);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) throw new InvalidArgumentError(`duplicate index name "${twice}"`);
}

/**
 * Returns the stored table plus the nullable columns and the indexes that `wanted` adds, or `stored` itself if there
 * are none. `wanted` may omit nullable columns and indexes, as an earlier release of the application does; they remain
 * in the table. Throws {@link TableChangedError} on any other difference.
 */
export function migrated(stored: StoredTable, wanted: StoredTable): StoredTable {
  const columns = compared('column', stored.columns, wanted.columns, ({ type }) => type);
  const indexes = compared('index', stored.indexes, wanted.indexes, shownIndex);
  const needed = columns.added.filter(({ type }) => !type.endsWith('?'));
  const changes = [
    ...needed.map(
      ({ name }) => `column ${name} is new and must be nullable, because existing rows have no value for it`,
    ),
    ...columns.changes,
    ...columns.omitted.filter(({ type }) => !type.endsWith('?')).map(({ name }) => `column ${name} is missing`),
    ...indexes.changes,
  ];
  const [before, after] = [stored.primaryKey.join(', '), wanted.primaryKey.join(', ')];
  if (before !== after) changes.push(`the primary key is ${before}, not ${after}`);
  if (changes.length > 0) throw new TableChangedError(stored.name, changes);
  if (columns.added.length + indexes.added.length === 0) return stored;
  return {
    ...stored,
    columns: [...stored.columns, ...renumbered(stored.columns, columns.added)],
    indexes: [
      ...stored.indexes,
      ...renumbered([...stored.indexes, { id: stored.lastDroppedIndexId ?? 0 }], indexes.added).map((index) => ({
        ...index,
        state: 'deleting' as const,
      })),
    ],
  };
}

function shownIndex({ isUnique, columns }: StoredIndex): string {
  return `${isUnique ? 'unique ' : ''}on ${columns.join(', ')}`;
}

function compared<T extends StoredColumn | StoredIndex>(
  what: string,
  stored: readonly T[],
  wanted: readonly T[],
  shown: (one: T) => string,
): { readonly added: readonly T[]; readonly omitted: readonly T[]; readonly changes: readonly string[] } {
  const known = new Map(stored.map((one) => [one.name, shown(one)]));
  const names = new Set(wanted.map(({ name }) => name));
  const other = wanted.filter((one) => known.has(one.name) && known.get(one.name) !== shown(one));
  return {
    added: wanted.filter(({ name }) => !known.has(name)),
    omitted: stored.filter(({ name }) => !names.has(name)),
    changes: other.map((one) => `${what} ${one.name} is ${known.get(one.name)}, not ${shown(one)}`),
  };
}

function renumbered<T extends { readonly id: number }>(
  stored: readonly { readonly id: number }[],
  added: readonly T[],
): T[] {
  const last = Math.max(0, ...stored.map(({ id }) => id));
  return added.map((one, i) => ({ ...one, id: last + i + 1 }));
}
