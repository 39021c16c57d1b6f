/** Range deletions at one store: what is recorded in PD, which writes are fenced, and what change feeds report. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import { Op } from '@tessera/proto/kvrpcpb';
import { RangeDeletion } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestCluster } from '../../testing/test-cluster.ts';
import { TestFeed } from '../../testing/test-feed.ts';

const cluster = new TestCluster();
let client: GrpcClient;

before(async () => {
  await cluster.startPd();
  await cluster.startStore({ 'server.status-addr': '' });
  client = cluster.client();
});
after(() => cluster.close());

const range = (start: string, end: string) => ({
  context: cluster.context(),
  startKey: utf8(start),
  endKey: utf8(end),
});

const records = (): RangeDeletion[] =>
  cluster.pd.metadata.map(({ value }) => RangeDeletion.decode(must(value, 'a value')));

/** Returns the records and deletes them. */
function takeRecords(): string[] {
  const found = records().map((one) => `${fromUtf8(one.startKey)}..${fromUtf8(one.endKey)} ${one.completed}`);
  cluster.pd.metadata.length = 0;
  return found;
}

function lock(key: string, startVersion: bigint) {
  const mutations = [{ op: Op.Put, key: utf8(key), value: utf8('v') }];
  return client.unary(Tikv.KvPrewrite, { context: cluster.context(), mutations, primaryLock: utf8(key), startVersion });
}

async function subscribe(ticdcVersion: string): Promise<TestFeed> {
  const feed = new TestFeed(client, cluster.pd.clusterId);
  await feed.send(must(cluster.pd.region, 'a region'), { header: { clusterId: cluster.pd.clusterId, ticdcVersion } });
  await cluster.advance(2000);
  return feed;
}

test('range deletion: only deletions that take effect remain in the history records', async () => {
  await client.unary(Tikv.KvDeleteRange, range('a', 'b'));
  await client.unary(Tikv.UnsafeDestroyRange, range('c', 'd'));
  await client.unary(Tikv.KvDeleteRange, { ...range('e', 'f'), notifyOnly: true });
  await client.unary(Tikv.RawDeleteRange, range('g', 'h'));
  const wrongApi = await client.unary(Tikv.KvDeleteRange, {
    ...range('i', 'j'),
    context: cluster.context({ apiVersion: 2 }),
  });
  assert.notEqual(wrongApi.error, '');
  const wrongRegion = await client.unary(Tikv.KvDeleteRange, { ...range('k', 'l'), context: { regionId: 999 } });
  assert.ok(wrongRegion.regionError?.regionNotFound !== undefined);
  assert.deepEqual(takeRecords(), ['a..b true', 'c..d true']);
});

for (const method of [Tikv.KvDeleteRange, Tikv.UnsafeDestroyRange] as const) {
  test(`range deletion: ${method.path} is reported as a gap, and its locks no longer hold the feed back`, async () => {
    await lock('m1', 100n);
    const [own, ticdc] = [await subscribe('8.5.0+tessera'), await subscribe('8.5.0')];
    assert.deepEqual([...own.resolved.values()], [100n]);
    own.take();
    ticdc.take();
    await client.unary(method as typeof Tikv.KvDeleteRange, range('m', 'n'));
    await cluster.advance(3000);
    const { endTs } = must(records()[0], 'a record');
    const gap = `?  m=n@${endTs}`;
    assert.deepEqual([own.take(), ticdc.take()], [[gap], []]);
    for (const { resolved } of [own, ticdc]) assert.ok([...resolved.values()].every((ts) => ts >= endTs));
    const late = await subscribe('8.5.0+tessera');
    assert.ok(late.take().includes(gap));
    for (const feed of [own, ticdc, late]) feed.stream.cancel();
    takeRecords();
  });
}

test('range deletion: writes into the range are rejected with a retryable error until the deletion is complete', async () => {
  const deleting = client.unary(Tikv.KvDeleteRange, range('p', 'q'));
  // PD stops answering as soon as it has the intent, so the store waits for its timestamp behind the fence.
  while (records().length === 0) await undefined;
  cluster.pd.answersLeft = 0;
  await settle();
  assert.ok((await lock('p1', 200n)).regionError?.proposalInMergingMode !== undefined);
  assert.equal((await lock('q', 200n)).regionError, undefined);
  cluster.pd.answersLeft = Number.POSITIVE_INFINITY;
  await cluster.withTime(deleting);
  assert.equal((await lock('p1', 200n)).regionError, undefined);
  takeRecords();
});

test('range deletion: nothing is deleted while PD cannot record it', async () => {
  await lock('x1', 300n);
  cluster.pd.answersLeft = 0;
  const { regionError } = await cluster.withTime(client.unary(Tikv.KvDeleteRange, range('x', 'y')), 1000);
  cluster.pd.answersLeft = Number.POSITIVE_INFINITY;
  assert.match(regionError?.serverIsBusy?.reason ?? '', /failed to record the range deletion in PD/);
  const { locks } = await client.unary(Tikv.KvScanLock, { ...range('x', 'y'), maxVersion: 1000n });
  assert.equal(locks.length, 1);
});
