/**
 * Random LSM engine histories with crashes, using fixed seeds. `npm run metamorphic` runs other seeds and shrinks
 * failures.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { History, STEPS } from './kv-engine-history.ts';
import { runBesideLmdb, shortened } from './kv-engine-metamorphic.ts';

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

for (const seed of SEEDS) {
  it(`LsmEngine: random history with crashes and full disks, seed ${seed}`, () => new History(seed).run());
}

for (let seed = 101; seed <= 104; seed++) {
  it(`LsmEngine and LMDB: the same history with crashes, ingestions, blobs and encryption, seed ${seed}`, () =>
    runBesideLmdb(seed));
}

it('metamorphic: a failing history shrinks to the steps that matter', async () => {
  const fails = async (steps: readonly number[]): Promise<boolean> => steps.includes(17) && steps.includes(99);
  const all = Array.from({ length: STEPS }, (_, i) => i);
  assert.deepEqual(await shortened(all, fails), [17, 99]);
});
