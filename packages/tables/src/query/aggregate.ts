/** Aggregation. Each region returns partial aggregates of its rows, and the client merges them. */

import { fromLatin1, latin1 } from '@tessera/base';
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
import { type Column, safeNumber } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { ColumnName, Columns, ValueOf } from '../definition/definition.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { constantOne, TablePlan, typeOf } from '../read/plan.ts';
import { readRepeatably } from '../read/repeatable.ts';
import type { RowSource } from '../read/row-source.ts';
import { accessOf, readPartials } from '../read/table-read.ts';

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

export type GroupRow<C extends Columns, G extends readonly ColumnName<C>[], A extends Aggregates<C>> = {
  -readonly [Name in G[number]]: ValueOf<C[Name]>;
} & Results<C, A>;

const COUNT = new FieldType({ type: ColumnType.LongLong });
const DECIMAL = new FieldType({ type: ColumnType.NewDecimal, length: 65 });
const REAL = new FieldType({ type: ColumnType.Double, length: 23, decimal: -1 });

/** One aggregate: the expression for the stores, how to merge partial results, and how to convert the final one. */
interface Fold {
  readonly expression: tipb.ExprInit;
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
    expression: { tp: ExprType.Count, children: [constantOne()], fieldType: typeOf(COUNT) },
    types: [COUNT],
    merge: ([a], [b]) => [combined(addCounts, a, b)],
    result: ([count]) => safeNumber((count ?? 0n) as bigint),
  };
}

function extremumFold(plan: TablePlan, column: Column, sign: 1 | -1): Fold {
  const order = orderOf(column.type);
  const tp = sign === 1 ? ExprType.Max : ExprType.Min;
  const further: Combine = (a, b) => (order(b, a) * sign > 0 ? b : a);
  return {
    expression: { tp, children: [plan.ref(column)], fieldType: typeOf(column.type) },
    types: [column.type],
    merge: ([a], [b]) => [combined(further, a, b)],
    result: ([value]) => column.fromStored(value ?? null),
  };
}

function sumFold(plan: TablePlan, column: Column, isAverage: boolean): Fold {
  if (!column.isNumeric)
    throw new InvalidArgumentError(`column ${column.name} is not numeric, so it has no sum or average`);
  const isReal = column.type.evalType === 'Real';
  const type = isReal ? REAL : DECIMAL;
  const add = (isReal ? REALS : DECIMALS).add as Combine;
  const tp = isAverage ? ExprType.Avg : ExprType.Sum;
  return {
    expression: { tp, children: [plan.ref(column)], fieldType: typeOf(type) },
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

function foldOf(layout: Layout, plan: TablePlan, wanted: Aggregate<Columns>): Fold {
  if (wanted === 'count') return countFold();
  const entries = Object.entries(typeof wanted === 'object' ? (wanted ?? {}) : {});
  const [name = '', column = ''] = entries[0] ?? [];
  if (entries.length !== 1 || !['sum', 'avg', 'min', 'max'].includes(name)) {
    const forms = "'count', or one of { sum }, { avg }, { min } and { max } with a column";
    throw new InvalidArgumentError(`invalid aggregate ${show(wanted)}: expected ${forms}`);
  }
  if (name === 'sum' || name === 'avg') return sumFold(plan, layout.column(column), name === 'avg');
  return extremumFold(plan, layout.column(column), name === 'max' ? 1 : -1);
}

export interface Grouping {
  /** The names of the grouping columns. */
  readonly groups: readonly string[];
  readonly aggregates: Aggregates<Columns>;
}

/** Returns one result per group, sorted by group. Without `groups` there is exactly one result. */
export async function aggregate(
  source: RowSource,
  terms: readonly Term[],
  { groups, aggregates }: Grouping,
): Promise<object[]> {
  const { layout } = source;
  const plan = new TablePlan(layout);
  const access = accessOf(source, { terms, ordering: [], limit: Number.POSITIVE_INFINITY });
  plan.filter(source.withUnexpired(access.terms));
  const folds = Object.values(aggregates).map((wanted) => foldOf(layout, plan, wanted));
  const columns = groups.map((name) => layout.column(name));
  const groupBy = columns.map((column) => plan.ref(column));
  const aggFunc = folds.map(({ expression }) => expression);
  plan.add({ tp: ExecType.TypeAggregation, aggregation: { groupBy, aggFunc } });
  const types = [...folds.flatMap((fold) => fold.types), ...columns.map(({ type }) => type)];
  const found = await readRepeatably(source, (one) =>
    mergeGroups(one, readPartials(one, access, plan, types), types, folds, columns),
  );
  if (columns.length === 0 && found.size === 0) found.set('', '');
  const { work } = source;
  const names = Object.keys(aggregates);
  const results: object[] = [];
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
      results.push(Object.fromEntries(entries) as object);
    }
  }
  return results;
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
