// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** One delivery of a job to a consumer. */

import { EMPTY_BYTES, isError } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import { trackWrites } from '@tessera/client/extension';
import {
  type Claimed,
  decodeValue,
  encodeValue,
  ifOwned,
  type JobFailure,
  type JobRecord,
  type JobStore,
} from '@tessera/kv-format';
import { PermanentJobError, RetryJobError } from './errors.ts';
import { Lease } from './lease.ts';
import { ANY, checkArity, checkOptions, show } from './options.ts';
import {
  type Attempt,
  AutoScope,
  attemptOf,
  attempts,
  checkNoArguments,
  type Scope,
  type TransactionHandle,
} from './scope.ts';

type Change = (attempt: Attempt, state: JobRecord) => Promise<void> | void;

export interface Delivery {
  readonly store: JobStore;
  readonly claimed: Claimed;
  readonly lease: Lease;
  /** Whether this delivery is known to have ended. */
  isSettled: boolean;
  /** Until this database time, only a cancellation can remove the job. It is 0 once the holder may have removed it. */
  ownedUntilMs: number;
}

/**
 * A job that this process has leased. Its methods reject with {@link LeaseLostError} once the job has been delivered
 * again, acknowledged, failed or released, and with its subclass {@link JobCancelledError} once it has been cancelled.
 */
export class Job<T> {
  /** The ID that `enqueue` returned. It is the same in every delivery, so it can serve as an idempotency key. */
  readonly id: string;
  /** The name of the job's queue. */
  readonly queue: string;
  readonly value: T;
  /** The number of this delivery, starting at 1. */
  readonly attempt: number;
  /** The `group` with which the job was enqueued. */
  readonly group: string | undefined;
  /** For an occurrence of a repeating job, the time for which it was scheduled. It is the same in every delivery. */
  readonly scheduledAt: Date | undefined;
  /** Aborted when the lease is lost, the job is cancelled, its handler times out, or the database starts to close. */
  readonly signal: AbortSignal;
  readonly #scope: Scope;
  readonly #delivery: Delivery;

  static {
    trackWrites(Job.prototype, ['ack', 'release', 'fail', 'renew'], (own) => own.#scope.affected);
  }

  /** @internal */
  constructor(scope: Scope, delivery: Delivery) {
    this.#scope = scope;
    this.#delivery = delivery;
    this.id = delivery.claimed.id;
    this.queue = delivery.store.name;
    this.value = delivery.claimed.value as T;
    const { attempts: attempt, group, scheduledMs } = delivery.claimed.state;
    this.attempt = attempt;
    this.group = group;
    this.scheduledAt = scheduledMs === undefined ? undefined : new Date(scheduledMs);
    this.signal = delivery.lease.signal;
  }

  /** Returns a view of this job whose calls are part of `tx`. Writes that commit together with `ack` happen exactly once. */
  within(tx: TransactionHandle): Job<T> {
    return new Job(attemptOf(tx, this.#scope.context), this.#delivery);
  }

  /** Acknowledges the job. That deletes it, unless it has `keepCompletedMs`, which a `result` requires. */
  async ack(options: { readonly result?: unknown } = {}): Promise<void> {
    if (attempts.has(options)) checkNoArguments('ack', arguments);
    checkArity('ack', arguments, 1);
    checkOptions('ack', options, { result: ANY });
    const { store, claimed } = this.#delivery;
    if (options.result !== undefined && !store.keepsResult(claimed.state))
      throw new InvalidArgumentError(`ack: job ${this.id} cannot have a result; enqueue it with keepCompletedMs`);
    const result = copyOf(options.result);
    return this.#settle('job.ack', (attempt, state) => store.complete(attempt, claimed, state, result));
  }

  /** Returns the job to the queue at once. The delivery does not count as an attempt. */
  async release(): Promise<void> {
    checkNoArguments('release', arguments);
    const { store, claimed } = this.#delivery;
    return this.#settle('job.release', (attempt, state) => store.release(attempt, claimed, state));
  }

  /**
   * Schedules the job for another attempt after a backoff, or as a {@link RetryJobError} specifies. After `maxAttempts`, or with a
   * {@link PermanentJobError}, it becomes a dead job instead. While the database is closing, any other failure releases the job,
   * because the shutdown is its likely cause.
   */
  async fail(error?: unknown): Promise<void> {
    checkArity('fail', arguments, 1);
    const isPermanent = error instanceof PermanentJobError;
    const retry = error instanceof RetryJobError ? error : undefined;
    if (this.#scope.context.closing.aborted && !isPermanent && retry === undefined) return this.release();
    const { store } = this.#delivery;
    const failure = failureOf(error);
    return this.#settle('job.fail', (attempt, state) =>
      store.fail(attempt, this.id, state, failure, retry ?? { isPermanent }),
    );
  }

  /** Extends the lease to `leaseMs` from now. `consume` does this automatically. */
  async renew(): Promise<void> {
    checkNoArguments('renew', arguments);
    const { store, lease } = this.#delivery;
    const sinceMs = this.#scope.context.clock.monotonicMs();
    return this.#change('job.renew', (attempt, state) => {
      store.renew(attempt, this.id, state);
      attempt.afterCommit.push(() => {
        lease.renewed(sinceMs);
        if (this.#delivery.ownedUntilMs > 0) this.#delivery.ownedUntilMs = attempt.nowMs + store.policy.leaseMs;
      });
    });
  }

  #settle(operation: string, change: Change): Promise<void> {
    return this.#change(operation, async (attempt, state) => {
      await change(attempt, state);
      noteSettled(attempt, this.#delivery);
    });
  }

  async #change(operation: string, change: Change): Promise<void> {
    const { store, claimed } = this.#delivery;
    const span = { operation, key: [store.name] };
    await this.#scope.write(
      span,
      async (attempt) => {
        attempt.context.tracer?.noteJob(span, claimed);
        const state = ifOwned(await store.records.get(attempt, 'job', this.id), claimed);
        if (state === undefined) throw this.#loss(attempt);
        await change(attempt, state);
      },
      [store.records.key('job', this.id)],
    );
  }

  /** Explains why `attempt` no longer finds this delivery. */
  #loss({ nowMs }: Attempt): Error {
    const delivery = this.#delivery;
    if (nowMs >= delivery.ownedUntilMs) return delivery.lease.lost();
    delivery.isSettled = true;
    return delivery.lease.cancelled();
  }
}

function noteSettled(attempt: Attempt, delivery: Delivery): void {
  delivery.ownedUntilMs = 0;
  attempt.afterCommit.push(() => {
    delivery.isSettled = true;
    delivery.lease.end();
  });
}

/** Acknowledges jobs that keep no result, in one transaction. It skips the deliveries that have ended otherwise. */
export async function ackAll(scope: AutoScope, store: JobStore, deliveries: readonly Delivery[]): Promise<void> {
  const keys = deliveries.map(({ claimed }) => store.records.key('job', claimed.id));
  const ack = async (attempt: Attempt): Promise<void> => {
    const records = await attempt.source.batchGet(keys);
    for (const [i, delivery] of deliveries.entries()) {
      const record = records[i];
      const state = ifOwned(record && decodeValue<JobRecord>(keys[i] as Uint8Array, record), delivery.claimed);
      if (state === undefined) continue;
      await store.complete(attempt, delivery.claimed, state, undefined);
      noteSettled(attempt, delivery);
    }
  };
  await scope.write({ operation: 'job.ack', key: [store.name] }, ack, keys);
}

/** Returns a copy of a result, or throws InvalidArgumentError if it cannot be stored. */
export function copyOf(result: unknown): unknown {
  return result === undefined ? undefined : decodeValue<[unknown]>(EMPTY_BYTES, encodeValue([result]))[0];
}

/** The limit also ends a chain of causes that is circular. */
const CAUSES_MAX = 8;

function failureOf(error: unknown): JobFailure {
  const causes: string[] = [];
  for (let cause = causeOf(error); cause !== undefined && causes.length < CAUSES_MAX; cause = causeOf(cause)) {
    causes.push(stackOf(cause) ?? describeFailure(cause));
  }
  const stack = stackOf(error);
  return {
    error: describeFailure(error),
    ...(stack !== undefined && { stack }),
    ...(causes.length > 0 && { cause: causes.join('\nCaused by: ') }),
  };
}

function describeFailure(error: unknown): string {
  return isError(error) ? String(error) : typeof error === 'string' ? error : show(error);
}

function stackOf(error: unknown): string | undefined {
  return isError(error) && typeof error.stack === 'string' ? error.stack : undefined;
}

function causeOf(error: unknown): unknown {
  return isError(error) ? error.cause : undefined;
}

export interface Taken<T> {
  readonly jobs: readonly { readonly job: Job<T>; readonly delivery: Delivery }[];
  /** The `fromMs` with which the next call can continue. */
  readonly resumeMs: number;
  /** The time until a rate limit allows another job. If it is 0, the next call may find one at once. */
  readonly waitMs: number;
}

/** Leases up to `limit` jobs that have a priority, or became due at or after `fromMs`. */
export function takeJobs<T>(
  scope: Scope,
  store: JobStore,
  { limit, fromMs, autoRenew }: { limit: number; fromMs: number; autoRenew: boolean },
): Promise<Taken<T>> {
  const { context } = scope;
  const span = { operation: 'queue.take', key: [store.name] };
  const take = async (attempt: Attempt): Promise<Taken<T>> => {
    const { claimed: all, resumeMs, waitMs } = await store.claim(attempt, limit, fromMs);
    const jobs = all.map((claimed) => {
      const lease = new Lease(context, `job ${claimed.id} of the queue ${show(store.name)}`, store.policy.leaseMs);
      const delivery = { store, claimed, lease, isSettled: false, ownedUntilMs: claimed.state.dueMs };
      const job = new Job<T>(new AutoScope(context), delivery);
      context.tracer?.noteJob(span, claimed);
      attempt.afterCommit.push(() => lease.start(autoRenew ? () => job.renew() : undefined));
      return { job, delivery };
    });
    return { jobs, resumeMs, waitMs };
  };
  return scope.write(span, take, undefined, {
    expectedKey: store.advisoryKey,
    canSpread: true,
  });
}
