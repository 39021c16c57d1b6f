import assert from 'node:assert/strict';
import { channel } from 'node:diagnostics_channel';
import { Prng } from '@tessera/base';
import type { RateLimit, Span } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, pause, scenario } = await startScenarios();
const { clock } = cluster.env;
/** A handler starts a moment after its claim, and timestamps follow the clock in steps. */
const SLACK_MS = 70;

function assertWithin({ max, perMs }: RateLimit, startsMs: readonly number[], subject: string): void {
  for (let i = max; i < startsMs.length; i++) {
    const gapMs = (startsMs[i] as number) - (startsMs[i - max] as number);
    assert.ok(gapMs >= perMs - SLACK_MS, `${subject}: ${max + 1} jobs started within ${gapMs} ms`);
  }
}

for (let seed = 1; seed <= 6; seed++) {
  scenario(`rate limits: drawn limits hold across workers, and are used up (seed ${seed})`, async (db, another) => {
    const prng = new Prng(seed);
    const group = { max: prng.int(1, 5), perMs: prng.pick([500, 2000]) };
    const whole = seed % 2 === 0 ? { max: prng.int(3, 9), perMs: 1000 } : undefined;
    await db.queue('q').setRateLimits({ group, queue: whole });
    const starts: { group: string | undefined; atMs: number }[] = [];
    const consumers = [];
    for (let i = 0; i < 3; i++) {
      const handler = async ({ group, attempt }: { group: string | undefined; attempt: number }): Promise<void> => {
        starts.push({ group, atMs: clock.monotonicMs() });
        await pause(prng.int(0, 30));
        if (attempt === 1 && prng.chance(0.1)) throw new Error('failed');
        left--;
      };
      consumers.push((await another()).queue('q').consume(handler, { concurrency: prng.pick([1, 4]) }));
    }
    let left = 60;
    const beganMs = clock.monotonicMs();
    for (let i = 0; i < 60; i++) {
      const options = { group: ['a', 'a', 'b', 'c'][prng.int(0, 5)], priority: prng.pick([0, 0, 3]), backoffMs: 10 };
      await db.queue('q').enqueue(i, options);
    }
    while (left > 0) await pause(100);
    let neededMs = 0;
    for (const [name, own] of [...Map.groupBy(starts, (start) => start.group), ['all', starts] as const]) {
      const limit = name === 'all' ? whole : name && group;
      if (!limit) continue;
      assertWithin(
        limit,
        own.map(({ atMs }) => atMs),
        `${name}`,
      );
      const ownMs = (own.length / limit.max) * limit.perMs;
      neededMs = name === 'all' ? neededMs + ownMs : Math.max(neededMs, ownMs);
    }
    assert.ok(clock.monotonicMs() - beganMs < 1.2 * neededMs + 1000, `the jobs needed ${neededMs} ms`);
    await Promise.all(consumers.map((consumer) => consumer.stop()));
    cluster.errors.splice(0);
    await db.queue('q').setRateLimits({});
    await pause(2100);
    await db.removeExpired();
    assert.deepEqual(await db.queues(), []);
  });
}

scenario('rate limits: the backlog of a limited group is passed once, and keeps its order', async (db) => {
  const queue = db.queue<number | string>('q');
  await queue.setRateLimits({ group: { max: 2, perMs: 60_000 } });
  await db.transaction(async (tx) => {
    for (let i = 0; i < 1500; i++) await queue.within(tx).enqueue(i, { group: 'large' });
  });
  await queue.enqueue('other', { group: 'small' });
  await queue.enqueue('none');
  const takeAll = async (): Promise<unknown[]> => {
    const job = await queue.take();
    await job?.ack();
    return job === undefined ? [] : [job.value, ...(await takeAll())];
  };
  assert.deepEqual(await takeAll(), [0, 1, 'other', 'none']);
  assert.deepEqual(await queue.counts(), { waiting: 1498, delayed: 0, active: 0, dead: 0 });
  await queue.enqueue('last', { group: 'large' });
  await queue.enqueue('urgent', { group: 'large', priority: 1 });
  const [head] = (await queue.list({ limit: 1 })).jobs;
  assert.partialDeepStrictEqual(head, { value: 2, state: 'waiting', group: 'large' });
  assert.ok(clock.wallMs() - Number(head?.dueAt) < 60_000);
  await queue.cancel(`${head?.id}`);
  assert.deepEqual(await takeAll(), []);
  await pause(60_100);
  assert.deepEqual(await takeAll(), ['urgent', 3]);
  await queue.setRateLimits({ group: { max: 4, perMs: 60_000 } });
  assert.deepEqual(await takeAll(), [4, 5]);
  await queue.setRateLimits({});
  assert.deepEqual([(await queue.take())?.value, await queue.rateLimits()], [6, {}]);
});

scenario('rate limits: one claim reaches the jobs after a sudden backlog', async (db) => {
  const queue = db.queue<number | string>('q');
  await queue.setRateLimits({ group: { max: 1, perMs: 60_000 } });
  await db.transaction(async (tx) => {
    for (let i = 0; i < 2000; i++) await queue.within(tx).enqueue(i, { group: 'large' });
    await queue.within(tx).enqueue('other', { group: 'small' });
  });
  await queue.take();
  let claims = 0;
  const start = channel('tracing:tessera-kv:start');
  const count = (span: unknown): void => void (claims += Number((span as Span).operation === 'queue.take'));
  start.subscribe(count);
  const job = await queue.take();
  start.unsubscribe(count);
  assert.deepEqual([job?.value, claims], ['other', 1]);
});

scenario('rate limits: an idle worker continues the lines of one that has stopped', async (db, another) => {
  const queue = db.queue('q');
  await queue.setRateLimits({ group: { max: 1, perMs: 5000 } });
  const handled: unknown[] = [];
  const consumer = (await another()).queue('q').consume(({ value }) => handled.push(value));
  await pause(100);
  await db.transaction(async (tx) => {
    for (const value of [1, 2]) await queue.within(tx).enqueue(value, { group: 'a' });
    await (await queue.within(tx).take())?.within(tx).ack();
    await queue.within(tx).take();
  });
  await pause(4800);
  assert.deepEqual(handled, []);
  await pause(400);
  assert.deepEqual(handled, [2]);
  await consumer.stop();
});

scenario('rate limits: invalid limits and groups are rejected', async (db) => {
  const queue = db.queue('q');
  for (const [limits, message] of [
    [undefined, /the limits must be an object/],
    [{ max: 1, perMs: 1 }, /"max"/],
    [{ queue: { max: 1 } }, /queue.perMs must be/],
    [{ group: { max: 0.5, perMs: 1 } }, /group.max must be a positive integer/],
    [{ group: { max: 1, perMs: 1, duration: 1 } }, /"duration"/],
  ] as const)
    await assert.rejects(queue.setRateLimits(limits as never), message);
  for (const group of ['', 7, 'x'.repeat(5000), '\ud800'])
    await assert.rejects(queue.enqueue(1, { group: group as string }), { name: 'InvalidArgumentError' });
  assert.deepEqual(await db.queues(), []);
});

scenario('rate limits: a job that its group has delayed starts before the jobs that were due after it', async (db) => {
  const queue = db.queue<number>('q');
  await queue.setRateLimits({ queue: { max: 5, perMs: 1000 }, group: { max: 1, perMs: 1000 } });
  for (let i = 0; i < 40; i++) {
    await queue.enqueue(i, { group: i < 3 ? 'first' : `other ${i}` });
    await pause(60);
  }
  const started: number[] = [];
  const consumer = queue.consume(({ value }) => void started.push(value), { concurrency: 8 });
  while (started.length < 40) await pause(100);
  await consumer.stop();
  assert.ok(started.indexOf(1) < 11 && started.indexOf(2) < 16, started.join());
});
