import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { DRAutoSyncState, RegionReplicationState } from '@tessera/proto/replication_modepb';
import type { Peer } from '../peer/peer.ts';
import { TestStores } from '../testing/test-stores.ts';
import type { ReplicationMode } from './replication-mode.ts';

/** Stores 1 and 2 are in one data centre, 3 in the other. */
const GROUPS = new Map([
  [1, 1],
  [2, 1],
  [3, 2],
]);

class TwoCentres {
  readonly stores: TestStores;
  #stateId = 0;
  #writes = 0;

  constructor(stores: TestStores) {
    this.stores = stores;
  }

  order(state: DRAutoSyncState, available: readonly number[] = []): void {
    const mode: ReplicationMode = {
      state,
      stateId: ++this.#stateId,
      groups: GROUPS,
      availableStores: new Set(available),
    };
    for (const { store } of this.stores.nodes.values()) store.replicationMode.switchTo(mode);
  }

  /** A leader in the first data centre. */
  async leader(): Promise<Peer> {
    for (;;) {
      await this.stores.until(() => this.stores.leader(1) !== undefined);
      const leader = must(this.stores.leader(1), 'a leader');
      if (this.stores.nodeOf(leader).store.storeId !== 3) return leader;
      leader.raft.transferLeader(
        must(
          leader.region.peers.find(({ storeId }) => storeId === 1),
          'a peer',
        ).id,
      );
      this.stores.nodeOf(leader).store.markDirty(leader);
      await this.stores.advance(500);
    }
  }

  /** Whether a write is acknowledged within 300 ms. */
  async writes(): Promise<boolean> {
    let done = false;
    const write = this.stores.put(await this.leader(), [[utf8(`k${this.#writes++}`), utf8('v')]]);
    void write.then((error) => (done = error === undefined)).catch(() => undefined);
    await this.stores.advance(300);
    return done;
  }

  async state(): Promise<RegionReplicationState | undefined> {
    const leader = await this.leader();
    return this.stores.nodeOf(leader).store.replicationMode.statusOf(leader)?.state;
  }
}

test('replication mode: a write waits for the second data center, except in the async and sync_recover states', async () => {
  const centres = new TwoCentres(await TestStores.open({ count: 3, config: { logGcThreshold: 3 } }));
  const { stores } = centres;
  assert.equal(await centres.state(), undefined);
  centres.order(DRAutoSyncState.SYNC);
  assert.ok(await centres.writes());
  assert.equal(await centres.state(), RegionReplicationState.INTEGRITY_OVER_LABEL);

  stores.cut.add(3);
  assert.equal(await centres.writes(), false);
  centres.order(DRAutoSyncState.ASYNC_WAIT, [1, 2]);
  assert.equal(await centres.writes(), false, 'other stores may still rely on it');
  centres.order(DRAutoSyncState.ASYNC, [1, 2]);
  assert.ok(await centres.writes());
  stores.cut.delete(3);
  for (let i = 0; i < 4; i++) assert.ok(await centres.writes());
  const lag = async (): Promise<number> => {
    const leader = await centres.leader();
    const other = must(
      leader.region.peers.find(({ storeId }) => storeId === 3),
      'a peer',
    );
    return leader.raft.committed - leader.raft.matchOf(other.id);
  };
  assert.ok((await lag()) >= 4, 'unavailable stores receive no messages');
  assert.equal(await centres.state(), RegionReplicationState.SIMPLE_MAJORITY);

  stores.cut.add(3);
  centres.order(DRAutoSyncState.SYNC_RECOVER);
  assert.ok(await centres.writes(), 'it does not wait for what is still missing there');
  assert.equal(await centres.state(), RegionReplicationState.SIMPLE_MAJORITY);
  stores.cut.delete(3);
  await stores.advance(600);
  assert.ok(await centres.writes());
  assert.equal(await lag(), 0);
  assert.equal(await centres.state(), RegionReplicationState.INTEGRITY_OVER_LABEL);
  stores.cut.add(3);
  assert.equal(await centres.writes(), false, 'PD was informed that both have it, so both must');
  for (const { store } of stores.nodes.values()) store.replicationMode.switchTo(undefined);
  assert.ok(await centres.writes());
  await stores.close();
});
