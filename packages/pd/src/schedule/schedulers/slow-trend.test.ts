import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelCluster } from '../../testing/model-cluster.ts';

const MINUTE = 60_000;

function cluster(): ModelCluster {
  const model = new ModelCluster({ seed: 5, stores: ['a', 'b', 'c'], regions: 12, initial: [1, 2, 3] });
  model.schedule('balance-leader-scheduler');
  model.run(MINUTE);
  assert.deepEqual(model.counts('leaders'), [4, 4, 4]);
  return model;
}

test('evict-slow-trend: evicts a store that slows down while throughput drops, until it is as fast as the others', () => {
  const model = cluster();
  const { schedulers } = model.coordinator;
  schedulers.put('evict-slow-trend-scheduler', { config: { 'recovery-duration': 120 }, pausedUntilWallMs: 0 });
  const trend = (id: number, causeValue: number, causeRate: number, resultRate: number): void => {
    model.store(id).slowTrend = { causeValue, causeRate, resultValue: 100, resultRate };
  };
  for (const id of [1, 2, 3]) trend(id, 100, 0, 0);
  model.run(MINUTE);
  assert.deepEqual(model.counts('leaders'), [4, 4, 4]);
  assert.equal(schedulers.diagnosis('evict-slow-trend-scheduler')?.summary, 'no store became slower');
  trend(1, 300, 2, -0.3);
  trend(2, 100, 0, -0.2);
  model.run(MINUTE);
  assert.deepEqual(model.counts('leaders'), [0, 6, 6]);
  // The trend has flattened, but the store is still slow.
  trend(1, 300, 0, 0);
  model.run(3 * MINUTE);
  assert.deepEqual(model.counts('leaders'), [0, 6, 6]);
  trend(1, 105, 0, 0);
  model.run(2 * MINUTE);
  assert.deepEqual(model.counts('leaders'), [4, 4, 4]);
});

test('label scheduler: leaders stay off stores with a reject-leader label', () => {
  const model = cluster();
  model.store(2).isRejected = true;
  model.run(MINUTE);
  assert.deepEqual(model.counts('leaders'), [4, 4, 4], 'nobody moves them without the scheduler');
  model.schedule('balance-leader-scheduler', 'label-scheduler');
  model.run(2 * MINUTE);
  assert.deepEqual(model.counts('leaders'), [6, 0, 6]);
  model.store(2).isRejected = false;
  model.run(2 * MINUTE);
  assert.deepEqual(model.counts('leaders'), [4, 4, 4]);
});
