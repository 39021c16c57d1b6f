/**
 * Checks the rate limits of queues. Their period never ends, so a limit is a number of starts, which no jump of time changes.
 * Raising a limit stands for the passing of time.
 */
import type { Prng } from '@tessera/base';
import type { RateLimits } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { expect, expectEqual, FOREVER_MS } from './part.ts';

const GROUPS = ['a', 'a', 'b', 'c'];
/** All processes use one queue for this many operations. */
const SHARED_OPERATIONS = 8;
const SHARED = { queue: 7, group: 2 };

interface WaitingJob {
  readonly id: string;
  readonly group: string | undefined;
  readonly priority: number;
}

const drawGroup = (prng: Prng): string | undefined => GROUPS[prng.int(0, GROUPS.length + 1)];

function limitsOf(max: { readonly queue: number; readonly group: number }): RateLimits {
  const limit = (count: number) => (count === Infinity ? undefined : { max: count, perMs: FOREVER_MS });
  return { queue: limit(max.queue), group: limit(max.group) };
}

export class RateLimitChecks {
  #sequences = 0;
  #operations = 0;
  /** The groups of the jobs that have started in each shared queue. */
  readonly #started = new Map<string, (string | undefined)[]>();

  /** Claims concurrently with other processes. Together they must not exceed a limit. */
  async checkShared(app: AppProcess, prng: Prng): Promise<void> {
    const name = `shared limits ${Math.floor(this.#operations++ / SHARED_OPERATIONS)}`;
    const [queue, started] = [app.db.queue(name), this.#started.getOrInsert(name, [])];
    await queue.setRateLimits(limitsOf(SHARED));
    const run = async (): Promise<void> => {
      await queue.enqueue(0, { group: drawGroup(prng) });
      const job = await queue.take();
      if (job === undefined) return;
      expect(started.push(job.group) <= SHARED.queue, `${name} has exceeded its rate limit`);
      const ofGroup = started.filter((group) => group !== undefined && group === job.group);
      expect(ofGroup.length <= SHARED.group, `the group ${job.group} of ${name} has exceeded its rate limit`);
      await job.ack();
    };
    await Promise.all([run(), run(), run()]);
  }

  /** Runs calls on a private queue. A job starts exactly if the limits allow one, and each group keeps its order. */
  async checkSequence(app: AppProcess, prng: Prng): Promise<void> {
    const queue = app.db.queue(`limits ${this.#sequences++}`, { leaseMs: FOREVER_MS });
    const max = { queue: prng.pick([Infinity, 3, 6]), group: prng.pick([1, 1, 2]) };
    const started: (string | undefined)[] = [];
    let waiting: WaitingJob[] = [];
    const mayStart = ({ group }: WaitingJob): boolean =>
      started.length < max.queue && (group === undefined || started.filter((one) => one === group).length < max.group);
    const take = async (): Promise<void> => {
      // A listing in the same transaction shows which jobs are due.
      const [due, job] = await app.db.transaction(async (tx) => {
        const own = queue.within(tx);
        const { jobs } = await own.list({ state: 'waiting' });
        return [new Map(jobs.map(({ id, dueAt }) => [id, Number(dueAt)])), await own.take()] as const;
      });
      const allowed = waiting.filter((one) => due.has(one.id) && mayStart(one));
      const taken = allowed.find(({ id }) => id === job?.id);
      expect(
        job ? taken !== undefined : allowed.length === 0,
        `take returned job ${job?.id}, and ${allowed.length} may start`,
      );
      if (job === undefined || taken === undefined) return;
      // Across a step of PD's timestamps, a later job can be due earlier.
      const [first] = allowed
        .filter(({ group }) => group === taken.group)
        .sort((a, b) => b.priority - a.priority || (due.get(a.id) ?? 0) - (due.get(b.id) ?? 0));
      if (taken.priority === 0) expectEqual(taken, first, 'the next job of a group');
      started.push(taken.group);
      waiting = waiting.filter((one) => one !== taken);
      await job.ack();
    };
    await queue.setRateLimits(limitsOf(max));
    for (let left = prng.int(10, 30); left > 0; left--) {
      const dice = prng.int(0, 20);
      if (dice < 9 || waiting.length === 0) {
        const options = { group: drawGroup(prng), priority: prng.pick([0, 0, 0, 4]) };
        waiting.push({ id: await queue.enqueue(0, options), ...options });
      } else if (dice < 17) await take();
      else if (dice < 18) {
        const [{ id }] = waiting.splice(prng.int(0, waiting.length), 1) as [WaitingJob];
        expect(await queue.cancel(id), `job ${id} could not be cancelled`);
      } else {
        max[prng.pick(['queue', 'group', 'group'] as const)]++;
        await queue.setRateLimits(limitsOf(max));
      }
    }
    max.queue = max.group = Infinity;
    await queue.setRateLimits({});
    while (waiting.length > 0) await take();
  }
}
