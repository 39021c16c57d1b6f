/**
 * Chooses the successors of this store's leaders when it moves them away without PD: before a shutdown, while it cannot
 * reach PD, and while its disk is slow or stalled.
 */
import { type Peer as MetaPeer, PeerRole, type Region } from '@tessera/proto/metapb';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import type { StoreCore } from '../store/store-core.ts';

interface LeadingStore extends StoreCore {
  readonly hibernation: Pick<Hibernation, 'awake' | 'isAlive'>;
}

/** The voters that can take over a region, starting with the longest log. */
export type Successors = readonly [MetaPeer, ...MetaPeer[]];

export interface LeaderMove {
  /** The maximum number of leaders to count. Each transfer is an election. */
  readonly limit: number;
  canTakeOver(storeId: number): boolean;
  /** Called for each leader that has successors and no transfer in progress. Returns whether it counts as moving. */
  transfer(peer: Peer, successors: Successors): boolean;
  /** Whether transfers that are already in progress count as well. */
  readonly countsPending: boolean;
}

export function votersOf({ peers }: Region): MetaPeer[] {
  return peers.filter(({ role }) => role === PeerRole.Voter || role === PeerRole.IncomingVoter);
}

/** A member that lags may need a snapshot, which a leader with a damaged or full disk cannot generate. */
export function longestLogFirst({ raft }: Peer, members: readonly MetaPeer[]): MetaPeer[] {
  return members.toSorted((a, b) => raft.matchOf(b.id) - raft.matchOf(a.id));
}

/** Returns the number of leaders that are moving. Regions that are in use go before hibernated regions. */
export function moveLeaders(store: LeadingStore, move: LeaderMove): number {
  const { hibernation, regions, peers, env } = store;
  const isTarget = (storeId: number): boolean =>
    storeId !== store.storeId && move.canTakeOver(storeId) && hibernation.isAlive(storeId);
  if (![...regions.stores.keys()].some(isTarget)) return 0;
  let count = 0;
  for (const peer of new Set([...hibernation.awake, ...peers.values()])) {
    if (!peer.isLeader || peer.forced || peer.installing || peer.destroyed) continue;
    const successors = votersOf(peer.region).filter(({ storeId }) => isTarget(storeId));
    if (successors.length === 0) continue;
    let isMoving = move.countsPending;
    if (peer.raft.transferee === 0) {
      // The rotation spreads the leaders over members with equal logs.
      successors.push(...successors.splice(0, env.random.u32() % successors.length));
      isMoving = move.transfer(peer, longestLogFirst(peer, successors) as [MetaPeer, ...MetaPeer[]]);
    }
    if (isMoving && ++count === move.limit) break;
  }
  return count;
}
