/**
 * Moves the regions of an affinity group to the group's stores and merges them there, so that reads need fewer RPCs. A
 * group that has no stores yet, or has lost them, adopts the stores of the first well-placed region (see
 * placement/affinity-groups.ts).
 */
import * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, isLearner, isVoter } from '../../cluster/region-peers.ts';
import { KEYS_PER_MIB } from '../../config/config.ts';
import type { AffinityGroup, StoreTrouble } from '../../placement/affinity-groups.ts';
import { planMerge } from '../merge.ts';
import { Priority } from '../operator.ts';
import { planMembers, type Wanted } from '../plan.ts';
import type { View } from '../view.ts';
import { rejectsBoundary } from './merge-checker.ts';
import { blocked, type Verdict } from './verdict.ts';

/** How long to wait after a merge, because a store reports the new size of the region with a delay. */
export const SETTLE_MS = 60_000;

/** Returns what prevents a store from serving an affinity group, or undefined if nothing does. */
export function troubleOf(view: View, storeId: number): StoreTrouble | undefined {
  const store = view.store(storeId);
  if (store === undefined) return 'removed';
  if (store.state === 'Offline') return 'removing';
  if (store.state === 'Down') return 'down';
  if (store.state === 'Disconnected') return 'disconnected';
  if (store.busy) return 'busy';
  if (view.rejectsLeader(store) !== undefined) return 'leader-evicted';
  return view.lowOnSpace(store, view.tree.byStore.loadOf(storeId).regions) ? 'low-space' : undefined;
}

export function checkAffinity(view: View, region: RegionInfo): Verdict {
  const { affinity, config } = view;
  if (affinity === undefined || config['schedule.affinity-schedule-limit'] === 0) return undefined;
  const group = affinity.of(region);
  if (group === undefined || !isHealthy(region) || !view.isReplicated(region)) return undefined;
  if (group.gathers && !liesRight(region, group) && !suits(view, region, group)) affinity.expire(group.id);
  else if (group.gathers)
    return liesRight(region, group) ? mergeInto(view, region, group) : gather(view, region, group);
  affinity.learn(group.id, region);
  return undefined;
}

export function liesRight(region: RegionInfo, { leaderStore, voterStores }: AffinityGroup): boolean {
  if (region.leader?.storeId !== leaderStore) return false;
  const voters = region.meta.peers.filter(isVoter);
  return voters.length === voterStores.length && voters.every(({ storeId }) => voterStores.includes(storeId));
}

/**
 * Returns whether the region would satisfy the placement rules on the group's stores, with no less isolation than now.
 */
function suits(view: View, region: RegionInfo, { voterStores }: AffinityGroup): boolean {
  const voters = region.meta.peers.filter(isVoter);
  if (voters.length !== voterStores.length) return false;
  const moved = voters.map((peer, i) => Object.assign(new metapb.Peer(), peer, { storeId: voterStores[i] ?? 0 }));
  const meta = Object.assign(new metapb.Region(), region.meta, {
    peers: [...moved, ...region.meta.peers.filter(isLearner)],
  });
  const there: RegionInfo = { ...region, meta };
  return view.isReplicated(there) && apart(view, there) >= apart(view, region);
}

function apart(view: View, region: RegionInfo): number {
  return view.holders(region).reduce((sum, store) => sum + view.isolation(store, view.holders(region, store.id)), 0);
}

function gather(view: View, region: RegionInfo, { id, leaderStore, voterStores }: AffinityGroup): Verdict {
  const learners = region.meta.peers.filter(isLearner).map(({ storeId }) => storeId);
  if (!view.mayLead(leaderStore) || learners.some((storeId) => voterStores.includes(storeId))) return undefined;
  const full = view.full('affinity');
  if (full !== undefined) return blocked(`belongs to affinity group ${id}, but is waiting: ${full}`);
  const wanted = [
    ...voterStores.map((storeId): Wanted => ({ storeId, role: 'voter' })),
    ...learners.map((storeId): Wanted => ({ storeId, role: 'learner' })),
  ];
  const steps = planMembers(region, wanted, { leaderStore, mayLead: view.mayLead, takeId: () => view.takeId() });
  if (typeof steps === 'string') return blocked(steps);
  const from = region.meta.peers.map(({ storeId }) => storeId).join(', ');
  return {
    desc: 'affinity-move-region',
    brief: `mv region: stores [${from}] to [${voterStores.join(', ')}], leader ${leaderStore}`,
    kind: 'affinity',
    priority: Priority.medium,
    reason: `affinity group ${id} is placed on these stores`,
    steps,
  };
}

function mergeInto(view: View, region: RegionInfo, group: AffinityGroup): Verdict {
  const { config, tree } = view;
  const mib = config['schedule.max-affinity-merge-region-size'];
  if (mib === 0 || config['schedule.max-merge-region-size'] === 0 || config['schedule.merge-schedule-limit'] === 0) {
    return undefined;
  }
  if (view.sinceStartMs < SETTLE_MS || view.sinceMergeMs(region.meta.id) < SETTLE_MS) return undefined;
  const fits = (other: RegionInfo | undefined): other is RegionInfo =>
    other !== undefined && isTarget(view, region, other, group, mib);
  const before = config['schedule.enable-one-way-merge'] ? undefined : tree.previousOf(region.startKey);
  const [target] = [tree.after(region), before].filter(fits).sort((a, b) => sizeOf(a) - sizeOf(b));
  if (target === undefined || view.full('affinity') !== undefined) return undefined;
  const spec = planMerge(view, region, target, {
    desc: 'affinity-merge-region',
    kind: 'affinity',
    priority: Priority.medium,
    reason: `both regions belong to affinity group ${group.id} and are small`,
  });
  return typeof spec === 'string' ? blocked(spec) : spec;
}

const sizeOf = ({ stats }: RegionInfo): number => stats.approximateSizeMib;

function isTarget(view: View, region: RegionInfo, other: RegionInfo, group: AffinityGroup, mib: number): boolean {
  if (sizeOf(region) === 0 || sizeOf(other) === 0 || sizeOf(region) + sizeOf(other) > mib) return false;
  if (region.stats.approximateKeys + other.stats.approximateKeys > mib * KEYS_PER_MIB) return false;
  if (view.isBusy(other.meta.id) || view.sinceMergeMs(other.meta.id) < SETTLE_MS) return false;
  if (view.affinity?.of(other)?.id !== group.id || !liesRight(other, group)) return false;
  return isHealthy(other) && view.isReplicated(other) && rejectsBoundary(view, region, other, false) === undefined;
}

/** Returns why a region of a group must not be split (the parts would be merged again), or undefined if it may be. */
export function rejectsAffinitySplit(view: View, region: RegionInfo): string | undefined {
  const { affinity, config } = view;
  const mib = config['schedule.max-affinity-merge-region-size'];
  if (affinity === undefined || config['schedule.affinity-schedule-limit'] === 0 || mib === 0) return undefined;
  const group = affinity.of(region);
  if (group === undefined || group.isFree) return undefined;
  const mostMib = (mib + SPARE_MIB) * SPLIT_FACTOR;
  const { approximateSizeMib, approximateKeys } = region.stats;
  const isLarge = approximateSizeMib >= mostMib || approximateKeys >= mostMib * KEYS_PER_MIB;
  return isLarge ? undefined : 'cannot split affinity region';
}

const SPARE_MIB = 10;
const SPLIT_FACTOR = 4;
