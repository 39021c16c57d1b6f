/**
 * Random sequences of calls on a private queue, whose results a model predicts. The calls include those that must fail or
 * have no effect, such as the acknowledgement of a job by a former holder. A failed call ends its sequence.
 */
import type { Prng } from '@tessera/base';
import { type Job, type JobInfo, type KvTransaction, LeaseLostError, PermanentJobError, type Queue } from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { expect, expectEqual, FOREVER_MS, LAYOUT, type Part, rejects, type SplitKey } from './part.ts';

const ATTEMPTS_MAX = 2;

interface Delivery {
  readonly job: Job<number>;
  readonly hasLongLease: boolean;
  readonly hasLongBackoff: boolean;
}

interface JobModel {
  readonly priority: number;
  readonly dedupeKey: string | undefined;
  attempts: number;
  /** A `pending` job is due, or will be at any moment. A `deferred` one has a delay, backoff or lease that never ends. */
  state: 'pending' | 'deferred' | 'dead' | 'gone';
  /** The only delivery that may change the job. It stays so after its lease has expired, until the next claim. */
  holder: Delivery | undefined;
}

const isAlive = ({ state }: JobModel): boolean => state === 'pending' || state === 'deferred';

class Sequence {
  readonly #app: AppProcess;
  readonly #prng: Prng;
  readonly #name: string;
  readonly #queue: Queue<number>;
  readonly #jobs = new Map<string, JobModel>();
  readonly #deliveries: Delivery[] = [];
  #isPaused = false;

  constructor(app: AppProcess, prng: Prng, name: string) {
    this.#app = app;
    this.#prng = prng;
    this.#name = name;
    this.#queue = app.db.queue(name);
  }

  async run(): Promise<void> {
    const prng = this.#prng;
    await this.#enqueue();
    for (let left = prng.int(10, 40); left > 0; left--) {
      const dice = prng.int(0, 20);
      if (dice < 3) await this.#enqueue();
      else if (dice < 10 || this.#deliveries.length === 0) await this.#take();
      else if (dice < 16) await this.#settle(prng.pick(this.#deliveries.slice(-3)));
      else if (dice < 19) await this.#operate(this.#drawJob());
      else await this.#setPaused(true);
      if (this.#isPaused && prng.chance(0.4)) await this.#setPaused(false);
      // While the database closes, a failure releases its job.
      if (this.#app.causes.has('close')) return;
    }
    this.#check((await this.#queue.list()).jobs);
    await this.#setPaused(false);
    for (const [id, job] of this.#jobs)
      if (job.state !== 'gone') await this.#operate(id, job.state === 'dead' ? 'discard' : 'cancel');
    for (const delivery of this.#deliveries) await this.#settle(delivery);
  }

  #modelOf(id: string): JobModel {
    const model = this.#jobs.get(id);
    expect(model !== undefined, `job ${id} of ${this.#name} was never enqueued`);
    return model;
  }

  /** Prefers dead jobs, which are rare. */
  #drawJob(): string {
    const ids = [...this.#jobs.keys()];
    const dead = ids.filter((id) => this.#modelOf(id).state === 'dead');
    return this.#prng.pick(dead.length > 0 && this.#prng.chance(0.7) ? dead : ids);
  }

  #holderOfKey(dedupeKey: string | undefined): string | undefined {
    if (dedupeKey === undefined) return undefined;
    return [...this.#jobs].find(([, job]) => isAlive(job) && job.dedupeKey === dedupeKey)?.[0];
  }

  #check(listed: readonly JobInfo<number>[]): void {
    const kept = [...this.#jobs].filter(([, { state }]) => state !== 'gone');
    expectEqual(listed.map(({ id }) => id).sort(), kept.map(([id]) => id).sort(), `the jobs of ${this.#name}`);
    for (const { id, state, attempts } of listed) {
      const model = this.#modelOf(id);
      const notDue = model.holder === undefined ? 'delayed' : 'active';
      const expected =
        model.state === 'dead' ? 'dead' : model.state === 'pending' && state === 'waiting' ? state : notDue;
      expectEqual([state, attempts], [expected, model.attempts], `the state and the attempts of job ${id}`);
    }
  }

  async #enqueue(): Promise<void> {
    const prng = this.#prng;
    const [priority, dedupeKey] = [prng.pick([0, 0, 1, 5]), prng.chance(0.6) ? 'key' : undefined];
    const delayMs = prng.chance(0.15) ? FOREVER_MS : 0;
    const id = await this.#queue.enqueue(0, { priority, dedupeKey, delayMs });
    const duplicate = this.#holderOfKey(dedupeKey);
    expectEqual(this.#jobs.has(id) ? id : undefined, duplicate, 'the job that an enqueued one duplicates');
    const state = delayMs === 0 ? 'pending' : 'deferred';
    if (duplicate === undefined) this.#jobs.set(id, { priority, dedupeKey, attempts: 0, state, holder: undefined });
  }

  /** A listing in the same transaction shows which of the pending jobs are due. */
  async #take(): Promise<void> {
    const [hasLongLease, hasLongBackoff] = [this.#prng.chance(0.5), this.#prng.chance(0.2)];
    const { db } = this.#app;
    const queue = db.queue<number>(this.#name, {
      leaseMs: hasLongLease ? FOREVER_MS : 1,
      backoffMs: hasLongBackoff ? FOREVER_MS : 0,
      maxAttempts: ATTEMPTS_MAX,
    });
    await this.#app.sleep(this.#prng.pick([0, 60]));
    const [before, job, after] = await db.transaction(async (tx) => {
      const own = queue.within(tx);
      return [(await own.list()).jobs, await own.take(), (await own.list()).jobs] as const;
    });
    this.#check(before);
    const due = before.filter(({ state }) => state === 'waiting' && !this.#isPaused).map(({ id }) => id);
    const claimable = due.filter((id) => this.#modelOf(id).attempts < ATTEMPTS_MAX);
    const priorityOf = (id: string): number => this.#modelOf(id).priority;
    const best = claimable.filter((id) => claimable.every((other) => priorityOf(other) <= priorityOf(id)));
    expect(job ? best.includes(job.id) : best.length === 0, `take returned job ${job?.id} instead of one of [${best}]`);
    // A claim buries the jobs on its way whose last lease has expired.
    for (const { id, state } of after)
      if (due.includes(id) && !claimable.includes(id) && (state === 'dead' || job === undefined))
        this.#change(id, 'dead');
    if (job !== undefined) {
      const delivery = { job, hasLongLease, hasLongBackoff };
      this.#deliveries.push(delivery);
      expectEqual(job.attempt, ++this.#modelOf(job.id).attempts, `the attempt of job ${job.id}`);
      this.#change(job.id, hasLongLease ? 'deferred' : 'pending', delivery);
    }
    this.#check(after);
  }

  #change(id: string, state: JobModel['state'], holder?: Delivery): void {
    Object.assign(this.#modelOf(id), { state, holder });
  }

  async #settle(delivery: Delivery): Promise<void> {
    const action = this.#prng.pick(['ack', 'renew', 'renew', 'release', 'release', 'fail', 'bury'] as const);
    const call = (job: Job<number>): Promise<void> =>
      action === 'bury' ? job.fail(new PermanentJobError('failed')) : job[action]();
    const { job, hasLongBackoff } = delivery;
    const model = this.#modelOf(job.id);
    const callWithin = async (tx: KvTransaction): Promise<void> => {
      await call(job.within(tx));
      if (action === 'renew')
        expectEqual((await this.#queue.within(tx).get(job.id))?.state, 'active', 'the state of a renewed job');
    };
    const result = this.#prng.chance(0.5) ? call(job) : this.#app.db.transaction(callWithin);
    const isLost = await rejects(result, LeaseLostError);
    expect(
      isLost === (model.holder !== delivery),
      `${action} of job ${job.id} ${isLost ? 'failed for its holder' : 'succeeded for a former holder'}`,
    );
    if (isLost || action === 'renew') return;
    if (action === 'release') model.attempts--;
    if (action === 'ack') this.#change(job.id, 'gone');
    else if (action === 'bury' || model.attempts >= ATTEMPTS_MAX) this.#change(job.id, 'dead');
    else this.#change(job.id, action === 'fail' && hasLongBackoff ? 'deferred' : 'pending');
  }

  async #operate(
    id: string,
    action = this.#prng.pick(['cancel', 'discard', 'revive', 'revive'] as const),
  ): Promise<void> {
    const model = this.#modelOf(id);
    const isDead = model.state === 'dead';
    const applies = {
      cancel: isAlive(model),
      discard: isDead,
      revive: isDead && this.#holderOfKey(model.dedupeKey) === undefined,
    }[action];
    expectEqual(await this.#queue[action](id), applies, `the result of ${action} for a ${model.state} job`);
    if (!applies) return;
    model.attempts = 0;
    this.#change(id, action === 'revive' ? 'pending' : 'gone');
  }

  async #setPaused(isPaused: boolean): Promise<void> {
    const hasChanged = await (isPaused ? this.#queue.pause() : this.#queue.resume());
    expectEqual(hasChanged, isPaused !== this.#isPaused, 'the result of pause or resume');
    this.#isPaused = isPaused;
  }
}

export class JobLifecycles implements Part {
  #count = 0;

  act(app: AppProcess, prng: Prng): Promise<void> {
    return new Sequence(app, prng, `sequence ${this.#count++}`).run();
  }

  async finish(): Promise<boolean> {
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.queues.key([`sequence ${this.#count}`, prng.pick(['e', 'k', 'q', 't'])]), isRaw: false };
  }
}
