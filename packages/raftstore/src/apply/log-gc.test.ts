import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, LsmEngine, runRead } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import { batchSplit } from '../admin/split-check.ts';
import type { RaftstoreConfig } from '../common/config.ts';
import { TestStores, type TestStoresOptions } from '../testing/test-stores.ts';

const VALUE = utf8('v'.repeat(2000));
const keyOf = (i: number): Uint8Array => utf8(`k${String(i).padStart(5, '0')}`);

/** One store with one region, on an LSM engine whose memtable never fills up. */
async function open(config: Partial<RaftstoreConfig>): Promise<{ stores: TestStores; disk: MemoryDisk }> {
  const disk = new MemoryDisk();
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks });
  return { stores: await TestStores.open({ engine: () => engine, config: { hibernateTicks: 0, ...config } }), disk };
}

async function putRows(stores: TestStores, from: number, to: number): Promise<void> {
  const leader = must(stores.leader(1), 'a leader');
  for (let i = from; i < to; i += 10) {
    const rows = Array.from({ length: Math.min(10, to - i) }, (_, j) => [keyOf(i + j), VALUE] as const);
    assert.equal(await stores.put(leader, rows), undefined);
  }
}

async function expectRows(stores: TestStores, count: number): Promise<void> {
  const { engine } = stores.node(1);
  using snapshot = engine.snapshot();
  for (let i = 0; i < count; i++) {
    const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, dataKey(keyOf(i))));
    assert.equal(value?.length, VALUE.length, `row ${i} of ${count}`);
  }
}

test('raft log gc: never passes the persisted engine state, so an engine crash loses nothing', async () => {
  const opened = await open({ logGcTicks: 1, logGcThreshold: 1 });
  const { stores } = opened;
  let { disk } = opened;
  let rows = 0;
  let cuts = 0;
  for (let round = 0; round < 8; round++) {
    await putRows(stores, rows, rows + 50);
    rows += 50;
    const { raftLog, engine } = stores.node(1);
    const first = raftLog.firstIndex(1) ?? 0;
    await stores.advance(2000);
    assert.equal(
      raftLog.firstIndex(1),
      first,
      'all peers compacted the log to here, but the engine has not flushed it',
    );
    if (round % 3 === 2) continue;
    await engine.flush();
    await stores.advance(2000);
    assert.ok((raftLog.firstIndex(1) ?? 0) > first, 'flushed entries may be compacted');
    cuts++;
    await putRows(stores, rows, rows + 20);
    rows += 20;
    // Only the engine's synced data survives. The raft log has the rest.
    disk = disk.afterCrash();
    await stores.restart(1, await LsmEngine.open({ directory: '/db', disk, tasks: microtasks }));
    await stores.until(() => stores.leader(1) !== undefined);
    await expectRows(stores, rows);
  }
  assert.ok(cuts >= 4);
  await stores.close();
});

test('raftstore: a sole member becomes leader immediately, even after a crash during the split that created its region', async () => {
  const { stores, disk } = await open({});
  const leader = must(stores.leader(1), 'a leader');
  await stores.node(1).engine.flush();
  const left = disk.afterCrash();
  assert.equal(
    await stores.admin(leader, batchSplit([utf8('m')], [{ newRegionId: 9, newPeerIds: [91] }], true)),
    undefined,
  );
  // The log has the split, and the engine does not.
  await stores.restart(1, await LsmEngine.open({ directory: '/db', disk: left, tasks: microtasks }));
  const beganMs = stores.clock.monotonicMs();
  await stores.until(() => stores.leader(9) !== undefined);
  const tookMs = stores.clock.monotonicMs() - beganMs;
  assert.ok(tookMs < 500, `it took ${tookMs} ms`);
  await stores.close();
});

test('raft log gc: a log above its size limit triggers an engine flush and shrinks', async () => {
  const limit = 3 << 20;
  const { stores } = await open({ logGcTicks: 1, logGcThreshold: 1, logBytesMax: limit });
  const { raftLog, engine } = stores.node(1);
  const lsm = engine as LsmEngine;
  const before = lsm.stats().flushes;
  await putRows(stores, 0, 200);
  await stores.advance(1000);
  assert.equal(lsm.stats().flushes, before, 'below the limit nothing is flushed');
  await putRows(stores, 200, 2500);
  await stores.advance(3000);
  assert.ok(lsm.stats().flushes > before);
  assert.ok(raftLog.totalBytes <= limit + (1 << 20), `${raftLog.totalBytes} bytes of log`);
  await expectRows(stores, 2500);
  await stores.close();
});

test('raft log gc: persisted segments are purged well before the limit, and a restart recovers everything', async () => {
  const keep = 3 << 20;
  const { stores } = await open({ logGcTicks: 1, logGcThreshold: 1, logTrimBytes: keep });
  const { raftLog, engine } = stores.node(1);
  await putRows(stores, 0, 2500);
  await stores.advance(1000);
  assert.ok(raftLog.totalBytes > keep, `${raftLog.totalBytes} bytes that the engine has in memory only`);
  await engine.flush();
  await stores.advance(1000);
  assert.ok(raftLog.totalBytes <= keep, `${raftLog.totalBytes} bytes of log`);
  await putRows(stores, 2500, 2600);
  await stores.restart(1);
  await stores.until(() => stores.leader(1) !== undefined);
  await expectRows(stores, 2600);
  await stores.close();
});

test('raft log gc: short logs of large entries do not keep the segments of an idle store', async () => {
  const keep = 2 << 20;
  const { stores } = await open({ logGcTicks: 1, logGcThreshold: 1000, logTrimBytes: keep });
  const { raftLog, engine, env } = stores.node(1);
  await putRows(stores, 0, 3000);
  await stores.advance(1000);
  await engine.flush();
  await stores.advance(10_000);
  assert.ok(raftLog.totalBytes <= keep, `${raftLog.totalBytes} bytes of log`);
  const files = await env.disk.list('/raft');
  assert.ok(files.length > 0 && !files.some((name) => name.endsWith('.recycled')), `${files}`);
  await expectRows(stores, 3000);
  await stores.close();
});

test('log gc: an idle region stops compacting on a disk that is slower than the GC interval', async () => {
  const stores = await TestStores.open({ count: 3, config: { logGcTicks: 1, logGcThreshold: 2 } });
  for (const { store } of stores.nodes.values()) {
    const { raftLog, env } = store;
    const flush = raftLog.flush.bind(raftLog);
    raftLog.flush = (done) => flush((error) => void env.clock.setTimer(250, () => done(error)));
  }
  const leader = must(stores.leader(1), 'a leader');
  for (let i = 0; i < 5; i++) assert.equal(await stores.put(leader, [[utf8(`k${i}`), utf8('v')]]), undefined);
  await stores.advance(10_000);
  const { lastIndex } = leader.raft;
  await stores.advance(10_000);
  assert.equal(leader.raft.lastIndex, lastIndex);
  await stores.close();
});

test('entry cache: a leader keeps the entries that a follower lacks, and no store keeps replicated entries', async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const leading = stores.nodeOf(leader);
  const cachedBytes = (): number[] => [...stores.nodes.values()].map(({ raftLog }) => raftLog.cache.bytes);
  stores.cut.add(
    must(
      [1, 2, 3].find((id) => id !== leading.store.storeId),
      'a follower',
    ),
  );
  for (let i = 0; i < 10; i++) assert.equal(await stores.put(leader, [[keyOf(i), VALUE]]), undefined);
  await stores.advance(4000);
  assert.ok(leading.raftLog.cache.bytes > 10 * VALUE.length);
  assert.equal(cachedBytes().filter((bytes) => bytes > VALUE.length).length, 1);
  stores.cut.clear();
  await stores.advance(8000);
  assert.deepEqual(cachedBytes(), [0, 0, 0]);
});

test('raft log gc: regions that reach the threshold together are compacted over several ticks', async () => {
  const regions = 100;
  const stores = await TestStores.open({ regions, config: { logGcThreshold: 2 } });
  const peers = [...stores.node(1).store.peers.values()];
  await stores.until(() => peers.every(({ region }) => stores.leader(region.id) !== undefined));
  const before = peers.map(({ apply }) => apply.truncatedIndex);
  const writes = peers.map((peer) => stores.put(peer, [[utf8(String(peer.region.id - 1).padStart(6, '0')), VALUE]]));
  assert.deepEqual(new Set(await Promise.all(writes)), new Set([undefined]));
  let compacted = 0;
  for (let tick = 0; tick < 70; tick++) {
    await stores.advance(100);
    const now = peers.filter(({ apply }, i) => apply.truncatedIndex > (before[i] as number)).length;
    assert.ok(now - compacted <= 32, `${now - compacted} regions in one tick`);
    compacted = now;
  }
  assert.equal(compacted, regions);
});

const LIMIT = 512 << 10;
const LARGE = new Uint8Array(8 << 10);

/** Three stores on LSM engines, where no count limit truncates a log. */
async function openLimited(options: TestStoresOptions = {}): Promise<TestStores> {
  const stores = await TestStores.open({
    count: 3,
    engine: (_, { disk }) => LsmEngine.open({ directory: '/db', disk, tasks: microtasks }),
    config: { logBytesMax: LIMIT, logGcThreshold: 1000, awakePeersMax: 0 },
    ...options,
  });
  await stores.until(() => [...stores.node(1).store.peers.keys()].every((id) => stores.leader(id) !== undefined));
  return stores;
}

/** Writes `bytes` to a region, and returns the largest size that the log of store `watched` had meanwhile. */
async function overwrite(stores: TestStores, region: number, bytes: number, watched: number): Promise<number> {
  let largest = 0;
  await stores.until(() => stores.leader(region) !== undefined);
  for (let written = 0; written < bytes; written += LARGE.length) {
    const key = utf8(String(region - 1).padStart(6, '0'));
    assert.equal(await stores.put(must(stores.leader(region), 'a leader'), [[key, LARGE]]), undefined);
    await stores.advance(100, 50);
    largest = Math.max(largest, stores.node(watched).raftLog.totalBytes);
  }
  return largest;
}

function caughtUp(stores: TestStores, id: number): Promise<void> {
  const peers = [...stores.node(id).store.peers];
  return stores.until(() => peers.every(([region, { applied }]) => applied === stores.leader(region)?.lastIndex));
}

function followerStore(stores: TestStores): number {
  return (stores.nodeOf(must(stores.leader(1), 'a leader')).store.storeId % 3) + 1;
}

test('log limit: a short outage needs no snapshot, and a long one only for the region that fills the log', async () => {
  const stores = await openLimited({ regions: 2 });
  await overwrite(stores, 1, 0.7 * LIMIT, 1);
  for (const [bytes, snapshots] of [
    [0.35 * LIMIT, 0],
    [3 * LIMIT, 1],
  ] as const) {
    stores.cut.add(3);
    await overwrite(stores, 2, 1, 1);
    assert.ok((await overwrite(stores, 1, bytes, 1)) <= LIMIT);
    assert.ok(stores.node(2).raftLog.totalBytes <= LIMIT);
    await stores.advance(7000, 50);
    const { syncedSequence } = stores.node(1).raftLog;
    await stores.advance(20_000, 100);
    assert.equal(stores.node(1).raftLog.syncedSequence, syncedSequence, 'an idle store writes nothing');
    stores.cut.clear();
    await caughtUp(stores, 3);
    assert.equal(stores.snapshots, snapshots);
  }
  await stores.close();
});

test('log limit: it holds on a follower of many small regions whose leaders have no limit', async () => {
  const regions = 40;
  const stores = await openLimited({ regions, configOf: (id) => (id === 3 ? {} : { logBytesMax: 2 ** 30 }) });
  for (let region = 1; region <= regions; region++) {
    assert.ok((await overwrite(stores, region, 4 * LARGE.length, 3)) <= LIMIT, `region ${region}`);
  }
  assert.equal(stores.snapshots, 0);
  await stores.close();
});

test('log limit: a follower that cannot apply stops appending, and catches up later', async () => {
  const stores = await openLimited();
  const id = followerStore(stores);
  const { engine } = stores.node(id);
  const [signals, flush] = [engine.signals.bind(engine), engine.flush.bind(engine)];
  const stall = Promise.withResolvers<void>();
  engine.signals = () => ({ ...signals(), immutableMemtables: 16 });
  engine.flush = () => stall.promise.then(() => flush());
  assert.ok((await overwrite(stores, 1, 3 * LIMIT, id)) <= LIMIT + LIMIT / 8);
  engine.signals = signals;
  stall.resolve();
  await caughtUp(stores, id);
  await stores.close();
});

/** Returns when a store has come back, and its snapshot has begun. That takes as long as writing twice the limit. */
async function openReturned(config: Partial<RaftstoreConfig>): Promise<{ stores: TestStores; id: number }> {
  const stores = await openLimited({ configOf: () => config });
  const id = followerStore(stores);
  stores.cut.add(id);
  await overwrite(stores, 1, 1.5 * LIMIT, 1);
  stores.snapshotMs = (100 * 2 * LIMIT) / LARGE.length;
  stores.cut.clear();
  await stores.until(() => stores.snapshots === 1);
  return { stores, id };
}

test('log limit: a returning store needs one snapshot under steady writes, and the limit holds again afterwards', async () => {
  for (const config of [{}, { logGcCountLimit: 20, logGcThreshold: 2 }]) {
    const { stores, id } = await openReturned(config);
    await overwrite(stores, 1, 3 * LIMIT, 1);
    assert.equal(stores.snapshots, 1);
    assert.ok(must(stores.leader(1), 'a leader').applied - (stores.node(id).store.peers.get(1)?.applied ?? 0) < 5);
    for (const { raftLog } of stores.nodes.values()) assert.ok(raftLog.totalBytes <= LIMIT);
    await stores.close();
  }
});

test('log limit: the entries after a snapshot are not kept beyond their own limit, or for a store that has failed again', async () => {
  for (const fails of [false, true]) {
    const { stores, id } = await openReturned(fails ? {} : { catchUpBytesMax: LIMIT / 8 });
    const leader = must(stores.leader(1), 'a leader');
    if (fails) stores.cut.add(id);
    assert.ok((await overwrite(stores, 1, 1.5 * LIMIT, stores.nodeOf(leader).store.storeId)) <= LIMIT);
    assert.ok(leader.apply.truncatedIndex > leader.sentSnapshotIndex);
    await stores.close();
  }
});

test('log limit: a region in flashback can be forced to truncate, and a paused store cannot', async () => {
  const stores = await openLimited();
  await overwrite(stores, 1, 1, 1);
  const leader = must(stores.leader(1), 'a leader');
  const request = { cmdType: AdminCmdType.PrepareFlashback, prepareFlashback: { startTs: 5n } };
  assert.equal(await stores.admin(leader, AdminRequest.decode(AdminRequest.encode(request))), undefined);
  const { gc, pause } = stores.nodeOf(leader).store;
  const { applied, truncatedIndex } = leader.apply;
  pause.extend(500);
  for (const expected of [truncatedIndex, applied]) {
    gc.truncateUpTo(leader, applied + 100);
    await stores.advance(1000);
    for (const { store } of stores.nodes.values()) assert.equal(store.peers.get(1)?.apply.truncatedIndex, expected);
  }
  await stores.close();
});

test('raft log gc: entries that were truncated just before a restart are dropped after it', async () => {
  const { stores } = await open({ logGcThreshold: 10 });
  await putRows(stores, 0, 200);
  await stores.advance(4000, 100);
  const { truncatedIndex } = must(stores.leader(1), 'a leader').apply;
  await stores.restart(1);
  await stores.advance(4000, 100);
  const { raftLog, engine } = stores.node(1);
  assert.ok((raftLog.firstIndex(1) ?? 0) < truncatedIndex, 'the engine has not flushed them');
  await engine.flush();
  await stores.advance(4000);
  assert.equal(raftLog.firstIndex(1), truncatedIndex + 1);
  await stores.close();
});
