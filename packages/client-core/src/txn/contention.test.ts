import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { sleep } from '@tessera/env';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';

test('client.transaction: a slow retry delays the other retries of its key only for its lease', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const committed: string[] = [];
  const write = async (name: string, firstMs: number, retryMs: number): Promise<void> => {
    let attempts = 0;
    await client.transaction(async (txn) => {
      await txn.put('key', name);
      await sleep(cluster.env.clock, ++attempts === 1 ? firstMs : retryMs);
    });
    committed.push(name);
  };
  await cluster.until(Promise.all([write('first', 0, 0), write('slow', 10, 1000), write('quick', 20, 1)]));
  assert.deepEqual(committed, ['first', 'quick', 'slow']);
  await cluster.stop();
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
