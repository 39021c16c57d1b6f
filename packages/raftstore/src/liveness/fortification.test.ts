import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { MessageType, newMessage } from '@tessera/raft';
import { receiveMessages } from '../inbound/receive.ts';
import type { Peer } from '../peer/peer.ts';
import { peerById } from '../region/region.ts';
import { TestStores, type TestStoresOptions } from '../testing/test-stores.ts';
import { appendLeaseMessage, decodeLeaseMessage } from './lease-message.ts';

const row: readonly [Uint8Array, Uint8Array] = [utf8('0'), utf8('1')];

/** Three stores whose regions are all hibernated, and whose own leases have expired. */
class Cluster {
  readonly stores: TestStores;
  /** The messages sent since the regions hibernated. */
  readonly sent: RaftMessage[];

  private constructor(stores: TestStores, sent: RaftMessage[]) {
    this.stores = stores;
    this.sent = sent;
  }

  static async open(options: TestStoresOptions = {}): Promise<Cluster> {
    const sent: RaftMessage[] = [];
    const stores = await TestStores.open({ count: 3, onSend: (messages) => sent.push(...messages), ...options });
    const cluster = new Cluster(stores, sent);
    await stores.until(() => cluster.isHibernated);
    await stores.advance(1000, 50);
    sent.length = 0;
    return cluster;
  }

  get isHibernated(): boolean {
    return [...this.stores.nodes.values()].every(({ store }) => store.hibernation.awake.size === 0);
  }

  get leader(): Peer {
    return must(this.stores.leader(1), 'a leader');
  }

  get followers(): [Peer, Peer] {
    const peers = [...this.stores.nodes.values()].map(({ store }) => store.peers.get(1));
    return peers.filter((peer) => peer !== this.leader) as [Peer, Peer];
  }

  get regionMessages(): number {
    return this.sent.filter(({ regionId }) => regionId !== 0).length;
  }

  storeOf(peer: Peer): number {
    return must(peerById(peer.region, peer.peerId), 'a member').storeId;
  }

  hasLease(peer: Peer): boolean {
    return peer.leaseValid(this.stores.clock.monotonicMs());
  }

  /** Waits for a leader other than `old`, and fails if `old` still has a lease then. Returns the time that it took. */
  async successorMs(old: Peer): Promise<number> {
    const startMs = this.stores.clock.monotonicMs();
    const { term } = old;
    const isSuccessor = (peer: Peer | undefined): boolean => peer?.isLeader === true && peer.term > term;
    await this.stores.until(() => [...this.stores.nodes.values()].some(({ store }) => isSuccessor(store.peers.get(1))));
    assert.ok(old.term > term || !this.hasLease(old));
    return this.stores.clock.monotonicMs() - startMs;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stores.close();
  }
}

test('store leases: a read of a hibernated region sends no message, and a write sends four', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  assert.equal(stores.nodeOf(leader).kv.read(stores.contextOf(leader)).kind, 'snapshot');
  assert.ok(leader.asleep);
  assert.equal(await stores.put(leader, [row]), undefined);
  await stores.advance(200);
  assert.ok(cluster.isHibernated);
  for (const follower of cluster.followers) assert.equal(follower.applied, leader.applied);
  await stores.advance(3000, 50);
  assert.equal(cluster.regionMessages, 4);
});

test('store leases: after its machine was suspended, a leader confirms reads with a quorum for the length of a lease', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const read = (): string => stores.nodeOf(leader).kv.read(stores.contextOf(leader)).kind;
  stores.clock.setWallMs(stores.clock.wallMs() + 60_000);
  assert.deepEqual([read(), read()], ['wait', 'wait']);
  await stores.advance(1000, 50);
  assert.equal(read(), 'snapshot');
});

test('store leases: a region with a member that lacks them keeps its own lease', async () => {
  await using cluster = await Cluster.open({ configOf: (id) => ({ storeLeases: id !== 2 }) });
  assert.ok(!cluster.hasLease(cluster.leader));
  assert.ok(cluster.followers.every(({ raft }) => !raft.fortified));
});

test('store leases: a follower that misses the commit index asks for it', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const [follower] = cluster.followers;
  await stores.put(leader, [row]);
  stores.deaf.add(`0/${cluster.storeOf(follower)}`);
  await stores.advance(150);
  assert.ok(leader.asleep && follower.applied < leader.applied);
  stores.deaf.clear();
  await stores.advance(400);
  assert.equal(follower.applied, leader.applied);
});

test('store leases: the lease of a partitioned leader ends before a successor is elected', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  stores.cut.add(cluster.storeOf(leader));
  assert.ok((await cluster.successorMs(leader)) <= 2200);
});

test('store leases: a member that cannot reach the leader does not depose it', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const [deaf, bound] = cluster.followers;
  const { term } = leader;
  for (const region of [0, 1]) stores.deaf.add(`${region}/${cluster.storeOf(deaf)}`);
  await stores.advance(4000, 50);
  // Neither a vote request nor any other message of a later term frees the follower.
  for (const type of [
    MessageType.MsgRequestPreVoteResponse,
    MessageType.MsgAppendResponse,
    MessageType.MsgRequestVote,
  ]) {
    const message = newMessage(type, deaf.peerId, bound.peerId, term + 1);
    stores.deliver(deaf, bound, Object.assign(message, { reject: true, index: 1000, logTerm: term }));
  }
  await stores.advance(100);
  assert.deepEqual([bound.term, bound.raft.fortified, cluster.hasLease(leader)], [term, true, true]);
});

test('store leases: a leader that steps down releases its followers, even if the first notices are lost', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  stores.cut.add(cluster.storeOf(leader));
  leader.raft.retire();
  stores.nodeOf(leader).store.markDirty(leader);
  await stores.advance(400);
  stores.cut.clear();
  assert.ok((await cluster.successorMs(leader)) <= 1600);
});

test('store leases: the repeated releases of a leader that hears nothing do not postpone the election', async () => {
  await using cluster = await Cluster.open({ regions: 30 });
  const { stores } = cluster;
  const { store } = stores.nodeOf(cluster.leader);
  const leaders = [...store.peers.values()].filter(({ isLeader }) => isLeader);
  for (const regionId of [0, ...store.peers.keys()]) stores.deaf.add(`${regionId}/${store.storeId}`);
  await stores.advance(5000, 50);
  const leaderless = leaders.filter(({ region }) => [undefined, ...leaders].includes(stores.leader(region.id)));
  assert.equal(leaderless.length, 0);
});

test('store leases: a leader transfer is immediate, and the successor is fortified', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const [target] = cluster.followers;
  const transferLeader = { peer: must(peerById(leader.region, target.peerId), 'a member') };
  await stores.admin(
    leader,
    AdminRequest.decode(AdminRequest.encode({ cmdType: AdminCmdType.TransferLeader, transferLeader })),
  );
  assert.ok((await cluster.successorMs(leader)) <= 20);
  await stores.advance(2000, 50);
  assert.ok(cluster.isHibernated && cluster.hasLease(target));
});

test('store leases: a member that misses its removal is notified again', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const [follower] = cluster.followers;
  const peer = must(peerById(leader.region, follower.peerId), 'a member');
  stores.deaf.add(`1/${peer.storeId}`);
  const changePeerV2 = { changes: [{ changeType: ConfChangeType.RemoveNode, peer }] };
  await stores.admin(
    leader,
    AdminRequest.decode(AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2 })),
  );
  await stores.advance(100);
  stores.deaf.clear();
  assert.ok(follower.asleep);
  await stores.advance(400);
  assert.ok(follower.destroyed);
});

test('store leases: restarted followers do not vote while the lease lasts, and are fortified again', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  const restart = async (): Promise<void> => {
    for (const follower of cluster.followers) await stores.restart(cluster.storeOf(follower));
  };
  await restart();
  await stores.advance(2500, 50);
  assert.ok(cluster.isHibernated && cluster.hasLease(leader));
  const [candidate, voter] = cluster.followers.map((follower) => cluster.storeOf(follower)) as [number, number];
  await restart();
  stores.cut.add(cluster.storeOf(leader));
  const [from, to] = [candidate, voter].map((id) => stores.node(id).store.peers.get(1)) as [Peer, Peer];
  // The first message raises the voter's term, so that the request is not one of a later term.
  for (const type of [MessageType.MsgAppendResponse, MessageType.MsgRequestVote]) {
    const message = newMessage(type, from.peerId, to.peerId, leader.term + 1);
    stores.deliver(from, to, Object.assign(message, { index: 1000, logTerm: leader.term }));
  }
  await stores.advance(50);
  assert.ok(cluster.hasLease(leader));
  assert.ok(!cluster.sent.some(({ message }) => message?.msgType === MessageType.MsgRequestVoteResponse));
});

test('store leases: a delayed liveness heartbeat from an earlier run does not end support early', async () => {
  await using cluster = await Cluster.open();
  const { stores, leader } = cluster;
  await stores.advance(200);
  const heartbeats = cluster.sent.filter(({ fromPeer }) => fromPeer?.storeId === cluster.storeOf(leader));
  for (const heartbeat of heartbeats) {
    const stale = RaftMessage.decode(RaftMessage.encode(heartbeat));
    must(stale.extraMsg, 'a liveness heartbeat').index++;
    receiveMessages(stores.node(stale.toPeer?.storeId ?? 0).store, [stale]);
  }
  for (let ms = 0; ms < 4000; ms += 20) {
    await stores.advance(20, 20);
    if (leader.hasStoreLease(stores.clock.monotonicMs()))
      assert.ok(cluster.followers.some(({ raft }) => raft.fortified));
  }
  assert.ok(cluster.hasLease(cluster.leader));
});

test('store leases: after a store fails, a region with a request elects ahead of the others', async () => {
  await using cluster = await Cluster.open({ regions: 900 });
  const { stores } = cluster;
  const failed = must(
    [...stores.nodes.values()].find(({ store }) => store.electionsWon > 256),
    'a store with many leaders',
  );
  const last = must(
    [...failed.store.peers.values()].findLast(({ isLeader }) => isLeader),
    'a leader',
  );
  const { store, kv } = stores.node((failed.store.storeId % 3) + 1);
  const follower = must(store.peers.get(last.region.id), 'a follower');
  stores.cut.add(failed.store.storeId);
  await stores.until(() => !store.hibernation.isAlive(failed.store.storeId));
  assert.ok(follower.asleep);
  kv.read(stores.contextOf(follower));
  assert.ok(!follower.asleep);
});

test('store leases: a truncated or invalid lease message is ignored', () => {
  const fields = { sentMs: 1.5, epoch: 2, supportedRun: 3, supportedMs: 4.5, durationMs: 900 };
  const notice = { kind: 3, regionId: 5, peerId: 6, term: 7, value: 8 };
  const none = new Uint8Array(0);
  const bytes = appendLeaseMessage(none, fields, [notice, { ...notice, value: -1 }, { ...notice, term: 0 }]);
  assert.deepEqual(decodeLeaseMessage(bytes), { ...fields, notices: [notice] });
  for (let length = 0; length < bytes.length; length++)
    assert.equal(decodeLeaseMessage(bytes.subarray(0, length)), undefined);
  assert.equal(decodeLeaseMessage(appendLeaseMessage(none, { ...fields, sentMs: Number.NaN }, [])), undefined);
});
