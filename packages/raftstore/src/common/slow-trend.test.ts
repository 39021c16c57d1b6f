import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SlowTrend } from './slow-trend.ts';

test('slow trend: ignores normal variation, reports a lasting change, and eventually adapts to it', () => {
  const trend = new SlowTrend();
  const rounds = (count: number, syncMs: number, requests: number) => {
    let last = trend.round(syncMs, requests);
    for (let i = 1; i < count; i++) last = trend.round(syncMs * (i % 2 === 0 ? 1.05 : 0.95), requests);
    return last;
  };
  assert.equal(rounds(5, 1, 1000).causeRate, 0);
  assert.deepEqual([rounds(20, 1, 1000).causeRate, rounds(2, 1, 1000).resultRate], [0, 0]);
  const slower = rounds(4, 3, 600);
  assert.ok((slower.causeRate ?? 0) > 1 && (slower.resultRate ?? 0) < -0.2, JSON.stringify(slower));
  assert.ok((slower.causeValue ?? 0) > 2500);
  assert.equal(rounds(30, 3, 600).causeRate, 0);
});
