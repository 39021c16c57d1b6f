/** Fixed seeds of the backup model, one for each combination of API version and kind of keys. See `backup-model.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackupModel } from './backup-model.ts';

const SEEDS = [0, 1, 2, 5];

test('backup model: a restore equals the source, or it fails with the reason', async () => {
  const counts = new Map<string, number>();
  for (const seed of SEEDS) {
    await new BackupModel(seed, counts).run().catch((cause: unknown) => {
      throw new Error(`replay with: node tests/contract/backup-model.ts ${seed} --trace`, { cause });
    });
  }
  const required = ['restored full backup', 'restored increments', 'restored log', 'gc', 'crash', 'expired keys'];
  assert.deepEqual(
    required.filter((event) => !counts.has(event)),
    [],
    'the seeds no longer cover these events',
  );
});
