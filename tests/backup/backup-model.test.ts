/** Fixed seeds of the backup model. See `backup-model.ts` for longer runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackupModel } from './backup-model.ts';

/** The first three seeds cover all API versions. The others run only as long as a required event has not occurred. */
const SEEDS = [0, 2, 5, 1, 3, 4, 6, 7, 9, 10];
const REQUIRED = [
  'restored full backup',
  'restored increments',
  'restored log',
  'gc',
  'crash',
  'expired keys',
  'restored whole cluster',
  'restored whole cluster and log',
  'late import',
  'missing history',
  'forked log',
  'timelines overlap',
  'rejected: another timeline',
  'replaced log',
  'drop beside a backup',
  'several stores',
  'PD 6.5',
  'PD 7.5',
  'PD 8.5',
  'PD current',
];

test('backup model: a restore equals the source, or it fails with the reason', async () => {
  const counts = new Map<string, number>();
  const missing = (): string[] => REQUIRED.filter((event) => !counts.has(event));
  for (const [i, seed] of SEEDS.entries()) {
    if (i >= 3 && missing().length === 0) break;
    await new BackupModel(seed, counts).run().catch((cause: unknown) => {
      throw new Error(`replay with: npm run suite -- backups ${seed} --trace`, { cause });
    });
  }
  assert.deepEqual(missing(), [], 'the seeds no longer cover these events');
});

test('backup model: a scan after a split does not log imported keys before their arrival', () =>
  new BackupModel(510907870, new Map()).run());
