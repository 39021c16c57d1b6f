/**
 * Coprocessor requests on real reader threads, over encrypted SST and blob files. One store moves every request to a
 * reader, and the other has none. Both must respond as the evaluator does over the rows of a model.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { compareBytes, latin1, must, Prng, silentLogger, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { MemoryRows, openRequest, RequestType } from '@tessera/coprocessor';
import { plans, supportedSignatures, TypicalTable } from '@tessera/coprocessor/testing';
import { CF, LsmEngine } from '@tessera/engine';
import type { Helpers, ReaderThread } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { ContextInit } from '@tessera/proto/kvrpcpb';
import { type GroupTagRecordItem, ResourceMeteringPubSub } from '@tessera/proto/resource_usage_agent';
import { Tikv } from '@tessera/proto/tikvpb';
import * as tipb from '@tessera/proto/tipb';
import { type Report, TraceRecordPubSub } from '@tessera/proto/tracepb';
import { mvccPolicy } from '@tessera/storage';
import { until } from '../support/cluster.ts';
import { encrypted } from '../support/encrypted.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';

const ROUNDS = Number(process.env['TESSERA_READER_ROUNDS'] ?? 6);
const ROWS = 1500;
const TIMEOUT_MS = 60_000;
const random = new Prng(Number(process.env['TESSERA_READER_SEED'] ?? 1));
const table = new TypicalTable(random);
const SIGNATURES = supportedSignatures().filter(
  (name) => !/Rand|UUID|Now|Current|UTC|SysDate|Duration|Unix/i.test(name),
);
const CHECKSUM = {
  tp: RequestType.checksum,
  data: tipb.ChecksumRequest.encode({}),
  ranges: [rangeOf(0, ROWS)],
  pagingSize: 0,
};

type Query = Pick<coprocessor.Request, 'tp' | 'data' | 'ranges' | 'pagingSize'>;

const env = createNodeEnv({ log: silentLogger });
const cluster = new InProcessCluster({
  pdConfig: { 'replication.max-replicas': 1, 'schedule.region-schedule-limit': 0, 'schedule.merge-schedule-limit': 0 },
  storeConfig: {
    'raftstore.pd-store-heartbeat-tick-interval': '1s',
    'storage.reserve-space': '0KiB',
    'resource-metering.precision': '100ms',
    'resource-metering.report-receiver-interval': '500ms',
  },
});
const engines: LsmEngine[] = [];
const channels = new Map<number, GrpcClient>();
const model = new Map<number, Uint8Array>();
const gc = { safePoint: 0n, nowSeconds: 0, api: 'V1' };
let client: Client;
/** Runs once, after the next call has got its snapshot and before its thread receives it. */
let beforeCall: ((thread: Pick<ReaderThread<never, unknown>, 'close'>) => Promise<void>) | undefined;
const calls = { all: 0, failed: 0 };
/** Added to the CPU time that each call reports. */
let extraCpuMs = 0;
/** The sums of what the calls have reported. */
const threadTimes = { cpuMs: 0, diskMs: 0 };
/** The requests that have reached a thread. */
let starts = 0;
/** Whether each call ends as early as possible. */
let interrupts = false;

const helpers: Helpers = {
  run: (...args) => env.helpers.run(...args),
  async startReader(program, ports) {
    const thread = must(await env.helpers.startReader?.(program, ports), 'Node has readers');
    const call = thread.call.bind(thread);
    thread.call = async (...args) => {
      const hook = beforeCall;
      beforeCall = undefined;
      await hook?.(thread);
      calls.all++;
      if (args[1].opensFiles === true) starts++;
      const pending = call(...args);
      if (interrupts) thread.interrupt();
      pending.catch(() => calls.failed++);
      const { result, cpuMs, diskMs } = await pending;
      threadTimes.cpuMs += cpuMs;
      threadTimes.diskMs += diskMs;
      return { result, cpuMs: cpuMs + extraCpuMs, diskMs };
    };
    return thread;
  },
};

function rangeOf(first: number, end: number): coprocessor.KeyRange {
  return { start: table.key(first), end: table.key(end) };
}

async function write(count: number): Promise<void> {
  const first = random.int(0, ROWS);
  const [stride, deletes] = [random.pick([1, 7]), count < ROWS && random.chance(0.3)];
  const changes = Array.from(
    { length: count },
    (_, i) => [(first + i * stride) % ROWS, deletes ? undefined : table.drawRow()] as const,
  );
  await client.transaction(async (txn) => {
    for (const [id, row] of changes) await (row ? txn.put(table.key(id), row) : txn.delete(table.key(id)));
  });
  await client.drain();
  for (const [id, row] of changes) {
    if (row) model.set(id, row);
    else model.delete(id);
  }
}

function drawQuery(): Query {
  const bounds = Array.from({ length: random.pick([2, 6]) }, () => random.int(0, ROWS)).sort((a, b) => a - b);
  const ranges = random.chance(0.2)
    ? Array.from({ length: 100 }, (_, i) => rangeOf(13 * i, 13 * i + 1))
    : bounds.flatMap((first, i) => (i % 2 === 0 ? [rangeOf(first, bounds[i + 1] as number)] : []));
  if (random.chance(0.15)) return { ...CHECKSUM, ranges };
  const colReq = { sketchSize: 50, sampleRate: 1, columnsInfo: table.columns.slice(0, 3) };
  const analyze = tipb.AnalyzeReq.encode({ tp: tipb.AnalyzeType.TypeFullSampling, colReq });
  if (random.chance(0.15)) return { tp: RequestType.analyze, data: analyze, ranges, pagingSize: 0 };
  const { plan, resultPlan } = table.drawCall(random.pick(SIGNATURES));
  const top = { executors: [table.scan, plans.topN(20, [table.column(1), true])], outputOffsets: [0, 2] };
  const { executors = [], ...rest } = random.pick<tipb.DAGRequestInit>([plan, resultPlan, resultPlan, top]);
  const scan = { ...executors[0], tblScan: { ...executors[0]?.tblScan, desc: random.chance(0.3) } };
  const data = tipb.DAGRequest.encode({ ...rest, executors: [scan, ...executors.slice(1)] });
  return { tp: RequestType.dag, data, ranges, pagingSize: random.pick([0, 0, 100]) };
}

async function leader() {
  const { region, leader: peer } = must(await client.pd.getRegion(encodeBytes(table.key(0))), 'a region has the table');
  return { regionId: region.id, regionEpoch: region.regionEpoch, peer: must(peer, 'the region has a leader') };
}

async function send(query: Query, startTs: bigint, options: ContextInit = {}): Promise<coprocessor.Response> {
  const context = { ...options, ...(await leader()) };
  return await must(channels.get(context.peer.storeId), 'a store').unary(Tikv.Coprocessor, {
    ...query,
    startTs,
    context,
  });
}

/** Returns a function that compares the store's response with the model as it is now. */
async function snapshot(): Promise<(query: Query) => Promise<void>> {
  const startTs = await client.pd.getTimestamp();
  const rows = new MemoryRows([...model].map(([id, value]) => ({ key: table.key(id), value })));
  return async (query) => {
    const ports = { nowMs: Date.now, randomU32: () => 1, monotonicMs: () => 0 };
    const run = openRequest(query.tp, query.data, { ...query, reader: rows.reader(), ports });
    let expected = run.step();
    while (expected === undefined) expected = run.step();
    let response!: coprocessor.Response;
    await until('the region serves', TIMEOUT_MS, async () => {
      response = await send(query, startTs, { notFillCache: query.data.length % 2 === 0 });
      return response.regionError === undefined;
    });
    assert.equal(response.otherError, '');
    assert.equal(compareBytes(response.data, expected.data), 0, `the response to a request of type ${query.tp}`);
    const shown = (range?: coprocessor.KeyRange) => range && [latin1(range.start), latin1(range.end)];
    assert.deepEqual(shown(response.range), shown(expected.range));
  };
}

async function moveTo(index: number): Promise<void> {
  const to_store_id = cluster.stores[index]?.id;
  await until('the replica has moved', TIMEOUT_MS, async () => {
    const { region } = must(await client.pd.getRegion(encodeBytes(table.key(0))), 'a region has the table');
    const from_store_id = region.peers.find(({ storeId }) => storeId !== to_store_id)?.storeId;
    if (from_store_id === undefined) return true;
    const body = JSON.stringify({ name: 'transfer-peer', region_id: region.id, from_store_id, to_store_id });
    await env.network.request(`${cluster.pdUrl}/pd/api/v1/operators`, { method: 'POST', body });
    return false;
  });
}

async function compact(): Promise<void> {
  for (const cf of [CF.write, CF.default]) await engines[0]?.compactRange(cf);
}

async function awaitReader(): Promise<void> {
  const { all } = calls;
  const check = await snapshot();
  await until('a reader serves', TIMEOUT_MS, () =>
    check({ ...CHECKSUM, ranges: [rangeOf(0, 2)] }).then(() => calls.all > all),
  );
}

const heldBytes = (name: string): number | undefined =>
  cluster.stores[0]?.memory.shares.find((share) => share.name === name)?.usedBytes;

before(async () => {
  await cluster.addPd();
  for (const threads of [1, 0]) {
    const engine = await LsmEngine.open({
      directory: join(cluster.storeDirectory(), `../engine-${threads}`),
      disk: encrypted(env.disk, 1),
      tasks: env.tasks,
      clock: env.clock,
      memtableBytes: 512 * 1024,
      tableBytes: 64 * 1024,
      blockBytes: 2048,
      gapKeysMin: 8,
      versionedFamilies: [CF.write],
      blobs: { mode: 'normal', minBytes: table.drawRow().length },
      policy: { module: mvccPolicy, settings: () => ({ ...gc }) },
    });
    engines.push(engine);
    const config = { 'readpool.unified.min-thread-count': threads, 'readpool.unified.max-thread-count': threads };
    const { id, address } = await cluster.addStore(config, { engine, env: { ...env, helpers }, prefersReaders: true });
    channels.set(id, new GrpcClient({ ...env, host: '127.0.0.1', port: Number(address.split(':')[1]) }));
  }
  client = await connect({ pdEndpoints: [cluster.pdUrl], timeoutMs: TIMEOUT_MS });
  await write(ROWS);
  await awaitReader();
});

after(async () => {
  await client.close();
  for (const channel of channels.values()) channel.close();
  for (const store of cluster.stores) await store.close();
  const leakedBytes = heldBytes('reader threads');
  for (const engine of engines) await engine.close();
  await cluster.close();
  assert.equal(leakedBytes, 0);
});

test('readers: drawn requests match the model during writes, flushes and compactions', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const check = await snapshot();
    const { all } = calls;
    const disturbed = write(random.int(1, 400)).then(() =>
      random.pick([compact, () => engines[0]?.flush(), () => write(50)])(),
    );
    await Promise.all([disturbed, ...Array.from({ length: 8 }, () => check(drawQuery()))]);
    assert.ok(calls.all >= all + 8);
  }
  assert.ok(engines[0]?.stats().blobValues);
  assert.equal(calls.failed, 0);
});

test('readers: a request keeps its memtables and files through GC, a split and the removal of its replica', async () => {
  await compact();
  await write(300);
  const check = await snapshot();
  beforeCall = async () => {
    await write(ROWS);
    gc.safePoint = await client.pd.getTimestamp();
    await compact();
    const context = await leader();
    const split = await channels
      .get(context.peer.storeId)
      ?.unary(Tikv.SplitRegion, { context, splitKeys: [table.key(ROWS)] });
    assert.equal(split?.regions.length, 2);
    await moveTo(1);
    await compact();
  };
  await check(CHECKSUM);
  assert.ok(engines[0]?.stats().entriesFiltered);
  const queries = Array.from({ length: 8 }, drawQuery);
  const { all } = calls;
  await Promise.all(queries.map(await snapshot()));
  assert.deepEqual(calls, { all, failed: 0 }, 'the other store uses its event loop');
  await moveTo(0);
  await Promise.all(queries.map(await snapshot()));
  assert.ok(calls.all >= all + queries.length && calls.failed === 0);
});

test('readers: a request reports its rows, and ends at its deadline while its reader is blocked', async () => {
  const startTs = await client.pd.getTimestamp();
  assert.equal((await send(CHECKSUM, startTs)).execDetailsV2?.scanDetailV2?.processedVersions, model.size);
  const blocked = Promise.withResolvers<void>();
  beforeCall = () => blocked.promise;
  while (beforeCall !== undefined)
    assert.match(
      String((await send(CHECKSUM, startTs, { maxExecutionDurationMs: 200 })).regionError?.message),
      /deadline/i,
    );
  assert.ok(heldBytes('coprocessor'));
  blocked.resolve();
  await until('the memory is released', TIMEOUT_MS, async () => heldBytes('coprocessor') === 0);
});

test('readers: a request that its client has cancelled in the queue never reaches the thread', async () => {
  const request = { ...CHECKSUM, startTs: await client.pd.getTimestamp(), context: await leader() };
  const channel = must(channels.get(request.context.peer.storeId), 'a store');
  beforeCall = async () => {
    const bytes = heldBytes('coprocessor') as number;
    const abort = new AbortController();
    const cancelled = channel.unary(Tikv.Coprocessor, request, { signal: abort.signal });
    await until('the second request waits', TIMEOUT_MS, async () => (heldBytes('coprocessor') as number) > bytes);
    abort.abort();
    await assert.rejects(cancelled);
    // The store receives this call after the cancellation.
    await channel.unary(Tikv.KvGet, { context: request.context, key: table.key(0), version: request.startTs });
  };
  const started = starts;
  await channel.unary(Tikv.Coprocessor, request);
  await until('the memory is released', TIMEOUT_MS, async () => heldBytes('coprocessor') === 0);
  assert.equal(starts, started + 1);
});

test('readers: the CPU time of the thread is charged to the request', async () => {
  extraCpuMs = 5000;
  const { execDetailsV2 } = await send(CHECKSUM, await client.pd.getTimestamp());
  extraCpuMs = 0;
  assert.ok(Number(execDetailsV2?.timeDetailV2?.processWallTimeNs) >= 5e9);
});

test('readers: a trace has the rows, the blocks, the CPU time and the disk reads of the thread', async (t) => {
  const reports: Report[] = [];
  const stream = must(channels.get((await leader()).peer.storeId), 'a store').stream(TraceRecordPubSub.Subscribe, {
    message: ({ recordOneof }) => void (recordOneof?.kind === 'report' && reports.push(recordOneof.value)),
    end: () => {},
  });
  t.after(() => stream.cancel());
  stream.send({});
  // The reader has no block of the new files.
  await write(10);
  await compact();
  Object.assign(threadTimes, { cpuMs: 0, diskMs: 0 });
  await send(CHECKSUM, await client.pd.getTimestamp(), { traceContext: { remoteParentSpans: [{ traceId: 1n }] } });
  await until('the trace arrives', TIMEOUT_MS, async () => reports.length > 0);
  const { spans } = reports[0] as Report;
  const count = (name: string): number => Number(spans[0]?.properties.find(({ key }) => key === name)?.value);
  const nanos = (name: string): number => spans.find(({ event }) => event === name)?.durationNs ?? 0;
  assert.ok(count('versions') >= model.size && count('bytes') > model.size && count('read') > 0 && count('blocks') > 0);
  assert.ok(threadTimes.cpuMs > 0 && nanos('read') >= Math.floor(threadTimes.cpuMs * 1e6));
  assert.equal(nanos('disk'), Math.round(threadTimes.diskMs * 1e6));
});

test('readers: Top SQL has the work of the thread, also for a request that misses its deadline', async (t) => {
  const usage = new Map<string, GroupTagRecordItem | undefined>();
  const stream = must(channels.get((await leader()).peer.storeId), 'a store').stream(ResourceMeteringPubSub.Subscribe, {
    message: ({ recordOneof: record }) => {
      if (record?.kind === 'record') usage.set(latin1(record.value.resourceGroupTag), record.value.items[0]);
    },
    end: () => {},
  });
  stream.send({});
  [extraCpuMs, interrupts] = [TIMEOUT_MS, true];
  t.after(() => {
    stream.cancel();
    [extraCpuMs, interrupts] = [0, false];
  });
  const startTs = await client.pd.getTimestamp();
  await send(CHECKSUM, startTs, { resourceGroupTag: utf8('complete') });
  let lateTag: string | undefined;
  // The request blocks before its second quantum, unless a busy machine makes it end earlier.
  for (let limitMs = 200; lateTag === undefined; limitMs *= 2) {
    const blocked = Promise.withResolvers<void>();
    const tag = `late ${limitMs}`;
    const endMs = performance.now() + limitMs;
    beforeCall = async () => {
      beforeCall = () => {
        if (performance.now() < endMs) lateTag = tag;
        return blocked.promise;
      };
    };
    await send(CHECKSUM, startTs, { resourceGroupTag: utf8(tag), maxExecutionDurationMs: limitMs });
    beforeCall = undefined;
    blocked.resolve();
    await until('the memory is released', TIMEOUT_MS, async () => heldBytes('coprocessor') === 0);
  }
  for (const tag of ['complete', lateTag]) {
    await until('the usage is reported', TIMEOUT_MS, async () => usage.has(tag));
    assert.ok(Number(usage.get(tag)?.cpuTimeMs) >= extraCpuMs, `the CPU time of "${tag}"`);
  }
  assert.equal(usage.get('complete')?.readKeys, model.size);
});

test('readers: corruption fails only its request, and starts the repair', async () => {
  const [engine = assert.fail()] = engines;
  const check = await snapshot();
  await compact();
  const [file = assert.fail()] = engine.version.level(CF.write, 6);
  const opened = await env.disk.open(file.table.path, 'read-write');
  const intact = await env.disk.readFile(file.table.path);
  await opened.write(new Uint8Array(64), intact.length >> 1);
  // The engine verifies the file before it gives up a range, and then finds it intact.
  const report = engine.damage.report.bind(engine.damage);
  const reported: unknown[] = [];
  engine.damage.report = async (error) => {
    reported.push(error.details['file']);
    await opened.write(intact, 0);
    return await report(error);
  };
  assert.notEqual((await send(CHECKSUM, await client.pd.getTimestamp())).regionError, undefined);
  assert.deepEqual([reported, calls.failed], [[file.table.path], 1]);
  await opened.close();
  await check(CHECKSUM);
});

test('readers: the death of a thread fails only the request that it was running', async () => {
  const check = await snapshot();
  const others: Promise<void>[] = [];
  beforeCall = async (thread) => {
    const bytes = heldBytes('coprocessor') as number;
    others.push(check(CHECKSUM));
    await until('the second request waits', TIMEOUT_MS, async () => (heldBytes('coprocessor') as number) > bytes);
    await thread.close();
  };
  assert.match((await send(CHECKSUM, await client.pd.getTimestamp())).otherError, /a reader thread exited/);
  await Promise.all(others);
  assert.equal(heldBytes('coprocessor'), 0);
});
