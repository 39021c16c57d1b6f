import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lateMovesOnModel, lateMovesOnProduct, useMomentaryScore } from './settling.ts';

const SEEDS = [1, 2, 3, 4];

test('settling: moves stop under a steady load on model stores', () => {
  for (const seed of SEEDS) assert.deepEqual(lateMovesOnModel(seed), [], `seed ${seed}`);
});

test('settling: moves stop under a steady load on real stores with small disks', async () => {
  assert.deepEqual(await lateMovesOnProduct(1), []);
});

test('settling: the check detects a score that uses the momentary free space', (t) => {
  t.after(useMomentaryScore());
  assert.ok(SEEDS.some((seed) => lateMovesOnModel(seed).length > 0));
});
