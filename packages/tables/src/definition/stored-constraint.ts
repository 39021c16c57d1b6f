/**
 * The names in stored constraints, and what the rest of a definition must keep for them. A constraint names its columns and
 * its index as they were called when it was added, because a rename keeps the former names.
 *
 * Linked tables are named without their namespace, so that no stored name can lead out of it, and a restore can change IDs.
 */
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { namespaceOfTable } from '@tessera/codec';
import { type ConstraintRule, findNamed, hiddenColumn, type StoredTable } from './stored-table.ts';

/** The columns by which writers look up rows for a rule. */
export function keyColumnsOf(rule: ConstraintRule): readonly string[] {
  return rule.kind === 'check'
    ? []
    : rule.kind === 'reference'
      ? rule.columns
      : [...rule.equal, ...(rule.fixed ?? []), rule.range[0]];
}

/** Returns a copy of the rule in which `rename` has replaced each column name. */
export function withColumnNames(rule: ConstraintRule, rename: (name: string) => string): ConstraintRule {
  const replace = (field: string, value: unknown): unknown => {
    if (field === 'column' || field === 'other') return rename(value as string);
    return ['columns', 'equal', 'fixed', 'range'].includes(field) ? (value as string[]).map(rename) : value;
  };
  return JSON.parse(JSON.stringify(rule, replace));
}

export function columnsOf(rule: ConstraintRule): string[] {
  const names = new Set<string>();
  withColumnNames(rule, (name) => (names.add(name) && name) as string);
  return [...names];
}

/** The rule with the names that its columns have in `table` now. */
export function currentRule({ columns }: StoredTable, rule: ConstraintRule): ConstraintRule {
  return withColumnNames(rule, (name) => findNamed(columns, name)?.name ?? name);
}

export function isSameRule(table: StoredTable, a: ConstraintRule, b: ConstraintRule): boolean {
  return JSON.stringify(currentRule(table, a)) === JSON.stringify(currentRule(table, b));
}

/** The name of a table without its namespace. */
export function localName(name: string): string {
  const namespace = namespaceOfTable(name);
  return namespace === undefined ? name : name.slice(namespace.length + 1);
}

/** The full name of the table that the definition of `from` calls `local`. Throws InvalidArgumentError. */
export function linkedName(from: string, local: string): string {
  const namespace = namespaceOfTable(from);
  const name = namespace === undefined ? local : `${namespace}/${local}`;
  if (namespaceOfTable(name) === namespace) return name;
  throw new InvalidArgumentError(`table ${from} cannot be linked with table ${name}, which belongs to another app`);
}

/** The full names of the tables that `table` references, which may include itself. */
export function parentNames({ name, constraints = [] }: StoredTable): string[] {
  const names = constraints.flatMap(({ rule }) => (rule.kind === 'reference' ? [linkedName(name, rule.table)] : []));
  return [...new Set(names)];
}

/** The full names of the tables that reference `table`, which may include itself. */
export function childNames(table: StoredTable): string[] {
  const others = (table.referencedBy ?? []).map((local) => linkedName(table.name, local));
  return parentNames(table).includes(table.name) ? [table.name, ...others] : others;
}

/** Throws InvalidArgumentError if a schema change takes away something that a constraint needs. */
export function checkDependencies(table: StoredTable): void {
  const [child] = childNames(table);
  if (child !== undefined && table.ttl !== undefined) {
    throw new InvalidArgumentError(
      `table ${table.name} cannot both have a TTL and be referenced by table ${child}, because its rows would expire ` +
        'while others point to them; delete old rows with filter().delete() instead',
    );
  }
  const replaced = hiddenColumn(table)?.becomes;
  for (const { name, rule, index: indexName } of table.constraints ?? []) {
    const reject = (what: string): never => {
      throw new InvalidArgumentError(
        `table ${table.name}: the constraint ${name} needs ${what}; call dropConstraint() in a migration first`,
      );
    };
    const columns = columnsOf(rule).map((one) => {
      const column = findNamed(table.columns, one);
      return column === undefined || column.name === replaced ? reject(`column ${one} as it is`) : column;
    });
    const index = indexName === undefined ? undefined : findNamed(table.indexes, indexName);
    const isReplaced = index !== undefined && table.indexes.some(({ becomes }) => becomes === index.name);
    if (indexName !== undefined && (index?.state !== 'public' || isReplaced)) reject(`the index ${indexName} as it is`);
    const hasNullable = columns.some(({ id, type }) => type.endsWith('?') && id !== table.rewrite?.columnId);
    if (rule.kind === 'reference' && rule.onDelete === 'set null' && !hasNullable) reject('a nullable column');
  }
}
