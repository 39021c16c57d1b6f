import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { PeerRole } from '@tessera/proto/metapb';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { takeRegionFacts } from '../admin/region-stats.ts';
import type { Peer } from '../peer/peer.ts';
import { newPeer, peerOnStore } from '../region/region.ts';
import { TestStores, type TestStoresOptions } from '../testing/test-stores.ts';

/** These tests cover regions without store leases. `fortification.test.ts` covers the others. */
async function withStores(options: TestStoresOptions, run: (stores: TestStores) => Promise<void>): Promise<void> {
  const stores = await TestStores.open({ count: 3, ...options, config: { storeLeases: false, ...options.config } });
  try {
    await run(stores);
  } finally {
    await stores.close();
  }
}

function leaderOf(stores: TestStores, regionId = 1): Peer {
  return must(stores.leader(regionId), 'a leader');
}

function awake(stores: TestStores): number[] {
  return [...stores.nodes].filter(([id]) => !stores.cut.has(id)).map(([, { store }]) => store.hibernation.awake.size);
}

function allAsleep(stores: TestStores): boolean {
  return awake(stores).every((count) => count === 0);
}

const row: readonly [Uint8Array, Uint8Array] = [utf8('0'), utf8('1')];

test('hibernation: an idle region costs only store heartbeats, and wakes for a write', () =>
  withStores({ regions: 20 }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    const before = stores.messages;
    await stores.advance(10_000);
    assert.ok(allAsleep(stores));
    // Six directions, five times a second.
    assert.ok(stores.messages - before <= 310, `${stores.messages - before} messages`);
    const leader = leaderOf(stores);
    assert.equal(await stores.put(leader, [row]), undefined);
    assert.deepEqual(awake(stores), [1, 1, 1]);
    await stores.until(() => allAsleep(stores));
    for (const { store } of stores.nodes.values()) assert.equal(store.peers.get(1)?.applied, leader.applied);
  }));

test('hibernation: with many regions awake, a write is followed by only one heartbeat and the hibernate request', () => {
  let messages = 0;
  const onSend = (sent: readonly RaftMessage[]): void => {
    messages += sent.filter(({ regionId }) => regionId !== 0).length;
  };
  return withStores({ config: { awakePeersMax: 0 }, onSend }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    const leader = leaderOf(stores);
    for (let i = 0; i < 5; i++) {
      messages = 0;
      assert.equal(await stores.put(leader, [row]), undefined);
      await stores.advance(400);
      assert.ok(allAsleep(stores));
      // An append, a heartbeat and a hibernate request to two followers, and their responses.
      assert.equal(messages, 12);
      for (const { store } of stores.nodes.values()) assert.equal(store.peers.get(1)?.applied, leader.applied);
    }
  });
});

/** The outcome of a read at the leader. */
async function read(stores: TestStores, leader: Peer): Promise<string> {
  const grant = stores.nodeOf(leader).kv.read(stores.contextOf(leader));
  assert.equal(grant.kind, 'wait', 'the lease is over');
  let kind: string | undefined;
  if (grant.kind === 'wait') grant.onReady((given) => (kind = given.kind));
  await stores.until(() => kind !== undefined);
  return kind ?? '';
}

test('hibernation: a read of a hibernated region takes one round, and the region stays hibernated', () => {
  let messages = 0;
  const onSend = (sent: readonly RaftMessage[]): void => {
    messages += sent.filter(({ regionId }) => regionId !== 0).length;
  };
  return withStores({ onSend }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    await stores.advance(1000);
    messages = 0;
    assert.notEqual(await read(stores, leaderOf(stores)), 'refused');
    await stores.advance(100);
    assert.ok(allAsleep(stores));
    assert.equal(messages, 4);
  });
});

test('hibernation: a follower that wakes while its leader is serving a read gets heartbeats and does not campaign', () =>
  withStores({}, async (stores) => {
    await stores.until(() => allAsleep(stores));
    await stores.advance(1000);
    const leader = leaderOf(stores);
    const { store } = must(
      [...stores.nodes.values()].find((node) => node !== stores.nodeOf(leader)),
      'a follower',
    );
    const follower = must(store.peers.get(1), 'its peer');
    const reading = read(stores, leader);
    store.activate(follower);
    await reading;
    await stores.advance(1500);
    assert.ok(!leader.asleep && follower.silentTicks <= 2, `${follower.silentTicks} silent ticks`);
    await stores.until(() => allAsleep(stores));
  }));

test('hibernation: a partitioned hibernated leader eventually rejects a read and steps down', () =>
  withStores({}, async (stores) => {
    await stores.until(() => allAsleep(stores));
    await stores.advance(1000);
    const leader = leaderOf(stores);
    for (const id of stores.nodes.keys()) if (stores.node(id) !== stores.nodeOf(leader)) stores.deaf.add(`1/${id}`);
    assert.equal(await read(stores, leader), 'refused');
    assert.ok(!leader.isLeader);
  }));

test('hibernation: a region with occasional writes stays awake, and a single-member region hibernates immediately', () =>
  withStores({ count: 1 }, async (stores) => {
    for (let i = 0; i < 5; i++) {
      await stores.advance(1500);
      assert.deepEqual(awake(stores), [1]);
      await stores.put(leaderOf(stores), [row]);
    }
    await stores.advance(2200);
    assert.deepEqual(awake(stores), [0]);
    assert.equal(await stores.put(leaderOf(stores), [row]), undefined);
  }));

test('hibernation: hibernated regions elect a new leader within three seconds of a store failure', () =>
  withStores({ regions: 30 }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    const lost = stores.nodeOf(leaderOf(stores)).store.storeId;
    const led = [...stores.node(lost).store.peers.values()].filter(({ isLeader }) => isLeader);
    assert.ok(led.length > 0);
    stores.cut.add(lost);
    await stores.advance(3000);
    for (const { region } of led) assert.notEqual(stores.leader(region.id), undefined, `region ${region.id}`);
    // The other regions stay hibernated. These hibernate again after a while, without the failed member.
    await stores.until(() => allAsleep(stores));
    for (const { region } of led) {
      const leader = leaderOf(stores, region.id);
      assert.notEqual(stores.nodeOf(leader).store.storeId, lost);
    }
    // The partitioned store detects that it no longer leads any region.
    assert.ok(led.every(({ isLeader }) => !isLeader));
    stores.cut.clear();
    await stores.until(() => allAsleep(stores));
    for (let id = 1; id <= 30; id++) {
      const terms = [...stores.nodes.values()].map(({ store }) => store.peers.get(id)?.term);
      assert.equal(new Set(terms).size, 1, `region ${id}: terms ${terms}`);
    }
  }));

test('hibernation: a member that missed writes catches up when its store is back', () =>
  withStores({}, async (stores) => {
    const leader = leaderOf(stores);
    const { store } = stores.nodeOf(leader);
    const lost = store.storeId === 1 ? 2 : 1;
    stores.cut.add(lost);
    await stores.put(leader, [row]);
    await stores.until(() => allAsleep(stores));
    assert.equal(leader.isLeader, true);
    stores.cut.clear();
    await stores.advance(3000);
    assert.equal(stores.node(lost).store.peers.get(1)?.applied, leader.applied);
    await stores.until(() => allAsleep(stores));
    assert.deepEqual(takeRegionFacts(store, leader)?.downPeers, []);
  }));

test('hibernation: a leader does not hibernate without a new member whose store responds', () =>
  withStores({}, async (stores) => {
    const leader = leaderOf(stores);
    const away = stores.nodeOf(leader).store.storeId === 1 ? 2 : 1;
    const change = (changeType: number, peer: ReturnType<typeof newPeer>): Promise<unknown> => {
      const changePeerV2 = { changes: [{ changeType, peer }] };
      const bytes = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2 });
      return stores.admin(leader, AdminRequest.decode(bytes));
    };
    const old = must(peerOnStore(leader.region, away), 'a member');
    await change(ConfChangeType.RemoveNode, newPeer(old.id, away));
    await stores.until(() => stores.node(away).store.peers.size === 0);
    stores.cut.add(away);
    await change(ConfChangeType.AddLearnerNode, newPeer(900, away, PeerRole.Learner));
    await stores.until(() => leader.asleep);
    stores.cut.clear();
    await stores.until(() => stores.node(away).store.peers.get(1)?.applied === leader.applied);
    await stores.until(() => allAsleep(stores));
  }));

test('hibernation: members of a hibernated region are reported as down only if their store is unreachable', () =>
  withStores({ config: { maxPeerDownMs: 5000 } }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    await stores.advance(10_000);
    const leader = leaderOf(stores);
    const { store } = stores.nodeOf(leader);
    assert.deepEqual(takeRegionFacts(store, leader)?.downPeers, []);
    const lost = store.storeId === 1 ? 2 : 1;
    stores.cut.add(lost);
    await stores.advance(6000);
    assert.deepEqual(
      takeRegionFacts(store, leader)?.downPeers.map(({ peer }) => peer.storeId),
      [lost],
    );
    assert.equal(leader.asleep, true);
  }));

test('hibernation: a restarted store rejoins within an election timeout, whichever store was leading', () =>
  withStores({ regions: 20 }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    const restarted = stores.nodeOf(leaderOf(stores)).store.storeId;
    await stores.restart(restarted);
    await stores.advance(3000);
    for (let id = 1; id <= 20; id++) {
      const leader = leaderOf(stores, id);
      const peer = must(stores.node(restarted).store.peers.get(id), 'a peer');
      assert.equal(peer.raft.leader, leader.peerId, `region ${id}`);
    }
    await stores.until(() => allAsleep(stores));
  }));

test('hibernation: after a restart, regions wake in batches, or immediately on a request', () =>
  withStores({ regions: 400 }, async (stores) => {
    await stores.advance(3000);
    for (const id of [1, 2, 3]) await stores.restart(id);
    assert.deepEqual(awake(stores), [128, 128, 128]);
    const last = must(stores.node(1).store.peers.get(400), 'a peer');
    assert.equal(last.asleep, true);
    stores.node(1).kv.read(stores.contextOf(last));
    assert.equal(last.asleep, false);
    await stores.advance(4000);
    for (let id = 1; id <= 400; id++) assert.notEqual(stores.leader(id), undefined, `region ${id}`);
    await stores.until(() => allAsleep(stores));
  }));

test('hibernation: stores that no longer share a region stop exchanging liveness heartbeats', () =>
  withStores({}, async (stores) => {
    const leader = leaderOf(stores);
    const { store } = stores.nodeOf(leader);
    const gone = store.storeId === 1 ? 2 : 1;
    const old = must(peerOnStore(leader.region, gone), 'a member');
    const changePeerV2 = { changes: [{ changeType: ConfChangeType.RemoveNode, peer: old }] };
    const bytes = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2 });
    await stores.admin(leader, AdminRequest.decode(bytes));
    await stores.until(() => stores.node(gone).store.peers.size === 0);
    // A liveness heartbeat that was in flight when the last shared region was removed.
    store.outbox.sendLivenessHeartbeat(gone);
    store.schedule();
    await stores.advance(100);
    const before = stores.messages;
    await stores.advance(2000);
    // The two remaining stores each send five liveness heartbeats per second.
    assert.ok(stores.messages - before <= 60, `${stores.messages - before} messages`);
  }));

test('hibernation: a member that was removed while hibernated detects it despite a lost notification', () =>
  withStores({ config: { staleCheckTicks: 3 } }, async (stores) => {
    await stores.until(() => allAsleep(stores));
    const leader = leaderOf(stores);
    const { store } = stores.nodeOf(leader);
    const gone = store.storeId === 1 ? 2 : 1;
    // The partition is shorter than an election timeout, so the peer stays hibernated.
    stores.cut.add(gone);
    const changePeerV2 = {
      changes: [{ changeType: ConfChangeType.RemoveNode, peer: must(peerOnStore(leader.region, gone), 'a member') }],
    };
    const bytes = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2 });
    assert.equal(await stores.admin(leader, AdminRequest.decode(bytes)), undefined);
    await stores.advance(100);
    stores.cut.clear();
    const left = must(stores.node(gone).store.peers.get(1), 'a peer that knows nothing');
    assert.equal(left.asleep, true);
    await stores.until(() => stores.node(gone).store.peers.size === 0);
  }));
