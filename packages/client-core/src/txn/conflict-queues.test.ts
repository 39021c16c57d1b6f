import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { sleep } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { ConflictQueues, type QueueMember } from './conflict-queues.ts';

const settle = async (): Promise<void> => {
  for (let i = 0; i < 10; i++) await undefined;
};

test('conflict queues: transactions that lost on a key retry one at a time, oldest first', async () => {
  const clock = new ManualClock(0);
  const queues = new ConflictQueues(clock);
  const members = Array.from({ length: 4 }, () => queues.newMember());
  const order: number[] = [];
  const ask = (at: number, key = 'k'): void => {
    const member = members[at] as QueueMember;
    void member.waitForSlice(member.lose(utf8(key)), undefined).then(() => order.push(at));
  };
  for (const at of [2, 3, 1]) ask(at);
  await settle();
  assert.deepEqual(order, [2]);
  ask(0, 'other');
  ask(2);
  await settle();
  assert.deepEqual(order, [2, 0, 1], 'it lost again, and stands behind the older one');
  clock.advance(49);
  await settle();
  assert.equal(order.length, 3);
  clock.advance(1);
  await settle();
  assert.deepEqual(order, [2, 0, 1, 2], 'work that takes long holds nobody up');
  assert.deepEqual(queues.contended([{ key: utf8('k') }]), { key: utf8('k'), isPrefix: false });
  members[1]?.end();
  members[2]?.end();
  await settle();
  assert.deepEqual(order, [2, 0, 1, 2, 3]);
  for (const member of members) member.end();
  assert.equal(queues.isEmpty, true);
});

test('conflict queues: an aborted waiter leaves the queue', async () => {
  const queues = new ConflictQueues(new ManualClock(0));
  const [first, second, third] = [queues.newMember(), queues.newMember(), queues.newMember()];
  const claim = { key: utf8('k'), isPrefix: false };
  await first.waitForSlice(claim, undefined);
  const aborting = new AbortController();
  const waiting = second.waitForSlice(claim, aborting.signal);
  const last = third.waitForSlice(claim, undefined);
  aborting.abort(new Error('enough'));
  await assert.rejects(waiting, /enough/);
  second.end();
  first.end();
  await last;
});

test('client.transaction: optimistic and pessimistic writers of one key are served in order', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  for (const pessimistic of [false, true]) {
    const key = `counter ${pessimistic}`;
    const commits = new Array<number>(20).fill(0);
    let total = 0;
    const write = async (_: unknown, writer: number): Promise<void> => {
      while (total < 200) {
        await client.transaction(
          async (txn) => {
            const value = pessimistic ? await txn.getForUpdate(key) : await txn.get(key);
            await txn.put(key, String(Number(fromUtf8(value ?? utf8('0'))) + 1));
          },
          { pessimistic },
        );
        commits[writer] = (commits[writer] as number) + 1;
        total++;
      }
    };
    await cluster.until(Promise.all(commits.map(write)));
    assert.equal(fromUtf8((await (await client.snapshot()).get(key)) ?? utf8('')), String(total));
    assert.ok(Math.max(...commits) - Math.min(...commits) <= 2, `${pessimistic}: ${commits.join(' ')}`);
  }
  await cluster.stop();
});

test('conflict queues: a transaction that lost on several keys queues on their common prefix', async () => {
  const queues = new ConflictQueues(new ManualClock(0));
  const [unlucky, other] = [queues.newMember(), queues.newMember()];
  assert.deepEqual(unlucky.lose(utf8('job/17')), { key: utf8('job/17'), isPrefix: false });
  assert.deepEqual(unlucky.lose(utf8('job/18')), { key: utf8('job/18'), isPrefix: false });
  const range = unlucky.lose(utf8('job/19'));
  assert.deepEqual(range, { key: utf8('job/1'), isPrefix: true });
  await unlucky.waitForSlice(range, undefined);
  assert.deepEqual(queues.contended([{ key: utf8('job/10') }]), range);
  let isRunning = false;
  const waitForSlice = other.waitForSlice(other.lose(utf8('job/12')), undefined).then(() => {
    isRunning = true;
  });
  await settle();
  assert.equal(isRunning, false);
  unlucky.end();
  await waitForSlice;
  other.end();
  assert.equal(queues.isEmpty, true);
});

test('client.transaction: many workers claim jobs from one queue without exhausting their attempts', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const random = new Prng(1);
  const jobs = Array.from({ length: 200 }, (_, i) => `job/${String(i).padStart(4, '0')}`);
  const fill = client.transaction(async (txn) => {
    for (const job of jobs) await txn.put(job, 'new');
  });
  await cluster.until(fill);
  const taken: string[] = [];
  const take = async (): Promise<string | undefined> =>
    await client.transaction(async (txn) => {
      for await (const { key } of txn.scan({ start: 'job/', end: 'job0', limit: 1 })) {
        await sleep(cluster.env.clock, random.int(0, 20));
        await txn.delete(key);
        return fromUtf8(key);
      }
      return undefined;
    });
  const work = async (): Promise<void> => {
    for (let job = await take(); job !== undefined; job = await take()) taken.push(job);
  };
  await cluster.until(Promise.all(Array.from({ length: 30 }, work)));
  assert.deepEqual(taken.toSorted(), jobs);
  await cluster.stop();
});

test('client.transaction: inserts that share a counter need few attempts, whichever key reports the conflict', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const random = new Prng(1);
  const insert = async (_: unknown, i: number): Promise<number> => {
    await sleep(cluster.env.clock, 2 * i);
    let attempts = 0;
    await client.transaction(async (txn) => {
      attempts++;
      const id = Number(fromUtf8((await txn.get('sequence')) ?? utf8('0'))) + 1;
      await sleep(cluster.env.clock, random.int(1, 30));
      // The new row sorts first, so every conflict is reported on another key.
      await txn.put(`row/${id}`, '');
      await txn.put('sequence', String(id));
    });
    return attempts;
  };
  const attempts = await cluster.until(Promise.all(Array.from({ length: 100 }, insert)));
  assert.ok(Math.max(...attempts) <= 3, `attempts: ${attempts.join(' ')}`);
  await cluster.stop();
});
