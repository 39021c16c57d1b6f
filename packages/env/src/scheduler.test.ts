import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ManualClock } from './memory/manual-clock.ts';
import type { Tasks, WorkClass } from './ports.ts';
import { createTasks, withScheduler } from './scheduler.ts';

const WEIGHTS = { raft: 0.3, short: 0.3, long: 0.2, background: 0.1 };
const NAMES = Object.keys(WEIGHTS) as (keyof typeof WEIGHTS)[];

class Loop {
  nowMs = 0;
  /** The time that reading the clock takes. */
  readMs = 0;
  longestMs = 0;
  readonly deferred: (() => void)[] = [];
  readonly tasks = createTasks({ monotonicMs: () => (this.nowMs += this.readMs) }, (task) => this.deferred.push(task));

  /** Starts endless work. With `awaits`, it is a function that awaits this many other promises in each step. */
  busy(work: WorkClass, stepMs: number, awaits?: number) {
    const used = { ms: 0, steps: 0 };
    const spend = (): void => {
      this.nowMs += stepMs;
      used.ms += stepMs;
      used.steps++;
    };
    const step = (): void => {
      spend();
      work.enqueue(step);
    };
    const job = async (): Promise<void> => {
      for (; ; spend()) {
        await work.yield();
        for (let i = 0; i < (awaits ?? 0); i++) await undefined;
      }
    };
    if (awaits === undefined) work.enqueue(step);
    else void job();
    return used;
  }

  /** `otherMs` is the work in each iteration that the scheduler does not see. */
  async run(iterations: number, otherMs = 0): Promise<void> {
    await new Promise(setImmediate);
    for (let i = 0; i < iterations; i++) {
      this.nowMs += otherMs;
      const startMs = this.nowMs;
      for (const task of this.deferred.splice(0)) task();
      await new Promise(setImmediate);
      this.longestMs = Math.max(this.longestMs, this.nowMs - startMs);
    }
  }
}

test('scheduler: every class gets its weight and iterations stay short, whatever the steps, jobs and other work', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const prng = new Prng(seed);
    const loop = new Loop();
    loop.readMs = 1e-5;
    const classes = NAMES.filter(() => prng.int(0, 4) > 0).map((name) => {
      const [stepMs, awaits] = [prng.pick([0.05, 0.3, 1]), [undefined, 0, 3][prng.int(0, 3)]];
      const jobs = Array.from({ length: prng.pick([1, 3, 20]) }, () => loop.busy(loop.tasks[name], stepMs, awaits));
      return { name, jobs };
    });
    await loop.run(600, prng.pick([0.01, 0.5]));
    assert.ok(loop.longestMs < 20, `seed ${seed}: an iteration took ${loop.longestMs} ms`);
    for (const { name, jobs } of classes) {
      const share = jobs.reduce((sum, { ms }) => sum + ms, 0) / loop.nowMs;
      assert.ok(share > 0.75 * WEIGHTS[name], `seed ${seed}: ${name} got ${share}`);
      assert.ok(Math.min(...jobs.map(({ steps }) => steps)) > 1, `seed ${seed}: a job of ${name} starved`);
    }
  }
});

test('scheduler: a slice of long requests is an eighth of a millisecond, and grows with other work up to a limit', async () => {
  for (const [otherMs, stepMs, steps] of [
    [0, 0, 8],
    [0, 0.1, 2],
    [0, 5, 1],
    [20, 0.5, 10],
    [5000, 0.5, 20],
  ] as const) {
    const loop = new Loop();
    const used = loop.busy(loop.tasks.long, stepMs);
    await loop.run(1, otherMs);
    assert.equal(used.steps, steps);
  }
});

test('scheduler: new work runs at once until its slice ends, never overtakes queued work, and leaves the loop idle', async () => {
  const loop = new Loop();
  const ran: number[] = [];
  for (let i = 0; i < 3000; i++) {
    const step = (): void => void ([loop.nowMs] = [loop.nowMs + 0.25, ran.push(i)]);
    if (loop.tasks.short.mayRun()) step();
    else loop.tasks.short.enqueue(step);
    if (i === 99) assert.equal(ran.length, 8);
    if (i % 100 === 99) await loop.run(1);
  }
  await loop.run(400);
  assert.deepEqual(ran, [...Array(3000).keys()]);
  assert.equal(loop.deferred.length, 0);
});

test('scheduler: subclasses share by weight, a priority overrides weights, and none starves', async () => {
  const loop = new Loop();
  const busy = (weight: number, priority = 0) => loop.busy(loop.tasks.long.subclass(weight, priority), 0.05);
  const [small, large, tiny, low] = [busy(1), busy(3), busy(1e-9), busy(1000, -1)];
  await loop.run(2000);
  assert.ok(Math.abs(large.ms / small.ms - 3) < 0.05, `${large.ms / small.ms}`);
  assert.ok(low.ms > loop.nowMs / 32 && low.ms <= loop.nowMs / 16, `${low.ms / loop.nowMs}`);
  assert.ok(tiny.steps > 10, `${tiny.steps}`);
});

test('scheduler: a suspended class waits without keeping the loop busy', async () => {
  const loop = new Loop();
  const work = loop.tasks.background.subclass(1);
  const used = loop.busy(work.subclass(1), 1);
  work.setSuspended(true);
  await loop.run(3);
  assert.deepEqual([used.steps, loop.deferred.length], [0, 0]);
  work.setSuspended(false);
  await loop.run(3);
  assert.equal(used.steps, 3);
});

test("scheduler: an application's environment that has only defer gets one", async () => {
  const env = withScheduler({ clock: new ManualClock(), tasks: { defer: queueMicrotask } as Tasks });
  assert.deepEqual(await env.tasks.background.map([1, 2], String), ['1', '2']);
  assert.equal(withScheduler(env), env);
});

test('scheduler: functions that one event wakes do not all pass before the first has used its time', async () => {
  const loop = new Loop();
  for (let i = 0; i < 100; i++) void loop.tasks.short.yield().then(() => (loop.nowMs += 3));
  await loop.run(1);
  assert.equal(loop.nowMs, 6);
});

test('scheduler: requests keep a share while unscheduled work takes half a second in every iteration', async () => {
  const loop = new Loop();
  const used = NAMES.map((name) => loop.busy(loop.tasks[name], 1));
  await loop.run(100, 500);
  assert.ok((used[1]?.ms ?? 0) > loop.nowMs / 10, JSON.stringify(used));
});
