import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { Scope } from './scope.ts';

test('scope: a cleanup that is registered after the end runs immediately', () => {
  const scope = new Scope(new ManualClock());
  const ended: string[] = [];
  scope.atEnd(() => ended.push('before'));
  scope.end();
  scope.atEnd(() => ended.push('after'));
  assert.deepEqual(ended, ['before', 'after']);
});

test('scope: periodic tasks become aligned, and first run after one interval', () => {
  const clock = new ManualClock();
  const scope = new Scope(clock);
  const ran: string[] = [];
  const begin = (name: string, intervalMs: number): void =>
    scope.every(intervalMs, () => ran.push(`${name}${clock.monotonicMs()}`));
  clock.advance(100);
  begin('a', 1000);
  clock.advance(600);
  begin('b', 2000);
  for (let i = 0; i < 74; i++) clock.advance(100);
  // The order of tasks that run at the same time is unspecified.
  const [a, b] = ['a', 'b'].map((name) => ran.filter((one) => one.startsWith(name)).map((one) => Number(one.slice(1))));
  assert.deepEqual(a, [1100, 2000, 3000, 4000, 5000, 6000, 7000, 8000]);
  assert.deepEqual(b, [2700, 4000, 6000, 8000]);
  scope.end();
});
