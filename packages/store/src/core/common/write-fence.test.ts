import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { ManualClock } from '@tessera/env/memory';
import { WriteFence } from './write-fence.ts';

test("write fence: the lease of a copy's writer does not outlast a suspension of the machine", async () => {
  const clock = new ManualClock();
  const writer = 'tessera-copy/1';
  const kvs = [{ key: utf8(PD_KEYS.incomingCopy), value: utf8(JSON.stringify({ phase: 'following', writer })) }];
  const [pd, clusterState] = [{ call: async () => ({ kvs }) }, { facts: {}, update: async () => true }];
  const fence = new WriteFence({ clock, log: silentLogger, pd, clusterState } as never);
  await fence.poll();
  assert.equal(fence.admit(writer), undefined);
  clock.setWallMs(clock.wallMs() + 60_000);
  assert.match(`${fence.admit(writer)}`, /taken over/);
  await fence.poll();
  assert.equal(fence.admit(writer), undefined);
  fence.close();
});
