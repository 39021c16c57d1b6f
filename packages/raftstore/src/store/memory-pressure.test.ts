import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, Prng, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, LsmEngine, runRead } from '@tessera/engine';
import { Reservation } from '@tessera/env';
import type { Peer } from '../peer/peer.ts';
import { TestStores } from '../testing/test-stores.ts';

async function valueAt(stores: TestStores, storeId: number, key: string): Promise<string | undefined> {
  const { engine } = stores.node(storeId);
  using snapshot = engine.snapshot();
  const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, dataKey(utf8(key))));
  return value === undefined ? undefined : Buffer.from(value).toString();
}

const BUDGET_BYTES = 1 << 20;
const OPTIONS = { count: 3, memoryBytes: BUDGET_BYTES, config: { rejectAppendsRatio: 1e-9 } };

/** Takes this many times the store's budget away from it, in place of what an earlier call has taken. */
const taken = new WeakMap<object, Reservation>();
function take(stores: TestStores, storeId: number, budgets: number): void {
  const { entries } = stores.node(storeId).store.memory;
  const reservation = taken.get(entries) ?? new Reservation(entries);
  taken.set(entries, reservation);
  reservation.resize(budgets * BUDGET_BYTES);
}

const leaderOf = (stores: TestStores): Peer => must(stores.leader(1), 'a leader');
const put = (stores: TestStores, key: string, value = key) => stores.put(leaderOf(stores), [[utf8(key), utf8(value)]]);

test('memory pressure: a follower rejects appends but not heartbeats, is not flooded, and catches up afterwards', async () => {
  const stores = await TestStores.open(OPTIONS);
  const leader = leaderOf(stores);
  const { term } = leader;
  const follower = must(
    [1, 2, 3].find((id) => stores.nodeOf(leader) !== stores.node(id)),
    'a follower',
  );
  const { pressure } = stores.node(follower).store;
  take(stores, follower, 1);
  for (let i = 0; i < 100; i++) assert.equal(await put(stores, `k${i}`), undefined);
  await stores.advance(3000);
  assert.equal(await valueAt(stores, follower, 'k99'), undefined);
  assert.ok(pressure.appendsRejected > 3 && pressure.appendsRejected < 60, `${pressure.appendsRejected} were rejected`);
  assert.equal(leaderOf(stores), leader);
  assert.equal(leader.term, term, 'no election');
  take(stores, follower, 0);
  await stores.advance(1000);
  for (const key of ['k0', 'k50', 'k99']) assert.equal(await valueAt(stores, follower, key), key);
  await stores.close();
});

test('memory pressure: a write waits while no quorum accepts entries, and commits when memory is available again', async () => {
  const stores = await TestStores.open(OPTIONS);
  const leader = leaderOf(stores);
  const others = [1, 2, 3].filter((id) => stores.nodeOf(leader) !== stores.node(id));
  for (const id of others) take(stores, id, 1);
  let atRelease = 'not yet';
  stores.clock.setTimer(2000, () => {
    const { lastIndex } = leader.raft;
    atRelease = leader.applied < lastIndex ? 'waits' : 'made';
    for (const id of others) take(stores, id, 0);
  });
  assert.equal(await put(stores, 'k'), undefined);
  assert.equal(atRelease, 'waits');
  await stores.advance(500);
  for (const id of [1, 2, 3]) assert.equal(await valueAt(stores, id, 'k'), 'k');
  await stores.close();
});

test('memory pressure: a leader rejects writes with ServerIsBusy, applies pending entries, and recovers', async () => {
  const stores = await TestStores.open(OPTIONS);
  assert.equal(await put(stores, 'a'), undefined);
  const { pressure, storeId } = stores.nodeOf(leaderOf(stores)).store;
  take(stores, storeId, 2);
  const refused = await put(stores, 'b');
  assert.equal(refused?.serverIsBusy?.reason, 'raftstore is busy');
  assert.match(refused?.message ?? '', /the memory budget is overdrawn/);
  assert.equal(pressure.writesRejected, 1);
  take(stores, storeId, 0);
  assert.equal(await put(stores, 'b'), undefined);
  await stores.advance(500);
  for (const id of [1, 2, 3]) assert.equal(await valueAt(stores, id, 'b'), 'b');
  await stores.close();
});

test('memory pressure: no acknowledged write is lost under intermittent pressure and restarts on all stores', async () => {
  for (let seed = 1; seed <= 2; seed++) {
    const stores = await TestStores.open(OPTIONS);
    const random = new Prng(seed);
    const acknowledged = new Map<string, string>();
    for (let i = 0; i < 200; i++) {
      const id = random.int(1, 4);
      // If two stores rejected entries, every write would block forever.
      for (const other of [1, 2, 3]) take(stores, other, other === id ? random.int(0, 3) : 0);
      if (i % 60 === 59) await stores.restart(id);
      await stores.until(() => stores.leader(1) !== undefined);
      const key = `k${random.int(0, 40)}`;
      if ((await put(stores, key, `${i}`)) === undefined) acknowledged.set(key, `${i}`);
    }
    for (const id of [1, 2, 3]) take(stores, id, 0);
    await stores.until(() => stores.leader(1) !== undefined);
    // This follows all entries of earlier leaders.
    assert.equal(await put(stores, 'end'), undefined);
    await stores.advance(3000);
    assert.ok(acknowledged.size > 20);
    for (const id of [1, 2, 3]) {
      assert.equal(await valueAt(stores, id, 'end'), 'end');
      for (const [key, value] of acknowledged)
        assert.equal(await valueAt(stores, id, key), value, `seed ${seed}, ${key}`);
    }
    await stores.close();
  }
});

test('memory pressure: with a ratio of 0, a follower accepts appends that do not fit', async () => {
  const stores = await TestStores.open({ ...OPTIONS, config: { rejectAppendsRatio: 0 } });
  const { storeId } = stores.nodeOf(leaderOf(stores)).store;
  for (const id of [1, 2, 3]) take(stores, id, id === storeId ? 0 : 1);
  assert.equal(await put(stores, 'k'), undefined);
  await stores.close();
});

test('memory pressure: a follower catches up with many regions while reads of the log stay within their share', async () => {
  const regions = 40;
  const stores = await TestStores.open({ ...OPTIONS, regions, config: {}, memoryBytes: 4 * BUDGET_BYTES });
  const ids = Array.from({ length: regions }, (_, i) => i + 1);
  stores.cut.add(3);
  const leaderOfRegion = (id: number) =>
    [1, 2].map((at) => stores.node(at).store.peers.get(id)).find((peer) => peer?.isLeader);
  await stores.until(() => ids.every((id) => leaderOfRegion(id) !== undefined));
  const value = 'v'.repeat(50_000);
  const keyOf = (id: number): string => `${String(id - 1).padStart(6, '0')}k`;
  for (const id of ids) {
    assert.equal(await stores.put(must(leaderOfRegion(id), 'a leader'), [[utf8(keyOf(id)), utf8(value)]]), undefined);
  }
  let peakBytes = 0;
  const shares = [1, 2].map((id) => stores.node(id).store.memory.logReads);
  for (const id of [1, 2]) {
    const { raftLog } = stores.node(id);
    raftLog.evictCache();
    const load = raftLog.load.bind(raftLog);
    raftLog.load = (...range) => {
      peakBytes = Math.max(peakBytes, ...shares.map((share) => share.usedBytes));
      return load(...range);
    };
  }
  stores.cut.delete(3);
  await stores.advance(5000);
  for (const id of ids) assert.equal(await valueAt(stores, 3, keyOf(id)), value);
  assert.ok(peakBytes > 0 && peakBytes <= must(shares[0], 'a share').capBytes, `${peakBytes} bytes were read at once`);
  assert.ok(shares.some((share) => share.waits > 0));
  assert.deepEqual(
    shares.map((share) => share.usedBytes),
    [0, 0],
  );
  await stores.close();
});

test('memory pressure: a log is truncated past an absent follower when its index outgrows its share', async () => {
  const stores = await TestStores.open({
    ...OPTIONS,
    config: {},
    engine: (_, { disk, tasks }) => LsmEngine.open({ directory: '/db', disk, tasks }),
  });
  const leader = leaderOf(stores);
  const { storeId, raftLog, memory } = stores.nodeOf(leader).store;
  const absent = (storeId % 3) + 1;
  stores.cut.add(absent);
  // The log may already be truncated during the writes, so they end by what they have added to the index.
  for (let i = 0, addedBytes = 0; addedBytes < 2 * memory.logIndex.capBytes; i++) {
    const before = raftLog.indexBytes;
    assert.equal(await put(stores, `k${i}`), undefined);
    addedBytes += Math.max(0, raftLog.indexBytes - before);
  }
  await stores.advance(20_000);
  assert.ok(raftLog.indexBytes <= memory.logIndex.capBytes);
  stores.cut.delete(absent);
  await stores.advance(5000);
  assert.equal(await valueAt(stores, absent, 'k0'), 'k0');
  await stores.close();
});

test('memory pressure: a state that waits for the next sync does not keep a follower from accepting a large entry', async () => {
  const stores = await TestStores.open(OPTIONS);
  const follower = must(
    [1, 2, 3].find((id) => stores.nodeOf(leaderOf(stores)) !== stores.node(id)),
    'a follower',
  );
  // The follower stores the new commit index without a sync.
  assert.equal(await put(stores, 'small'), undefined);
  await stores.advance(1000);
  assert.ok(stores.node(follower).store.raftLog.pendingBytes > 0);
  const value = 'v'.repeat(BUDGET_BYTES / 2);
  void put(stores, 'large', value);
  await stores.advance(3000);
  assert.ok((await valueAt(stores, follower, 'large')) === value, 'the follower has applied the entry');
  await stores.close();
});
