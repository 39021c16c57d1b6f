import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWork, later, type Work } from './budget.ts';

test('budget: a loop that is postponed again and again yields each time, and does not grow the stack', () => {
  function* last(): Work<string> {
    yield;
    return 'done';
  }
  const count = (left: number): string | Work<string> => (left === 0 ? last() : later(count, left - 1));
  const work = count(100_000);
  assert.ok(isWork(work));
  let [step, yields] = [work.next(), 0];
  for (; step.done !== true; step = work.next()) yields++;
  assert.deepEqual([step.value, yields], ['done', 100_001]);
});
