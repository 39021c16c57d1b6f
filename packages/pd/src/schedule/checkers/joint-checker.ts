/** Moves regions out of a joint state that an unfinished operator has left behind. */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isChanging, isJoint, isPending } from '../../cluster/region-peers.ts';
import { Priority } from '../operator.ts';
import { leaveJointOf, type OperatorStep, votersOf } from '../steps.ts';
import type { View } from '../view.ts';
import { blocked, type Verdict } from './verdict.ts';

export function checkJoint(view: View, region: RegionInfo): Verdict {
  if (!isJoint(region)) return undefined;
  const { leader } = region;
  if (leader === undefined) return blocked('in joint state without a leader');
  const steps: OperatorStep[] = [];
  // A leader that is being demoted must transfer leadership first, because a learner cannot lead.
  const role = region.meta.peers.find(({ id }) => id === leader.id);
  if (role !== undefined && isChanging(role) && !votersOf(region).some(({ id }) => id === leader.id)) {
    const leaderCandidates = votersOf(region).filter(({ id }) => !isPending(region, id));
    const nextLeader = leaderCandidates.find(({ storeId }) => view.mayLead(storeId)) ?? leaderCandidates[0];
    if (nextLeader === undefined)
      return blocked('in joint state: the leader is being demoted and no voter can take over');
    steps.push({ kind: 'transfer-leader', fromStore: leader.storeId, toStore: nextLeader.storeId });
  }
  steps.push(leaveJointOf(region));
  return {
    desc: 'leave-joint-state',
    brief: 'leave joint state',
    kind: 'admin',
    priority: Priority.high,
    steps,
    reason: 'the region was found in joint state without an operator',
  };
}
