import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { batchSplit } from './admin/split-check.ts';
import { TestStores } from './testing/test-stores.ts';

test('ticks: many awake peers are ticked in steps, and a late step delays the next tick', async (t) => {
  const stores = await TestStores.open({ count: 1, config: { hibernateTicks: 0 } });
  t.after(() => stores.close());
  const leader = must(stores.leader(1), 'a leader');
  const ids = Array.from({ length: 599 }, (_, i) => ({ newRegionId: 1000 + i, newPeerIds: [2000 + i] }));
  await stores.admin(
    leader,
    batchSplit(
      ids.map(({ newRegionId }) => utf8(`k${newRegionId}`)),
      ids,
      true,
    ),
  );
  const { peers, config, env } = stores.nodeOf(leader).store;
  await stores.advance(5 * config.tickMs);
  const ticks = [...peers.values()].map((peer) => t.mock.method(peer, 'tick').mock);
  const withTicks = (count: number): number => ticks.filter((mock) => mock.callCount() === count).length;
  const steps: (() => void)[] = [];
  t.mock.method(env.tasks.raft, 'enqueue', (step: () => void) => steps.push(step));
  await stores.advance(3 * config.tickMs);
  assert.deepEqual([withTicks(1), withTicks(0)], [256, 344]);
  for (const step of steps) step();
  await stores.advance(config.tickMs - 1, 1);
  assert.equal(withTicks(1), 600);
  await stores.advance(1, 1);
  assert.equal(withTicks(2), 256);
});
