import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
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
