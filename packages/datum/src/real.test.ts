import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plainTextOfFloat } from './real.ts';

test('float: the text is the shortest that identifies it, and has the sign of a zero', () => {
  const texts = [0.1, -0, 0, 1e10, 16_777_217].map((value) => plainTextOfFloat(Math.fround(value)));
  assert.deepEqual(texts, ['0.1', '-0', '0', '10000000000', '16777216']);
});
