import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { AdminCmdType, AdminRequest } from '@tessera/proto/raft_cmdpb';
import { hasQuorumWithout } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import { TestStores } from '../testing/test-stores.ts';
import { Recovery } from './recovery.ts';

function plan(step: number, init: pdpb.RecoveryPlanInit): pdpb.RecoveryPlan {
  return pdpb.RecoveryPlan.decode(pdpb.RecoveryPlan.encode({ step, ...init }));
}

/** Runs PD's plans on the surviving store until every region has a quorum. */
async function recover(stores: TestStores, left: number, lost: readonly number[]): Promise<void> {
  const { store } = stores.node(left);
  const recovery = new Recovery(store);
  const isLost = ({ storeId }: MetaPeer): boolean => lost.includes(storeId);
  const broken = (): Peer[] =>
    [...store.peers.values()].filter(({ region }) => !hasQuorumWithout(region.peers, isLost));
  const applyPlan = async (step: number, wanted: pdpb.RecoveryPlanInit): Promise<void> => {
    let isDone = false;
    recovery.start(plan(step, wanted), () => {
      isDone = true;
    });
    await stores.until(() => isDone);
  };
  for (let step = 1; broken().length > 0; step += 2) {
    assert.ok(step < 10, 'recovered in a few rounds');
    const enterForceLeaders = broken().map(({ region }) => region.id);
    await applyPlan(step, { forceLeader: { failedStores: [...lost], enterForceLeaders } });
    const demotes = broken().map(({ region }) => ({ regionId: region.id, failedVoters: region.peers.filter(isLost) }));
    await applyPlan(step + 1, { demotes });
  }
}

for (const left of [1, 2, 3]) {
  test(`recovery: two regions that were being merged serve all keys again from store ${left} alone`, async () => {
    const stores = await TestStores.open({ count: 3, regions: 2, config: { mergeCheckTicks: 2 } });
    await stores.until(() => stores.leader(1) !== undefined && stores.leader(2) !== undefined);
    const [source, target] = [must(stores.leader(1), 'a source'), must(stores.leader(2), 'a target')];
    assert.equal(await stores.put(source, [[utf8('000000a'), utf8('v')]]), undefined);
    // Prepared everywhere, committed nowhere.
    const held = [...stores.nodes.values()].map(({ store }) => store.merging);
    for (const merging of held) merging.check = () => {};
    const order = { cmdType: AdminCmdType.PrepareMerge, prepareMerge: { target: target.region } };
    const request = AdminRequest.decode(AdminRequest.encode(order));
    assert.equal(await stores.admin(source, request), undefined);
    const { store } = stores.node(left);
    await stores.until(() => store.peers.get(1)?.merge !== undefined);
    const lost = [1, 2, 3].filter((id) => id !== left);
    for (const id of lost) stores.cut.add(id);
    // If it leads the target, it now proposes CommitMerge, which no other store receives.
    for (const merging of held) Reflect.deleteProperty(merging, 'check');
    await stores.advance(3000);

    await recover(stores, left, lost);
    await stores.until(() => [...store.peers.values()].every((peer) => peer.isLeader && !peer.merging));
    const regions = [...store.peers.values()].map(({ region }) => region);
    regions.sort((a, b) => Buffer.compare(a.startKey, b.startKey));
    assert.deepEqual([regions[0]?.startKey.length, regions.at(-1)?.endKey.length], [0, 0]);
    for (const region of regions) {
      assert.deepEqual(
        region.peers.filter(({ role }) => role === PeerRole.Voter).map(({ storeId }) => storeId),
        [left],
      );
    }
    const first = must(store.peers.get(regions[0]?.id ?? 0), 'who has the first key');
    assert.equal(await stores.put(first, [[utf8('000000b'), utf8('v')]]), undefined);
    await stores.close();
  });
}

test('recovery: a store with only learners becomes the voter of their regions', async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const left = leader === stores.node(3).store.peers.get(1) ? 2 : 3;
  const peer = must(
    leader.region.peers.find(({ storeId }) => storeId === left),
    'a member',
  );
  const learner = { ...peer, role: PeerRole.Learner };
  const changePeerV2 = { changes: [{ changeType: ConfChangeType.AddLearnerNode, peer: learner }] };
  const order = AdminRequest.encode({ cmdType: AdminCmdType.ChangePeerV2, changePeerV2 });
  assert.equal(await stores.admin(leader, AdminRequest.decode(order)), undefined);
  assert.equal(await stores.put(leader, [[utf8('before'), utf8('v')]]), undefined);
  const { store, engine } = stores.node(left);
  await stores.until(() => store.peers.get(1)?.applied === leader.applied);
  const lost = [1, 2, 3].filter((id) => id !== left);
  for (const id of lost) stores.cut.add(id);
  await stores.advance(3000);
  await recover(stores, left, lost);
  await stores.until(() => store.peers.get(1)?.isLeader === true);
  assert.equal(await stores.put(must(store.peers.get(1), 'it'), [[utf8('after'), utf8('v')]]), undefined);
  using snapshot = engine.snapshot();
  for (const key of ['before', 'after']) assert.notEqual(snapshot.get(CF.default, dataKey(utf8(key))), undefined, key);
  await stores.close();
});
