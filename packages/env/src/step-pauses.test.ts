import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from './memory/index.ts';
import { pauseBetweenSteps, withStepPauses } from './step-pauses.ts';

/** Returns the steps of 1 ms that each job runs in the last `counted` of 20 iterations with `otherMs` of other work. */
async function stepsPerIteration(jobs: number, otherMs: number, counted = 1): Promise<number[]> {
  const clock = new ManualClock(0);
  const deferred: (() => void)[] = [];
  const tasks = withStepPauses(clock, (task) => void deferred.push(task));
  const steps: number[] = Array(jobs).fill(0);
  const job = async (i: number) => {
    for (;;) {
      await pauseBetweenSteps(tasks);
      steps[i] = (steps[i] as number) + 1;
      clock.advance(1);
    }
  };
  for (const i of steps.keys()) void job(i);
  for (let i = 0; i < 20; i++) {
    if (i <= 20 - counted) steps.fill(0);
    clock.advance(otherMs);
    for (const task of deferred.splice(0)) task();
    await new Promise(setImmediate);
  }
  return steps;
}

test('step pauses: a job yields after every step while iterations are short', async () => {
  assert.deepEqual(await stepsPerIteration(1, 0.1), [1]);
});

test('step pauses: jobs share a quarter of the time of other work, up to a limit', async () => {
  assert.deepEqual(await stepsPerIteration(1, 40), [10]);
  assert.deepEqual(await stepsPerIteration(1, 5000), [20]);
  for (const steps of await stepsPerIteration(4, 5000)) assert.ok(steps === 5 || steps === 6, `${steps}`);
});

test('step pauses: many jobs do not lengthen the slice by waiting for each other', async () => {
  const total = (await stepsPerIteration(16, 0.1)).reduce((sum, steps) => sum + steps);
  assert.ok(total <= 16 * 1.25 + 1, `${total}`);
});

test('step pauses: an iteration is short however many jobs there are, and they take turns', async () => {
  for (const otherMs of [0.1, 5000]) {
    const total = (await stepsPerIteration(2000, otherMs)).reduce((sum, steps) => sum + steps);
    assert.ok(total >= 16 && total <= 40, `${total}`);
    const steps = await stepsPerIteration(100, otherMs, 20);
    assert.ok(Math.min(...steps) > 0 && Math.max(...steps) - Math.min(...steps) <= 1, `${steps}`);
  }
});
