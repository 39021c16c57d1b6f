import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BoundedMap } from './bounded-map.ts';

test('bounded map: evicts the entry that was set least recently, and only for a new key', () => {
  const map = new BoundedMap<string, number>(2);
  map.set('a', 1).set('b', 2).set('a', 3);
  assert.deepEqual(Object.fromEntries(map), { a: 3, b: 2 });
  map.get('b');
  map.set('c', 4);
  assert.deepEqual(Object.fromEntries(map), { a: 3, c: 4 });
});
