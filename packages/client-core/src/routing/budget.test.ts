import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { RetryBudget } from './budget.ts';

test('messages: a count of one is followed by the singular', () => {
  const budget = new RetryBudget(20);
  const failAgain = (): string => {
    budget.pauseMs(undefined, 'NotLeader', undefined, new Prng(1));
    return budget.failure('RawGet')?.message ?? '';
  };
  assert.match(failAgain(), /\(1 retry\)$/);
  assert.match(failAgain(), /\(2 retries\)$/);
});
