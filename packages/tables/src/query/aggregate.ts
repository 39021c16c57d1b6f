/** Aggregation. Each region returns partial aggregates of its rows, and the client merges them. */

import { fromLatin1, isPlain, latin1 } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import {
  ByteSink,
  ColumnType,
  DECIMALS,
  type Decimal,
  FieldType,
  orderOf,
  REALS,
  readRows,
  shownText,
  type Value,
  writeDatums,
  writeKeyDatum,
} from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import { Column, safeNumber } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { ColumnName, Columns, ValueOf } from '../definition/definition.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { candidatesOf } from '../read/candidates.ts';
import { COUNT, countOfRows, type TablePlan, typeOf } from '../read/plan.ts';
import { readRepeatably } from '../read/repeatable.ts';
import type { RowSource } from '../read/row-source.ts';
import { openReader, plannerOf, type RowQuery, readAll, readPartials } from '../read/table-read.ts';
import { type GroupSelection, GroupSelector } from './group-selection.ts';

const { ExecType, ExprType } = tipb;

/** The names of the numeric columns. */
export type NumericName<C extends Columns> = {
  [N in ColumnName<C>]: C[N] extends `${'int' | 'bigint' | 'real' | 'decimal'}${string}` ? N : never;
}[ColumnName<C>];

export type Aggregate<C extends Columns> =
  | 'count'
  | { readonly sum: NumericName<C> }
  | { readonly avg: NumericName<C> }
  | { readonly min: ColumnName<C> }
  | { readonly max: ColumnName<C> };

/** The aggregates to compute, by the name that each has in the result. */
export type Aggregates<C extends Columns> = Readonly<Record<string, Aggregate<C>>>;

type Sum<T> = T extends `bigint${string}` ? bigint : T extends `decimal${string}` ? string : number;
type Average<T> = T extends `decimal${string}` ? string : number;

/** The result type of an aggregate. Except for `count`, it is null if no row has a value. */
export type Result<C extends Columns, A> = A extends 'count'
  ? number
  : A extends { readonly sum: infer N extends keyof C }
    ? Sum<C[N]> | null
    : A extends { readonly avg: infer N extends keyof C }
      ? Average<C[N]> | null
      : A extends { readonly min: infer N extends keyof C } | { readonly max: infer N extends keyof C }
        ? ValueOf<C[N]> | null
        : never;

export type Results<C extends Columns, A extends Aggregates<C>> = { -readonly [Name in keyof A]: Result<C, A[Name]> };

/** The names of the `date` and `datetime` columns. */
export type TimeName<C extends Columns> = {
  [N in ColumnName<C>]: C[N] extends `date${string}` ? N : never;
}[ColumnName<C>];

/** A column, or the day (`2027-01-31`) or month (`2027-01`) of a `date` or `datetime` column in UTC. */
export type GroupKey<C extends Columns> =
  ColumnName<C> | { readonly day: TimeName<C> } | { readonly month: TimeName<C> };

export type GroupRow<C extends Columns, G extends readonly GroupKey<C>[], A extends Aggregates<C>> = {
  -readonly [Key in G[number] as Key extends string ? Key : keyof Key]: Key extends keyof C
    ? ValueOf<C[Key]>
    : string | (ValueOf<C[Key[keyof Key] & keyof C]> & null);
} & Results<C, A>;

const PERIODS: ReadonlyMap<string, string> = new Map([
  ['day', '%Y-%m-%d'],
  ['month', '%Y-%m'],
]);
const DECIMAL = new FieldType({ type: ColumnType.NewDecimal, length: 65 });
const REAL = new FieldType({ type: ColumnType.Double, length: 23, decimal: -1 });

/** One aggregate: the expression for the stores, how to merge partial results, and how to convert the final one. */
interface Fold {
  readonly column: Column | undefined;
  /** A column type that holds every result. */
  readonly spelled: string;
  /** For `min` and `max`, the direction in which the result comes first. */
  readonly isDescending?: boolean;
  expression(plan: TablePlan): tipb.ExprInit;
  readonly types: readonly FieldType[];
  merge(a: Values, b: Values): Values;
  result(parts: Values): unknown;
}

type Combine = (a: Value, b: Value) => Value;

/** Combines two partial results, ignoring nulls. */
function combined(combine: Combine, a: Value | null | undefined, b: Value | null | undefined): Value | null {
  if (a === null || a === undefined) return b ?? null;
  return b === null || b === undefined ? a : combine(a, b);
}

const addCounts: Combine = (a, b) => (a as bigint) + (b as bigint);

function countFold(): Fold {
  return {
    column: undefined,
    spelled: 'real',
    expression: countOfRows,
    types: [COUNT],
    merge: ([a], [b]) => [combined(addCounts, a, b)],
    result: ([count]) => safeNumber((count ?? 0n) as bigint),
  };
}

function extremumFold(column: Column, sign: 1 | -1): Fold {
  const order = orderOf(column.type);
  const tp = sign === 1 ? ExprType.Max : ExprType.Min;
  const further: Combine = (a, b) => (order(b, a) * sign > 0 ? b : a);
  return {
    column,
    spelled: column.spelled.replace(/\??$/, '?'),
    isDescending: sign === 1,
    expression: (plan) => ({ tp, children: [plan.ref(column)], fieldType: typeOf(column.type) }),
    types: [column.type],
    merge: ([a], [b]) => [combined(further, a, b)],
    result: ([value]) => column.fromStored(value ?? null),
  };
}

function sumFold(column: Column, isAverage: boolean): Fold {
  if (!column.isNumeric)
    throw new InvalidArgumentError(`column ${column.name} is not numeric, so it has no sum or average`);
  const isReal = column.type.evalType === 'Real';
  const type = isReal ? REAL : DECIMAL;
  const add = (isReal ? REALS : DECIMALS).add as Combine;
  const isExact = column.isInteger ? column.spelled.startsWith('bigint') && !isAverage : !isReal;
  const tp = isAverage ? ExprType.Avg : ExprType.Sum;
  return {
    column,
    spelled: isExact ? `decimal(65,${Math.min(30, column.type.decimal + (isAverage ? 4 : 0))})?` : 'real?',
    expression: (plan) => ({ tp, children: [plan.ref(column)], fieldType: typeOf(type) }),
    types: isAverage ? [COUNT, type] : [type],
    merge: (a, b) => [...(isAverage ? [combined(addCounts, a[0], b[0])] : []), combined(add, a.at(-1), b.at(-1))],
    result: (parts) => {
      const sum = parts.at(-1) ?? null;
      if (sum === null) return null;
      const count = isAverage ? Number(parts[0]) : 1;
      if (isReal && !Number.isFinite(sum))
        throw new InvalidArgumentError(`the sum of column ${column.name} is too large for the type real`);
      if (isReal) return (sum as number) / count;
      if (column.isInteger) {
        const whole = BigInt((sum as Decimal).toString());
        return isAverage ? Number(whole) / count : column.ofInteger(whole);
      }
      return isAverage ? shownText(DECIMALS.divide(sum as Decimal, DECIMALS.of(count))) : (sum as Decimal).toString();
    },
  };
}

function foldOf(layout: Layout, wanted: Aggregate<Columns>): Fold {
  if (wanted === 'count') return countFold();
  const entries = Object.entries(typeof wanted === 'object' ? (wanted ?? {}) : {});
  const [name = '', column = ''] = entries[0] ?? [];
  if (entries.length !== 1 || !['sum', 'avg', 'min', 'max'].includes(name)) {
    const forms = "'count', or one of { sum }, { avg }, { min } and { max } with a column";
    throw new InvalidArgumentError(`invalid aggregate ${show(wanted)}: expected ${forms}`);
  }
  if (name === 'sum' || name === 'avg') return sumFold(layout.column(column), name === 'avg');
  return extremumFold(layout.column(column), name === 'max' ? 1 : -1);
}

export interface Grouping {
  readonly groups: readonly GroupKey<Columns>[];
  readonly aggregates: Aggregates<Columns>;
  readonly selection: GroupSelection | undefined;
}

/** What the rows are grouped by: the column that it reads, and the column that describes its values. */
interface Group {
  readonly source: Column;
  readonly column: Column;
  expression(plan: TablePlan): tipb.ExprInit;
}

function groupOf(layout: Layout, key: unknown, place: number): Group {
  if (!isPlain(key)) {
    const source = layout.column(key as string);
    return {
      source,
      column: new Column(0, source.name, source.spelled, place),
      expression: (plan) => plan.ref(source),
    };
  }
  const [[period = '', name] = [], ...others] = Object.entries(key);
  const pattern = PERIODS.get(period);
  if (pattern === undefined || others.length > 0)
    throw new InvalidArgumentError(
      `groupBy: expected a column name, { day: column } or { month: column }, not ${show(key)}`,
    );
  const source = layout.column(name as string);
  if (source.type.evalType !== 'DateTime')
    throw new InvalidArgumentError(`groupBy: column ${source.name} is ${source.spelled}, so it has no ${period}`);
  const column = new Column(0, period, 'text?', place);
  return { source, column, expression: (plan) => plan.formatted(source, pattern, column.type) };
}

/** Returns one result per group, sorted by group. Without `groups` there is exactly one result. */
export async function aggregate(source: RowSource, terms: readonly Term[], grouping: Grouping): Promise<object[]> {
  const { layout, work } = source;
  const names = Object.keys(grouping.aggregates);
  const folds = Object.values(grouping.aggregates).map((wanted) => foldOf(layout, wanted));
  const groups = grouping.groups.map((key, place) => groupOf(layout, key, place));
  const extrema = groups.length === 0 && grouping.selection === undefined && extremaOf(source, terms, folds);
  if (extrema) return [Object.fromEntries((await extrema).map((value, i) => [names[i], value]))];
  const columns = groups.map(({ column }) => column);
  const results = folds.map(({ spelled }, i) => new Column(0, names[i] as string, spelled, columns.length + i));
  const clash = groups.find(
    (group, i) =>
      isPlain(grouping.groups[i]) &&
      [...columns, ...results].some((other) => other !== group.column && other.name === group.column.name),
  );
  if (clash !== undefined)
    throw new InvalidArgumentError(`groupBy: two properties of a result have the name "${clash.column.name}"`);
  const selector = grouping.selection && new GroupSelector([...columns, ...results], grouping.selection);
  const finish = (plan: TablePlan): void => {
    const [groupBy, aggFunc] = [groups.map((one) => one.expression(plan)), folds.map((one) => one.expression(plan))];
    plan.add({ tp: ExecType.TypeAggregation, aggregation: { groupBy, aggFunc } });
  };
  const types = [...folds.flatMap((fold) => fold.types), ...columns.map(({ type }) => type)];
  const read = [...groups.map((group) => group.source), ...folds.flatMap(({ column }) => column ?? [])];
  const plan = plannerOf({ terms, ordering: [], limit: Number.POSITIVE_INFINITY, columns: read });
  const isCount = read.length === 0 && folds.length === 1;
  const found = await readRepeatably(source, async (one) =>
    mergeGroups(one, readPartials(one, await plan(one), finish, types, isCount), types, folds, columns),
  );
  if (columns.length === 0 && found.size === 0) found.set('', '');
  const rows: Record<string, unknown>[] = [];
  for await (const slice of work.slices(await work.sorted([...found.keys()], (a, b) => (a < b ? -1 : 1)))) {
    for (const name of slice) {
      const row = decoded(found.get(name) as string, types);
      found.set(name, '');
      const keys = row.slice(-columns.length);
      const parts = partsOf(row, folds);
      const entries = [
        ...columns.map((column, i) => [column.name, column.fromStored(keys[i] ?? null)]),
        ...folds.map((fold, i) => [names[i], fold.result(parts[i] as Values)]),
      ];
      rows.push(Object.fromEntries(entries) as Record<string, unknown>);
    }
  }
  return selector === undefined ? rows : await selector.select(work, rows);
}

/** If all aggregates are minima and maxima of columns by which a key is ordered, each is the first row of a query. */
function extremaOf(source: RowSource, terms: readonly Term[], folds: readonly Fold[]): Promise<unknown[]> | undefined {
  const queries: RowQuery[] = [];
  for (const { column, isDescending } of folds) {
    if (column === undefined || isDescending === undefined) return undefined;
    const hasValue: Term = { kind: 'not', term: { kind: 'test', column, operator: 'is null', values: [] } };
    const ordering = [{ column, isDescending }];
    const query = { terms: column.isNullable ? [...terms, hasValue] : terms, ordering, limit: 1, columns: [column] };
    const { accesses, union = [] } = candidatesOf(source, query);
    if (![...accesses, ...union.flatMap((branch) => branch.accesses)].some(({ stopsEarly }) => stopsEarly))
      return undefined;
    queries.push(query);
  }
  return Promise.all(
    queries.map(async (query, i) => {
      const [row] = await readAll(openReader(source, query));
      return (folds[i] as Fold).result([row?.[query.columns?.[0]?.place ?? 0] ?? null]);
    }),
  );
}

/** The estimated heap size of a group without its bytes: two strings, its places in a map and a sort, and its result. */
const GROUP_BYTES = 240;

/**
 * Returns one row for each group, by {@link nameOf}. A row has the partial results, followed by the group's keys. It is
 * kept as a string of its datums, which takes a tenth of the memory of its values.
 */
async function mergeGroups(
  { work }: RowSource,
  partials: AsyncIterable<Values[]>,
  types: readonly FieldType[],
  folds: readonly Fold[],
  columns: readonly Column[],
): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  const sink = new ByteSink();
  let bytes = 0;
  const merged = (earlier: Values, later: Values): Values => {
    const [a, b] = [partsOf(earlier, folds), partsOf(later, folds)];
    const parts = folds.flatMap((fold, i) => fold.merge(a[i] as Values, b[i] as Values));
    return parts.concat(earlier.slice(parts.length));
  };
  for await (const rows of partials) {
    for (const row of rows) {
      const name = nameOf(row.slice(row.length - columns.length), columns, sink);
      const known = found.get(name);
      sink.clear();
      writeDatums(known === undefined ? row : merged(decoded(known, types), row), types, sink);
      found.set(name, latin1(sink.bytes, 0, sink.length));
      if (known === undefined) bytes += GROUP_BYTES + name.length + 2 * sink.length;
    }
    work.checkSize('groups', found.size, bytes);
  }
  return found;
}

function decoded(datums: string, types: readonly FieldType[]): Values {
  const [row = []] = readRows(fromLatin1(datums), types);
  return row;
}

/** Returns the partial result of each aggregate. */
function partsOf(row: Values, folds: readonly Fold[]): Values[] {
  let at = 0;
  return folds.map((fold) => row.slice(at, (at += fold.types.length)));
}

/** Encodes a group key as a string that is equal for equal values and sorts like them. */
export function nameOf(keys: Values, columns: readonly Column[], sink: ByteSink = new ByteSink(64)): string {
  sink.clear();
  for (const [i, { type }] of columns.entries()) writeKeyDatum(keys[i] ?? null, type, sink);
  return latin1(sink.bytes, 0, sink.length);
}
