import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import { type GrpcClient, type GrpcError, Status } from '@tessera/grpc';
import { Op, RawGetRequest } from '@tessera/proto/kvrpcpb';
import {
  type GroupTagRecordItem,
  ResourceMeteringPubSub,
  type ResourceUsageRecord,
} from '@tessera/proto/resource_usage_agent';
import { Tikv } from '@tessera/proto/tikvpb';
import { WorkTimes } from '@tessera/storage';
import type { StoreConfig } from '../../config/items.ts';
import { TaskWork } from '../../core/coprocessor/task-details.ts';
import type { Command } from '../../core/rpc/command.ts';
import { settle, TestBatch, TestCluster } from '../../testing/test-cluster.ts';
import { UsageRecorder } from './usage-recorder.ts';
import { Usage, UsageTable } from './usage-table.ts';

class Subscriber {
  /** The items of each tag, and of each region under `#ID`. */
  readonly items = new Map<string, GroupTagRecordItem[]>();
  error: GrpcError | undefined;
  readonly stream;

  constructor(client: GrpcClient) {
    const message = ({ recordOneof: record }: ResourceUsageRecord): void => {
      if (record === undefined) return;
      const name = record.kind === 'record' ? fromUtf8(record.value.resourceGroupTag) : `#${record.value.regionId}`;
      this.items.set(name, [...(this.items.get(name) ?? []), ...record.value.items]);
    };
    const end = (error: GrpcError | undefined): void => {
      this.error = error;
    };
    this.stream = client.stream(ResourceMeteringPubSub.Subscribe, { message, end });
    this.stream.send({});
  }

  of(name: string, field: keyof GroupTagRecordItem): unknown[] | undefined {
    return this.items.get(name)?.map((item) => item[field]);
  }
}

async function start(t: TestContext, config: Partial<StoreConfig> = {}) {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  const store = await cluster.startStore({ 'resource-metering.report-receiver-interval': 3000, ...config });
  const client = cluster.client();
  const subscriber = new Subscriber(client);
  await cluster.withTime(client.unary(Tikv.RawGet, { context: cluster.context(), key: utf8('connect') }));
  const tagged = (tag: string) => cluster.context({ resourceGroupTag: utf8(tag) });
  return { cluster, store, client, subscriber, tagged };
}

test('metering: keys are reported by tag and second, for unary and batched calls', async (t) => {
  const { cluster, client, subscriber, tagged } = await start(t);
  const keys = ['a', 'b', 'c'].map((key) => utf8(key));
  const mutations = keys.map((key) => ({ op: Op.Put, key, value: key }));
  const first = Math.floor(cluster.env.clock.wallMs() / 1000);
  await client.unary(Tikv.KvPrewrite, {
    context: tagged('insert'),
    mutations,
    primaryLock: utf8('a'),
    startVersion: 10n,
  });
  await client.unary(Tikv.KvCommit, { context: cluster.context(), keys, startVersion: 10n, commitVersion: 11n });
  await client.unary(Tikv.KvScan, { context: tagged('select'), limit: 10, version: 20n });
  await cluster.advance(1000);
  const get = { kind: 'get', value: { context: tagged('select'), key: utf8('a'), version: 20n } } as const;
  await new TestBatch(client).send([get, get]);
  await client.unary(Tikv.KvGet, { ...get.value, context: tagged('x'.repeat(513)) });
  assert.equal(subscriber.items.size, 0);
  await cluster.advance(6000);
  assert.deepEqual([...subscriber.items.keys()].sort(), ['', 'insert', 'select']);
  assert.deepEqual(subscriber.of('insert', 'writeKeys'), [3]);
  assert.deepEqual(subscriber.of('select', 'readKeys'), [3, 2]);
  assert.deepEqual(subscriber.of('select', 'timestampSec'), [first, first + 1]);
  assert.deepEqual(subscriber.of('select', 'networkInBytes'), [0, 0]);
  assert.deepEqual(subscriber.of('', 'readKeys'), [1]);
});

test('metering: network I/O collection adds bytes and a record for each region', async (t) => {
  const { cluster, client, subscriber, tagged } = await start(t, {
    'resource-metering.enable-network-io-collection': true,
  });
  const key = utf8('k');
  await client.unary(Tikv.RawPut, { context: tagged('put'), key, value: new Uint8Array(100) });
  const get = { context: tagged('get'), key };
  await client.unary(Tikv.RawGet, get);
  await cluster.advance(3000);
  assert.deepEqual(subscriber.of('put', 'logicalWriteBytes'), [100]);
  assert.deepEqual(subscriber.of('get', 'networkInBytes'), [RawGetRequest.encode(get).length]);
  assert.ok(Number(subscriber.of('get', 'networkOutBytes')) >= 100);
  assert.deepEqual(subscriber.of(`#${cluster.pd.region?.id}`, 'writeKeys'), [1]);
});

test('metering: subscribers are limited, nothing is kept without one, and a stopping store ends them', async (t) => {
  const { cluster, store, client, subscriber, tagged } = await start(t);
  const more = Array.from({ length: 10 }, () => new Subscriber(client));
  await client.unary(Tikv.RawGet, { context: tagged('before'), key: utf8('k') });
  assert.deepEqual(
    more.map(({ error }) => error?.status),
    [...Array(9).fill(undefined), Status.RESOURCE_EXHAUSTED],
  );
  for (const { stream } of [subscriber, ...more]) stream.cancel();
  await client.unary(Tikv.RawGet, { context: tagged('between'), key: utf8('k') });
  const late = new Subscriber(client);
  await client.unary(Tikv.RawGet, { context: tagged('after'), key: utf8('k') });
  await cluster.advance(3000);
  assert.deepEqual([...late.items.keys()], ['after']);
  await cluster.withTime(store.close());
  await settle();
  assert.equal(late.error?.status, Status.UNAVAILABLE);
});

test('metering: CPU time counts processing, but not waiting', () => {
  const clock = new ManualClock();
  const recorder = new UsageRecorder(clock);
  const meter = (tag: string) =>
    recorder.meter(
      { isRawWrite: false } as Command,
      RawGetRequest.decode(RawGetRequest.encode({ context: { resourceGroupTag: utf8(tag) } })),
    );
  const immediate = meter('immediate');
  clock.advance(3);
  immediate?.finish(new TaskWork());
  const resumed = meter('resumed');
  resumed?.suspend();
  clock.advance(500);
  const times = Object.assign(new WorkTimes(), { processMs: 20, startedMs: clock.monotonicMs() - 4 });
  resumed?.addResponse({ batchResponses: [{ execDetailsV2: { timeDetailV2: { processWallTimeNs: 5e6 } } }] }, 0);
  resumed?.finish(Object.assign(new TaskWork(), { times }));
  recorder.closeWindow(7, 10);
  assert.deepEqual(
    recorder.takeReport().map(({ recordOneof }) => recordOneof?.value.items?.[0]?.cpuTimeMs),
    [3, 29],
  );
});

test('metering: tags beyond the top N or the memory limit are summed as others', () => {
  const table = new UsageTable<string>();
  const add = (key: string, usage: Partial<Usage>): void =>
    table.add(key, Object.assign(new Usage(), { readKeys: 1 }, usage));
  const report = (): unknown[] => table.takeReport().map(({ key, items }) => [key, items[0]?.readKeys]);
  for (const withBytes of [false, true]) {
    add('busy', { cpuMs: 9 });
    add('large', { cpuMs: 1, networkOutBytes: 9, logicalReadBytes: 9 });
    for (let i = 0; i < 15_000; i++) add(`small-${i}`, { cpuMs: i < 10_000 ? 2 : 99 });
    table.closeWindow(1, 1, withBytes);
    assert.deepEqual(
      report(),
      withBytes
        ? [
            ['busy', 1],
            ['large', 1],
            [undefined, 15_000],
          ]
        : [
            ['busy', 1],
            [undefined, 15_001],
          ],
    );
  }
});
