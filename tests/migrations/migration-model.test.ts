/** Fixed seeds of the migration model. See `migration-model.ts` for longer runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MigrationModel } from './migration-model.ts';

/** The later seeds run only as long as a required event has not occurred. */
const SEEDS = [6025, 18, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const REQUIRED = [
  'kill',
  'pause',
  'rollback opened',
  'definition before its step',
  'new database',
  'edit applied',
  'edit refused',
  'bug corrected',
  'abandoned',
  'rebuild',
  'merge applied',
  'merge refused',
  'baseline',
];

test('migration model: every release leaves the schema and the data of the reference', async () => {
  const counts = new Map<string, number>();
  const missing = (): string[] => REQUIRED.filter((event) => !counts.has(event));
  for (const [i, seed] of SEEDS.entries()) {
    if (i >= 4 && missing().length === 0) break;
    await new MigrationModel(seed, counts).run().catch((cause: unknown) => {
      throw new Error(`replay with: npm run suite -- migrations ${seed} --trace`, { cause });
    });
  }
  assert.deepEqual(missing(), [], 'the seeds no longer cover these events');
});
