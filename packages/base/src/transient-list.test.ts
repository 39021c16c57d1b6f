import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noItems, withItem } from './transient-list.ts';

test('transient list: the first item starts a new array, and the shared empty list stays empty', () => {
  const list = withItem(noItems<number>(), 1);
  assert.equal(withItem(list, 2), list);
  assert.deepEqual([list, noItems()], [[1, 2], []]);
});
