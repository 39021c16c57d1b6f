/** Templates for coprocessor requests, and the rows of the table that their plans scan. */
import { concatBytes, must, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { ExecType, ExprType, ScalarFuncSig } from '@tessera/proto/tipb';
import type { FuzzCluster } from './cluster.ts';
import type { Fields, MessageGenerator, Template } from './messages.ts';

const TABLE_ID = 7;
/** MySQL's type codes. The table has a BIGINT handle, a BIGINT, a VARCHAR and a DOUBLE. */
const COLUMN_TYPES = [8, 8, 15, 5];
const ALL_TYPES = [8, 8, 15, 15, 5, 246, 12, 11, 245, 247, 16, 253];
const COLLATIONS = [63, -46, -45, -224, -255, -28];
const SIGNATURES = Object.values(ScalarFuncSig);
const AGGREGATES = [ExprType.Count, ExprType.Sum, ExprType.Avg, ExprType.Min, ExprType.Max, ExprType.First];
const STRINGS = ['', 'abc', '%a%a%b', '1e308', '2026-01-01 00:00:00', '$.a[*]', '{"a":[1]}', '(a+)+$', '%Y-%m-%d'];
const INTEGERS = [0n, 1n, -1n, 3n, 65n, 1_000_000n, 2n ** 31n, 2n ** 63n - 1n, -(2n ** 63n)];

function comparableInt(value: bigint): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value) ^ (1n << 63n));
  return bytes;
}

function tableKey(cluster: FuzzCluster, suffix: string, ...rest: Uint8Array[]): Uint8Array {
  return concatBytes(cluster.key('txn', 't'), comparableInt(BigInt(TABLE_ID)), utf8(suffix), ...rest);
}

/** Returns a few rows in TiDB's row format 1, and an index entry for each. */
export function tableRows(cluster: FuzzCluster): [key: Uint8Array, value: Uint8Array][] {
  const int = (value: bigint): Uint8Array => concatBytes(Uint8Array.of(3), comparableInt(value));
  const text = (value: string): Uint8Array => concatBytes(Uint8Array.of(1), encodeBytes(utf8(value)));
  return [1n, 2n].flatMap((handle): [Uint8Array, Uint8Array][] => [
    [
      tableKey(cluster, '_r', comparableInt(handle)),
      concatBytes(int(2n), int(handle), int(3n), text('ab'.repeat(200))),
    ],
    [tableKey(cluster, '_i', comparableInt(1n), int(handle), int(handle)), utf8('0')],
  ]);
}

function fieldType(g: MessageGenerator, tp: number): Uint8Array {
  const { random } = g;
  const sizes = { flen: random.pick([-1, 20]), decimal: random.pick([-1, 0, 4]) };
  return g.message('tipb.FieldType', 0, { '*': undefined, tp, collate: random.pick(COLLATIONS), ...sizes });
}

function expression(g: MessageGenerator, depth: number): Fields {
  const { random } = g;
  const leaf = (tp: number, val: Uint8Array, type: number): Fields => {
    return { '*': undefined, tp, val, field_type: fieldType(g, type) };
  };
  if (depth < 3 && random.chance(depth === 0 ? 0.8 : 0.2)) {
    const children = Array.from({ length: random.pick([1, 1, 2, 2, 3]) }, () => g.message('tipb.Expr', depth + 1));
    const field_type = fieldType(g, random.pick(ALL_TYPES));
    return { '*': undefined, tp: ExprType.ScalarFunc, sig: random.pick(SIGNATURES), children, field_type };
  }
  const column = random.int(0, COLUMN_TYPES.length);
  return random.pick([
    () => leaf(ExprType.ColumnRef, comparableInt(BigInt(column)), must(COLUMN_TYPES[column], 'a column')),
    () => leaf(ExprType.ColumnRef, comparableInt(2n), 15),
    () => leaf(ExprType.Int64, comparableInt(random.pick(INTEGERS)), 8),
    () => leaf(ExprType.String, utf8(random.pick(STRINGS)), 15),
    () => leaf(random.pick(Object.values(ExprType)), g.wildBytes(), random.pick(ALL_TYPES)),
  ])();
}

function columns(g: MessageGenerator, indexes = [0, 1, 2, 3]): Uint8Array[] {
  return indexes.map((i) => {
    const column = { column_id: i + 1, tp: COLUMN_TYPES[i], collation: 63, pk_handle: i === 0 };
    return g.message('tipb.ColumnInfo', 0, { '*': undefined, ...column });
  });
}

function executor(g: MessageGenerator, tp: number, name: string, type: string, fields: Fields): Uint8Array {
  const body = g.message(`tipb.${type}`, 2, { '*': undefined, ...fields });
  return g.message('tipb.Executor', 3, { '*': undefined, tp, [name]: body });
}

function laterExecutor(g: MessageGenerator): Uint8Array {
  const { random } = g;
  const expr = (): Uint8Array => g.message('tipb.Expr');
  const aggregate = (): Uint8Array => {
    const fields = { tp: random.pick(AGGREGATES), children: [expr()], field_type: fieldType(g, 8), sig: undefined };
    return g.message('tipb.Expr', 3, fields);
  };
  const order = (): Uint8Array => g.message('tipb.ByItem', 0, { expr: expr() });
  return random.pick([
    () => executor(g, ExecType.TypeSelection, 'selection', 'Selection', { conditions: [expr()] }),
    () => executor(g, ExecType.TypeProjection, 'Projection', 'Projection', { exprs: [expr()] }),
    () => executor(g, ExecType.TypeTopN, 'topN', 'TopN', { order_by: [order()], limit: 2 }),
    () => executor(g, ExecType.TypeLimit, 'limit', 'Limit', { limit: 1 }),
    () => {
      const tp = random.pick([ExecType.TypeAggregation, ExecType.TypeStreamAgg]);
      return executor(g, tp, 'aggregation', 'Aggregation', { group_by: [expr()], agg_func: [aggregate()] });
    },
    () => g.message('tipb.Executor', 3),
  ])();
}

function dag(g: MessageGenerator, isIndex: boolean): Uint8Array {
  const { random } = g;
  const scan = { table_id: TABLE_ID, desc: random.chance(0.3) };
  const first = isIndex
    ? executor(g, ExecType.TypeIndexScan, 'idx_scan', 'IndexScan', { ...scan, columns: columns(g, [1, 0]) })
    : executor(g, ExecType.TypeTableScan, 'tbl_scan', 'TableScan', { ...scan, columns: columns(g) });
  const executors = [first, ...Array.from({ length: random.pick([0, 1, 1, 1, 2]) }, () => laterExecutor(g))];
  if (random.chance(g.wildness)) {
    const { wildness, repeatsMax } = g;
    g.wildness = 0;
    g.repeatsMax = 0;
    let deep = g.message('tipb.Expr', 3, { '*': undefined, tp: ExprType.Null, field_type: fieldType(g, 8) });
    const not = { tp: ExprType.ScalarFunc, sig: ScalarFuncSig.UnaryNotInt, field_type: fieldType(g, 8) };
    // Each level copies the levels below it, so the wrappers have no random fields and the innermost one is small.
    for (let i = random.pick([900, 1100]); i > 0; i--) {
      deep = g.message('tipb.Expr', 3, { '*': undefined, ...not, children: [deep] });
    }
    g.wildness = wildness;
    g.repeatsMax = repeatsMax;
    executors.push(executor(g, ExecType.TypeSelection, 'selection', 'Selection', { conditions: [deep] }));
  }
  const output = { output_offsets: [0], encode_type: random.int(0, 2), collect_execution_summaries: true };
  return g.message('tipb.DAGRequest', 2, { '*': undefined, executors, ...output });
}

function request(g: MessageGenerator): Fields {
  const { random, cluster } = g;
  const isIndex = random.chance(0.25);
  const [start, end] = isIndex ? ['_i', '_j'] : ['_r', '_s'];
  const range = g.message('coprocessor.KeyRange', 1, { start: tableKey(cluster, start), end: tableKey(cluster, end) });
  const tp = random.pick([103, 103, 103, 103, 104, 105]);
  const data = tp === 103 ? dag(g, isIndex) : g.message(tp === 104 ? 'tipb.AnalyzeReq' : 'tipb.ChecksumRequest');
  const rare = random.chance(0.1) ? {} : { tasks: undefined, versioned_ranges: undefined };
  return { tp, data: g.payload(data), ranges: [range], start_ts: cluster.now, table_shard_infos: undefined, ...rare };
}

export const PLAN_TEMPLATES: Readonly<Record<string, Template>> = {
  'coprocessor.Request': request,
  'tipb.Expr': expression,
  'tipb.AnalyzeColumnsReq': (g) => ({ columns_info: columns(g) }),
};
