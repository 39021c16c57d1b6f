import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requestPd } from './inventory.ts';

test('requests to PD: a forgotten leader is looked up again, and nothing is sent without its address', async () => {
  let lookups = 0;
  const pd = { leaderAddress: undefined, getMembers: async () => void lookups++ };
  await assert.rejects(requestPd({ pd } as never, 'GET', '/pd/api/v1/users'), /PD has no stable leader/);
  assert.ok(lookups > 1);
});
