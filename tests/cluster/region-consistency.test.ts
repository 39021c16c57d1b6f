/** Debug.CheckRegionConsistency on three stores whose compaction filters have run at different times. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { must, utf8 } from '@tessera/base';
import { connect } from '@tessera/client';
import { sleep } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { GrpcClient, Status } from '@tessera/grpc';
import { DB, Debug } from '@tessera/proto/debugpb';
import { PD } from '@tessera/proto/pdpb';
import { Repair } from '@tessera/proto/tesserapb';
import { Tikv } from '@tessera/proto/tikvpb';
import { InProcessCluster } from '../support/in-process-cluster.ts';

const PD_ADDRESS = '127.0.0.1:2379';
/** Too long to be stored in a write record. */
const LONG = 'v'.repeat(300);

/** Runs `scenario` in virtual time. */
async function withCluster(
  api: 'V1' | 'V1ttl' | 'V2',
  scenario: (cluster: Awaited<ReturnType<typeof start>>) => Promise<void>,
) {
  const env = createMemoryEnv();
  let isDone = false;
  const work = (async () => {
    await using parts = new AsyncDisposableStack();
    await scenario(await start(env, api, parts));
  })();
  const done = (): void => {
    isDone = true;
  };
  work.then(done, done);
  for (await setImmediate(); !isDone; await setImmediate()) {
    assert.ok(env.clock.monotonicMs() < 30 * 60_000, 'the scenario hangs');
    env.clock.advance(100);
  }
  await work;
}

async function start(env: ReturnType<typeof createMemoryEnv>, api: 'V1' | 'V1ttl' | 'V2', parts: AsyncDisposableStack) {
  const pdConfig = { 'schedule.leader-schedule-limit': 0 };
  const storeConfig = { 'server.graceful-shutdown-timeout': '1s' };
  const cluster = parts.use(await InProcessCluster.start({ env, api, stores: 3, pdConfig, storeConfig }));
  const clientOf = (port: number) =>
    parts.adopt(new GrpcClient({ ...env, host: '127.0.0.1', port }), (one) => one.close());
  const stores = cluster.stores.map((store, i) => ({ store, grpc: clientOf(20_160 + i) }));
  const client = parts.use(await connect({ pdEndpoints: [PD_ADDRESS], env, apiVersion: api === 'V2' ? 2 : 1 }));
  const pdClient = clientOf(2379);
  const header = { clusterId: (await pdClient.unary(PD.GetMembers, {})).header?.clusterId ?? 0n };
  const regions = async () => (await pdClient.unary(PD.ScanRegions, { header })).regions;
  const isReplicated = async () =>
    (await regions()).every(
      ({ region, pendingPeers }) =>
        pendingPeers.length === 0 && region?.peers.filter(({ role }) => role === 0).length === 3,
    );
  while (!(await isReplicated())) await sleep(env.clock, 500);
  const [first] = await regions();
  const leader = must(
    stores.find(({ store }) => store.id === first?.leader?.storeId),
    'the region has a leader',
  );
  return {
    client,
    leader,
    follower: must(
      stores.find((one) => one !== leader),
      'the region has a follower',
    ),
    regionId: first?.region?.id ?? 0,
    checkAll: async () => {
      for (const { region, leader: peer } of await regions()) {
        await stores
          .find(({ store }) => store.id === peer?.storeId)
          ?.grpc.unary(Debug.CheckRegionConsistency, { regionId: region?.id ?? 0 });
      }
    },
    advanceSafePoint: async (safePoint: bigint) => {
      await pdClient.unary(PD.UpdateGCSafePoint, { header, safePoint });
      // A store uses a safe point only after it has known it for 15 s.
      await sleep(env.clock, 35_000);
    },
  };
}

async function entriesOf(grpc: GrpcClient): Promise<number> {
  const { properties } = await grpc.unary(Debug.GetRangeProperties, { startKey: utf8('z') });
  return properties.filter(({ key }) => key.endsWith('num_entries')).reduce((sum, { value }) => sum + Number(value), 0);
}

for (const api of ['V1', 'V1ttl', 'V2'] as const) {
  test(`consistency check: ${api} replicas pass after only one of them has removed garbage`, () =>
    withCluster(api, async ({ client, leader, follower, checkAll, advanceSafePoint }) => {
      const write = async (round: number): Promise<void> => {
        await client.raw.put('raw', `${round}`);
        await (round === 1 ? client.raw.delete('raw-deleted') : client.raw.put('raw-deleted', 'v'));
        if (api !== 'V1') await client.raw.put(`expiring-${round}`, 'v', { ttlSeconds: 5 });
        if (api === 'V1ttl') return;
        await client.transaction(async (txn) => {
          // More versions than one page holds.
          for (let i = 0; i < 300; i++)
            await (round === 1 && i % 3 === 0
              ? txn.delete(`k${i}`)
              : txn.put(`k${i}`, `${round}${i % 2 === 0 ? LONG : ''}`));
        });
      };
      await write(0);
      await write(1);
      const safePoint = await client.pd.getTimestamp();
      await client.raw.put('raw', 'above the safe point');
      await advanceSafePoint(safePoint);
      for (const cf of ['write', 'default']) await follower.grpc.unary(Debug.Compact, { db: DB.KV, cf });
      assert.ok((await entriesOf(follower.grpc)) < (await entriesOf(leader.grpc)), 'only one replica is compacted');
      await checkAll();
    }));
}

test('consistency check: a replica that lacks a key is reported, and its store keeps serving', () =>
  withCluster('V1', async ({ client, leader, follower, regionId, checkAll, advanceSafePoint }) => {
    await client.transaction((txn) => txn.put('lost', LONG));
    await advanceSafePoint(await client.pd.getTimestamp());
    await checkAll();
    await assert.rejects(leader.grpc.unary(Debug.CheckRegionConsistency, { regionId: 9999 }), {
      status: Status.NOT_FOUND,
    });
    await assert.rejects(follower.grpc.unary(Debug.CheckRegionConsistency, { regionId }), {
      status: Status.FAILED_PRECONDITION,
      message: new RegExp(`send the request to store ${leader.store.id}`),
    });
    await assert.rejects(follower.grpc.unary(Repair.GetChecksums, { regionId, index: 1 }), {
      status: Status.UNAVAILABLE,
    });
    await follower.grpc.unary(Tikv.UnsafeDestroyRange, { startKey: utf8('l'), endKey: utf8('m') });
    await assert.rejects(checkAll(), {
      status: Status.DATA_LOSS,
      message: new RegExp(`in the write CF, .*store ${follower.store.id} has 0 entries`),
    });
    await client.raw.put('after', 'v');
    assert.equal(await Promise.race([follower.store.stopped, 'running']), 'running');
    await follower.store.close();
    await assert.rejects(checkAll(), {
      status: Status.UNAVAILABLE,
      message: new RegExp(`store ${follower.store.id} returned no checksums`),
    });
  }));
