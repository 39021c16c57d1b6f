/**
 * Random sequences of calls on a private queue, whose results a model predicts. The calls include those that must fail or
 * have no effect, such as the acknowledgement of a job by a former holder. A failed call ends its sequence.
 */
import type { Prng } from '@tessera/base';
import {
  type Job,
  type JobInfo,
  type KvTransaction,
  LeaseLostError,
  PermanentJobError,
  type Queue,
  RetryJobError,
} from '@tessera/kv';
import type { AppProcess } from './app-process.ts';
import { expect, expectEqual, FOREVER_MS, LAYOUT, type Part, rejects, type SplitKey } from './part.ts';
import { RateLimitChecks } from './rate-limits.ts';

/** The attempts of a job whose producer has not chosen them. */
const ATTEMPTS_MAX = 2;

interface Delivery {
  readonly job: Job<number>;
  readonly hasLongLease: boolean;
  readonly hasLongBackoff: boolean;
}

interface JobModel {
  readonly priority: number;
  readonly dedupeKey: string | undefined;
  readonly maxAttempts: number;
  /** Whether the producer has chosen a backoff that never ends, or none. Otherwise that of the delivery applies. */
  readonly hasLongBackoff: boolean | undefined;
  readonly isKept: boolean;
  value: number;
  result?: number;
  attempts: number;
  /** Whether an attempt has failed since the job was enqueued or revived. */
  hasFailed: boolean;
  /**
   * A `pending` job is due, or will be at any moment. A `deferred` one has a delay, backoff or lease that never ends. A `rerun`
   * waits for the job that has its key, and then gets the state `afterRerun`.
   */
  state: 'pending' | 'deferred' | 'rerun' | 'dead' | 'completed' | 'gone';
  readonly afterRerun: 'pending' | 'deferred';
  /** The only delivery that may change the job. It stays so after its lease has expired, until the next claim. */
  holder: Delivery | undefined;
}

const holdsKey = ({ state }: JobModel): boolean => state === 'pending' || state === 'deferred';
const isAlive = (job: JobModel): boolean => holdsKey(job) || job.state === 'rerun';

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
      if (dice < 4) await this.#enqueue();
      else if (dice < 10 || this.#deliveries.length === 0) await this.#take();
      else if (dice < 16) await this.#settle(prng.pick(this.#deliveries.slice(-3)));
      else if (dice < 19) await this.#operate(this.#drawJob());
      else await this.#setPaused(true);
      if (this.#isPaused && prng.chance(0.4)) await this.#setPaused(false);
      // While the database closes, a failure releases its job.
      if (this.#app.causes.has('close')) return;
    }
    const [listed, counts] = await this.#app.db.transaction((tx) =>
      Promise.all([this.#queue.within(tx).list(), this.#queue.within(tx).counts()]),
    );
    this.#check(listed.jobs);
    for (const [state, count] of Object.entries(counts))
      expectEqual(count, listed.jobs.filter((job) => job.state === state).length, `the ${state} jobs of ${this.#name}`);
    const completed = [...this.#jobs].filter(([, { state }]) => state === 'completed');
    expectEqual(
      (await this.#queue.list({ state: 'completed' })).jobs.map(({ id, value, result }) => [id, value, result]),
      completed.map(([id, { value, result }]) => [id, value, result]),
      `the completed jobs of ${this.#name}`,
    );
    for (const [id, { result }] of completed)
      expectEqual(await this.#queue.result(id), result, `the result of job ${id}`);
    await this.#setPaused(false);
    for (const [id, job] of this.#jobs)
      if (isAlive(job) || job.state === 'dead') await this.#operate(id, job.state === 'dead' ? 'discard' : 'cancel');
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
    return [...this.#jobs].find(([, job]) => holdsKey(job) && job.dedupeKey === dedupeKey)?.[0];
  }

  #check(listed: readonly JobInfo<number>[]): void {
    const kept = [...this.#jobs].filter(([, job]) => isAlive(job) || job.state === 'dead');
    expectEqual(listed.map(({ id }) => id).sort(), kept.map(([id]) => id).sort(), `the jobs of ${this.#name}`);
    for (const { id, state, attempts, value } of listed) {
      const model = this.#modelOf(id);
      const notDue = model.holder === undefined ? 'delayed' : 'active';
      const mayBeDue = model.state === 'pending' || model.state === 'rerun';
      const expected = model.state === 'dead' ? 'dead' : mayBeDue && state === 'waiting' ? state : notDue;
      expectEqual(
        [state, attempts, value],
        [expected, model.attempts, model.value],
        `the state, attempts and value of job ${id}`,
      );
    }
  }

  get #rerunId(): string | undefined {
    return [...this.#jobs].find(([, { state }]) => state === 'rerun')?.[0];
  }

  async #enqueue(): Promise<void> {
    const prng = this.#prng;
    const [priority, dedupeKey] = [prng.pick([0, 0, 1, 5]), prng.chance(0.6) ? 'key' : undefined];
    const delayMs = prng.chance(0.15) ? FOREVER_MS : 0;
    const [value, rerun, isKept] = [prng.u32(), dedupeKey !== undefined && prng.chance(0.6), prng.chance(0.3)];
    const maxAttempts = prng.chance(0.4) ? prng.pick([1, 3]) : undefined;
    const backoffMs = prng.chance(0.3) ? prng.pick([0, FOREVER_MS]) : undefined;
    const keepCompletedMs = isKept ? FOREVER_MS : undefined;
    const id = await this.#queue.enqueue(value, {
      priority,
      dedupeKey,
      delayMs,
      rerun,
      maxAttempts,
      backoffMs,
      keepCompletedMs,
    });
    const holderId = this.#holderOfKey(dedupeKey);
    const holder = holderId === undefined ? undefined : this.#modelOf(holderId);
    const follows = rerun && holder !== undefined && (holder.attempts > 0 || holder.hasFailed);
    const duplicate = rerun && holder !== undefined ? (this.#rerunId ?? (follows ? undefined : holderId)) : holderId;
    expectEqual(this.#jobs.has(id) ? id : undefined, duplicate, 'the job that an enqueued one duplicates');
    if (duplicate !== undefined) {
      if (rerun) this.#modelOf(duplicate).value = value;
      return;
    }
    const state = delayMs === 0 ? 'pending' : 'deferred';
    this.#jobs.set(id, {
      priority,
      dedupeKey,
      maxAttempts: maxAttempts ?? ATTEMPTS_MAX,
      hasLongBackoff: backoffMs === undefined ? undefined : backoffMs > 0,
      isKept,
      value,
      attempts: 0,
      hasFailed: false,
      state: follows ? 'rerun' : state,
      afterRerun: state,
      holder: undefined,
    });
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
    const waiting = before.filter(({ state }) => state === 'waiting' && !this.#isPaused).map(({ id }) => id);
    const due = waiting.filter((id) => this.#modelOf(id).state !== 'rerun');
    const claimable = due.filter((id) => this.#modelOf(id).attempts < this.#modelOf(id).maxAttempts);
    const priorityOf = (id: string): number => this.#modelOf(id).priority;
    const best = claimable.filter((id) => claimable.every((other) => priorityOf(other) <= priorityOf(id)));
    // A claim buries the jobs on its way whose last lease has expired. It may then find their rerun.
    const rerunId = this.#rerunId;
    for (const { id, state } of after)
      if (due.includes(id) && !claimable.includes(id) && (state === 'dead' || job === undefined))
        this.#change(id, 'dead');
    if (job === undefined || job.id !== rerunId || this.#modelOf(job.id).state !== 'pending')
      expect(
        job ? best.includes(job.id) : best.length === 0,
        `take returned job ${job?.id} instead of one of [${best}]`,
      );
    if (job !== undefined) {
      const delivery = { job, hasLongLease, hasLongBackoff };
      this.#deliveries.push(delivery);
      expectEqual(job.attempt, ++this.#modelOf(job.id).attempts, `the attempt of job ${job.id}`);
      expectEqual(job.value, this.#modelOf(job.id).value, `the value of job ${job.id}`);
      this.#change(job.id, hasLongLease ? 'deferred' : 'pending', delivery);
    }
    this.#check(after);
  }

  #change(id: string, state: JobModel['state'], holder?: Delivery): void {
    const model = this.#modelOf(id);
    const rerunId = holdsKey(model) && model.dedupeKey !== undefined ? this.#rerunId : undefined;
    Object.assign(model, { state, holder });
    if (rerunId !== undefined && !holdsKey(model)) this.#change(rerunId, this.#modelOf(rerunId).afterRerun);
  }

  async #settle(delivery: Delivery): Promise<void> {
    const prng = this.#prng;
    const action = prng.pick(['ack', 'renew', 'renew', 'release', 'release', 'fail', 'retry', 'bury'] as const);
    const { job } = delivery;
    const model = this.#modelOf(job.id);
    const retry = { usesAttempt: prng.chance(0.5), delayMs: [0, FOREVER_MS][prng.int(0, 3)] };
    const outcome = prng.u32();
    const call = (own: Job<number>): Promise<void> => {
      if (action === 'ack') return own.ack(model.isKept ? { result: outcome } : {});
      if (action === 'retry') return own.fail(new RetryJobError('later', retry));
      return action === 'bury' ? own.fail(new PermanentJobError('failed')) : own[action]();
    };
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
    if (action === 'release' || (action === 'retry' && !retry.usesAttempt)) model.attempts--;
    model.hasFailed ||= action === 'fail' || action === 'retry';
    const hasOwnDelay = action === 'retry' && retry.delayMs !== undefined;
    const isDeferred = hasOwnDelay ? retry.delayMs === FOREVER_MS : (model.hasLongBackoff ?? delivery.hasLongBackoff);
    if (action === 'ack') {
      model.result = outcome;
      this.#change(job.id, model.isKept ? 'completed' : 'gone');
    } else if (action === 'bury' || model.attempts >= model.maxAttempts) this.#change(job.id, 'dead');
    else this.#change(job.id, action !== 'release' && isDeferred ? 'deferred' : 'pending');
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
    [model.attempts, model.hasFailed] = [0, false];
    this.#change(id, action === 'revive' ? 'pending' : 'gone');
  }

  async #setPaused(isPaused: boolean): Promise<void> {
    const hasChanged = await (isPaused ? this.#queue.pause() : this.#queue.resume());
    expectEqual(hasChanged, isPaused !== this.#isPaused, 'the result of pause or resume');
    this.#isPaused = isPaused;
  }
}

export class JobLifecycles implements Part {
  readonly #limits = new RateLimitChecks();
  #count = 0;

  act(app: AppProcess, prng: Prng): Promise<void> {
    if (prng.chance(0.45)) return this.#limits[prng.pick(['checkShared', 'checkSequence'] as const)](app, prng);
    return new Sequence(app, prng, `sequence ${this.#count++}`).run();
  }

  async finish(): Promise<boolean> {
    return true;
  }

  splitKey(prng: Prng): SplitKey {
    return { key: LAYOUT.queues.key([`sequence ${this.#count}`, prng.pick(['e', 'k', 'q', 't'])]), isRaw: false };
  }
}
