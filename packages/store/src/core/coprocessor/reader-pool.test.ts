import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { Prng, silentLogger } from '@tessera/base';
import { MemoryBudget, type WorkClass } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { program } from './reader.ts';
import { ReaderPool, type ReaderTask } from './reader-pool.ts';
import { isLong } from './request-length.ts';
import { TaskWork } from './task-details.ts';

const MIB = 1024 * 1024;

async function openPool(threadsMin: number, threadsMax: number, limitMib = 8192) {
  const env = createMemoryEnv({ log: silentLogger });
  const budget = new MemoryBudget(env, limitMib * MIB);
  const memory = budget.share('readers', { capBytes: () => budget.availableBytes / 4 });
  const config = { threadsMin, threadsMax, concurrency: 4, cacheBytes: 1024 * MIB };
  const pool = new ReaderPool({ ...env, env, memory, takesAll: false, config: () => config });
  pool.load(program);
  await nextIteration();
  /** The name of the task of each quantum. */
  const order: string[] = [];
  const submit = (name: string, work: WorkClass, quanta: number): void => {
    let left = quanta;
    pool.submit({
      work,
      regionId: 1,
      isCancelled: false,
      get isPending() {
        return left > 0;
      },
      async runQuantum(_, cacheUsedBytes) {
        left--;
        order.push(name);
        assert.ok(memory.usedBytes <= memory.capBytes);
        return { slices: 100, work: new TaskWork(), usedBytes: 0, cacheUsedBytes, end: undefined };
      },
      evict: () => void order.push('evicted'),
    });
  };
  const advance = async (ms: number): Promise<void> => {
    await nextIteration();
    env.clock.advance(ms);
    await nextIteration();
  };
  return { pool, memory, config, order, submit, advance, long: env.tasks.long };
}

test('reader pool: grows with the load within its limit and its memory, and shrinks to nothing', async () => {
  for (const [threadsMax, limitMib, expected] of [
    [8, 8192, 8],
    [3, 8192, 3],
    [8, 600, 2],
    [8, 250, 0],
    [0, 8192, 0],
  ] as const) {
    const { pool, memory, submit, advance, long } = await openPool(0, threadsMax, limitMib);
    for (let i = 0; i < 20; i++) {
      pool.demand(100);
      await advance(5000);
    }
    assert.equal(pool.threads, 0, 'occasional requests start no thread');
    pool.demand(1000);
    await advance(0);
    for (let i = 0; i < 32 && pool.isReady; i++) submit('report', long, 20);
    await advance(1000);
    assert.equal(pool.threads, expected);
    await advance(130_000);
    assert.deepEqual([pool.threads, memory.usedBytes], [0, 0]);
  }
});

test('reader pool: a short query of several requests starts no further reader, and a long one does', async () => {
  for (const [quanta, expected] of [
    [5, 1],
    [20, 2],
  ] as const) {
    const { pool, submit, advance, long } = await openPool(1, 2);
    for (let i = 0; i < 5; i++) submit('partition', long, quanta);
    await advance(0);
    assert.equal(pool.threads, expected);
  }
});

test('reader pool: a steady or recurring load keeps its reader, and a single burst or a trickle does not', async () => {
  const { pool, submit, advance, long } = await openPool(0, 1);
  /** Runs a request of `quanta` times 20 ms at each interval, and returns whether the reader has stayed for all. */
  const stays = async (quanta: number, intervalMs: number): Promise<boolean> => {
    pool.demand(1000);
    await advance(0);
    for (let i = 0; i < 10 && pool.isReady; i++) {
      submit('query', long, quanta);
      await advance(intervalMs);
    }
    return pool.isReady;
  };
  assert.equal(await stays(5, 10_000), true);
  assert.equal(await stays(1, 10_000), false);
  await advance(600_000);
  assert.equal(await stays(100, 60_000), false);
  assert.equal(await stays(100, 60_000), true);
});

test('reader pool: the minimum stays while it is idle, but not when its memory is needed', async () => {
  const { pool, memory, advance } = await openPool(2, 8);
  await advance(130_000);
  assert.equal(pool.threads, 2);
  memory.budget.withhold(8000 * MIB);
  await advance(1000);
  assert.deepEqual([pool.threads, memory.usedBytes], [0, 0]);
});

test('reader pool: classes share a reader by priority and weight, whatever their numbers of requests', async () => {
  const { order, submit, advance, long } = await openPool(1, 1);
  const [reports, shop, urgent] = [long.subclass(1), long.subclass(3), long.subclass(1, 5)];
  for (let i = 0; i < 16; i++) submit('report', reports, 20);
  submit('shop', shop, 90);
  submit('urgent', urgent, 10);
  await advance(0);
  assert.equal(order.lastIndexOf('urgent'), 10);
  const reported = order.slice(0, order.lastIndexOf('shop')).filter((name) => name === 'report').length;
  assert.ok(Math.abs(reported - 30) <= 3, `${reported} quanta of reports`);
  assert.equal(order.length, 420);
});

test('reader pool: a suspended class gets no time, and waiting requests return to the event loop without readers', async () => {
  const { pool, config, order, submit, advance, long } = await openPool(1, 1);
  const limited = long.subclass(1);
  const job = limited.subclass(1);
  limited.setSuspended(true);
  for (let i = 0; i < 5; i++) submit('job', job, 1);
  await advance(0);
  assert.equal(order.length, 0);
  config.threadsMax = 0;
  limited.setSuspended(false);
  await advance(1000);
  assert.deepEqual([order.toSorted(), pool.threads], [['evicted', 'job', 'job', 'job', 'job'], 0]);
});

test('reader pool: demoted queries obey the concurrency limit, and cancelled ones leave without a permit', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const prng = new Prng(seed);
    const threads = prng.int(1, 3);
    const { pool, config, advance, long } = await openPool(threads, threads);
    config.concurrency = prng.int(1, 6);
    const [fresh, demoted] = [long.subclass(20), long.subclass(1)];
    const interleaved = new Set<object>();
    let [most, ended] = [0, 0];
    const tasks = Array.from({ length: 24 }, (_, regionId) => {
      let left = prng.int(5, 30);
      const task = {
        regionId,
        work: prng.pick([fresh, fresh, demoted]),
        isPending: true,
        isCancelled: false,
        evict: (): void => assert.fail('the readers stay'),
        async runQuantum(): Promise<undefined> {
          if (task.work === demoted && !task.isCancelled) most = Math.max(most, interleaved.add(task).size);
          task.work = demoted;
          task.isPending = --left > 0 && !task.isCancelled;
          if (!task.isPending) ended++;
          if (!task.isPending) interleaved.delete(task);
          await undefined;
          if (prng.int(0, 80) === 0) cancel(prng.pick(tasks));
        },
      };
      return task;
    });
    const cancel = (task: ReaderTask & { isCancelled: boolean }): void => {
      task.isCancelled = true;
      if (pool.withdraw(task)) ended++;
    };
    for (const task of tasks) pool.submit(task);
    await advance(0);
    assert.equal(ended, tasks.length, `seed ${seed}`);
    assert.ok(most >= threads && most <= Math.max(threads, config.concurrency), `seed ${seed}: ${most} at once`);
  }
});

test('request length: a request moves if most of its work remains', () => {
  assert.ok(isLong(1, 0.01, 0));
  assert.ok(!isLong(1, 0.2, 0), 'the range is short');
  assert.ok(!isLong(1, 0.001, 0.3), 'the page is nearly full');
  assert.ok(!isLong(1024, 0.5, 0), 'too much would be repeated');
  assert.ok(isLong(32, 1, 0), 'the expressions are expensive');
  assert.ok(!isLong(256, 8000, 0), 'a wrong estimate causes no late move');
});
