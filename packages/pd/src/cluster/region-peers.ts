/** Predicates on the roles and the health of a region's peers. */
import * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from './region-info.ts';

export function peerOn(region: RegionInfo, storeId: number): metapb.Peer | undefined {
  return region.meta.peers.find((peer) => peer.storeId === storeId);
}

export function isVoter(peer: metapb.Peer): boolean {
  return peer.role === metapb.PeerRole.Voter || peer.role === metapb.PeerRole.IncomingVoter;
}

export function isLearner(peer: metapb.Peer): boolean {
  return peer.role === metapb.PeerRole.Learner;
}

export function isJoint(region: RegionInfo): boolean {
  return region.meta.peers.some(isChanging);
}

/** Returns whether the peer's role is changing in a joint configuration. */
export function isChanging({ role }: metapb.Peer): boolean {
  return role === metapb.PeerRole.IncomingVoter || role === metapb.PeerRole.DemotingVoter;
}

export function isPending(region: RegionInfo, peerId: number): boolean {
  return region.pendingPeers.some(({ id }) => id === peerId);
}

/** Returns how long the leader has considered the peer down, or 0 if it is not down. */
export function downSeconds(region: RegionInfo, peerId: number): number {
  return region.downPeers.find(({ peer }) => peer?.id === peerId)?.downSeconds ?? 0;
}

/** Returns whether the region has a leader, has no down or pending peers, and is not in a joint state. */
export function isHealthy(region: RegionInfo): boolean {
  return (
    region.leader !== undefined && region.downPeers.length === 0 && region.pendingPeers.length === 0 && !isJoint(region)
  );
}

/** Returns whether the region has exactly the required number of voters and no other peers. */
export function isReplicated(region: RegionInfo, maxReplicas: number): boolean {
  return region.meta.peers.length === maxReplicas && region.meta.peers.every(isVoter);
}
