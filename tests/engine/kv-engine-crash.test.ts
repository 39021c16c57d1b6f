/**
 * Random LSM engine histories with crashes, using fixed seeds. `npm run metamorphic` runs other seeds and shrinks
 * failures.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { History, STEPS } from './kv-engine-history.ts';
import { runBesideLmdb, shortened } from './kv-engine-metamorphic.ts';

const SEEDS = Array.from({ length: 12 }, (_, i) => i + 1);

it('LsmEngine: random histories with crashes and full disks, also during concurrent compactions', async (t) => {
  const histories = SEEDS.map((seed) => new History(seed));
  for (const [i, history] of histories.entries()) await t.test(`seed ${SEEDS[i]}`, () => history.run());
  assert.ok(histories.filter(({ concurrent }) => concurrent.operations > 0).length > SEEDS.length / 4);
  assert.ok(histories.some(({ concurrent }) => concurrent.crashes > 0));
});

for (let seed = 101; seed <= 104; seed++) {
  it(`LsmEngine and LMDB: the same history with crashes, ingestions, blobs and encryption, seed ${seed}`, () =>
    runBesideLmdb(seed));
}

it('metamorphic: a failing history shrinks to the steps that matter', async () => {
  const fails = async (steps: readonly number[]): Promise<boolean> => steps.includes(17) && steps.includes(99);
  const all = Array.from({ length: STEPS }, (_, i) => i);
  assert.deepEqual(await shortened(all, fails), [17, 99]);
});
