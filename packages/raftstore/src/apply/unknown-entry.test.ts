import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { AdminCmdType, CmdType, RaftCmdRequest, type RaftCmdRequestInit } from '@tessera/proto/raft_cmdpb';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { Message, MessageType } from '@tessera/raft';
import type { RegionError } from '@tessera/storage';
import { receiveMessages } from '../inbound/receive.ts';
import type { Peer } from '../peer/peer.ts';
import { TestStores } from '../testing/test-stores.ts';

/** Proposes a command in TiKV's encoding that a Tessera leader would never propose. */
async function propose(stores: TestStores, peer: Peer, command: RaftCmdRequestInit): Promise<number> {
  const { id, regionEpoch, peers } = peer.region;
  const header = { regionId: id, regionEpoch, peer: peers[0], term: peer.term };
  assert.equal(peer.raft.propose(RaftCmdRequest.encode({ header, ...command })), 'ok');
  const index = peer.raft.lastIndex;
  stores.nodeOf(peer).store.markDirty(peer);
  await stores.advance(300);
  return index;
}

/** No version of TiKV proposes it. */
const UNKNOWN = { requests: [{ cmdType: CmdType.Prewrite, prewrite: {} }] };

function members(stores: TestStores, regionId: number): Peer[] {
  return [...stores.nodes.values()].map(({ store }) => must(store.peers.get(regionId), 'a member'));
}

async function readAt(stores: TestStores, peer: Peer): Promise<RegionError | undefined> {
  const context = stores.contextOf(peer);
  context.replicaRead = true;
  const grant = stores.nodeOf(peer).kv.read(context);
  if (grant.kind === 'refused') return grant.error;
  if (grant.kind !== 'wait') return undefined;
  let error: RegionError | undefined;
  let isOver = false;
  grant.onReady((answer) => {
    isOver = true;
    if (answer.kind === 'refused') error = answer.error;
  });
  await stores.until(() => isOver);
  return error;
}

test('apply: a peer halts before an unsupported entry, reports its index, and never serves as if it had applied it', async () => {
  const stores = await TestStores.open({ count: 3, regions: 2 });
  const leader = must(stores.leader(1), 'a leader');
  await stores.put(leader, [[utf8('000000a'), utf8('1')]]);
  const index = await propose(stores, leader, UNKNOWN);
  // Peers that missed the commit learn of it through an election.
  await stores.until(() => members(stores, 1).every(({ halted }) => halted !== undefined));
  for (const peer of members(stores, 1)) {
    assert.deepEqual([peer.halted?.index, peer.applied, peer.isLeader], [index, index - 1, false]);
    const error = await readAt(stores, peer);
    assert.match(error?.message ?? '', new RegExp(`stopped before entry ${index}: .*Prewrite`));
  }
  // The region elects no new leader, and the rest of the store is unaffected.
  await stores.advance(5000);
  assert.equal(stores.leader(1), undefined);
  const other = must(stores.leader(2), 'the other region has its leader');
  assert.equal(await stores.put(other, [[utf8('000001b'), utf8('2')]]), undefined);
  assert.equal(await readAt(stores, other), undefined);
  for (const { store } of stores.nodes.values()) assert.equal(store.stopped, false);
  await stores.close();
});

test('apply: a malformed admin command halts its replica, not the store', async () => {
  const commands = [
    { cmdType: AdminCmdType.CompactLog },
    { cmdType: AdminCmdType.BatchSplit },
    { cmdType: AdminCmdType.PrepareMerge, prepareMerge: { minIndex: 0 } },
    { cmdType: AdminCmdType.CommitMerge, commitMerge: { source: { id: 99 } } },
  ];
  for (const adminRequest of commands) {
    const stores = await TestStores.open({ count: 1 });
    const leader = must(stores.leader(1), 'a leader');
    const index = await propose(stores, leader, { adminRequest });
    assert.equal(leader.halted?.index, index);
    assert.equal(stores.nodeOf(leader).store.stopped, false);
    await stores.close();
  }
});

test('peer id 0 in a message or a split creates no peer and does not stop the store', async () => {
  const stores = await TestStores.open({ count: 1 });
  const leader = must(stores.leader(1), 'a leader');
  const { store } = stores.nodeOf(leader);
  const message = { msgType: MessageType.MsgHeartbeat, from: 5, term: 9 };
  const heartbeat = { regionId: 98, fromPeer: { id: 5, storeId: 7 }, toPeer: { storeId: store.storeId }, message };
  receiveMessages(store, [RaftMessage.decode(RaftMessage.encode(heartbeat))]);
  const splits = { requests: [{ splitKey: utf8('m'), newRegionId: 99, newPeerIds: [0] }] };
  await propose(stores, leader, { adminRequest: { cmdType: AdminCmdType.BatchSplit, splits } });
  assert.deepEqual([store.stopped, [...store.peers.keys()]], [false, [1]]);
  await stores.close();
});

test('apply: a halted peer resumes after a snapshot from its leader', async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const follower = must(
    members(stores, 1).find((peer) => peer !== leader),
    'a follower',
  );
  await stores.put(leader, [[utf8('k'), utf8('1')]]);
  await stores.advance(300);
  // Simulate an entry that only the other peers can apply.
  follower.halt(follower.applied + 1, 'it is of a later version');
  await stores.put(leader, [[utf8('k'), utf8('2')]]);
  assert.notEqual(follower.halted, undefined);
  await stores.until(() => follower.halted === undefined && !follower.installing);
  await stores.put(leader, [[utf8('l'), utf8('3')]]);
  assert.equal(await readAt(stores, follower), undefined);
  using snapshot = stores.nodeOf(follower).engine.snapshot();
  const stored = (key: string): string => fromUtf8(must(snapshot.get(CF.default, dataKey(utf8(key))), key));
  assert.deepEqual([stored('k'), stored('l')], ['2', '3']);
  // It may lead again.
  leader.raft.transferLeader(follower.peerId);
  stores.nodeOf(leader).store.markDirty(leader);
  await stores.until(() => stores.leader(1) === follower);
  await stores.close();
});

test('apply: a restarted peer halts at the same entry again', async () => {
  const stores = await TestStores.open({ count: 1 });
  const index = await propose(stores, must(stores.leader(1), 'a leader'), UNKNOWN);
  await stores.restart(1);
  await stores.until(() => members(stores, 1)[0]?.halted !== undefined);
  assert.deepEqual([members(stores, 1)[0]?.halted?.index, members(stores, 1)[0]?.applied], [index, index - 1]);
  await stores.close();
});

test('apply: a partly supported command has no effect, and later writes fail as undetermined', async () => {
  const stores = await TestStores.open({ count: 1 });
  const leader = must(stores.leader(1), 'a leader');
  const put = { cmdType: CmdType.Put, put: { cf: 'default', key: utf8('half'), value: utf8('x') } };
  const written: (RegionError | undefined)[] = [];
  const { engine } = stores.node(1);
  const both = propose(stores, leader, { requests: [put, ...UNKNOWN.requests] });
  leader.proposeAdmin(RaftCmdRequest.encode({}), 'nothing', { written: (error) => written.push(error) }, 0);
  await both;
  assert.match(written[0]?.undeterminedResult?.message ?? '', /stopped before entry/);
  using snapshot = engine.snapshot();
  assert.equal(snapshot.get(CF.default, dataKey(utf8('half'))), undefined);
  await stores.close();
});

test('apply: unsupported TiKV admin commands halt the peer, but commands without effect do not', async () => {
  for (const cmdType of [AdminCmdType.BatchSwitchWitness, 99]) {
    const stores = await TestStores.open({ count: 1 });
    const leader = must(stores.leader(1), 'a leader');
    const index = await propose(stores, leader, { adminRequest: { cmdType } });
    assert.equal(leader.halted?.index, index);
    await stores.close();
  }
  const stores = await TestStores.open({ count: 1 });
  const leader = must(stores.leader(1), 'a leader');
  const orders = [
    { cmdType: AdminCmdType.TransferLeader, transferLeader: { peer: { id: 999, storeId: 9 } } },
    { cmdType: AdminCmdType.ComputeHash, computeHash: { context: Uint8Array.of(1) } },
    { cmdType: AdminCmdType.VerifyHash, verifyHash: { index: 7, hash: utf8('none'), context: Uint8Array.of(1) } },
    { cmdType: AdminCmdType.UpdateGcPeer },
  ];
  for (const adminRequest of orders) assert.equal(await propose(stores, leader, { adminRequest }), leader.applied);
  assert.equal(await propose(stores, leader, {}), leader.applied);
  assert.equal(await stores.put(leader, [[utf8('k'), utf8('v')]]), undefined);
  await stores.close();
});

test('transfer: a follower acknowledges a TiKV transfer offer and the TransferLeader command that follows the locks', async () => {
  const sent: Message[] = [];
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const follower = must(
    members(stores, 1).find((peer) => peer !== leader),
    'a follower',
  );
  const { store } = stores.nodeOf(follower);
  const add = store.outbox.add.bind(store.outbox);
  store.outbox.add = (peer, message) => {
    if (message.msgType === MessageType.MsgTransferLeader) sent.push(message);
    else add(peer, message);
  };
  const offer = Object.assign(new Message(), {
    msgType: MessageType.MsgTransferLeader,
    from: leader.peerId,
    to: follower.peerId,
    logTerm: leader.term,
  });
  const { applied } = follower;
  stores.deliver(leader, follower, offer);
  stores.deliver(leader, follower, Object.assign(new Message(), offer, { logTerm: leader.term - 1 }));
  await stores.settle();
  const transferLeader = { peer: follower.region.peers.find(({ id }) => id === follower.peerId) };
  const adminRequest = { cmdType: AdminCmdType.TransferLeader, transferLeader };
  const index = await propose(stores, leader, { adminRequest });
  assert.deepEqual(
    sent.map((message) => [message.to, message.index, message.logTerm, message.term, [...message.context]]),
    [
      [leader.peerId, applied, leader.term, 0, []],
      [leader.peerId, index, leader.term, 0, [1]],
    ],
  );
  await stores.close();
});
