import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { countedTasks } from '@tessera/env/memory';
import * as fc from 'fast-check';
import { Latches, type LatchJob } from './latches.ts';

function openLatches(limit: number, deferred: (() => void)[] = []): Latches {
  return new Latches(limit, countedTasks((task) => deferred.push(task)).short);
}

test('latches: jobs that share a key never overlap, run in order of arrival, and all run', async () => {
  const keys = fc.array(fc.constantFrom<string>('a', 'b', 'c', 'd'), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(fc.array(keys, { maxLength: 12 }), fc.array(fc.nat(), { maxLength: 40 }), (jobs, choices) => {
      const latches = openLatches(100);
      const running = new Map<LatchJob, readonly string[]>();
      const order: number[] = [];
      jobs.forEach((wanted, index) => {
        const job: LatchJob = {
          latched: undefined,
          run() {
            for (const held of running.values()) assert.ok(!held.some((key) => wanted.includes(key)));
            running.set(job, wanted);
            order.push(index);
          },
        };
        assert.ok(latches.acquire(wanted.map(utf8), job));
      });
      for (let i = 0; running.size > 0; i++) {
        const [job] = [...running.keys()].slice((choices[i] ?? 0) % running.size);
        running.delete(job as LatchJob);
        latches.release(job as LatchJob);
      }
      assert.equal(latches.size, 0);
      assert.equal(order.length, jobs.length);
      for (const key of ['a', 'b', 'c', 'd']) {
        const mine = order.filter((index) => jobs[index]?.includes(key));
        assert.deepEqual(
          mine,
          mine.toSorted((a, b) => a - b),
        );
      }
    }),
  );
});

test('latches: a hot key whose jobs complete synchronously yields, and does not overflow the stack', () => {
  const deferred: (() => void)[] = [];
  const latches = openLatches(100_000, deferred);
  let ran = 0;
  const holder: LatchJob = { latched: undefined, run: () => {} };
  latches.acquire([utf8('k')], holder);
  for (let i = 0; i < 50_000; i++) {
    const job: LatchJob = {
      latched: undefined,
      run() {
        assert.equal(ran++, i);
        latches.release(job);
      },
    };
    latches.acquire([utf8('k')], job);
  }
  latches.release(holder);
  for (let before = 0; deferred.length > 0; deferred.shift()?.()) {
    assert.ok(ran - before < 3000);
    before = ran;
  }
  assert.equal(ran, 50_000);
});

test('latches: keys with the same hash are serialized, and one job may latch both', () => {
  const [one, other] = [utf8('costarring'), utf8('liquid')];
  const latches = openLatches(10);
  const ran: number[] = [];
  const jobs = [[one], [one, other], [other]].map((keys, index) => {
    const job: LatchJob = { latched: undefined, run: () => ran.push(index) };
    latches.acquire(keys, job);
    return job;
  });
  for (const [index, job] of jobs.entries()) {
    assert.deepEqual(ran, [0, 1, 2].slice(0, index + 1));
    latches.release(job);
  }
  assert.equal(latches.size, 0);
});
