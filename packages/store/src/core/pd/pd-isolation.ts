/**
 * Moves leaders off a store that cannot reach PD while other stores can.
 *
 * A leader needs timestamps from PD for async commit, 1PC and resolved timestamps, and PD must learn of it before
 * clients can find it. Each store therefore probes PD and announces the result in its liveness heartbeat to other
 * stores. A store that is isolated transfers its leaders to stores that are connected.
 *
 * Both states require several consecutive probes with the same result. When PD itself fails or recovers, all stores
 * pass through `unknown` at about the same time, so no store is isolated while another is connected, and no leader
 * moves.
 */
import { type Logger, reportUnexpected } from '@tessera/base';
import { nextTick } from '@tessera/env';
import { type PdClient, PdError } from '@tessera/pd-client';
import { type EvictionOptions, transferLeaders } from './leader-eviction.ts';

/** The interval between two probes. An interval in which PD has not responded counts as a failure. */
const PROBE_MS = 500;
const FAILURES_UNTIL_ISOLATED = 4;
/** Covers the longest reconnection backoff of a store that has not yet noticed that PD is back. */
const SUCCESSES_UNTIL_CONNECTED = 10;

export interface PdIsolationOptions extends EvictionOptions {
  readonly pd: PdClient;
  readonly log: Logger;
}

/** Probes PD until `parts` is disposed. */
export function watchPdIsolation(options: PdIsolationOptions, parts: AsyncDisposableStack): void {
  const closing = new AbortController();
  parts.defer(async () => closing.abort());
  probeUntilAborted(options, closing.signal).catch((error: unknown) => {
    if (!closing.signal.aborted) options.store.fail(error);
  });
}

async function probeUntilAborted(options: PdIsolationOptions, signal: AbortSignal): Promise<void> {
  const { clock, pd, store, log } = options;
  let successes = 0;
  let failures = 0;
  let hasWarned = false;
  let isInFlight = false;
  let succeeded = false;
  while (!store.stopped) {
    // Without other replicas, there is no store that could take over.
    if (!isInFlight && store.replicas.hasRemoteMembers) {
      isInFlight = true;
      succeeded = false;
      // The call keeps its normal timeout. A shorter one would make the client drop its connection to a slow PD.
      void pd
        .isBootstrapped({ signal })
        .catch((error: unknown) => reportUnexpected(log, error, PdError) ?? false)
        .then((result) => {
          isInFlight = false;
          succeeded = result;
        });
    }
    await nextTick(clock, PROBE_MS, signal);
    if (!store.replicas.hasRemoteMembers) continue;
    successes = succeeded ? successes + 1 : 0;
    failures = succeeded ? 0 : failures + 1;
    if (failures < FAILURES_UNTIL_ISOLATED) {
      store.remoteStores.ownPdLink = successes >= SUCCESSES_UNTIL_CONNECTED ? 'connected' : 'unknown';
      hasWarned = false;
      continue;
    }
    store.remoteStores.ownPdLink = 'isolated';
    const isConnected = (storeId: number): boolean => store.remoteStores.pdLinkOf(storeId) === 'connected';
    if (transferLeaders(options, isConnected) === 0 || hasWarned) continue;
    log.warn?.('this store cannot reach PD although other stores can; it transfers its leaders to them');
    hasWarned = true;
  }
}
