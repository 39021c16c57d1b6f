/**
 * Producers, consumers and operators of a queue. A handler commits a receipt together with its acknowledgement, so in the
 * end each job has exactly one receipt, unless it was removed.
 */
import type { Prng } from '@tessera/base';
import { type Job, PermanentJobError, type Queue, RetryJobError } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { expect, expectEqual, LAYOUT, type Part, type SplitKey } from './part.ts';
import { checkDeliveryOrder, checkRepeats } from './queue-rules.ts';

interface JobModel {
  readonly notBeforeMs: number;
  readonly receipts: Set<number>;
  isEnqueued: boolean;
  mayBeRemoved: boolean;
  /** Whether it was refused, cancelled or discarded. */
  isGone: boolean;
}

const queueOf = ({ db }: AppProcess): Queue<number> =>
  db.queue('jobs', { leaseMs: 1500, maxAttempts: 3, backoffMs: 100 });

async function untilDrained(app: AppProcess): Promise<void> {
  for (;;) {
    await app.sleep(500);
    const { waiting, delayed, active } = await queueOf(app).counts();
    if (waiting + delayed + active === 0) return;
  }
}

export class Queues implements Part {
  readonly #jobs: JobModel[] = [];

  async act(app: AppProcess, prng: Prng): Promise<void> {
    app.causes.add('short lease');
    const enqueue = (): Promise<unknown> => Promise.all(keysOf(0, prng.int(1, 4)).map(() => this.#enqueue(app, prng)));
    const consume = (): Promise<void> => this.#consume(app, prng, () => app.sleep(prng.int(50, 1500)));
    const repeat = (): Promise<void> => checkRepeats(app, prng);
    await prng.pick([
      enqueue,
      enqueue,
      consume,
      consume,
      () => this.#take(app, prng),
      () => this.#operate(app, prng),
      () => checkDeliveryOrder(app, prng),
      repeat,
      repeat,
      () => this.#limit(app, prng),
    ])();
  }

  /** The limits of the main queue only delay its jobs, so its consumers park jobs while they crash and stall. */
  #limit(app: AppProcess, prng: Prng): Promise<void> {
    const limit = () => (prng.chance(0.6) ? { max: prng.int(1, 4), perMs: prng.pick([100, 700]) } : undefined);
    return queueOf(app).setRateLimits({ queue: limit(), group: limit() });
  }

  #modelOf(value: number): JobModel {
    const model = this.#jobs[value];
    expect(model !== undefined, `job ${value} was never enqueued`);
    return model;
  }

  async #enqueue(app: AppProcess, prng: Prng): Promise<void> {
    const delayMs = prng.pick([0, 0, 0, 300, 6000]);
    const notBeforeMs = app.nowMs + delayMs - app.slackMs(delayMs);
    const model: JobModel = { notBeforeMs, receipts: new Set(), isEnqueued: false, mayBeRemoved: false, isGone: false };
    const value = this.#jobs.push(model) - 1;
    const options = {
      delayMs,
      priority: prng.pick([0, 0, 1, 5]),
      group: ['a', 'a', 'b'][prng.int(0, 4)],
      keepCompletedMs: prng.pick([0, 0, 500]),
      dedupeKey: prng.chance(0.3) ? `${value}` : undefined,
    };
    const { kind } = await app.attempt(() => queueOf(app).enqueue(value, options));
    model.isEnqueued = kind === 'ok';
    model.isGone ||= kind === 'refused';
  }

  async #handle(app: AppProcess, job: Job<number>, prng: Prng): Promise<void> {
    expect(app.nowMs >= this.#modelOf(job.value).notBeforeMs, `job ${job.value} was delivered early`);
    await app.hesitate(prng);
    const receipt = prng.u32();
    await app.db.transaction(async (tx) => {
      await Promise.all([job.within(tx).ack(), tx.set(['receipts', receipt], job.value)]);
      await app.hesitate(prng);
    }, app.drawLimits(prng));
    this.#addReceipt(job.value, receipt);
  }

  #addReceipt(value: number, receipt: number): void {
    expect(this.#modelOf(value).receipts.add(receipt).size === 1, `job ${value} was acknowledged twice`);
  }

  async #consume(app: AppProcess, prng: Prng, wait: () => Promise<void>): Promise<void> {
    const options = { concurrency: prng.pick([1, 4]), timeoutMs: prng.pick([400, 60_000]) };
    // A consumer that stops aborts its handlers.
    app.causes.add('short lease').add('abort');
    const consumer = queueOf(app).consume((job) => this.#handle(app, job, prng), options);
    try {
      await wait();
    } finally {
      await consumer.stop({ timeoutMs: prng.pick([10, 3000]) });
    }
  }

  async #take(app: AppProcess, prng: Prng): Promise<void> {
    const job = await queueOf(app).take();
    if (job === undefined) return;
    await prng.pick([
      () => this.#handle(app, job, prng),
      () => job.release(),
      () => job.renew(),
      () => job.fail(new Error('failed', { cause: 'a reason' })),
      () => job.fail(new RetryJobError('later', { delayMs: 200, usesAttempt: prng.chance(0.5) })),
      () => job.fail(new PermanentJobError('failed')),
    ])();
  }

  async #operate(app: AppProcess, prng: Prng): Promise<void> {
    const queue = queueOf(app);
    const pauses = prng.chance(0.3);
    if (pauses) await queue.pause();
    for (const { id, value, state } of (await queue.list({ limit: prng.int(1, 3) })).jobs) {
      const model = this.#modelOf(value);
      if (prng.chance(0.5)) await queue.revive(id);
      else {
        model.mayBeRemoved = true;
        if (await (state === 'dead' ? queue.discard(id) : queue.cancel(id))) model.isGone = true;
      }
    }
    if (await queue.isPaused()) await queue.resume();
  }

  async finish(app: AppProcess, prng: Prng): Promise<boolean> {
    const queue = queueOf(app);
    await queue.resume();
    for (const { id } of await queue.dead()) await queue.revive(id);
    // With tiny caches a claim takes seconds, and a consumer that is stopped meanwhile only returns its jobs.
    if ((await app.db.queues()).includes('jobs')) await this.#consume(app, prng, () => untilDrained(app));
    if (Object.values(await queue.counts()).some((count) => count > 0)) return false;
    const receipts = await app.db.list<number>({ prefix: ['receipts'] }).toArray();
    for (const { key, value } of receipts) this.#addReceipt(value, Number(key[1]));
    await app.db.transaction((tx) => Promise.all(receipts.map(({ key }) => tx.delete(key))));
    for (const [value, job] of this.#jobs.entries()) {
      if (job.isGone || (job.isEnqueued && !job.mayBeRemoved))
        expectEqual(job.receipts.size, job.isGone ? 0 : 1, `the receipts of job ${value}`);
    }
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.queues.key(['jobs', prng.pick(['e', 'k', 'q', 't'])]), isRaw: false };
  }
}
