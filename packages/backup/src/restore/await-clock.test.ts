import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '@tessera/client';
import { PARTS } from '@tessera/client/testing/internals';
import { composeTimestamp } from '@tessera/codec';
import { ManualClock } from '@tessera/env/memory';
import { awaitClock } from './await-clock.ts';

test('cluster clock: waits for a backup that is seconds ahead, and rejects one that is far ahead', async () => {
  const clock = new ManualClock(1_000_000);
  const pd = { getTimestamp: async () => composeTimestamp(clock.wallMs(), 0) };
  const client = { pd, [PARTS]: { context: { env: { clock } } } } as unknown as Client;
  let done = false;
  const waiting = awaitClock(client, composeTimestamp(clock.wallMs() + 3000, 7)).then(() => (done = true));
  for (let i = 0; i < 30; i++) await undefined;
  clock.advance(2999);
  for (let i = 0; i < 30; i++) await undefined;
  assert.equal(done, false);
  clock.advance(10);
  await waiting;
  const far = composeTimestamp(clock.wallMs() + 60_000, 0);
  await assert.rejects(awaitClock(client, far), /60 s behind the backup: advance it with "tessera ctl reset-ts \d+"/);
});
