/** The rules of queues that one transaction can check exactly. */
import type { Prng } from '@tessera/base';
import type { JobInfo, Queue } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expect, expectEqual } from './part.ts';

async function jobsOf<T>(queue: Queue<T>, limit: number): Promise<JobInfo<T>[]> {
  const jobs: JobInfo<T>[] = [];
  let cursor: string | undefined;
  do {
    const page = await queue.list({ limit, cursor });
    jobs.push(...page.jobs);
    cursor = page.cursor;
  } while (cursor !== undefined);
  return jobs;
}

/** Fills the process's own queue, and empties it by priority and then in the order of arrival. */
export async function checkDeliveryOrder(app: AppProcess, prng: Prng): Promise<void> {
  const jobs = keysOf(0, prng.int(1, 5)).map((value) => ({ value, priority: prng.pick([0, 0, 2, 9]) }));
  await app.db.transaction(async (tx) => {
    const queue = app.db.queue<number>(`own ${app.id}`).within(tx);
    const ids = await Promise.all(
      jobs.map(({ value, priority }) => queue.enqueue(value, { priority, dedupeKey: `${value}` })),
    );
    expectEqual(await queue.enqueue(-1, { dedupeKey: '0' }), ids[0], 'the ID of a duplicate job');
    expectEqual((await queue.counts()).waiting, jobs.length, 'the waiting jobs');
    expectEqual((await jobsOf(queue, 2)).map(({ id }) => id).sort(), ids.toSorted(), 'the listed jobs');
    for (const { value } of jobs.toSorted((a, b) => b.priority - a.priority)) {
      const job = await queue.take();
      expectEqual(job?.value, value, 'the next job');
      expectEqual((await queue.get(`${job?.id}`))?.state, 'active', 'the state of a taken job');
      await job?.within(tx).ack();
    }
  });
}

/** Changes or runs a repeating job. It must always have an occurrence, and never two that are pending or running. */
export async function checkRepeats(app: AppProcess, prng: Prng): Promise<void> {
  const queue = app.db.queue<number>('repeats', { leaseMs: 1000, maxAttempts: 1000, backoffMs: 0 });
  const schedule = prng.pick([{ everyMs: 100 }, { cron: '* * * * * *', timezone: 'Europe/Oslo', priority: 1 }]);
  if (prng.chance(0.2)) await queue.cancelRepeat('tick');
  else if (prng.chance(0.5)) await queue.repeat('tick', prng.int(0, 2), schedule);
  const job = await app.db.transaction(async (tx) => {
    const active = (await jobsOf(queue.within(tx), 10)).filter(({ state }) => state === 'active');
    const taken = await queue.within(tx).take();
    expect(taken === undefined || active.length === 0, 'two occurrences of a repeating job overlap');
    return taken;
  });
  if (job !== undefined && prng.chance(0.5)) {
    // A running occurrence outlives its repeating job, and so meets the next one.
    if (prng.chance(0.5)) await queue.cancelRepeat('tick');
    await queue.repeat('tick', 0, { everyMs: 1 });
    await app.sleep(60);
    await checkRepeats(app, prng);
  }
  await job?.ack();
  await app.db.transaction(async (tx) => {
    const [repeats, jobs] = await Promise.all([queue.within(tx).repeats(), jobsOf(queue.within(tx), 10)]);
    const pending = jobs.filter(({ attempts }) => attempts === 0);
    expect(
      jobs.length >= repeats.length && pending.length <= repeats.length,
      `${repeats.length} repeating jobs have ${jobs.length} occurrences, of which ${pending.length} are pending`,
    );
  });
}
