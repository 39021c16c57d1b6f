/** Region lookup with retries, for operations that group their keys before they send anything. */

import { describeError, must } from '@tessera/base';
import { type Env, sleep } from '@tessera/env';
import { PdError } from '@tessera/pd-client';
import { ErrorType } from '@tessera/proto/pdpb';
import { AbortedError, ClientError, ClosedError, RequestRejectedError } from '../common/errors.ts';
import type { Backoffs } from './backoffs.ts';
import type { RetryBudget } from './budget.ts';
import type { CallLimits } from './call.ts';
import type { ClusterMap } from './cluster-map.ts';
import type { BackoffClass } from './reaction.ts';
import type { CachedRegion } from './region-cache.ts';
import type { Place } from './region-loader.ts';

/**
 * Queries PD until it returns a region, the deadline passes or the signal is aborted. Rejects with ClientError only.
 */
export async function locate(
  env: Pick<Env, 'clock' | 'random'>,
  { map, backoffs }: { readonly map: ClusterMap; readonly backoffs: Backoffs },
  place: Place,
  what: string,
  limits: CallLimits,
  budget: RetryBudget,
): Promise<CachedRegion> {
  for (;;) {
    if (isAborted(limits)) throw new AbortedError(`${what} was aborted`, { cause: limits.signal?.reason });
    let failure: unknown = 'PD has no region for the key';
    let backoff: BackoffClass = 'regionScheduling';
    try {
      const region = map.region(place) ?? (await map.loadRegion(place, limits));
      if (region !== undefined) return region;
    } catch (error) {
      const fatal = fatalPdError(error, what);
      if (fatal !== undefined && !isAborted(limits)) throw fatal;
      failure = error;
      backoff = 'pdRpc';
    }
    const pauseMs = budget.pauseMs(backoff, describeError(failure), failure, env);
    if (env.clock.monotonicMs() + pauseMs >= limits.deadlineMs) {
      throw must(budget.failure(what), 'a failure was just noted');
    }
    // The sleep rejects only after an abort, which the next iteration reports.
    await sleep(backoffs, pauseMs, limits.signal).catch(() => {});
  }
}

/** This is a function because TypeScript narrows a property that was checked earlier to false. */
function isAborted({ signal }: CallLimits): boolean {
  return signal?.aborted === true;
}

/** Converts a PD error that cannot be retried to a client error. Returns undefined if the call should be retried. */
export function fatalPdError(error: unknown, what: string): ClientError | undefined {
  if (!(error instanceof PdError)) return new ClientError('Client:Protocol', what, { cause: error });
  if (error.kind === 'aborted') return new ClosedError({ cause: error });
  // A rejection with an error type comes from PD's state, such as a cluster that is not bootstrapped yet. One without a
  // type is an authorization failure.
  const isDenied = error.kind === 'refused' && error.type === ErrorType.OK;
  if (isDenied || error.kind === 'cluster-mismatch')
    return new RequestRejectedError(`${what}: ${error.message}`, { cause: error });
  return undefined;
}
