import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { batchSplit } from '../admin/split-check.ts';
import { receiveMessages } from '../inbound/receive.ts';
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
