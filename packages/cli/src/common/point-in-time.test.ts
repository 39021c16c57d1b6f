import assert from 'node:assert/strict';
import { test } from 'node:test';
import { physicalMsOf } from '@tessera/codec';
import { onClusterClock, parsePointInTime } from './point-in-time.ts';

test('point in time: a duration counts from the clock of the cluster, and a time of day gets a warning', () => {
  const nowMs = Date.UTC(2026, 0, 31, 12);
  const resolve = (text: string, leadMs: number) => {
    const parsed = parsePointInTime('--to', text, nowMs);
    const { ts, warnings } = onClusterClock(text, parsed, leadMs);
    return [physicalMsOf(ts) - physicalMsOf(parsed), warnings.length];
  };
  assert.deepEqual(resolve('5s', 58_000), [58_000, 0]);
  assert.deepEqual(resolve('30m ago', -9000), [-9000, 0]);
  assert.deepEqual(resolve('2026-01-31T11:00Z', 58_000), [0, 1]);
  assert.deepEqual(resolve('449500000000000000', 58_000), [0, 0]);
  assert.deepEqual(resolve('2026-01-31T11:00Z', -50), [0, 0]);
});
