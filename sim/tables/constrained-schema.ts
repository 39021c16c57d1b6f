/**
 * Drawn tables with drawn checks, references and exclusions, and drawn writes to them. References may point to their own
 * table, and form cycles. Keys have few values, so that most writes touch rows that others depend on.
 */
import type { Prng } from '@tessera/base';
import {
  type AnyDefinition,
  type AnyTable,
  type Check,
  ConstraintError,
  DuplicateRowError,
  type Migration,
  op,
  type TableExclusion,
  type TableReference,
} from '@tessera/client';
import { EXPIRY, INT, KINDS, type Kind, type PlainRow, SMALL_INT } from './schema.ts';

export type Condition =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Condition[] }
  | { readonly kind: 'not'; readonly part: Condition }
  | { readonly kind: 'null'; readonly column: string }
  | { readonly kind: 'equals'; readonly column: string; readonly value: unknown }
  | { readonly kind: 'in'; readonly column: string; readonly values: readonly unknown[] }
  | { readonly kind: 'like'; readonly column: string; readonly pattern: string }
  | { readonly kind: 'value'; readonly column: string; readonly operator: Order; readonly value: unknown }
  | { readonly kind: 'columns'; readonly column: string; readonly operator: Order; readonly other: string };

const ORDERS = ['ne', 'lt', 'lte', 'gt', 'gte'] as const;
export type Order = (typeof ORDERS)[number];

export interface DrawnColumn {
  readonly kind: Kind;
  readonly isNullable: boolean;
  /** The values that writes use. */
  readonly values: readonly unknown[];
}

export interface DrawnTable {
  readonly name: string;
  readonly columns: Map<string, DrawnColumn>;
  readonly primaryKey: readonly [string, ...string[]];
  readonly checks: readonly Condition[];
  readonly references: TableReference[];
  readonly exclusion: (Omit<TableExclusion, 'where'> & { readonly where: Condition | undefined }) | undefined;
  readonly indexes: Readonly<Record<string, readonly [string, ...string[]]>>;
}

export type ConstrainedWrite = { readonly table: DrawnTable } & (
  | { readonly kind: 'insert' | 'upsert'; readonly rows: readonly PlainRow[] }
  | { readonly kind: 'patch'; readonly key: PlainRow; readonly changes: PlainRow; readonly increment: number }
  /** Deletes the rows that have these first values in their primary key. */
  | { readonly kind: 'delete'; readonly key: PlainRow }
  | { readonly kind: 'delete many'; readonly column: string; readonly values: readonly unknown[] }
);

const TABLES = 3;
/** Every table has a counter, which a check may bound. */
export const COUNTER = 'n';

export class ConstrainedSchema {
  readonly tables: DrawnTable[] = [];

  constructor(prng: Prng) {
    const column = (kind: Kind, isNullable: boolean, count = kind.values.length): DrawnColumn => ({
      kind,
      isNullable,
      values: Array.from({ length: count }, () => prng.pick(kind.values)),
    });
    for (let i = 0; i < TABLES; i++) {
      const [pair, bound] = [prng.pick(KINDS), prng.pick([INT, INT, prng.pick(KINDS)])];
      const owner = this.tables.find(({ primaryKey }) => primaryKey.length === 1);
      const shape = prng.pick(['single', 'single', 'composite', 'owned', 'booked'] as const);
      const isOwned = shape === 'owned' && owner !== undefined;
      const columns = new Map<string, DrawnColumn>([
        [
          'id',
          isOwned ? (owner.columns.get('id') as DrawnColumn) : column(prng.pick([INT, prng.pick(KINDS)]), false, 5),
        ],
        [COUNTER, column(SMALL_INT, true)],
        ['x', column(pair, true)],
        ['y', column(pair, true)],
        ['room', column(prng.pick(KINDS), shape !== 'booked', 2)],
        ['lo', column(bound, shape !== 'booked')],
        ['hi', column(bound, true)],
      ]);
      if (shape === 'composite' || isOwned) columns.set('part', column(prng.pick(KINDS), false, 3));
      const primaryKey =
        shape === 'booked'
          ? (['room', 'lo'] as const)
          : columns.has('part')
            ? (['id', 'part'] as const)
            : (['id'] as const);
      const table = { name: `t${i}`, columns, primaryKey };
      const lenient = (): Condition => ({
        kind: 'or',
        parts: [drawCondition(prng, columns, 2), drawCondition(prng, columns, 1)],
      });
      const bounded: Condition = { kind: 'value', column: COUNTER, operator: 'gte', value: -1 };
      const where = prng.chance(0.5) ? drawCondition(prng, columns, 1) : undefined;
      const equal = prng.chance(0.85) ? ['room'] : [];
      this.tables.push({
        ...table,
        checks: [...(prng.chance(0.6) ? [bounded] : []), ...(prng.chance(0.5) ? [lenient()] : [])],
        references: isOwned
          ? [{ columns: ['id'], table: owner.name, onDelete: prng.pick(['cascade', 'restrict']) }]
          : [],
        exclusion: shape === 'booked' || prng.chance(0.4) ? { equal, range: ['lo', 'hi'], where } : undefined,
        indexes: prng.chance(0.3) ? { wide: ['room', 'lo', COUNTER] } : {},
      });
    }
    for (const [i, table] of this.tables.entries()) {
      for (let count = prng.int(i === 0 ? 0 : 1, 3); count > 0; count--) {
        const j = prng.int(0, prng.chance(0.3) ? TABLES : i + 1);
        const parent = this.tables[j] as DrawnTable;
        // SQLite ignores the collation when a row references itself.
        if (j === i && parent.primaryKey.some((name) => parent.columns.get(name)?.kind.sqlCollation)) continue;
        const onDelete = prng.pick(['restrict', 'cascade', 'cascade', 'set null'] as const);
        const isNullable = onDelete === 'set null' || j >= i || prng.chance(0.6);
        const names = parent.primaryKey.map((name) => {
          table.columns.set(`r${count}${name}`, { ...(parent.columns.get(name) as DrawnColumn), isNullable });
          return `r${count}${name}`;
        });
        table.references.push({ columns: names, table: parent.name, onDelete });
      }
    }
    for (const { name, columns } of this.tables) {
      const isParent = this.tables.some(({ references }) => references.some(({ table }) => table === name));
      if (!isParent && prng.chance(0.7))
        columns.set('expiry', { kind: EXPIRY, isNullable: true, values: EXPIRY.values });
    }
  }

  /** Creates the tables. A reference to a later table is added after it. */
  get migrations(): Migration[] {
    const isLate = ({ name }: DrawnTable, { table }: TableReference): boolean => table > name;
    const definitionOf = (table: DrawnTable): AnyDefinition =>
      ({
        name: table.name,
        columns: Object.fromEntries(
          Array.from(table.columns, ([name, { kind, isNullable }]) => [
            name,
            `${kind.type}${isNullable ? '?' : ''}` as never,
          ]),
        ),
        primaryKey: table.primaryKey,
        indexes: table.indexes,
        ...(table.columns.has('expiry') && { ttl: { column: 'expiry' } }),
        checks: Object.fromEntries(table.checks.map((one, i) => [`check${i}`, filterOf(one)])),
        references: Object.fromEntries(
          table.references.flatMap((one, i) => (isLate(table, one) ? [] : [[`reference${i}`, one]])),
        ),
        exclusions: table.exclusion && {
          exclusion: { ...table.exclusion, where: table.exclusion.where && filterOf(table.exclusion.where) },
        },
      }) as AnyDefinition;
    const up: Migration['up'] = async (m) => {
      for (const table of this.tables) await m.createTable(definitionOf(table));
      for (const table of this.tables)
        for (const [i, one] of table.references.entries())
          if (isLate(table, one)) await m.addReference(table.name, `reference${i}`, one);
    };
    return [{ name: 'tables', up }];
  }

  /** A write that a constraint may forbid together with the insert of `row`: the deletion of its parent, or a row with its range. */
  rival(prng: Prng, table: DrawnTable, row: PlainRow): ConstrainedWrite {
    const reference = table.references[prng.int(0, table.references.length + (table.exclusion ? 2 : 1))];
    const parent = this.tables.find(({ name }) => name === reference?.table);
    const key = parent?.primaryKey.map((name, i) => [name, row[`${reference?.columns[i]}`]] as const) ?? [];
    if (parent !== undefined && key.every(([, value]) => value !== null))
      return { table: parent, kind: 'delete', key: Object.fromEntries(key) };
    const name = table.primaryKey.at(-1) as string;
    return { table, kind: 'upsert', rows: [{ ...row, [name]: prng.pick(table.columns.get(name)?.values ?? []) }] };
  }

  /** Without `byCondition`, the write names its rows by their primary keys. */
  write(prng: Prng, byCondition: boolean): ConstrainedWrite {
    const table = prng.pick(this.tables);
    const draw = (names: Iterable<string>, mayExpire: boolean): PlainRow =>
      Object.fromEntries(
        Array.from(names, (name) => {
          const { isNullable, values } = table.columns.get(name) as DrawnColumn;
          const isNull = isNullable && prng.chance(name === 'lo' || name === 'hi' ? 0.08 : 0.35);
          return [name, isNull || (name === 'expiry' && !mayExpire) ? null : prng.pick(values)];
        }),
      );
    const row = (mayExpire: boolean): PlainRow => {
      const drawn = draw(table.columns.keys(), mayExpire);
      const { values } = (table.columns.get('lo') as DrawnColumn).kind;
      const at = values.indexOf(drawn['lo']);
      // Most ranges are short, so that several fit.
      return at < 0 || prng.chance(0.3) ? drawn : { ...drawn, hi: values[at + prng.int(0, 3)] ?? null };
    };
    const dice = prng.int(0, 100);
    if (dice < 55) {
      const count = prng.pick([1, 1, 1, 2, 3]);
      return {
        table,
        kind: prng.pick(['insert', 'upsert', 'upsert']),
        rows: Array.from({ length: count }, () => row(count === 1)),
      };
    }
    const key = draw(table.primaryKey, false);
    if (dice < 82) {
      const names = table.columns
        .keys()
        .filter((name) => !table.primaryKey.includes(name) && name !== COUNTER && prng.chance(0.2));
      return { table, kind: 'patch', key, changes: draw(names, true), increment: prng.int(-2, 3) };
    }
    if (dice < 95 || !byCondition) return { table, kind: 'delete', key };
    const [column] = table.primaryKey;
    if (dice < 98) return { table, kind: 'delete', key: { [column]: key[column] } };
    return {
      table,
      kind: 'delete many',
      column,
      values: Array.from({ length: 3 }, () => draw([column], false)[column]),
    };
  }
}

function drawCondition(prng: Prng, columns: ReadonlyMap<string, DrawnColumn>, depth: number): Condition {
  const dice = prng.int(depth > 0 ? 0 : 3, 12);
  const part = (): Condition => drawCondition(prng, columns, depth - 1);
  if (dice < 2) return { kind: prng.pick(['and', 'or']), parts: [part(), part()] };
  if (dice < 3) return { kind: 'not', part: part() };
  const [column, operator] = [prng.pick(['x', 'y', COUNTER]), prng.pick(ORDERS)];
  const { kind, values } = columns.get(column) as DrawnColumn;
  if (dice < 4) return { kind: 'null', column };
  if (dice === 11) return { kind: 'equals', column, value: prng.pick(values) };
  if (dice < 5) return { kind: 'in', column, values: Array.from({ length: prng.int(0, 5) }, () => prng.pick(values)) };
  if (dice < 7) return { kind: 'columns', column: 'x', operator, other: 'y' };
  if (dice < 9 && kind.type === 'text')
    return { kind: 'like', column, pattern: prng.pick(['a%', '_', '%\\%', '%c_e%i', '%']) };
  return { kind: 'value', column, operator, value: prng.pick(values) };
}

function filterOf(condition: Condition): Check {
  switch (condition.kind) {
    case 'and':
    case 'or':
      return op[condition.kind](...(condition.parts.map(filterOf) as never[]));
    case 'not':
      return op.not(filterOf(condition.part) as never);
    case 'null':
      return { [condition.column]: op.isNull() };
    case 'equals':
      return { [condition.column]: condition.value as never };
    case 'in':
      return { [condition.column]: op.in(condition.values as never[]) };
    case 'like':
      return { [condition.column]: op.like(condition.pattern) };
    case 'value':
      return { [condition.column]: op[condition.operator](condition.value as never) };
    case 'columns':
      return { [condition.column]: op[condition.operator](op.column(condition.other)) };
  }
}

/** Returns whether the write was accepted. Rejects with any error that is not a violation. */
export async function executeWrite(table: AnyTable, write: ConstrainedWrite): Promise<boolean> {
  try {
    await start(table, write);
    return true;
  } catch (error) {
    if (error instanceof ConstraintError || error instanceof DuplicateRowError) return false;
    throw error;
  }
}

function start(table: AnyTable, write: ConstrainedWrite): Promise<unknown> {
  if ('rows' in write) return table[write.kind](write.rows as never[]);
  if (write.kind === 'delete many') return table.filter({ [write.column]: op.in(write.values as never[]) }).delete();
  const key = Object.values(write.key) as never;
  if (write.kind === 'patch')
    return table.patch(key, { ...write.changes, [COUNTER]: op.increment(write.increment) } as never);
  return Object.keys(write.key).length < write.table.primaryKey.length
    ? table.filter(write.key as never).delete()
    : table.delete(key);
}
