/** Builds the coprocessor plans that stores run on the rows of a table. */
import { concatBytes, copyBytes, utf8 } from '@tessera/base';
import { ColumnType, FieldType, type Value, writeConstant } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import type { Column } from '../definition/column.ts';
import type { Operator, Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';
import { orderedInt } from '../definition/table-keys.ts';
import type { Ordering } from './access.ts';

const { ExecType, ExprType, ScalarFuncSig } = tipb;

/** Maps each evaluation type to the suffix of its function signatures and the expression type of its constants. */
const TYPES: Readonly<Record<string, readonly [name: string, constant: tipb.ExprType]>> = {
  Int: ['Int', ExprType.Int64],
  Real: ['Real', ExprType.Float64],
  Decimal: ['Decimal', ExprType.MysqlDecimal],
  Bytes: ['String', ExprType.String],
  DateTime: ['Time', ExprType.MysqlTime],
  Duration: ['Duration', ExprType.MysqlDuration],
  Json: ['Json', ExprType.MysqlJson],
};

const SIGNATURES: Readonly<Record<Exclude<Operator, 'in' | 'like' | 'is null'>, string>> = {
  '=': 'EQ',
  '<>': 'NE',
  '<': 'LT',
  '<=': 'LE',
  '>': 'GT',
  '>=': 'GE',
};

export const COUNT = new FieldType({ type: ColumnType.LongLong });
const LONG_LONG = 8;
const ESCAPE = BigInt('\\'.charCodeAt(0));

export function typeOf({ type, flag, length, decimal, collate, charset }: FieldType): tipb.FieldTypeInit {
  return { tp: type, flag, flen: length, decimal, collate, charset };
}

function int(value: bigint): tipb.ExprInit {
  return { tp: ExprType.Int64, val: orderedInt(value), fieldType: { tp: LONG_LONG } };
}

export function countOfRows(): tipb.ExprInit {
  return { tp: ExprType.Count, children: [int(1n)], fieldType: typeOf(COUNT) };
}

/** The encoded table scans of each layout. They depend only on the shape of a query, so they are prepared once. */
const SCANS = new WeakMap<Layout, Map<string, Uint8Array>>();
const SCANS_MAX = 256;

/** A plan that starts with a scan. That of a table reads only the columns that later executors refer to. */
export class TablePlan {
  readonly columns: Column[];
  readonly #layout: Layout;
  readonly #index: Index | undefined;
  readonly #outputs: readonly Column[];
  readonly #steps: tipb.ExecutorInit[] = [];

  /** The plan outputs `columns` first, unless it aggregates. With an `index`, it can refer only to the columns of its entries. */
  constructor(layout: Layout, columns: readonly Column[] = [], index?: Index) {
    this.#layout = layout;
    this.#index = index;
    this.#outputs = columns;
    this.columns = index === undefined ? [...columns] : [...index.columns, ...layout.primary];
  }

  /** Returns a reference to a column for later executors, and adds the column to the scan. */
  ref(column: Column): tipb.ExprInit {
    let offset = this.columns.indexOf(column);
    if (offset < 0) offset = this.columns.push(column) - 1;
    return { tp: ExprType.ColumnRef, val: orderedInt(BigInt(offset)), fieldType: typeOf(column.type) };
  }

  add(step: tipb.ExecutorInit): void {
    this.#steps.push(step);
  }

  filter(terms: readonly Term[]): void {
    if (terms.length === 0) return;
    const conditions = terms.map((term) => this.#expression(term));
    this.add({ tp: ExecType.TypeSelection, selection: { conditions } });
  }

  limit(limit: number): void {
    if (Number.isFinite(limit)) this.add({ tp: ExecType.TypeLimit, limit: { limit } });
  }

  topN(ordering: readonly Ordering[], limit: number): void {
    const orderBy = ordering.map(({ column, isDescending }) => ({ expr: this.ref(column), desc: isDescending }));
    this.add({ tp: ExecType.TypeTopN, topN: { limit, orderBy } });
  }

  /** Counts the rows for each truth value of the terms, which follows the count. Without terms, it counts all rows. */
  countBy(terms: readonly Term[]): void {
    const groupBy = terms.length === 0 ? [] : [this.#expression({ kind: 'and', terms })];
    this.add({ tp: ExecType.TypeAggregation, aggregation: { groupBy, aggFunc: [countOfRows()] } });
  }

  /** Returns the time in a column as a string, by a pattern of MySQL's DATE_FORMAT. */
  formatted(column: Column, pattern: string, type: FieldType): tipb.ExprInit {
    const format = { tp: ExprType.String, val: utf8(pattern), fieldType: typeOf(type) };
    return { ...call('DateFormatSig', [this.ref(column), format]), fieldType: typeOf(type) };
  }

  /** The plan outputs the first `outputs` columns of its last executor. */
  encode(isReverse: boolean, outputs: number): Uint8Array {
    if (this.columns.length === 0) this.ref(this.#layout.primary[0] as Column);
    const scans = SCANS.get(this.#layout) ?? new Map<string, Uint8Array>();
    const offsets = Array.from({ length: outputs }, (_, i) => {
      const column = this.#outputs[i];
      return column === undefined ? i : this.columns.indexOf(column);
    });
    const shape = `${isReverse} ${this.#index?.id} ${offsets} ${this.columns.map(({ id }) => id)}`;
    let scan = scans.get(shape);
    if (scan === undefined) {
      if (scans.size >= SCANS_MAX) scans.clear();
      scan = this.#encodeScan(isReverse, offsets);
      SCANS.set(this.#layout, scans.set(shape, scan));
    }
    // Concatenated protobuf messages are merged, which appends these executors to the scan.
    return this.#steps.length === 0 ? scan : concatBytes(scan, tipb.DAGRequest.encode({ executors: this.#steps }));
  }

  #encodeScan(isReverse: boolean, outputOffsets: readonly number[]): Uint8Array {
    const { hasIntHandles, primary } = this.#layout;
    const indexed = this.#index?.columns.length ?? 0;
    const columns = this.columns.map(({ id, type }, i) => ({
      columnId: id,
      tp: type.type,
      flag: type.flag,
      columnLen: type.length,
      decimal: type.decimal,
      collation: type.collate,
      pkHandle: hasIntHandles && id === primary[0]?.id && i >= indexed,
    }));
    const primaryColumnIds = hasIntHandles ? [] : primary.map(({ id }) => id);
    const scan = { columns, desc: isReverse, primaryColumnIds };
    const executors = [
      indexed === 0 ? { tp: ExecType.TypeTableScan, tblScan: scan } : { tp: ExecType.TypeIndexScan, idxScan: scan },
    ];
    return copyBytes(tipb.DAGRequest.encode({ executors, outputOffsets, timeZoneOffset: 0 }));
  }

  #expression(term: Term): tipb.ExprInit {
    switch (term.kind) {
      case 'not':
        return call('UnaryNotInt', [this.#expression(term.term)]);
      case 'test':
        return this.#test(term.column, term.operator, term.values);
      default: {
        const isAnd = term.kind === 'and';
        if (term.terms.length === 0) return int(isAnd ? 1n : 0n);
        return balanced(
          isAnd ? 'LogicalAnd' : 'LogicalOr',
          term.terms.map((part) => this.#expression(part)),
        );
      }
    }
  }

  #test(column: Column, operator: Operator, values: readonly Value[]): tipb.ExprInit {
    const { type } = column;
    const [name, constant] = TYPES[type.evalType] as readonly [string, tipb.ExprType];
    const constants = values.map((value) => ({
      tp: constant,
      val: writeConstant(value, type),
      fieldType: typeOf(type),
    }));
    const args = [this.ref(column), ...constants];
    switch (operator) {
      case 'is null':
        return call(`${name}IsNull`, args);
      case 'in':
        return values.length === 0 ? int(0n) : call(`In${name}`, args, type.collate);
      case 'like':
        return call('LikeSig', [...args, int(ESCAPE)], type.collate);
      default:
        return call(`${SIGNATURES[operator]}${name}`, args, type.collate);
    }
  }
}

/** Joins operands as a balanced tree. A chain of many operands would exceed the nesting limit of a plan. */
function balanced(signature: string, operands: readonly tipb.ExprInit[]): tipb.ExprInit {
  if (operands.length === 1) return operands[0] as tipb.ExprInit;
  const half = Math.ceil(operands.length / 2);
  return call(signature, [balanced(signature, operands.slice(0, half)), balanced(signature, operands.slice(half))]);
}

function call(signature: string, children: readonly tipb.ExprInit[], collate = 0): tipb.ExprInit {
  const sig = ScalarFuncSig[signature as keyof typeof ScalarFuncSig];
  return { tp: ExprType.ScalarFunc, sig, children, fieldType: { tp: LONG_LONG, collate } };
}
