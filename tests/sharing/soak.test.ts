import assert from 'node:assert/strict';
import { test } from 'node:test';
import { soak } from './soak.ts';

test('shared directory: transfers, jobs and watches are exact while owners are killed', async () => {
  const { transfers } = await soak({ processes: 3, isDone: (takeovers) => takeovers === 3, log: () => {} });
  assert.ok(transfers > 0);
});
