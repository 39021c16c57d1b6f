/**
 * Runs a handler for the jobs of a queue. One loop claims jobs for all free slots, so the handlers of one consumer do
 * not conflict with each other. Jobs from this process wake the loop at once, and all others are found by polling
 * (`idle-polls.ts`).
 *
 * Until garbage collection, a scan from the start of the schedule passes the deleted keys of all finished jobs. The
 * loop therefore continues at the time of its last job, and scans from the start once per second to find the jobs whose
 * transactions committed late.
 */

import { AsyncResource } from 'node:async_hooks';
import { AbortedError, InvalidArgumentError, WriteConflictError } from '@tessera/client';
import { outsideCallbacks } from '@tessera/client/extension';
import { type Clock, endsWithin, setTick } from '@tessera/env';
import { holdProcess } from '@tessera/env/application';
import type { JobStore } from '@tessera/kv-format';
import { JobCancelledError, JobTimeoutError, PermanentJobError, RetryJobError } from './errors.ts';
import { FULL_SCAN_INTERVAL_MS } from './idle-polls.ts';
import { ackAll, copyOf, type Delivery, Job, takeJobs } from './job.ts';
import { COUNT, checkArgument, checkOptions, DELAY, DURATION, FUNCTION, OptionCheck, type Rules } from './options.ts';
import { AutoScope, isClosed } from './scope.ts';
import { traced } from './tracing.ts';

/** Options of {@link Queue.consume}. */
export interface ConsumeOptions {
  /** The maximum number of handlers that run at the same time. Default: 1. */
  readonly concurrency?: number | undefined;
  /** How often an idle consumer checks for delayed jobs and jobs from other processes. Default: 250 ms. */
  readonly pollMs?: number | undefined;
  /** The time after which a handler's `job.signal` is aborted and its attempt fails. Default: no limit. */
  readonly timeoutMs?: number | undefined;
}

/** Options of `consumer.stop` and `db.close`. */
export interface StopOptions {
  /**
   * How long to wait for running handlers. Their jobs then return to the queue without losing an attempt. `Infinity`
   * waits without a limit. Default: 30 seconds.
   */
  readonly timeoutMs?: number | undefined;
}

const STOP = new OptionCheck<StopOptions>({ timeoutMs: (value) => (value === Infinity ? undefined : DELAY(value)) });
const STOP_TIMEOUT_MS = 30_000;
/** The time after `timeoutMs` in which jobs are returned to their queues. Without a response, their leases expire. */
const STOP_GRACE_MS = 2000;

/** Waits for a shutdown, but not for a server that does not respond. */
export async function withinStopTimeout(clock: Clock, timeoutMs: number, shutdown: Promise<void>): Promise<void> {
  await (timeoutMs === Infinity ? shutdown : endsWithin(clock, timeoutMs + STOP_GRACE_MS, shutdown));
}

/** A shutdown method is often the listener of a signal or a test hook, so it ignores arguments that are not options. */
export function stopTimeoutOf(method: string, options: StopOptions | undefined): number {
  // An exit code is below 256.
  if (typeof options === 'number' && options > 255)
    throw new InvalidArgumentError(`${method}: pass { timeoutMs: ${options} } instead of the number`);
  if (options?.constructor?.name !== 'Object') return STOP_TIMEOUT_MS;
  STOP.check(method, options);
  return options.timeoutMs ?? STOP_TIMEOUT_MS;
}

/** Why the consumer stops waiting for a handler. */
type Outcome =
  | { readonly kind: 'returned'; readonly result: unknown }
  | { readonly kind: 'threw' | 'timed out' | 'abandoned'; readonly error: unknown };

interface Running {
  readonly delivery: Delivery;
  /** Only the first outcome counts. */
  readonly finish: (outcome: Outcome) => void;
  readonly settled: Promise<void>;
}

const CONSUME: Rules<ConsumeOptions> = { concurrency: COUNT, pollMs: DURATION, timeoutMs: DURATION };
const ERROR_PAUSE_MS = 2000;
const CLAIM_MAX = 64; // DRAWN: 1, 2

/** A running consumer, returned by {@link Queue.consume}. It keeps the process alive until it is stopped. */
export class Consumer<T> implements AsyncDisposable {
  readonly #scope: AutoScope;
  readonly #store: JobStore;
  readonly #handler: (job: Job<T>) => unknown;
  readonly #running = new Set<Running>();
  readonly #done: Promise<void>;
  #isStopping = false;
  /** The acknowledgments whose transaction begins in the next microtask. */
  #acks: { readonly deliveries: Delivery[]; readonly done: Promise<void> } | undefined;
  /** The earliest due time of the jobs that this process has scheduled since the last claim began. */
  #notifiedMs = Infinity;
  #wake = (): void => {};

  /** @internal */
  constructor(scope: AutoScope, store: JobStore, handler: (job: Job<T>) => unknown, options: ConsumeOptions) {
    checkArgument('consume', 'the handler', handler, FUNCTION);
    checkOptions('consume', options, CONSUME);
    scope.context.closing.throwIfAborted();
    this.#scope = new AutoScope(scope.context, { inBackground: true });
    this.#store = store;
    this.#handler = handler;
    scope.context.consumers.add(this);
    this.#done = holdProcess(outsideCallbacks(() => this.#run(options)));
  }

  /**
   * Stops taking jobs, and resolves when the running handlers have finished or `timeoutMs` has passed. Their leases are
   * renewed meanwhile. A handler must not await it.
   */
  async stop(options?: StopOptions): Promise<void> {
    const timeoutMs = stopTimeoutOf('stop', options);
    this.#isStopping = true;
    this.#wake();
    const abandon = (): void => {
      const error = new AbortedError(`the consumer stopped, and the handler did not finish within ${timeoutMs} ms`);
      for (const { finish } of this.#running) finish({ kind: 'abandoned', error });
    };
    const deadline = timeoutMs === Infinity ? undefined : this.#scope.context.clock.setTimer(timeoutMs, abandon);
    await withinStopTimeout(this.#scope.context.clock, timeoutMs, this.#done);
    deadline?.cancel();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** @internal */
  notify(queue: string, dueMs: number): void {
    if (queue !== this.#store.name) return;
    this.#notifiedMs = Math.min(this.#notifiedMs, dueMs);
    this.#wake();
  }

  /** @internal */
  notifyCancelled(id: string): void {
    for (const { delivery } of this.#running) {
      if (delivery.claimed.id !== id) continue;
      delivery.isSettled = true;
      delivery.lease.cancelled();
    }
  }

  async #run({ concurrency = 1, pollMs = 250, timeoutMs }: ConsumeOptions): Promise<void> {
    const { services, clock, consumers, report } = this.#scope.context;
    using _ = clock.idle?.addDeadline(async () => await this.#store.records.untilDueMs(await this.#scope.reader()));
    let fromMs = 0;
    let fullScanMs = clock.monotonicMs();
    while (!this.#isStopping) {
      const limit = Math.min(concurrency - this.#running.size, services.batchSize(CLAIM_MAX));
      if (limit === 0) {
        await this.#pause(pollMs);
        continue;
      }
      const isFullScan = clock.monotonicMs() - fullScanMs >= FULL_SCAN_INTERVAL_MS;
      fromMs = isFullScan ? 0 : Math.min(fromMs, this.#notifiedMs);
      this.#notifiedMs = Infinity;
      let [taken, waitMs] = [0, Infinity];
      try {
        const { jobs, ...next } = await takeJobs<T>(this.#scope, this.#store, { limit, fromMs, autoRenew: true });
        [taken, fromMs, waitMs] = [jobs.length, next.resumeMs, next.waitMs];
        // A handler that calls `AsyncLocalStorage.enterWith` would otherwise change the context of this loop.
        for (const { job, delivery } of jobs)
          new AsyncResource('TesseraJob').runInAsyncScope(() => this.#start(job, delivery, timeoutMs));
      } catch (error) {
        if (isClosed(error)) break;
        // Losing every race for the oldest jobs to other consumers is not a failure.
        if (!(error instanceof WriteConflictError)) report(error);
        if (!this.#isStopping) await this.#pause(ERROR_PAUSE_MS);
      }
      if (isFullScan) fullScanMs = clock.monotonicMs();
      if (taken === 0 && waitMs > 0 && this.#notifiedMs === Infinity && !this.#isStopping)
        fromMs = await this.#waitForJob(pollMs, fromMs, waitMs);
    }
    await Promise.all(Array.from(this.#running, ({ settled }) => settled));
    consumers.delete(this);
  }

  /** Resolves with the time from which to claim, when a poll has found a job, a rate limit has ended, or something else wakes the loop. */
  async #waitForJob(pollMs: number, fromMs: number, waitMs: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    this.#wake = () => resolve(fromMs);
    using _ = this.#scope.context.idlePolls.add(this.#store, fromMs, pollMs, resolve);
    // Polls find a parked job once per second, so a longer wait needs no timer.
    const timer =
      waitMs <= Math.max(pollMs, FULL_SCAN_INTERVAL_MS)
        ? this.#scope.context.clock.setTimer(waitMs, this.#wake)
        : undefined;
    return await promise.finally(() => timer?.cancel());
  }

  #pause(pollMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTick(this.#scope.context.clock, pollMs, () => resolve());
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  #start(job: Job<T>, delivery: Delivery, timeoutMs: number | undefined): void {
    const { promise, resolve: finish } = Promise.withResolvers<Outcome>();
    const timer =
      timeoutMs === undefined
        ? undefined
        : this.#scope.context.clock.setTimer(timeoutMs, () =>
            finish({ kind: 'timed out', error: new JobTimeoutError(job.id, timeoutMs) }),
          );
    const settled = promise.then(async (outcome) => {
      timer?.cancel();
      await this.#settle(job, delivery, outcome);
      this.#running.delete(running);
      this.#wake();
    });
    const running: Running = { delivery, finish, settled };
    this.#running.add(running);
    // The claim was in flight when the consumer was stopped.
    if (this.#isStopping) finish({ kind: 'abandoned', error: undefined });
    else {
      const span = { operation: 'queue.handle', key: [this.#store.name] };
      traced(this.#scope.context.tracer, span, async () => await this.#handler(job), delivery.claimed).then(
        (result) => finish(this.#outcomeOf(delivery, result)),
        (error: unknown) => finish({ kind: 'threw', error }),
      );
    }
  }

  /** The handler has done its work, so a result that cannot be stored must not make it run again. */
  #outcomeOf({ claimed }: Delivery, result: unknown): Outcome {
    try {
      return { kind: 'returned', result: this.#store.keepsResult(claimed.state) ? copyOf(result) : undefined };
    } catch (cause) {
      const message = `the handler has finished, but its result cannot be stored: ${(cause as Error).message}`;
      return { kind: 'threw', error: new PermanentJobError(message, { cause }) };
    }
  }

  /** Handlers that return at the same moment, such as short ones of one claim, share a transaction. None waits for another. */
  async #ack(job: Job<unknown>, delivery: Delivery, result: unknown): Promise<void> {
    // Results could exceed the size of a transaction together.
    if (!this.#store.keepsResult(delivery.claimed.state)) {
      if (this.#acks === undefined || this.#acks.deliveries.length === CLAIM_MAX) {
        const deliveries: Delivery[] = [];
        const done = Promise.resolve().then(() => {
          if (this.#acks?.deliveries === deliveries) this.#acks = undefined;
          return ackAll(this.#scope, this.#store, deliveries);
        });
        this.#acks = { deliveries, done };
      }
      this.#acks.deliveries.push(delivery);
      await this.#acks.done;
    }
    // For a job that the shared transaction has skipped, this finds out why.
    if (!delivery.isSettled) await job.ack({ result });
  }

  async #settle(job: Job<T>, delivery: Delivery, outcome: Outcome): Promise<void> {
    const { report } = this.#scope.context;
    const { kind } = outcome;
    delivery.lease.end();
    if (kind === 'timed out' || (kind === 'threw' && isFailure(outcome.error))) report(outcome.error, job);
    let settling: Promise<void> | undefined;
    if (!delivery.isSettled) {
      const own = new Job(this.#scope, delivery);
      if (kind === 'returned') settling = this.#ack(own, delivery, outcome.result);
      else settling = kind === 'abandoned' ? own.release() : own.fail(outcome.error);
    }
    // This comes after the call above, so that a handler which reacts with `fail` or `ack` is too late.
    if (kind === 'timed out' || kind === 'abandoned') delivery.lease.interrupt(outcome.error);
    // If this fails, the lease expires and the job is delivered again.
    await settling?.catch((error: unknown) => delivery.isSettled || report(error, job));
  }
}

function isFailure(error: unknown): boolean {
  return error instanceof RetryJobError ? error.usesAttempt : !isClosed(error) && !isCancellation(error);
}

/** A handler that honors its signal throws the signal's reason, or an AbortError whose cause it is. */
function isCancellation(error: unknown): boolean {
  return error instanceof JobCancelledError || (error as Error | undefined)?.cause instanceof JobCancelledError;
}
