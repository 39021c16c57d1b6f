/** How long clients wait when the network separates a store from its peers or from PD. All times are virtual. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CalmCluster, CLIENT_ID } from '../clusters/calm-cluster.ts';
import { PD_ID } from '../clusters/product-nodes.ts';
import { durationMs, except, leaderOf, replicatedCluster } from '../clusters/replicated-cluster.ts';

test('availability: a write that waits at a partitioned leader is retried at the new leader', async () => {
  const cluster = await replicatedCluster();
  const leader = await leaderOf(cluster);
  cluster.partition(leader, except(leader), 30_000);
  const waitedMs = await durationMs(cluster, cluster.client.raw.put('k', 'during'));
  assert.ok(waitedMs < 4000, `${waitedMs} ms`);
  assert.equal(Buffer.from((await cluster.wait(cluster.client.raw.get('k'))) ?? []).toString(), 'during');
  await cluster.close();
});

/** Each injects a fault at the store on `machine`. */
const FAULTS: Readonly<Record<string, (cluster: CalmCluster, machine: number) => void>> = {
  'is killed': (cluster, machine) => cluster.store(machine).kill(),
  'is paused': (cluster, machine) => cluster.store(machine).process?.pause(),
  'is partitioned': (cluster, machine) => cluster.partition(machine, [...except(machine), PD_ID, CLIENT_ID], 30_000),
  'receives nothing from other stores': (cluster, machine) => cluster.deafen(machine, except(machine), 30_000),
  'is cut off from PD': (cluster, machine) => cluster.partition(machine, [PD_ID], 30_000),
};

/** The failing store leads all regions, so `AVAILABILITY_REGIONS=3334` stands for its share of 10,000. */
const REGIONS = Number(process.env['AVAILABILITY_REGIONS'] ?? 1);

for (const [fault, inject] of Object.entries(FAULTS)) {
  test(`availability: transactions continue soon after the leader's store ${fault}`, async (t) => {
    const cluster = await replicatedCluster();
    // All new regions precede the key `k`, so its region is the last one that a failover reaches on its own.
    for (let from = 1; from < REGIONS; from += 500) {
      const keys = Array.from({ length: Math.min(500, REGIONS - from) }, (_, i) => String(from + i).padStart(8, '0'));
      const encoded = keys.map((key) => `${Buffer.from(key).toString('hex')}ff0000000000000000f7`);
      await cluster.http('/regions/split', { split_keys: encoded, retry_limit: 10 });
    }
    await cluster.pass(3000);
    const leader = await leaderOf(cluster);
    const commitsMs = [cluster.scheduler.nowMs];
    let count = 0;
    cluster.every(100, () => {
      if (count === 60) return;
      const key = `k${count++}`;
      const committed = (): number => commitsMs.push(cluster.scheduler.nowMs);
      cluster.client.transaction(async (txn) => await txn.put(key, 'v')).then(committed, () => {});
    });
    await cluster.pass(500);
    inject(cluster, leader);
    await cluster.pass(5500);
    commitsMs.push(cluster.scheduler.nowMs);
    const gapMs = Math.max(...commitsMs.map((ms, i) => ms - (commitsMs[i - 1] ?? ms)));
    t.diagnostic(`longest gap: ${Math.round(gapMs)} ms`);
    assert.ok(gapMs <= (REGIONS === 1 ? 3000 : 5000), `${gapMs} ms`);
    cluster.store(leader).kill();
    await cluster.close();
  });
}

test('availability: a store that cannot reach PD transfers its leaders', async () => {
  const cluster = await replicatedCluster();
  const leader = await leaderOf(cluster);
  cluster.partition(leader, [PD_ID], 30_000);
  await cluster.pass(3000);
  assert.notEqual(await leaderOf(cluster), leader);
  const transaction = cluster.client.transaction(async (txn) => await txn.put('t', 'during'));
  assert.ok((await durationMs(cluster, transaction)) < 500);
  await cluster.close();
});

test('availability: no leader moves when PD itself fails and recovers', async () => {
  const cluster = await replicatedCluster();
  const leader = await leaderOf(cluster);
  for (const downMs of [1700, 2300, 20_000]) {
    cluster.pdGoes();
    await cluster.pass(downMs);
    await cluster.pdComesBack();
    await cluster.pass(10_000);
    assert.equal(await leaderOf(cluster), leader);
  }
  await cluster.close();
});

test('availability: stores reconnect to each other while PD is down', async () => {
  const cluster = await replicatedCluster();
  const followers = except(await leaderOf(cluster));
  cluster.pdGoes();
  for (const storeId of followers) {
    cluster.partition(storeId, except(storeId), 40_000);
    await cluster.pass(45_000);
  }
  await cluster.wait(cluster.client.raw.put('k', 'after'));
  await cluster.pdComesBack();
  await cluster.close();
});
