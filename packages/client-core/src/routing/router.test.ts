import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { type Injection, TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import {
  AbortedError,
  ClosedError,
  DeadlineExceededError,
  DiskFullError,
  OverloadedError,
  RegionUnavailableError,
  ServerBusyError,
  UndeterminedError,
} from '../common/errors.ts';

const GET_REGION = pdpb.PD.GetRegion.path;

/** Injects `errors` one after the other, then nothing. */
function once(cluster: TestCluster, ...errors: Injection[]): void {
  cluster.inject = () => errors.shift();
}

test('router: concurrent calls are sent in frames of up to 128, and responses may arrive in any order', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.get('warm');
  const store = cluster.store(1);
  store.frames.length = 0;
  store.backwards = true;
  await Promise.all(Array.from({ length: 300 }, (_, i) => raw.put(`k${i}`, `v${i}`)));
  assert.deepEqual(store.frames, [128, 128, 44]);
  const values = await Promise.all(Array.from({ length: 300 }, (_, i) => raw.get(`k${i}`)));
  assert.deepEqual(
    values.map((value) => value && fromUtf8(value)),
    Array.from({ length: 300 }, (_, i) => `v${i}`),
  );
  assert.equal(store.streams, 1);
  await cluster.stop();
});

test('router: small calls overtake large ones, except for raw writes of the same key', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.get('warm');
  const finished: string[] = [];
  const calls = {
    upload: raw.put('file', new Uint8Array(2 << 20)),
    overwrite: raw.put('file', 'last'),
    put: raw.put('other', 'v'),
    get: raw.get('warm'),
  };
  await Promise.all(Object.entries(calls).map(([name, call]) => call.then(() => finished.push(name))));
  assert.deepEqual(finished.slice(0, 2).sort(), ['get', 'put']);
  assert.equal((await raw.get('file'))?.length, 4);
  await cluster.stop();
});

test('router: a cold start with many keys needs only a few PD requests', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await Promise.all(Array.from({ length: 500 }, (_, i) => raw.get(`k${i}`)));
  assert.ok(cluster.pd.count(GET_REGION) <= 4);
  assert.equal(cluster.pd.count(pdpb.PD.GetStore.path), 1);
  await cluster.stop();
});

test('router: NotLeader with a leader is followed at once', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const { raw } = await cluster.client();
  await raw.put('k', 'v');
  cluster.regionOf('k').leaderStore = 3;
  const before = cluster.env.clock.monotonicMs();
  assert.ok(await raw.get('k'));
  assert.equal(cluster.env.clock.monotonicMs(), before);
  assert.equal(cluster.pd.count(GET_REGION), 1);
  await cluster.stop();
});

test('router: NotLeader without a leader backs off and queries PD', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.get('k');
  once(cluster, { notLeader: {} }, { notLeader: {} });
  await cluster.until(raw.get('k'));
  assert.equal(cluster.env.clock.monotonicMs(), 2 + 4);
  assert.equal(cluster.pd.count(GET_REGION), 3);
  await cluster.stop();
});

test('router: a leader that is elected while PD is down is found among the cached replicas', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const { raw } = await cluster.client();
  await raw.put('k', 'v');
  for (const member of cluster.pd.members) await member.stop();
  once(cluster, { notLeader: {} });
  cluster.regionOf('k').leaderStore = 3;
  assert.ok(await cluster.until(raw.get('k')));
  await cluster.stop();
});

test('router: EpochNotMatch updates the cache without a PD request', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.put('a', '1');
  cluster.split('m');
  await cluster.until(Promise.all([raw.put('b', '2'), raw.put('z', '3')]));
  assert.equal(cluster.pd.count(GET_REGION), 1);
  assert.equal(cluster.data.size, 3);
  await cluster.stop();
});

test('router: an outdated epoch from a store is ignored, and the call is retried after a backoff', async () => {
  const cluster = await TestCluster.start({ splits: ['m'] });
  const { raw } = await cluster.client();
  await raw.get('z');
  const old = { ...cluster.regionOf('z'), start: '', version: 1 };
  once(cluster, { epochNotMatch: { currentRegions: [cluster.meta(old)] } });
  await cluster.until(raw.get('z'));
  assert.equal(cluster.env.clock.monotonicMs(), 2);
  assert.equal(cluster.pd.count(GET_REGION), 1);
  await cluster.stop();
});

test('router: a client that has cached splits keeps working after a recovery has lost them', async () => {
  const keys = [...'abcdefghijklmnop'];
  for (let seed = 1; seed <= 40; seed++) {
    const random = new Prng(seed);
    const shuffled = (all: string[]) =>
      all
        .map((key) => ({ key, rank: random.float() }))
        .sort((a, b) => a.rank - b.rank)
        .map(({ key }) => key);
    const cluster = await TestCluster.start();
    const { raw } = await cluster.client();
    const splits = shuffled(keys.slice(1)).slice(0, 6);
    const keptCount = random.pick([0, 1, 2, 3, 4, 5]);
    let kept = cluster.regions;
    for (const [i, key] of splits.entries()) {
      if (i === keptCount) kept = structuredClone(cluster.regions);
      cluster.split(key);
      cluster.reportToPd();
      await cluster.until(raw.put(random.pick(keys), 'before'));
    }
    cluster.regions = kept;
    cluster.reportToPd();
    for (const key of shuffled(keys)) await cluster.until(raw.put(key, 'after'));
    assert.equal(cluster.data.size, keys.length, `seed ${seed}`);
    await cluster.stop();
  }
});

test('router: RegionNotFound and KeyNotInRegion reload the region from PD', async () => {
  for (const error of [{ regionNotFound: {} }, { keyNotInRegion: {} }, { epochNotMatch: {} }]) {
    const cluster = await TestCluster.start();
    const { raw } = await cluster.client();
    await raw.get('k');
    once(cluster, error);
    await cluster.until(raw.get('k'));
    assert.equal(cluster.pd.count(GET_REGION), 2);
    await cluster.stop();
  }
});

test('router: StaleCommand, ProposalInMergingMode and similar errors are retried on the same replica', async () => {
  for (const error of [{ staleCommand: {} }, { proposalInMergingMode: {} }, { maxTimestampNotSynced: {} }]) {
    const cluster = await TestCluster.start();
    const { raw } = await cluster.client();
    once(cluster, error, error);
    await cluster.until(raw.put('k', 'v'));
    assert.equal(cluster.pd.count(GET_REGION), 1);
    assert.equal(cluster.data.size, 1);
    await cluster.stop();
  }
});

test('router: an unknown region error is retried on another replica', async () => {
  const cluster = await TestCluster.start({ stores: 2 });
  const { raw } = await cluster.client();
  once(cluster, { message: 'TiKV is Closing' });
  await cluster.until(raw.get('k'));
  assert.deepEqual(cluster.store(2).commands, ['rawGet'], 'it answered NotLeader, so back to the first');
  assert.deepEqual(cluster.store(1).commands, ['rawGet', 'rawGet']);
  await cluster.stop();
});

test('router: a write to a full disk is retried, and fails with a DiskFullError that names the store', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  const full = {
    message: 'store ids [1], errmsg tikv disk full',
    diskFull: { storeId: [1], reason: 'tikv disk full' },
  };
  once(cluster, full);
  await cluster.until(raw.put('k', 'v'));
  assert.ok(cluster.env.clock.monotonicMs() >= 500);
  cluster.inject = () => full;
  await assert.rejects(cluster.until(raw.put('k', 'v')), (error) => {
    assert.ok(error instanceof DiskFullError && error instanceof DeadlineExceededError);
    assert.match(error.message, /DiskFull \(store ids \[1\]/);
    return true;
  });
  await cluster.stop();
});

test('router: ServerIsBusy backs off for seconds and fails with ServerBusyError', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  once(cluster, { serverIsBusy: { reason: 'scheduler is busy' } });
  await cluster.until(raw.get('k'));
  assert.ok(cluster.env.clock.monotonicMs() >= 1000);
  cluster.inject = () => ({ message: 'busy', serverIsBusy: { reason: 'scheduler is busy' } });
  await assert.rejects(cluster.until(raw.get('k')), (error) => {
    assert.ok(error instanceof ServerBusyError && error instanceof DeadlineExceededError);
    assert.match(error.message, /ServerIsBusy \(busy\)/);
    return true;
  });
  await cluster.stop();
});

test('router: the requests of one operation that fail together take one step of its backoff', async () => {
  const keys = [...'abcdefgh'];
  const cluster = await TestCluster.start({ splits: keys.slice(1) });
  const { raw } = await cluster.client();
  await cluster.until(raw.batchGet(keys));
  const { clock } = cluster.env;
  for (const [rounds, leastMs, mostMs] of [
    [1, 1000, 2000],
    [2, 2000, 6000],
  ] as const) {
    const startMs = clock.monotonicMs();
    once(cluster, ...Array(rounds * keys.length).fill({ serverIsBusy: { reason: 'scheduler is busy' } }));
    await cluster.until(raw.batchGet(keys));
    const tookMs = clock.monotonicMs() - startMs;
    assert.ok(tookMs >= leastMs && tookMs <= mostMs + 100, `${rounds} rounds took ${tookMs} ms`);
  }
  await cluster.stop();
});

test('router: a call that no replica serves fails with RegionUnavailableError before its deadline', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  cluster.inject = () => ({ regionNotFound: {} });
  await assert.rejects(cluster.until(raw.get('k', { timeoutMs: 300 })), RegionUnavailableError);
  assert.ok(cluster.env.clock.monotonicMs() <= 300);
  await cluster.stop();
});

test('router: a broken stream is reopened, and its calls are retried', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.get('warm');
  once(cluster, 'break');
  await cluster.until(Promise.all([raw.put('a', '1'), raw.put('b', '2'), raw.get('a')]));
  assert.equal(cluster.data.size, 2);
  assert.equal(cluster.store(1).streams, 2);
  await cluster.stop();
});

test('router: a store that died is found at its new address', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  await raw.put('k', 'v');
  await cluster.store(1).stop();
  const call = raw.get('k');
  await cluster.settle();
  const moved = cluster.store(1);
  moved.port = 30_000;
  await moved.start();
  cluster.pd.stores.set(1, { id: 1, address: moved.address });
  assert.equal(fromUtf8((await cluster.until(call)) as Uint8Array), 'v');
  await cluster.stop();
});

for (const unaryOnly of [false, true]) {
  test(`router: close ends the ${unaryOnly ? 'unary' : 'batched'} calls at the former address of a store`, async () => {
    const cluster = await TestCluster.start({ stores: 2 });
    await cluster.store(1).stop();
    cluster.store(1).unaryOnly = unaryOnly;
    await cluster.store(1).start();
    const client = await cluster.client();
    once(cluster, 'silent', { storeNotMatch: {} });
    const write = assert.rejects(client.raw.put('k', 'v'), UndeterminedError);
    await cluster.settle();
    cluster.pd.stores.set(1, { id: 1, address: cluster.store(2).address });
    const read = client.raw.get('other').catch(() => undefined);
    while (cluster.store(2).commands.length === 0) await cluster.until(sleep(cluster.env.clock, 10));
    await cluster.until(Promise.all([client.close(), write, read]));
    await cluster.settle();
    assert.equal(cluster.store(1).connections, 0);
    await cluster.stop();
  });
}

test('router: when the leader dies the next replica is asked and names the new one', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const { raw } = await cluster.client();
  await raw.put('k', 'v');
  await cluster.store(1).stop();
  cluster.regionOf('k').leaderStore = 3;
  await cluster.until(raw.put('k', 'w'));
  assert.deepEqual(cluster.store(2).commands, ['rawPut']);
  assert.deepEqual(cluster.store(3).commands, ['rawPut']);
  await cluster.stop();
});

test('router: StoreNotMatch refreshes the address of the store', async () => {
  const cluster = await TestCluster.start({ stores: 2 });
  // PD's address of store 1 leads to store 2.
  cluster.pd.stores.set(1, { id: 1, address: cluster.store(2).address });
  const { raw } = await cluster.client();
  const call = raw.get('k');
  await cluster.settle();
  cluster.pd.stores.set(1, { id: 1, address: cluster.store(1).address });
  await cluster.until(call);
  assert.deepEqual(cluster.store(1).commands, ['rawGet']);
  await cluster.stop();
});

test('router: a store without BatchCommands gets unary calls', async () => {
  const cluster = await TestCluster.start();
  const store = cluster.store(1);
  await store.stop();
  store.unaryOnly = true;
  await store.start();
  const { raw } = await cluster.client();
  await cluster.until(raw.put('k', 'v'));
  assert.equal(fromUtf8((await raw.get('k')) as Uint8Array), 'v');
  assert.deepEqual(store.frames, []);
  await cluster.stop();
});

test('router: without a response, reads fail with DeadlineExceededError and writes with UndeterminedError', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  cluster.inject = () => 'silent';
  const { raw } = client;
  await assert.rejects(cluster.until(raw.get('k', { timeoutMs: 500 })), (error) => {
    assert.ok(error instanceof DeadlineExceededError && !(error instanceof RegionUnavailableError));
    return true;
  });
  await assert.rejects(cluster.until(raw.put('k', 'v', { timeoutMs: 500 })), UndeterminedError);
  await assert.rejects(cluster.until(raw.getTtl('k', { timeoutMs: 500 })), DeadlineExceededError);
  assert.equal(client.inFlight, 0);
  await cluster.stop();
});

for (const leaderStore of [2, 3]) {
  test(`router: a call at a silent store follows the leader to store ${leaderStore} before PD knows of it`, async () => {
    const cluster = await TestCluster.start({ stores: 3 });
    cluster.load(['k']);
    const { raw } = await cluster.client();
    await cluster.until(raw.get('k'));
    cluster.inject = ({ storeId }) => (storeId === 1 ? 'silent' : undefined);
    cluster.regionOf('k').leaderStore = leaderStore;
    cluster.txn.lead();
    assert.equal(fromUtf8((await cluster.until(raw.get('k'), 1500)) as Uint8Array), 'value of k');
    await cluster.stop();
  });
}

test('router: a call at a silent store is not repeated while that store is the leader', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const { raw } = await cluster.client();
  let gets = 0;
  cluster.inject = ({ storeId, kind }) => {
    if (kind === 'rawGet') gets++;
    return storeId === 1 ? 'silent' : undefined;
  };
  await assert.rejects(cluster.until(raw.get('k', { timeoutMs: 5000 })), DeadlineExceededError);
  assert.equal(gets, 1);
  await cluster.stop();
});

test('router: compare and swap is never sent twice when its first outcome is unknown', async () => {
  const injections: Injection[] = ['break', { staleCommand: {} }, { undeterminedResult: {} }];
  for (const injection of injections) {
    const cluster = await TestCluster.start();
    const { raw } = await cluster.client();
    once(cluster, injection);
    await assert.rejects(cluster.until(raw.compareAndSwap('k', undefined, 'v')), UndeterminedError);
    assert.equal(cluster.store(1).commands.length, 1);
    once(cluster, { notLeader: {} }, { epochNotMatch: {} });
    assert.ok((await cluster.until(raw.compareAndSwap('k', undefined, 'v'))).swapped);
    await cluster.stop();
  }
});

test('router: an aborted signal cancels a call immediately, wherever it is waiting', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const { raw } = client;
  const answers: Injection[] = ['silent', { serverIsBusy: {} }];
  for (const answer of answers) {
    cluster.inject = () => answer;
    const abort = new AbortController();
    const read = raw.get('k', { signal: abort.signal });
    const write = raw.put(`written ${answers.indexOf(answer)}`, 'v', { signal: abort.signal });
    await cluster.settle();
    abort.abort(new Error('enough'));
    await assert.rejects(read, (error) => {
      assert.ok(error instanceof AbortedError);
      assert.match((error.cause as Error).message, /enough/);
      return true;
    });
    await assert.rejects(write, answer === 'silent' ? UndeterminedError : AbortedError);
    assert.equal(client.inFlight, 0);
  }
  await assert.rejects(raw.get('k', { signal: AbortSignal.abort() }), AbortedError);
  await cluster.stop();
});

test('router: a PD outage delays only the calls that need PD', async () => {
  const cluster = await TestCluster.start({ splits: ['m'] });
  const { raw } = await cluster.client();
  await raw.put('a', '1');
  const [member] = cluster.pd.members;
  await member?.stop();
  assert.ok(await raw.get('a'));
  const waiting = raw.get('z');
  await cluster.settle();
  await member?.start();
  assert.equal(await cluster.until(waiting), undefined);
  await cluster.stop();
});

test('router: calls beyond maxInFlight are rejected, not queued', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client({ maxInFlight: 10 });
  cluster.inject = () => 'silent';
  const calls = Array.from({ length: 11 }, () => raw.get('k', { timeoutMs: 100 }));
  await assert.rejects(calls[10] as Promise<unknown>, OverloadedError);
  await cluster.until(Promise.allSettled(calls));
  await cluster.stop();
});

test('router: closing rejects pending and later calls, and leaves nothing running', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await client.raw.get('k');
  cluster.inject = () => 'silent';
  const read = client.raw.get('k');
  const write = client.raw.put('other', 'v');
  await cluster.settle();
  void client.close();
  void client.close();
  await assert.rejects(read, ClosedError);
  await assert.rejects(write, UndeterminedError);
  await assert.rejects(client.raw.get('k'), ClosedError);
  await cluster.stop();
  await cluster.settle();
  // The deadline wheel may still fire once for calls that completed long ago.
  while (cluster.env.clock.advanceToNextTimer()) assert.ok(cluster.env.clock.monotonicMs() < 10_000);
});

test('router: large values are split across frames and wait for the stream to drain', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  const value = new Uint8Array(100_000).fill(7);
  await raw.get('warm');
  cluster.store(1).frames.length = 0;
  await cluster.until(Promise.all(Array.from({ length: 100 }, (_, i) => raw.put(`k${i}`, value))));
  assert.equal(cluster.data.size, 100);
  assert.ok(cluster.store(1).frames.every((count) => count <= 11));
  await cluster.stop();
});

test('router: an aborted signal cancels a batch, even while it waits for PD', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  cluster.pd.intercept = () => 'silent';
  const abort = new AbortController();
  const batch = raw.batchGet(['a', 'b'], { signal: abort.signal });
  await cluster.settle();
  abort.abort();
  await assert.rejects(batch, AbortedError);
  await assert.rejects(cluster.until(raw.batchGet(['a'], { timeoutMs: 1000 })), DeadlineExceededError);
  await cluster.stop();
});

test('router: an in-flight call outlives a change of address of its store', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  let held = 0;
  cluster.inject = ({ key }) => (key === 'slow' && held++ === 0 ? 'silent' : undefined);
  const slow = client.raw.get('slow', { timeoutMs: 5000 });
  await cluster.settle();
  const other = cluster.store(1);
  await other.stopListening();
  other.port = 30_000;
  await other.start();
  cluster.pd.stores.set(1, { id: 1, address: other.address });
  cluster.inject = ({ key }) => (key === 'k' ? { storeNotMatch: {} } : undefined);
  const pending = client.raw.get('k', { timeoutMs: 100 });
  await assert.rejects(cluster.until(pending), RegionUnavailableError);
  cluster.inject = () => undefined;
  assert.equal(await cluster.until(client.raw.get('k')), undefined);
  assert.equal(client.inFlight, 1, 'the slow one still waits on the old connection');
  await assert.rejects(cluster.until(slow), DeadlineExceededError);
  await cluster.stop();
});
