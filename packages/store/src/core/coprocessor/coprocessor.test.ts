import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { GrpcClient } from '@tessera/grpc';
import type * as coprocessor from '@tessera/proto/coprocessor';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { TestBatch, TestCluster } from '../../testing/test-cluster.ts';

const cluster = new TestCluster();
let client: GrpcClient;
let context: kvrpcpb.ContextInit;

const TABLE = 7;
const TABLE_KEY_BYTES = 19;
const INT = { tp: 8, flag: 0 };

/** Builds `t`, the table ID, `_r` and the handle. */
function rowKey(handle: number): Uint8Array {
  const key = Buffer.alloc(TABLE_KEY_BYTES);
  key.write('t');
  key.writeBigUInt64BE(BigInt(TABLE) | (1n << 63n), 1);
  key.write('_r', 9);
  key.writeBigUInt64BE(BigInt(handle) | (1n << 63n), 11);
  return new Uint8Array(key);
}

/** A row of format 2 with a one-byte value in column 2. */
const row = (value: number): Uint8Array => new Uint8Array([128, 0, 1, 0, 0, 0, 2, 1, 0, value]);

async function commit(rows: ReadonlyMap<number, number>, startVersion: bigint): Promise<void> {
  const mutations = [...rows].map(([handle, value]) => ({
    op: kvrpcpb.Op.Put,
    key: rowKey(handle),
    value: row(value),
  }));
  const primaryLock = mutations[0]?.key;
  const lock = { context, mutations, primaryLock, startVersion, lockTtl: 3000, txnSize: 1 };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, lock)).errors, []);
  const keys = mutations.map(({ key }) => key);
  const ended = await client.unary(Tikv.KvCommit, { context, keys, startVersion, commitVersion: startVersion + 1n });
  assert.equal(ended.error, undefined);
}

const columnRef = (offset: number): tipb.ExprInit => ({
  tp: tipb.ExprType.ColumnRef,
  fieldType: INT,
  val: new Uint8Array([0x80, 0, 0, 0, 0, 0, 0, offset]),
});

/** `SELECT COUNT(a), SUM(id) ... WHERE a > id`, or all columns without an aggregate. */
function plan(aggregates: boolean): Uint8Array {
  const columns = [
    { columnId: 1, tp: 8, pkHandle: true },
    { columnId: 2, tp: 8 },
  ];
  const greater = { tp: tipb.ExprType.ScalarFunc, sig: tipb.ScalarFuncSig.GTInt, fieldType: INT };
  const condition = { ...greater, children: [columnRef(1), columnRef(0)] };
  const count = { tp: tipb.ExprType.Count, fieldType: INT, children: [columnRef(1)] };
  return tipb.DAGRequest.encode({
    executors: [
      { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, columns } },
      { tp: tipb.ExecType.TypeSelection, selection: { conditions: [condition] } },
      ...(aggregates ? [{ tp: tipb.ExecType.TypeAggregation, aggregation: { aggFunc: [count] } }] : []),
    ],
    outputOffsets: [0],
  });
}

const ask = (startTs: bigint, rest: object = {}) => ({
  context,
  tp: 103,
  startTs,
  data: plan(true),
  ranges: [{ start: rowKey(0), end: rowKey(1000) }],
  ...rest,
});

/** Decodes the first value of each row, which is a flag and eight bytes. */
function values(data: Uint8Array): number[] {
  const rows = Buffer.concat(
    tipb.SelectResponse.decode(data).chunks.map(({ rowsData }) => rowsData ?? new Uint8Array()),
  );
  return Array.from({ length: rows.length / 9 }, (_, i) => Number(rows.readBigUInt64BE(i * 9 + 1) & 0xffffffffn));
}

before(async () => {
  await cluster.startPd();
  await cluster.startStore();
  client = cluster.client();
  context = cluster.context();
  await commit(new Map(Array.from({ length: 100 }, (_, i) => [i, 50])), 10n);
  await commit(new Map([[0, 0]]), 20n);
});
after(() => cluster.close());

test('coprocessor: a plan reads the snapshot at its timestamp, as a unary call and in a batch', async () => {
  assert.deepEqual(values((await client.unary(Tikv.Coprocessor, ask(15n))).data), [50]);
  assert.deepEqual(values((await client.unary(Tikv.Coprocessor, ask(30n))).data), [49]);
  const batch = new TestBatch(client);
  await batch.send([{ kind: 'coprocessor', value: ask(30n) }]);
  const answer = batch.answers.get(1);
  assert.ok(answer?.kind === 'coprocessor');
  assert.deepEqual(values(answer.value.data), [49]);
});

test('coprocessor: the timestamp inside a payload applies if the request has none', async () => {
  const data = tipb.DAGRequest.encode({ ...tipb.DAGRequest.decode(plan(true)), startTsFallback: 15n });
  assert.deepEqual(values((await client.unary(Tikv.Coprocessor, ask(0n, { data }))).data), [50]);
  assert.deepEqual(values((await client.unary(Tikv.Coprocessor, ask(30n, { data }))).data), [49]);
  const checksum = { tp: 105, data: tipb.ChecksumRequest.encode({ startTsFallback: 15n }) };
  const summed = await client.unary(Tikv.Coprocessor, ask(0n, checksum));
  assert.equal(Number(tipb.ChecksumResponse.decode(summed.data).totalKvs), 100);
  const invalid = await client.unary(Tikv.Coprocessor, ask(0n, { data: new Uint8Array([255]) }));
  assert.match(invalid.otherError, /cannot decode 1 bytes/);
});

test('coprocessor: a response reports the rows and bytes that were read', async () => {
  const { execDetailsV2 } = await client.unary(Tikv.Coprocessor, ask(15n));
  const { processedVersions, processedVersionsSize, totalVersions } = execDetailsV2?.scanDetailV2 ?? assert.fail();
  // Each row also counts its memcomparable key, which is three groups of nine bytes.
  assert.deepEqual([processedVersions, processedVersionsSize], [100, 100 * (27 + row(50).length)]);
  assert.ok(totalVersions >= 100);
  assert.ok(execDetailsV2?.timeDetailV2 !== undefined);
});

test('coprocessor: a large response arrives whole with its details, as a unary call and in a batch', async () => {
  const data = tipb.DAGRequest.encode({
    executors: [{ tp: tipb.ExecType.TypeTableScan, tblScan: { columns: [{ columnId: 1, tp: 8, pkHandle: true }] } }],
    outputOffsets: new Array(100).fill(0),
  });
  const batch = new TestBatch(client);
  await batch.send([ask(15n), ask(15n, { data })].map((value) => ({ kind: 'coprocessor', value })));
  const batched = batch.answers.get(2);
  assert.ok(batched?.kind === 'coprocessor');
  for (const response of [batched.value, await client.unary(Tikv.Coprocessor, ask(15n, { data }))]) {
    assert.deepEqual(
      values(response.data),
      Array.from({ length: 10_000 }, (_, i) => Math.floor(i / 100)),
    );
    assert.equal(response.execDetailsV2?.scanDetailV2?.processedVersions, 100);
  }
});

test('coprocessor: a plan can read commit timestamps in range scans and point lookups', async () => {
  const columns = [{ columnId: -5, tp: 8 }];
  const data = tipb.DAGRequest.encode({
    executors: [{ tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, columns } }],
    outputOffsets: [0],
  });
  for (const end of [1, 2]) {
    const ranges = [{ start: rowKey(0), end: rowKey(end) }];
    const answer = await client.unary(Tikv.Coprocessor, ask(30n, { data, ranges }));
    assert.deepEqual(values(answer.data), [21, 11].slice(0, end));
  }
});

test('coprocessor: pages have no gaps or duplicates', async () => {
  const found: number[] = [];
  let start = rowKey(0);
  for (let pages = 1; ; pages++) {
    const request = ask(30n, { data: plan(false), ranges: [{ start, end: rowKey(1000) }] });
    const { data, range } = await client.unary(Tikv.Coprocessor, { ...request, pagingSize: 10 });
    found.push(...values(data));
    if (range === undefined) break;
    assert.ok(pages < 10);
    start = range.end;
  }
  assert.deepEqual(
    found,
    Array.from({ length: 49 }, (_, i) => i + 1),
  );
});

test('coprocessor: a response is cacheable until the next write, unless newer versions exist', async () => {
  const cached = async (startTs: bigint, rest: object = {}) => {
    const { data, canBeCached, isCacheHit, cacheLastVersion } = await client.unary(
      Tikv.Coprocessor,
      ask(startTs, { isCacheEnabled: true, ...rest }),
    );
    return { counted: values(data), canBeCached, isCacheHit, cacheLastVersion };
  };
  const first = await cached(30n);
  const { cacheLastVersion } = first;
  assert.deepEqual(first, { counted: [49], canBeCached: true, isCacheHit: false, cacheLastVersion });
  const hit = { counted: [], canBeCached: false, isCacheHit: true, cacheLastVersion };
  assert.deepEqual(await cached(31n, { cacheIfMatchVersion: cacheLastVersion }), hit);
  // The row with handle 0 has changed since that timestamp.
  assert.equal((await cached(15n)).canBeCached, false);
  assert.equal((await client.unary(Tikv.Coprocessor, ask(30n))).canBeCached, false);
  await commit(new Map([[1000, 1]]), 32n);
  const later = await cached(35n, { cacheIfMatchVersion: cacheLastVersion });
  assert.deepEqual([later.isCacheHit, later.counted, later.cacheLastVersion > cacheLastVersion], [false, [49], true]);
});

test('coprocessor: a plan that exceeds max_keys_read fails without rows, also in a batched task', async () => {
  const outcome = async (rest: object) => {
    const response = await client.unary(Tikv.Coprocessor, ask(30n, rest));
    const { error, outputCounts } = tipb.SelectResponse.decode(response.data);
    const read = response.execDetailsV2?.scanDetailV2?.processedVersions;
    return { code: error?.code, rows: values(response.data).length, outputCounts, read, range: response.range };
  };
  const exceeded = (read: number) => ({ code: 8274, rows: 0, outputCounts: [read], read, range: undefined });
  assert.deepEqual(await outcome({ maxKeysRead: 100 }), { ...exceeded(100), code: undefined, rows: 1 });
  assert.deepEqual(await outcome({ maxKeysRead: 99 }), exceeded(100));
  assert.deepEqual(await outcome({ maxKeysRead: 10 }), exceeded(11));
  assert.deepEqual(await outcome({ maxKeysRead: 31, data: plan(false), pagingSize: 32 }), exceeded(32));
  const points = [1, 2, 3].map((handle) => ({ start: rowKey(handle), end: rowKey(handle + 1) }));
  assert.equal((await outcome({ maxKeysRead: 2, ranges: points })).code, 8274);

  const cacheable = async (maxKeysRead: number): Promise<boolean> =>
    (await client.unary(Tikv.Coprocessor, ask(35n, { isCacheEnabled: true, maxKeysRead }))).canBeCached;
  assert.deepEqual([await cacheable(100), await cacheable(99)], [true, false]);

  const { regionId, regionEpoch, peer } = context;
  const tasks = [10, 11].map((end) => ({
    regionId,
    regionEpoch,
    peer,
    ranges: [{ start: rowKey(0), end: rowKey(end) }],
  }));
  const { batchResponses } = await client.unary(Tikv.Coprocessor, ask(30n, { maxKeysRead: 10, tasks }));
  assert.deepEqual(
    batchResponses.map(({ data }) => tipb.SelectResponse.decode(data).error?.code),
    [undefined, 8274],
  );
});

test('coprocessor: a plan with an unsupported field is rejected with the name of the field', async () => {
  const scan = { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, skipScan: { prefixColumnCount: 1 } } };
  const { otherError } = await client.unary(
    Tikv.Coprocessor,
    ask(30n, { data: tipb.DAGRequest.encode({ executors: [scan] }) }),
  );
  assert.equal(otherError, 'unsupported field tipb.TableScan.skip_scan: Tessera does not support skip scans');
});

test('coprocessor: locks, keys outside the region and invalid plans are reported', async () => {
  const mutations = [{ op: kvrpcpb.Op.Put, key: rowKey(5), value: row(1) }];
  const lock = { context, mutations, primaryLock: rowKey(5), startVersion: 40n, lockTtl: 3000, txnSize: 1 };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, lock)).errors, []);
  assert.equal((await client.unary(Tikv.Coprocessor, ask(50n))).locked?.lockVersion, 40n);
  assert.deepEqual(values((await client.unary(Tikv.Coprocessor, ask(30n))).data), [49]);
  assert.match((await client.unary(Tikv.Coprocessor, ask(30n, { tp: 999 }))).otherError, /unsupported tp 999/);
  assert.ok((await client.unary(Tikv.Coprocessor, ask(30n, { context: { ...context, regionId: 999 } }))).regionError);
});

test('coprocessor: each batched task has its own result, error and read statistics', async () => {
  const { regionId, regionEpoch, peer } = context;
  const ranges = [{ start: rowKey(10), end: rowKey(20) }];
  const tasks = [
    { taskId: 7, regionId, regionEpoch, peer, ranges },
    { taskId: 8, regionId: 999, regionEpoch, peer, ranges },
  ];
  const answer = await client.unary(Tikv.Coprocessor, ask(30n, { tasks }));
  assert.deepEqual(values(answer.data), [49]);
  assert.equal(answer.execDetailsV2?.scanDetailV2?.processedVersions, 100);
  const [seventh, eighth] = answer.batchResponses;
  assert.deepEqual([seventh?.taskId, values(seventh?.data ?? new Uint8Array())], [7, [10]]);
  assert.equal(seventh?.execDetailsV2?.scanDetailV2?.processedVersions, 10);
  assert.ok(eighth?.regionError);
  assert.equal(eighth.execDetailsV2, undefined);
});

/** Returns all messages of a stream. */
function streamed(request: object): Promise<coprocessor.Response[]> {
  return new Promise((resolve, reject) => {
    const messages: coprocessor.Response[] = [];
    const stream = client.stream(Tikv.CoprocessorStream, {
      message: (message) => void messages.push(message),
      end: (error) => (error === undefined ? resolve(messages) : reject(error)),
    });
    stream.send(request);
    stream.halfClose();
  });
}

const rowsOf = ({ data }: coprocessor.Response): number[] => {
  const { rowsData } = tipb.Chunk.decode(tipb.StreamResponse.decode(data).data ?? new Uint8Array());
  return values(tipb.SelectResponse.encode({ chunks: [{ rowsData }] }));
};

test('coprocessor: a stream has messages of at most 128 rows, adjacent ranges, and any error as its last message', async () => {
  await commit(new Map(Array.from({ length: 300 }, (_, i) => [2000 + i, 1])), 60n);
  const ranges = [{ start: rowKey(2000), end: rowKey(3000) }];
  const data = tipb.DAGRequest.encode({
    executors: [
      {
        tp: tipb.ExecType.TypeTableScan,
        tblScan: { tableId: TABLE, columns: [{ columnId: 1, tp: 8, pkHandle: true }] },
      },
    ],
    outputOffsets: [0],
  });
  const messages = await streamed(ask(70n, { data, ranges }));
  assert.deepEqual(
    messages.map((message) => rowsOf(message).length),
    [128, 128, 44],
  );
  assert.deepEqual(
    messages.flatMap(rowsOf),
    Array.from({ length: 300 }, (_, i) => 2000 + i),
  );
  let next = ranges[0]?.start;
  for (const { range } of messages) {
    assert.deepEqual(range?.start, next);
    next = range?.end;
  }
  assert.deepEqual(next, ranges[0]?.end);
  assert.deepEqual(
    messages.map(({ execDetailsV2 }) => execDetailsV2?.scanDetailV2?.processedVersions),
    [128, 128, 44],
  );

  const [unknown] = await streamed(ask(70n, { data, ranges, context: { ...context, regionId: 999 } }));
  assert.ok(unknown?.regionError);
  const [wrong] = await streamed(ask(70n, { tp: 999, ranges }));
  assert.match(wrong?.otherError ?? '', /unsupported tp 999/);
  assert.deepEqual(await streamed(ask(70n, { data, ranges: [{ start: rowKey(5000), end: rowKey(6000) }] })), []);
});

test('coprocessor: an index lookup reads rows, and a lock on one of them blocks the read', async () => {
  const indexKey = (value: number, handle: number): Uint8Array => {
    const datums = [value, handle].flatMap((one) => [3, 128, 0, 0, 0, 0, 0, one >> 8, one & 0xff]);
    return new Uint8Array([...rowKey(1).subarray(0, 9), 0x5f, 0x69, 128, 0, 0, 0, 0, 0, 0, 1, ...datums]);
  };
  const rows = [3000, 3001, 3002];
  const mutations = rows.flatMap((handle, i) => [
    { op: kvrpcpb.Op.Put, key: rowKey(handle), value: row(9 - i) },
    { op: kvrpcpb.Op.Put, key: indexKey(9 - i, handle), value: new Uint8Array([0x30]) },
  ]);
  const keys = mutations.map(({ key }) => key);
  const lock = { context, mutations, primaryLock: keys[0], startVersion: 80n, lockTtl: 3000, txnSize: keys.length };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, lock)).errors, []);
  await client.unary(Tikv.KvCommit, { context, keys, startVersion: 80n, commitVersion: 81n });

  const columns = [
    { columnId: 1, tp: 8, pkHandle: true },
    { columnId: 2, tp: 8 },
  ];
  const [handle, value] = columns as [(typeof columns)[0], (typeof columns)[0]];
  const data = tipb.DAGRequest.encode({
    executors: [
      { tp: tipb.ExecType.TypeIndexScan, idxScan: { tableId: TABLE, columns: [value, handle] }, parentIdx: 2 },
      { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, columns } },
      { tp: tipb.ExecType.TypeIndexLookUp, indexLookup: { indexHandleOffsets: [1] } },
    ],
    outputOffsets: [0],
    intermediateOutputChannels: [{ executorIdx: 2, outputOffsets: [0, 1] }],
  });
  const ranges = [{ start: indexKey(0, 0), end: indexKey(100, 0) }];
  const found = await client.unary(Tikv.Coprocessor, ask(90n, { data, ranges, isCacheEnabled: true }));
  assert.deepEqual([values(found.data), found.canBeCached], [rows, false]);

  const later = { ...lock, mutations: mutations.slice(0, 1), startVersion: 85n, txnSize: 1 };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, later)).errors, []);
  assert.equal((await client.unary(Tikv.Coprocessor, ask(90n, { data, ranges }))).locked?.lockVersion, 85n);

  // A replica read checks only the index range with the leader, so the client must look up the rows.
  const left = await client.unary(
    Tikv.Coprocessor,
    ask(90n, { data, ranges, context: { ...context, replicaRead: true } }),
  );
  const [output] = tipb.SelectResponse.decode(left.data).intermediateOutputs;
  assert.deepEqual([values(left.data), output?.chunks.length], [[], 1]);
  // The same holds with `max_keys_read`, which counts only the entries of the index.
  const limited = await client.unary(Tikv.Coprocessor, ask(90n, { data, ranges, maxKeysRead: 1000 }));
  assert.deepEqual(limited.data, left.data);
});

/** A plan that returns one expression for each row. */
function projection(expression: tipb.ExprInit): Uint8Array {
  const columns = [{ columnId: 1, tp: 8, pkHandle: true }];
  return tipb.DAGRequest.encode({
    executors: [
      { tp: tipb.ExecType.TypeTableScan, tblScan: { tableId: TABLE, columns } },
      { tp: tipb.ExecType.TypeProjection, projection: { exprs: [expression] } },
    ],
    outputOffsets: [0],
  });
}

const TEXT = { tp: 15, collate: 63 };
const string = (text: string): tipb.ExprInit => ({ tp: tipb.ExprType.String, fieldType: TEXT, val: Buffer.from(text) });
const call = (sig: number, fieldType: tipb.FieldTypeInit, ...children: tipb.ExprInit[]): tipb.ExprInit => ({
  tp: tipb.ExprType.ScalarFunc,
  sig,
  fieldType,
  children,
});

test('coprocessor: a plan that cannot be decoded gets other_error, also in each of its batched tasks', async () => {
  const { ranges } = ask(5000n);
  const { regionId, regionEpoch, peer } = context;
  const tasks = Array.from({ length: 40 }, (_, taskId) => ({ regionId, regionEpoch, peer, ranges, taskId }));
  const response = await client.unary(Tikv.Coprocessor, ask(5000n, { data: Uint8Array.of(0xff), tasks }));
  assert.equal(response.batchResponses.length, 40);
  for (const { otherError } of [response, ...response.batchResponses])
    assert.match(otherError, /cannot decode 1 bytes as tipb.DAGRequest/);
});

test('coprocessor: a single expensive call lets other requests run and stops at its deadline', async () => {
  const pattern = string(`%${'a_'.repeat(2000)}b%`);
  const data = projection(
    call(tipb.ScalarFuncSig.LikeSig, { ...TEXT, tp: 8 }, string('a'.repeat(100_000)), pattern, columnRef(0)),
  );
  await commit(new Map([[90_000, 1]]), 9000n);
  const ranges = [{ start: rowKey(90_000), end: rowKey(90_001) }];
  const pending = client.unary(
    Tikv.Coprocessor,
    ask(9010n, { data, ranges, context: { ...context, maxExecutionDurationMs: 100 } }),
  );
  assert.deepEqual(
    values((await client.unary(Tikv.Coprocessor, ask(9010n, { ranges, data: projection(columnRef(0)) }))).data),
    [90_000],
  );
  cluster.env.clock.advance(200);
  const response = await pending;
  assert.match(response.regionError?.message ?? '', /exceeding the deadline/, response.otherError);
});
