/** On small disks free space dominates the region score. Under a steady load the moves must still stop. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelCluster } from '../../testing/model-cluster.ts';

const MIB = 2 ** 20;

function smallDisks(regionMib: number): ModelCluster {
  const stores = ['a', 'b', 'c', 'd'];
  const cluster = new ModelCluster({
    seed: 1,
    stores,
    regions: 24,
    initial: [1, 2, 3],
    sizeMib: () => regionMib,
    stepMs: 500,
  });
  for (const store of cluster.stores.values()) store.capacityBytes = 20 * 1024 * MIB;
  cluster.schedule('balance-region-scheduler');
  return cluster;
}

function regionCounts(cluster: ModelCluster): number[] {
  return [...cluster.stores.keys()].map((id) => cluster.tree.byStore.loadOf(id).regions);
}

for (const regionMib of [1, 96]) {
  test(`balance-region: regions of ${regionMib} MiB spread, and stay while free space fluctuates`, () => {
    const cluster = smallDisks(regionMib);
    const fluctuate = (): void => {
      for (const store of cluster.stores.values()) store.overheadBytes = cluster.prng.int(0, 150) * MIB;
    };
    cluster.run(90_000, fluctuate);
    const { orders } = cluster;
    cluster.run(60_000, fluctuate);
    assert.equal(cluster.orders, orders);
    assert.ok(Math.min(...regionCounts(cluster)) >= 16, String(regionCounts(cluster)));
  });
}

test('balance-region: a store that has much less free space gives up regions', () => {
  const cluster = smallDisks(96);
  cluster.store(1).overheadBytes = 2000 * MIB;
  cluster.run(90_000);
  const { orders } = cluster;
  cluster.run(30_000);
  assert.equal(cluster.orders, orders);
  assert.ok((regionCounts(cluster)[0] ?? 0) <= 10, String(regionCounts(cluster)));
});
