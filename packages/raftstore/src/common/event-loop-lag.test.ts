import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newEpoch, newPeer, newRegion } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';
import { EventLoopLag } from './event-loop-lag.ts';
import { encodeLivenessHeartbeat, RemoteStores } from './remote-stores.ts';

test('event-loop lag: repeated late ticks start a grace period that expires automatically', () => {
  const lag = new EventLoopLag();
  const periods: number[] = [];
  let nowMs = 0;
  const pass = (ms: number): void => {
    nowMs += ms;
    if (lag.ticked(nowMs, 100)) periods.push(lag.graceMs);
  };
  for (let i = 0; i < 10; i++) pass(i % 2 === 0 ? 100 : 350);
  assert.deepEqual(periods, [], 'a busy event-loop iteration is not lag');
  pass(9000);
  assert.deepEqual(periods, [], 'a single pause is not lag');
  pass(3000);
  // Shorter delays change nothing.
  pass(700);
  assert.deepEqual(periods, [4096]);
  for (let i = 0; i < 600; i++) pass(100);
  assert.deepEqual(periods, [4096, 2048, 1024, 512, 0]);
});

test('event-loop lag: stores honor an announced grace period without extending any lease', () => {
  const peers = [1, 2, 3].map((storeId) => newPeer(10 + storeId, storeId));
  const region = newRegion(1, new Uint8Array(0), new Uint8Array(0), newEpoch(1, 1), peers);
  const remoteStores = new RemoteStores(() => {});
  const times = (): readonly number[] => [
    remoteStores.leaseMs(region, 5000),
    remoteStores.electionMs(region, 1000),
    remoteStores.graceMs(region),
  ];
  remoteStores.onLivenessHeartbeat(2, encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100 }));
  assert.deepEqual(times(), [810, 1000, 0]);
  remoteStores.onLivenessHeartbeat(2, encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100, graceMs: 4096 }));
  assert.deepEqual(times(), [810, 1000, 4096]);
  remoteStores.onLivenessHeartbeat(2, encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100 }));
  assert.deepEqual(times(), [810, 1000, 0]);
});

test('event-loop lag: a leader on a lagging store gets its grace period and is replaced if it does not return', async () => {
  for (const hibernateTicks of [0, 20]) {
    const stores = await TestStores.open({ count: 3, config: { hibernateTicks } });
    try {
      await stores.advance(5000);
      const leader = stores.leader(1) ?? assert.fail('no leader');
      const { storeId } = stores.nodeOf(leader).store;
      const others = [...stores.nodes.values()].map(({ store }) => store).filter((store) => store.storeId !== storeId);
      const heartbeat = encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100, graceMs: 4096 });
      stores.cut.add(storeId);
      for (const store of others) store.remoteStores.onLivenessHeartbeat(storeId, heartbeat);
      const { term } = leader;
      await stores.advance(4500);
      assert.deepEqual(
        others.map((store) => store.peers.get(1)?.term),
        [term, term],
      );
      await stores.advance(2500);
      assert.notEqual(stores.leader(1), undefined);
    } finally {
      await stores.close();
    }
  }
});
