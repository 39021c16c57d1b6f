import assert from 'node:assert/strict';
import { test } from 'node:test';
import { open, PermanentJobError, type Queue, RetryJobError } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, pause, scenario } = await startScenarios();
const { clock } = cluster.env;
const take = async <T>(queue: Queue<T>) => (await queue.take()) ?? assert.fail('no job');

scenario(
  "jobs: the producer's attempts and backoff hold for a worker with others, also after a revival",
  async (db, another) => {
    const producer = db.queue('q', { maxAttempts: 2, backoffMs: 100 });
    const id = await producer.enqueue('queue');
    await producer.enqueue('own', { maxAttempts: 3 });
    await producer.repeat('r', 'repeat', { everyMs: 4000, maxAttempts: 1 });
    await db.queue('q').enqueue('plain', { backoffMs: 0 });
    const runs: Record<string, number> = {};
    const worker = (await another()).queue<string>('q', { maxAttempts: 5, backoffMs: 60_000 });
    await using _ = worker.consume(({ value }) => assert.fail(`${(runs[value] = (runs[value] ?? 0) + 1)}`));
    await pause(3000);
    await producer.revive(id);
    await pause(6000);
    assert.deepEqual(runs, { queue: 4, own: 3, plain: 5, repeat: 2 });
    cluster.errors.splice(0);
  },
);

scenario('jobs: a handler chooses the delay of a retry, and whether it uses an attempt', async (db) => {
  const queue = db.queue('q', { maxAttempts: 2, backoffMs: 1 });
  await queue.enqueue(1);
  const runs: [attempt: number, second: number][] = [];
  const beganMs = clock.monotonicMs();
  queue.consume(({ attempt }) => {
    runs.push([attempt, Math.floor((clock.monotonicMs() - beganMs + 100) / 2000) * 2]);
    throw new RetryJobError('429', { delayMs: 2000 * runs.length, usesAttempt: runs.length % 2 === 0 });
  });
  await pause(14_000);
  assert.deepEqual(runs, [
    [1, 0],
    [1, 2],
    [2, 6],
    [2, 12],
  ]);
  assert.deepEqual([(await queue.dead())[0]?.error, cluster.errors.splice(0).length], ['RetryJobError: 429', 2]);
  assert.throws(() => new RetryJobError('429', { delayMs: Number('soon') }), /delayMs must be/);
  assert.throws(() => new RetryJobError({ delayMs: 1 } as never), /the message must be/);
});

scenario('jobs: a caller waits for a result, which is kept for the chosen time', async (db, another) => {
  const queue = db.queue<{ n: bigint }>('q', { keepCompletedMs: 5000 });
  const id = await queue.enqueue({ n: 20n });
  await assert.rejects(queue.result(id, { timeoutMs: 300 }), {
    name: 'DeadlineExceededError',
    message: /still waiting/,
  });
  await assert.rejects(queue.result(id, { signal: AbortSignal.abort() }), { name: 'AbortedError' });
  const worker = (await another()).queue<{ n: bigint }>('q');
  await using _ = worker.consume(({ value }) => (value.n < 0n ? new URL('a:b') : new Map([['n', ++value.n]])));
  assert.deepEqual(await queue.result(id), new Map([['n', 21n]]));
  const { jobs } = await queue.list({ state: 'completed' });
  assert.partialDeepStrictEqual(jobs, [{ id, state: 'completed', value: { n: 20n }, attempts: 1 }]);
  assert.deepEqual([(await queue.list()).jobs, await queue.cancel(id), await queue.get(id)], [[], false, jobs[0]]);

  const unstorable = await queue.enqueue({ n: -1n });
  await assert.rejects(queue.result(unstorable), { reason: 'dead', message: /its result cannot be stored.*URL/ });
  assert.ok(cluster.errors.pop() instanceof PermanentJobError && (await queue.discard(unstorable)));
  // The result of a job that is not kept is ignored.
  const plain = await db.queue('q').enqueue({ n: -1n }, { delayMs: 500 });
  await assert.rejects(db.queue('q').result(plain), /enqueue it with keepCompletedMs/);
  await assert.rejects(
    db.transaction((tx) => queue.within(tx).result(id)),
    /cannot be part of a transaction/,
  );

  await pause(5000);
  await assert.rejects(queue.result(id), { name: 'JobResultError', reason: 'missing' });
  assert.deepEqual((await queue.list({ state: 'completed' })).jobs, []);
  await db.removeExpired();
  assert.deepEqual(await db.queues(), []);
});

scenario(
  'jobs: a result commits with the transaction that acknowledges, and closing ends a wait',
  async (db, another) => {
    const queue = db.queue('q');
    const id = await queue.enqueue(1, { keepCompletedMs: 1000 });
    await queue.enqueue(2);
    const [kept, plain] = [await take(queue), await take(queue)];
    const other = await another();
    await Promise.all([
      assert.rejects(other.queue('q').result(id), { name: 'ClosedError' }),
      pause(100).then(() => other.close()),
    ]);
    await assert.rejects(plain.ack({ result: 1 }), /cannot have a result/);
    await db.transaction((tx) => kept.within(tx).ack({ result: 'done' }));
    assert.equal(await queue.result(id), 'done');
  },
);

scenario('repeat: an occurrence knows its scheduled time, however late and often it runs', async (db) => {
  const queue = db.queue('q', { backoffMs: 0 });
  await queue.repeat('r', 1, { cron: '*/10 * * * * *' });
  const dueMs = Math.ceil((clock.wallMs() + 1) / 10_000) * 10_000;
  await pause(35_000);
  const first = await take(queue);
  await first.fail(new RetryJobError('later', { delayMs: 2000, usesAttempt: false }));
  await queue.repeat('r', 1, { cron: '*/10 * * * * *' });
  assert.equal(await queue.take(), undefined);
  await pause(2100);
  const second = await take(queue);
  await second.fail(new PermanentJobError('failed'));
  await queue.revive(first.id);
  const times = [first, second, await take(queue)].map(({ scheduledAt }) => Number(scheduledAt));
  assert.deepEqual(times, [dueMs, dueMs, dueMs]);
});

scenario('jobs: the last change of a key always gets a run, and runs of one key never overlap', async (db, another) => {
  const [handles, seen] = [[db, await another(), await another()], [] as number[]];
  let running = 0;
  const handler = async ({ value }: { value: number }): Promise<void> => {
    assert.equal(++running, 1);
    await pause(200);
    seen.push(value);
    running--;
  };
  const consumers = handles.map((one) => one.queue<number>('q').consume(handler, { concurrency: 3 }));
  for (let i = 1; i <= 40; i++) {
    await handles[i % 3]?.queue('q').enqueue(i, { dedupeKey: 'k', rerun: true });
    await pause((i * 7) % 60);
  }
  await pause(1000);
  await Promise.all(consumers.map((consumer) => consumer.stop()));
  assert.deepEqual([seen.at(-1), seen, await db.queues()], [40, seen.toSorted((a, b) => a - b), []]);
  assert.ok(seen.length < 15, `${seen.length} runs`);
  await assert.rejects(db.queue('q').enqueue(1, { rerun: true }), /needs a dedupeKey/);
});

scenario('jobs: a rerun waits for a job of any duration', async (db) => {
  const queue = db.queue('q', { leaseMs: 1e6 });
  await queue.enqueue('first', { dedupeKey: 'k' });
  const first = await take(queue);
  const id = await queue.enqueue('second', { dedupeKey: 'k', rerun: true });
  await pause(61_000);
  assert.deepEqual([await queue.take(), (await queue.get(id))?.state], [undefined, 'delayed']);
  await first.fail(new PermanentJobError('failed'));
  assert.deepEqual([await queue.revive(first.id), (await take(queue)).id], [false, id]);
});

test('counts: the stores count a large queue, also in a keyspace and within a transaction', async () => {
  for (const options of [{}, { keyspace: 'DEFAULT' }]) {
    await using db = await open(':memory:', options);
    const queue = db.queue('q', { leaseMs: 1e6 });
    await db.transaction(async (tx) => {
      const own = queue.within(tx);
      for (let i = 0; i < 1900; i++) await own.enqueue(i, { delayMs: i < 1200 ? 0 : 1000 * i });
      for (let i = 0; i < 600; i++) {
        const job = await take(own);
        if (i % 2 === 0) await job.within(tx).fail(new PermanentJobError('failed'));
      }
      assert.deepEqual(await own.counts(), { waiting: 600, delayed: 700, active: 300, dead: 300 });
    });
    assert.deepEqual(await queue.counts(), { waiting: 600, delayed: 700, active: 300, dead: 300 });
    let attempts = 0;
    await db.transaction(async (tx) => {
      await tx.set('waiting', (await queue.within(tx).counts()).waiting);
      if (++attempts === 1)
        await tx.outside(async () =>
          queue.cancel(`${(await queue.list({ state: 'waiting', limit: 500 })).jobs[499]?.id}`),
        );
    });
    assert.equal(await db.get('waiting'), 599);
  }
});
