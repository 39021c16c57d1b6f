import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { createTasks } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { LargeCluster } from '../testing/large-cluster.ts';
import { Survey, scanRegions, Top } from './region-scan.ts';

async function advance(clock: ManualClock, ms: number): Promise<void> {
  for (let i = 0; i < ms; i++) {
    clock.advance(1);
    await new Promise(setImmediate);
  }
}

test('region scan: pauses when it is slow, and sees each remaining region once while others are removed', async () => {
  const { tree } = new LargeCluster({ hosts: 3, storesPerHost: 1, regions: 1000 });
  const ids = [...tree.scan('')].map(({ meta }) => meta.id);
  const clock = new ManualClock();
  const seen: number[] = [];
  const tasks = createTasks(clock, (task) => clock.setTimer(1, task));
  const scan = scanRegions(tree, tasks, ({ meta }) => {
    seen.push(meta.id);
    clock.advance(0.01);
  });
  await new Promise(setImmediate);
  assert.ok(seen.length > 0 && seen.length <= 128, `${seen.length} regions before the first pause`);
  for (const id of [...ids.slice(0, 10), ...ids.splice(500, 10)]) tree.remove(id);
  await Promise.all([scan, advance(clock, 50)]);
  assert.deepEqual(seen, ids);
});

test('survey: a slow scan delays no request, and is followed by a rest', async () => {
  const clock = new ManualClock();
  let scans = 0;
  const survey = new Survey(clock, () => new Promise<number>((done) => clock.setTimer(300, () => done(++scans))));
  const latest = async (ms: number): Promise<unknown> => (await Promise.all([survey.latest(), advance(clock, ms)]))[0];
  assert.equal(await latest(400), undefined);
  assert.equal(await latest(2700), 1);
  assert.equal(scans, 1);
  assert.equal(await latest(400), 1);
  assert.equal(await latest(1), 2);
});

test('top: equals the start of the sorted list', () => {
  const prng = new Prng(1);
  const all = Array.from({ length: 500 }, (_, i) => ({ i, rank: prng.int(0, 50) }));
  for (const limit of [0, 1, 30, 1000]) {
    const top = new Top<(typeof all)[number]>(limit, (a, b) => a.rank - b.rank);
    for (const item of all) top.add(item);
    assert.deepEqual(top.items, all.toSorted((a, b) => a.rank - b.rank).slice(0, limit));
  }
});
