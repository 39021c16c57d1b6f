/** The retry budget of one user operation: an exponential backoff for each class of failure. */

import { isError, plural } from '@tessera/base';
import { type BackoffPolicy, backoffMs, type Clock, type Random } from '@tessera/env';
import { ClientError, DiskFullError, RegionUnavailableError, ServerBusyError } from '../common/errors.ts';
import { BACKOFF, type BackoffClass } from './reaction.ts';

interface BackoffEnv {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly random: Random;
}

/** The current step of a backoff, and the end of the pause that began it. */
interface Step {
  readonly attempt: number;
  readonly untilMs: number;
  /** The time of the first failure. */
  readonly sinceMs: number;
}

/**
 * The retries of all calls on a fenced range would slow down the command that they wait for. After the shortest lease of
 * a fence, a pause therefore lasts up to this share of the further wait.
 */
const LONG_FENCE = { afterMs: 10_000, share: 1 / 4, capMs: 30_000 } as const;

export class RetryBudget {
  readonly timeoutMs: number;
  /** Whether an attempt of any call may have taken effect although no response arrived. */
  maybeApplied = false;
  #steps: Map<BackoffClass, Step> | undefined;
  #retries = 0;
  #lastClass: BackoffClass | undefined;
  #lastReason = '';
  #lastError: unknown;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  /**
   * Records a failure and returns the backoff before the next attempt, which is at least `wishMs`. A failure during a pause
   * belongs to a concurrent request of the operation, and does not lengthen the backoff.
   */
  pauseMs(backoff: BackoffClass | undefined, reason: string, error: unknown, env: BackoffEnv, wishMs = 0): number {
    this.#retries++;
    this.#lastClass = backoff;
    this.#lastReason = reason;
    this.#lastError = error;
    if (backoff === undefined) return wishMs;
    this.#steps ??= new Map();
    const nowMs = env.clock.monotonicMs();
    const step = this.#steps.get(backoff);
    const isPausing = step !== undefined && nowMs < step.untilMs;
    const attempt = isPausing ? step.attempt : (step?.attempt ?? -1) + 1;
    const isFree = (backoff === 'updateLeader' || backoff === 'txnLockGone') && attempt === 0;
    const sinceMs = step?.sinceMs ?? nowMs;
    const ownMs = isFree ? 0 : backoffMs(policyOf(backoff, nowMs - sinceMs), attempt, env.random);
    if (!isPausing) this.#steps.set(backoff, { attempt, untilMs: nowMs + ownMs, sinceMs });
    return Math.max(wishMs, ownMs);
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

function policyOf(backoff: BackoffClass, waitedMs: number): BackoffPolicy {
  const policy = BACKOFF[backoff];
  if (backoff !== 'rangeFenced') return policy;
  const longMs = Math.min(Math.floor((waitedMs - LONG_FENCE.afterMs) * LONG_FENCE.share), LONG_FENCE.capMs);
  return longMs > policy.capMs ? { ...policy, baseMs: longMs, capMs: longMs } : policy;
}
