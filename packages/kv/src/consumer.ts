/**
 * Runs a handler for the jobs of a queue. One loop claims jobs for all free slots, so the handlers of one consumer do
 * not conflict with each other. Jobs from this process wake the loop at once, and all others are found by polling.
 *
 * Until garbage collection, a scan from the start of the schedule passes the deleted keys of all finished jobs. The
 * loop therefore continues at the time of its last job, and scans from the start once per second to find the jobs whose
 * transactions committed late.
 */
import { holdProcess } from '@tessera/env/application';
import { type Delivery, type Job, takeJobs } from './job.ts';
import type { JobStore } from './job-store.ts';
import { COUNT, checkArgument, checkOptions, DURATION, FUNCTION, type Rules } from './options.ts';
import { type AutoScope, isClosed, traced } from './scope.ts';

/** Options of {@link Queue.consume}. */
export interface ConsumeOptions {
  /** The maximum number of handlers that run at the same time. Default: 1. */
  readonly concurrency?: number | undefined;
  /** How often an idle consumer checks for delayed jobs and jobs from other processes. Default: 250 ms. */
  readonly pollMs?: number | undefined;
}

const CONSUME: Rules<ConsumeOptions> = { concurrency: COUNT, pollMs: DURATION };
const FULL_SCAN_INTERVAL_MS = 1000;
const ERROR_PAUSE_MS = 2000;
const CLAIM_MAX = 64;

/** A running consumer, returned by {@link Queue.consume}. It keeps the process alive until it is stopped. */
export class Consumer<T> implements AsyncDisposable {
  readonly #scope: AutoScope;
  readonly #store: JobStore;
  readonly #handler: (job: Job<T>) => unknown;
  readonly #running = new Set<Promise<void>>();
  readonly #done: Promise<void>;
  #isStopping = false;
  /** The earliest due time of the jobs that this process has scheduled since the last claim began. */
  #notifiedMs = Infinity;
  #wake = (): void => {};

  /** @internal */
  constructor(scope: AutoScope, store: JobStore, handler: (job: Job<T>) => unknown, options: ConsumeOptions) {
    checkArgument('consume', 'the handler', handler, FUNCTION);
    checkOptions('consume', options, CONSUME);
    scope.context.closing.throwIfAborted();
    this.#scope = scope;
    this.#store = store;
    this.#handler = handler;
    scope.context.consumers.add(this);
    this.#done = holdProcess(this.#run(options));
  }

  /** Stops taking jobs, and resolves when the running handlers have finished. A handler must not await it. */
  stop(): Promise<void> {
    this.#isStopping = true;
    this.#wake();
    return this.#done;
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

  async #run({ concurrency = 1, pollMs = 250 }: ConsumeOptions): Promise<void> {
    const { clock, consumers, report } = this.#scope.context;
    let fromMs = 0;
    let fullScanMs = clock.monotonicMs();
    while (!this.#isStopping) {
      const limit = Math.min(concurrency - this.#running.size, CLAIM_MAX);
      if (limit === 0) {
        await this.#pause(pollMs);
        continue;
      }
      const isFullScan = clock.monotonicMs() - fullScanMs >= FULL_SCAN_INTERVAL_MS;
      fromMs = isFullScan ? 0 : Math.min(fromMs, this.#notifiedMs);
      this.#notifiedMs = Infinity;
      let taken = 0;
      try {
        for (const { job, delivery } of await takeJobs<T>(this.#scope, this.#store, {
          limit,
          fromMs,
          autoRenew: true,
        })) {
          taken++;
          fromMs = delivery.claimed.wasDueMs;
          this.#start(job, delivery);
        }
      } catch (error) {
        if (isClosed(error)) break;
        report(error);
        if (!this.#isStopping) await this.#pause(ERROR_PAUSE_MS);
      }
      if (isFullScan) fullScanMs = clock.monotonicMs();
      if (taken === 0 && this.#notifiedMs === Infinity && !this.#isStopping) await this.#pause(pollMs);
    }
    await Promise.all(this.#running);
    consumers.delete(this);
  }

  #pause(pollMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#scope.context.clock.setTimer(pollMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  #start(job: Job<T>, delivery: Delivery): void {
    const running = this.#handle(job, delivery).then(() => {
      this.#running.delete(running);
      this.#wake();
    });
    this.#running.add(running);
  }

  async #handle(job: Job<T>, delivery: Delivery): Promise<void> {
    const { report } = this.#scope.context;
    let settle = (): Promise<void> => job.ack();
    try {
      await traced({ operation: 'queue.handle', key: [this.#store.name] }, async () => await this.#handler(job));
    } catch (error) {
      report(error);
      settle = () => job.fail(error);
    }
    delivery.lease.end();
    // If this fails, the lease expires and the job is delivered again.
    if (!delivery.isSettled) await settle().catch(report);
  }
}
