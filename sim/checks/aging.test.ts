import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepsGrowing } from './aging.ts';

test('aging: steady growth is a leak, but a filling cache and a sawtooth are not', () => {
  assert.ok(keepsGrowing([40, 52, 60, 71, 79, 90, 103, 110, 121]));
  assert.ok(!keepsGrowing([40, 60, 80, 95, 110, 120, 125, 128, 128]));
  assert.ok(!keepsGrowing([40, 60, 80, 30, 50, 70, 90, 20, 40]));
});

test('aging: growth is a leak unless it falls back later', () => {
  const rising = [21, 18, 18, 24, 28, 26, 33, 30, 38];
  assert.ok(keepsGrowing([...rising, 45, 27, 41, 39]));
  assert.ok(!keepsGrowing([...rising, 45, 36, 41, 39, 22]));
});

test('aging: a ramp that ends in a plateau is no leak, but growth with the same noise is', () => {
  const noise = (i: number): number => 4 * (i % 3);
  const upTo = (limit: number): number[] =>
    Array.from({ length: 45 }, (_, i) => Math.min(40 + 10 * i, limit) + noise(i));
  assert.ok(!keepsGrowing(upTo(150)));
  assert.ok(keepsGrowing(upTo(300)));
  assert.ok(keepsGrowing(upTo(Infinity)));
});
