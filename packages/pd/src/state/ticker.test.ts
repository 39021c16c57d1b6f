import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { Ticker } from './ticker.ts';

test('ticker: each message from the leader restarts the full timeout', () => {
  const clock = new ManualClock();
  const due: string[] = [];
  const ticker = new Ticker(clock, 100, 9, (ticks) => due.push(`${ticks} at ${clock.monotonicMs()}`));
  ticker.arm(1);
  for (let i = 0; i < 5; i++) {
    ticker.heard();
    clock.advance(400);
  }
  assert.deepEqual(due, []);
  clock.advance(500);
  assert.deepEqual(due, ['9 at 2500']);
});

test('ticker: an earlier deadline fires earlier, and nothing fires after stop', () => {
  const clock = new ManualClock();
  const due: number[] = [];
  const ticker = new Ticker(clock, 100, 9, (ticks) => due.push(ticks));
  ticker.arm(9);
  ticker.arm(1);
  clock.advance(100);
  assert.deepEqual(due, [1]);
  ticker.arm(9);
  ticker.disarm();
  assert.equal(ticker.isArmed, false);
  clock.advance(1000);
  ticker.arm(1);
  ticker.stop();
  ticker.arm(1);
  clock.advance(1000);
  assert.deepEqual(due, [1]);
});
