import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ManualClock } from './memory/index.ts';
import { RateLimiter } from './rate-limiter.ts';

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('rate limiter: enforces the limit, prefers flushes, and applies a new limit immediately', async () => {
  const clock = new ManualClock();
  const rate = new RateLimiter(clock, 1_000_000);
  const order: string[] = [];
  const take = (name: string, bytes: number, urgent = false): void => {
    void rate.borrow(bytes, urgent)?.then(() => order.push(`${name} ${clock.monotonicMs() - start}`));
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
  assert.equal(rate.borrow(1e12, false), undefined);
});

it('rate limiter: a flush that requests wait for is not limited, but concurrent compactions are', async () => {
  const clock = new ManualClock();
  const rate = new RateLimiter(clock, 1000);
  const order: string[] = [];
  const take = (name: string, urgent: boolean): void => {
    void Promise.resolve(rate.borrow(100_000, urgent)).then(() => order.push(name));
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

it('rate limiter: a caller that takes bytes waits for its own, and closing leaves no timer', async () => {
  const clock = new ManualClock(0);
  const limiter = new RateLimiter(clock, () => 1000);
  const startMs = clock.monotonicMs();
  const waits = [50, 550, 9000].map((bytes) => limiter.take(bytes).then(() => clock.monotonicMs() - startMs));
  await nextIteration();
  clock.advanceToNextTimer();
  await nextIteration();
  clock.advance(1);
  limiter.close();
  assert.deepEqual(await Promise.all(waits), [0, 500, 501]);
  limiter.set(1);
  await limiter.take(1000);
  assert.equal(clock.advanceToNextTimer(), false);
});
