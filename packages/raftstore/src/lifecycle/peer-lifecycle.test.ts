import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { MessageType } from '@tessera/raft';
import { batchSplit } from '../admin/split-check.ts';
import { receiveMessages } from '../inbound/receive.ts';
import type { RaftStore } from '../raftstore.ts';
import { TestStores } from '../testing/test-stores.ts';

test('peer lifecycle: a split that replaces an uninitialized peer removes it from the merge sources', async (t) => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const { store } = stores.node((stores.nodeOf(leader).store.storeId % 3) + 1);
  const ended = t.mock.method(store.merging, 'ended');
  stores.deaf.add(`1/${store.storeId}`);
  const splits = { requests: [{ splitKey: utf8('m'), newRegionId: 2, newPeerIds: [201, 202, 203] }] };
  await stores.admin(leader, AdminRequest.decode(AdminRequest.encode({ cmdType: AdminCmdType.BatchSplit, splits })));
  await stores.until(() => store.peers.has(2));
  const early = must(store.peers.get(2), 'a peer that a message created');
  assert.equal(early.initialized, false);
  stores.deaf.clear();
  await stores.until(() => early.destroyed);
  assert.ok(ended.mock.calls.some(({ arguments: [peer] }) => peer === early));
  await stores.close();
});

test('peer lifecycle: a new region needs no election timeout if its pre-vote arrives before the followers apply the split', async (t) => {
  // The followers pause before they learn that the split is committed, and then receive all their messages at once.
  const delayed: RaftMessage[] = [];
  let splitIndex = Number.POSITIVE_INFINITY;
  const stores: TestStores = await TestStores.open({
    count: 3,
    onSend(messages) {
      const commitsSplit = messages.some(({ message }) => (message?.commit ?? 0) >= splitIndex);
      if (delayed.length === 0 && commitsSplit) for (const id of followers) stores.cut.add(id);
      if (delayed.length > 0 || commitsSplit) delayed.push(...messages);
    },
  });
  t.after(() => stores.close());
  const leader = must(stores.leader(1), 'a leader');
  const followers = [1, 2, 3].filter((id) => id !== stores.nodeOf(leader).store.storeId);
  await stores.advance(100);
  splitIndex = leader.applied + 1;
  await stores.admin(leader, batchSplit([utf8('m')], [{ newRegionId: 9, newPeerIds: [91, 92, 93] }], true));
  await stores.until(() => delayed.some(({ regionId }) => regionId === 9));
  stores.cut.clear();
  for (const id of followers) receiveMessages(stores.node(id).store, [...delayed]);
  await stores.advance(200);
  assert.notEqual(stores.leader(9), undefined);
});

/** Splits region 1, and delivers the commit of the split together with the vote request of the new region 9. */
async function splitWithEarlyVoteRequest(t: TestContext, beforeDelivery?: (store: RaftStore) => void) {
  const delayed: RaftMessage[] = [];
  let splitIndex = Number.POSITIVE_INFINITY;
  const isVoteRequest = ({ message }: RaftMessage): boolean => message?.msgType === MessageType.MsgRequestVote;
  const stores: TestStores = await TestStores.open({
    count: 3,
    onSend(messages) {
      const commitsSplit = messages.some(({ message }) => (message?.commit ?? 0) >= splitIndex);
      if (delayed.length === 0 && commitsSplit) for (const id of followers) stores.cut.add(id);
      if (delayed.length > 0 || commitsSplit) delayed.push(...messages);
    },
  });
  t.after(() => stores.close());
  const leader = must(stores.leader(1), 'a leader');
  const { store } = stores.nodeOf(leader);
  const followers = [1, 2, 3].filter((id) => id !== store.storeId);
  await stores.advance(100);
  splitIndex = leader.applied + 1;
  await stores.admin(leader, batchSplit([utf8('m')], [{ newRegionId: 9, newPeerIds: [91, 92, 93] }], true));
  await stores.until(() => delayed.some(({ regionId }) => regionId === 9));
  // Only the pre-votes get through, so uninitialized peers grant them.
  const preVotes = delayed.filter(({ regionId }) => regionId === 9);
  for (const id of followers) receiveMessages(stores.node(id).store, preVotes);
  await stores.until(() => delayed.some(({ toPeer }) => toPeer?.storeId === store.storeId));
  receiveMessages(store, [...delayed]);
  await stores.until(() => delayed.some(isVoteRequest));
  stores.cut.clear();
  const together = delayed.filter((message) => message.regionId === 1 || isVoteRequest(message));
  for (const id of followers) {
    beforeDelivery?.(stores.node(id).store);
    receiveMessages(stores.node(id).store, together);
  }
  return stores;
}

test('peer lifecycle: a new region needs no election timeout if its vote request arrives with the commit of the split', async (t) => {
  const stores = await splitWithEarlyVoteRequest(t);
  await stores.advance(200);
  assert.notEqual(stores.leader(9), undefined);
});

test('peer lifecycle: the vote of a peer that a split replaces is not granted before it is durable', async (t) => {
  const heldSyncs: (() => void)[] = [];
  const stores = await splitWithEarlyVoteRequest(t, ({ raftLog }) => {
    const flush = raftLog.flush.bind(raftLog);
    t.mock.method(raftLog, 'flush', (done: Parameters<typeof flush>[0]) => heldSyncs.push(() => flush(done)));
  });
  await stores.advance(200);
  assert.equal(stores.leader(9), undefined);
  t.mock.restoreAll();
  for (const sync of heldSyncs) sync();
  await stores.advance(200);
  assert.notEqual(stores.leader(9), undefined);
});

for (const rightDerive of [true, false]) {
  test(`peer lifecycle: a split at many keys creates its regions in small batches (rightDerive ${rightDerive})`, async (t) => {
    const stores = await TestStores.open({ count: 3 });
    t.after(() => stores.close());
    const leader = must(stores.leader(1), 'a leader');
    const { store } = stores.node((stores.nodeOf(leader).store.storeId % 3) + 1);
    const counts = [1];
    const write = store.applyContext.write.bind(store.applyContext);
    t.mock.method(store.applyContext, 'write', () => {
      counts.push([...store.peers.values()].filter(({ initialized }) => initialized).length);
      return write();
    });
    const keys = Array.from({ length: 100 }, (_, i) => utf8(`k${100 + i}`));
    const ids = keys.map((_, i) => ({ newRegionId: 1000 + i, newPeerIds: [2000 + i, 3000 + i, 4000 + i] }));
    assert.equal(await stores.admin(leader, batchSplit(keys, ids, rightDerive)), undefined);
    assert.deepEqual(rightDerive ? leader.region.startKey : leader.region.endKey, keys.at(rightDerive ? -1 : 0));
    await stores.until(() => counts.at(-1) === 101 && ids.every(({ newRegionId }) => stores.leader(newRegionId)));
    assert.deepEqual([...new Set(counts)], [1, 33, 65, 97, 101]);
    const bounds = ids.map(
      ({ newRegionId }) => store.peers.get(newRegionId)?.region[rightDerive ? 'endKey' : 'startKey'],
    );
    assert.deepEqual(bounds, keys);
  });
}
