import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configOf } from '@tessera/datum/context';
import { DAGRequest } from '@tessera/proto/tipb';
import { Histogram } from './histogram.ts';

test('histogram: repeated values neither exceed the bucket limit nor get lost', () => {
  const { budget } = configOf(new DAGRequest(), { nowMs: () => 0, randomU32: () => 0 }, undefined);
  for (const bucketsMax of [1, 2, 3]) {
    const histogram = new Histogram(bucketsMax, budget);
    for (let i = 0; i < 60; i++) histogram.append(Uint8Array.of(i / 10));
    const { buckets = [] } = histogram.toMessage();
    assert.ok(buckets.length <= bucketsMax, `${buckets.length} of ${bucketsMax} buckets`);
    assert.equal(buckets.at(-1)?.count, 60);
  }
});
