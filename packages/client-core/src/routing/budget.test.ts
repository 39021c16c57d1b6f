import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { DeadlineExceededError, RegionUnavailableError, ServerBusyError } from '../common/errors.ts';
import { RetryBudget } from './budget.ts';

let laterMs = 0;
/** Each failure comes after the previous pause. */
const later = { random: new Prng(1), clock: { monotonicMs: () => (laterMs += 60_000) } };

test('messages: a count of one is followed by the singular', () => {
  const budget = new RetryBudget(20);
  const failAgain = (): string => {
    budget.pauseMs(undefined, 'NotLeader', undefined, later);
    return budget.failure('RawGet')?.message ?? '';
  };
  assert.match(failAgain(), /\(1 retry\)$/);
  assert.match(failAgain(), /\(2 retries\)$/);
});

test('budget: the backoff doubles from its base to its cap, separately for each class', () => {
  const budget = new RetryBudget(60_000);
  const pause = (): number => budget.pauseMs('regionMiss', 'x', undefined, later);
  assert.deepEqual([pause(), pause(), pause()], [2, 4, 8]);
  for (let i = 0; i < 10; i++) pause();
  assert.equal(pause(), 500);
  assert.equal(budget.pauseMs('staleCommand', 'x', undefined, later), 2);
  const busy = budget.pauseMs('serverBusy', 'x', undefined, later);
  assert.ok(busy >= 1000 && busy <= 2000, 'half of it is jitter');
});

test('budget: a longer backoff requested by the store wins, and the first leader change has none', () => {
  const budget = new RetryBudget(60_000);
  assert.equal(budget.pauseMs('regionMiss', 'x', undefined, later, 77), 77);
  assert.equal(budget.pauseMs('updateLeader', 'x', undefined, later), 0);
  assert.ok(budget.pauseMs('updateLeader', 'x', undefined, later) > 0);
});

test('budget: the final error reports the last reason and its class', () => {
  const budget = new RetryBudget(20);
  assert.equal(budget.failure('RawGet'), undefined);
  budget.pauseMs('serverBusy', 'ServerIsBusy', undefined, later);
  const busy = budget.failure('RawGet');
  assert.ok(busy instanceof ServerBusyError && busy instanceof DeadlineExceededError);
  budget.pauseMs('regionMiss', 'RegionNotFound', undefined, later);
  const missing = budget.failure('RawGet');
  assert.ok(missing instanceof RegionUnavailableError);
  assert.match(missing.message, /RawGet: RegionNotFound until the deadline of 20 ms \(2 retries\)/);
});

test('budget: failures during a pause share its step, and the next one after it doubles the backoff', () => {
  const budget = new RetryBudget(60_000);
  const pauseAt = (ms: number): number =>
    budget.pauseMs('regionMiss', 'x', undefined, { random: later.random, clock: { monotonicMs: () => ms } });
  assert.deepEqual([0, 0, 1, 2, 3, 5, 6, 100].map(pauseAt), [2, 2, 2, 4, 4, 4, 8, 16]);
});
