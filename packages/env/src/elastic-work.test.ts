import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ElasticPauses } from './elastic-work.ts';
import { ManualClock } from './memory/manual-clock.ts';
import type { ElasticWork } from './ports.ts';
import { createTasks } from './scheduler.ts';

const RUN_MS = 10_000;

/** A loop that waits for a core during the fraction `waiting` of the time, once in each period. */
function openLoop(waiting: number, periodMs = 0.25) {
  const clock = new ManualClock(0);
  const deferred: (() => void)[] = [];
  const pauses = new ElasticPauses(clock, () => waiting * periodMs * Math.floor(clock.monotonicMs() / periodMs));
  const tasks = createTasks(clock, (task) => void deferred.push(task), { pauses });
  /** Keeps three steps queued, and checks their order. */
  const busy = (work: ElasticWork, stepMs: number) => {
    const used = { share: 0, steps: 0 };
    const add = (number: number): void =>
      work.enqueue(() => {
        assert.equal(number, used.steps++);
        clock.advance(stepMs);
        used.share += stepMs / RUN_MS;
        add(number + 3);
      });
    for (const number of [0, 1, 2]) add(number);
    return used;
  };
  const run = (readsUntilMs = RUN_MS): void => {
    for (let nowMs = 0; nowMs < RUN_MS; nowMs = clock.monotonicMs()) {
      if (nowMs < readsUntilMs) tasks.notePointRead(nowMs);
      if (deferred.length === 0) clock.advance(0.25);
      deferred.shift()?.();
    }
  };
  return { clock, tasks, busy, run };
}

test('elastic work: its share falls with the wait for a core, to a fifth, and is divided by weight', () => {
  const prng = new Prng(1);
  for (const waiting of [0, 0.1, 0.2, 0.5, 0.8, 1]) {
    const { tasks, busy, run } = openLoop(waiting);
    const weight = prng.int(1, 5);
    const one = busy(tasks.long.subclass(1).elastic, prng.pick([0.25, 1, 5]));
    const other = busy(tasks.long.subclass(weight).elastic, prng.pick([0.25, 1, 5]));
    run();
    const facts = JSON.stringify({ waiting, weight, one, other });
    assert.ok(Math.abs(one.share + other.share - Math.min(1, 0.2 / waiting)) < 0.02, facts);
    assert.ok(Math.abs(other.share / one.share / weight - 1) < 0.2, facts);
  }
});

test('elastic work: the other steps of its class run during a pause, and do not starve it', () => {
  const { tasks, busy, run } = openLoop(1);
  const [elastic, ordinary] = [busy(tasks.long.elastic, 1), busy(tasks.long, 5)];
  run();
  assert.ok(elastic.share > 0.05 && ordinary.share > 0.75, JSON.stringify({ elastic, ordinary }));
});

test('elastic work: it pauses only while there are point reads', () => {
  const { tasks, busy, run } = openLoop(1);
  const used = busy(tasks.long.elastic, 1);
  run(RUN_MS / 2);
  assert.ok(Math.abs(used.share - 0.6) < 0.03, `${used.share}`);
  assert.ok(Math.abs(tasks.elasticPausedMs() / RUN_MS - 0.4) < 0.03);
});

test('elastic work: an occasional step never waits', () => {
  const { clock, tasks, run } = openLoop(1);
  const results: boolean[] = [];
  for (const atMs of [100, 200, 900, 920]) clock.setTimer(atMs, () => results.push(tasks.long.elastic.mayRun()));
  run();
  assert.deepEqual(results, [true, true, true, false]);
});

test('elastic work: an occasional preemption causes no pause', () => {
  const { tasks, busy, run } = openLoop(0.1, 60);
  busy(tasks.long.elastic, 1);
  run();
  assert.equal(tasks.elasticPausedMs(), 0);
});
