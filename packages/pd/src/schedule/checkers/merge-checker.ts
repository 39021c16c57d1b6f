/**
 * Merges a small region into a neighbour. Both must be healthy, fully replicated, not hot and not recently split, and
 * where it matters they must belong to the same table and keyspace. If both neighbours qualify, the smaller one wins.
 */

import { plural } from '@tessera/base';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, peerOn } from '../../cluster/region-peers.ts';
import { DISCONNECTED_AFTER_MS, type StoreView } from '../../cluster/store-view.ts';
import { maxMergeKeys } from '../../config/config.ts';
import { keyspaceFrom, tableOf } from '../key-boundaries.ts';
import { planMerge } from '../merge.ts';
import { Priority } from '../operator.ts';
import type { View } from '../view.ts';
import { blocked, type Verdict } from './verdict.ts';

const MIB = 1024 * 1024;
/** The defaults of `coprocessor.*`, for stores that do not report their limits. */
const DEFAULT_LIMITS = { maxBytes: 144 * MIB, splitBytes: 96 * MIB, maxKeys: 1_440_000, splitKeys: 960_000 } as const;
/** Regions report whole MiB, and at least one. That is too coarse to predict a split into smaller parts than this. */
const SPLIT_MIB_MIN = 4;
/** As in TiKV PD, a neighbour above this multiple of the maximum, and above this size, is about to be split. */
const TARGET_FACTOR = 4;
const TARGET_MAX_MIB = 500;

/** The reason why a region is not merged: `event` is the metric label and `why` is the explanation for users. */
interface Refusal {
  readonly event: string;
  readonly why: string;
}

function no(event: string, why: string): Refusal {
  return { event, why };
}

export function checkMerge(view: View, region: RegionInfo): Verdict {
  if (!isMergeable(view, region)) return undefined;
  const full = view.full('merge');
  if (full !== undefined) return blocked(`small enough to be merged, but is waiting: ${full}`);
  const found = rejectsSource(view, region) ?? findTarget(view, region);
  if ('event' in found) {
    view.count('merge', found.event);
    return undefined;
  }
  const { stats } = region;
  const spec = planMerge(view, region, found, {
    desc: 'merge-region',
    kind: 'merge',
    priority: Priority.medium,
    reason: `the region has ${stats.approximateSizeMib} MiB and ${plural(stats.approximateKeys, 'key')}`,
  });
  return typeof spec === 'string' ? blocked(spec) : spec;
}

/** Explains why a small region is not merged. Returns undefined if the region is not small or can be merged. */
export function whyNotMerged(view: View, region: RegionInfo): string | undefined {
  if (!isMergeable(view, region)) return undefined;
  const found = rejectsSource(view, region) ?? findTarget(view, region);
  return 'event' in found ? `small, but not merged: ${found.why}` : undefined;
}

/** HOT: false for almost all regions. Returns whether merging is enabled and the region is small. */
function isMergeable({ config }: View, { stats }: RegionInfo): boolean {
  if (config['schedule.merge-schedule-limit'] === 0) return false;
  const { approximateSizeMib: mib, approximateKeys: keys } = stats;
  // A size of 0 means that the region has not reported its size.
  return mib > 0 && mib <= config['schedule.max-merge-region-size'] && keys <= maxMergeKeys(config);
}

function rejectsSource(view: View, region: RegionInfo): Refusal | undefined {
  const intervalMs = view.config['schedule.split-merge-interval'];
  if (view.sinceStartMs < intervalMs) {
    return no('recently-start', 'PD started less than split-merge-interval ago and has no record of earlier splits');
  }
  if (view.sinceSplitMs(region.meta.id) < intervalMs) return no('recently-split', 'it was split recently');
  return rejectsState(view, region);
}

/**
 * Returns a store that has a peer of the region and has missed heartbeats, or undefined. A merge needs all peers to be
 * up to date, and a leader reports an unresponsive peer only minutes later, if at all.
 */
export function silentStore(region: RegionInfo, storeOf: (id: number) => StoreView | undefined): number | undefined {
  return region.meta.peers.find(({ storeId }) => (storeOf(storeId)?.silentMs ?? 0) > DISCONNECTED_AFTER_MS)?.storeId;
}

function rejectsState(view: View, region: RegionInfo): Refusal | undefined {
  if (!isHealthy(region)) return no('special-peer', 'it has no leader or an unhealthy peer');
  const silent = silentStore(region, (id) => view.store(id));
  if (silent !== undefined) return no('special-peer', `store ${silent} has missed heartbeats`);
  if (!view.isReplicated(region)) return no('abnormal-replica', 'it is not fully replicated');
  return view.isHot(region) ? no('hot-region', 'it is hot') : undefined;
}

/** Explains why two regions cannot be merged regardless of their size and age. Returns undefined if they can. */
export function rejectsAnyMerge(view: View, region: RegionInfo, target: RegionInfo): string | undefined {
  return (rejectsState(view, region) ?? rejectsPlacement(view, region, target))?.why;
}

function findTarget(view: View, region: RegionInfo): RegionInfo | Refusal {
  const next = view.tree.after(region);
  const rejectsNext = rejectsTarget(view, region, next);
  const oneWay = view.config['schedule.enable-one-way-merge'];
  const previous = oneWay ? undefined : view.tree.previousOf(region.startKey);
  const rejectsPrevious = rejectsTarget(view, region, previous);
  let target = rejectsNext === undefined ? next : undefined;
  if (previous !== undefined && rejectsPrevious === undefined) {
    const smaller = target === undefined || previous.stats.approximateSizeMib < target.stats.approximateSizeMib;
    if (smaller) target = previous;
  }
  if (target !== undefined) return rejectsSum(view, region, target) ?? target;
  const words = [rejectsNext, oneWay ? undefined : rejectsPrevious].map((refusal) => refusal?.why);
  return no(
    (rejectsNext ?? rejectsPrevious)?.event ?? 'no-target',
    words.filter((word) => word !== undefined).join('; '),
  );
}

function rejectsTarget(view: View, region: RegionInfo, target: RegionInfo | undefined): Refusal | undefined {
  if (target === undefined) return no('adj-not-exist', 'no adjacent region');
  const it = `region ${target.meta.id}`;
  if (view.isBusy(target.meta.id)) return no('adj-busy', `${it} has an operator`);
  if (view.sinceSplitMs(target.meta.id) < view.config['schedule.split-merge-interval']) {
    return no('adj-recently-split', `${it} was split recently`);
  }
  if (target.stats.approximateSizeMib === 0) return no('adj-unknown-size', `${it} has not reported its size`);
  return rejectsPlacement(view, region, target);
}

function rejectsPlacement(view: View, region: RegionInfo, target: RegionInfo): Refusal | undefined {
  const it = `region ${target.meta.id}`;
  const border = rejectsBoundary(view, region, target);
  if (border !== undefined) return no('adj-disallow-merge', `${it} ${border}`);
  if (!isHealthy(target)) return no('adj-special-peer', `${it} has no leader or an unhealthy peer`);
  const silent = silentStore(target, (id) => view.store(id));
  if (silent !== undefined)
    return no('adj-special-peer', `store ${silent}, where ${it} has a peer, has missed heartbeats`);
  if (!view.isReplicated(target)) return no('adj-abnormal-replica', `${it} is not fully replicated`);
  if (view.isSingleProcess && target.meta.peers.length !== region.meta.peers.length) {
    return no('adj-abnormal-replica', `${it} has a different number of replicas`);
  }
  const store = rejectsStores(view, region, target);
  if (store !== undefined) return no('adj-abnormal-peerstore', `${it} is on a store that cannot take a peer: ${store}`);
  return view.isHot(target) ? no('adj-region-hot', `${it} is hot`) : undefined;
}

/**
 * Returns why the boundary between two regions must remain, or undefined if it may disappear. If `respectsLabels` is set,
 * a `merge_option=deny` label and table boundaries also prevent the merge.
 */
export function rejectsBoundary(
  view: View,
  region: RegionInfo,
  target: RegionInfo,
  respectsLabels = true,
): string | undefined {
  const isLeft = region.endKey !== '' && region.endKey === target.startKey;
  const seam = isLeft ? target.startKey : region.startKey;
  const keyspace = keyspaceFrom(seam);
  if (keyspace !== undefined) {
    const borders = view.keyspaceExists(keyspace) || (keyspace > 0 && view.keyspaceExists(keyspace - 1));
    if (borders) return 'is across a keyspace boundary';
  }
  const [startKey, endKey] = isLeft ? [region.startKey, target.endKey] : [target.startKey, region.endKey];
  if ((view.rules?.borders({ startKey, endKey }) ?? []).length > 0) return 'is across a placement rule boundary';
  if (view.regionLabels.borders({ startKey, endKey }).length > 0) return 'is across a region label boundary';
  if (!respectsLabels) return undefined;
  if ([region, target].some((each) => view.regionLabels.valueOf(each, 'merge_option') === 'deny'))
    return 'is excluded by a region label (merge_option=deny)';
  if (view.config['pd-server.key-type'] !== 'table' || view.config['schedule.enable-cross-table-merge'])
    return undefined;
  return tableOf(region.startKey) === tableOf(target.startKey) ? undefined : 'belongs to another table';
}

/** Checks that the region can get a peer on every store where only the target has one. */
function rejectsStores(view: View, region: RegionInfo, target: RegionInfo): string | undefined {
  for (const { storeId } of target.meta.peers) {
    if (peerOn(region, storeId) !== undefined) continue;
    const store = view.store(storeId);
    const refusal = store === undefined ? 'is unknown' : view.rejectsPeer(store, region.stats.approximateSizeMib);
    if (refusal !== undefined) return `store ${storeId} ${refusal}`;
  }
  return undefined;
}

/** Rejects a merge whose result would be split again and leave another part small enough to merge. */
function rejectsSum(view: View, { stats }: RegionInfo, target: RegionInfo): Refusal | undefined {
  const { config } = view;
  // The target's leader will lead the merged region, and decide whether to split it.
  const limits = view.store(target.leader?.storeId ?? 0)?.splitLimits ?? DEFAULT_LIMITS;
  const [maxMib, splitMib] = [limits.maxBytes / MIB, limits.splitBytes / MIB];
  const it = `region ${target.meta.id}`;
  if (target.stats.approximateSizeMib > Math.max(TARGET_FACTOR * maxMib, TARGET_MAX_MIB))
    return no('target-too-large', `${it} is about to be split`);
  const mib = stats.approximateSizeMib + target.stats.approximateSizeMib;
  if (splitMib >= SPLIT_MIB_MIN && leavesRest(mib, maxMib, splitMib, config['schedule.max-merge-region-size'])) {
    return no('split-size-after-merge', `with ${it} it would be split again by size`);
  }
  const keys = stats.approximateKeys + target.stats.approximateKeys;
  if (leavesRest(keys, limits.maxKeys, limits.splitKeys, maxMergeKeys(config))) {
    return no('split-keys-after-merge', `with ${it} it would be split again by keys`);
  }
  return undefined;
}

function leavesRest(sum: number, max: number, piece: number, small: number): boolean {
  const rest = sum % piece;
  return sum >= max && rest > 0 && rest <= small;
}
