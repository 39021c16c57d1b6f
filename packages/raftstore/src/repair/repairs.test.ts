import assert from 'node:assert/strict';
import { it, mock } from 'node:test';
import { fromLatin1, latin1, must, utf8 } from '@tessera/base';
import { dataKey, encodeBytes } from '@tessera/codec';
import { CF, type ColumnFamily, type KvEngine, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { DiskError, type Env } from '@tessera/env';
import { batchSplit } from '../admin/split-check.ts';
import type { Peer } from '../peer/peer.ts';
import { newEpoch, newRegion } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';
import { damagedSpans, LOCKS, VALUES } from './damaged-ranges.ts';

const KEYS = Array.from({ length: 60 }, (_, i) => `key${String(i).padStart(2, '0')}`);
const valueFor = (key: string): string => `<${key}>`.padEnd(100, '.');

function openEngine({ disk, tasks }: Env): Promise<LsmEngine> {
  const sizes = { memtableBytes: 65_536, blockBytes: 256, blockCacheBytes: 0, compression: ['none'] as const };
  return LsmEngine.open({ directory: '/db', disk, tasks, ...sizes, mirroredFamily: CF.raft });
}

async function open(count: number, cf: ColumnFamily = CF.default): Promise<TestStores> {
  const stores = await TestStores.open({
    count,
    config: { repairChunkBytes: 300 },
    engine: (_, env) => openEngine(env),
  });
  const rows = KEYS.map((key) => [utf8(key), utf8(valueFor(key))] as const);
  await stores.put(leaderOf(stores), rows, cf);
  await stores.advance(500);
  for (const { engine } of stores.nodes.values()) await engine.flush();
  return stores;
}

const leaderOf = (stores: TestStores): Peer => must(stores.leader(1), 'a leader');
const peerOn = (stores: TestStores, id: number, regionId = 1): Peer =>
  must(stores.node(id).store.peers.get(regionId), 'a peer');
const quarantined = (stores: TestStores): number[] =>
  [...stores.nodes].filter(([, { store }]) => store.repairs.status().length > 0).map(([id]) => id);

/** Flips a bit in the values of `keys` on one store. */
async function flip(stores: TestStores, id: number, ...keys: string[]): Promise<void> {
  const { env } = stores.node(id);
  for (const name of (await env.disk.list('/db')).filter((one) => one.endsWith('.sst'))) {
    const text = latin1(await env.disk.readFile(`/db/${name}`));
    const file = await env.disk.open(`/db/${name}`, 'read-write');
    for (const at of keys.map((key) => text.indexOf(`<${key}>`))) if (at >= 0) await file.write(utf8('='), at);
    await file.close();
  }
}

/** Flips the bits, and lets a scrub find them. */
async function corrupt(stores: TestStores, id: number, ...keys: string[]): Promise<void> {
  await flip(stores, id, ...keys);
  const damage = must(stores.node(id).engine.damage, 'the LSM engine');
  for (const { number } of damage.files()) await damage.verify(number, async () => {});
  assert.ok(damage.lostRanges().length > 0);
}

async function get(stores: TestStores, id: number, key: string, cf: ColumnFamily = CF.default): Promise<unknown> {
  const { engine } = stores.node(id);
  using snapshot = engine.snapshot();
  const value = await runRead(engine, snapshot, () => snapshot.get(cf, dataKey(utf8(key))));
  return value && latin1(value);
}

async function untilRepaired(stores: TestStores, cf: ColumnFamily = CF.default, changed = new Map()): Promise<void> {
  const nodes = [...stores.nodes.values()];
  await stores.until(() => nodes.every(({ engine }) => engine.damage?.lostRanges().length === 0));
  await stores.advance(500);
  assert.deepEqual(quarantined(stores), []);
  for (const id of stores.nodes.keys()) {
    for (const key of KEYS) {
      assert.equal(
        await get(stores, id, key, cf),
        changed.has(key) ? changed.get(key) : valueFor(key),
        `${key}, ${id}`,
      );
    }
  }
  await stores.close();
}

for (const cf of [CF.default, CF.lock, CF.write]) {
  it(`repair: all three replicas lose different ranges of column family ${cf}`, async () => {
    const stores = await open(3, cf);
    await corrupt(stores, 1, ...KEYS.slice(0, 39));
    await corrupt(stores, 2, ...KEYS.slice(21));
    await corrupt(stores, 3, ...KEYS.slice(0, 18), ...KEYS.slice(42));
    await untilRepaired(stores, cf);
    assert.equal(stores.snapshots, 0);
  });
}

it('quarantine: the leader refuses reads, hands over, and keeps applying; the repair includes those writes', async () => {
  const stores = await open(3);
  const old = leaderOf(stores);
  const { store, kv } = stores.nodeOf(old);
  const gate = Promise.withResolvers<void>();
  stores.onFetched = () => gate.promise;
  await corrupt(stores, store.storeId, 'key10');
  await stores.until(() => old.quarantined);
  const refusal = kv.read(stores.contextOf(old));
  assert.ok(refusal.kind === 'refused' && refusal.error.notLeader !== undefined);
  await stores.until(() => (stores.leader(1) ?? old) !== old);
  const replicaRead = kv.read(Object.assign(stores.contextOf(old), { replicaRead: true }));
  assert.equal(replicaRead.kind === 'refused' && replicaRead.error.notLeader?.leader?.id, leaderOf(stores).peerId);
  assert.equal(store.lifecycle.snapshot(old, leaderOf(stores).peerId), undefined);
  // The chunk has been read, and these writes are applied before it arrives.
  await stores.put(leaderOf(stores), [[utf8('key10'), utf8('newer')]]);
  await stores.remove(leaderOf(stores), utf8('key11'));
  await stores.until(() => old.applied === leaderOf(stores).applied);
  gate.resolve();
  await untilRepaired(stores, CF.default, new Map().set('key10', 'newer').set('key11', undefined));
});

it('quarantine: follows the lost range through a split and a restart', async () => {
  const stores = await open(3);
  const id = (stores.nodeOf(leaderOf(stores)).store.storeId % 3) + 1;
  stores.onFetched = () => Promise.reject(new Error('unreachable'));
  await corrupt(stores, id, 'key10');
  const split = batchSplit([utf8('key30')], [{ newRegionId: 9, newPeerIds: [91, 92, 93] }], true);
  assert.equal(await stores.admin(leaderOf(stores), split), undefined);
  await stores.advance(1000);
  await stores.node(id).engine.close();
  await stores.restart(id, await openEngine(stores.node(id).env));
  await stores.advance(1000);
  assert.deepEqual([peerOn(stores, id, 9).quarantined, peerOn(stores, id).quarantined], [true, false]);
  stores.onFetched = undefined;
  await untilRepaired(stores);
});

it('repair: takes a raft snapshot if the other stores cannot send key ranges', async () => {
  const stores = await open(3);
  for (const id of stores.nodes.keys()) stores.withoutFetchRange.add(id);
  await corrupt(stores, stores.nodeOf(leaderOf(stores)).store.storeId, 'key10');
  await untilRepaired(stores);
  assert.equal(stores.snapshots, 1);
});

for (const which of [0, 1]) {
  it(`repair: the leader does not hand over to follower ${which}, which needs a snapshot from it`, async () => {
    const stores = await open(3);
    for (const id of stores.nodes.keys()) stores.withoutFetchRange.add(id);
    const leader = leaderOf(stores);
    const { store } = stores.nodeOf(leader);
    const lagging = must([...stores.nodes.keys()].filter((id) => id !== store.storeId)[which], 'a follower');
    stores.cut.add(lagging);
    for (const key of KEYS.slice(30)) await stores.put(leader, [[utf8(key), utf8(valueFor(key))]]);
    store.guard(() => store.gc.truncateUpTo(leader, leader.applied));
    await stores.until(() => leader.apply.truncatedIndex > peerOn(stores, lagging).applied);
    await flip(stores, store.storeId, 'key10');
    stores.cut.clear();
    await stores.until(() => leader.quarantined);
    await untilRepaired(stores);
  });
}

for (const count of [1, 3]) {
  it(`repair: without an intact copy on ${count} stores, only that range fails until its loss is accepted`, async () => {
    const stores = await open(count);
    for (const id of stores.nodes.keys()) await corrupt(stores, id, 'key10');
    await stores.advance(5000, 50);
    const leader = leaderOf(stores);
    const { store, kv } = stores.nodeOf(leader);
    assert.notEqual(kv.read(stores.contextOf(leader)).kind, 'refused');
    assert.equal(await get(stores, store.storeId, 'key20'), valueFor('key20'));
    const message = new RegExp(`keys from 6B6579303800 to 6B65793132 .*accept-loss ${store.storeId}`);
    await assert.rejects(get(stores, store.storeId, 'key10'), { code: 'KV:Engine:DataLost', message });
    for (const node of stores.nodes.values()) {
      assert.equal((await node.store.repairs.acceptLoss()).length, node.store === store ? 1 : 0);
    }
    await untilRepaired(stores, CF.default, new Map(KEYS.slice(9, 12).map((key) => [key, undefined])));
  });
}

it('repair: a loss is not confirmed while a replica is unreachable', async () => {
  const stores = await open(3);
  stores.cut.add(3);
  for (const id of [1, 2]) await corrupt(stores, id, 'key10');
  await stores.advance(5000, 50);
  for (const id of [1, 2]) assert.deepEqual(await stores.node(id).store.repairs.acceptLoss(), []);
  stores.cut.clear();
  await untilRepaired(stores);
});

/** Leaves the engine at its limit of immutable memtables, with no flush in progress. */
async function failFlushes(stores: TestStores, id: number): Promise<void> {
  const { env, engine, store } = stores.node(id);
  const full = mock.method(env.disk, 'open', (path: string) => Promise.reject(new DiskError('open', path, 'ENOSPC')));
  while (engine.signals().immutableMemtables < store.config.memtablesMax) {
    write(engine, 'filler');
    await assert.rejects(engine.flush());
  }
  full.mock.restore();
}

/** Writes a key that belongs to no region. */
function write(engine: KvEngine, key: string): void {
  const batch = new WriteBatch();
  batch.put(CF.default, utf8(key), utf8(valueFor(key)));
  engine.write(batch);
}

for (const [where, key] of [
  ['in a region', 'key10'],
  ['outside every region', 'orphan'],
] as const) {
  it(`repair: a lost range ${where} does not wait for a write to retry a failed flush`, async () => {
    const stores = await open(3);
    const id = (stores.nodeOf(leaderOf(stores)).store.storeId % 3) + 1;
    const { engine } = stores.node(id);
    write(engine, 'orphan');
    await engine.flush();
    await corrupt(stores, id, key);
    await failFlushes(stores, id);
    await untilRepaired(stores);
  });
}

it('damaged ranges: contain all versions of their keys, and locks are separate', () => {
  const [a, b] = ['a', 'b'].map((key) => latin1(dataKey(encodeBytes(utf8(key))))) as [string, string];
  const region = newRegion(1, fromLatin1(''), fromLatin1(''), newEpoch(1, 1), []);
  const lost = [{ cf: CF.write, start: `${a}12345678\0`, end: `${b}12345678`, file: '' }];
  const end = `${b}${'\xff'.repeat(8)}\0`;
  assert.deepEqual(damagedSpans(lost, region, VALUES), [{ start: a, end }]);
  assert.deepEqual(damagedSpans(lost, region, LOCKS), []);
  assert.deepEqual(damagedSpans([{ cf: CF.default, start: end, end: 'zz', file: '' }], region, VALUES)[0]?.start, end);
});
