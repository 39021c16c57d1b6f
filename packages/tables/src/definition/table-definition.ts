/** Validates table definitions, and compares the application's definition with the stored one. */

import { isPlain } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { advise, checkArgument, checkChoice, LIST, NAME, OptionCheck, rule } from '@tessera/client-core/option-check';
import { SCHEMA } from '@tessera/client-core/schema';
import { checkColumnName, checkCount } from './alter-table.ts';
import { declaredConstraints, withConstraints } from './constraint-definition.ts';
import { constraintsOf } from './constraints.ts';
import type { AnyDefinition } from './definition.ts';
import { Layout } from './layout.ts';
import { isSameRule } from './stored-constraint.ts';
import type { StoredConstraint } from './stored-table.ts';
import {
  acceptsType,
  findNamed,
  hiddenColumn,
  lastColumnId,
  migrationConflict,
  type StoredColumn,
  type StoredIndex,
  type StoredTable,
  type StoredTtl,
} from './stored-table.ts';
import { TableChangedError } from './table-errors.ts';

const TTL_EXAMPLE = "ttl: { column: 'createdAt', seconds: 3600 }";
const RECORD = rule((value) => typeof value === 'object' && value !== null, 'an object');
const COLUMN_NAMES = rule((value) => LIST(value) === undefined, 'a column name or an array of column names');
const DEFINITION = new OptionCheck<AnyDefinition>(
  {
    name: true,
    columns: true,
    primaryKey: true,
    indexes: true,
    uniqueIndexes: true,
    generated: true,
    defaults: true,
    ttl: true,
    checks: true,
    references: true,
    exclusions: true,
    schema: SCHEMA,
  },
  {
    ...advise(
      'unique uniques uniqueIndex uniqueIndexes uniqueIndices uniqueKey uniqueKeys uniqueConstraints',
      "declare unique constraints as uniqueIndexes: { byEmail: ['email'] }",
    ),
    ...advise('constraints rules', 'declare constraints as uniqueIndexes, checks, references and exclusions'),
    ...advise(
      'foreignKey foreignKeys',
      "declare foreign keys as references: { author: { columns: ['authorId'], table: 'users' } }",
    ),
    ...advise(
      'ttl ttlSeconds ttlMs expires expiresAt expireAfterSeconds',
      `declare the expiry of rows as ${TTL_EXAMPLE}`,
    ),
  },
);

/** Converts a definition to a stored table that has no ID yet. Throws InvalidArgumentError if it is invalid. */
export function tableOf(definition: AnyDefinition): StoredTable {
  checkArgument('table', 'the definition', definition, RECORD);
  DEFINITION.check('table', definition);
  const { name, columns, primaryKey, indexes = {}, uniqueIndexes = {}, generated = {}, ttl } = definition;
  if (name === '') throw new InvalidArgumentError('the table name must not be empty');
  checkArgument('table', 'name', name, NAME);
  for (const [option, value] of Object.entries({ columns, indexes, uniqueIndexes, generated }))
    checkArgument('table', option, value, RECORD);
  if (typeof primaryKey !== 'string') checkArgument('table', 'primaryKey', primaryKey, COLUMN_NAMES);
  checkCount(name, 'columns', Object.keys(columns).length);
  for (const column of Object.keys(columns)) checkColumnName(column);
  const all = [
    ...Object.entries(indexes).map(([index, names]) => ({ name: index, isUnique: false, columns: names })),
    ...Object.entries(uniqueIndexes).map(([index, names]) => ({ name: index, isUnique: true, columns: names })),
  ];
  const invalid = all.find((index) => !Array.isArray(index.columns));
  if (invalid !== undefined) throw new InvalidArgumentError(`index ${invalid.name}: expected an array of column names`);
  checkCount(name, 'indexes', all.length);
  for (const key of [[primaryKey].flat(), ...all.map((index) => index.columns)])
    checkCount(name, 'columns in a key', key.length);
  const table: StoredTable = {
    id: 0,
    name,
    columns: Object.entries(columns).map(([column, type], i) => {
      const generator = Object.hasOwn(generated, column) ? generated[column] : undefined;
      return { id: i + 1, name: column, type, ...(generator && { generated: generator }) };
    }),
    primaryKey: typeof primaryKey === 'string' ? [primaryKey] : [...primaryKey],
    indexes: all.map((index, i) => ({ id: i + 1, state: 'public', ...index, columns: [...index.columns] })),
    ...(ttl !== undefined && { ttl: ttlOf(ttl) }),
  };
  const layout = new Layout(table);
  check(layout);
  checkColumnOptions(layout, definition);
  return constrained(table, declaredConstraints(table, definition));
}

/** Gives a table that is not stored yet these constraints and their indexes. Throws InvalidArgumentError. */
export function constrained(before: StoredTable, constraints: readonly StoredConstraint[]): StoredTable {
  if (constraints.length === 0) return before;
  const table = withConstraints(before, constraints);
  checkCount(table.name, 'indexes', table.indexes.length);
  const layout = new Layout(table);
  check(layout);
  constraintsOf(layout);
  return table;
}

export function ttlOf(ttl: unknown): StoredTtl {
  const { column, seconds = 0, ...unknown } = isPlain(ttl) ? ttl : ({} as Record<string, unknown>);
  const isDuration = typeof seconds === 'number' && Number.isFinite(seconds) && seconds >= 0;
  if (typeof column === 'string' && isDuration && Object.keys(unknown).length === 0) return { column, seconds };
  throw new InvalidArgumentError(`invalid ttl ${JSON.stringify(ttl)}: declare it as ${TTL_EXAMPLE}`);
}

function checkColumnOptions(layout: Layout, { generated = {}, defaults = {} }: AnyDefinition): void {
  if (!isPlain(generated) || !isPlain(defaults)) {
    throw new InvalidArgumentError(
      "generated and defaults must be objects by column name, as in generated: { id: 'increment' }",
    );
  }
  for (const [name, generator] of Object.entries(generated)) {
    const column = layout.column(name);
    checkChoice(`generated.${name}`, generator, ['increment', 'uuid']);
    if (generator === 'increment' && !(layout.hasIntHandles && column === layout.primary[0])) {
      throw new InvalidArgumentError(`column ${name}: 'increment' requires a primary key of one int or bigint column`);
    }
    if (generator === 'uuid' && !column.spelled.startsWith('text')) {
      throw new InvalidArgumentError(`column ${name}: 'uuid' requires a text column, not ${column.spelled}`);
    }
  }
  for (const [name, value] of Object.entries(defaults)) {
    const column = layout.column(name);
    if (Object.hasOwn(generated, name))
      throw new InvalidArgumentError(`column ${name} cannot both be generated and have a default`);
    if (typeof value !== 'function' && value !== undefined) column.toStored(value);
  }
  const expiry = layout.ttl?.column;
  if (expiry !== undefined && !expiry.spelled.startsWith('datetime')) {
    throw new InvalidArgumentError(`the ttl column ${expiry.name} must be a datetime, not ${expiry.spelled}`);
  }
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
 * Returns the stored table plus the nullable columns, indexes, generators and TTL that `wanted` adds, or `stored`
 * itself if there are none. `wanted` may omit all of these and use former names, as an earlier release of the
 * application does; the table keeps them. Throws {@link TableChangedError} on any other difference.
 */
export function migrated(stored: StoredTable, wanted: StoredTable): StoredTable {
  const conflict = migrationConflict(stored, wanted.columns);
  if (conflict !== undefined) throw new TableChangedError(stored.name, [conflict]);
  const currentName = (name: string): string => findNamed(stored.columns, name)?.name ?? name;
  const wantedIndexes = wanted.indexes.map((index) => ({ ...index, columns: index.columns.map(currentName) }));
  const columns = compared(
    'column',
    stored.columns.filter(({ becomes }) => becomes === undefined),
    wanted.columns,
    (one, { type }) => acceptsType(one, type),
    ({ type }) => type,
  );
  const indexes = compared(
    'index',
    stored.indexes,
    wantedIndexes,
    (a, b) => shownIndex(a) === shownIndex(b),
    shownIndex,
  );
  const needed = columns.added.filter(({ type }) => !type.endsWith('?'));
  const changes = [
    ...needed.map(
      ({ name }) => `column ${name} is new and must be nullable, because existing rows have no value for it`,
    ),
    ...columns.changes,
    ...columns.omitted
      .filter(({ type, wasNullable }) => !type.endsWith('?') && wasNullable !== true)
      .map(({ name }) => `column ${name} is missing`),
    ...indexes.changes,
    ...(wanted.constraints ?? []).flatMap((one) => constraintChange(stored, one) ?? []),
  ];
  const [before, after] = [stored.primaryKey.join(', '), wanted.primaryKey.map(currentName).join(', ')];
  if (before !== after) changes.push(`the primary key is ${before}, not ${after}`);
  const changing = hiddenColumn(stored)?.becomes;
  for (const index of indexes.added.filter((one) => one.columns.some((name) => name === changing))) {
    changes.push(
      `index ${index.name} cannot be added while migration "${stored.rewrite?.migration}" changes its column`,
    );
  }
  if (changes.length > 0) throw new TableChangedError(stored.name, changes);
  if (columns.added.length > 0) checkCount(stored.name, 'columns', stored.columns.length + columns.added.length);
  const ttl = wanted.ttl && { ...wanted.ttl, column: currentName(wanted.ttl.column) };
  const withGenerator = (column: StoredColumn): StoredColumn => {
    const generated = wanted.columns.find(({ name }) => currentName(name) === column.name)?.generated;
    return generated === undefined ? column : { ...column, generated };
  };
  const table: StoredTable = {
    ...stored,
    columns: [...stored.columns.map(withGenerator), ...renumbered([{ id: lastColumnId(stored) }], columns.added)],
    indexes: [
      ...stored.indexes,
      ...renumbered([...stored.indexes, { id: stored.lastDroppedIndexId ?? 0 }], indexes.added).map((index) => ({
        ...index,
        state: 'deleting' as const,
      })),
    ],
    ...(ttl && ttl.column !== changing && mayAdopt(stored, ttl) && { ttl }),
  };
  return JSON.stringify(table) === JSON.stringify(stored) ? stored : table;
}

/** Whether the table has this constraint of a definition. */
export function hasConstraint(stored: StoredTable, { name, rule }: StoredConstraint): boolean {
  return stored.constraints?.some((one) => one.name === name && isSameRule(stored, one.rule, rule)) === true;
}

/** Only a migration changes the constraints of a table, because their rows must be verified before the table is used. */
function constraintChange(stored: StoredTable, wanted: StoredConstraint): string | undefined {
  const { name, rule } = wanted;
  if (hasConstraint(stored, wanted) || stored.droppedConstraints?.includes(name) === true) return undefined;
  const step = { check: 'addCheck', reference: 'addReference', exclusion: 'addExclusion' }[rule.kind];
  return stored.constraints?.some((one) => one.name === name) === true
    ? `constraint ${name} has changed, so call dropConstraint() and ${step}() in a migration`
    : `constraint ${name} is new, so add it with ${step}() in a migration, which verifies the existing rows`;
}

/**
 * A definition does not tell whether it is older or newer than the table. It may therefore set the first TTL of a
 * table and extend it, but only `setTtl` makes rows expire earlier than they did under another definition.
 */
function mayAdopt({ ttl, hadTtl }: StoredTable, wanted: StoredTtl): boolean {
  return ttl === undefined ? hadTtl !== true : ttl.column === wanted.column && ttl.seconds <= wanted.seconds;
}

/** Returns a warning if the table did not adopt the TTL of a definition. */
export function ttlWarning({ name, columns, ttl }: StoredTable, wanted: StoredTtl | undefined): string | undefined {
  if (wanted === undefined) return undefined;
  if (findNamed(columns, wanted.column)?.name === ttl?.column && wanted.seconds === ttl?.seconds) return undefined;
  const shown = (one: StoredTtl): string => `${one.seconds} s after ${one.column}`;
  const kept = ttl === undefined ? 'its TTL was dropped' : `it keeps its TTL of ${shown(ttl)}`;
  return (
    `table ${name}: the TTL of the definition (${shown(wanted)}) is not applied, because it may be that of an ` +
    `earlier release; ${kept}. To apply it, call setTtl() in a migration`
  );
}

function shownIndex({ isUnique, columns }: StoredIndex): string {
  return `${isUnique ? 'unique ' : ''}on ${columns.join(', ')}`;
}

function compared<T extends StoredColumn | StoredIndex>(
  what: string,
  stored: readonly T[],
  wanted: readonly T[],
  isCompatible: (stored: T, wanted: T) => boolean,
  shown: (one: T) => string,
): { readonly added: readonly T[]; readonly omitted: readonly T[]; readonly changes: readonly string[] } {
  const added: T[] = [];
  const changes: string[] = [];
  const used = new Map<T, string>();
  for (const one of wanted) {
    const known = findNamed(stored, one.name);
    if (known === undefined) added.push(one);
    else if (used.has(known)) {
      changes.push(
        `${used.get(known)} and ${one.name} are names of one ${what}, which was renamed; choose another name`,
      );
    } else {
      used.set(known, one.name);
      if (!isCompatible(known, one)) changes.push(`${what} ${one.name} is ${shown(known)}, not ${shown(one)}`);
    }
  }
  return { added, omitted: stored.filter((one) => !used.has(one)), changes };
}

function renumbered<T extends { readonly id: number }>(
  stored: readonly { readonly id: number }[],
  added: readonly T[],
): T[] {
  const last = Math.max(0, ...stored.map(({ id }) => id));
  return added.map((one, i) => ({ ...one, id: last + i + 1 }));
}
