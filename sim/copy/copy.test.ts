/** `tessera copy` between two simulated clusters under faults. More seeds: `npm run sim -- --copy FIRST --seeds N`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCopySeed } from './copy-run.ts';

for (const seed of [0, 1, 3, 4, 7]) {
  test(`copy: seed ${seed}`, async () => {
    const { summary, failure } = await runCopySeed(seed, 10);
    assert.ifError(failure);
    assert.match(summary, /, [1-9]\d+ transfers, [1-9]\d+ checks of the target/);
  });
}

test('copy: a comparison just after an accepted loss reports the recovery, and not a difference', async () => {
  assert.ifError((await runCopySeed(294390007, 20)).failure);
});

test('copy: a store reports an accepted loss to a follower of raw keys, and does not hang', async () => {
  assert.ifError((await runCopySeed(278400005, 20)).failure);
});
