/** Change feeds at `cdc.sink-memory-quota`: what they hold, and that subscribers still receive the right events. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestCluster } from '../../testing/test-cluster.ts';
import { TestFeed } from '../../testing/test-feed.ts';

const MIB = 1024 * 1024;

async function open(t: TestContext, quotaBytes: number) {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  const { statusAddress } = await cluster.startStore({ 'cdc.sink-memory-quota': quotaBytes });
  const client = cluster.client();
  const region = cluster.pd.region ?? assert.fail();
  const base = () => ({ context: cluster.context() });
  const checked = (response: { regionError?: unknown; error?: unknown; errors?: readonly unknown[] }): void =>
    assert.deepEqual([response.regionError, response.error, response.errors ?? []], [undefined, undefined, []]);
  const prewrite = async (startVersion: bigint, keys: readonly string[], value = 'v', more = {}) => {
    const mutations = keys.map((key) => ({ op: kvrpcpb.Op.Put, key: utf8(key), value: utf8(value) }));
    const request = { ...base(), mutations, primaryLock: mutations[0]?.key, startVersion, lockTtl: 3000, ...more };
    checked(await client.unary(Tikv.KvPrewrite, request));
  };
  const commit = async (startVersion: bigint, commitVersion: bigint, keys: readonly string[]) =>
    checked(await client.unary(Tikv.KvCommit, { ...base(), keys: keys.map(utf8), startVersion, commitVersion }));
  return {
    cluster,
    region,
    prewrite,
    commit,
    rollBack: async (startVersion: bigint, keys: readonly string[]) =>
      checked(await client.unary(Tikv.KvBatchRollback, { ...base(), keys: keys.map(utf8), startVersion })),
    async write(startTs: bigint, keys: readonly string[], value: string): Promise<void> {
      await prewrite(startTs, keys, value);
      await commit(startTs, startTs + 1n, keys);
    },
    /** Every feed has a connection of its own. */
    feed: () => new TestFeed(cluster.client(), cluster.pd.clusterId),
    async metric(name: string): Promise<number> {
      const { body } = await cluster.env.network.request(`http://${statusAddress}/metrics`, { method: 'GET' });
      const line = fromUtf8(body)
        .split('\n')
        .find((one) => one.startsWith(`tikv_cdc_${name} `));
      return Number(line?.split(' ')[1] ?? assert.fail(name));
    },
  };
}

/** The type and the number of the key of each row. */
const rowsOf = (feed: TestFeed): string[] => feed.take().map((row) => row.replace(/^(\w+) \w* (\d*).*/s, '$1 $2'));

for (const seed of [1, 2, 3]) {
  test(`feed quota: transactions with more locks than fit are followed without an error (seed ${seed})`, async (t) => {
    const { cluster, region, prewrite, commit, rollBack, feed: newFeed, metric } = await open(t, MIB);
    const random = new Prng(seed);
    const subscribe = async (checkpointTs: bigint): Promise<TestFeed> => {
      const made = newFeed();
      await made.send(region, { checkpointTs });
      for (let i = 0; i < 50 && !made.rows.at(-1)?.startsWith('initialized'); i++) await settle();
      await cluster.advance(1000);
      return made;
    };
    let feed = await subscribe(1n);
    feed.take();
    const resolved = (): bigint => feed.resolved.get(region.id) ?? assert.fail();
    let lastTs = 0n;
    const nextTs = (): bigint => (lastTs = (lastTs > resolved() ? lastTs : resolved()) + 1n);
    let keyCount = 0;
    const newKeys = (count: number): string[] => Array.from({ length: count }, () => `${keyCount++}`.padEnd(3000, '.'));
    const expected = (type: string, keys: readonly string[]): string[] =>
      keys.map((key) => `${type} ${Number.parseInt(key, 10)}`).sort();
    const received = async (): Promise<string[]> => {
      await settle();
      return rowsOf(feed).sort();
    };
    const running: { readonly startTs: bigint; readonly locked: string[]; isAborted?: boolean; commitTs?: bigint }[] =
      [];
    let mostLocks = 0;
    for (let step = 0; step < 90 || running.length > 0; step++) {
      if (step < 90 && running.length < 3 && random.chance(0.3)) running.push({ startTs: nextTs(), locked: [] });
      const txn = running.length === 0 ? undefined : random.pick(running);
      if (txn === undefined || random.chance(0.1)) {
        const keys = newKeys(1);
        await prewrite(nextTs(), keys, 'v', { tryOnePc: true, useAsyncCommit: true });
        assert.deepEqual(await received(), expected('committed', keys));
      } else if (txn.commitTs === undefined && step < 90 && (txn.locked.length === 0 || random.chance(0.85))) {
        const keys = newKeys(random.int(1, 16));
        await prewrite(txn.startTs, keys);
        txn.locked.push(...keys);
        assert.deepEqual(await received(), expected('prewrite', keys));
      } else {
        txn.commitTs ??= nextTs();
        txn.isAborted ??= random.chance(0.3);
        const keys = txn.locked.splice(0, random.int(1, 20));
        if (keys.length > 0)
          await (txn.isAborted ? rollBack(txn.startTs, keys) : commit(txn.startTs, txn.commitTs, keys));
        assert.deepEqual(await received(), expected(txn.isAborted ? 'rollback' : 'commit', keys));
        if (txn.locked.length === 0) running.splice(running.indexOf(txn), 1);
      }
      const holders = running.filter(({ locked }) => locked.length > 0);
      mostLocks = Math.max(mostLocks, running.flatMap(({ locked }) => locked).length);
      // Only a transaction that holds a lock keeps the resolved timestamp from passing its start.
      running.splice(0, running.length, ...holders);
      if (random.chance(0.25)) {
        assert.ok((await metric('pending_bytes')) <= MIB / 4);
        await cluster.advance(3000);
        if (holders[0] !== undefined) assert.equal(resolved(), holders[0].startTs);
      }
      assert.deepEqual(feed.errors, []);
      if (step === 60) {
        // The next feed of the region learns the locks from its initial scan.
        feed.stream.cancel();
        await settle();
        feed = await subscribe(resolved());
        feed.take();
      }
    }
    assert.ok(mostLocks * 3000 > MIB / 4, `at most ${mostLocks} locks existed at a time, which fit`);
    await cluster.advance(3000);
    assert.ok(resolved() > lastTs);
    assert.equal(await metric('pending_bytes'), 0);
  });
}

test('feed quota: the previous values of an entry count, and the scan delivers an entry that is too large', async (t) => {
  const { cluster, region, write, feed: newFeed, metric } = await open(t, MIB);
  const keys = Array.from({ length: 10 }, (_, i) => `${i}`);
  await write(10n, keys, 'v'.repeat(50_000));
  const feed = newFeed();
  await feed.send(region, { checkpointTs: 15n });
  await write(20n, keys, 'short');
  await settle();
  assert.equal(feed.errors.pop()?.congested?.regionId, region.id);
  assert.equal(await metric('pending_bytes'), 0);
  feed.take();
  await feed.send(region, { checkpointTs: 15n });
  await cluster.advance(2000);
  assert.deepEqual(rowsOf(feed), [...keys.map((key) => `committed ${key}`), 'initialized ']);
});

test('feed quota: subscribers that stall one after another share the quota, and cost a prompt one nothing', async (t) => {
  const { cluster, region, write, feed: newFeed, metric } = await open(t, 8 * MIB);
  const prompt = newFeed();
  await prompt.send(region, { checkpointTs: 1n });
  prompt.take();
  const stalled = [newFeed(), newFeed(), newFeed()];
  let ts = 10n;
  for (const feed of stalled) {
    await feed.send(region, { checkpointTs: ts, extraOp: kvrpcpb.ExtraOp.Noop });
    feed.stream.pause();
    // The client's flow control window takes the first 4 MiB.
    for (let i = 0; i < 36; i++) await write((ts += 10n), [`${ts}`], 'v'.repeat(250_000));
    assert.ok((await metric('sink_memory_bytes')) <= 8 * MIB);
  }
  assert.deepEqual([prompt.take().length, prompt.errors], [3 * 36 * 2, []]);
  for (const feed of stalled) feed.stream.resume();
  await cluster.advance(1000);
  assert.deepEqual(
    stalled.map(({ ended, errors }) => (ended ? 'evicted' : errors[0]?.congested && 'congested')),
    ['evicted', 'evicted', 'congested'],
  );
});

test('feed quota: a scan that waits for its subscriber ends with its subscription, or after a minute', async (t) => {
  const { cluster, region, write, feed: newFeed, metric } = await open(t, 64 * MIB);
  for (let i = 0; i < 32; i++) await write(BigInt(10 + 10 * i), [`${i}`], 'v'.repeat(250_000));
  const feed = newFeed();
  feed.stream.pause();
  for (const requestId of [1, 2]) await feed.send(region, { requestId, checkpointTs: 1n });
  const waiting = (): Promise<number> => metric('scan_tasks{type="waiting"}');
  await cluster.advance(10_000);
  assert.equal(await waiting(), 2);
  await feed.send(region, { requestId: 1, request: { kind: 'deregister', value: {} } });
  assert.equal(await waiting(), 1);
  await cluster.advance(60_000);
  assert.equal(await waiting(), 0);
  feed.stream.resume();
  await cluster.advance(1000);
  assert.equal(feed.errors.at(-1)?.congested?.regionId, region.id);
});
