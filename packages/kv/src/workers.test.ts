/** Workers at a distance from their queue. `sim/txn/fairness.test.ts` has those at unequal distances. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Sites } from '../../../tests/distance/sites.ts';
import { InProcessCluster } from '../../../tests/support/in-process-cluster.ts';
import { open } from './index.ts';
import { isClosed } from './scope.ts';

const CONCURRENCY = 2;
/** One worker needs five round trips for a claim, and four for its acknowledgments. */
const JOBS_PER_ROUND_TRIP = CONCURRENCY / 9;

/**
 * Runs `count` of the jobs that have these priorities, and returns their deliveries in order. The worker that
 * next takes the oldest job after `crashAt` deliveries is cut off. It is the one that holds the turn.
 */
function work(workers: number, priorities: readonly number[], count: number, crashAt = Infinity) {
  return Sites.run(
    async (sites) => {
      await using parts = new AsyncDisposableStack();
      parts.use(await InProcessCluster.start({ env: sites.envAt('cluster') }));
      const env = sites.envAt('application');
      const errors: unknown[] = [];
      const start = async () =>
        parts.use(await open('tessera://127.0.0.1:2379', { env, onError: (error) => errors.push(error) }));
      const db = await start();
      await db.transaction((tx) =>
        Promise.all(priorities.map((priority, i) => db.queue('q').within(tx).enqueue(i, { priority }))),
      );
      const handles = await Promise.all(Array.from({ length: workers }, start));
      const deliveries: { job: number; worker: number; roundTrip: number }[] = [];
      sites.rttMs = 20;
      await new Promise<void>((resolve) => {
        for (const [worker, handle] of handles.entries()) {
          const handler = ({ value: job }: { value: number }): void => {
            if (deliveries.length >= crashAt && deliveries.filter((one) => one.job < job).length === job) {
              crashAt = Infinity;
              void handle.client.close();
            }
            if (deliveries.push({ job, worker, roundTrip: env.clock.monotonicMs() / sites.rttMs }) === count) resolve();
          };
          handle.queue<number>('q').consume(handler, { concurrency: CONCURRENCY });
        }
      });
      await Promise.all(handles.map((handle) => handle.close()));
      for (const error of errors) assert.ok(isClosed(error), String(error));
      assert.equal(new Set(deliveries.map(({ job }) => job)).size, deliveries.length, 'each job is delivered once');
      return deliveries;
    },
    Number(process.env['KV_SEED'] ?? 1),
  );
}

test('workers: eight run five times as many jobs as one, in fair shares, and the oldest jobs progress', async (t) => {
  const deliveries = await work(8, Array(400).fill(0), 240);
  const steady = deliveries.slice(40);
  const speedup = steady.length / ((steady.at(-1)?.roundTrip ?? 0) - (steady[0]?.roundTrip ?? 0)) / JOBS_PER_ROUND_TRIP;
  const shares = Array.from(Map.groupBy(deliveries, ({ worker }) => worker).values(), ({ length }) => length);
  t.diagnostic(`${speedup.toFixed(1)} times, with shares of ${shares}`);
  assert.ok(speedup >= 5);
  assert.ok(shares.length === 8 && Math.min(...shares) >= deliveries.length / 16);
  assert.equal(deliveries.filter(({ job }) => job < 30).length, 30);
});

test('workers: they keep to the priorities, and leave no job behind', async () => {
  const priorities = Array.from({ length: 75 }, (_, i) => i % 3);
  const delivered = (await work(4, priorities, priorities.length)).map(({ job }) => priorities[job]);
  assert.deepEqual(delivered, priorities.toSorted().reverse());
});

test('workers: the oldest jobs progress after the holder of the turn has crashed', async () => {
  const jobs = (await work(4, Array(200).fill(0), 110, 20)).map(({ job }) => job);
  const oldest = jobs.findIndex((_, job) => !jobs.slice(0, 40).includes(job));
  assert.ok(jobs.includes(oldest), `job ${oldest} is still waiting`);
});
