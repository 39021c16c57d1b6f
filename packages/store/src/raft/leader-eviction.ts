/** Moves leaders off this store without PD's help: before a shutdown, and while the store is cut off from PD. */
import { type Clock, sleep } from '@tessera/env';
import { PeerRole } from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { RaftStore } from '@tessera/raftstore';

/** The maximum number of transfers in one round. Each transfer is an election. */
const TRANSFERS_MAX = 512;
const ROUND_MS = 50;
/** A shutdown continues if no leader has moved for this long, for example because the other stores are stopping too. */
const STALL_MS = 1000;

export interface EvictionOptions {
  readonly clock: Clock;
  readonly store: RaftStore;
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
  isWanted: (regionId: number) => boolean = () => true,
): number {
  const isTarget = (storeId: number): boolean =>
    storeId !== store.storeId && canTakeOver(storeId) && store.hibernation.isAlive(storeId);
  if (![...store.regions.stores.keys()].some(isTarget)) return 0;
  let count = 0;
  for (const peer of new Set([...store.hibernation.awake, ...store.peers.values()])) {
    const { id, regionEpoch, peers } = peer.region;
    if (!peer.isLeader || !isWanted(id)) continue;
    const targets = peers.filter(({ role, storeId }) => role === PeerRole.Voter && isTarget(storeId));
    if (targets.length === 0) continue;
    if (peer.raft.transferee === 0) {
      const transferLeader = { peer: targets[store.env.random.u32() % targets.length] };
      const step = pdpb.RegionHeartbeatResponse.encode({ regionId: id, regionEpoch, transferLeader });
      instruct(pdpb.RegionHeartbeatResponse.decode(step));
    }
    if (++count === TRANSFERS_MAX) break;
  }
  return count;
}

/** Transfers each current leader once, so that stores that stop together do not pass leaders back and forth. */
export async function evictLeaders(options: EvictionOptions, timeoutMs: number): Promise<void> {
  const { clock, store } = options;
  const remaining = new Set([...store.peers.values()].filter((peer) => peer.isLeader).map((peer) => peer.region.id));
  const endMs = clock.monotonicMs() + timeoutMs;
  let movedMs = clock.monotonicMs();
  while (!store.stopped && clock.monotonicMs() < Math.min(endMs, movedMs + STALL_MS)) {
    const count = transferLeaders(
      options,
      () => true,
      (regionId) => remaining.has(regionId),
    );
    if (count === 0) return;
    await sleep(clock, ROUND_MS);
    for (const regionId of remaining) {
      if (store.peers.get(regionId)?.isLeader === true) continue;
      remaining.delete(regionId);
      movedMs = clock.monotonicMs();
    }
  }
}
