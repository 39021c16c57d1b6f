import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { Buckets } from '@tessera/proto/metapb';
import { HotBuckets } from './hot-buckets.ts';

function buckets(regionId: number, version: number, keys: readonly string[], writeBytes: readonly number[]): Buckets {
  const none = writeBytes.map(() => 0);
  const stats = { readBytes: none, readKeys: none, readQps: none, writeBytes, writeKeys: none, writeQps: none };
  return Buckets.decode(Buckets.encode({ regionId, version, keys: keys.map(utf8), stats, periodInMs: 10_000 }));
}

test('hot buckets: the degree rises and falls with reports, and new buckets inherit it', () => {
  const hot = new HotBuckets();
  const degrees = (regionId = 1): readonly number[] | undefined =>
    hot
      .hot(1, new Set([regionId]))
      .get(regionId)
      ?.map(({ degree }) => degree);
  for (let i = 0; i < 3; i++) hot.report(buckets(1, 1, ['', 'm', ''], [100, 50_000]));
  assert.deepEqual(degrees(), [3]);
  assert.equal(hot.hot(3, new Set()).get(1)?.[0]?.writeBytes, 5000);
  assert.equal(hot.hot(4, new Set()).size, 0);
  // The region was split at `p`, and the new region reports its buckets.
  hot.report(buckets(2, 1, ['p', 'x', ''], [50_000, 0]));
  assert.deepEqual(degrees(2), [4, 2]);
  hot.report(buckets(1, 2, ['', 'm', 'p'], [0, 0]));
  assert.deepEqual(degrees(), [2]);
  hot.report(buckets(1, 1, ['', 'm', 'p'], [90_000, 0]));
  assert.deepEqual(degrees(), [2], 'an older version is no news');
  for (let i = 0; i < 2; i++) hot.report(buckets(1, 2, ['', 'm', 'p'], [0, 0]));
  assert.equal(degrees(), undefined);
});
