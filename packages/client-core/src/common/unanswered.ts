/**
 * A write that is aborted or times out rejects at once, but a request that was already sent may still take effect. Its error
 * refers to that request, so that later calls on the same keys can wait for it (`latches.ts`).
 */
import { ClientError } from './errors.ts';

/**
 * The time after which such a request counts as lost although its connection is alive. A leader that is partitioned
 * from its followers may never respond.
 */
export const UNANSWERED_MS_MAX = 120_000;

const UNANSWERED = new WeakMap<ClientError, Promise<unknown>>();

/** Records a request of the call that has failed with `error`. `answered` resolves when it is answered or lost. */
export function addUnanswered(error: unknown, answered: Promise<unknown> | undefined): void {
  if (answered === undefined || !(error instanceof ClientError)) return;
  UNANSWERED.set(error, Promise.all([unansweredOf(error), answered]));
}

/** If the call that has failed with `error` had requests in flight, returns a promise that resolves after the last one. */
export function unansweredOf(error: unknown): Promise<unknown> | undefined {
  return error instanceof ClientError ? (UNANSWERED.get(error) ?? unansweredOf(error.cause)) : undefined;
}
