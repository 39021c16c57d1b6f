/** Moves leaders off this store without PD's help: before a shutdown, and while the store is cut off from PD. */
import { type Clock, sleep } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import type { RaftStoreApi } from '@tessera/raftstore';

/** The maximum number of transfers in one round. Each transfer is an election. */
const TRANSFERS_MAX = 512;
const ROUND_MS = 50;
/** A shutdown continues if no leader has moved for this long. A transfer that has timed out gets a second attempt. */
const STALL_MS = 2500;
/**
 * The time for transfers to this store that were already in flight, and for the new leaders' next liveness heartbeat.
 */
const LINGER_MS = 300;

export interface EvictionOptions {
  readonly clock: Clock;
  readonly store: RaftStoreApi;
  /** Executes an operator step as if PD had sent it. */
  readonly instruct: (step: pdpb.RegionHeartbeatResponse) => void;
}

/**
 * Requests transfers to live stores that `canTakeOver` accepts, and returns the number of leaders that are being
 * transferred. Regions that are in use go before hibernated regions.
 */
export function transferLeaders(
  { store, instruct }: EvictionOptions,
  canTakeOver: (storeId: number) => boolean,
): number {
  return store.commands.evictLeaders(TRANSFERS_MAX, canTakeOver, ({ id: regionId, regionEpoch }, peer) => {
    const step = pdpb.RegionHeartbeatResponse.encode({ regionId, regionEpoch, transferLeader: { peer } });
    instruct(pdpb.RegionHeartbeatResponse.decode(step));
  });
}

/**
 * Transfers all leaders before a shutdown, and waits while other leaders need this store for their quorums. Stores that
 * stop together announce it, and so do not pass leaders back and forth.
 */
export async function evictLeaders(options: EvictionOptions, timeoutMs: number): Promise<void> {
  const { clock, store } = options;
  if (!store.replicas.hasRemoteMembers) return;
  const canTakeOver = (storeId: number): boolean => {
    const { isStopping, condition } = store.remoteStores.statusOf(storeId);
    return !isStopping && condition !== 'stalled';
  };
  const startMs = clock.monotonicMs();
  let movedMs = startMs;
  let fewest = Number.POSITIVE_INFINITY;
  while (!store.stopped && clock.monotonicMs() < Math.min(startMs + timeoutMs, movedMs + STALL_MS)) {
    const isDone = transferLeaders(options, canTakeOver) === 0;
    if (isDone && clock.monotonicMs() - movedMs >= LINGER_MS) return;
    await sleep(clock, ROUND_MS);
    const leaders = [...store.replicas.all()].filter(({ isLeader }) => isLeader).length;
    if (leaders < fewest || store.plannedStops.isNeeded) movedMs = clock.monotonicMs();
    fewest = Math.min(fewest, leaders);
  }
}
