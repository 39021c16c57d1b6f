import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { channel } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mock, test } from 'node:test';
import type { Transaction } from '@tessera/client';
import type { Network } from '@tessera/env';
import { nextOccurrence } from '@tessera/kv-format';
import {
  type FailedJob,
  JobCancelledError,
  JobTimeoutError,
  LeaseLostError,
  open,
  PermanentJobError,
  type Span,
} from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, pause, scenario } = await startScenarios();
const { clock } = cluster.env;
const forever = (): Promise<never> => new Promise(() => {});

scenario('queue: concurrent calls with one deduplication key add one job', async (db, another) => {
  const handles = [db, db, await another(), await another()];
  const ids = await Promise.all(handles.map((one, i) => one.queue('q').enqueue(i, { dedupeKey: 'k' })));
  assert.deepEqual([new Set(ids).size, (await db.queue('q').counts()).waiting, await db.queues()], [1, 1, ['q']]);
});

scenario('queue: cancelling an active job aborts its signal, also from another process', async (db, another) => {
  const queue = db.queue('q', { leaseMs: 900 });
  const signals: AbortSignal[] = [];
  const [local, remote] = [await queue.enqueue(1), await queue.enqueue(2)];
  const consumer = queue.consume(({ signal }) => signals.push(signal) && once(signal, 'abort'), { concurrency: 2 });
  await pause(50);
  assert.deepEqual([await db.queue('other').cancel(local), signals[0]?.aborted], [false, false]);
  assert.deepEqual([await queue.cancel(local), signals[0]?.aborted], [true, true]);
  await (await another()).queue('q').cancel(remote);
  await consumer.stop();
  for (const { reason } of signals) assert.ok(reason instanceof JobCancelledError && reason instanceof LeaseLostError);
  assert.deepEqual([await db.queues(), cluster.errors], [[], []]);
});

scenario('queue: a cancellation is distinguished from a job that was settled or has expired', async (db) => {
  const queue = db.queue('q', { leaseMs: 900 });
  const take = async () => {
    await queue.enqueue(1);
    return (await queue.take()) ?? assert.fail('no job');
  };
  const cancelled = await take();
  await queue.cancel(cancelled.id);
  await assert.rejects(cancelled.ack(), { name: 'JobCancelledError', message: /of the queue 'q' was cancelled$/ });
  const settled = await take();
  await settled.ack();
  await assert.rejects(settled.ack(), { name: 'LeaseLostError' });
  const expired = await take();
  await pause(1000);
  await (await queue.take())?.ack();
  await assert.rejects(expired.ack(), { name: 'LeaseLostError' });
});

scenario(
  'queue: handlers that return together share a transaction, which skips a cancelled job',
  async (db, another) => {
    const queue = db.queue('q');
    const ids = await Promise.all([1, 2, 3, 4].map((value) => queue.enqueue(value)));
    const { promise, resolve } = Promise.withResolvers<void>();
    const consumer = queue.consume(() => promise, { concurrency: 4 });
    await pause(100);
    await (await another()).queue('q').cancel(`${ids[1]}`);
    const operations: string[] = [];
    const start = channel('tracing:tessera-kv:start');
    const note = (span: unknown): void => void operations.push((span as Span).operation);
    start.subscribe(note);
    resolve();
    await consumer.stop();
    start.unsubscribe(note);
    // The second call finds out that the job was cancelled.
    assert.deepEqual([operations, await db.queues()], [['job.ack', 'job.ack'], []]);
  },
);

scenario('queue: a handler that times out fails its attempt and frees its slot', async (db) => {
  const queue = db.queue('q', { maxAttempts: 1 });
  await Promise.all([queue.enqueue('hangs'), queue.enqueue('works')]);
  const signals: AbortSignal[] = [];
  queue.consume(({ signal, value }) => signals.push(signal) && value === 'hangs' && forever(), { timeoutMs: 200 });
  await pause(600);
  assert.ok(signals[0]?.reason instanceof JobTimeoutError && cluster.errors.pop() === signals[0].reason);
  assert.equal(signals[1]?.aborted, false);
  assert.match((await queue.dead())[0]?.error ?? '', /did not finish within 200 ms/);
});

scenario(
  'queue: a permanent failure is reported with its job, and recorded with its stack, cause and time',
  async () => {
    const reported: [unknown, FailedJob | undefined][] = [];
    await using db = await cluster.open({
      app: 'permanent',
      onError: (error, job) => reported.push([error, job]),
    });
    const queue = db.queue('mails');
    const id = await queue.enqueue('ada');
    const error = new PermanentJobError('no such address', { cause: new TypeError('bounced', { cause: 550 }) });
    const startMs = clock.wallMs();
    queue.consume(() => Promise.reject(error));
    await pause(500);
    assert.deepEqual(reported, [[error, { id, queue: 'mails', value: 'ada', attempt: 1 }]]);
    const [{ failedAt, cause = '', ...dead } = assert.fail('no dead job')] = await queue.dead();
    assert.deepEqual(dead, { id, value: 'ada', attempts: 1, error: String(error), stack: error.stack });
    assert.match(cause, /^TypeError: bounced\n +at .*\nCaused by: 550$/s);
    assert.ok(Number(failedAt) >= startMs && Number(failedAt) <= clock.wallMs());
    assert.partialDeepStrictEqual(await queue.get(id), { state: 'dead', stack: error.stack, cause, failedAt });
  },
);

scenario('queue: a consumer honors the pause of another process, and then the priorities', async (db, another) => {
  const [queue, remote] = [db.queue('q'), (await another()).queue('q')];
  await remote.pause();
  const handled: unknown[] = [];
  queue.consume(({ value }) => handled.push(value));
  await remote.enqueue('first');
  await remote.enqueue('later', { priority: 9, delayMs: 60_000 });
  await remote.enqueue('delayed', { priority: 2, delayMs: 100 });
  for (const priority of [1, 0, 3, 1]) await remote.enqueue(priority, { priority });
  await pause(1000);
  assert.deepEqual(handled, []);
  await remote.resume();
  await pause(500);
  assert.deepEqual(handled, [3, 'delayed', 1, 1, 'first', 0]);
  for (const priority of [-1, 0.5, Number.NaN, '1' as never]) {
    await assert.rejects(queue.enqueue(1, { priority }), /priority must be a non-negative integer/);
  }
});

scenario('repeat: a revived occurrence runs next, although the schedule never rests', async (db) => {
  const queue = db.queue('q');
  await queue.repeat('r', 1, { everyMs: 1 });
  await pause(20);
  const first = (await queue.take()) ?? assert.fail('no job');
  await first.fail(new PermanentJobError('failed'));
  const handled: string[] = [];
  queue.consume(({ id }) => handled.push(id) && pause(300), { concurrency: 4 });
  await pause(400);
  const before = handled.length;
  await queue.revive(first.id);
  await pause(50);
  assert.equal(handled.length, before);
  await pause(300);
  assert.equal(handled[before], first.id);
});

scenario('queue: a shutdown renews leases until its deadline, and costs no attempt', async (db, another) => {
  const policy = { leaseMs: 300, maxAttempts: 1 };
  const [queue, worker] = [db.queue('q', policy), await another()];
  for (const kind of ['aborts', 'slow', 'hangs']) await queue.enqueue(kind);
  worker.queue('q', policy).consume(
    async ({ value, signal }) => {
      await using _ = await worker.lock(String(value), { leaseMs: 300 });
      if (value === 'aborts') throw await once(signal, 'abort').then(() => signal.reason);
      await (value === 'slow' ? pause(1500) : forever());
    },
    { concurrency: 3 },
  );
  await pause(50);
  const closed = worker.close({ timeoutMs: 2000 });
  await pause(1000);
  assert.deepEqual(await queue.counts(), { waiting: 1, delayed: 0, active: 2, dead: 0 });
  assert.equal(await db.tryLock('slow'), undefined);
  await closed;
  // This consumer stops while its first claim is in flight.
  await queue.consume(() => assert.fail('started after the stop')).stop();
  const left = (await queue.list()).jobs.map(({ value, state, attempts }) => `${value} ${state} ${attempts}`);
  assert.deepEqual(left, ['aborts waiting 0', 'hangs waiting 0']);
});

scenario('repeat: each occurrence runs once among several processes, also after a dead one', async (db, another) => {
  const queues = [db, await another()].map((one) => one.queue('q', { maxAttempts: 1 }));
  await Promise.all(queues.map((queue) => queue.repeat('tick', 1, { cron: '* * * * * *' })));
  const seconds: number[] = [];
  const handler = (): void => assert.notEqual(seconds.push(Math.floor(clock.wallMs() / 1000)), 2);
  const consumers = queues.map((queue) => queue.consume(handler));
  while (seconds.length < 4) await pause(100);
  assert.deepEqual([await queues[0]?.cancelRepeat('tick'), await queues[1]?.cancelRepeat('tick')], [true, false]);
  await pause(2000);
  await Promise.all(consumers.map((consumer) => consumer.stop()));
  assert.deepEqual(
    seconds.map((second) => second - (seconds[0] ?? 0)),
    [0, 1, 2, 3],
  );
  assert.equal(cluster.errors.splice(0).length, 1);
});

scenario('repeat: updates keep the rhythm, and missed or cancelled occurrences are skipped', async (db) => {
  const queue = db.queue('q');
  const nextMs = async (): Promise<number> => Number((await queue.repeats())[0]?.nextAt);
  await queue.repeat('r', 'old', { everyMs: 1000 });
  const firstMs = await nextMs();
  await pause(3500);
  await queue.repeat('r', 'new', { everyMs: 1000 });
  const job = await queue.take();
  await queue.repeat('r', 'newer', { everyMs: 1000 });
  await job?.ack();
  assert.deepEqual([job?.value, await queue.take(), await nextMs()], ['new', undefined, firstMs + 3000]);
  await queue.cancel((await queue.list()).jobs[0]?.id ?? '');
  assert.equal(await nextMs(), firstMs + 4000);
  await queue.repeat('r', 'soon', { everyMs: 100 });
  await pause(100);
  const last = await queue.take();
  await queue.cancelRepeat('r');
  await last?.ack();
  for (const options of [{}, { cron: 'daily' }, { cron: '0 0 31 2 *' }, { cron: '* * * * *', timezone: 'Mars' }]) {
    await assert.rejects(queue.repeat('r', 1, options), { name: 'InvalidArgumentError' });
  }
  assert.deepEqual([last?.value, await db.queues()], ['soon', []]);
});

test('repeat: a cron pattern follows its time zone, and a clock that was set back', async () => {
  const recurrence = { cron: '0 9 * * *', timezone: 'Europe/Oslo' };
  const now = { timestampMs: 0, calendarMs: Date.parse('2026-03-28T08:00Z') };
  const expected = { timestampMs: 23 * 3_600_000, calendarMs: Date.parse('2026-03-29T07:00Z') };
  assert.deepEqual(await nextOccurrence(recurrence, now), expected);
  assert.deepEqual(await nextOccurrence(recurrence, now, { ...now, calendarMs: Date.parse('2027-01-01') }), expected);
});

test('repeat: the next occurrence is never in the past when daylight saving time ends', async () => {
  for (let minutes = 0; minutes < 180; minutes += 5) {
    const now = { timestampMs: 0, calendarMs: Date.parse('2026-10-24T23:30Z') + minutes * 60_000 };
    for (const cron of ['30 2 * * *', '*/10 * * * *']) {
      assert.ok(
        Number((await nextOccurrence({ cron, timezone: 'Europe/Oslo' }, now))?.timestampMs) > 0,
        `${cron} ${minutes}`,
      );
    }
  }
});

scenario('queue: the jobs that version 0.3.0 stored can be listed and processed', async () => {
  await using db = await cluster.open({ app: 'old' });
  const sample: Record<string, string> = JSON.parse(
    readFileSync(new URL('testing/queue-0.3.0.json', import.meta.url), 'utf8'),
  );
  await db.client.transaction((txn) =>
    txn.batchPut(Object.entries(sample).map(([key, value]) => [Buffer.from(key, 'hex'), value])),
  );
  const queue = db.queue('q');
  assert.deepEqual(await queue.counts(), { waiting: 1, delayed: 1, active: 1, dead: 1 });
  for (const { id, state, value } of (await queue.list()).jobs) {
    assert.equal(state, value);
    if (state !== 'waiting') assert.ok(await (state === 'dead' ? queue.revive(id) : queue.cancel(id)));
  }
  for (let i = 0; i < 2; i++) await (await queue.take())?.ack();
  assert.deepEqual(await db.queues(), []);
});

test('queue: the console lists jobs, and changes none unless writes are enabled', async () => {
  let url = '';
  await using db = await open(':memory:', { console: { port: 0, onListening: (address) => (url = address) } });
  const id = await db.queue('q').enqueue(1n);
  const request = (path: string, init?: RequestInit) => fetch(new URL(`api/queues${path}`, url), init);
  const queues = [{ app: 'default', name: 'q', counts: await db.queue('q').counts(), capped: [] }];
  assert.deepEqual(await (await request('')).json(), { queues, isPartial: false });
  assert.match(await (await request('/jobs?queue=q')).text(), /"text": ?"1n"/);
  for (const query of ['', 'queue=q&state=done', 'queue=q&cursor=x'])
    assert.equal((await request(`/jobs?${query}`)).status, 400);
  const change = {
    method: 'POST',
    headers: { 'x-tessera-console': '1' },
    body: JSON.stringify({ action: 'cancel', id }),
  };
  assert.match(await (await request('/jobs?queue=q', change)).text(), /changing jobs is disabled/);
});

scenario('queue: the reads of a take do not depend on the number of delayed jobs and priorities', async (db) => {
  const prototype = await db.client.transaction(async (txn): Promise<Transaction> => Object.getPrototypeOf(txn));
  const { scan } = prototype;
  let reads = 0;
  const counting = mock.method(prototype, 'scan', async function* (this: Transaction, options: object) {
    reads++;
    for await (const pair of scan.call(this, options)) {
      reads++;
      yield pair;
    }
  });
  using cleanup = new DisposableStack();
  cleanup.defer(() => counting.mock.restore());
  const readsWith = async (delayed: number): Promise<number[]> => {
    const queue = db.queue(`q${delayed}`);
    const readsOfTake = async (expected: unknown): Promise<number> => {
      reads = 0;
      assert.equal((await queue.take())?.value, expected);
      return reads;
    };
    await db.transaction(async (tx) => {
      for (let i = 0; i < delayed; i++) await queue.within(tx).enqueue(i, { delayMs: 3_600_000, priority: 10 + i });
    });
    const idle = await readsOfTake(undefined);
    for (const priority of [0, 1, 2]) await queue.enqueue(priority, { priority });
    await queue.pause();
    const paused = await readsOfTake(undefined);
    await queue.resume();
    return [idle, paused, await readsOfTake(2), await readsOfTake(1), await readsOfTake(0)];
  };
  const few = await readsWith(10);
  assert.deepEqual([few[0], await readsWith(600)], [3, few]);
});

scenario('queue: a backlog is delivered by priority, also below many priorities of delayed jobs', async (db) => {
  const queue = db.queue('q');
  await db.transaction(async (tx) => {
    for (let i = 0; i < 300; i++) {
      await queue.within(tx).enqueue('delayed', { delayMs: 3_600_000, priority: 1000 + i });
      await queue.within(tx).enqueue(i, { priority: i });
    }
  });
  for (const expected of [299, 298]) assert.equal((await queue.take())?.value, expected);
});

scenario('shutdown: stop and close keep their time limit when the servers are frozen', async () => {
  let isFrozen = false;
  const connect: Network['connect'] = async (target) => {
    const socket = await cluster.env.network.connect(target);
    const write = socket.write.bind(socket);
    return Object.assign(socket, { write: (...args: Parameters<typeof write>) => isFrozen || write(...args) });
  };
  const network: Network = Object.assign(Object.create(cluster.env.network), { connect });
  const db = await cluster.open({ app: 'frozen', env: { ...cluster.env, network }, onError: () => {} });
  await db.queue('q').enqueue(1);
  const [busy] = [db.queue('q').consume(forever), db.queue('idle').consume(forever)];
  await db.lock('l');
  const waiting = assert.rejects(db.lock('l'));
  await pause(500);
  isFrozen = true;
  for (const shutdown of [() => busy.stop({ timeoutMs: 1000 }), () => db.close({ timeoutMs: 1000 })]) {
    const beganMs = clock.monotonicMs();
    await shutdown();
    assert.ok(clock.monotonicMs() - beganMs <= 3100, `${clock.monotonicMs() - beganMs} ms`);
  }
  await waiting;
});

scenario('queue: each handler starts in the AsyncLocalStorage context of consume', async (db) => {
  const [queue, tenant, seen] = [db.queue<string>('q'), new AsyncLocalStorage<string>(), [] as unknown[]];
  const handler = async ({ id }: { id: string }): Promise<void> => {
    seen.push(tenant.getStore());
    tenant.enterWith(id);
    await db.set('last', id);
    seen.push(tenant.getStore() === id ? 'worker' : 'lost');
  };
  for (const name of 'abc') await queue.enqueue(name);
  const consumer = tenant.run('worker', () => queue.consume(handler, { concurrency: 2 }));
  await pause(1000);
  await tenant.run('producer', () => queue.enqueue('d'));
  await pause(1000);
  await consumer.stop();
  assert.deepEqual(seen, Array(8).fill('worker'));
});
