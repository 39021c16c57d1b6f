import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError, assert as check } from '@tessera/base';
import { watchAssertions } from './run.ts';

test('simulator: an assertion that the product catches is still seen', () => {
  const seen: string[] = [];
  const stop = watchAssertions(({ message }) => seen.push(message));
  assert.throws(() => check(false, 'first'), AssertionError);
  stop();
  assert.throws(() => check(false, 'second'), AssertionError);
  assert.deepEqual(seen, ['first']);
});
