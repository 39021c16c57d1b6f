import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from './memory/index.ts';
import { PeriodicTask } from './periodic-task.ts';

test('periodic task: follows its interval, which a start begins again, until the work stops it', () => {
  const clock = new ManualClock(0);
  const runs: number[] = [];
  const work = (): void => {
    if (runs.push(clock.monotonicMs() - beganMs) === 3) task.stop();
  };
  const beganMs = clock.monotonicMs();
  const task = new PeriodicTask(clock, () => 100 * (runs.length + 1), work).start();
  clock.advance(50);
  task.start();
  clock.advance(10_000);
  assert.deepEqual(runs, [150, 350, 650]);
});

test('periodic task: runs never overlap, and close waits for the one in progress', async () => {
  const clock = new ManualClock(0);
  const run = Promise.withResolvers<void>();
  let runs = 0;
  const task = new PeriodicTask(clock, 100, () => {
    runs++;
    return run.promise;
  }).start();
  clock.advance(100);
  task.start();
  clock.advance(1000);
  let isClosed = false;
  const closed = task.close().then(() => (isClosed = true));
  for (let i = 0; i < 10; i++) await undefined;
  assert.equal(isClosed, false);
  run.resolve();
  await closed;
  clock.advance(1000);
  assert.equal(runs, 1);
});
