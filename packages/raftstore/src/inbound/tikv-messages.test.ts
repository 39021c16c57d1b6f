/** Messages and entries between Tessera and TiKV stores, where TiKV's rules differ. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { Message, MessageType } from '@tessera/raft';
import { newPeer, peerById } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';

test('outbox: only messages that can create a peer include the key range', async () => {
  const sent: RaftMessage[] = [];
  const stores = await TestStores.open({ count: 2, regions: 3, onSend: (messages) => sent.push(...messages) });
  await stores.until(() => stores.leader(2) !== undefined);
  const change = { changeType: ConfChangeType.AddLearnerNode, peer: newPeer(299, 9, PeerRole.Learner) };
  const order = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes: [change] } });
  assert.equal(await stores.admin(must(stores.leader(2), 'a leader'), AdminRequest.decode(order)), undefined);
  await stores.advance(500);
  const names = new Map<number, string>(Object.entries(MessageType).map(([name, value]) => [value, name]));
  const kinds = new Map<string, Set<string>>();
  for (const { regionId, toPeer, message, startKey, endKey } of sent) {
    if (regionId !== 2 || message === undefined) continue;
    const isNew = toPeer?.storeId === 9 ? ' to a new member' : '';
    const kind = `${names.get(message.msgType)}${isNew}`;
    const ranges = kinds.get(kind) ?? new Set();
    kinds.set(kind, ranges.add(`${fromUtf8(startKey)}-${fromUtf8(endKey)}`));
  }
  const range = new Set(['000001-000002']);
  assert.deepEqual(kinds.get('MsgRequestPreVote'), range);
  assert.deepEqual(kinds.get('MsgRequestVote'), range);
  assert.deepEqual(kinds.get('MsgHeartbeat to a new member'), range);
  assert.deepEqual(kinds.get('MsgAppend'), new Set(['-']));
  await stores.close();
});

test('entries: a range deletion gets its own entry, because TiKV executes it before the rest of an entry', async () => {
  const stores = await TestStores.open();
  const leader = must(stores.leader(1), 'a leader');
  const { kv } = stores.nodeOf(leader);
  const write = (change: (batch: WriteBatch) => void): void => {
    const batch = new WriteBatch();
    change(batch);
    kv.write(stores.contextOf(leader), batch, { written: (error) => assert.equal(error, undefined) });
  };
  const key = (text: string): Uint8Array => dataKey(utf8(text));
  const before = leader.raft.lastIndex;
  for (const name of ['a', 'b']) write((batch) => batch.put(CF.default, key(name), utf8('1')));
  write((batch) => batch.deleteRange(CF.default, key('a'), key('c')));
  for (const name of ['b', 'c']) write((batch) => batch.put(CF.default, key(name), utf8('2')));
  await stores.advance(100);
  assert.deepEqual([leader.raft.lastIndex, leader.applied], [before + 3, before + 3]);
  using snapshot = stores.nodeOf(leader).engine.snapshot();
  assert.deepEqual(
    ['a', 'b', 'c'].map((name) => snapshot.get(CF.default, key(name)) !== undefined),
    [false, true, true],
  );
  await stores.close();
});

test('merge: a region with a TiKV member is not prepared, and Tessera responses do not let a TiKV leader prepare it', async () => {
  const sent: RaftMessage[] = [];
  const stores = await TestStores.open({ count: 3, regions: 2, onSend: (messages) => sent.push(...messages) });
  await stores.until(() => stores.leader(2) !== undefined);
  const source = must(stores.leader(1), 'a source');
  const target = must(stores.nodeOf(source).store.peers.get(2), 'a target');
  const { remoteStores } = stores.nodeOf(source).store;
  remoteStores.kindOf = (storeId) => (storeId === source.region.peers[2]?.storeId ? 'tikv' : 'current');
  const order = AdminRequest.encode({ cmdType: AdminCmdType.PrepareMerge, prepareMerge: { target: target.region } });
  const error = await stores.admin(source, AdminRequest.decode(order));
  assert.match(error?.message ?? '', /TiKV/);
  // `Peer::pre_propose_prepare_merge` wants to know what every member has committed.
  const answers = sent.flatMap(({ message }) =>
    message?.msgType === MessageType.MsgAppendResponse || message?.msgType === MessageType.MsgHeartbeatResponse
      ? [message.commit]
      : [],
  );
  assert.ok(answers.length > 0 && answers.every((commit) => commit === 0));
  await stores.close();
});

test('replica read: a response without a sender, as a TiKV leader with a lease builds it, completes the read', async () => {
  const stores = await TestStores.open({
    count: 3,
    onSend: (messages) => {
      for (const { message } of messages) if (message?.msgType === MessageType.MsgReadIndexResp) message.from = 0;
    },
  });
  const leader = must(stores.leader(1), 'a leader');
  const { store, kv } = stores.node((stores.nodeOf(leader).store.storeId % 3) + 1);
  const context = stores.contextOf(must(store.peers.get(1), 'a follower'));
  context.replicaRead = true;
  const grant = kv.read(context);
  assert.ok(grant.kind === 'wait');
  let outcome = 'waiting';
  grant.onReady(({ kind }) => {
    outcome = kind;
  });
  await stores.advance(100);
  assert.equal(outcome, 'snapshot');
  await stores.close();
});

test('transfer: a TiKV peer is told to campaign only after it has applied the last configuration change', async () => {
  const sent: number[] = [];
  const stores = await TestStores.open({
    count: 3,
    onSend: (messages) => sent.push(...messages.map(({ message }) => message?.msgType ?? -1)),
  });
  const leader = must(stores.leader(1), 'a leader');
  const { store } = stores.nodeOf(leader);
  const storeId = (store.storeId % 3) + 1;
  const target = must(stores.node(storeId).store.peers.get(1), 'a follower');
  store.remoteStores.kindOf = (id) => (id === storeId ? 'tikv' : 'current');
  const transferLeader = { peer: newPeer(target.peerId, storeId) };
  const order = AdminRequest.decode(AdminRequest.encode({ cmdType: AdminCmdType.TransferLeader, transferLeader }));

  stores.deaf.add(`1/${storeId}`);
  assert.equal(await stores.admin(leader, order), undefined);
  const lagging = new Message();
  lagging.msgType = MessageType.MsgTransferLeader;
  lagging.from = target.peerId;
  lagging.to = leader.peerId;
  lagging.logTerm = leader.term;
  lagging.index = leader.raft.lastConfChangeIndex - 1;
  stores.deliver(target, leader, lagging);
  assert.equal(await stores.put(leader, [[utf8('k'), utf8('1')]]), undefined);
  assert.ok(sent.includes(MessageType.MsgTransferLeader) && !sent.includes(MessageType.MsgTimeoutNow));

  stores.deaf.clear();
  await stores.advance(300);
  assert.equal(await stores.admin(leader, order), undefined);
  await stores.advance(100);
  assert.equal(stores.leader(1), target);
  await stores.close();
});

test('transfer: an incoming voter acknowledges the offer of a leader that is being demoted', async () => {
  const acknowledging: number[] = [];
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const { storeId } = stores.nodeOf(leader).store;
  const { store } = stores.node((storeId % 3) + 1);
  const target = must(store.peers.get(1), 'a follower');
  const add = store.outbox.add.bind(store.outbox);
  store.outbox.add = (peer, message) => {
    if (message.msgType === MessageType.MsgTransferLeader) acknowledging.push(message.from);
    else add(peer, message);
  };
  const offerAfter = async (...peers: MetaPeer[]): Promise<void> => {
    const changes = peers.map((peer) => ({
      changeType: peer.role === PeerRole.Learner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode,
      peer,
    }));
    const request = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } });
    assert.equal(await stores.admin(leader, AdminRequest.decode(request)), undefined);
    await stores.advance(300);
    const offer = { msgType: MessageType.MsgTransferLeader, from: leader.peerId, to: target.peerId };
    stores.deliver(leader, target, Object.assign(new Message(), offer, { logTerm: leader.term }));
    await stores.settle();
  };
  await offerAfter(newPeer(target.peerId, store.storeId, PeerRole.Learner));
  assert.deepEqual(acknowledging, []);
  await offerAfter(newPeer(target.peerId, store.storeId), newPeer(leader.peerId, storeId, PeerRole.Learner));
  assert.equal(peerById(target.region, target.peerId)?.role, PeerRole.IncomingVoter);
  assert.deepEqual(acknowledging, [target.peerId]);
  await stores.close();
});
