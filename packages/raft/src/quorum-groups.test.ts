import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spannedIndex } from './quorum.ts';

const indexOf = (acked: readonly number[], groups: readonly number[]): number => {
  const ids = acked.map((_, i) => i + 1);
  return spannedIndex(ids, { ackedIndex: (id) => acked[id - 1] }, new Map(groups.map((group, i) => [i + 1, group])));
};

test('groups: the index that voters of two groups have does not depend on their order', () => {
  assert.equal(indexOf([10, 8, 5], [1, 1, 2]), 5);
  assert.equal(indexOf([5, 8, 10], [2, 1, 1]), 5);
  assert.equal(indexOf([10, 8, 5], [1, 2, 2]), 8);
  assert.equal(indexOf([3, 9, 7, 7], [1, 2, 3, 2]), 7);
  assert.equal(indexOf([10, 8, 0], [1, 1, 2]), 0);
});

test('groups: a single group imposes no bound, and a voter of an unknown group requires all voters', () => {
  assert.equal(indexOf([10, 8, 5], [1, 1, 1]), Number.POSITIVE_INFINITY);
  assert.equal(indexOf([], []), Number.POSITIVE_INFINITY);
  assert.equal(indexOf([10, 8, 5], [1, 1, 0]), 5);
  assert.equal(indexOf([10, 8, 5], [1, 2, 0]), 8);
});
