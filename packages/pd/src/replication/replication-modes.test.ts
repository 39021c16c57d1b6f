import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { DRAutoSyncState, RegionReplicationState, ReplicationMode } from '@tessera/proto/replication_modepb';
import { Fixture, REGION, STORE } from '../testing/fixture.ts';

const PATH = '/pd/api/v1/config/replication-mode';

/** Two stores in the primary data center and one in the DR data center, with one region on all three. */
class TwoCentres {
  readonly fixture: Fixture;
  /** The stores that send heartbeats. */
  readonly up = new Set([1, 2, 3]);
  order: pdpb.StoreHeartbeatResponse['replicationStatus'];

  constructor(fixture: Fixture) {
    this.fixture = fixture;
  }

  static async start(): Promise<TwoCentres> {
    const centres = new TwoCentres(await Fixture.bootstrapped());
    for (const id of centres.up) {
      const labels = [{ key: 'dc', value: id === 3 ? 'b' : 'a' }];
      await centres.fixture.call(pdpb.PD.PutStore, { store: { ...STORE, id, address: `127.0.0.1:2016${id}`, labels } });
    }
    return centres;
  }

  get state(): DRAutoSyncState | undefined {
    return this.order?.drAutoSync?.state;
  }

  /** Sends periodic store heartbeats that confirm the current state. */
  async pass(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i += 5) {
      for (const storeId of this.up) {
        const { drAutoSync } = this.order ?? {};
        const drAutosyncStatus = drAutoSync && { state: drAutoSync.state, stateId: drAutoSync.stateId };
        const answer = await this.fixture.call(pdpb.PD.StoreHeartbeat, { stats: { storeId }, drAutosyncStatus });
        this.order = answer.replicationStatus;
      }
      await this.fixture.pass(5000);
    }
  }

  /** Reports that both data centers have caught up for the region. */
  async syncRegion(): Promise<void> {
    const stream = this.fixture.stream(pdpb.PD.RegionHeartbeat);
    const stateId = this.order?.drAutoSync?.stateId;
    const replicationStatus = { state: RegionReplicationState.INTEGRITY_OVER_LABEL, stateId };
    const leader = { id: 3, storeId: 1 };
    stream.send({ header: this.fixture.header, region: REGION, leader, replicationStatus });
    await this.fixture.pass(1000);
    stream.cancel();
  }
}

test('replication modes: switches to async when all primary stores confirm, and back to sync when regions have caught up', async () => {
  const centres = await TwoCentres.start();
  const { fixture } = centres;
  try {
    await centres.pass(5);
    assert.equal(centres.order?.mode, ReplicationMode.MAJORITY);
    const wanted = { 'replication-mode': 'dr-auto-sync', 'dr-auto-sync': { 'label-key': 'dc', primary: 'a', dr: 'b' } };
    assert.equal((await fixture.http(PATH, 'POST', wanted)).status, 200);
    await centres.pass(100);
    assert.equal(centres.state, DRAutoSyncState.SYNC);
    const first = centres.order?.drAutoSync?.stateId ?? 0;

    centres.up.delete(3);
    // The last response is 55 s after the store's last heartbeat, and `wait-store-timeout` is 60 s.
    await centres.pass(55);
    assert.equal(centres.state, DRAutoSyncState.SYNC, 'it may come back yet');
    await centres.pass(5);
    centres.up.delete(2);
    await centres.pass(5);
    centres.up.add(2);
    await centres.pass(30);
    assert.equal(centres.state, DRAutoSyncState.ASYNC);
    assert.deepEqual(centres.order?.drAutoSync?.availableStores, [1, 2]);
    assert.ok((centres.order?.drAutoSync?.stateId ?? 0) > first + 1, 'the stores had to wait for each other before');

    // The state file remains readable after a disaster.
    const file = JSON.parse(fromUtf8(await fixture.env.disk.readFile('pd/DR_STATE')));
    const { state: kept, state_id: id, available_stores: stores } = file;
    assert.deepEqual([kept, id, stores], ['async', centres.order?.drAutoSync?.stateId, [1, 2]]);

    centres.up.add(3);
    await centres.pass(20);
    assert.equal(centres.state, DRAutoSyncState.SYNC_RECOVER);
    await centres.pass(20);
    assert.equal(centres.state, DRAutoSyncState.SYNC_RECOVER, 'the region lacks something there');
    const { json } = await fixture.http('/pd/api/v1/replication_mode/status');
    const { state, total_regions, synced_regions, acid_consistent } = (json as Record<string, Record<string, unknown>>)[
      'dr-auto-sync'
    ] as Record<string, unknown>;
    assert.deepEqual([state, total_regions, synced_regions, acid_consistent], ['sync_recover', 1, 0, false]);
    await centres.syncRegion();
    await centres.pass(10);
    assert.equal(centres.state, DRAutoSyncState.SYNC);
    const region = (await fixture.http('/pd/api/v1/region/id/2')).json as Record<string, Record<string, unknown>>;
    assert.equal(region['replication_status']?.['state_id'], centres.order?.drAutoSync?.stateId);

    // A new PD leader uses the same state ID for the same state.
    const before = centres.order;
    await fixture.restart();
    await centres.pass(5);
    assert.deepEqual(centres.order, before);
  } finally {
    await fixture.close();
  }
});

test('replication modes: the status shows majority mode as soon as the change is acknowledged', async () => {
  const centres = await TwoCentres.start();
  const { fixture } = centres;
  try {
    const wanted = { 'replication-mode': 'dr-auto-sync', 'dr-auto-sync': { 'label-key': 'dc', primary: 'a', dr: 'b' } };
    await fixture.http(PATH, 'POST', wanted);
    await centres.pass(100);
    assert.equal(centres.state, DRAutoSyncState.SYNC);
    await fixture.http(PATH, 'POST', { 'replication-mode': 'majority' });
    const status = await fixture.http('/pd/api/v1/replication_mode/status');
    assert.partialDeepStrictEqual(status.json, { mode: 'majority' });
  } finally {
    await fixture.close();
  }
});
