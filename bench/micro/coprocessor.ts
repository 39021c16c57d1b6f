/**
 * `npm run bench -- coprocessor`: a plan over 100,000 rows (an integer key, two integers and a 20-byte string),
 * compared with fetching all rows by KvScan and evaluating them in the client. One operation is one row read. The lines
 * above the table show the cost of plain loops over the same columns in memory.
 *
 *   count     SELECT COUNT(*)
 *   sum       SELECT SUM(a) WHERE b < 50           half of the rows
 *   group     SELECT b, COUNT(*) GROUP BY b        100 groups
 *   top       SELECT * ORDER BY a LIMIT 10
 */
import { equal } from 'node:assert/strict';
import { concatBytes, silentLogger } from '@tessera/base';
import { openRequest } from '@tessera/coprocessor';
import { WriteBatch } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as tipb from '@tessera/proto/tipb';
import { mvcc, TxnStorage } from '@tessera/storage';
import { type Contender, measureInterleaved } from '../harness/in-process.ts';
import { OneReplica, TERM } from '../harness/one-replica.ts';
import { type Row, row } from '../harness/row.ts';
import { openStoreEngine, settle } from '../harness/store-engine.ts';

const ROWS = 100_000;
const BATCH = 1000;
/** The number of rows that a scan returns synchronously. */
const PAGE = 250;
const TABLE = 7;
const GROUPS = 100;
const READ_TS = 1000n;
const INT = { tp: 8 };
/** The header of a row in format 2. Columns 2 and 3 have four bytes each, and column 4 is the string. */
const HEADER = [128, 0, 3, 0, 0, 0, 2, 3, 4, 4, 0, 8, 0, 28, 0];
const VALUES_AT = HEADER.length;

function keyOf(handle: number): Uint8Array {
  const key = Buffer.alloc(19);
  key.write('t');
  key.writeBigUInt64BE(BigInt(TABLE) | (1n << 63n), 1);
  key.write('_r', 9);
  key.writeBigUInt64BE(BigInt(handle) | (1n << 63n), 11);
  return new Uint8Array(key);
}

function rowOf(handle: number): Uint8Array {
  const values = Buffer.alloc(28, 'x');
  values.writeInt32LE((handle * 7919) % ROWS, 0);
  values.writeInt32LE((handle * 31) % GROUPS, 4);
  return concatBytes(new Uint8Array(HEADER), new Uint8Array(values));
}

const column = (offset: number): tipb.ExprInit => ({
  tp: tipb.ExprType.ColumnRef,
  fieldType: INT,
  val: new Uint8Array([128, 0, 0, 0, 0, 0, 0, offset]),
});
const number = (value: number): tipb.ExprInit => ({
  tp: tipb.ExprType.Int64,
  fieldType: INT,
  val: new Uint8Array([128, 0, 0, 0, 0, 0, 0, value]),
});
const aggregate = (tp: number, arg: tipb.ExprInit, type = INT): tipb.ExprInit => ({
  tp,
  fieldType: type,
  children: [arg],
});
const count = aggregate(tipb.ExprType.Count, number(1));

const SCAN: tipb.ExecutorInit = {
  tp: tipb.ExecType.TypeTableScan,
  tblScan: {
    tableId: TABLE,
    columns: [
      { columnId: 1, tp: 8, pkHandle: true },
      { columnId: 2, tp: 8 },
      { columnId: 3, tp: 8 },
      { columnId: 4, tp: 15 },
    ],
  },
};
const aggregation = (aggFunc: tipb.ExprInit[], groupBy: tipb.ExprInit[] = []): tipb.ExecutorInit => ({
  tp: tipb.ExecType.TypeAggregation,
  aggregation: { aggFunc, groupBy },
});

interface Query {
  readonly name: string;
  readonly steps: readonly tipb.ExecutorInit[];
  readonly outputs: readonly number[];
  /** Evaluates the same query in plain code over columns a and b. */
  evaluate(a: Int32Array, b: Int32Array): unknown;
}

const QUERIES: readonly Query[] = [
  { name: 'count', steps: [aggregation([count])], outputs: [0], evaluate: (a) => a.length },
  {
    name: 'sum',
    steps: [
      {
        tp: tipb.ExecType.TypeSelection,
        selection: {
          conditions: [
            {
              tp: tipb.ExprType.ScalarFunc,
              sig: tipb.ScalarFuncSig.LTInt,
              fieldType: INT,
              children: [column(2), number(50)],
            },
          ],
        },
      },
      aggregation([aggregate(tipb.ExprType.Sum, column(1), { tp: 246 })]),
    ],
    outputs: [0],
    evaluate: (a, b) => a.reduce((sum, value, i) => ((b[i] as number) < 50 ? sum + value : sum), 0),
  },
  {
    name: 'group',
    steps: [aggregation([count], [column(2)])],
    outputs: [0, 1],
    evaluate: (_, b) => {
      const groups = new Map<number, number>();
      for (const value of b) groups.set(value, (groups.get(value) ?? 0) + 1);
      return groups;
    },
  },
  {
    name: 'top',
    steps: [{ tp: tipb.ExecType.TypeTopN, topN: { orderBy: [{ expr: column(1) }], limit: 10 } }],
    outputs: [0, 1, 2, 3],
    evaluate: (a) =>
      Array.from(a)
        .sort((x, y) => x - y)
        .slice(0, 10),
  },
];

function decode<Init, Q>(type: { encode(init: Init): Uint8Array; decode(bytes: Uint8Array): Q }, init: Init): Q {
  return type.decode(Uint8Array.from(type.encode(init)));
}

async function openStorage(): Promise<{ txn: TxnStorage; kv: OneReplica }> {
  const kv = new OneReplica(await openStoreEngine());
  // The clock is frozen, so that no read yields to the event loop.
  const clock = { wallMs: () => Date.now(), monotonicMs: () => 0, setTimer: () => ({ cancel() {} }) };
  const tasks = { defer: (task: () => void) => queueMicrotask(task) };
  const txn = new TxnStorage({
    clock,
    tasks,
    log: silentLogger,
    api: 'V1',
    maxKeySizeBytes: 8192,
    kv,
    timestamp: async () => 1n,
  });
  txn.observer.leaderChanged(kv.region, 1, 1, TERM);
  await new Promise((resolve) => setImmediate(resolve));
  return { txn, kv };
}

function fill(txn: TxnStorage): void {
  const sink = { receivedMs: 0, done: () => undefined, doneEncoded: () => undefined };
  for (let start = 1; start <= ROWS; start += BATCH) {
    const keys = Array.from({ length: BATCH }, (_, i) => keyOf(start + i));
    const mutations = keys.map((key, i) => ({ op: kvrpcpb.Op.Put, key, value: rowOf(start + i) }));
    const lock = { startVersion: 10n, primaryLock: keys[0], mutations, lockTtl: 3000 };
    txn.prewrite(decode(kvrpcpb.PrewriteRequest, lock), sink);
    txn.commit(decode(kvrpcpb.CommitRequest, { startVersion: 10n, commitVersion: 11n, keys }), sink);
  }
}

/** Fetches all rows through encoded messages and extracts the columns. */
function scanAll(txn: TxnStorage): { a: Int32Array; b: Int32Array } {
  const [a, b] = [new Int32Array(ROWS), new Int32Array(ROWS)];
  let rows = 0;
  for (let start = 1; start <= ROWS; start += PAGE) {
    const request = decode(kvrpcpb.ScanRequest, { startKey: keyOf(start), limit: PAGE, version: READ_TS });
    const take = (bytes: Uint8Array): void => {
      for (const { value } of kvrpcpb.ScanResponse.decode(bytes.slice()).pairs) {
        const view = new DataView(value.buffer, value.byteOffset);
        a[rows] = view.getInt32(VALUES_AT, true);
        b[rows++] = view.getInt32(VALUES_AT + 4, true);
      }
    };
    txn.scan(request, {
      receivedMs: 0,
      done: (response) => take(kvrpcpb.ScanResponse.encode(response)),
      doneEncoded: take,
    });
  }
  equal(rows, ROWS);
  return { a, b };
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const { txn, kv } = await openStorage();
  fill(txn);
  await settle(kv.engine);
  // The snapshot that reads share is stale until the next write.
  kv.write(new kvrpcpb.Context(), new WriteBatch(16), { written: () => undefined });
  const queries = QUERIES.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  return queries.map(({ name, steps, outputs, evaluate }) => {
    const plan = tipb.DAGRequest.encode({ executors: [SCAN, ...steps], outputOffsets: outputs });
    const ours: Contender = {
      name: 'push-down',
      operations: ROWS,
      run: () => {
        const rows = new mvcc.MvccRows(kv.readLocal().data, mvcc.readViewOf(undefined, READ_TS));
        const request = openRequest(103, plan, {
          ranges: [{ start: keyOf(0), end: keyOf(ROWS + 1) }],
          reader: rows,
          pagingSize: 0,
          ports: { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 },
        });
        while (request.step() === undefined);
        rows.pause();
      },
    };
    const peer: Contender = {
      name: 'KvScan',
      operations: ROWS,
      run: () => {
        const { a, b } = scanAll(txn);
        evaluate(a, b);
      },
    };
    const columns = scanAll(txn);
    const loops: Contender = { name: 'plain loops', operations: ROWS, run: () => evaluate(columns.a, columns.b) };
    const [first, second, third] = measureInterleaved([ours, peer, loops], { count: 7, ms: 300 });
    console.log(`${name}: plain loops take ${third?.cpuUsPerOp} us a row`);
    return row(name, first as Row['ours'], 'KvScan and plain code', second as Row['ours']);
  });
}
