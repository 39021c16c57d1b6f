import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { PeerRole, type RegionInit, StoreState } from '@tessera/proto/metapb';
import { type PeerReportInit, type RecoveryPlanInit, StoreReport } from '@tessera/proto/pdpb';
import { UnsafeRecovery } from './unsafe-recovery.ts';

/** Model peers on three stores, which execute plans immediately. */
class Model {
  nowMs = 0;
  readonly stores = [1, 2, 3].map((id) => ({
    id,
    state: StoreState.Up as StoreState,
    mayLive: id === 1,
    neverLeads: false,
  }));
  readonly peers = new Map<number, Map<number, PeerReportInit>>([1, 2, 3].map((id) => [id, new Map()]));
  readonly created: RegionInit[] = [];
  timelines = 0;
  #ids = 1000;
  readonly recovery = new UnsafeRecovery({
    log: silentLogger,
    nowMs: () => this.nowMs,
    wallMs: () => this.nowMs,
    stores: () => this.stores,
    bury: async (id) => {
      Object.assign(must(this.stores[id - 1], 'a store'), { state: StoreState.Tombstone });
    },
    beginTimeline: async () => {
      await Promise.resolve();
      this.timelines++;
    },
    takeId: () => this.#ids++,
    created: (region) => void this.created.push(region),
  });

  /** `on`: stores that have a peer, with the last index of each. */
  region(
    id: number,
    [start, end]: readonly [string, string],
    members: readonly number[],
    on: Record<number, number>,
    version = 1,
  ) {
    const peers = members.map((storeId) => ({ id: id * 10 + storeId, storeId, role: PeerRole.Voter }));
    const region = { id, startKey: utf8(start), endKey: utf8(end), regionEpoch: { confVer: 1, version }, peers };
    for (const [store, lastIndex] of Object.entries(on)) {
      const report = {
        regionState: { region },
        raftState: { lastIndex, hardState: { term: 6, commit: 5 } },
        appliedIndex: 5,
      };
      this.peers.get(Number(store))?.set(id, report);
    }
  }

  execute(storeId: number, { forceLeader, demotes = [], creates = [], tombstones = [] }: RecoveryPlanInit): void {
    const peers = must(this.peers.get(storeId), 'a store');
    if (forceLeader !== undefined || creates.length > 0)
      assert.equal(this.timelines, 1, 'the history records have the loss first');
    for (const id of forceLeader?.enterForceLeaders ?? []) peers.set(id, { ...peers.get(id), isForceLeader: true });
    for (const { regionId = 0, failedVoters = [] } of demotes) {
      const region = must(peers.get(regionId)?.regionState?.region, 'the region of a demotion');
      const lost = failedVoters.map(({ id }) => id);
      const left = (region.peers ?? []).map((one) =>
        lost.includes(one.id) ? { ...one, role: PeerRole.Learner } : one,
      );
      peers.set(regionId, {
        ...peers.get(regionId),
        regionState: {
          region: { ...region, peers: left, regionEpoch: { confVer: 2, version: region.regionEpoch?.version } },
        },
      });
    }
    for (const id of tombstones) peers.delete(id);
    for (const region of creates) peers.set(region.id ?? 0, { regionState: { region } });
    if (forceLeader === undefined) for (const [id, one] of peers) peers.set(id, { ...one, isForceLeader: false });
  }

  /** Sends heartbeats from the surviving stores until the recovery ends, and returns its output. */
  async run(): Promise<string[]> {
    const owed = new Map<number, StoreReport>();
    for (let round = 0; this.recovery.isRunning; round++) {
      assert.ok(round < 100, 'it ends');
      this.nowMs += 1000;
      await setImmediate();
      for (const { id, state } of this.stores) {
        if (state === StoreState.Tombstone) continue;
        const plan = this.recovery.heartbeat(id, owed.get(id));
        owed.delete(id);
        if (plan === undefined) continue;
        this.execute(id, plan);
        const peerReports = [...must(this.peers.get(id), 'a store').values()];
        owed.set(id, StoreReport.decode(StoreReport.encode({ step: plan.step, peerReports })));
      }
    }
    return this.recovery.show().map(({ info = '' }) => info.replace(/^Unsafe recovery (enters )?/, ''));
  }
}

const OPTIONS = { timeoutMs: 300_000, planTimeoutMs: 60_000, allowOverlap: false };

test('unsafe recovery: recovers a region that lost two of three replicas, skips one with a quorum, and fills a hole', async () => {
  const model = new Model();
  model.region(1, ['', 'f'], [1, 2, 3], { 1: 9 });
  model.region(2, ['f', 'm'], [1], { 1: 9 });
  model.region(3, ['m', 't'], [2, 3], {});
  model.region(4, ['t', ''], [1, 2, 3], { 1: 9 });
  assert.equal(await model.recovery.start({ ...OPTIONS, failedStores: [2, 3] }), undefined);
  const stages = ['collect report', 'force leader', 'demote failed voter', 'create empty region'].map(
    (name) => `${name} stage`,
  );
  assert.deepEqual(await model.run(), [...stages, 'Finished']);
  const regions = [...must(model.peers.get(1), 'store 1').values()].map(({ regionState }) => regionState?.region);
  const voters = regions.map((region) => region?.peers?.filter(({ role }) => role === PeerRole.Voter).length);
  assert.deepEqual(voters, [1, 1, 1, 1]);
  assert.deepEqual(
    model.created.map(({ startKey, endKey }) => [startKey, endKey].map((key) => fromUtf8(key as Uint8Array))),
    [['m', 't']],
  );
});

test('unsafe recovery: the peer with the longest log leads, and a superseded peer is tombstoned', async () => {
  const model = new Model();
  Object.assign(must(model.stores[2], 'store 3'), { state: StoreState.Tombstone });
  // Two of five peers survive, and store 2 has the longer log.
  model.region(1, ['', 'm'], [1, 2, 3, 4, 5], { 1: 9, 2: 12 }, 2);
  model.region(2, ['m', ''], [1, 2, 3, 4, 5], { 2: 12 }, 2);
  // Store 1 has not seen the split that made region 2.
  model.region(7, ['', ''], [1, 3, 4], { 1: 9 }, 1);
  assert.equal(await model.recovery.start({ ...OPTIONS, failedStores: undefined }), undefined);
  assert.equal(model.recovery.heartbeat(9, undefined), undefined, 'a store that nobody counts on');
  assert.equal(model.recovery.isRunning, true);
  assert.equal(await model.recovery.start({ ...OPTIONS, failedStores: [3] }), 'unsafe recovery is running');
  assert.equal(model.recovery.abort(), undefined);
  assert.match((await model.run()).at(-1) ?? '', /^Failed: aborted by operator/);
  assert.equal(await model.recovery.start({ ...OPTIONS, failedStores: undefined }), undefined);
  assert.equal((await model.run()).at(-1), 'Finished');
  assert.equal(model.peers.get(1)?.has(7), false);
  const { region } = must(model.peers.get(2)?.get(1)?.regionState, 'region 1 on store 2');
  assert.equal(region?.peers?.filter(({ role }) => role === PeerRole.Voter).length, 2);
});

test('unsafe recovery: TiFlash never leads, and its peers are tombstoned if they are alone or ahead', async () => {
  const model = new Model();
  Object.assign(must(model.stores[1], 'store 2'), { neverLeads: true });
  Object.assign(must(model.stores[2], 'store 3'), { state: StoreState.Tombstone });
  model.region(1, ['', 'm'], [1, 2, 3, 4, 5], { 1: 9, 2: 12 });
  model.region(2, ['m', ''], [2, 3, 4], { 2: 12 });
  assert.equal(await model.recovery.start({ ...OPTIONS, failedStores: undefined }), undefined);
  assert.deepEqual((await model.run()).slice(1, 3), ['tombstone TiFlash learner stage', 'force leader stage']);
  assert.equal(model.peers.get(2)?.size, 0);
  assert.equal(model.created.length, 1);
  assert.equal(model.created[0]?.peers?.[0]?.storeId, 1);
});

test('unsafe recovery: invalid stores are rejected, and a store that never reports is named in the failure', async () => {
  const model = new Model();
  const failures = [[], [1], [9]].map((failedStores) => model.recovery.start({ ...OPTIONS, failedStores }));
  assert.deepEqual(await Promise.all(failures), [
    'invalid input no store specified',
    'invalid input store 1 is up and connected, or was within the last 20 s',
    "invalid input store 9 doesn't exist",
  ]);
  assert.deepEqual(model.recovery.show(), [{ info: 'No on-going recovery.' }]);
  assert.equal(model.recovery.abort(), 'invalid input no ongoing unsafe recovery');
  await model.recovery.start({ ...OPTIONS, failedStores: [3] });
  model.nowMs = 300_001;
  model.recovery.show();
  model.nowMs += 120_001;
  const last = model.recovery.show().at(-1);
  assert.match(last?.info ?? '', /the recovery timed out/);
  assert.equal(model.recovery.isRunning, false);
});
