/**
 * Plans the move of one peer to another store for schedulers. The peer keeps its role, so the placement rules remain
 * satisfied.
 */
import type { RegionInfo } from '../cluster/region-info.ts';
import { isVoter } from '../cluster/region-peers.ts';
import { planMembers, replaced } from './plan.ts';
import type { Step } from './steps.ts';
import type { View } from './view.ts';

/** If `keepsLead` is set and the old peer is the leader, the new peer becomes the leader. */
export function planMove(
  view: View,
  region: RegionInfo,
  fromStore: number,
  toStore: number,
  keepsLead = false,
): Step[] | string {
  const peers = region.meta.peers.map((peer) => {
    const { id, role, isWitness } = peer;
    return peer.storeId === fromStore ? { id, storeId: toStore, role, isWitness } : peer;
  });
  const moved = { ...region, meta: { ...region.meta, peers } };
  const allowed = (storeId: number): boolean => view.allowsLeader(moved, storeId);
  const leads = region.leader?.storeId === fromStore;
  // If the rules allow no other leader, the new peer takes over leadership from the old one.
  const hasHeir =
    !leads || (!keepsLead && peers.some((peer) => peer.storeId !== toStore && isVoter(peer) && allowed(peer.storeId)));
  return planMembers(region, replaced(region, fromStore, toStore), {
    leaderStore: hasHeir ? undefined : toStore,
    mayLead: (storeId) => view.mayLead(storeId) && allowed(storeId),
    takeId: () => view.takeId(),
  });
}
