import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import type { Span } from './span.ts';
import { StuckLocks } from './stuck-locks.ts';

test('stuck locks: a span is not resolved again while a slow store has not responded', async () => {
  const clock = new ManualClock(0);
  const span = { resolvedTs: 5n, initialized: true } as Span;
  const pending: (() => void)[] = [];
  const resolve = () => new Promise<void>((done) => pending.push(done));
  const locks = new StuckLocks(clock, () => [span], resolve);
  clock.advance(120_000);
  assert.equal(pending.length, 1);
  pending[0]?.();
  await new Promise(setImmediate);
  clock.advance(10_000);
  assert.equal(pending.length, 2);
  locks.close();
});
