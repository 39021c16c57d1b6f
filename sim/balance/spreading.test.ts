import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spreadInSimulator } from './simulated-site.ts';

// `npm run sim -- --spreading 1 --seeds 50` runs more seeds.
for (const seed of [8, 23]) {
  test(`spreading: the load of seed ${seed} is balanced within two minutes, and then stays in place`, async () => {
    const { summary, failures } = await spreadInSimulator(seed);
    assert.deepEqual(failures, [], summary);
  });
}
