import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import type { Span } from './span.ts';
import { StuckLocks } from './stuck-locks.ts';

function spanWithLocks(...timestamps: bigint[]): Span {
  return { resolvedTs: 5n, initialized: true, lockTimestamps: () => timestamps.values() } as Span;
}

test('stuck locks: all old locks are resolved together, after an initial scan and after a stall', async () => {
  const clock = new ManualClock(0);
  const span = spanWithLocks(5n, 2000n, 1000n, 9000n);
  const resolved: bigint[] = [];
  const ageMs = (ts: bigint): number => clock.monotonicMs() - Number(ts);
  const resolve = async (_: unknown, ts: bigint): Promise<void> => void resolved.push(ts);
  const locks = new StuckLocks(clock, () => [span], resolve, ageMs);
  locks.initialized(span);
  assert.deepEqual(resolved, []);
  clock.advance(15_000);
  assert.deepEqual(resolved, [2000n]);
  await new Promise(setImmediate);
  clock.advance(4000);
  locks.initialized(span);
  assert.deepEqual(resolved, [2000n, 9000n]);
  locks.close();
});

test('stuck locks: a span is not resolved again while a slow store has not responded', async () => {
  const clock = new ManualClock(0);
  const span = spanWithLocks();
  const pending: (() => void)[] = [];
  const resolve = () => new Promise<void>((done) => pending.push(done));
  const locks = new StuckLocks(clock, () => [span], resolve, Number);
  clock.advance(120_000);
  assert.equal(pending.length, 1);
  pending[0]?.();
  await new Promise(setImmediate);
  clock.advance(10_000);
  assert.equal(pending.length, 2);
  locks.close();
});
