import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@tessera/base';
import { seedsUntilCaught } from '../mutants/mutation.ts';
import { runOnce } from '../runner/run.ts';
import { TABLE_MUTANTS } from '../tables/table-mutants.ts';

test('simulator: a history has a dependency cycle without the serializable option, and none with it', async () => {
  const mutant = must(
    TABLE_MUTANTS.find(({ name }) => name === 'not-serializable'),
    'the mutant exists',
  );
  const caught = must(await seedsUntilCaught(mutant, 10, 4), 'the mutant is detected');
  assert.match(String(caught.failure), /dependency cycle/);
  assert.ifError((await runOnce({ scenario: 'serializable', seed: caught.seeds, seconds: 4 })).failure);
});
