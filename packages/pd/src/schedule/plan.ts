/**
 * Plans the steps from a region's current membership to a desired one. Learners are added and caught up first,
 * promotions and demotions happen in one joint change, and demoted peers are removed last. The leader is never demoted:
 * it first transfers leadership to a voter that stays, or else to a newly promoted one.
 */
import type { RegionInfo } from '../cluster/region-info.ts';
import { downSeconds, isJoint, isLearner, isPending, isVoter, peerOn } from '../cluster/region-peers.ts';
import type { OperatorStep, PeerRef } from './steps.ts';

export interface Wanted {
  readonly storeId: number;
  readonly role: 'voter' | 'learner';
}

export interface PlanOptions {
  /** The store that should hold the leader at the end. If absent, the current leader stays if possible. */
  readonly leaderStore?: number | undefined;
  /** Returns whether a store should receive leaders. Other stores are chosen only if there is no alternative. */
  readonly mayLead: (storeId: number) => boolean;
  readonly takeId: () => number | undefined;
}

/** Returns the steps (none if the membership already matches), or the reason why the change is impossible. */
export function planMembers(
  region: RegionInfo,
  wanted: readonly Wanted[],
  options: PlanOptions,
): OperatorStep[] | string {
  if (isJoint(region)) return 'the region is in joint state';
  if (region.leader === undefined) return 'the region has no leader';
  if (new Set(wanted.map(({ storeId }) => storeId)).size !== wanted.length) return 'a store is listed twice';
  if (!wanted.some(({ role }) => role === 'voter')) return 'no voter would be left';
  const roles = new Map(wanted.map(({ storeId, role }) => [storeId, role]));
  const { leaderStore } = options;
  if (leaderStore !== undefined && roles.get(leaderStore) !== 'voter')
    return `store ${leaderStore} would have no voter to become the leader`;

  const promote: PeerRef[] = [];
  const demote: PeerRef[] = [];
  const remove: PeerRef[] = [];
  const stay: number[] = [];
  for (const peer of region.meta.peers) {
    const ref = { storeId: peer.storeId, peerId: peer.id };
    const role = roles.get(peer.storeId);
    roles.delete(peer.storeId);
    if (isVoter(peer) && role !== 'voter') demote.push(ref);
    else if (isVoter(peer)) stay.push(peer.storeId);
    else if (role === 'voter') promote.push(ref);
    if (role === undefined) remove.push(ref);
  }
  const steps: OperatorStep[] = [];
  for (const [storeId, role] of roles) {
    const peerId = options.takeId();
    if (peerId === undefined) return 'no peer IDs are available yet; try again';
    steps.push({ kind: 'add-learner', storeId, peerId });
    if (role === 'voter') promote.push({ storeId, peerId });
  }

  let leader = region.leader.storeId;
  const lead = (storeId: number): void => {
    if (storeId !== leader) steps.push({ kind: 'transfer-leader', fromStore: leader, toStore: storeId });
    leader = storeId;
  };
  if (demote.some(({ storeId }) => storeId === leader)) {
    if (stay.length > 0) {
      lead(nextLeader(region, stay, options));
      steps.push(...changes(promote, demote));
    } else {
      steps.push(...changes(promote, []));
      lead(
        nextLeader(
          region,
          promote.map(({ storeId }) => storeId),
          options,
        ),
      );
      steps.push(...changes([], demote));
    }
  } else {
    steps.push(...changes(promote, demote));
  }
  if (leaderStore !== undefined) lead(leaderStore);
  for (const ref of remove) steps.push({ kind: 'remove-learner', ...ref });
  return steps;
}

/** Selects the next leader. `candidates` is never empty, because the desired membership has a voter. */
function nextLeader(
  region: RegionInfo,
  candidates: readonly number[],
  { leaderStore, mayLead }: Pick<PlanOptions, 'leaderStore' | 'mayLead'>,
): number {
  if (leaderStore !== undefined && candidates.includes(leaderStore)) return leaderStore;
  const keepingUp = candidates.filter((storeId) => {
    const peer = peerOn(region, storeId);
    return peer === undefined || !(isPending(region, peer.id) || downSeconds(region, peer.id) > 0);
  });
  return keepingUp.find(mayLead) ?? keepingUp[0] ?? candidates.find(mayLead) ?? (candidates[0] as number);
}

/** A single change uses a simple configuration change. Several changes enter and leave a joint configuration. */
function changes(promote: readonly PeerRef[], demote: readonly PeerRef[]): OperatorStep[] {
  if (promote.length + demote.length > 1) {
    return [
      { kind: 'enter-joint', promote, demote },
      { kind: 'leave-joint', promote, demote },
    ];
  }
  return [
    ...promote.map((ref) => ({ kind: 'promote-learner', ...ref }) as const),
    ...demote.map((ref) => ({ kind: 'demote-voter', ...ref }) as const),
  ];
}

/** Returns the current membership, including learners, as a starting point for a desired one. */
export function present(region: RegionInfo): Wanted[] {
  return region.meta.peers.map((peer) => ({ storeId: peer.storeId, role: isLearner(peer) ? 'learner' : 'voter' }));
}

/**
 * Returns the membership with one store replaced by another in the same role. The new store may already hold a learner.
 */
export function replaced(region: RegionInfo, fromStore: number, toStore: number): Wanted[] {
  const stay = without(region, fromStore).filter(({ storeId }) => storeId !== toStore);
  const former = peerOn(region, fromStore);
  return [...stay, { storeId: toStore, role: former !== undefined && isLearner(former) ? 'learner' : 'voter' }];
}

export function without(region: RegionInfo, storeId: number): Wanted[] {
  return present(region).filter((peer) => peer.storeId !== storeId);
}
