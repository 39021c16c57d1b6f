/** The effect of the scheduler settings that `pd-ctl scheduler config` changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelCluster } from '../../testing/model-cluster.ts';
import type { SchedulerConfig } from './scheduler.ts';

function clusterWith(name: string, config: SchedulerConfig, regions: number, sizeMib = 96): ModelCluster {
  const stores = ['a', 'b', 'c', 'd'];
  const cluster = new ModelCluster({
    seed: 1,
    stores,
    regions,
    initial: [1, 2, 3],
    sizeMib: () => sizeMib,
    stepMs: 1000,
  });
  cluster.coordinator.schedulers.put(name, { config, pausedUntilWallMs: 0 });
  return cluster;
}

test('split-bucket: hot buckets are split off a region only if it is too large to move', () => {
  const regionsAfter = (sizeMib: number, reads: number, config: SchedulerConfig = {}): number => {
    const cluster = clusterWith('split-bucket-scheduler', config, 1, sizeMib);
    cluster.borders = ['b', 'c'];
    cluster.reads = () => reads;
    cluster.run(120_000);
    return cluster.regions.size;
  };
  assert.equal(regionsAfter(1000, 3000), 3);
  assert.equal(regionsAfter(512, 3000), 1);
  assert.equal(regionsAfter(1000, 10), 1);
  assert.equal(regionsAfter(1000, 3000, { degree: 15 }), 1);
  assert.equal(regionsAfter(1000, 3000, { 'split-limit': 0 }), 1);
});

test('shuffle-region: only peers with the configured roles move', () => {
  const followers = clusterWith('shuffle-region-scheduler', { roles: ['follower'] }, 4);
  followers.run(60_000);
  assert.ok(followers.orders > 0);
  assert.deepEqual(followers.counts('leaders'), [4, 0, 0, 0]);
  const learners = clusterWith('shuffle-region-scheduler', { roles: ['learner'] }, 4);
  learners.run(60_000);
  assert.equal(learners.orders, 0);
});

test('evict-leader: batch limits the transfers of one run', () => {
  for (const batch of [1, 4]) {
    const cluster = clusterWith('evict-leader-scheduler', { stores: [1], batch }, 30);
    cluster.run(1000);
    assert.equal(cluster.orders, batch);
  }
});
