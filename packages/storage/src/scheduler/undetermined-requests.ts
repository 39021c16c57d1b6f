/**
 * Holds requests whose timestamp the TSO may not have issued until the TSO has been queried (`txn/max-ts-limit.ts`).
 */

import { schedulerIsBusy } from '../common/region-errors.ts';
import { continueRequest, type Reply } from '../common/reply.ts';
import type { RegionErrorResponse } from '../read-pool/driver.ts';
import type { ConcurrencyManager } from '../txn/concurrency-manager.ts';

/** Waiting requests share one TSO query, which completes within seconds. Each retains its request's bytes. */
const WAITING_MAX = 4096;

export class UndeterminedRequests {
  readonly #concurrency: ConcurrencyManager;
  #waiting = 0;

  constructor(concurrency: ConcurrencyManager) {
    this.#concurrency = concurrency;
  }

  /**
   * Runs the request, or rejects it if the TSO shows that `ts` is invalid. Call only after
   * `concurrency.exceedsLimit(ts)`.
   */
  hold(ts: bigint, reply: Reply<RegionErrorResponse>, run: () => void): void {
    if (this.#waiting >= WAITING_MAX) {
      reply.done({ regionError: schedulerIsBusy() });
      return;
    }
    this.#waiting++;
    void this.#concurrency.limit?.validateWithTso(ts).then((regionError) => {
      this.#waiting--;
      if (regionError === undefined) continueRequest(reply, run);
      else reply.done({ regionError });
    });
  }
}
