/** Creates the cluster's first region if this store bootstrapped it, and waits for single-replica leaders. */
import { type Logger, reportUnexpected } from '@tessera/base';
import { type Clock, type Disk, sleep } from '@tessera/env';
import { type PdClient, PdError } from '@tessera/pd-client';
import type { StoreConfig } from '../../config/items.ts';
import { regionOf, type StoreIdent, writeIdent } from '../common/store-ident.ts';
import type { Replication } from '../raft/replication.ts';

interface FirstRegionContext {
  readonly env: { readonly clock: Clock };
  readonly pd: PdClient;
  readonly log: Logger;
  /** Aborted when the startup is cancelled. */
  readonly signal: AbortSignal;
}

/** Writes the region with which this store bootstrapped the cluster to the engine, exactly once. */
export async function beginFirstRegion(
  disk: Disk,
  config: StoreConfig,
  { store }: Replication,
  joined: StoreIdent,
): Promise<void> {
  if (joined.region === undefined || !joined.bootstrapped) return;
  const region = regionOf(joined.storeId, joined.region);
  if (store.replicas.get(region.id) === undefined && !store.replicas.tombstones.has(region.id))
    await store.bootstrap(region);
  await writeIdent(disk, config['storage.data-dir'], { ...joined, region: undefined });
}

/** Long enough for an election and for a heartbeat that is already in flight. */
const LEADER_WAIT_MS = 3000;
const LEADER_POLL_MS = 50;

/**
 * Waits until PD knows the leader of a region whose only replica is on this store. Clients back off from a region
 * without a leader, so the store does not report ready before then.
 */
export async function untilLeadersKnown(
  { env, pd, log, signal }: FirstRegionContext,
  { store }: Replication,
): Promise<void> {
  const own = [...store.replicas.all()].find(({ region }) => region.peers.length === 1);
  if (own === undefined) return;
  const endMs = env.clock.monotonicMs() + LEADER_WAIT_MS;
  for (let leftMs = LEADER_WAIT_MS; leftMs > 0; leftMs = endMs - env.clock.monotonicMs()) {
    // PD may have become unreachable in the meantime.
    const known = await pd
      .getRegionById(own.region.id, { signal, timeoutMs: leftMs })
      .catch((error: unknown) => reportUnexpected(log, error, PdError));
    if (known?.leader !== undefined || store.stopped || own.destroyed) return;
    await sleep(env.clock, LEADER_POLL_MS, signal);
  }
  log.warn?.('PD does not know the leader of a region yet', { region: own.region.id });
}
