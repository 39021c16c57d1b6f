/** One user operation on transactional data, with its deadline, retry budget and backoff. */
import { type Env, sleep } from '@tessera/env';
import { AbortedError, type ClientError, DeadlineExceededError } from '../common/errors.ts';
import { RetryBudget } from '../routing/budget.ts';
import type { OperationLimits } from '../routing/fan-out.ts';
import type { BackoffClass } from '../routing/reaction.ts';
import type { CallOptions, Router } from '../routing/router.ts';

export class Operation {
  readonly name: string;
  readonly limits: OperationLimits;
  readonly #env: Pick<Env, 'clock' | 'random'>;
  readonly #router: Router;
  /** The start timestamps of the transactions whose locks this operation has last waited for. */
  #awaited: readonly bigint[] | undefined;

  constructor(env: Pick<Env, 'clock' | 'random'>, router: Router, name: string, limits: OperationLimits) {
    this.#env = env;
    this.#router = router;
    this.name = name;
    this.limits = limits;
  }

  static start(env: Pick<Env, 'clock' | 'random'>, router: Router, name: string, options: CallOptions): Operation {
    const { deadlineMs, timeoutMs, signal } = router.limits(options);
    return new Operation(env, router, name, { deadlineMs, timeoutMs, signal, budget: new RetryBudget(timeoutMs) });
  }

  /** Returns the same operation with other limits, such as an additional abort signal. */
  with(limits: OperationLimits): Operation {
    return new Operation(this.#env, this.#router, this.name, limits);
  }

  get leftMs(): number {
    return this.limits.deadlineMs - this.#env.clock.monotonicMs();
  }

  /**
   * Records a wait for `locks`, and returns whether it may be long. The first wait for a commit in progress is not: that is
   * usually an earlier call of the same program, whose secondary locks are about to disappear.
   */
  isBlockedBy(locks: readonly { readonly startTs: bigint; readonly isPessimistic: boolean }[]): boolean {
    const awaited = new Set(this.#awaited);
    this.#awaited = locks.map(({ startTs }) => startTs);
    return locks.some(({ startTs, isPessimistic }) => isPessimistic || awaited.has(startTs));
  }

  /**
   * Backs off before the next attempt, for at most `atMostMs`. Rejects with the result of `late` if the deadline would
   * pass during the backoff, and with AbortedError if the signal is aborted.
   */
  async pause(backoff: BackoffClass, reason: string, late?: () => ClientError, atMostMs?: number): Promise<void> {
    const { signal, budget } = this.limits;
    const wantedMs = budget.pauseMs(backoff, reason, undefined, this.#env);
    const pauseMs = atMostMs === undefined ? wantedMs : Math.min(wantedMs, Math.max(1, atMostMs));
    if (pauseMs >= this.leftMs) {
      throw (
        late?.() ??
        budget.failure(this.name) ??
        new DeadlineExceededError(`${this.name}: timed out after ${this.limits.timeoutMs} ms`)
      );
    }
    if (pauseMs <= 0) return;
    try {
      await sleep(this.#router.backoffs, pauseMs, signal);
    } catch (error) {
      throw new AbortedError(`${this.name} was aborted`, { cause: error });
    }
  }
}
