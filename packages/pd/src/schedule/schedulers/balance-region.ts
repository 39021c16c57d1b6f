/**
 * Balances data by moving a peer from the store with the highest region score to a store with a low score that has no
 * peer of the region. A move never reduces the isolation of the replicas.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy } from '../../cluster/region-peers.ts';
import type { Standing } from '../../cluster/store-index.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { planMove } from '../move.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import type { View } from '../view.ts';
import { PICKS, pickRegion, type Run, type Scheduler } from './scheduler.ts';

export const BALANCE_REGION = 'balance-region-scheduler';
/**
 * The cheapest moves come first: a peer that is lagging anyway, and then a follower, whose move does not affect
 * clients.
 */
const ORDER: readonly Standing[] = ['pending', 'follower', 'leader', 'learner'];
const AUTO_RATIO = 0.005;

export class BalanceRegion implements Scheduler {
  readonly name = BALANCE_REGION;
  readonly kind = 'region';
  readonly config = {};

  run(run: Run): string {
    const { view } = run;
    const stores = view.stores.filter((store) => store.state === 'Up');
    if (stores.length <= view.maxReplicas && view.hasOnlyDefaultRule) {
      return `${stores.length} stores are up and every region needs a replica on each: nothing to balance`;
    }
    const scores = new Map(stores.map((store) => [store.id, view.regionScore(store)]));
    const score = (store: StoreView): number => scores.get(store.id) ?? 0;
    const sources = [...stores].sort((a, b) => score(b) - score(a) || a.id - b.id);
    let why: string | undefined;
    for (const source of sources) {
      const deltaMib = tolerance(view, source);
      if (!stores.some((target) => target !== source && view.isWorthMoving(source, target, deltaMib))) continue;
      const refused = this.#moveFrom(run, source);
      if (refused === undefined) return '';
      why ??= refused;
    }
    const spread = sources.map((store) => `store ${store.id}: ${Math.round(score(store))}`).join(', ');
    return `${why ?? 'regions are balanced'} (scores ${spread})`;
  }

  /** Starts one move and returns undefined, or returns why it did not. */
  #moveFrom(run: Run, source: StoreView): string | undefined {
    let why = `store ${source.id}: no better store was found for any of its regions`;
    for (let i = 0; i < PICKS; i++) {
      const region = pick(run, source);
      if (region === undefined) continue;
      const { view } = run;
      if (!view.releasesPeer(source, region.stats.approximateSizeMib)) {
        why = `store ${source.id} is at its remove-peer store limit`;
        continue;
      }
      const target = bestTarget(view, region, source);
      if (target === undefined) continue;
      const spec = move(view, region, source, target);
      const refused = typeof spec === 'string' ? spec : run.add(spec, region);
      if (refused === undefined) return undefined;
      why = refused;
    }
    return why;
  }
}

function pick(run: Run, source: StoreView): RegionInfo | undefined {
  for (const standing of ORDER) {
    const region = pickRegion(run, source.id, standing);
    if (region === undefined || !run.free(region)) continue;
    if (!run.view.isComplete(region)) continue;
    const onlyThisLags = region.pendingPeers.length === 1 && region.downPeers.length === 0;
    if (isHealthy(region) || (standing === 'pending' && onlyThisLags)) return region;
  }
  return undefined;
}

/** Returns the least loaded store to which the move is worthwhile. */
function bestTarget(view: View, region: RegionInfo, source: StoreView): StoreView | undefined {
  const seat = view.seatOf(region, source.id);
  if (seat === undefined) return undefined;
  const { others, place } = seat;
  const isolation = view.isolation(source, others, place);
  const deltaMib = Math.max(region.stats.approximateSizeMib, tolerance(view, source));
  let best: StoreView | undefined;
  let bestScore = Number.POSITIVE_INFINITY;
  for (const store of view.stores) {
    if (view.rejectsRegion(store, region, others, place) !== undefined) continue;
    if (view.isolation(store, others, place) < isolation) continue;
    const score = view.regionScore(store, deltaMib);
    if (score >= bestScore || !view.isWorthMoving(source, store, deltaMib)) continue;
    best = store;
    bestScore = score;
  }
  return best;
}

/** Returns the size difference, in MiB, below which stores count as balanced. */
export function tolerance(view: View, source: StoreView): number {
  const { regions, regionSizeMib } = view.tree.byStore.loadOf(source.id);
  const ratio = view.config['schedule.tolerant-size-ratio'];
  const averageMib = regions === 0 ? 0 : regionSizeMib / regions;
  return averageMib * (ratio > 0 ? ratio : Math.max(1, regions * AUTO_RATIO));
}

function move(view: View, region: RegionInfo, source: StoreView, target: StoreView): OperatorSpec | string {
  const steps = planMove(view, region, source.id, target.id);
  if (typeof steps === 'string') return steps;
  const scores = [source, target].map((store) => `store ${store.id} is ${Math.round(view.regionScore(store))}`);
  return {
    desc: 'balance-region',
    brief: `mv peer: store [${source.id}] to [${target.id}]`,
    kind: 'region',
    priority: Priority.low,
    steps,
    reason: `region score of ${scores.join(', of ')}`,
  };
}
