/** EventFeed at one in-memory store: the rows that subscribers receive, their order, and the errors. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { utf8 } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import * as cdcpb from '@tessera/proto/cdcpb';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type * as metapb from '@tessera/proto/metapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestCluster } from '../../testing/test-cluster.ts';
import { regionKey, TestFeed } from '../../testing/test-feed.ts';

const cluster = new TestCluster();
let client: GrpcClient;
let now = 1000n;

before(async () => {
  await cluster.startPd();
  await cluster.startStore({ 'server.status-addr': '', 'cdc.sink-memory-quota': 8 * 1024 * 1024 });
  client = cluster.client();
});
after(() => cluster.close());

const region = (): metapb.Region => cluster.pd.region ?? assert.fail();
const feedOf = (features?: string): TestFeed => new TestFeed(client, cluster.pd.clusterId, features);
const context = (): kvrpcpb.ContextInit => cluster.context();

interface Change {
  readonly key: string;
  readonly value?: string;
}

async function prewrite(startTs: bigint, changes: readonly Change[], more: object = {}): Promise<void> {
  const mutations = changes.map(({ key, value }) => ({
    op: value === undefined ? kvrpcpb.Op.Del : kvrpcpb.Op.Put,
    key: utf8(key),
    value: utf8(value ?? ''),
  }));
  const primaryLock = mutations[0]?.key;
  const request = { context: context(), mutations, primaryLock, startVersion: startTs, lockTtl: 3000, ...more };
  const { errors, regionError } = await client.unary(Tikv.KvPrewrite, request);
  assert.deepEqual([errors, regionError], [[], undefined]);
}

async function commit(startTs: bigint, commitTs: bigint, keys: readonly string[]): Promise<void> {
  const request = { context: context(), keys: keys.map(utf8), startVersion: startTs, commitVersion: commitTs };
  const { error, regionError } = await client.unary(Tikv.KvCommit, request);
  assert.deepEqual([error, regionError], [undefined, undefined]);
}

/** Returns the commit timestamp. */
async function write(...changes: Change[]): Promise<bigint> {
  const startTs = (now += 10n);
  await prewrite(startTs, changes);
  await commit(
    startTs,
    startTs + 5n,
    changes.map(({ key }) => key),
  );
  return startTs + 5n;
}

test('feed: the initial scan comes first, then prewrites and commits with previous values', async () => {
  const first = await write({ key: 'a', value: '1' });
  const second = await write({ key: 'a', value: '2' });
  const third = await write({ key: 'a' });
  const long = 'x'.repeat(1000);
  const fourth = await write({ key: 'b', value: long });
  const locked = (now += 10n);
  await prewrite(locked, [{ key: 'c', value: 'open' }]);
  const feed = feedOf();
  await feed.send(region(), { checkpointTs: first });
  assert.deepEqual(feed.take(), [
    `prewrite put c=open@${locked}`,
    `committed delete a=@${third} was 2`,
    `committed put a=2@${second} was 1`,
    `committed put b=1000 bytes@${fourth}`,
    'initialized  =@0',
  ]);
  await commit(locked, locked + 3n, ['c']);
  const last = await write({ key: 'b', value: 'short' }, { key: 'd', value: long });
  await settle();
  const started = last - 5n;
  assert.deepEqual(
    feed.take().map((row) => row.replace(/was x+/, 'was x')),
    [
      `commit put c=open@${locked + 3n}`,
      `prewrite put b=short@${started} was x`,
      `prewrite put d=1000 bytes@${started}`,
      `commit put b=short@${last}`,
      `commit put d=@${last}`,
    ],
  );
  feed.stream.halfClose();
  await settle();
  assert.deepEqual([feed.ended, feed.status], [true, undefined]);
});

test('feed: rollbacks and one-phase commits are reported', async () => {
  const feed = feedOf();
  await feed.send(region(), { checkpointTs: now });
  feed.take();
  const lost = (now += 10n);
  await prewrite(lost, [{ key: 'r', value: 'never' }]);
  await client.unary(Tikv.KvBatchRollback, { context: context(), keys: [utf8('r')], startVersion: lost });
  const startTs = (now += 10n);
  await prewrite(startTs, [{ key: 'a', value: 'at once' }], { tryOnePc: true, useAsyncCommit: true });
  await settle();
  const rows = feed.take();
  assert.deepEqual(rows.slice(0, 2), [`prewrite put r=never@${lost}`, 'rollback  r=@0']);
  assert.match(rows[2] ?? '', /^committed put a=at once@\d+$/);
  assert.equal(rows.length, 3);
  feed.stream.cancel();
});

test('feed: the resolved timestamp stays below the oldest lock, and advances when it is released', async () => {
  const feed = feedOf();
  await feed.send(region(), { checkpointTs: now });
  await cluster.advance(2000);
  const free = feed.resolved.get(region().id) ?? assert.fail();
  assert.ok(free > now, 'the time of the oracle');
  const startTs = free + 1n;
  await prewrite(startTs, [{ key: 'lock', value: '1' }]);
  await cluster.advance(2000);
  assert.equal(feed.resolved.get(region().id), startTs);
  await commit(startTs, free + 1000n, ['lock']);
  await cluster.advance(2000);
  assert.ok((feed.resolved.get(region().id) ?? 0n) > startTs);
  feed.stream.cancel();
});

test('feed: only the locks in the range of a subscription hold its resolved timestamp back', async () => {
  const [part, whole] = [feedOf(), feedOf()];
  await part.send(region(), { startKey: regionKey('lock1'), endKey: regionKey('lock3'), checkpointTs: now });
  await whole.send(region(), { checkpointTs: now });
  const resolved = async (): Promise<bigint[]> => {
    await cluster.advance(2000);
    return [part, whole].map((feed) => feed.resolved.get(region().id) ?? 0n);
  };
  const [first = 0n] = await resolved();
  const outside = first + 1n;
  await prewrite(outside, [{ key: 'lock0' }, { key: 'lock3' }]);
  const [passed = 0n, held] = await resolved();
  assert.deepEqual([passed > outside, held], [true, outside]);

  const inside = passed + 1n;
  await prewrite(inside, [{ key: 'lock1' }, { key: 'lock2' }, { key: 'lock4' }]);
  assert.deepEqual(await resolved(), [inside, outside]);
  await commit(inside, inside + 1n, ['lock1']);
  assert.deepEqual(await resolved(), [inside, outside]);
  await commit(inside, inside + 1n, ['lock2']);
  assert.ok(((await resolved())[0] ?? 0n) > inside);

  await commit(inside, inside + 1n, ['lock4']);
  await commit(outside, outside + 1n, ['lock0', 'lock3']);
  part.stream.cancel();
  whole.stream.cancel();
});

test('feed: a subscription can cover part of a region and filter the writes of TiCDC', async () => {
  const feed = feedOf();
  const range = { startKey: regionKey('f'), endKey: regionKey('h'), checkpointTs: now };
  await feed.send(region(), { ...range, filterLoop: true });
  feed.take();
  const commitTs = await write({ key: 'e', value: '1' }, { key: 'f', value: '2' }, { key: 'h', value: '3' });
  const startTs = (now += 10n);
  await prewrite(startTs, [{ key: 'g', value: 'copied' }], { context: { ...context(), txnSource: 1 } });
  await commit(startTs, startTs + 1n, ['g']);
  await settle();
  assert.deepEqual(feed.take(), [`prewrite put f=2@${commitTs - 5n}`, `commit put f=2@${commitTs}`]);
  const late = feedOf();
  await late.send(region(), { ...range, filterLoop: true });
  assert.deepEqual(late.take(), [`committed put f=2@${commitTs}`, 'initialized  =@0']);
  feed.stream.cancel();
  late.stream.cancel();
});

test('feed: the requests of one stream are deregistered independently', async () => {
  const feed = feedOf();
  await feed.send(region(), { requestId: 7, checkpointTs: now });
  await feed.send(region(), { requestId: 8, checkpointTs: now });
  await feed.send(region(), { requestId: 8 });
  assert.equal(feed.errors.pop()?.duplicateRequest?.regionId, region().id);
  assert.deepEqual([...feed.requestIds], [7, 8]);
  feed.take();
  await feed.send(region(), { requestId: 7, request: { kind: 'deregister', value: {} } });
  assert.equal(feed.errors.pop()?.regionNotFound?.regionId, region().id);
  await write({ key: 'm', value: '1' });
  await settle();
  assert.equal(feed.take().length, 2, 'one of the two is left');
  feed.stream.send({ requestId: 8, request: { kind: 'deregister', value: {} } });
  await write({ key: 'm', value: '2' });
  await settle();
  assert.deepEqual(feed.take(), []);
  feed.stream.cancel();
});

test('feed: rejected subscriptions receive the same errors as from TiKV', async () => {
  const feed = feedOf();
  const refusal = async (changes: cdcpb.ChangeDataRequestInit): Promise<cdcpb.Error> => {
    await feed.send(region(), changes);
    return feed.errors.pop() ?? assert.fail('no error');
  };
  const header = { clusterId: 1n, ticdcVersion: '8.5.0' };
  assert.deepEqual({ ...(await refusal({ header })).clusterIdMismatch }, { current: 42n, request: 1n });
  const { RawKV, TxnKV } = cdcpb.ChangeDataRequest_KvAPI;
  assert.equal((await refusal({ kvApi: TxnKV })).compatibility?.requiredVersion, '6.2.0');
  assert.equal((await refusal({ kvApi: RawKV })).compatibility?.requiredVersion, '6.2.0');
  assert.equal((await refusal({ regionId: 999 })).regionNotFound?.regionId, 999);
  const stale = await refusal({ regionEpoch: { confVer: 1, version: 77 } });
  assert.equal(stale.epochNotMatch?.currentRegions[0]?.id, region().id);
  feed.stream.cancel();
  const odd = feedOf('stream-multiplexing,tomorrow');
  await settle();
  assert.deepEqual([odd.status?.status, odd.status?.message], [12, 'tomorrow']);
  const old = new TestFeed(client, 1n, undefined);
  await old.send(region(), { header: { clusterId: 1n, ticdcVersion: '4.0.7' }, checkpointTs: now });
  await cluster.advance(2000);
  assert.deepEqual(old.errors, [], 'an old client does not name its cluster');
  assert.ok((old.resolved.get(region().id) ?? 0n) > 0n, 'and receives a separate event for each region');
  old.stream.cancel();
});

test('feed: raw keys of API V1 are reported live, including range deletions', async () => {
  const feed = feedOf('live-raw');
  await client.unary(Tikv.RawPut, { context: context(), key: utf8('raw/0'), value: utf8('before') });
  const kvApi = cdcpb.ChangeDataRequest_KvAPI.RawKV;
  await feed.send(region(), { kvApi, startKey: utf8('raw/'), endKey: utf8('raw0') });
  await client.unary(Tikv.RawPut, { context: context(), key: utf8('raw/1'), value: utf8('one') });
  await client.unary(Tikv.RawPut, { context: context(), key: utf8('other'), value: utf8('one') });
  await client.unary(Tikv.RawDelete, { context: context(), key: utf8('raw/1') });
  await client.unary(Tikv.RawDeleteRange, { context: context(), startKey: utf8('a'), endKey: utf8('z') });
  await settle();
  assert.deepEqual(feed.take(), [
    'initialized  =@0',
    'committed put raw/1=one@0',
    'committed delete raw/1=@0',
    'committed  a=z@0',
  ]);
  feed.stream.cancel();
});

test('feed: only a stalled subscriber is ended as congested, and memory stays bounded', async () => {
  const quick = feedOf();
  const slow = feedOf();
  for (const feed of [quick, slow]) await feed.send(region(), { checkpointTs: now });
  slow.stream.pause();
  quick.take();
  const value = 'v'.repeat(50_000);
  for (let i = 0; i < 160; i++) await write({ key: `big/${i % 4}`, value });
  await settle();
  assert.equal(quick.take().length, 320);
  assert.deepEqual(quick.errors, []);
  slow.stream.resume();
  await cluster.advance(1000);
  assert.equal(slow.errors[0]?.congested?.regionId, region().id);
  assert.ok(slow.take().length < 320);
  quick.stream.cancel();
  slow.stream.cancel();
});

test('feed: the scans of a subscriber that stops reading delay only that subscriber', async () => {
  const checkpointTs = now + 5n;
  for (let i = 0; i < 40; i++) await write({ key: `big/${i}`, value: 'v'.repeat(50_000) });
  const stalled = feedOf();
  stalled.stream.pause();
  for (let requestId = 1; requestId <= 10; requestId++) await stalled.send(region(), { requestId, checkpointTs });
  await cluster.advance(1000);
  const other = feedOf();
  await other.send(region(), { checkpointTs: now + 5n });
  await cluster.advance(1000);
  assert.equal(other.take().at(-1), 'initialized  =@0');
  other.stream.cancel();

  stalled.stream.resume();
  const initialized = (): number => stalled.rows.filter((row) => row.startsWith('initialized')).length;
  for (let i = 0; i < 1000 && initialized() < 10; i++) await cluster.advance(10);
  assert.deepEqual([initialized(), stalled.errors], [10, []]);
  stalled.stream.cancel();
});

test('feed: a split ends the subscription with both regions, from which it can resume', async () => {
  const feed = feedOf();
  await feed.send(region(), { checkpointTs: now });
  feed.take();
  const before = region();
  const split = { context: context(), splitKeys: [utf8('m')] };
  const { regions, regionError } = await cluster.withTime(client.unary(Tikv.SplitRegion, split));
  assert.equal(regionError, undefined);
  await settle();
  const [error] = feed.errors.splice(0);
  const changesDelivered = error?.epochNotMatch?.currentRegions.map(({ id }) => id).sort();
  assert.deepEqual(changesDelivered, regions.map(({ id }) => id).sort());
  await feed.send(before);
  assert.ok(feed.errors.pop()?.epochNotMatch !== undefined);
  const right = regions.find(({ startKey }) => startKey.length > 0) ?? assert.fail();
  await cluster.advance(3000);
  await feed.send(right, { checkpointTs: now });
  assert.deepEqual([feed.errors, feed.take()], [[], ['initialized  =@0']]);
  feed.stream.cancel();
});

test('feed: a raw subscription of API V1 extends to all regions of a split', async () => {
  const own = new TestCluster();
  try {
    await own.startPd();
    await own.startStore({ 'server.status-addr': '' });
    const db = own.client();
    const whole = own.pd.region ?? assert.fail();
    const feed = new TestFeed(db, own.pd.clusterId, 'live-raw');
    await feed.send(whole, { kvApi: cdcpb.ChangeDataRequest_KvAPI.RawKV, startKey: utf8('a'), endKey: utf8('z') });
    let regions: readonly metapb.Region[] = [whole];
    const put = async (key: string): Promise<void> => {
      const at = regions.findLast(({ startKey }) => Buffer.compare(startKey, utf8(key)) <= 0) ?? assert.fail();
      const request = { context: { regionId: at.id, regionEpoch: at.regionEpoch, peer: at.peers[0] }, key: utf8(key) };
      const { regionError } = await db.unary(Tikv.RawPut, { ...request, value: utf8('1') });
      assert.equal(regionError, undefined);
    };
    await put('b');
    const split = { context: own.context(), splitKeys: [utf8('g'), utf8('m')], isRawKv: true };
    ({ regions } = await own.withTime(db.unary(Tikv.SplitRegion, split)));
    await own.advance(3000);
    for (const key of ['c', 'h', 'n']) await put(key);
    await settle();
    const changesDelivered = ['b', 'c', 'h', 'n'].map((key) => `committed put ${key}=1@0`);
    assert.deepEqual([feed.errors, feed.take()], [[], ['initialized  =@0', ...changesDelivered]]);
    feed.stream.cancel();
  } finally {
    await own.close();
  }
});
