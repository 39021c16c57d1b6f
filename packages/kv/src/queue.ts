/** The public interface of a durable queue with at-least-once delivery. `job-store.ts` describes the mechanism. */
import { InvalidArgumentError } from '@tessera/client';
import { type ConsumeOptions, Consumer } from './consumer.ts';
import { type Job, takeJobs } from './job.ts';
import { type DeadJob, JobStore } from './job-store.ts';
import { show } from './key-codec.ts';
import { DEFAULT_LEASE_MS } from './lease.ts';
import { COUNT, checkArgument, checkOptions, DELAY, DURATION, NAME, type Rules, SCHEMA } from './options.ts';
import { encodeValid, type Schema } from './schema.ts';
import { AutoScope, attemptOf, type Scope, type TransactionHandle } from './scope.ts';

/** Options of `db.queue`. They are not stored, so all consumers of a queue should use the same ones. */
export interface QueueOptions<Input = unknown, Output = Input> {
  /** Validates each value that is enqueued. The schema's output is delivered. */
  readonly schema?: Schema<Input, Output> | undefined;
  /** How long after its last renewal the job of a crashed consumer is delivered again. Default: 30 seconds. */
  readonly leaseMs?: number | undefined;
  /** The number of deliveries after which a job that was not acknowledged becomes a dead job. Default: 10. */
  readonly maxAttempts?: number | undefined;
  /** The delay after the first failure. It doubles after each further failure, up to an hour. Default: 1 second. */
  readonly backoffMs?: number | undefined;
}

/** Options of {@link Queue.enqueue}. */
export interface EnqueueOptions {
  /** The time before which the job is not delivered. Default: 0. */
  readonly delayMs?: number | undefined;
}

const QUEUE: Rules<QueueOptions> = { schema: SCHEMA, leaseMs: DURATION, maxAttempts: COUNT, backoffMs: DELAY };

/** A durable queue. Each job is delivered at least once, and to one consumer at a time while its lease lasts. */
export class Queue<Value = unknown, Input = Value> {
  readonly #scope: Scope;
  readonly #options: QueueOptions<Input, Value>;
  readonly #store: JobStore;

  /** @internal */
  constructor(scope: Scope, name: string, options: QueueOptions<Input, Value>) {
    checkArgument('queue', 'the name', name, NAME);
    checkOptions('queue', options, QUEUE);
    const { leaseMs = DEFAULT_LEASE_MS, maxAttempts = 10, backoffMs = 1000 } = options;
    this.#scope = scope;
    this.#options = { ...options };
    const policy = { leaseMs: Math.ceil(leaseMs), maxAttempts, backoffMs: Math.ceil(backoffMs) };
    this.#store = new JobStore(scope.context.layout.queues, name, policy);
  }

  /** Returns a view of this queue whose calls are part of `tx`. */
  within(tx: TransactionHandle): Queue<Value, Input> {
    return new Queue(attemptOf(tx, this.#scope.context), this.#store.name, this.#options);
  }

  /** Adds a job and returns its ID. */
  async enqueue(value: Input, options: EnqueueOptions = {}): Promise<string> {
    checkOptions('enqueue', options, { delayMs: DELAY });
    const { name } = this.#store;
    const record = encodeValid(this.#options.schema, value, () => `the queue ${show(name)}`);
    const delayMs = Math.ceil(options.delayMs ?? 0);
    return await this.#scope.write({ operation: 'queue.enqueue', key: [name] }, async (attempt) =>
      this.#store.enqueue(attempt, await record, delayMs),
    );
  }

  /**
   * Calls `handler` for each job, and renews the job's lease while it runs. The job is acknowledged when the handler
   * returns, and retried if it throws.
   */
  consume(handler: (job: Job<Value>) => unknown, options: ConsumeOptions = {}): Consumer<Value> {
    if (this.#scope instanceof AutoScope) return new Consumer(this.#scope, this.#store, handler, options);
    throw new InvalidArgumentError('consume cannot be part of a transaction; use take, or job.within(tx).ack()');
  }

  /** Leases the job that has been due longest, or returns undefined if none is due. Call its `ack` or `fail`. */
  async take(): Promise<Job<Value> | undefined> {
    return (await takeJobs<Value>(this.#scope, this.#store, { limit: 1, fromMs: 0, autoRenew: false }))[0]?.job;
  }

  /** Returns the oldest dead jobs, 100 by default. They are kept until they are revived or discarded. */
  async dead(options: { readonly limit?: number | undefined } = {}): Promise<DeadJob<Value>[]> {
    checkOptions('dead', options, { limit: COUNT });
    return await this.#scope.read({ operation: 'queue.dead', key: [this.#store.name] }, (reader) =>
      this.#store.dead<Value>(reader, options.limit ?? 100),
    );
  }

  /** Enqueues a dead job again, with a new count of attempts. Returns false if there is no such dead job. */
  revive(id: string): Promise<boolean> {
    return this.#resolveDead(id, 'revive');
  }

  /** Deletes a dead job. Returns false if there is no such dead job. */
  discard(id: string): Promise<boolean> {
    return this.#resolveDead(id, 'discard');
  }

  async #resolveDead(id: string, action: 'revive' | 'discard'): Promise<boolean> {
    checkArgument(action, 'the job ID', id, NAME);
    return await this.#scope.write({ operation: `queue.${action}`, key: [this.#store.name] }, (attempt) =>
      this.#store.resolveDead(attempt, id, action),
    );
  }
}
