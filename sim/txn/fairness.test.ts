/**
 * Processes at unequal distances from the cluster contend for one key or one queue. Each must get at least half of an
 * equal share, and no call may fail.
 */
import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { type Client, type ClientEnv, connect } from '@tessera/client';
import { type Env, sleep } from '@tessera/env';
import { type Database, type KvTransaction, open } from '@tessera/kv';
import type { CalmCluster } from '../clusters/calm-cluster.ts';
import { pdEndpoints } from '../clusters/product-nodes.ts';
import { durationMs, replicatedCluster } from '../clusters/replicated-cluster.ts';

interface Member {
  readonly db: Database;
  readonly env: Env;
  readonly index: number;
}

type Step = (member: Member) => Promise<unknown>;

const SERIALIZABLE = { isolation: 'serializable' } as const;
/** The round-trip times of the processes, and the number of concurrent callers in each. */
const LAYOUTS = [
  { roundTripsMs: [0, 20], callers: 1 },
  { roundTripsMs: [0, 0, 2, 10], callers: 1 },
  { roundTripsMs: [0, 1, 50], callers: 4 },
];
const COMMITS_EACH = 20;

let cluster: CalmCluster;
const errors: unknown[] = [];

before(async () => {
  cluster = await replicatedCluster({ seed: Number(process.env['FAIRNESS_SEED'] ?? 1) });
  cluster.setLatency(0, 0);
});
after(() => cluster.close());

async function join(t: TestContext, roundTripsMs: readonly number[]): Promise<Member[]> {
  const members: Member[] = [];
  for (const [index, roundTripMs] of roundTripsMs.entries()) {
    const { env } = cluster.addClientMachine(roundTripMs);
    const options = {
      env: env as Env,
      app: t.name.replaceAll('/', ' '),
      onError: (error: unknown) => void errors.push(error),
    };
    const db = await cluster.wait(open(`tessera://${pdEndpoints(undefined)}`, options));
    members.push({ db, env: env as Env, index });
  }
  return members;
}

async function leave(members: readonly Member[]): Promise<void> {
  await cluster.wait(Promise.all(members.map(({ db }) => db.close())));
  assert.deepEqual(errors.splice(0), []);
}

function assertFair(t: TestContext, counts: readonly number[]): void {
  const total = counts.reduce((sum, count) => sum + count);
  t.diagnostic(`shares: ${counts.join(', ')}`);
  assert.ok(Math.min(...counts) >= total / counts.length / 2, `shares: ${counts.join(', ')}`);
}

/**
 * Runs `step` in loops, and returns how often each process completed it. It counts from the time at which all have
 * completed one step, because a near process cannot know of a far one before that has lost its first conflicts.
 */
async function race(
  members: readonly Member[],
  callers: number,
  step: Step,
): Promise<{ counts: number[]; all: number }> {
  const counts = members.map(() => 0);
  const arrived = new Set<Member>();
  let [counted, all] = [0, 0];
  const loop = async (member: Member): Promise<void> => {
    while (counted < COMMITS_EACH * members.length) {
      await step(member);
      assert.ok(++all < 5000, 'a process has not completed one step');
      if (arrived.add(member).size < members.length) continue;
      counts[member.index] = (counts[member.index] ?? 0) + 1;
      counted++;
    }
  };
  await cluster.wait(Promise.all(members.flatMap((member) => Array.from({ length: callers }, () => loop(member)))));
  return { counts, all };
}

async function raise(tx: KvTransaction, key: string): Promise<number> {
  const next = ((await tx.get<number>(key)) ?? 0) + 1;
  await tx.set(key, next);
  return next;
}

const counter = async (db: Database): Promise<unknown> => await db.get('n');
const sumOf = (entries: readonly { value: unknown }[]): number =>
  entries.reduce((n, { value }) => n + Number(value), 0);

/** Each workload has a step, and a query that returns the number of steps that have taken effect. */
const WORKLOADS: Record<string, readonly [Step, (db: Database) => Promise<unknown>]> = {
  increments: [({ db }) => db.increment('n'), counter],
  transactions: [({ db }) => db.transaction((tx) => raise(tx, 'n'), { maxAttempts: 10 }), counter],
  'inserts that share a counter': [
    ({ db }) => db.transaction(async (tx) => tx.set(['invoice', await raise(tx, 'n')], 1)),
    async (db) => (await db.list({ prefix: ['invoice'] }).toArray()).length,
  ],
  'serializable transactions': [({ db }) => db.transaction((tx) => raise(tx, 'n'), SERIALIZABLE), counter],
  'serializable transactions that read what the others write': [
    ({ db, index }) =>
      db.transaction(async (tx) => {
        const values = await tx.getMany<number>([0, 1, 2, 3]);
        await tx.set(index, Math.max(...values.map((value) => value ?? 0)) + 1);
      }, SERIALIZABLE),
    async (db) => Math.max(...(await db.getMany<number>([0, 1, 2, 3])).map((value) => value ?? 0)),
  ],
  'serializable transactions that scan a range and insert into it': [
    ({ db }) =>
      db.transaction(async (tx) => {
        const entries = await tx.list({ prefix: ['seat'] }).toArray();
        for (const { key } of entries) await tx.delete(key);
        await tx.set(['seat', db.newId()], sumOf(entries) + 1);
      }, SERIALIZABLE),
    async (db) => sumOf(await db.list({ prefix: ['seat'] }).toArray()),
  ],
};

for (const { roundTripsMs, callers } of LAYOUTS) {
  const layout = `round trips of ${roundTripsMs.join(', ')} ms`;
  for (const [title, [step, effects]] of Object.entries(WORKLOADS)) {
    test(`fairness: ${title}, with ${layout}`, async (t) => {
      const members = await join(t, roundTripsMs);
      const { counts, all } = await race(members, callers, step);
      assertFair(t, counts);
      assert.equal(await cluster.wait(effects((members[0] as Member).db)), all);
      await leave(members);
    });
  }

  for (const handlerMs of [0, 20]) {
    test(`fairness: consumers whose jobs take ${handlerMs} ms, with ${layout}`, async (t) => {
      const members = await join(t, roundTripsMs);
      const { db } = members[0] as Member;
      const fill = db.transaction(async (tx) => {
        for (let i = 0; i < 1000; i++) await db.queue('q').within(tx).enqueue(i);
      });
      await cluster.wait(fill);
      const counts = members.map(() => 0);
      const [arrived, handled] = [new Set<number>(), new Set<unknown>()];
      let counted = 0;
      for (const { db, env, index } of members) {
        const handle = async ({ value }: { readonly value: unknown }): Promise<void> => {
          assert.ok(!handled.has(value), 'a job is delivered once');
          handled.add(value);
          if (handlerMs > 0) await sleep(env.clock, handlerMs);
          if (arrived.add(index).size < members.length) return;
          counts[index] = (counts[index] ?? 0) + 1;
          counted++;
        };
        db.queue('q').consume(handle, { concurrency: callers });
      }
      assert.ok(await cluster.pass(60_000, () => counted >= COMMITS_EACH * members.length), `${counts}`);
      assertFair(t, counts);
      await leave(members);
    });
  }
}

async function incrementMs({ db }: Member): Promise<number> {
  const startMs = cluster.scheduler.nowMs;
  for (let i = 0; i < 20; i++) await cluster.wait(db.transaction((tx) => tx.increment('n')));
  return (cluster.scheduler.nowMs - startMs) / 20;
}

test('fairness: a writer is as fast as before once its rival has stopped', async (t) => {
  const members = await join(t, [2, 10]);
  const near = members[0] as Member;
  await incrementMs(near);
  const beforeMs = await incrementMs(near);
  await race(members, 1, ({ db }) => db.increment('n'));
  await incrementMs(near);
  await incrementMs(near);
  assert.ok((await incrementMs(near)) < 1.05 * beforeMs);
  await leave(members);
});

test('fairness: a process that dies in its turn delays the others for less than a second', async () => {
  const { scheduler } = cluster;
  const write = (client: Client): Promise<void> => client.transaction((txn) => txn.put('contended', 'value'));
  const start = (env: ClientEnv): Promise<Client> =>
    cluster.wait(connect({ pdEndpoints: pdEndpoints(undefined), env }));
  using near = await start(cluster.addClientMachine(2).env);
  for (const afterMs of [200, 207, 214]) {
    const { env, process } = cluster.addClientMachine(5);
    const far = await start(env);
    const writeUntilKilled = async (): Promise<void> => {
      for (;;) await write(far);
    };
    void writeUntilKilled();
    env.clock.setTimer(afterMs, () => process.kill());
    let longestMs = 0;
    for (const endMs = scheduler.nowMs + 800; scheduler.nowMs < endMs;) {
      longestMs = Math.max(longestMs, await durationMs(cluster, write(near)));
    }
    assert.ok(longestMs > 200 && longestMs < 1000, `${longestMs} ms`);
  }
});
