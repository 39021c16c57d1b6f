import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { WriteRate } from './write-rate.ts';

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('write rate: enforces the limit, prefers flushes, and applies a new limit immediately', async () => {
  const clock = new ManualClock();
  const rate = new WriteRate(clock, 1_000_000);
  const order: string[] = [];
  const take = (name: string, bytes: number, urgent = false): void => {
    void rate.take(bytes, urgent)?.then(() => order.push(`${name} ${clock.monotonicMs() - start}`));
  };
  clock.advance(1000);
  const start = clock.monotonicMs();
  take('a', 500_000);
  take('b', 100_000);
  take('flush', 200_000, true);
  take('c', 100_000);
  for (let ms = 0; ms < 2000; ms += 50) {
    await nextIteration();
    clock.advance(50);
  }
  // The first 100 ms are covered by the burst.
  assert.deepEqual(order, ['a 0', 'flush 400', 'b 600', 'c 700']);
  assert.deepEqual([rate.bytes, rate.waits], [900_000, 2]);
  order.length = 0;
  take('big', 10_000_000);
  take('d', 1);
  await nextIteration();
  rate.set(0);
  await nextIteration();
  assert.deepEqual(
    order.map((line) => line.split(' ')[0]),
    ['big', 'd'],
  );
  assert.equal(rate.take(1e12, false), undefined);
});

it('write rate: a flush that requests wait for is not limited, but concurrent compactions are', async () => {
  const clock = new ManualClock();
  const rate = new WriteRate(clock, 1000);
  const order: string[] = [];
  const take = (name: string, urgent: boolean): void => {
    void Promise.resolve(rate.take(100_000, urgent)).then(() => order.push(name));
  };
  for (const urgent of [true, true, false]) take(urgent ? 'flush' : 'compaction', urgent);
  await nextIteration();
  assert.deepEqual(order, ['flush']);
  const work = Promise.withResolvers<void>();
  const hurried = rate.hurry(work.promise);
  take('flush', true);
  await nextIteration();
  assert.deepEqual(order, ['flush', 'flush', 'flush']);
  work.resolve();
  await hurried;
  take('late', true);
  await nextIteration();
  assert.equal(order.length, 3);
  rate.close();
  await nextIteration();
  assert.equal(order.length, 5);
});
