/** The public description of a stored table. */
import { Column } from './column.ts';
import { describeRule } from './constraints.ts';
import type { AnyDefinition, ColumnName, Columns, Indexes } from './definition.ts';
import { defaultOf } from './layout.ts';
import { currentRule } from './stored-constraint.ts';
import type { ConstraintRule, StoredConstraint } from './stored-table.ts';
import { type StoredIndex, type StoredTable, visibleColumns } from './stored-table.ts';

/** A stored table, as `client.tables()` and `table.describe()` report it. */
export interface TableInfo {
  readonly name: string;
  /** The id in the table's keys. */
  readonly id: number;
  /** The current definition, which `client.table` accepts. It has no defaults and no constraints. */
  readonly definition: AnyDefinition;
  /** The defaults that migrations have stored, by column. It is absent if there are none. */
  readonly defaults?: Readonly<Record<string, unknown>>;
  readonly indexes: readonly IndexInfo[];
  /** The checks, references and exclusions. It is absent if there are none. */
  readonly constraints?: readonly ConstraintInfo[];
}

/** A constraint of a stored table. */
export interface ConstraintInfo {
  readonly name: string;
  /** A constraint that is `validating` is enforced on writes, but older rows may still violate it. */
  readonly state: 'ready' | 'validating';
  /** The rule for people to read, such as `balance >= 0`. */
  readonly description: string;
  /** The rule as JSON. */
  readonly rule: ConstraintRule;
}

/** An index of a stored table. */
export interface IndexInfo {
  readonly name: string;
  readonly columns: readonly string[];
  readonly unique: boolean;
  /** Only a `ready` index is used by queries, and guarantees uniqueness whatever definition a writer has. */
  readonly state: 'ready' | 'building' | 'failed' | 'dropping';
  /** Why the build of a `failed` index failed. */
  readonly error?: string;
}

export function infoOf(table: StoredTable): TableInfo {
  const { id, name, primaryKey, ttl } = table;
  const columns = visibleColumns(table);
  const indexes = table.indexes.filter(({ becomes }) => becomes === undefined);
  const indexesOf = (unique: boolean): Indexes<Columns> => {
    const kept = indexes.filter(({ isUnique, isDropped }) => isUnique === unique && isDropped !== true);
    return Object.fromEntries(kept.map((index) => [index.name, [...index.columns] as [ColumnName<Columns>]]));
  };
  const generated = columns.flatMap((column) => (column.generated ? [[column.name, column.generated] as const] : []));
  const definition: AnyDefinition = {
    name,
    columns: Object.fromEntries(columns.map((column) => [column.name, column.type])) as Columns,
    primaryKey: primaryKey.length === 1 ? (primaryKey[0] as string) : ([...primaryKey] as [string]),
    indexes: indexesOf(false),
    uniqueIndexes: indexesOf(true),
    ...(generated.length > 0 && { generated: Object.fromEntries(generated) }),
    ...(ttl && { ttl: { ...ttl } }),
  };
  const defaults = columns.flatMap((stored) => {
    const column = new Column(stored.id, stored.name, stored.type, 0);
    return stored.default === undefined ? [] : [[stored.name, column.fromStored(defaultOf(stored, column))] as const];
  });
  return {
    name,
    id,
    definition,
    ...(defaults.length > 0 && { defaults: Object.fromEntries(defaults) }),
    indexes: indexes.map(indexInfoOf),
    ...(table.constraints && { constraints: table.constraints.map((one) => constraintInfoOf(table, one)) }),
  };
}

function constraintInfoOf(
  table: StoredTable,
  { name, rule: stored, validatingSince }: StoredConstraint,
): ConstraintInfo {
  const rule = currentRule(table, stored);
  return { name, state: validatingSince === undefined ? 'ready' : 'validating', description: describeRule(rule), rule };
}

function indexInfoOf({ name, columns, isUnique, state, isDropped, failure }: StoredIndex): IndexInfo {
  const index = { name, columns: [...columns], unique: isUnique };
  if (isDropped === true) return { ...index, state: 'dropping' };
  if (state === 'public') return { ...index, state: 'ready' };
  return failure === undefined ? { ...index, state: 'building' } : { ...index, state: 'failed', error: failure };
}
