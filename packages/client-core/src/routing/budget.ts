/** The retry budget of one user operation: an exponential backoff for each class of failure. */

import { isError, plural } from '@tessera/base';
import type { Random } from '@tessera/env';
import { backoffMs } from '@tessera/env';
import { ClientError, DiskFullError, RegionUnavailableError, ServerBusyError } from '../common/errors.ts';
import { BACKOFF, type BackoffClass } from './reaction.ts';

export class RetryBudget {
  readonly timeoutMs: number;
  /** Whether an attempt of any call may have taken effect although no response arrived. */
  maybeApplied = false;
  #attempts: Map<BackoffClass, number> | undefined;
  #retries = 0;
  #lastClass: BackoffClass | undefined;
  #lastReason = '';
  #lastError: unknown;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  /** Records a failure and returns the backoff before the next attempt, which is at least `wishMs`. */
  pauseMs(backoff: BackoffClass | undefined, reason: string, error: unknown, random: Random, wishMs = 0): number {
    this.#retries++;
    this.#lastClass = backoff;
    this.#lastReason = reason;
    this.#lastError = error;
    if (backoff === undefined) return wishMs;
    this.#attempts ??= new Map();
    const attempt = this.#attempts.get(backoff) ?? 0;
    this.#attempts.set(backoff, attempt + 1);
    if ((backoff === 'updateLeader' || backoff === 'txnLockGone') && attempt === 0) return wishMs;
    return Math.max(wishMs, backoffMs(BACKOFF[backoff], attempt, random));
  }

  /** Returns the error for an operation that timed out while retrying, or undefined if no attempt has failed. */
  failure(what: string): ClientError | undefined {
    if (this.#retries === 0) return undefined;
    const message = `${what}: ${this.#lastReason} until the deadline of ${this.timeoutMs} ms (${plural(this.#retries, 'retry', 'retries')})`;
    const cause = isError(this.#lastError) ? this.#lastError : new ClientError('Client:Region', this.#lastReason);
    const options = { cause, details: { reason: this.#lastReason, retries: this.#retries } };
    if (this.#lastClass === 'diskFull') return new DiskFullError(message, options);
    return this.#lastClass === 'serverBusy'
      ? new ServerBusyError(message, options)
      : new RegionUnavailableError(message, options);
  }
}
