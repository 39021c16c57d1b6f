/**
 * Moves the stray peers of a region into the store group that holds most of its peers. Regions span groups after a
 * group was split, in a cluster that had no groups, and after a repair that had to use another group. A peer stays
 * outside if the group cannot satisfy its rule or isolate it equally well.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, peerOn } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { describeMoves, movesOf, planMoves, relocate } from '../move.ts';
import { Priority } from '../operator.ts';
import type { View } from '../view.ts';
import { blocked, type Verdict } from './verdict.ts';

export function checkGroup(view: View, region: RegionInfo): Verdict {
  if (!view.spansGroups(region)) return undefined;
  if (!isHealthy(region) || !view.isComplete(region) || view.isLeftAlone(region) || view.isGathered(region))
    return undefined;
  const full = view.full('region');
  if (full !== undefined) return blocked(`the region spans store groups, but is waiting: ${full}`);
  const cost = (store: StoreView): number =>
    peerOn(region, store.id) === undefined ? view.regionScore(store) : Number.NEGATIVE_INFINITY;
  const moves = movesOf(relocate(view, region, view.homeOf(region), cost));
  if (moves.size === 0) return blocked('the region spans store groups, but no store of its group can take a peer now');
  const steps = planMoves(view, region, moves);
  if (typeof steps === 'string') return blocked(steps);
  return {
    desc: 'move-to-store-group',
    brief: describeMoves(moves),
    kind: 'region',
    priority: Priority.low,
    steps,
    reason: 'the region spans store groups',
  };
}
