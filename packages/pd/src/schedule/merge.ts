/**
 * Plans the pair of operators that merges two adjacent regions. The source's operator moves its peers to the target's
 * stores and requests the merge. The target's operator only keeps other operators off the target.
 */
import type { RegionInfo } from '../cluster/region-info.ts';
import { isJoint, peerOn } from '../cluster/region-peers.ts';
import type { OperatorSpec } from './operator.ts';
import { planMembers, present } from './plan.ts';
import type { OperatorStep } from './steps.ts';
import type { View } from './view.ts';

function areNeighbours(a: RegionInfo, b: RegionInfo): boolean {
  return (a.endKey !== '' && a.endKey === b.startKey) || (b.endKey !== '' && b.endKey === a.startKey);
}

/** Returns the source's operator with the target's as its partner, or the reason why the merge is impossible. */
export function planMerge(
  view: View,
  source: RegionInfo,
  target: RegionInfo,
  about: Pick<OperatorSpec, 'desc' | 'kind' | 'priority' | 'reason'>,
): OperatorSpec | string {
  if (!areNeighbours(source, target)) return `regions ${source.meta.id} and ${target.meta.id} are not adjacent`;
  if (isJoint(target)) return `region ${target.meta.id} is in joint state`;
  const moves = planMoves(view, source, target);
  if (typeof moves === 'string') return moves;
  const spec = { ...about, brief: `merge: region ${source.meta.id} to ${target.meta.id}` };
  const merge = (passive: boolean): OperatorStep => ({ kind: 'merge-region', source, target, passive });
  return {
    ...spec,
    steps: [...moves, merge(false)],
    partner: { region: target, spec: { ...spec, steps: [merge(true)] } },
  };
}

/**
 * If the source's leader has to move, it goes to the store of the target's leader, which will lead the merged region.
 */
function planMoves(view: View, source: RegionInfo, target: RegionInfo): OperatorStep[] | string {
  const stays = peerOn(target, source.leader?.storeId ?? 0) !== undefined;
  const leaderStore = stays ? undefined : target.leader?.storeId;
  return planMembers(source, present(target), { leaderStore, mayLead: view.mayLead, takeId: () => view.takeId() });
}
