import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadParts } from './parts.ts';

test('parts: the package loads in many steps, with a pause between them', async () => {
  let pauses = 0;
  await loadParts(async () => void pauses++);
  assert.ok(pauses >= 10, `${pauses} pauses`);
});
