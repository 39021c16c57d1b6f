import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { CF } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import type { RaftstoreConfig } from '../common/config.ts';
import { newEpoch, newRegion } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';
import { takeRegionFacts } from './region-stats.ts';
import { batchSplit, fittingSplitKeys } from './split-check.ts';

const SMALL: Partial<RaftstoreConfig> = {
  regionMaxBytes: 30_000,
  regionSplitBytes: 10_000,
  splitCheckDiffBytes: 1000,
  splitCheckTicks: 10,
};

function rows(from: number, to: number, bytes: number): [Uint8Array, Uint8Array][] {
  return Array.from({ length: to - from }, (_, i) => [
    utf8(`k${String(from + i).padStart(4, '0')}`),
    new Uint8Array(bytes),
  ]);
}

async function withStores(
  config: Partial<RaftstoreConfig>,
  run: (stores: TestStores, wanted: string[][]) => Promise<void>,
  count = 1,
): Promise<void> {
  const wanted: string[][] = [];
  const splitWanted = (_: Region, keys: readonly Uint8Array[]): void => void wanted.push(keys.map(fromUtf8));
  const stores = await TestStores.open({ count, config, observer: () => ({ splitWanted }) });
  try {
    await run(stores, wanted);
  } finally {
    await stores.close();
  }
}

test('split check: a region below its limits is left alone, one above gets keys spread over it', () =>
  withStores(SMALL, async (stores, wanted) => {
    const leader = must(stores.leader(1), 'a leader');
    await stores.put(leader, rows(0, 200, 100));
    await stores.advance(3000);
    assert.equal(wanted.length, 0);
    await stores.put(leader, rows(200, 400, 100));
    await stores.advance(3000);
    const keys = must(wanted[0], 'keys');
    assert.equal(keys.length, 3);
    // 400 keys in four parts: each split key is within a few keys of a quarter.
    for (const [i, key] of keys.entries()) assert.ok(Math.abs(Number(key.slice(1)) - (i + 1) * 100) < 10, key);
  }));

test('split check: the key limit counts commit records but not raw keys', () =>
  withStores({ ...SMALL, regionMaxKeys: 100, regionSplitKeys: 50 }, async (stores, wanted) => {
    const leader = must(stores.leader(1), 'a leader');
    await stores.put(leader, rows(0, 120, 10));
    await stores.advance(3000);
    assert.equal(wanted.length, 0);
    await stores.put(leader, rows(0, 120, 10), CF.write);
    await stores.advance(3000);
    assert.equal(wanted[0]?.length, 1);
  }));

test('split check: repeats its request until the region is split', () =>
  withStores(SMALL, async (stores, wanted) => {
    const leader = must(stores.leader(1), 'a leader');
    await stores.put(leader, rows(0, 300, 100));
    await stores.put(leader, rows(300, 400, 100));
    await stores.advance(5000);
    assert.ok(wanted.length > 2);
    const keys = must(wanted.at(-1), 'keys').map(utf8);
    const ids = keys.map((_, i) => ({ newRegionId: 10 + i, newPeerIds: [20 + i] }));
    assert.equal(await stores.admin(leader, batchSplit(keys, ids, true)), undefined);
    await stores.advance(1000);
    const before = wanted.length;
    await stores.advance(5000);
    assert.equal(wanted.length, before);
    const { regions } = stores.node(1).store;
    assert.deepEqual(
      regions.peers.map(({ region }) => region.id),
      [10, 11, 12, 1],
    );
    assert.equal(regions.find(utf8('k0000'))?.region.id, 10);
    assert.equal(regions.find(utf8('k0399'))?.region.id, 1);
  }));

async function splitAt(stores: TestStores, key: string, id: number): Promise<void> {
  const command = batchSplit([utf8(key)], [{ newRegionId: id, newPeerIds: [100 + id] }], true);
  assert.equal(await stores.admin(must(stores.leader(1), 'a leader'), command), undefined);
}

for (const during of [undefined, 'measureRange', 'keys'] as const) {
  test(`split check: the oversized parts of a split are checked without a further write (during: ${during})`, () =>
    withStores(SMALL, async (stores, wanted) => {
      const { splits, engine } = stores.node(1).store;
      const resumed = Promise.withResolvers<undefined>();
      if (during === 'keys') mock.method(splits, 'keys', () => resumed.promise.then(() => []), { times: 1 });
      if (during === 'measureRange') Object.assign(engine, { measureRange: () => resumed.promise });
      await stores.put(must(stores.leader(1), 'a leader'), rows(0, 800, 100));
      await stores.advance(3000);
      await splitAt(stores, 'k0400', 10);
      wanted.length = 0;
      resumed.resolve(undefined);
      await stores.advance(5000);
      const sides = new Set(wanted.flat().map((key) => (key < 'k0400' ? 'left' : 'right')));
      assert.deepEqual([...sides].sort(), ['left', 'right']);
    }));
}

test('split check: an oversized region is checked without a write once its new leader has measured it', () =>
  withStores(SMALL, async (stores, wanted) => {
    const leader = must(stores.leader(1), 'a leader');
    await stores.put(leader, rows(0, 800, 100));
    leader.stats.bytesSinceCheck = 0;
    wanted.length = 0;
    stores.node(1).store.splits.measure(leader);
    await stores.advance(5000);
    assert.notDeepEqual(wanted, []);
  }));

test('split check: finds the middle of a region of any size, except with a single key', () =>
  withStores({}, async (stores) => {
    const leader = must(stores.leader(1), 'a leader');
    await stores.put(leader, rows(0, 1, 10));
    const { splits } = stores.node(1).store;
    assert.equal(await splits.halve(leader), undefined);
    await stores.put(leader, rows(1, 9, 10));
    const middle = fromUtf8(must(await splits.halve(leader), 'a key'));
    assert.ok(['k0004', 'k0005'].includes(middle), middle);
  }));

test('split check: a page of the scan for split keys has few large values', () =>
  withStores({}, async (stores) => {
    const leader = must(stores.leader(1), 'a leader');
    for (let i = 0; i < 12; i++) await stores.put(leader, rows(i, i + 1, 512 * 1024));
    const { splits, engine } = stores.node(1).store;
    const snapshot = engine.snapshot();
    const pages = mock.method(snapshot, 'iterator');
    mock.method(engine, 'snapshot', () => snapshot, { times: 1 });
    mock.method(engine, 'approximateSplitKeys', () => []);
    assert.equal(fromUtf8(must(await splits.halve(leader), 'a key')), 'k0006');
    assert.equal(pages.mock.callCount(), 12);
  }));

test('split keys: timestamps are stripped, and duplicate or out-of-range keys are dropped', () => {
  const region = newRegion(1, utf8('b'), utf8('y'), newEpoch(1, 1), []);
  const row = encodeBytes(utf8('kk'));
  const version = new Uint8Array(row.length + 8);
  version.set(row);
  const other = version.slice();
  other[row.length] = 7;
  const keys = fittingSplitKeys(region, [utf8('z'), other, utf8('b'), version, utf8('a'), utf8('c'), utf8('')]);
  assert.deepEqual(keys, [utf8('c'), row]);
});

test('region facts: traffic since they were last taken, size, and only from a leader', () =>
  withStores(
    {},
    async (stores) => {
      const leader = must(stores.leader(1), 'a leader');
      const { store } = stores.nodeOf(leader);
      takeRegionFacts(store, leader);
      await stores.put(leader, rows(0, 10, 100));
      leader.stats.bytesRead += 500;
      leader.stats.keysRead += 5;
      const facts = must(takeRegionFacts(store, leader), 'facts');
      assert.equal(facts.keysWritten, 10);
      assert.ok(facts.bytesWritten > 1000);
      assert.deepEqual([facts.reads.bytesRead, facts.reads.keysRead], [500, 5]);
      assert.equal(facts.leader.id, leader.peerId);
      assert.equal(takeRegionFacts(store, leader)?.keysWritten, 0);
      leader.stats.resized();
      assert.equal(takeRegionFacts(store, leader)?.approximateKeys, 0, 'raw pairs');
      await stores.put(leader, rows(0, 10, 100), CF.write);
      leader.stats.resized();
      const measured = must(takeRegionFacts(store, leader), 'facts');
      assert.equal(measured.approximateKeys, 10);
      assert.ok(measured.approximateSizeBytes > 1000);
      await stores.put(leader, rows(10, 15, 100), CF.write);
      assert.equal(takeRegionFacts(store, leader)?.approximateKeys, 10, 'an estimate holds for a while');
      await stores.advance(300_000, 100);
      assert.equal(takeRegionFacts(store, must(stores.leader(1), 'a leader'))?.approximateKeys, 15);
      const follower = must(stores.node(store.storeId === 1 ? 2 : 1).store.peers.get(1), 'a follower');
      assert.equal(takeRegionFacts(stores.node(store.storeId === 1 ? 2 : 1).store, follower), undefined);
    },
    3,
  ));

test('region facts: an unresponsive member is eventually down, and a member that needs a snapshot is pending', () =>
  withStores(
    { maxPeerDownMs: 5000, logGcTicks: 2, logGcThreshold: 1, logGcCountLimit: 4 },
    async (stores) => {
      const leader = must(stores.leader(1), 'a leader');
      const { store } = stores.nodeOf(leader);
      const silent = store.storeId === 1 ? 2 : 1;
      stores.cut.add(silent);
      await stores.advance(3000);
      assert.deepEqual(takeRegionFacts(store, leader)?.downPeers, []);
      for (let i = 0; i < 20; i++) await stores.put(leader, rows(i, i + 1, 10));
      await stores.advance(3000);
      const facts = must(takeRegionFacts(store, leader), 'facts');
      assert.deepEqual(
        facts.downPeers.map(({ peer, downSeconds }) => [peer.storeId, downSeconds >= 5]),
        [[silent, true]],
      );
      assert.deepEqual(
        facts.pendingPeers.map(({ storeId }) => storeId),
        [silent],
      );
      stores.cut.clear();
      await stores.advance(3000);
      const healed = must(takeRegionFacts(store, leader), 'facts');
      assert.deepEqual([healed.downPeers, healed.pendingPeers], [[], []]);
    },
    3,
  ));
