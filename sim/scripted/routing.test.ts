/** Clients with cached routes, while stores are replaced, restarted and restored. All times are virtual. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@tessera/base';
import { CalmCluster, CLIENT_ID } from '../clusters/calm-cluster.ts';
import { StoreRegistry } from '../clusters/product-nodes.ts';
import {
  durationMs,
  except,
  leaderOf,
  regionOf,
  replicatedCluster,
  STORES,
  SteadyCalls,
  untilVoters,
} from '../clusters/replicated-cluster.ts';
import { readFiles, writeFiles } from '../faults/log-faults.ts';

const start = (cluster: CalmCluster, machine: number) =>
  cluster.wait(cluster.store(machine).start(new StoreRegistry()));
const UNBALANCED = { 'schedule.leader-schedule-limit': 0, 'schedule.region-schedule-limit': 0 };

for (const seed of [1, 2, 3, 4]) {
  test(`routing: cached routes converge after random membership changes, seed ${seed}`, async () => {
    const machines = [1, 2, 3, 4, 5, 6];
    const cluster = await CalmCluster.start({ seed, pd: UNBALANCED, stores: machines.map(() => ({})), started: 1 });
    const { prng, client } = cluster;
    const commit = () => client.transaction((txn) => txn.put('k', 'v'));
    await cluster.wait(commit());
    for (const machine of machines.slice(1)) await start(cluster, machine);
    await untilVoters(cluster, 3);
    const { stores } = await cluster.http<{ stores: { store: { id: number } }[] }>('/stores');
    const ids = stores.map(({ store }) => store.id).sort((a, b) => a - b);
    let voters = [1];
    for (let round = 0; round < 4; round++) {
      // The new voters share no store, or some stores, with the route that the client has cached.
      const candidates = machines.filter((machine) => round % 2 === 1 || !voters.includes(machine));
      voters = [0, 1, 2].flatMap(() => candidates.splice(prng.int(0, candidates.length), 1));
      const wanted = voters.map((machine) => must(ids[machine - 1], 'a store id')).sort((a, b) => a - b);
      const current = async () => (await regionOf(cluster)).peers.map((peer) => peer.store_id).sort((a, b) => a - b);
      if ((await current()).join() !== wanted.join()) {
        const { id } = await regionOf(cluster);
        await cluster.http('/operators', {
          name: 'transfer-region',
          region_id: id,
          to_store_ids: wanted,
          peer_roles: wanted.map(() => 'voter'),
        });
      }
      await cluster.pass(20_000);
      assert.deepEqual(await current(), wanted);
      const gone = [...machines.filter((machine) => !voters.includes(machine)), prng.pick(voters)];
      const how = prng.pick(['kill', 'crash'] as const);
      for (const machine of gone) {
        if (how === 'crash') cluster.partition(machine, [CLIENT_ID], 15_000);
        cluster.store(machine)[how]();
      }
      const waitedMs = await durationMs(cluster, commit());
      assert.ok(waitedMs < 6000, `round ${round}, ${how}: ${waitedMs} ms`);
      for (const machine of gone) await start(cluster, machine);
      await cluster.pass(15_000);
    }
    await cluster.close();
  });
}

for (const seed of [1, 2, 3]) {
  test(`routing: a rolling restart fails no request and delays none by a second, seed ${seed}`, async () => {
    const cluster = await replicatedCluster({ seed, pd: { 'schedule.merge-schedule-limit': 0 } });
    const prefixes = [...'abcdefghijlm'];
    const keys = prefixes.map((prefix) => `${Buffer.from(prefix).toString('hex')}00000000000000f8`);
    await cluster.http('/regions/split', { split_keys: keys, retry_limit: 10 });
    await cluster.pass(10_000);
    // A compare-and-swap is not retried if its outcome is unknown.
    const calls = prefixes.map(
      (prefix) => new SteadyCalls(cluster, (i) => cluster.client.raw.compareAndSwap(`${prefix}/${i}`, undefined, 'v')),
    );
    for (const machine of [...STORES, ...STORES]) {
      await cluster.wait(cluster.store(machine).stopGracefully());
      await cluster.pass(cluster.prng.int(0, 3000));
      await start(cluster, machine);
      await cluster.pass(cluster.prng.pick([0, 0, 4000]));
    }
    await cluster.pass(2000);
    assert.deepEqual(
      calls.flatMap(({ errors }) => errors),
      [],
    );
    const longestMs = Math.max(...calls.map((one) => one.longestMs()));
    assert.ok(longestMs < 1000, `${longestMs} ms`);
    await cluster.close();
  });
}

test('routing: a stopping store stays in the quorum until the store that was restarted before it has caught up', async () => {
  const stores = STORES.map(() => ({ 'raftstore.raft-max-inflight-msgs': 1, 'raftstore.raft-max-size-per-msg': 1024 }));
  const cluster = await replicatedCluster({ stores });
  const [first = 0, second = 0] = except(await leaderOf(cluster));
  await cluster.wait(cluster.store(first).stopGracefully());
  for (let i = 0; i < 300; i++) await cluster.wait(cluster.client.raw.put(`k${i}`, new Uint8Array(1000)));
  await start(cluster, first);
  cluster.store(first).diskSpeed.fault = { operations: 'syncs', path: '/', delayMs: 10 };
  const calls = new SteadyCalls(cluster, () => cluster.client.raw.put('k', 'v'));
  await cluster.wait(cluster.store(second).stopGracefully());
  await cluster.pass(5000);
  assert.ok(calls.longestMs() < 1000, `${calls.longestMs()} ms`);
  await cluster.close();
});

test('routing: an older copy of a former only voter serves nothing while PD is down, and stops when PD returns', async () => {
  const cluster = await CalmCluster.start({ seed: 1, pd: UNBALANCED, stores: STORES.map(() => ({})), started: 1 });
  const { raw } = cluster.client;
  const first = cluster.store(1);
  await cluster.wait(raw.put('k', 'old'));
  const copy = await readFiles(first.disk);
  for (const machine of except(1)) await start(cluster, machine);
  await untilVoters(cluster, 3);
  await cluster.wait(raw.put('k', 'new'));
  await cluster.pass(2000);
  cluster.pdGoes();
  first.kill();
  await writeFiles(first.disk, copy);
  const served: unknown[] = [];
  const calls = new SteadyCalls(cluster, async (i) =>
    served.push(await (i % 2 === 0 ? raw.get('k') : raw.put('l', 'v'))),
  );
  await start(cluster, 1);
  await cluster.pass(5000);
  // The knowledge survives a restart in which no other store is reachable.
  first.kill();
  cluster.partition(1, except(1), 15_000);
  await start(cluster, 1);
  await cluster.pass(10_000);
  calls.stop();
  assert.deepEqual(served, []);
  await assert.rejects(async () => {
    await cluster.pdComesBack();
    await cluster.pass(20_000);
  }, /older copy from before region \d+ had other voters/);
});
