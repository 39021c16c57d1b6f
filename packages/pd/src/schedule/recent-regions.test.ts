import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentRegions } from './recent-regions.ts';

test('recent regions: an entry is renewed by another split, and removed with its region or on expiry', () => {
  const recent = new RecentRegions();
  recent.add(1, 1000, 500);
  recent.add(2, 1200, 500);
  assert.deepEqual(
    [recent.sinceMs(1, 1300), recent.sinceMs(2, 1300), recent.sinceMs(3, 1300)],
    [300, 100, Number.POSITIVE_INFINITY],
  );
  recent.add(1, 1400, 500);
  recent.forget(2);
  assert.deepEqual([recent.sinceMs(1, 1400), recent.sinceMs(2, 1400)], [0, Number.POSITIVE_INFINITY]);
  recent.add(4, 1900, 500);
  assert.equal(recent.sinceMs(1, 1900), Number.POSITIVE_INFINITY, 'what is past the interval is forgotten by the way');
  assert.equal(recent.sinceMs(4, 1900), 0);
});

test('recent regions: their number is bounded, and the oldest are dropped', () => {
  const recent = new RecentRegions();
  for (let id = 0; id < 200_001; id++) recent.add(id, 0, 1000);
  assert.deepEqual([recent.sinceMs(0, 0), recent.sinceMs(1, 0)], [Number.POSITIVE_INFINITY, 0]);
});
