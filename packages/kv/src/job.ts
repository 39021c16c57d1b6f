/** One delivery of a job to a consumer. */

import { isError } from '@tessera/base';
import { trackWrites } from '@tessera/client/extension';
import type { Claimed, JobFailure, JobRecord, JobStore } from '@tessera/kv-format';
import { PermanentJobError } from './errors.ts';
import { Lease } from './lease.ts';
import { checkArity, show } from './options.ts';
import { type Attempt, AutoScope, attemptOf, checkNoArguments, type Scope, type TransactionHandle } from './scope.ts';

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
    this.attempt = delivery.claimed.state.attempts;
    this.signal = delivery.lease.signal;
  }

  /** Returns a view of this job whose calls are part of `tx`. Writes that commit together with `ack` happen exactly once. */
  within(tx: TransactionHandle): Job<T> {
    return new Job(attemptOf(tx, this.#scope.context), this.#delivery);
  }

  /** Acknowledges the job, which deletes it. */
  async ack(): Promise<void> {
    checkNoArguments('ack', arguments);
    return this.#settle('job.ack', (attempt, state) => this.#delivery.store.remove(attempt, this.id, state));
  }

  /** Returns the job to the queue at once. The delivery does not count as an attempt. */
  async release(): Promise<void> {
    checkNoArguments('release', arguments);
    const { store, claimed } = this.#delivery;
    return this.#settle('job.release', (attempt, state) => store.release(attempt, claimed, state));
  }

  /**
   * Schedules the job for another attempt after a backoff. After `maxAttempts`, or with a {@link PermanentJobError}, it
   * becomes a dead job instead. While the database is closing, any other failure releases the job, because the shutdown
   * is its likely cause.
   */
  async fail(error?: unknown): Promise<void> {
    checkArity('fail', arguments, 1);
    const isPermanent = error instanceof PermanentJobError;
    if (this.#scope.context.closing.aborted && !isPermanent) return this.release();
    const { store } = this.#delivery;
    const failure = failureOf(error);
    return this.#settle('job.fail', (attempt, state) => store.fail(attempt, this.id, state, failure, isPermanent));
  }

  /** Extends the lease to `leaseMs` from now. `consume` does this automatically. */
  async renew(): Promise<void> {
    checkNoArguments('renew', arguments);
    const { store, lease } = this.#delivery;
    const sinceMs = this.#scope.context.clock.monotonicMs();
    return this.#change('job.renew', async (attempt, state) => {
      await store.renew(attempt, this.id, state);
      attempt.afterCommit.push(() => {
        lease.renewed(sinceMs);
        if (this.#delivery.ownedUntilMs > 0) this.#delivery.ownedUntilMs = attempt.nowMs + store.policy.leaseMs;
      });
    });
  }

  #settle(operation: string, change: (attempt: Attempt, state: JobRecord) => Promise<void>): Promise<void> {
    return this.#change(operation, async (attempt, state) => {
      await change(attempt, state);
      this.#delivery.ownedUntilMs = 0;
      attempt.afterCommit.push(() => {
        this.#delivery.isSettled = true;
        this.#delivery.lease.end();
      });
    });
  }

  async #change(operation: string, change: (attempt: Attempt, state: JobRecord) => Promise<void>): Promise<void> {
    const { store, claimed } = this.#delivery;
    await this.#scope.write(
      { operation, key: [store.name] },
      async (attempt) => {
        const state = await store.owned(attempt, claimed);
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
}

/** Leases up to `limit` jobs that have a priority, or became due at or after `fromMs`. */
export function takeJobs<T>(
  scope: Scope,
  store: JobStore,
  { limit, fromMs, autoRenew }: { limit: number; fromMs: number; autoRenew: boolean },
): Promise<Taken<T>> {
  const { context } = scope;
  const take = async (attempt: Attempt): Promise<Taken<T>> => {
    const { claimed: all, resumeMs } = await store.claim(attempt, limit, fromMs);
    const jobs = all.map((claimed) => {
      const lease = new Lease(context, `job ${claimed.id} of the queue ${show(store.name)}`, store.policy.leaseMs);
      const delivery = { store, claimed, lease, isSettled: false, ownedUntilMs: claimed.state.dueMs };
      const job = new Job<T>(new AutoScope(context), delivery);
      attempt.afterCommit.push(() => lease.start(autoRenew ? () => job.renew() : undefined));
      return { job, delivery };
    });
    return { jobs, resumeMs };
  };
  return scope.write({ operation: 'queue.take', key: [store.name] }, take, undefined, {
    expectedKey: store.advisoryKey,
    canSpread: true,
  });
}
