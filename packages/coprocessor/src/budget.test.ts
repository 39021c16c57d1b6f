import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, utf8 } from '@tessera/base';
import { QueryError } from '@tessera/datum/eval-error';
import { readRows, writeConstant, writeRow } from '@tessera/datum/index';
import { LimitError } from '@tessera/datum/limits';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { rowsOfTable } from './executors/table-keys.ts';
import { MemoryRows } from './memory-rows.ts';
import { openRequest, openStream, RequestType } from './request.ts';
import { TYPES } from './testing/plan-steps.ts';

const { ExecType, ExprType, ScalarFuncSig } = tipb;
const INT = { tp: 8 };
const TEXT = { tp: 15, collate: 63 };
const COLUMNS = [
  { columnId: 1, tp: 8, pkHandle: true },
  { columnId: 2, tp: 15, collation: 63 },
];
const SCAN = { tp: ExecType.TypeTableScan, tblScan: { columns: COLUMNS } };
const MIB = 2 ** 20;

const ordered = (value: number): Uint8Array => writeConstant(BigInt(value), TYPES.int);
const rowKey = (id: number): Uint8Array => concatBytes(rowsOfTable(1n).start, ordered(id));
const ALL = [{ start: rowKey(0), end: rowKey(1e6) }];
const table = (count: number, text = ''): MemoryRows =>
  new MemoryRows(
    Array.from({ length: count }, (_, id) => ({
      key: rowKey(id),
      value: writeRow([{ id: 2, type: TYPES.text, value: utf8(`${id}${text}`) }]),
    })),
  );
const ROWS = table(300);

const int = (value: number): tipb.ExprInit => ({ tp: ExprType.Int64, val: ordered(value), fieldType: INT });
const ID = { tp: ExprType.ColumnRef, val: ordered(0), fieldType: INT };
const C = { tp: ExprType.ColumnRef, val: ordered(1), fieldType: TEXT };
const call = (sig: number, fieldType: tipb.FieldTypeInit, ...children: tipb.ExprInit[]): tipb.ExprInit => ({
  tp: ExprType.ScalarFunc,
  sig,
  fieldType,
  children,
});
const padded = (bytes: number): tipb.ExprInit =>
  call(ScalarFuncSig.Concat, TEXT, C, call(ScalarFuncSig.Space, TEXT, int(bytes)));
const project = (...exprs: tipb.ExprInit[]): tipb.ExecutorInit => ({
  tp: ExecType.TypeProjection,
  projection: { exprs },
});
const filter = (...conditions: tipb.ExprInit[]): tipb.ExecutorInit => ({
  tp: ExecType.TypeSelection,
  selection: { conditions },
});
const aggregate = (
  aggregation: tipb.AggregationInit,
  tp: tipb.ExecType = ExecType.TypeAggregation,
): tipb.ExecutorInit => ({ tp, aggregation });
const COUNT = { tp: ExprType.Count, fieldType: INT, children: [int(1)] };
const plan = (...executors: tipb.ExecutorInit[]): Uint8Array =>
  tipb.DAGRequest.encode({ executors: [SCAN, ...executors], outputOffsets: [0] });

interface Options {
  readonly type?: number;
  readonly rows?: MemoryRows;
  readonly ranges?: readonly KeyRange[];
  readonly quotaBytes?: number;
}

function optionsOf({ rows = ROWS, ranges = ALL, quotaBytes = 8 * MIB }: Options): Parameters<typeof openRequest>[2] {
  const reserve = (bytes: number): void => {
    assert.ok(bytes >= 0, 'no more memory is released than was reserved');
    if (bytes > quotaBytes) throw new LimitError('over the quota');
  };
  return {
    ranges,
    reader: rows.reader(),
    pagingSize: 0,
    reserve,
    ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
  };
}

function run(data: Uint8Array, options: Options = {}): { readonly data: Uint8Array; readonly steps: number } {
  const request = openRequest(options.type ?? RequestType.dag, data, optionsOf(options));
  for (let steps = 1; ; steps++) {
    const response = request.step();
    if (response !== undefined) return { data: response.data, steps };
  }
}

function integers(data: Uint8Array): unknown[] {
  const { chunks, error } = tipb.SelectResponse.decode(data);
  assert.equal(error, undefined);
  return chunks.flatMap(({ rowsData = new Uint8Array() }) => [...readRows(rowsData, [TYPES.int])].flat());
}

test('budget: intermediate values, executor state and responses count against the memory quota', () => {
  const sample = (colReq: tipb.AnalyzeColumnsReqInit, tp: tipb.AnalyzeType): Uint8Array =>
    tipb.AnalyzeReq.encode({ tp, colReq: { columnsInfo: COLUMNS, ...colReq } });
  const large = padded(10_000);
  const many = table(1500);
  const wide = { rows: table(1500, 'x'.repeat(10_000)), type: RequestType.analyze };
  const cases: Readonly<Record<string, readonly [Uint8Array, Options]>> = {
    'a function result': [plan(filter(call(ScalarFuncSig.Length, INT, padded(16 * MIB)))), {}],
    'many small results': [
      plan(
        filter(
          call(ScalarFuncSig.InInt, INT, ...Array.from({ length: 20_000 }, () => call(ScalarFuncSig.AbsInt, INT, ID))),
        ),
      ),
      {},
    ],
    'the response': [plan(project(padded(2000))), { rows: many, quotaBytes: 2.5 * MIB }],
    'group keys': [plan(aggregate({ aggFunc: [COUNT], groupBy: [large] })), { rows: many, quotaBytes: 14 * MIB }],
    'aggregate states': [
      plan(aggregate({ aggFunc: [COUNT, { tp: ExprType.Max, fieldType: TEXT, children: [large] }], groupBy: [ID] })),
      { rows: many, quotaBytes: 14 * MIB },
    ],
    'top-N keys': [
      plan({ tp: ExecType.TypeTopN, topN: { limit: 1e9, orderBy: [{ expr: large }] } }),
      { rows: many, quotaBytes: 14 * MIB },
    ],
    'count-min sketches': [
      sample({ cmsketchDepth: 5, cmsketchWidth: 1e6 }, tipb.AnalyzeType.TypeColumn),
      { type: RequestType.analyze },
    ],
    'row samples': [sample({ sampleRate: 1 }, tipb.AnalyzeType.TypeFullSampling), wide],
  };
  for (const [name, [data, options]] of Object.entries(cases))
    assert.throws(() => run(data, options), /over the quota/, name);
});

test('budget: memory is released, so a plan may process much more data than the quota', () => {
  const rows = table(1500, 'x'.repeat(20_000));
  const options = { rows, quotaBytes: 24 * MIB };
  const length = call(ScalarFuncSig.Length, INT, padded(1));
  assert.deepEqual(integers(run(plan(filter(length, length), aggregate({ aggFunc: [COUNT] })), options).data), [1500n]);
  const newest = { tp: ExecType.TypeTopN, topN: { limit: 2, orderBy: [{ expr: ID, desc: true }, { expr: C }] } };
  assert.deepEqual(integers(run(plan(newest), options).data), [1499n, 1498n]);
  const groups = aggregate({ aggFunc: [COUNT], groupBy: [C] }, ExecType.TypeStreamAgg);
  assert.equal(integers(run(plan(groups), options).data).length, 1500);
  const stream = openStream(RequestType.dag, plan(project(C)), optionsOf(options));
  while (!stream.step().isLast);
});

test('budget: a page that would exceed the memory quota ends early, and the pages have all rows', () => {
  const rows = table(3000, 'x'.repeat(1000));
  const length = project(call(ScalarFuncSig.Length, INT, C), padded(1000));
  const plans = {
    rows: [[length], [0, 1]],
    'hash groups': [[aggregate({ aggFunc: [COUNT], groupBy: [C] })], [0, 1]],
    'top-N': [[{ tp: ExecType.TypeTopN, topN: { limit: 4000, orderBy: [{ expr: C }] } }], [0, 1]],
  } as const;
  for (const [name, [executors, outputOffsets]] of Object.entries(plans)) {
    const data = tipb.DAGRequest.encode({ executors: [SCAN, ...executors], outputOffsets });
    const options = { rows, quotaBytes: 4 * MIB };
    assert.throws(() => run(data, options), /over the quota/, name);
    let count = 0;
    for (let start: Uint8Array | undefined = rowKey(0); start !== undefined;) {
      const ranges = [{ start, end: rowKey(1e6) }];
      const request = openRequest(RequestType.dag, data, { ...optionsOf({ ...options, ranges }), pagingSize: 50_000 });
      let page = request.step();
      while (page === undefined) page = request.step();
      for (const { rowsData = new Uint8Array() } of tipb.SelectResponse.decode(page.data).chunks)
        count += [...readRows(rowsData, [TYPES.int, TYPES.text])].length;
      start = page.range?.end;
    }
    assert.equal(count, 3000, name);
  }
});

test('budget: many expressions, ranges or output columns are spread over many steps', () => {
  const conditions = Array.from({ length: 200 }, () => call(ScalarFuncSig.Length, INT, C));
  const filtered = run(plan(filter(...conditions), aggregate({ aggFunc: [COUNT] })));
  assert.deepEqual(integers(filtered.data), [300n]);
  assert.ok(filtered.steps > 30, `${filtered.steps} steps`);
  const ranges = Array.from({ length: 5000 }, (_, i) => ({ start: rowKey(299 + 3 * i), end: rowKey(301 + 3 * i) }));
  const sparse = run(plan(), { ranges });
  assert.deepEqual(integers(sparse.data), [299n]);
  assert.ok(sparse.steps > 30, `${sparse.steps} steps`);
  assert.ok(run(tipb.DAGRequest.encode({ executors: [SCAN], outputOffsets: new Array(300).fill(0) })).steps > 30);
});

test('plans: an expression may be nested almost 1,000 levels deep, and integers may exceed 2^53', () => {
  let deep: tipb.ExprInit = ID;
  for (let depth = 0; depth < 990; depth++) deep = call(ScalarFuncSig.AbsInt, INT, deep);
  assert.deepEqual(integers(run(plan(project(deep)), { rows: table(2) }).data), [0n, 1n]);
  const MAX = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f];
  const scan = tipb.TableScan.encode({ columns: COLUMNS });
  const executors = [
    [0x08, ExecType.TypeTableScan, 0x12, scan.length + 10, ...scan, 0x08, ...MAX],
    [0x08, ExecType.TypeLimit, 0x3a, 10, 0x08, ...MAX],
  ];
  const data = Uint8Array.from([...executors.flatMap((bytes) => [0x12, bytes.length, ...bytes]), 0x28, 0]);
  assert.equal(integers(run(data).data).length, 300);
});

test('plans: malformed and oversized requests fail with a QueryError', () => {
  let deep: tipb.ExprInit = ID;
  for (let depth = 0; depth < 1100; depth++) deep = call(ScalarFuncSig.AbsInt, INT, deep);
  const analyze = (
    colReq: tipb.AnalyzeColumnsReqInit,
    tp: tipb.AnalyzeType = tipb.AnalyzeType.TypeColumn,
  ): Uint8Array => tipb.AnalyzeReq.encode({ tp, colReq: { columnsInfo: COLUMNS, ...colReq } });
  for (const [type, data, message] of [
    ...Object.values(RequestType).map((type) => [type, Uint8Array.of(0xff), /cannot decode 1 bytes/] as const),
    [RequestType.dag, plan(project(deep)), /nested too deeply/],
    [RequestType.dag, Buffer.from('\x12\0'.repeat(300_001), 'latin1'), /limit of 300000 elements/],
    [RequestType.dag, plan(...Array.from({ length: 64 }, () => filter())), /number of executors in a plan is 65/],
    [
      RequestType.dag,
      tipb.DAGRequest.encode({ executors: [SCAN], outputOffsets: new Array(5001).fill(0) }),
      /number of columns/,
    ],
    [RequestType.analyze, analyze({ cmsketchDepth: 5, cmsketchWidth: 2 ** 31 - 1 }), /sketch entries/],
    [RequestType.analyze, analyze({ cmsketchDepth: 5, cmsketchWidth: -1 }), /must not be negative/],
    [RequestType.analyze, analyze({ bucketSize: 1e9 }), /ANALYZE buckets/],
    [
      RequestType.analyze,
      analyze({ columnGroups: [{ columnOffsets: [0, 7] }] }, tipb.AnalyzeType.TypeFullSampling),
      /refers to column 7/,
    ],
  ] as const) {
    assert.throws(
      () => run(data, { type }),
      (error) => error instanceof QueryError && message.test(error.message),
      String(message),
    );
  }
});

test('keyspaces: a range in one keyspace cannot be used to read another', () => {
  const inKeyspace = (id: number, key: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(0x78, 0, 0, id), key);
  const range = (id: number, row: number): KeyRange => ({
    start: inKeyspace(id, rowKey(row)),
    end: inKeyspace(id, rowKey(row + 2)),
  });
  const rows = new MemoryRows([0, 5].map((row) => ({ key: inKeyspace(1, rowKey(row)), value: writeRow([]) })));
  assert.deepEqual(integers(run(plan(), { rows, ranges: [range(1, 0), range(1, 5)] }).data), [0n, 5n]);
  const options = { rows, ranges: [range(1, 0), range(2, 5)] };
  assert.throws(() => run(plan(), options), /outside keyspace 78000001/);
  assert.throws(() => run(plan(), { ...options, type: RequestType.analyze }), /outside keyspace/);
  assert.throws(() => openStream(RequestType.dag, plan(), optionsOf(options)), /outside keyspace/);
});
