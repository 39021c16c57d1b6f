/**
 * Concurrent follower reads of a few keys that async-commit and one-phase transactions keep changing, while the leader
 * is partitioned together with one follower. Every read must return the last version committed at its timestamp.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import { ClientError, connect } from '@tessera/client';
import { sleep } from '@tessera/env';
import { MessageType } from '@tessera/raft';
import { TxnStorage } from '@tessera/storage';
import { CalmCluster } from '../clusters/calm-cluster.ts';
import { pdEndpoints } from '../clusters/product-nodes.ts';
import { onPeers } from '../mutants/mutant-tools.ts';

const KEYS = ['a', 'b', 'c'];
const MACHINES = [1, 2, 3, 4, 5];

interface Version {
  readonly key: string;
  readonly ts: bigint;
  readonly value: number;
}

async function wrongReads(seed: number, partitions: boolean): Promise<Version[]> {
  let isPartitioned = false;
  // The first leader does not notice the partition, so only its lease protects the reads.
  const restore = onPeers(({ raft }, { storeId }) => {
    for (const name of ['tick', 'stepDown'] as const) {
      const original = raft[name].bind(raft);
      raft[name] = () => (isPartitioned && storeId === 1 ? undefined : original());
    }
  });
  const cluster = await CalmCluster.start({
    seed,
    pd: { 'replication.max-replicas': 5, 'schedule.leader-schedule-limit': 0 },
    stores: MACHINES.map((id) => ({ 'server.labels': { host: `h${id}` } })),
  });
  const { prng } = cluster;
  await cluster.pass(5000);
  cluster.setLatency(2, 4);
  const { env } = cluster.addClientMachine(0);
  const newClient = () => cluster.wait(connect({ pdEndpoints: pdEndpoints(), env, timeoutMs: 500 }));
  const client = await newClient();
  let writer = client;
  const [commits, reads]: [Version[], Version[]] = [[], []];
  let [isRunning, pauseMs, counter] = [true, 10, 0];
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    while (isRunning) {
      await step().catch((error: unknown) => assert.ok(error instanceof ClientError, String(error)));
      await sleep(env.clock, prng.int(0, pauseMs));
    }
  };
  const write = async (key: string): Promise<void> => {
    // A pending write would leave a lock on the deposed leader, which hides a missing lease.
    if (isPartitioned && writer === client) return;
    // With causal consistency, only the leader's maxTs keeps a commit above the earlier reads.
    const txn = await writer.begin({ asyncCommit: true, onePc: prng.chance(0.5), causalConsistency: true });
    const value = ++counter;
    await txn.put(key, String(value));
    await sleep(env.clock, prng.int(0, 20));
    commits.push({ key, value, ts: await txn.commit() });
  };
  const read = async (): Promise<void> => {
    const key = prng.pick(KEYS);
    const snapshot = await prng.pick([client, writer]).snapshot(undefined, { replicaRead: 'follower' });
    const found = await snapshot.get(key);
    reads.push({ key, ts: snapshot.ts, value: found === undefined ? 0 : Number(fromUtf8(found)) });
  };
  const callers = [...KEYS.map((key) => repeat(() => write(key))), ...Array.from({ length: 12 }, () => repeat(read))];
  await cluster.pass(partitions ? 400 : 250);
  if (partitions) {
    [pauseMs, isPartitioned] = [1000, true];
    await cluster.pass(200);
    for (const machine of MACHINES.slice(0, 2)) cluster.partition(machine, MACHINES.slice(2), 7000);
    await cluster.pass(5000);
    // A new client finds the new leader, and takes the stores of the minority for its followers.
    writer = await newClient();
    pauseMs = 100;
    await cluster.pass(1000);
  }
  isRunning = isPartitioned = false;
  await cluster.wait(Promise.all(callers));
  for (const one of new Set([client, writer])) await cluster.wait(one.close());
  await cluster.close();
  restore();
  assert.ok(reads.length > 100 && commits.length > 10, `${reads.length} reads, ${commits.length} commits`);
  // The values of a key increase. A commit with an unknown outcome has no record, and may or may not be seen.
  return reads.filter(({ key, ts, value }) =>
    commits.some((commit) => commit.key === key && commit.ts <= ts !== commit.value <= value),
  );
}

test('follower reads: they see exactly the commits up to their timestamp', async () => {
  assert.deepEqual(await wrongReads(1, true), []);
});

test('follower reads: the check detects a leader that ignores its in-memory locks', async (t) => {
  t.mock.method(TxnStorage.prototype, 'checkMemoryLocks', function (this: TxnStorage, _: unknown, ts: bigint) {
    this.concurrency.updateMaxTs(ts);
  });
  assert.notDeepEqual(await wrongReads(1, false), []);
});

test('follower reads: the check detects a leader that does not raise maxTs', async (t) => {
  const check = TxnStorage.prototype.checkMemoryLocks;
  t.mock.method(
    TxnStorage.prototype,
    'checkMemoryLocks',
    function (this: TxnStorage, ...args: Parameters<typeof check>) {
      this.concurrency.updateMaxTs = () => {};
      const lock = check.apply(this, args);
      Reflect.deleteProperty(this.concurrency, 'updateMaxTs');
      return lock;
    },
  );
  assert.notDeepEqual(await wrongReads(1, false), []);
});

test('follower reads: the check detects a deposed leader that responds without a lease', async (t) => {
  t.after(
    onPeers(({ raft }) => {
      const step = raft.step.bind(raft);
      raft.step = (message) => {
        const [request] = message.entries;
        if (message.msgType !== MessageType.MsgReadIndex || request === undefined || !raft.isLeader)
          return step(message);
        raft.confirmReadUnderLease(message.from, request.data);
        return 'ok';
      };
    }),
  );
  assert.notDeepEqual(await wrongReads(1, true), []);
});
