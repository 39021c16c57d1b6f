import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepsGrowing } from './aging.ts';

test('aging: steady growth is a leak, but a filling cache and a sawtooth are not', () => {
  assert.ok(keepsGrowing([40, 52, 60, 71, 79, 90, 103, 110, 121]));
  assert.ok(!keepsGrowing([40, 60, 80, 95, 110, 120, 125, 128, 128]));
  assert.ok(!keepsGrowing([40, 60, 80, 30, 50, 70, 90, 20, 40]));
});
