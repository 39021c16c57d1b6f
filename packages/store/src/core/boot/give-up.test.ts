import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Store } from '../../store-api.ts';
import { settle, TestCluster } from '../../testing/test-cluster.ts';

/** More than the number of PD calls in a first startup, as the last round verifies. */
const REQUESTS_MAX = 30;

for (const [fate, lose] of [
  ['stops answering', async () => {}],
  ['is gone', (cluster: TestCluster) => cluster.pd.stop()],
] as const) {
  test(`boot: a startup can be cancelled immediately at any step when PD ${fate}`, async () => {
    let outcome: unknown;
    for (let answers = 0; outcome === undefined || outcome instanceof Error; answers++) {
      assert.ok(answers < REQUESTS_MAX, 'requests to PD are retried endlessly');
      outcome = await startWith(answers, lose);
    }
  });
}

/** Set by callbacks, which the compiler does not track. */
function isError(outcome: unknown): boolean {
  return outcome instanceof Error;
}

/**
 * Cancels a startup 4 s after PD has sent this many responses, and returns the outcome, or undefined if it continues.
 */
async function startWith(
  answers: number,
  lose: (cluster: TestCluster) => Promise<void>,
): Promise<Store | Error | undefined> {
  const cluster = new TestCluster();
  await cluster.startPd();
  cluster.pd.answersLeft = answers;
  const stop = new AbortController();
  let outcome: Store | Error | undefined;
  const starting = cluster.startStore({ 'raft-engine.target-file-size': 1 << 20 }, { signal: stop.signal });
  const ended = starting.then(
    (store) => {
      outcome = store;
    },
    (error: Error) => {
      outcome = error;
    },
  );
  // Let the startup proceed as far as PD's responses allow.
  for (let i = 0; i < 10 && outcome === undefined; i++) await settle();
  if (outcome === undefined) {
    await lose(cluster);
    await cluster.advance(4000);
  }
  // The last wait, for PD to learn the leader, times out on its own.
  if (outcome === undefined) {
    stop.abort(new Error('given up'));
    // No time passes, because the open components only have to be closed.
    for (let i = 0; i < 10 && outcome === undefined; i++) await settle();
    assert.ok(isError(outcome), `after ${answers} answers`);
    // Nothing is left running, so the directory can be locked again.
    await (await cluster.env.disk.lock('/store')).release();
  }
  await cluster.withTime(ended);
  await cluster.close();
  return outcome;
}
