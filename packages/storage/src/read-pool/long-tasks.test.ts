import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BlockMiss } from '@tessera/engine';
import { countedTasks, ManualClock } from '@tessera/env/memory';
import { LongTasks } from './long-tasks.ts';

/** Runs tasks whose steps all end in a miss, and returns the most loads that one of them had pinned at a time. */
async function mostPinned(tasks: number, progressOf: (step: number) => number): Promise<number> {
  const options = { clock: { monotonicMs: () => 0 }, tasks: countedTasks(setImmediate) };
  const runner = new LongTasks(options as never);
  let most = 0;
  const run = (done: () => void): void => {
    let pinned = 0;
    let step = 0;
    const data = { unpin: () => (pinned = 0) };
    const load = async () => {
      await new Promise(setImmediate);
      most = Math.max(most, ++pinned);
    };
    const region = { data, engine: { load }, retain() {}, release() {} };
    const task = {
      get progress() {
        return progressOf(step);
      },
      step() {
        if (++step <= 50) throw new BlockMiss(data as never, ['a block']);
        return true;
      },
      answer: done,
    };
    runner.start(task, { region, startTs: 0n, reply: { receivedMs: 0 } } as never);
  };
  await Promise.all(Array.from({ length: tasks }, () => new Promise<void>(run)));
  return most;
}

test('long tasks: a scan that misses in every step does not keep all of its blocks pinned', async () => {
  assert.equal(await mostPinned(1, (step) => step), 1);
  assert.equal(await mostPinned(3, (step) => step), 4);
});

test('long tasks: blocks stay pinned until the task has made progress', async () => {
  assert.equal(await mostPinned(1, (step) => Math.floor(step / 10)), 10);
});

test('long tasks: streams whose clients do not read leave their permits to other tasks, and end at their deadline', () => {
  const clock = new ManualClock(0);
  const deferred: (() => void)[] = [];
  const runner = new LongTasks({ clock, tasks: countedTasks((task) => deferred.push(task)) } as never);
  const drain = (): void => {
    while (deferred.length > 0) deferred.shift()?.();
  };
  const outcomes: string[] = [];
  let snapshots = 0;
  const region = { data: { unpin() {} }, retain: () => snapshots++, release: () => snapshots-- };
  const start = (stallsAtStep: number): void => {
    let steps = 0;
    const task = {
      limits: { durationMs: 60_000, lateText: 'late' },
      step() {
        clock.advance(6);
        return ++steps === 5;
      },
      get waitsFor() {
        return steps === stallsAtStep ? new Promise<void>(() => {}) : undefined;
      },
      answer: () => outcomes.push('answered'),
    };
    const reply = { receivedMs: clock.monotonicMs(), done: () => outcomes.push('late') };
    runner.start(task, { region, startTs: 0n, reply } as never);
    drain();
  };
  const stalled = runner.pool.config.heavyMax;
  for (let i = 0; i < stalled; i++) start(3);
  start(0);
  assert.deepEqual([outcomes.splice(0), snapshots], [['answered'], stalled]);
  clock.advance(60_000);
  drain();
  assert.deepEqual([outcomes, snapshots, runner.pool.running], [Array(stalled).fill('late'), 0, 0]);
});
