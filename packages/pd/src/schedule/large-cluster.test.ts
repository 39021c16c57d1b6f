import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as pdpb from '@tessera/proto/pdpb';
import { labelOf } from '../placement/rule.ts';
import { LargeCluster } from '../testing/large-cluster.ts';

const MINUTE_MS = 60_000;

/** Whether every region has three voters in three zones and one store group. */
function isInPlace(cluster: LargeCluster): boolean {
  const view = cluster.coordinator.view(true);
  return [...cluster.tree.all()].every((region) => {
    const zones = new Set(view.holders(region).map((store) => labelOf(store, 'zone')));
    return view.isComplete(region) && zones.size === 3 && !view.spansGroups(region);
  });
}

test('large cluster: scattered regions move into store groups with one operator each', () => {
  const cluster = new LargeCluster({ hosts: 12, storesPerHost: 8, zones: 3, regions: 1500, isScattered: true });
  assert.ok(cluster.neighborsMax > 50);
  cluster.run(10 * MINUTE_MS, () => isInPlace(cluster));
  assert.ok(isInPlace(cluster));
  assert.ok(cluster.neighborsMax < 32);
  assert.ok((cluster.started.get('move-to-store-group') ?? 0) <= 1500);
});

test('large cluster: without store groups, scattered regions stay where they are', () => {
  const config = { 'schedule.max-store-group-size': 0 };
  const cluster = new LargeCluster({ hosts: 12, storesPerHost: 8, regions: 500, isScattered: true, config });
  cluster.run(10_000);
  assert.equal(cluster.started.get('move-to-store-group'), undefined);
});

test('large cluster: data spreads over new hosts and new groups, and then nothing moves', () => {
  const cluster = new LargeCluster({ hosts: 3, storesPerHost: 8, zones: 3, regions: 1200 });
  cluster.addHosts(9, 8);
  cluster.run(10 * MINUTE_MS, () => cluster.isBalanced('regions', 0.1) && isInPlace(cluster));
  assert.ok(cluster.isBalanced('regions', 0.1) && isInPlace(cluster));
  cluster.run(MINUTE_MS);
  const started = new Map(cluster.started);
  cluster.run(MINUTE_MS);
  assert.deepEqual(cluster.started, started);
  assert.ok(cluster.neighborsMax < 32);
});

test('large cluster: scattering spreads the regions of one store group over all groups', () => {
  const cluster = new LargeCluster({ hosts: 12, storesPerHost: 8, zones: 3, regions: 960 });
  const view = cluster.coordinator.view(true);
  const regions = [...cluster.tree.all()].filter((region) => view.homeOf(region) === view.groups[0]);
  for (const region of regions) cluster.coordinator.scatterer.scatter(view, region, 'import');
  const counts = cluster.stores.map(({ id }) => cluster.coordinator.scatterer.given.peers.get(id) ?? 0);
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 2, `${counts}`);
});

test('large cluster: a hot region leaves a store group that is hot as a whole, with all its peers', () => {
  const config = { 'schedule.leader-schedule-limit': 0, 'schedule.region-schedule-limit': 0 };
  const cluster = new LargeCluster({ hosts: 12, storesPerHost: 8, zones: 3, regions: 288, config });
  const [group = []] = cluster.coordinator.view(true).groups;
  for (let report = 0; report < 3; report++) {
    cluster.run(10_000);
    for (const { id: storeId } of group) {
      const led = cluster.tree.byStore.regionsOf(storeId, 'leader');
      const reads = (regions: number) => ({ get: regions * 1e4 });
      const peerStats = led.map((regionId) => ({ regionId, readBytes: 1e6, queryStats: reads(1) }));
      const totals = { bytesRead: led.length * 1e6, queryStats: reads(led.length) };
      const stats = { storeId, interval: { endTimestamp: 10 }, peerStats, ...totals };
      cluster.heat.storeReported(pdpb.StoreStats.decode(pdpb.StoreStats.encode(stats)));
    }
  }
  cluster.run(20_000, () => cluster.started.size > 0 && cluster.coordinator.operators.size === 0);
  assert.deepEqual([...cluster.started.keys()], ['move-hot-read-leader']);
  assert.ok(isInPlace(cluster));
});

test('large cluster: a lost replica is rebuilt in its group, or in another if only that has its zone', () => {
  const cluster = new LargeCluster({ hosts: 12, storesPerHost: 8, zones: 3, regions: 500 });
  const isRepaired = (ids: readonly number[]): boolean =>
    ids.every((id) => cluster.tree.byStore.loadOf(id).regions === 0) && cluster.coordinator.operators.size === 0;
  cluster.setState([1], 'Down');
  cluster.run(MINUTE_MS, () => isRepaired([1]));
  assert.ok(isRepaired([1]) && isInPlace(cluster));
  assert.equal(cluster.started.get('move-to-store-group'), undefined);

  const zone = cluster.coordinator
    .view(true)
    .groupOf(1)
    .filter((store) => labelOf(store, 'zone') === 'z0');
  const lost = zone.map(({ id }) => id);
  cluster.setState(lost, 'Down');
  cluster.run(MINUTE_MS, () => isRepaired(lost));
  assert.ok(isRepaired(lost));
  const view = cluster.coordinator.view(true);
  for (const region of cluster.tree.all())
    assert.equal(new Set(view.holders(region).map((store) => labelOf(store, 'zone'))).size, 3);
});

test('large cluster: the patrol reaches the last region although stores keep changing their state', () => {
  const config = { 'schedule.patrol-region-interval': 500 };
  const cluster = new LargeCluster({ hosts: 6, storesPerHost: 1, regions: 1000, config });
  for (let second = 0; second < 10; second++) {
    cluster.setState([6], second % 2 === 0 ? 'Disconnected' : 'Up');
    cluster.run(1000);
  }
  assert.ok(cluster.coordinator.patrol.lastRoundMs > 0);
});

test('large cluster: a restarted store gets its leaders back, also among scattered regions', () => {
  for (const isScattered of [false, true]) {
    const config = { 'schedule.region-schedule-limit': 0 };
    const cluster = new LargeCluster({ hosts: 25, storesPerHost: 8, regions: 4000, isScattered, config });
    cluster.setState([1], 'Disconnected');
    cluster.setState([1], 'Up');
    assert.ok(cluster.run(MINUTE_MS, () => cluster.isBalanced('leaders', 0.02)) < 10_000);
  }
});

test('balance-leader: a restarted store gets its share of the busy leaders first, and then nothing moves', () => {
  const cluster = new LargeCluster({ hosts: 3, storesPerHost: 1, regions: 1500 });
  cluster.workOf = (id) => (id % 7 === 0 ? 200 : 0);
  cluster.setState([1], 'Disconnected');
  cluster.run(20_000);
  cluster.setState([1], 'Up');
  cluster.run(MINUTE_MS, () => cluster.shareOf(1) > 0.9);
  assert.ok(cluster.tree.byStore.loadOf(1).leaders < 200);
  cluster.run(30_000);
  assert.ok(cluster.isBalanced('leaders', 0.02) && Math.abs(cluster.shareOf(1) - 1) < 0.1);
  const started = new Map(cluster.started);
  cluster.run(MINUTE_MS);
  assert.deepEqual(cluster.started, started);
});

test('leader-schedule-limit: grows with the regions unless it is set', () => {
  for (const [config, expected] of [[{}, 6] as const, [{ 'schedule.leader-schedule-limit': 4 }, 4] as const]) {
    const cluster = new LargeCluster({ hosts: 3, storesPerHost: 1, regions: 12_000, config });
    cluster.setState([1], 'Disconnected');
    cluster.setState([1], 'Up');
    cluster.run(40);
    assert.equal(cluster.coordinator.operators.full('leader'), `leader-schedule-limit is ${expected}`);
  }
});
