/**
 * Holds requests and responses whose timestamp the TSO may not have issued until the TSO has been queried
 * (`txn/max-ts-limit.ts`).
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
   * `concurrency.exceedsLimit`.
   */
  hold(ts: bigint, reply: Reply<RegionErrorResponse>, run: () => void, isStrict = false): void {
    if (this.#waiting >= WAITING_MAX) {
      reply.done({ regionError: schedulerIsBusy() });
      return;
    }
    this.#waiting++;
    void this.#concurrency.limit?.validateWithTso(ts, isStrict).then((regionError) => {
      this.#waiting--;
      if (regionError === undefined) continueRequest(reply, run);
      else reply.done({ regionError });
    });
  }

  /** Sends the response to a commit at `commitTs` once every later read sees it. See `MaxTsLimit.isVisible`. */
  acknowledge<R>(commitTs: bigint, ownTs: bigint, reply: Reply<R | RegionErrorResponse>, response: R): void {
    const { limit } = this.#concurrency;
    if (limit === undefined || limit.isVisible(commitTs, ownTs)) reply.done(response);
    else void limit.untilVisible(commitTs, reply).then((isVisible) => respond(reply, isVisible, response));
  }
}

function respond<R>(reply: Reply<R | RegionErrorResponse>, isVisible: boolean, response: R): void {
  const undeterminedResult = { message: 'PD has not reached the commit timestamp yet' };
  continueRequest(reply, () => reply.done(isVisible ? response : { regionError: { undeterminedResult } }));
}
