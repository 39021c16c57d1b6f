import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { backoffMs } from './backoff.ts';

test('backoff: doubles up to the cap, and jitter spreads a delay over its upper half', () => {
  const policy = { baseMs: 100, capMs: 500 };
  assert.deepEqual(
    [0, 1, 2, 3, 5000].map((attempt) => backoffMs(policy, attempt)),
    [100, 200, 400, 500, 500],
  );
  const random = new Prng(1);
  const delays = Array.from({ length: 2000 }, () => backoffMs({ ...policy, jitter: 'equal' }, 1, random));
  assert.deepEqual([Math.floor(Math.min(...delays)), Math.ceil(Math.max(...delays))], [100, 200]);
});
