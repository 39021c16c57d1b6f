/** How long clients wait when a disk hangs or is slow, and what operators see. All times are virtual. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must } from '@tessera/base';
import { independentRaw } from '@tessera/client/testing/internals';
import type { CalmCluster } from '../clusters/calm-cluster.ts';
import { PD_ID, PD_PORT, StoreRegistry } from '../clusters/product-nodes.ts';
import {
  durationMs,
  except,
  leaderOf,
  regionOf,
  replicatedCluster,
  STORES,
  SteadyCalls,
} from '../clusters/replicated-cluster.ts';
import { hostOf } from '../world/sim-socket.ts';

const HANG = { operations: 'syncs', path: '/', delayMs: Number.POSITIVE_INFINITY } as const;
const STATUS_PORT = 20180;
const stores = STORES.map((machine) => ({
  'server.status-addr': `${hostOf(machine)}:${STATUS_PORT}`,
  'storage.flush-interval': 1000,
}));

const commits = (cluster: CalmCluster) =>
  new SteadyCalls(cluster, (i) => cluster.client.transaction((txn) => txn.put(`k${i}`, 'v')));

function assertServed(calls: SteadyCalls, limitMs: number, sinceMs = 0) {
  assert.deepEqual(calls.errors, []);
  assert.ok(calls.longestMs(sinceMs) <= limitMs, `a call took ${calls.longestMs(sinceMs)} ms`);
}

async function close(cluster: CalmCluster, machines = STORES) {
  for (const { diskSpeed } of [...cluster.pds, ...machines.map((id) => cluster.store(id))]) diskSpeed.fault = undefined;
  await cluster.close();
}

const HANGS = [
  { fault: HANG, limitMs: 3000, directory: '/store/raft-engine' },
  { fault: { ...HANG, operations: 'all' }, limitMs: 3000, directory: '/store/raft-engine' },
  { fault: { ...HANG, path: '/db' }, limitMs: 500, directory: '/store/db' },
] as const;

for (const { fault, limitMs, directory } of HANGS) {
  test(`disk failover: a store is reported, replaced and taken back if ${fault.operations} in ${fault.path} hang`, async () => {
    const cluster = await replicatedCluster({ stores });
    const machine = await leaderOf(cluster);
    const { id, leader } = await regionOf(cluster);
    const calls = [commits(cluster), new SteadyCalls(cluster, () => cluster.client.raw.get('k'))];
    await cluster.pass(500);
    cluster.store(machine).diskSpeed.fault = fault;
    await cluster.pass(9000);
    assert.notEqual(await leaderOf(cluster), machine);
    for (const one of calls) assertServed(one, limitMs);
    const problem = `the disk of ${directory} is stalled`;
    assert.deepEqual(await cluster.page(machine, STATUS_PORT, '/status'), { status: 503, text: `${problem}\n` });
    const metric = `tessera_disk_condition{condition="stalled",directory="${directory}"} 1`;
    assert.ok((await cluster.page(machine, STATUS_PORT, '/metrics')).text.includes(metric));
    assert.ok((await cluster.page(PD_ID, PD_PORT, '/dashboard/api/overview')).text.includes(problem));

    // A stall of this length must not start PD's eviction, which would outlast it by half an hour.
    calls[1]?.stop();
    await cluster.pass(90_000);
    cluster.store(machine).diskSpeed.fault = undefined;
    const healedMs = cluster.scheduler.nowMs;
    await cluster.pass(12_000);
    assert.deepEqual(await cluster.page(machine, STATUS_PORT, '/status'), { status: 200, text: '' });
    await cluster.http('/operators', { name: 'transfer-leader', region_id: id, to_store_id: leader.store_id });
    await cluster.pass(5000);
    assert.equal(await leaderOf(cluster), machine);
    assertServed(must(calls[0], 'commits'), 500, healedMs);
    await close(cluster);
  });
}

test('disk failover: a read that hangs in the thread pool is served by another replica', async () => {
  const cluster = await replicatedCluster();
  const machine = await leaderOf(cluster);
  const { id, leader } = await regionOf(cluster);
  // The restart flushes the key and empties the block cache.
  await cluster.wait(cluster.store(machine).stopGracefully());
  await cluster.wait(cluster.store(machine).start(new StoreRegistry()));
  await cluster.pass(3000);
  await cluster.http('/operators', { name: 'transfer-leader', region_id: id, to_store_id: leader.store_id });
  await cluster.pass(3000);
  assert.equal(await leaderOf(cluster), machine);
  cluster.store(machine).diskSpeed.fault = { ...HANG, operations: 'reads' };
  const waitedMs = await durationMs(cluster, cluster.client.raw.get('k'));
  assert.ok(waitedMs > 1000 && waitedMs < 3000, `${waitedMs} ms`);
  await close(cluster);
});

test('disk failover: commit latency recovers from a slow disk, and an idle store notices that the disk is fast again', async () => {
  const cluster = await replicatedCluster({ stores });
  const machine = await leaderOf(cluster);
  const calls = commits(cluster);
  const startMs = cluster.scheduler.nowMs;
  cluster.store(machine).diskSpeed.fault = { ...HANG, delayMs: 500 };
  await cluster.pass(30_000);
  assertServed(calls, 100, startMs + 7000);
  calls.stop();
  await cluster.pass(20_000);
  assert.match((await cluster.page(machine, STATUS_PORT, '/status')).text, /is slow/);
  cluster.store(machine).diskSpeed.fault = undefined;
  await cluster.pass(15_000);
  assert.equal((await cluster.page(machine, STATUS_PORT, '/status')).text, '');
  await close(cluster);
});

test('slow leader: reads do not wait for its syncs, and a power loss takes back nothing that they have seen', async () => {
  const cluster = await replicatedCluster();
  const { raw } = cluster.client;
  await cluster.wait(raw.put('counter', '0'));
  let acknowledged = 0;
  let seen = 0;
  const write = (): void => {
    const next = acknowledged + 1;
    raw.put('counter', String(next)).then(
      () => {
        acknowledged = next;
        write();
      },
      () => {},
    );
  };
  write();
  const reads = new SteadyCalls(cluster, async () => {
    const least = Math.max(seen, acknowledged);
    // A read of the writing client would wait for its own put.
    const value = Number(fromUtf8(must(await independentRaw(cluster.client).get('counter'), 'the counter')));
    assert.ok(value >= least, `read ${value} after ${least}`);
    seen = Math.max(seen, value);
  });
  for (const machine of STORES) cluster.store(machine).diskSpeed.fault = { ...HANG, delayMs: 30 };
  for (const slowMs of [1010, 1100]) {
    const leader = cluster.store(await leaderOf(cluster));
    const [startMs, before] = [cluster.scheduler.nowMs, acknowledged];
    leader.diskSpeed.fault = { ...HANG, delayMs: 170 };
    await cluster.pass(slowMs);
    assertServed(reads, 20, startMs);
    assert.ok(acknowledged > before);
    leader.crash();
    leader.diskSpeed.fault = { ...HANG, delayMs: 30 };
    await cluster.wait(leader.start(new StoreRegistry()));
    // A power loss may leave the connection half open, and a raw write is repeated only after keepalive has closed it.
    await cluster.pass(16_000);
  }
  assert.deepEqual(reads.errors, []);
  await close(cluster);
});

const leadersOf = async (cluster: CalmCluster) => [
  await leaderOf(cluster),
  (await cluster.http<{ name: string }>('/leader')).name,
];

for (const delayMs of [210, 500, 2000, Number.POSITIVE_INFINITY]) {
  test(`disk failover: no leader moves while all syncs take ${delayMs} ms`, async () => {
    const cluster = await replicatedCluster({ pds: 3 });
    const before = await leadersOf(cluster);
    const calls = new SteadyCalls(cluster, (i) => cluster.client.raw.put(`k${i}`, 'v'));
    for (const { diskSpeed } of [...cluster.pds, ...STORES.map((id) => cluster.store(id))]) {
      diskSpeed.fault = { ...HANG, delayMs };
    }
    for (let second = 0; second < 30; second++) {
      await cluster.pass(1000);
      assert.deepEqual(await leadersOf(cluster), before, `after ${second} s`);
    }
    if (Number.isFinite(delayMs)) assertServed(calls, 5 * delayMs);
    await close(cluster);
  });
}

for (const replicas of [1, 3]) {
  test(`disk failover: a leader of ${replicas} replicas stays if no quorum is left without its disk`, async () => {
    const cluster = await replicatedCluster({ stores: stores.slice(0, replicas) });
    const machine = await leaderOf(cluster);
    if (replicas === 3) cluster.store(must(except(machine)[0], 'a follower')).kill();
    cluster.store(machine).diskSpeed.fault = HANG;
    const write = cluster.client.raw.put('other', 'v');
    await cluster.pass(8000);
    assert.ok((await durationMs(cluster, cluster.client.raw.get('k'))) < 100);
    cluster.store(machine).diskSpeed.fault = undefined;
    assert.ok((await durationMs(cluster, write)) < 200);
    await close(cluster, [machine]);
  });
}

for (const operations of ['syncs', 'all'] as const) {
  test(`disk failover: a PD leader with the highest priority is replaced while ${operations} hang`, async () => {
    const cluster = await replicatedCluster({ pds: 3 });
    const calls = commits(cluster);
    await cluster.pass(500);
    const pd = must(
      cluster.pds.find((one) => one.grantsTimestamps),
      'a leader',
    );
    await cluster.http(`/members/name/pd${pd.id}`, { 'leader-priority': 5 });
    pd.diskSpeed.fault = { ...HANG, operations };
    await cluster.pass(70_000);
    assertServed(calls, 4000);
    const problem = 'the disk of /pd/journal is stalled';
    const health = await cluster.http<{ name: string; health: boolean; disk?: string }[]>('/health');
    assert.deepEqual(
      health.filter((one) => !one.health).map(({ name, disk }) => [name, disk]),
      [[`pd${pd.id}`, problem]],
    );
    for (const path of ['/pd/api/v2/readyz', '/dashboard/api/overview']) {
      assert.ok((await cluster.page(pd.id, PD_PORT, path)).text.includes(problem), path);
    }
    assert.match(
      (await cluster.page(pd.id, PD_PORT, '/metrics')).text,
      /condition="stalled",directory="\/pd\/journal"} 1/,
    );
    calls.stop();
    pd.diskSpeed.fault = undefined;
    await cluster.pass(80_000);
    assert.equal((await leadersOf(cluster))[1], `pd${pd.id}`);
    await close(cluster);
  });
}
