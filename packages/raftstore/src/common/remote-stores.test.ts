import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { newEpoch, newPeer, newRegion } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';
import { encodeLivenessHeartbeat, RemoteStores } from './remote-stores.ts';

const region = newRegion(1, utf8(''), utf8(''), newEpoch(1, 1), [newPeer(11, 1), newPeer(12, 2), newPeer(13, 3)]);

/** The lease duration and the election timeout of a peer on store 1, in milliseconds. */
function times(remoteStores: RemoteStores): readonly number[] {
  return [remoteStores.leaseMs(region, 800), remoteStores.electionMs(region, 1000)];
}

test('other stores: a peer extends its election timeout for the lease of a TiKV store, but not its own lease', () => {
  const remoteStores = new RemoteStores(() => {});
  assert.deepEqual(times(remoteStores), [800, 1000]);
  remoteStores.described(2, 'tikv');
  assert.deepEqual(times(remoteStores), [800, 10_000]);
  // A store's own liveness heartbeat takes precedence.
  remoteStores.onLivenessHeartbeat(2, encodeLivenessHeartbeat({ electionMs: 1000, tickMs: 100 }));
  assert.deepEqual([remoteStores.kindOf(2), ...times(remoteStores)], ['current', 800, 1000]);
});

test('other stores: no lease relies on a voter that has not announced its timeouts', () => {
  const changed: number[] = [];
  const remoteStores = new RemoteStores((storeId) => changed.push(storeId));
  remoteStores.recordContact(3);
  remoteStores.recordContact(3);
  assert.deepEqual([changed, ...times(remoteStores)], [[3], 0, 1000]);
  remoteStores.described(3, 'tikv');
  assert.deepEqual(times(remoteStores), [800, 10_000]);
});

test('other stores: leases and election timeouts stay compatible between stores with different ticks', async () => {
  const heartbeats: RaftMessage[] = [];
  const stores = await TestStores.open({
    count: 3,
    configOf: (id) => (id === 2 ? { tickMs: 500, leaseMs: 4000 } : {}),
    onSend: (messages) => heartbeats.push(...messages.filter(({ regionId }) => regionId === 0)),
  });
  await stores.advance(2000);
  const [one, two] = [1, 2].map((id) => must(stores.node(id).store.peers.get(1), 'a member'));
  // 5 s in ticks of 100 ms, and of its own.
  assert.deepEqual([one?.raft.electionTicks, two?.raft.electionTicks], [50, 10]);
  assert.ok(heartbeats.every(({ regionEpoch }) => regionEpoch !== undefined));
  // Partition the leader. Its voters may elect another after 5 s, but announced a timeout of 1 s.
  const leader = must(two, 'a member');
  if (!leader.isLeader) {
    must(stores.leader(1), 'a leader').raft.transferLeader(leader.peerId);
    stores.nodeOf(must(stores.leader(1), 'a leader')).store.markDirty(must(stores.leader(1), 'a leader'));
  }
  await stores.until(() => stores.leader(1) === leader);
  await stores.put(leader, [[utf8('k'), utf8('v')]]);
  const { store } = stores.node(2);
  assert.equal(leader.leaseValid(store.nowMs() + 700), true);
  assert.equal(leader.leaseValid(store.nowMs() + 820), false);
  await stores.close();
});
