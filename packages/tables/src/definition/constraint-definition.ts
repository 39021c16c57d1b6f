/** Converts the constraints that a definition or a migration declares, and finds the indexes that they need. */

import { isPlain } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { checkArgument, checkOptions, NAME, oneOf, rule } from '@tessera/client-core/option-check';
import { checkCount } from './alter-table.ts';
import { storedConditionOf } from './check-condition.ts';
import { constraintsOf } from './constraints.ts';
import type { AnyDefinition, TableExclusion, TableReference } from './definition.ts';
import { Layout } from './layout.ts';
import { currentRule, keyColumnsOf } from './stored-constraint.ts';
import type {
  ConstraintRule,
  IndexShape,
  StoredCondition,
  StoredConstraint,
  StoredIndex,
  StoredTable,
} from './stored-table.ts';

const areNames = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((name) => NAME(name) === undefined) && new Set(value).size === value.length;
const COLUMNS = rule((value) => areNames(value) && value.length > 0, "an array of column names, such as ['userId']");
const EQUAL = rule(areNames, "an array of column names, such as ['room']");
const RANGE = rule(
  (value) => areNames(value) && value.length === 2,
  "two column names, such as ['startsAt', 'endsAt']",
);
const OBJECT = rule(isPlain, 'an object');
const ON_DELETE = oneOf('restrict', 'cascade', 'set null');

/** Converts and validates one constraint of `table`. Throws InvalidArgumentError. */
export function constraintOf(
  table: StoredTable,
  kind: ConstraintRule['kind'],
  name: string,
  declared: unknown,
): StoredConstraint {
  checkArgument(`table ${table.name}`, `the name of a ${kind}`, name, NAME);
  try {
    const constraint = { name, rule: currentRule(table, ruleOf(new Layout(table), kind, declared)) };
    constraintsOf(new Layout({ ...table, constraints: [constraint] }));
    return constraint;
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw new InvalidArgumentError(`table ${table.name}: constraint ${name}: ${error.message}`);
  }
}

function ruleOf(layout: Layout, kind: ConstraintRule['kind'], declared: unknown): ConstraintRule {
  if (kind === 'check') return { kind, condition: storedConditionOf(declared, layout) };
  checkArgument(kind, 'its definition', declared, OBJECT);
  if (kind === 'reference') {
    checkOptions(kind, declared as TableReference, { columns: true, table: true, onDelete: ON_DELETE });
    const { columns, table, onDelete = 'restrict' } = declared as TableReference;
    checkArgument(kind, 'columns', columns, COLUMNS);
    checkArgument(kind, 'table', table, NAME);
    return { kind, columns: [...columns], table, onDelete };
  }
  checkOptions(kind, declared as TableExclusion, { equal: true, range: true, where: true });
  const { equal, range, where } = declared as TableExclusion;
  checkArgument(kind, 'equal', equal, EQUAL);
  checkArgument(kind, 'range', range, RANGE);
  if (range.some((name) => equal.includes(name)))
    throw new InvalidArgumentError('a column cannot be both in equal and in the range');
  const exclusion = { kind, equal: [...equal], range: [...range] } as const;
  if (where === undefined) return exclusion;
  const condition = storedConditionOf(where, layout);
  const keyed = [...equal, ...range].map((name) => layout.column(name));
  const fixed = [...new Set(fixedBy(condition))].filter(
    (name) => !keyed.includes(layout.column(name)) && !layout.column(name).isJson,
  );
  return { ...exclusion, where: condition, ...(fixed.length > 0 && { fixed }) };
}

/** The columns that have the same value in all rows which satisfy the condition. */
function fixedBy(condition: StoredCondition): string[] {
  if ('and' in condition) return condition.and.flatMap(fixedBy);
  return 'values' in condition && (condition.operator === '=' || condition.operator === 'is null')
    ? [condition.column]
    : [];
}

/** The constraints of a definition, whose columns are those of `table`. Throws InvalidArgumentError. */
export function declaredConstraints(table: StoredTable, definition: AnyDefinition): StoredConstraint[] {
  return (['check', 'reference', 'exclusion'] as const).flatMap((kind) => {
    const { [`${kind}s` as const]: declared = {} } = definition;
    checkArgument('table', `${kind}s`, declared, OBJECT);
    return Object.entries(declared).map(([name, one]) => constraintOf(table, kind, name, one));
  });
}

/** Whether a key with these columns finds the rows for a rule. */
function serves(table: StoredTable, columns: readonly string[], rule: ConstraintRule): boolean {
  return keyColumnsOf(currentRule(table, rule)).every((name, i) => columns[i] === name);
}

/** The index that serves a rule: a complete one if possible. It is undefined if there is none, or the primary key does. */
export function servingIndex(table: StoredTable, rule: ConstraintRule): StoredIndex | undefined {
  if (serves(table, table.primaryKey, rule)) return undefined;
  const usable = table.indexes.filter(
    ({ columns, isDropped, becomes }) => !isDropped && becomes === undefined && serves(table, columns, rule),
  );
  // The build of a unique index can fail for reasons that the constraint does not share.
  return usable.find(({ state }) => state === 'public') ?? usable.find(({ isUnique }) => !isUnique);
}

/** The index to add for a constraint, if the table has no key that serves it. Throws InvalidArgumentError. */
export function missingIndex(table: StoredTable, { name, rule }: StoredConstraint): IndexShape | undefined {
  if (serves(table, table.primaryKey, rule) || servingIndex(table, rule) !== undefined) return undefined;
  const columns = keyColumnsOf(rule);
  checkCount(table.name, 'columns in a key', columns.length);
  if (!table.indexes.some((index) => index.name === name)) return { name, isUnique: false, columns };
  throw new InvalidArgumentError(
    `table ${table.name}: constraint ${name} needs an index on (${columns.join(', ')}), but another index has its name`,
  );
}

/** Adds constraints, and the indexes that they need, to a table that is not stored yet. Throws InvalidArgumentError. */
export function withConstraints(before: StoredTable, constraints: readonly StoredConstraint[]): StoredTable {
  let table = before;
  for (const constraint of constraints) {
    const missing = missingIndex(table, constraint);
    const added = missing === undefined ? [] : [{ id: table.indexes.length + 1, state: 'public' as const, ...missing }];
    table = withConstraint({ ...table, indexes: [...table.indexes, ...added] }, constraint);
  }
  return table;
}

/** Adds a constraint to a table that has a key for it. Throws InvalidArgumentError. */
export function withConstraint(table: StoredTable, constraint: StoredConstraint): StoredTable {
  const { constraints = [] } = table;
  if (constraints.some(({ name }) => name === constraint.name))
    throw new InvalidArgumentError(`table ${table.name}: two constraints have the name ${constraint.name}`);
  checkCount(table.name, 'constraints', constraints.length + 1);
  const { index: _, ...unbound } = constraint;
  const index = servingIndex(table, constraint.rule);
  return { ...table, constraints: [...constraints, { ...unbound, ...(index && { index: index.name }) }] };
}
