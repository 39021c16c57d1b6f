/** Runs previously untested seeds, at least 50 over all test files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { replayLine, runOnce } from './run.ts';
import { SCENARIOS, type ScenarioName } from './scenarios.ts';

const SECONDS = 4;
/** Scenarios without faults, which are unlikely to find anything. */
const CALM: ReadonlySet<string> = new Set(['calm', 'cluster-calm']);
const NAMES = (Object.keys(SCENARIOS) as ScenarioName[]).filter((name) => !CALM.has(name));
const RUNS = Math.ceil(50 / NAMES.length);

/** Registers tests for the whole-product scenarios or for the store-only ones. `seed` selects the runs. */
export function testFreshSeeds(product: boolean, seed: number): void {
  const prng = new Prng(seed);
  for (const scenario of NAMES.filter((name) => SCENARIOS[name].product === product)) {
    test(`simulator: ${RUNS} fresh seeds of ${scenario} pass`, async (context) => {
      for (let run = 0; run < RUNS; run++) {
        const options = { scenario, seed: prng.int(1, 2 ** 31), seconds: SECONDS };
        const { failure } = await runOnce(options);
        if (failure !== undefined) context.diagnostic(replayLine(options));
        assert.ifError(failure);
      }
    });
  }
}
