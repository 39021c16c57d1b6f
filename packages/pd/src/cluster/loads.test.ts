import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Loads } from './loads.ts';
import { RegionTree } from './region-tree.ts';

/** Returns the store's estimated CPU time per work after reports of these costs. */
function costAfter(costs: readonly number[]): number {
  const loads = new Loads(new RegionTree());
  for (const cost of costs) loads.storeReported(1, { cpu: cost * 10_000, otherWork: 10_000 });
  const { cpu, work } = loads.of(1).measured;
  return cpu / work;
}

test('loads: the warm-up of a restarted store is soon forgotten, but noise is smoothed', () => {
  const steady = new Array<number>(20).fill(1);
  assert.ok(costAfter([...steady, 8, 3, 1, 1, 1]) < 1.1);
  assert.ok(costAfter([...steady, 0.8]) > 0.9);
  assert.ok(costAfter([...steady, 1.2]) < 1.1);
});
