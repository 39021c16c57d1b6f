/** Runs previously untested seeds: one for each store-only scenario, and for half of the whole-product scenarios. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { shareOfTree } from '../tests/support/tree-seed.ts';
import { replayLine, runOnce } from './run.ts';
import { SCENARIOS, type ScenarioName } from './scenarios.ts';

const SECONDS = 4;
/** Scenarios without faults, which are unlikely to find anything. */
const CALM: ReadonlySet<string> = new Set(['calm', 'cluster-calm']);
const NAMES = (Object.keys(SCENARIOS) as ScenarioName[]).filter((name) => !CALM.has(name));

/** Registers tests for the whole-product scenarios or for the store-only ones. `seed` selects the runs. */
export function testFreshSeeds(product: boolean, seed: number): void {
  const prng = new Prng(seed);
  const scenarios = NAMES.filter((name) => SCENARIOS[name].product === product);
  for (const scenario of shareOfTree(scenarios, product ? 2 : 1)) {
    test(`simulator: a fresh seed of ${scenario} passes`, async (context) => {
      const options = { scenario, seed: prng.int(1, 2 ** 31), seconds: SECONDS };
      const { failure } = await runOnce(options);
      if (failure !== undefined) context.diagnostic(replayLine(options));
      assert.ifError(failure);
    });
  }
}
