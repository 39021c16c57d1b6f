/** Builds tables and plans from typed columns, as TiDB does, for tests and benchmarks. */

import { concatBytes } from '@tessera/base';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { ByteSink, type Value, writeConstant, writeKeyDatum, writeRow } from '@tessera/datum/index';
import * as tipb from '@tessera/proto/tipb';
import { rowsOfTable } from '../executors/table-keys.ts';

const { ExecType, ExprType } = tipb;

export const BIGINT: FieldType = new FieldType({ type: ColumnType.LongLong });

/** An expression and its type. */
export interface Term {
  readonly type: FieldType;
  readonly node: tipb.ExprInit;
}

function term(type: FieldType, node: tipb.ExprInit): Term {
  const { type: tp, flag, length: flen, decimal, collate, charset, elements: elems } = type;
  return { type, node: { ...node, fieldType: { tp, flag, flen, decimal, collate, charset, elems } } };
}

const nodesOf = (terms: readonly Term[]): tipb.ExprInit[] => terms.map(({ node }) => node);
const ordered = (value: number): Uint8Array => writeConstant(BigInt(value), BIGINT);

const CONSTANT_TYPES: Readonly<Record<string, tipb.ExprType>> = {
  Int: ExprType.Int64,
  Real: ExprType.Float64,
  Decimal: ExprType.MysqlDecimal,
  Bytes: ExprType.String,
  DateTime: ExprType.MysqlTime,
  Duration: ExprType.MysqlDuration,
  Json: ExprType.MysqlJson,
  Enum: ExprType.MysqlEnum,
  VectorFloat32: ExprType.TiDBVectorFloat32,
};

export function constant(type: FieldType, value: Value | null): Term {
  if (value === null) return term(type, { tp: ExprType.Null });
  const tp = type.evalType === 'Int' && type.isUnsigned ? ExprType.Uint64 : CONSTANT_TYPES[type.evalType];
  return term(type, { tp, val: writeConstant(value, type) });
}

export const column = (type: FieldType, offset: number): Term =>
  term(type, { tp: ExprType.ColumnRef, val: ordered(offset) });

export const call = (name: keyof typeof tipb.ScalarFuncSig, type: FieldType, ...args: Term[]): Term =>
  term(type, { tp: ExprType.ScalarFunc, sig: tipb.ScalarFuncSig[name], children: nodesOf(args) });

export const aggregate = (name: keyof typeof ExprType, type: FieldType, argument: Term): Term =>
  term(type, { tp: ExprType[name], children: [argument.node] });

export const selection = (...conditions: Term[]): tipb.ExecutorInit => ({
  tp: ExecType.TypeSelection,
  selection: { conditions: nodesOf(conditions) },
});

export const projection = (...terms: Term[]): tipb.ExecutorInit => ({
  tp: ExecType.TypeProjection,
  projection: { exprs: nodesOf(terms) },
});

export const aggregation = (functions: Term[], keys: Term[] = [], isSorted = false): tipb.ExecutorInit => ({
  tp: isSorted ? ExecType.TypeStreamAgg : ExecType.TypeAggregation,
  aggregation: { aggFunc: nodesOf(functions), groupBy: nodesOf(keys) },
});

export const topN = (limit: number, ...keys: (readonly [Term, desc: boolean])[]): tipb.ExecutorInit => ({
  tp: ExecType.TypeTopN,
  topN: { limit, orderBy: keys.map(([{ node }, desc]) => ({ expr: node, desc })) },
});

/** A table whose first column is its integer handle. Column `i` has the ID `i + 1`. */
export class TestTable {
  readonly types: readonly FieldType[];
  readonly rows = rowsOfTable(7n);
  readonly columns: readonly tipb.ColumnInfoInit[];

  constructor(types: readonly FieldType[]) {
    this.types = types;
    this.columns = types.map(({ type, flag, length, decimal, collate, elements }, i) => ({
      columnId: i + 1,
      pkHandle: i === 0,
      tp: type,
      flag,
      columnLen: length,
      decimal,
      collation: collate,
      elems: elements,
    }));
  }

  get scan(): tipb.ExecutorInit {
    return { tp: ExecType.TypeTableScan, tblScan: { tableId: 7, columns: this.columns } };
  }

  column(offset: number): Term {
    return column(this.types[offset] as FieldType, offset);
  }

  key(handle: number): Uint8Array {
    return concatBytes(this.rows.start, ordered(handle));
  }

  /** Encodes the values of the columns after the handle in row format 1 or 2. */
  value(values: readonly (Value | null)[], format: 1 | 2): Uint8Array {
    const columns = values.map((value, i) => ({ id: i + 2, type: this.types[i + 1] as FieldType, value }));
    if (format === 2) return writeRow(columns);
    const sink = new ByteSink();
    const varInt = (value: bigint, isUnsigned = false): void => {
      sink.u8(isUnsigned ? 9 : 8);
      if (isUnsigned) sink.varU64(value);
      else sink.varI64(value);
    };
    for (const { id, type, value } of columns) {
      varInt(BigInt(id));
      if (typeof value === 'bigint') varInt(value, type.isUnsigned);
      else if (value instanceof Uint8Array) {
        sink.u8(2);
        sink.varI64(BigInt(value.length));
        sink.raw(value);
      } else if (value !== null && type.evalType === 'DateTime') {
        varInt(Buffer.from(writeConstant(value, type)).readBigUInt64BE(), true);
      } else writeKeyDatum(value, type, sink);
    }
    return sink.take();
  }
}
