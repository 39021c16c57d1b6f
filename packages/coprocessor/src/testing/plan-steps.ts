/** Generates random executors, together with a simple reference implementation of each. */

import { decimalOfInt } from '@tessera/datum/decimal-conversion';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { writeConstant } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import * as fc from 'fast-check';

/** `sum` is a decimal without fractional digits. */
export type Kind = 'int' | 'text' | 'sum';
export type PlainValue = bigint | string | null;
export type PlainRow = readonly PlainValue[];

export const TYPES: Readonly<Record<Kind, FieldType>> = {
  int: new FieldType({ type: ColumnType.LongLong }),
  text: new FieldType({ type: ColumnType.VarChar, collate: 63, charset: 'binary' }),
  sum: new FieldType({ type: ColumnType.NewDecimal, length: 65 }),
};

export interface Columns {
  readonly kinds: readonly Kind[];
  /** The column by which the rows are sorted. */
  readonly sorted: number | undefined;
}

export interface PlanStep {
  readonly executor: tipb.ExecutorInit;
  readonly columns: Columns;
  apply(rows: readonly PlainRow[]): PlainRow[];
  /** Merges the results for parts of the rows into the result for all rows. */
  merge(rows: readonly PlainRow[]): PlainRow[];
}

/** Describes a random executor. The numbers select among the options that its input columns allow. */
export interface Choice {
  readonly kind: 'selection' | 'projection' | 'aggregation' | 'topN' | 'partitionTopN' | 'limit';
  readonly first: number;
  readonly second: number;
  readonly size: number;
  readonly flag: boolean;
}

export function choices(...kinds: Choice['kind'][]): fc.Arbitrary<Choice> {
  const numbers = { first: fc.nat(9), second: fc.nat(9), size: fc.nat(12) };
  return fc.record({ kind: fc.constantFrom(...kinds), ...numbers, flag: fc.boolean() });
}

const { ExecType, ExprType, ScalarFuncSig } = tipb;
const itself = (rows: readonly PlainRow[]): PlainRow[] => [...rows];

function fieldType(kind: Kind): tipb.FieldTypeInit {
  const { type, length, collate, charset } = TYPES[kind];
  return { tp: type, flen: length, collate, charset };
}

function column(offset: number, kind: Kind): tipb.ExprInit {
  const val = new Uint8Array([0x80, 0, 0, 0, 0, 0, 0, offset]);
  return { tp: ExprType.ColumnRef, val, fieldType: fieldType(kind) };
}

function call(sig: number, kind: Kind, children: tipb.ExprInit[]): tipb.ExprInit {
  return { tp: ExprType.ScalarFunc, sig, fieldType: fieldType(kind), children };
}

function constant(kind: Kind, size: number): { readonly value: bigint | string; readonly node: tipb.ExprInit } {
  const value = kind === 'text' ? 'abcdefghijklm'.charAt(size) : BigInt(size);
  const tp = { int: ExprType.Int64, text: ExprType.String, sum: ExprType.MysqlDecimal }[kind];
  const stored =
    typeof value === 'string' ? new Uint8Array(Buffer.from(value)) : kind === 'int' ? value : decimalOfInt(value);
  return { value, node: { tp, val: writeConstant(stored, TYPES[kind]), fieldType: fieldType(kind) } };
}

/** NULL sorts first. */
function compare(a: PlainValue, b: PlainValue): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? -1 : 1;
  return a < b ? -1 : 1;
}

function selection({ kinds, sorted }: Columns, { first, size }: Choice): PlanStep {
  const offset = first % kinds.length;
  const kind = kinds[offset] as Kind;
  const { value, node } = constant(kind, size);
  const sig = { int: ScalarFuncSig.LTInt, text: ScalarFuncSig.LTString, sum: ScalarFuncSig.LTDecimal }[kind];
  return {
    executor: {
      tp: ExecType.TypeSelection,
      selection: { conditions: [call(sig, 'int', [node, column(offset, kind)])] },
    },
    columns: { kinds, sorted },
    apply: (rows) => rows.filter((row) => compare(row[offset] as PlainValue, value) > 0),
    merge: itself,
  };
}

/** Projects two columns, which may be the same. With `flag`, it adds a computed integer. */
function projection({ kinds, sorted }: Columns, { first, second, size, flag }: Choice): PlanStep {
  const offsets = [first % kinds.length, second % kinds.length];
  const added = flag ? kinds.indexOf('int') : -1;
  const exprs = offsets.map((offset) => column(offset, kinds[offset] as Kind));
  if (added >= 0) {
    exprs.push(call(ScalarFuncSig.PlusInt, 'int', [column(added, 'int'), constant('int', size).node]));
  }
  const place = offsets.indexOf(sorted ?? -1);
  const chosen = offsets.map((offset) => kinds[offset] as Kind);
  return {
    executor: { tp: ExecType.TypeProjection, projection: { exprs } },
    columns: { kinds: added >= 0 ? [...chosen, 'int'] : chosen, sorted: place < 0 ? undefined : place },
    apply: (rows) =>
      rows.map((row) => {
        const values = offsets.map((offset) => row[offset] as PlainValue);
        if (added < 0) return values;
        const term = row[added] as bigint | null;
        return [...values, term === null ? null : term + BigInt(size)];
      }),
    merge: itself,
  };
}

type Fold = (values: readonly PlainValue[]) => PlainValue;
const sum: Fold = (values) => (values.length === 0 ? null : (values as bigint[]).reduce((a, b) => a + b, 0n));
const extremum =
  (sign: number): Fold =>
  (values) =>
    values.reduce((a, b) => (a === null || compare(b, a) * sign > 0 ? b : a), null);

/** Returns the groups in the order of their first rows. */
function grouped(
  rows: readonly PlainRow[],
  keysOf: (row: PlainRow) => PlainRow,
  folds: readonly { readonly offset: number; readonly fold: Fold }[],
): PlainRow[] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify(keysOf(row).map((key) => [typeof key, String(key)])));
  return [...groups.values()].map((group) => [
    ...folds.map(({ offset, fold }) =>
      fold(group.map((row) => row[offset] as PlainValue).filter((value) => value !== null)),
    ),
    ...keysOf(group[0] as PlainRow),
  ]);
}

/** Computes COUNT, MIN, MAX and, for numbers, SUM. With `flag` it groups by a column, as a stream if that is sorted. */
function aggregation({ kinds, sorted }: Columns, { first, second, flag, size }: Choice): PlanStep {
  const offset = first % kinds.length;
  const kind = kinds[offset] as Kind;
  const isSorted = sorted !== undefined && size % 2 === 0;
  const keys = flag ? [isSorted ? sorted : second % kinds.length] : [];
  const functions = [
    { tp: ExprType.Count, kind: 'int', fold: (values) => BigInt(values.length), merge: sum },
    { tp: ExprType.Min, kind, fold: extremum(-1), merge: extremum(-1) },
    { tp: ExprType.Max, kind, fold: extremum(1), merge: extremum(1) },
    ...(kind === 'text' ? [] : [{ tp: ExprType.Sum, kind: 'sum', fold: sum, merge: sum }]),
  ] as { tp: number; kind: Kind; fold: Fold; merge: Fold }[];
  const aggFunc = functions.map((one) => ({
    tp: one.tp,
    fieldType: fieldType(one.kind),
    children: [column(offset, kind)],
  }));
  const groupBy = keys.map((key) => column(key, kinds[key] as Kind));
  const count = functions.length;
  return {
    executor: {
      tp: flag && isSorted ? ExecType.TypeStreamAgg : ExecType.TypeAggregation,
      aggregation: { aggFunc, groupBy },
    },
    columns: {
      kinds: [...functions.map((one) => one.kind), ...keys.map((key) => kinds[key] as Kind)],
      sorted: flag && isSorted ? count : undefined,
    },
    apply: (rows) =>
      grouped(
        rows,
        (row) => keys.map((key) => row[key] as PlainValue),
        functions.map(({ fold }) => ({ offset, fold })),
      ),
    merge: (rows) =>
      grouped(
        rows,
        (row) => row.slice(count),
        functions.map(({ merge }, i) => ({ offset: i, fold: merge })),
      ),
  };
}

/**
 * Sorts by one column and then by all, so that only identical rows tie. With `partition`, the limit applies to each
 * run.
 */
function topN(columns: Columns, { first, size, flag }: Choice, partition?: number): PlanStep {
  const { kinds, sorted } = columns;
  const order = [first % kinds.length, ...kinds.keys()];
  const by = (offset: number, desc: boolean): tipb.ByItemInit => ({
    expr: column(offset, kinds[offset] as Kind),
    desc,
  });
  const partitionBy = partition === undefined ? [] : [by(partition, false)];
  const apply = (rows: readonly PlainRow[]): PlainRow[] => {
    const before = (a: PlainRow, b: PlainRow): number => {
      for (const [i, offset] of order.entries()) {
        const found = compare(a[offset] as PlainValue, b[offset] as PlainValue);
        if (found !== 0) return i === 0 && flag ? -found : found;
      }
      return 0;
    };
    const runs = partition === undefined ? [rows] : Map.groupBy(rows, (row) => row[partition]).values();
    return [...runs].flatMap((run) => [...run].sort(before).slice(0, size));
  };
  return {
    executor: {
      tp: ExecType.TypeTopN,
      topN: { limit: size, partitionBy, orderBy: order.map((offset, i) => by(offset, i === 0 && flag)) },
    },
    columns: { kinds, sorted: partition === undefined ? undefined : sorted },
    apply,
    merge: apply,
  };
}

function limit(columns: Columns, { size }: Choice): PlanStep {
  const apply = (rows: readonly PlainRow[]): PlainRow[] => rows.slice(0, size);
  return { executor: { tp: ExecType.TypeLimit, limit: { limit: size } }, columns, apply, merge: apply };
}

function stepOf(columns: Columns, choice: Choice): PlanStep {
  switch (choice.kind) {
    case 'selection':
      return selection(columns, choice);
    case 'projection':
      return projection(columns, choice);
    case 'aggregation':
      return aggregation(columns, choice);
    case 'limit':
      return limit(columns, choice);
    default:
      return topN(columns, choice, choice.kind === 'topN' ? undefined : columns.sorted);
  }
}

export function stepsOf(columns: Columns, chosen: readonly Choice[]): PlanStep[] {
  const steps: PlanStep[] = [];
  for (const choice of chosen) steps.push(stepOf(steps.at(-1)?.columns ?? columns, choice));
  return steps;
}
