import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MUTANTS } from '../mutants/mutants.ts';
import { seedsUntilCaught } from '../mutants/mutation.ts';
import { replayLine, runOnce } from '../runner/run.ts';

test('simulator: two runs of one seed are identical', async () => {
  const options = { scenario: 'mix', seed: 7, seconds: 10 } as const;
  const [first, second] = [await runOnce(options), await runOnce(options)];
  assert.ifError(first.failure);
  assert.deepEqual(first.trace, second.trace, replayLine(options));
  assert.equal(first.summary, second.summary);
});

test('simulator: detects a lease that is too long, and writes that are acknowledged too early', async () => {
  for (const name of ['lease-5s', 'ack-before-commit']) {
    const mutant = MUTANTS.find((one) => one.name === name) ?? assert.fail(name);
    assert.ok(await seedsUntilCaught(mutant, 20, 20), name);
  }
});

test('simulator: reaches forced truncations of the Raft log', async () => {
  const { failure, summary } = await runOnce({ scenario: 'log-limit', seed: 3, seconds: 5 });
  assert.ifError(failure);
  assert.match(summary, /"forcedTruncations":[1-9]/);
});
