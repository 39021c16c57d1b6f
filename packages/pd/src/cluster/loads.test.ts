import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { ownRegion } from '../testing/own-region.ts';
import { Loads } from './loads.ts';
import { regionFromMeta } from './region-info.ts';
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

test('loads: the parts of a busy region are not taken for idle until their store could report them', () => {
  const tree = new RegionTree();
  const loads = new Loads(tree);
  const put = (id: number, start: string, end: string, version: number) => {
    const range = { startKey: utf8(start), endKey: utf8(end) };
    const region = regionFromMeta(ownRegion({ id, ...range, regionEpoch: { version }, peers: [{ id, storeId: 1 }] }));
    tree.put(region);
    return region;
  };
  const report = (version: number) =>
    loads.storeReported(1, { cpu: 1, peers: [{ regionId: 2, version, isLeader: false, work: 10_000 }] });
  const [cold, busy] = [put(1, '', 'b', 1), put(2, 'b', '', 1)];
  report(1);
  const [right, left] = [put(2, 'c', '', 2), put(3, 'b', 'c', 2)];
  loads.regionChanged(busy, right);
  const unknown = () => [cold, left, right].map((region) => loads.isUnknown(1, region));
  assert.deepEqual(unknown(), [false, true, true]);
  report(2);
  assert.deepEqual(unknown(), [false, true, false]);
  report(2);
  assert.deepEqual(unknown(), [false, false, false]);
});
