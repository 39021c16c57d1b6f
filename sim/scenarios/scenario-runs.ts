/** Runs one fixed seed of each scenario. The nightly workflow runs fresh seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayLine, runOnce } from '../runner/run.ts';
import { SCENARIOS, type ScenarioName } from './scenarios.ts';

const SECONDS = 4;
/** Scenarios without faults, which are unlikely to find anything. */
const CALM: ReadonlySet<string> = new Set(['calm', 'cluster-calm']);
const NAMES = (Object.keys(SCENARIOS) as ScenarioName[]).filter((name) => !CALM.has(name));

/** Registers tests for the whole-product scenarios or for the store-only ones. */
export function testEachScenario(product: boolean): void {
  const scenarios = NAMES.filter((name) => SCENARIOS[name].product === product);
  for (const scenario of scenarios) {
    test(`simulator: scenario ${scenario} passes`, async (context) => {
      const options = { scenario, seed: 1, seconds: SECONDS };
      const { failure } = await runOnce(options);
      if (failure !== undefined) context.diagnostic(replayLine(options));
      assert.ifError(failure);
    });
  }
}
