/** The public interface of a durable queue with at-least-once delivery. `JobStore` describes the mechanism. */

import { InvalidArgumentError } from '@tessera/client';
import { holdHistory, trackWrites } from '@tessera/client/extension';

import {
  JOB_ID_LENGTH,
  JOB_STATES,
  type JobCounts,
  type JobInfo,
  type JobListOptions,
  type JobPage,
  type JobSettings,
  JobStore,
  QueueReader,
  QueueRecords,
  type RateLimit,
  type RateLimits,
  type Recurrence,
  type RepeatInfo,
  setRateLimits,
} from '@tessera/kv-format';
import { type ConsumeOptions, Consumer } from './consumer.ts';
import { type Job, takeJobs } from './job.ts';
import { type ResultOptions, waitForResult } from './job-result.ts';
import {
  ANY,
  COUNT,
  checkArgument,
  checkArity,
  checkOptions,
  DELAY,
  DURATION,
  FLAG,
  given,
  NAME,
  oneOf,
  type Rules,
  rule,
  SCHEMA,
  SIGNAL,
  show,
} from './options.ts';
import { encodeValid, type Schema } from './schema.ts';
import { AutoScope, attemptOf, readTsOf, reserveRecord, type Scope, type TransactionHandle } from './scope.ts';
import { traced } from './tracing.ts';

/**
 * Settings that are stored with a job. Those of `enqueue` or `repeat` override those of the producer's `db.queue`. If neither
 * has one, that of the consumer's `db.queue` applies.
 */
export interface JobOptions {
  /** The number of deliveries after which a job that was not acknowledged becomes a dead job. Default: 10. */
  readonly maxAttempts?: number | undefined;
  /** The delay after the first failure. It doubles after each further failure, up to an hour. Default: 1 second. */
  readonly backoffMs?: number | undefined;
  /** How long an acknowledged job is kept with its result. Default: 0, which deletes it at once. */
  readonly keepCompletedMs?: number | undefined;
}

/** Options of `db.queue`. */
export interface QueueOptions<Input = unknown, Output = Input> extends JobOptions {
  /** Validates each value that is enqueued. The schema's output is delivered. */
  readonly schema?: Schema<Input, Output> | undefined;
  /** How long after its last renewal the job of a crashed consumer is delivered again. It applies to this handle's consumers. Default: 30 seconds. */
  readonly leaseMs?: number | undefined;
}

/** Options of {@link Queue.enqueue}. */
export interface EnqueueOptions extends JobOptions {
  /** The time before which the job is not delivered. Default: 0. */
  readonly delayMs?: number | undefined;
  /** While a waiting, delayed or active job has this key, `enqueue` adds nothing and returns the ID of that job. */
  readonly dedupeKey?: string | undefined;
  /**
   * Ensures that a run with this value, or a newer one, starts after the call. If the job that has the `dedupeKey` has started, one more
   * job follows it. Otherwise the value replaces that of the job that has not started. Default: false.
   */
  readonly rerun?: boolean | undefined;
  /** A key, such as a customer's ID, to whose jobs the `group` limit of {@link Queue.setRateLimits} applies. */
  readonly group?: string | undefined;
  /** A non-negative integer. Due jobs with a higher priority are delivered first. Default: 0. */
  readonly priority?: number | undefined;
}

/** Options of {@link Queue.repeat}. Pass either `cron` or `everyMs`. */
export interface RepeatOptions extends JobOptions {
  /** A cron pattern such as `'30 2 * * *'`. With six fields, the first is the second. */
  readonly cron?: string | undefined;
  /** The IANA time zone of `cron`, such as `'Europe/Oslo'`. Default: 'UTC'. */
  readonly timezone?: string | undefined;
  /** A fixed interval. The first occurrence is due after one interval. */
  readonly everyMs?: number | undefined;
  /** The priority of each occurrence, as in {@link EnqueueOptions}. Default: 0. */
  readonly priority?: number | undefined;
}

/** A job that was delivered `maxAttempts` times without being acknowledged, or that failed permanently. */
export interface DeadJob<T> {
  readonly id: string;
  readonly value: T;
  readonly attempts: number;
  /** The reason why the last attempt failed. */
  readonly error: string;
  /** The stack trace of the error, if it had one. */
  readonly stack?: string;
  /** The chain of causes of the error, each with its stack trace. */
  readonly cause?: string;
  /** When the job became dead. It is absent if an older version recorded the failure. */
  // biome-ignore lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
  readonly failedAt?: Date;
}

const PRIORITY = rule((value) => Number.isSafeInteger(value) && (value as number) >= 0, 'a non-negative integer');
const JOB: Rules<JobOptions> = { maxAttempts: COUNT, backoffMs: DELAY, keepCompletedMs: DELAY };
const ENQUEUE: Rules<EnqueueOptions> = {
  ...JOB,
  delayMs: DELAY,
  dedupeKey: NAME,
  rerun: FLAG,
  group: NAME,
  priority: PRIORITY,
};
const REPEAT: Rules<RepeatOptions> = { ...JOB, cron: NAME, timezone: NAME, everyMs: DURATION, priority: PRIORITY };
const LIST: Rules<JobListOptions> = { state: oneOf(...JOB_STATES, 'completed'), limit: COUNT, cursor: ANY };
const QUEUE: Rules<QueueOptions> = { ...JOB, schema: SCHEMA, leaseMs: DURATION };
const RESULT: Rules<ResultOptions> = { timeoutMs: DURATION, pollMs: DURATION, signal: SIGNAL };
const LIMITS = rule((value) => typeof value === 'object' && value !== null, 'an object');
const MAX = rule((value) => Number.isSafeInteger(value) && (value as number) > 0, 'a positive integer');

/** A durable queue. Each job is delivered at least once, and to one consumer at a time while its lease lasts. */
export class Queue<Value = unknown, Input = Value> {
  readonly #scope: Scope;
  readonly #options: QueueOptions<Input, Value>;
  readonly #store: JobStore;

  static {
    trackWrites(
      Queue.prototype,
      ['enqueue', 'repeat', 'cancelRepeat', 'take', 'pause', 'resume', 'cancel', 'revive', 'discard', 'setRateLimits'],
      (own) => own.#scope.affected,
    );
  }

  /** @internal */
  constructor(scope: Scope, name: string, options: QueueOptions<Input, Value>) {
    checkArgument('queue', 'the name', name, NAME);
    checkOptions('queue', options, QUEUE);
    this.#scope = scope;
    this.#options = { ...options };
    this.#store = new JobStore(new QueueRecords(scope.context.layout, name), options);
  }

  /** Returns a view of this queue whose calls are part of `tx`. */
  within(tx: TransactionHandle): Queue<Value, Input> {
    checkArity('within', arguments, 1);
    return new Queue(attemptOf(tx, this.#scope.context), this.#store.name, this.#options);
  }

  /** Adds a job and returns its ID. */
  async enqueue(value: Input, options: EnqueueOptions = {}): Promise<string> {
    checkArity('enqueue', arguments, 2);
    checkOptions('enqueue', options, ENQUEUE);
    const { name, records } = this.#store;
    const { dedupeKey, priority, group, rerun } = options;
    if (rerun === true && dedupeKey === undefined)
      throw new InvalidArgumentError('enqueue: the option rerun needs a dedupeKey');
    // A consumer could not park a job whose group is not a valid key.
    if (group !== undefined) records.key('line', group, 0, 0, '0'.repeat(JOB_ID_LENGTH));
    const identity = { ...this.#settingsOf(options), ...given({ dedupeKey, priority, group }) };
    const record = encodeValid(this.#options.schema, value, () => `the queue ${show(name)}`);
    using _ = reserveRecord(this.#scope, record);
    const delayMs = Math.ceil(options.delayMs ?? 0);
    const { tracer } = this.#scope.context;
    const span = { operation: 'queue.enqueue', key: [name] };
    return await this.#scope.write(
      span,
      async (attempt) => {
        const trace = tracer?.headersOf(span);
        const id = await this.#store.enqueue(
          attempt,
          await record,
          delayMs,
          trace ? { ...identity, trace } : identity,
          rerun,
        );
        tracer?.noteJob(span, id);
        return id;
      },
      dedupeKey === undefined ? undefined : [records.key('unique', dedupeKey)],
      undefined,
      (read) => this.#store.holderOf(read, dedupeKey),
    );
  }

  #settingsOf(options: JobOptions): JobSettings {
    const own = this.#options;
    const { maxAttempts = own.maxAttempts, backoffMs = own.backoffMs, keepCompletedMs = own.keepCompletedMs } = options;
    return given({ maxAttempts, backoffMs: backoffMs && Math.ceil(backoffMs), keepCompletedMs });
  }

  /**
   * Waits until a job with `keepCompletedMs` has completed, and returns what its handler returned. Rejects with
   * {@link JobResultError} if the job is dead or no longer exists.
   */
  async result<Result = unknown>(id: string, options: ResultOptions = {}): Promise<Result> {
    checkArity('result', arguments, 2);
    checkArgument('result', 'the job ID', id, NAME);
    checkOptions('result', options, RESULT);
    if (!(this.#scope instanceof AutoScope))
      throw new InvalidArgumentError('result cannot be part of a transaction; call it after the commit, or use get');
    const { context } = this.#scope;
    const { name } = this.#store;
    const polled = new Queue(new AutoScope(context, { inBackground: true }), name, {});
    const wait = () => waitForResult(context, this.#store, id, () => polled.get(id), options);
    return (await traced(context.tracer, { operation: 'queue.result', key: [name] }, wait)) as Result;
  }

  /**
   * Replaces the rate limits of the queue. They are stored, and hold across all processes, each of which may set them at
   * startup. Every delivery counts, also a retry. `{}` removes them.
   */
  async setRateLimits(limits: RateLimits): Promise<void> {
    checkArity('setRateLimits', arguments, 1);
    checkArgument('setRateLimits', 'the limits', limits, LIMITS);
    checkOptions('setRateLimits', limits, { queue: ANY, group: ANY });
    const own = given({ queue: rateLimitOf('queue', limits.queue), group: rateLimitOf('group', limits.group) });
    const { name, records } = this.#store;
    const span = { operation: 'queue.setRateLimits', key: [name] };
    await this.#scope.write(span, (attempt) => setRateLimits(attempt, records, own), [records.key('limits')]);
  }

  /** Returns the stored rate limits. */
  async rateLimits(): Promise<RateLimits> {
    checkArity('rateLimits', arguments, 0);
    const { name, records } = this.#store;
    const span = { operation: 'queue.rateLimits', key: [name] };
    const { limits } = await this.#scope.read(span, (reader) => records.switches(reader), [records.key('limits')]);
    return given({ queue: limits?.queue, group: limits?.group });
  }

  /**
   * Creates or updates the repeating job `name`, which enqueues `value` on a schedule. Every process may call it at
   * startup. The next occurrence is scheduled when the previous one ends, so occurrences never overlap.
   */
  async repeat(name: string, value: Input, options: RepeatOptions): Promise<void> {
    checkArity('repeat', arguments, 3);
    checkArgument('repeat', 'the name', name, NAME);
    const recurrence = recurrenceOf(options);
    const settings = { ...this.#settingsOf(options), ...given({ priority: options.priority }) };
    const store = this.#store;
    const record = encodeValid(this.#options.schema, value, () => `the queue ${show(store.name)}`);
    await this.#scope.write(
      { operation: 'queue.repeat', key: [store.name] },
      async (attempt) => store.repeat(attempt, name, await record, recurrence, settings),
      [store.records.key('repeat', name)],
    );
  }

  /** Returns the repeating jobs, sorted by name. */
  async repeats(): Promise<RepeatInfo<Value>[]> {
    checkArity('repeats', arguments, 0);
    return this.#read('repeats', (reader) => reader.repeats());
  }

  /** Deletes a repeating job and its pending occurrence, unless that is running. Returns false if there is none. */
  async cancelRepeat(name: string): Promise<boolean> {
    checkArity('cancelRepeat', arguments, 1);
    checkArgument('cancelRepeat', 'the name', name, NAME);
    const store = this.#store;
    return await this.#scope.write(
      { operation: 'queue.cancelRepeat', key: [store.name] },
      (attempt) => store.cancelRepeat(attempt, name),
      [store.records.key('repeat', name)],
    );
  }

  /**
   * Calls `handler` for each job, and renews the job's lease while it runs. The job is acknowledged when the handler
   * returns, and retried if it throws.
   */
  consume(handler: (job: Job<Value>) => unknown, options: ConsumeOptions = {}): Consumer<Value> {
    checkArity('consume', arguments, 2);
    if (this.#scope instanceof AutoScope) return new Consumer(this.#scope, this.#store, handler, options);
    throw new InvalidArgumentError('consume cannot be part of a transaction; use take, or job.within(tx).ack()');
  }

  /** Leases the next job by priority and due time, or returns undefined if none is due. Call its `ack` or `fail`. */
  async take(): Promise<Job<Value> | undefined> {
    checkArity('take', arguments, 0);
    for (let fromMs = 0; ;) {
      const { jobs, resumeMs, waitMs } = await takeJobs<Value>(this.#scope, this.#store, {
        limit: 1,
        fromMs,
        autoRenew: false,
      });
      if (jobs.length > 0 || waitMs > 0) return jobs[0]?.job;
      fromMs = resumeMs;
    }
  }

  /**
   * Stops the delivery of jobs in all processes until `resume` is called. Running jobs finish, and `enqueue` keeps
   * working. Returns false if the queue was already paused.
   */
  async pause(): Promise<boolean> {
    checkArity('pause', arguments, 0);
    return this.#switch('pause');
  }

  /** Continues the delivery of jobs. Returns false if the queue was not paused. */
  async resume(): Promise<boolean> {
    checkArity('resume', arguments, 0);
    return this.#switch('resume');
  }

  /** Returns whether the queue is paused. */
  async isPaused(): Promise<boolean> {
    checkArity('isPaused', arguments, 0);
    const { name, records } = this.#store;
    const span = { operation: 'queue.isPaused', key: [name] };
    return this.#scope.read(span, (reader) => records.isPaused(reader), [records.key('paused')]);
  }

  #switch(action: 'pause' | 'resume'): Promise<boolean> {
    const store = this.#store;
    const span = { operation: `queue.${action}`, key: [store.name] };
    return this.#scope.write(span, (attempt) => store[action](attempt), [store.records.key('paused')]);
  }

  /** Counts the jobs in each state, in one snapshot. The stores count a large queue, and return only the numbers. */
  async counts(): Promise<JobCounts> {
    checkArity('counts', arguments, 0);
    return this.#read('counts', (reader) => reader.counts());
  }

  /** Returns one page of jobs. Dead jobs come first, and the others follow in the order of their due times. */
  async list(options: JobListOptions = {}): Promise<JobPage<Value>> {
    checkArity('list', arguments, 1);
    checkOptions('list', options, LIST);
    const stamp = this.#scope.context.stamp;
    const given = options.cursor ?? '';
    const copy = { ...options, cursor: stamp.remove('cursor', given) };
    return await this.#read('list', async (reader, readTs) => {
      await stamp.checkNotRestored(given);
      const { jobs, cursor } = await reader.list<Value>(copy);
      return { jobs, cursor: cursor && stamp.add(cursor, readTs) };
    });
  }

  /** Returns the job with this ID, or undefined if it was cancelled or discarded, or was acknowledged and is not kept. */
  async get(id: string): Promise<JobInfo<Value> | undefined> {
    checkArity('get', arguments, 1);
    checkArgument('get', 'the job ID', id, NAME);
    return await this.#read('get', (reader) => reader.get(id), this.#store.records.keysOfJob(id));
  }

  /**
   * Deletes a waiting, delayed or active job. Returns false if there is none with this ID. An active job can no longer
   * be acknowledged, and its `signal` is aborted by its next renewal at the latest.
   */
  async cancel(id: string): Promise<boolean> {
    checkArity('cancel', arguments, 1);
    return this.#change(id, 'cancel');
  }

  /** Returns the oldest dead jobs, 100 by default. They are kept until they are revived or discarded. */
  async dead(options: { readonly limit?: number | undefined } = {}): Promise<DeadJob<Value>[]> {
    checkArity('dead', arguments, 1);
    checkOptions('dead', options, { limit: COUNT });
    const { limit } = options;
    const { jobs } = await this.#read('dead', (reader) => reader.list<Value>({ state: 'dead', limit }));
    return jobs.map(({ id, value, attempts, error = '', stack, cause, failedAt }) => ({
      id,
      attempts,
      error,
      value,
      ...given({ stack, cause, failedAt }),
    }));
  }

  /**
   * Enqueues a dead job again, with its ID, priority and `dedupeKey`, and a new count of attempts. Returns false if there
   * is no such dead job, or if another job has taken its `dedupeKey` meanwhile, in which case it stays dead.
   */
  async revive(id: string): Promise<boolean> {
    checkArity('revive', arguments, 1);
    return this.#change(id, 'revive');
  }

  /** Deletes a dead job. Returns false if there is no such dead job. */
  async discard(id: string): Promise<boolean> {
    checkArity('discard', arguments, 1);
    return this.#change(id, 'discard');
  }

  #read<T>(
    method: string,
    read: (reader: QueueReader, readTs: bigint) => Promise<T>,
    keys?: readonly Uint8Array[],
  ): Promise<T> {
    const { name, records } = this.#store;
    const { client } = this.#scope.context;
    return this.#scope.read(
      { operation: `queue.${method}`, key: [name] },
      async (reader) => {
        using _ = holdHistory(client, readTsOf(reader));
        return await read(new QueueReader(records, reader, client), readTsOf(reader));
      },
      keys,
    );
  }

  async #change(id: string, action: 'cancel' | 'revive' | 'discard'): Promise<boolean> {
    checkArgument(action, 'the job ID', id, NAME);
    const store = this.#store;
    const notify = (): void => {
      for (const consumer of this.#scope.context.consumers) consumer.notifyCancelled(id);
    };
    return await this.#scope.write(
      { operation: `queue.${action}`, key: [store.name] },
      async (attempt) => {
        const isFound = await store[action](attempt, id);
        if (isFound && action === 'cancel') attempt.afterCommit.push(notify);
        return isFound;
      },
      [store.records.key('job', id)],
      undefined,
      (read) => read([store.records.key(action === 'cancel' ? 'job' : 'dead', id)]),
    );
  }
}

function recurrenceOf(options: RepeatOptions): Recurrence {
  checkOptions('repeat', options, REPEAT);
  const { cron, timezone, everyMs } = options;
  if (cron !== undefined && everyMs === undefined) return { cron, timezone: timezone ?? 'UTC' };
  if (everyMs !== undefined && (cron ?? timezone) === undefined) return { everyMs: Math.ceil(everyMs) };
  throw new InvalidArgumentError(
    `repeat: pass either cron, with an optional timezone, or everyMs, not ${show(options)}`,
  );
}

function rateLimitOf(name: keyof RateLimits, limit: RateLimit | undefined): RateLimit | undefined {
  if (limit === undefined) return undefined;
  checkArgument('setRateLimits', name, limit, LIMITS);
  checkOptions('setRateLimits', limit, { max: ANY, perMs: ANY });
  checkArgument('setRateLimits', `${name}.max`, limit.max, MAX);
  checkArgument('setRateLimits', `${name}.perMs`, limit.perMs, DURATION);
  return { max: limit.max, perMs: Math.ceil(limit.perMs) };
}
