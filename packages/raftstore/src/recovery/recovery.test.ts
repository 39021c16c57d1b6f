import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { PeerRole } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { TestStores } from '../testing/test-stores.ts';
import { Recovery } from './recovery.ts';

function plan(step: number, init: pdpb.RecoveryPlanInit): pdpb.RecoveryPlan {
  return pdpb.RecoveryPlan.decode(pdpb.RecoveryPlan.encode({ step, ...init }));
}

async function applyPlan(
  recovery: Recovery,
  stores: TestStores,
  wanted: pdpb.RecoveryPlan,
): Promise<pdpb.StoreReportInit> {
  let report: pdpb.StoreReportInit | undefined;
  recovery.start(wanted, (made) => {
    report = made;
  });
  await stores.until(() => report !== undefined);
  return must(report, 'a report');
}

test('recovery: the only surviving store of three accepts writes again and keeps all acknowledged data', async () => {
  const stores = await TestStores.open({ count: 3 });
  const leader = must(stores.leader(1), 'a leader');
  const left = leader === stores.node(1).store.peers.get(1) ? 2 : 1;
  assert.equal(await stores.put(leader, [[utf8('before'), utf8('v')]]), undefined);
  const lost = [1, 2, 3].filter((id) => id !== left);
  for (const id of lost) stores.cut.add(id);
  await stores.advance(3000);
  assert.equal(stores.leader(1), undefined);

  const { store, engine } = stores.node(left);
  const recovery = new Recovery(store);
  const first = await applyPlan(recovery, stores, plan(1, {}));
  assert.equal(first.peerReports?.[0]?.isForceLeader, false);
  const forced = await applyPlan(
    recovery,
    stores,
    plan(2, { forceLeader: { failedStores: lost, enterForceLeaders: [1] } }),
  );
  assert.deepEqual([forced.step, forced.peerReports?.[0]?.isForceLeader], [2, true]);
  const survivor = must(store.peers.get(1), 'region 1');
  const refused = await stores.put(survivor, [[utf8('meanwhile'), utf8('v')]]);
  assert.equal(refused?.recoveryInProgress?.regionId, 1);

  const failedVoters = survivor.region.peers.filter(({ storeId }) => lost.includes(storeId));
  await applyPlan(recovery, stores, plan(3, { demotes: [{ regionId: 1, failedVoters }] }));
  const roles = Object.fromEntries(survivor.region.peers.map(({ storeId, role }) => [storeId, role]));
  assert.deepEqual(roles, { ...Object.fromEntries(lost.map((id) => [id, PeerRole.Learner])), [left]: PeerRole.Voter });
  await stores.until(() => stores.leader(1) === survivor);
  assert.equal(await stores.put(survivor, [[utf8('after'), utf8('v')]]), undefined);
  using snapshot = engine.snapshot();
  for (const key of ['before', 'after']) assert.notEqual(snapshot.get(CF.default, dataKey(utf8(key))), undefined, key);
});

test('recovery: a restarted store reports regions whose uncommitted entries are only on disk', async () => {
  const ids = Array.from({ length: 30 }, (_, i) => i + 1);
  const stores = await TestStores.open({ count: 3, regions: ids.length });
  await stores.until(() => ids.every((id) => stores.leader(id)?.raft.committedInTerm === true));
  const leaders = ids.map((id) => must(stores.leader(id), 'a leader'));
  for (const id of [1, 2, 3]) stores.cut.add(id);
  for (const leader of leaders) void stores.put(leader, [[leader.region.startKey, utf8('v')]]);
  await stores.advance(100);
  const led = leaders.filter((leader) => stores.nodeOf(leader) === stores.node(1)).length;
  assert.ok(led > 1);
  await stores.restart(1);
  const { peerReports = [] } = await applyPlan(new Recovery(stores.node(1).store), stores, plan(1, {}));
  const uncommitted = peerReports.filter(({ raftState }) => raftState?.lastIndex !== raftState?.hardState?.commit);
  assert.equal(uncommitted.length, led);
});

test('recovery: a region that has its quorum is left alone, and empty ranges get a region', async () => {
  const stores = await TestStores.open({ count: 3, regions: 2 });
  const leader = must(stores.leader(1), 'a leader');
  const lost = leader.region.peers.filter(({ id }) => id !== leader.peerId).slice(0, 1);
  const { storeId } = must(
    leader.region.peers.find(({ id }) => id === leader.peerId),
    'itself',
  );
  const failedStores = lost.map((peer) => peer.storeId);
  const { store } = stores.node(storeId);
  const recovery = new Recovery(store);
  const report = await applyPlan(recovery, stores, plan(1, { forceLeader: { failedStores, enterForceLeaders: [1] } }));
  assert.deepEqual(
    report.peerReports?.map(({ isForceLeader }) => isForceLeader),
    [false, false],
  );

  const { startKey, endKey } = must(store.peers.get(2), 'region 2').region;
  await applyPlan(recovery, stores, plan(2, { tombstones: [2] }));
  assert.equal(store.peers.has(2), false);
  const peers = [{ id: 901, storeId, role: PeerRole.Voter }];
  const region = { id: 900, startKey, endKey, regionEpoch: { confVer: 1, version: 1 }, peers };
  await applyPlan(recovery, stores, plan(3, { creates: [region, { ...region, id: 902 }] }));
  assert.equal(store.peers.has(902), false, 'where another region is by now');
  await stores.until(() => store.peers.get(900)?.isLeader === true);
});
