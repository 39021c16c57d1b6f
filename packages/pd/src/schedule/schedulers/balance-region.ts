/**
 * Balances data by moving a peer from the store with the highest region score to a store with a low score that has no
 * peer of the region. A move never reduces the isolation of the replicas. Busy regions go first while that also evens
 * out the load.
 *
 * A single peer moves only within its store group. Groups are balanced by moving all peers of a region at once.
 */

import { plural } from '@tessera/base';
import { NOISE_WORK } from '../../cluster/loads.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy } from '../../cluster/region-peers.ts';
import type { Standing } from '../../cluster/store-index.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { describeMoves, movesOf, planMoves, relocateToGroup } from '../move.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import { EMPTY_MIB } from '../store-limits.ts';
import { listStores, type View } from '../view.ts';
import { below, busyRegions, PICKS, pickRegion, type Run, type Scheduler } from './scheduler.ts';
import { StoreSweep } from './store-sweep.ts';

export const BALANCE_REGION = 'balance-region-scheduler';
/**
 * The cheapest moves come first: a peer that is lagging anyway, and then a follower, whose move does not affect
 * clients.
 */
const ORDER: readonly Standing[] = ['pending', 'follower', 'leader', 'learner'];
const AUTO_RATIO = 0.005;

/** The number of regions that a store tries to move to other groups in one visit. */
const GROUP_PICKS = 2;

type Group = readonly StoreView[];

export class BalanceRegion implements Scheduler {
  readonly name = BALANCE_REGION;
  readonly kind = 'region';
  readonly config = {};
  readonly #sweep = new StoreSweep();
  /** The store groups and their mean scores at the last ranking, lowest first. */
  #groups: readonly { readonly stores: Group; readonly mean: number }[] = [];
  /** The scores at the last ranking, for the summary. */
  #scores = '';

  run(run: Run): string {
    const { view } = run;
    const up = view.stores.reduce((sum, { state }) => sum + Number(state === 'Up'), 0);
    if (up <= view.maxReplicas && view.hasOnlyDefaultRule) {
      return `${plural(up, 'store is', 'stores are')} up and every region needs a replica on each: nothing to balance`;
    }
    let why: string | undefined;
    const isStarted = this.#sweep.find(
      run,
      () => this.#rank(view),
      (source) => {
        if (hasLighterStore(view, source, view.groupOf(source.id))) {
          const refused = this.#moveFrom(run, source);
          if (refused === undefined) return true;
          why ??= refused;
        }
        return this.#moveToOtherGroup(run, source);
      },
    );
    return isStarted ? '' : `${why ?? 'regions are balanced'} (scores ${this.#scores})`;
  }

  /** Returns the stores that are up, the most loaded first. */
  #rank(view: View): StoreView[] {
    const groups = view.groups
      .map((stores) => {
        const up = stores.filter(({ state }) => state === 'Up');
        return { stores, scored: up.map((store) => ({ store, score: view.regionScore(store) })) };
      })
      .filter(({ scored }) => scored.length > 0);
    this.#groups = groups
      .map(({ stores, scored }) => ({
        stores,
        mean: scored.reduce((sum, { score }) => sum + score, 0) / scored.length,
      }))
      .sort((a, b) => a.mean - b.mean);
    const all = groups.flatMap(({ scored }) => scored).sort((a, b) => b.score - a.score || a.store.id - b.store.id);
    this.#scores = listStores(all, ({ store, score }) => `store ${store.id}: ${Math.round(score)}`);
    return all.map(({ store }) => store);
  }

  /** Starts one move and returns undefined, or returns why it did not. */
  #moveFrom(run: Run, source: StoreView): string | undefined {
    const { view } = run;
    for (const region of busyRegions(run, source.id, false)) {
      const target = view.isComplete(region) && isHealthy(region) ? bestTarget(view, region, source) : undefined;
      if (
        target === undefined ||
        !view.loads.helps(view.heat.loads.workOf(source.id, region.meta.id), source.id, target.id)
      )
        continue;
      if (!view.releasesPeer(source, region.stats.approximateSizeMib)) break;
      if (move(run, region, new Map([[source.id, target.id]])) === undefined) return undefined;
    }
    let why = `store ${source.id}: no better store was found for any of its regions`;
    for (let i = 0; i < PICKS; i++) {
      const region = pick(run, source);
      if (region === undefined) continue;
      if (!view.releasesPeer(source, region.stats.approximateSizeMib)) {
        why = `store ${source.id} is at its remove-peer store limit`;
        continue;
      }
      const target = bestTarget(view, region, source);
      const refused = target === undefined ? why : move(run, region, new Map([[source.id, target.id]]));
      if (refused === undefined) return undefined;
      why = refused;
      if (view.isSpent) break;
    }
    return why;
  }

  /** Moves a region to a random one of the groups with a clearly lower mean. Returns whether it has started a move. */
  #moveToOtherGroup(run: Run, source: StoreView): boolean {
    const { view, random } = run;
    const own = this.#groups.find(({ stores }) => stores === view.groupOf(source.id));
    const lighter = this.#groups.filter(({ mean }) => mean < (own?.mean ?? 0) * (1 - 2 * AUTO_RATIO));
    if (lighter.length === 0) return false;
    for (let i = 0; i < GROUP_PICKS; i++) {
      const group = lighter[below(random, lighter.length)]?.stores ?? [];
      const region = hasLighterStore(view, source, group) ? pick(run, source) : undefined;
      if (region === undefined || !isHealthy(region)) continue;
      const sizeMib = region.stats.approximateSizeMib;
      if (!view.holders(region).every((store) => view.releasesPeer(store, sizeMib))) continue;
      const seats = relocateToGroup(view, region, group, (store) => view.regionScore(store)) ?? [];
      const moved = seats.filter(({ from, store }) => from !== store);
      const target = moved.find(({ from }) => from === source)?.store;
      const deltaMib = Math.max(sizeMib, tolerance(view, source));
      if (target === undefined || !view.isWorthMoving(source, target, deltaMib)) continue;
      if (moved.some(({ from, store }) => disturbsLoad(view, region, from, store))) continue;
      // The other peers must not lose more than this one gains, or the region would come back.
      const gain = moved.reduce(
        (sum, { from, store }) => sum + view.regionScore(from, -deltaMib) - view.regionScore(store, deltaMib),
        0,
      );
      if (gain >= 0 && move(run, region, movesOf(seats)) === undefined) return true;
    }
    return false;
  }
}

function hasLighterStore(view: View, source: StoreView, group: Group): boolean {
  const deltaMib = tolerance(view, source);
  view.spend(group.length);
  return group.some((store) => store !== source && store.state === 'Up' && view.isWorthMoving(source, store, deltaMib));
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
  const home = view.homeOf(region);
  view.spend(home.length);
  for (const store of home) {
    const score = view.regionScore(store, deltaMib);
    if (score >= bestScore || !view.isWorthMoving(source, store, deltaMib)) continue;
    if (disturbsLoad(view, region, source, store)) continue;
    if (view.rejectsRegion(store, region, others, place) !== undefined) continue;
    if (view.isolation(store, others, place) < isolation) continue;
    best = store;
    bestScore = score;
  }
  return best;
}

/** The balance of the load goes before that of the data, except on a store that is running out of space. */
function disturbsLoad(view: View, region: RegionInfo, source: StoreView, target: StoreView): boolean {
  if (view.lowOnSpace(source, view.tree.byStore.loadOf(source.id).regions)) return false;
  // Such a region exists because of its load. Moving it would gain no space.
  const isEmpty = region.stats.approximateSizeMib <= EMPTY_MIB;
  if (isEmpty && view.heat.loads.workOf(source.id, region.meta.id) > NOISE_WORK) return true;
  return view.worsens(BALANCE_REGION, region, source.id, target.id);
}

/** Returns the size difference, in MiB, below which stores count as balanced. */
export function tolerance(view: View, source: StoreView): number {
  const { regions, regionSizeMib } = view.tree.byStore.loadOf(source.id);
  const ratio = view.config['schedule.tolerant-size-ratio'];
  const averageMib = regions === 0 ? 0 : regionSizeMib / regions;
  return averageMib * (ratio > 0 ? ratio : Math.max(1, regions * AUTO_RATIO));
}

/** Starts the moves and returns undefined, or returns why it did not. */
function move(run: Run, region: RegionInfo, moves: ReadonlyMap<number, number>): string | undefined {
  const { view } = run;
  // The work of a busy leader goes to the store that was checked for it, and not to any follower.
  const leaderStore = region.leader?.storeId ?? 0;
  const keepsLead =
    view.heat.loads.workOf(leaderStore, region.meta.id) > 0 && view.mayLead(moves.get(leaderStore) ?? 0);
  const steps = planMoves(view, region, moves, keepsLead);
  if (typeof steps === 'string') return steps;
  const stores = view.storesOf([...moves].flat().map((storeId) => ({ storeId })));
  const scores = stores.map((store) => `store ${store.id} is ${Math.round(view.regionScore(store))}`);
  const spec: OperatorSpec = {
    desc: 'balance-region',
    brief: describeMoves(moves),
    kind: 'region',
    priority: Priority.low,
    steps,
    reason: `region score of ${scores.join(', of ')}`,
  };
  return run.add(spec, region);
}
