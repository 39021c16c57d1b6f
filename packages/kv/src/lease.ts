/** Renews the lease of a lock or job in the background, and reports its loss through an AbortSignal. */

import { outsideCallbacks } from '@tessera/client/extension';
import type { Timer } from '@tessera/env';
import { JobCancelledError, LeaseLostError } from './errors.ts';
import type { Context } from './scope.ts';

export class Lease {
  readonly #context: Context;
  readonly #subject: string;
  readonly #leaseMs: number;
  readonly #lost = new AbortController();
  /** The monotonic time from which the lease is counted. */
  readonly #sinceMs: number;
  #deadline: Timer | undefined;
  #renewal: Timer | undefined;
  #isEnded = false;
  #cancellation: JobCancelledError | undefined;
  readonly #onClosing = (): void => this.interrupt(this.#context.closing.reason);
  readonly #onClosed = (): void => this.#lose(this.#context.services.closed.reason);

  constructor(context: Context, subject: string, leaseMs: number) {
    this.#context = context;
    this.#subject = subject;
    this.#leaseMs = leaseMs;
    this.#sinceMs = context.clock.monotonicMs();
  }

  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Starts the timers once the acquisition is committed. With `renew`, the lease is renewed after each third. */
  start(renew: (() => Promise<void>) | undefined): void {
    const { closing, services } = this.#context;
    if (closing.aborted) this.#onClosing();
    if (services.closed.aborted) this.#onClosed();
    if (this.#isEnded) return;
    closing.addEventListener('abort', this.#onClosing);
    services.closed.addEventListener('abort', this.#onClosed);
    this.renewed(this.#sinceMs);
    if (renew !== undefined) this.#schedule(renew);
  }

  #schedule(renew: () => Promise<void>): void {
    if (this.#isEnded) return;
    this.#renewal = this.#context.clock.setTimer(this.#leaseMs / 3, () => {
      // A failed renewal is repeated until the deadline aborts the signal.
      const again = (): void => this.#schedule(renew);
      outsideCallbacks(renew).then(again, again);
    });
  }

  /** Moves the deadline after a renewal that began at the monotonic time `sinceMs`. */
  renewed(sinceMs: number): void {
    if (this.#isEnded) return;
    const { clock } = this.#context;
    this.#deadline?.cancel();
    this.#deadline = clock.setTimer(sinceMs + this.#leaseMs - clock.monotonicMs(), () => this.lost());
  }

  /** Aborts the signal but keeps renewing, because the owner may need time to stop. */
  interrupt(reason: unknown): void {
    this.#lost.abort(reason);
  }

  /** Aborts the signal, and returns the error for the caller to throw. */
  lost(): LeaseLostError {
    const error = this.#cancellation ?? new LeaseLostError(this.#subject);
    this.#lose(error);
    return error;
  }

  /** Like {@link lost}, for a job that is known to have been cancelled. */
  cancelled(): LeaseLostError {
    this.#cancellation ??= new JobCancelledError(this.#subject);
    return this.lost();
  }

  #lose(reason: unknown): void {
    if (this.#isEnded) return;
    this.end();
    this.#lost.abort(reason);
  }

  end(): void {
    this.#isEnded = true;
    this.#deadline?.cancel();
    this.#renewal?.cancel();
    this.#context.services.closed.removeEventListener('abort', this.#onClosed);
    this.#context.closing.removeEventListener('abort', this.#onClosing);
  }
}
