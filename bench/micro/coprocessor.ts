/**
 * `npm run bench -- coprocessor [NAME...]`: the plans that TiDB sends for analytic and transactional queries, over a
 * table of 14 columns in cached SST files. One operation is one row read, or one request for the `request` cases.
 *
 * The peer only iterates over the rows of the table, so the ratio is the share of the scan in the cost of a plan. The
 * cases whose names end in `v1` read rows of format 1.
 */
import { equal } from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { concatBytes, utf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { openRequest, RequestType } from '@tessera/coprocessor';
import { plans } from '@tessera/coprocessor/testing';
import {
  ByteSink,
  ColumnType,
  FieldType,
  parseDecimal,
  parseJson,
  Time,
  type Value,
  writeKeyDatum,
} from '@tessera/datum';
import { CF, type EngineSnapshot, type KvEngine, WriteBatch } from '@tessera/engine';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { mvcc } from '@tessera/storage';
import { measureInterleaved } from '../harness/in-process.ts';
import { type Row, row } from '../harness/row.ts';
import { openStoreEngine, settle } from '../harness/store-engine.ts';

const { aggregate, aggregation, BIGINT, call, constant, selection, topN } = plans;
const ROWS = 65_536;
const VIEW = mvcc.readViewOf(undefined, 2n ** 59n);

const MONEY = new FieldType({ type: ColumnType.NewDecimal, length: 15, decimal: 2 });
const TEXT = new FieldType({ type: ColumnType.VarChar, collate: -46, length: -1 });
const CASELESS = new FieldType({ type: ColumnType.VarChar, collate: -45 });
const DATE = new FieldType({ type: ColumnType.Date });
const DATETIME = new FieldType({ type: ColumnType.DateTime });
const DOCUMENT = new FieldType({ type: ColumnType.Json });
const truthOf = ({ collate }: FieldType): FieldType => new FieldType({ type: ColumnType.LongLong, collate });

const TYPES = {
  id: BIGINT,
  item: BIGINT,
  customer: BIGINT,
  quantity: MONEY,
  price: MONEY,
  discount: MONEY,
  tax: MONEY,
  state: TEXT,
  channel: TEXT,
  shipped: DATE,
  paid: DATETIME,
  carrier: CASELESS,
  note: TEXT,
  extra: DOCUMENT,
};
const SALES = new plans.TestTable(Object.values(TYPES));
const at = (name: keyof typeof TYPES): plans.Term => SALES.column(Object.keys(TYPES).indexOf(name));
const INDEX = concatBytes(SALES.rows.start.with(10, 0x69), new Uint8Array(8));

const money = (cents: number): Value => parseDecimal((cents / 100).toFixed(2))?.value as Value;
const date = (year: number, month = 1, day = 1): Time => Time.zero('date', 0).with({ year, month, day });

function valuesOf(handle: number): Value[] {
  const hash = crc32(String(handle));
  const note = createHash('md5').update(String(handle)).digest('hex');
  const day = date(2020 + (hash % 7), 1 + (hash % 12), 1 + (hash % 23));
  return [
    BigInt(hash % 20_000),
    BigInt(hash % 6247),
    ...[100 + (hash % 50) * 100, hash % 9_999_991, hash % 11, hash % 9].map(money),
    utf8('ANR'.charAt(hash % 3)),
    utf8('FO'.charAt((hash >>> 8) % 2)),
    day,
    day.with({ type: 'datetime', hour: hash % 24 }),
    utf8(['Post', 'Air', 'Rail', 'Ship', 'Truck', 'Bike', 'Drone'][hash % 7] as string),
    utf8(note),
    parseJson(`{"size": ${hash % 13}, "colour": "${note.slice(0, 6)}"}`),
  ];
}

/** Writes the rows in format 2, again in format 1 with the following handles, and an index on `item`. */
function fill(engine: KvEngine): void {
  for (let handle = 0; handle < ROWS; handle++) {
    const batch = new WriteBatch(1024);
    const startTs = 2n ** 58n + BigInt(handle >> 14);
    const put = (key: Uint8Array, shortValue: Uint8Array): void => {
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs, shortValue });
      batch.put(CF.write, versionedKey(txnDataKey(key), startTs + 1n), record);
    };
    const values = valuesOf(handle);
    put(SALES.key(handle), SALES.value(values, 2));
    put(SALES.key(ROWS + handle), SALES.value(values, 1));
    const entry = new ByteSink(64);
    entry.raw(INDEX);
    for (const value of [values[0] as Value, BigInt(handle)]) writeKeyDatum(value, BIGINT, entry);
    put(entry.take(), utf8('0'));
    engine.write(batch);
  }
}

const COUNT = aggregate('Count', BIGINT, constant(BIGINT, 1n));
const sum = (term: plans.Term): plans.Term => aggregate('Sum', MONEY, term);
const ONE = constant(MONEY, money(100));
const NET = call('MultiplyDecimal', MONEY, at('price'), call('MinusDecimal', MONEY, ONE, at('discount')));
const GROSS = call('MultiplyDecimal', MONEY, NET, call('PlusDecimal', MONEY, ONE, at('tax')));
const text = (value: string, type = TEXT): plans.Term => constant(type, utf8(value));
const extracted = (path: string): plans.Term => call('JsonExtractSig', DOCUMENT, at('extra'), text(path));

function plan(outputs: number | number[], ...executors: tipb.ExecutorInit[]): Uint8Array {
  return tipb.DAGRequest.encode({
    executors: executors[0]?.idxScan === undefined ? [SALES.scan, ...executors] : executors,
    outputOffsets: Array.isArray(outputs) ? outputs : Array.from({ length: outputs }, (_, i) => i),
    encodeType: tipb.EncodeType.TypeChunk,
    timeZoneName: 'Asia/Shanghai',
    collectExecutionSummaries: true,
  });
}

const countWhere = (condition: plans.Term): Uint8Array => plan(1, selection(condition), aggregation([COUNT]));
const span = (from: number, to: number): KeyRange[] => [{ start: SALES.key(from), end: SALES.key(to) }];

const FILTER_AND_SUM = plan(
  1,
  selection(
    call('GETime', BIGINT, at('shipped'), constant(DATE, date(2024))),
    call('LTTime', BIGINT, at('shipped'), constant(DATE, date(2025))),
    call('GEDecimal', BIGINT, at('discount'), constant(MONEY, money(4))),
    call('LEDecimal', BIGINT, at('discount'), constant(MONEY, money(6))),
    call('LTDecimal', BIGINT, at('quantity'), constant(MONEY, money(2500))),
  ),
  aggregation([sum(call('MultiplyDecimal', MONEY, at('price'), at('discount')))]),
);
const FEW_GROUPS = plan(
  9,
  selection(call('LTTime', BIGINT, at('shipped'), constant(DATE, date(2026, 10)))),
  aggregation(
    [...[at('quantity'), at('price'), NET, GROSS].map(sum), aggregate('Avg', MONEY, at('price')), COUNT],
    [at('state'), at('channel')],
  ),
);

interface Case {
  readonly data: Uint8Array;
  readonly type?: number;
  readonly ranges?: readonly KeyRange[];
  readonly operations?: number;
}

const CASES: Readonly<Record<string, Case>> = {
  count: { data: plan(1, aggregation([COUNT])) },
  'filter-and-sum': { data: FILTER_AND_SUM },
  'filter-and-sum-v1': { data: FILTER_AND_SUM, ranges: span(ROWS, 2 * ROWS) },
  'few-groups': { data: FEW_GROUPS },
  'few-groups-v1': { data: FEW_GROUPS, ranges: span(ROWS, 2 * ROWS) },
  'many-groups': { data: plan(2, aggregation([sum(at('price'))], [at('customer')])) },
  'top-10': { data: plan([0, 4], topN(10, [at('price'), true], [at('id'), false])) },
  like: { data: countWhere(call('LikeSig', truthOf(TEXT), at('note'), text('%ab%cd%'), constant(BIGINT, 92n))) },
  'caseless-in': { data: countWhere(call('InString', truthOf(CASELESS), at('carrier'), text('post'), text('rail'))) },
  'date-parts': { data: plan(2, aggregation([COUNT], [call('Month', BIGINT, at('shipped'))])) },
  json: { data: countWhere(call('GTJson', BIGINT, extracted('$.size'), constant(DOCUMENT, parseJson('6')))) },
  'json-text': {
    data: countWhere(
      call(
        'LTString',
        truthOf(TEXT),
        call('JsonUnquoteSig', TEXT, call('CastJsonAsString', TEXT, extracted('$.colour'))),
        text('8'),
      ),
    ),
  },
  'all-columns': { data: plan(SALES.types.length) },
  'index-scan': {
    data: plan(2, {
      tp: tipb.ExecType.TypeIndexScan,
      idxScan: { columns: [1, 0].map((i) => SALES.columns[i] as tipb.ColumnInfoInit) },
    }),
    ranges: [{ start: INDEX, end: concatBytes(INDEX, Uint8Array.of(0xff)) }],
  },
  'row-lookups': {
    data: plan(2, aggregation([COUNT, sum(at('price'))])),
    ranges: Array.from({ length: ROWS / 8 }, (_, i) => span(5 * i, 5 * i + 1)).flat(),
    operations: ROWS / 8,
  },
  analyze: {
    type: RequestType.analyze,
    data: tipb.AnalyzeReq.encode({
      tp: tipb.AnalyzeType.TypeFullSampling,
      colReq: { columnsInfo: SALES.columns, sampleRate: 0.2, sketchSize: 10_000 },
    }),
  },
  'request-100-rows': { data: plan([12]), ranges: span(1000, 1100), operations: 1 },
  'request-sum': { data: plan(1, aggregation([sum(at('item'))])), ranges: span(1000, 1100), operations: 1 },
  'request-distinct': { data: plan(1, aggregation([], [at('note')])), ranges: span(1000, 1100), operations: 1 },
};

function execute(snapshot: EngineSnapshot, { data, type = RequestType.dag, ranges = span(0, ROWS) }: Case): Uint8Array {
  const reader = new mvcc.MvccRows(snapshot, VIEW);
  const ports = { nowMs: () => 0, randomU32: () => Math.random() * 2 ** 32, monotonicMs: () => performance.now() };
  const request = openRequest(type, data, { ranges, reader, pagingSize: 0, ports });
  let result = request.step();
  while (result === undefined) result = request.step();
  reader.close();
  return result.data;
}

function iterate(snapshot: EngineSnapshot, { ranges = span(0, ROWS) }: Case): void {
  const reader = new mvcc.MvccRows(snapshot, VIEW);
  reader.seek({ start: (ranges[0] as KeyRange).start, end: (ranges.at(-1) as KeyRange).end }, false);
  while (reader.nextRows(1024, false) !== undefined);
  reader.close();
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const engine = await openStoreEngine();
  fill(engine);
  await settle(engine);
  using snapshot = engine.snapshot();
  const cases = Object.entries(CASES).filter(([name]) => wanted.length === 0 || wanted.includes(name));
  return cases.map(([name, one]) => {
    const { operations = ROWS, type } = one;
    if (type === undefined) equal(tipb.SelectResponse.decode(execute(snapshot, one)).error, undefined, name);
    const [ours, scan] = measureInterleaved(
      [
        { name, operations, run: () => execute(snapshot, one) },
        { name: 'scan', operations, run: () => iterate(snapshot, one) },
      ],
      { count: 7, ms: 300 },
    );
    return row(name, ours as Row['ours'], 'the scan alone', scan as Row['ours']);
  });
}
