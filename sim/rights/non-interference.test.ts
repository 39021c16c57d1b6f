import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkNamespaceIsolation } from './namespace-isolation.ts';
import { checkNonInterference } from './non-interference.ts';

test('non-interference: restricted users neither disturb other transactions nor read their values', async () => {
  const { violations, intrusions, transfers, scripted } = await checkNonInterference({ seed: 1, durationMs: 2000 });
  assert.deepEqual(violations, []);
  assert.ok(intrusions > 300 && transfers > 10 && scripted > 10, `${intrusions}, ${transfers}, ${scripted}`);
});

test('non-interference: a read-only client resolves the locks of clients that crashed at any step', async () => {
  const { violations } = await checkNonInterference({ seed: 2, durationMs: 2000, hasIntruders: false });
  assert.deepEqual(violations, []);
});

test('non-interference: the grant for a namespace covers all of its application, and nothing of another', async () => {
  assert.deepEqual(await checkNamespaceIsolation(1, 300), []);
});
