/** Handles leftover learners: promotes them if the region needs voters, and removes them otherwise. */

import { plural } from '@tessera/base';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { downSeconds, isLearner, isPending } from '../../cluster/region-peers.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import { votersOf } from '../steps.ts';
import type { View } from '../view.ts';
import { lost } from './replica-checker.ts';
import { blocked, type Verdict } from './verdict.ts';

/** An unreachable learner is of no use, so it is given up sooner than a voter. */
const LEARNER_TIMEOUT_MS = 60_000;

export function checkLearner(view: View, region: RegionInfo): Verdict {
  let waiting: Verdict;
  for (const peer of region.meta.peers) {
    if (!isLearner(peer)) continue;
    const { id: peerId, storeId } = peer;
    const store = view.store(storeId);
    const voters = votersOf(region);
    if (store === undefined || store.state === 'Offline' || store.silentMs > LEARNER_TIMEOUT_MS) {
      const state = store === undefined ? 'removed' : store.state === 'Offline' ? 'Offline' : 'unreachable';
      return removal(storeId, peerId, 'remove-lost-learner', `its store is ${state}`);
    }
    // A voter needs to be replaced, and the replica checker will use this learner as the replacement.
    const wanted = view.replicasOf(region);
    if (voters.length >= wanted && voters.some((voter) => lost(view, region, voter) !== undefined)) continue;
    if (voters.length >= wanted) {
      const reason = `the region has ${plural(voters.length, 'voter')} without it`;
      return removal(storeId, peerId, 'remove-extra-replica', reason);
    }
    if (isPending(region, peerId) || downSeconds(region, peerId) > 0) {
      waiting ??= blocked(`learner on store ${storeId} is still catching up`);
      continue;
    }
    return {
      desc: 'promote-learner',
      brief: `promote learner: store [${storeId}]`,
      kind: 'replica',
      priority: Priority.medium,
      steps: [{ kind: 'promote-learner', storeId, peerId }],
      reason: `the learner has caught up and the region has ${voters.length} of ${wanted} voters`,
    };
  }
  return waiting;
}

function removal(storeId: number, peerId: number, desc: string, reason: string): OperatorSpec {
  return {
    desc,
    brief: `rm peer: store [${storeId}]`,
    kind: 'replica',
    priority: Priority.medium,
    steps: [{ kind: 'remove-learner', storeId, peerId }],
    reason: `learner on store ${storeId}: ${reason}`,
  };
}
