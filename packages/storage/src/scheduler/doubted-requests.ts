/** Requests whose timestamp the oracle may not have given: they wait until it has been asked (`txn/max-ts-limit.ts`). */
import type { RegionErrorResponse } from '../driver.ts';
import { schedulerIsBusy } from '../region-errors.ts';
import { continueRequest, type Reply } from '../reply.ts';
import type { ConcurrencyManager } from '../txn/concurrency-manager.ts';

/** They share one question, which ends within seconds; each keeps its request's bytes alive. */
const WAITING_MAX = 4096;

export class DoubtedRequests {
  readonly #concurrency: ConcurrencyManager;
  #waiting = 0;

  constructor(concurrency: ConcurrencyManager) {
    this.#concurrency = concurrency;
  }

  /** Runs the request, or answers it with the oracle's verdict on `ts`. Only after `concurrency.doubts(ts)`. */
  hold(ts: bigint, reply: Reply<RegionErrorResponse>, run: () => void): void {
    if (this.#waiting >= WAITING_MAX) {
      reply.done({ regionError: schedulerIsBusy() });
      return;
    }
    this.#waiting++;
    void this.#concurrency.limit?.judge(ts).then((regionError) => {
      this.#waiting--;
      if (regionError === undefined) continueRequest(reply, run);
      else reply.done({ regionError });
    });
  }
}
