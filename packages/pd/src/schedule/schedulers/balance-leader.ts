/**
 * Balances leaders by transferring them from the store with the highest score to the follower with the lowest, a few
 * per run. In a large cluster, few of a store's leaders have a follower on any given store, so the stores with the
 * lowest scores also search their own followers. Busy regions go first while that also evens out the load.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { Priority } from '../operator.ts';
import { listStores, type View } from '../view.ts';
import {
  busyRegions,
  freeRegions,
  leaderCandidates,
  leastLeaders,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from './scheduler.ts';
import { StoreSweep } from './store-sweep.ts';

export const BALANCE_LEADER = 'balance-leader-scheduler';
const DEFAULT_BATCH = 4;
const MAX_BATCH = 100;
/** The default batch grows with the cluster, as `leader-schedule-limit` does. A batch of four allows 400 transfers a second. */
const REGIONS_PER_TRANSFER = 10_000;
const GROWN_BATCH_MAX = 12;
/** If `tolerant-size-ratio` is not set, a difference below this fraction of a store's leaders is treated as noise. */
const AUTO_RATIO = 0.005;

export class BalanceLeader implements Scheduler {
  readonly name = BALANCE_LEADER;
  readonly kind = 'leader';
  #batch = DEFAULT_BATCH;
  readonly #sweep = new StoreSweep();
  /** In a large cluster, the stores that had a score below the mean at the last ranking. */
  #targetIds: ReadonlySet<number> = new Set();
  /** The summary of a pass that finds no store with too many leaders. */
  #balanced = '';

  get config(): SchedulerConfig {
    return { batch: this.#batch, ranges: [{ 'start-key': '', 'end-key': '' }] };
  }

  configure({ batch = this.#batch }: SchedulerConfig): void {
    if (!Number.isInteger(batch) || (batch as number) < 1 || (batch as number) > MAX_BATCH) {
      throw new SchedulerError(`invalid batch size which should be an integer between 1 and ${MAX_BATCH}`);
    }
    this.#batch = batch as number;
  }

  run(run: Run): string {
    const { view } = run;
    const grown = Math.min(GROWN_BATCH_MAX, Math.floor(view.tree.size / REGIONS_PER_TRANSFER));
    const batch = this.#batch === DEFAULT_BATCH ? Math.max(this.#batch, grown) : this.#batch;
    for (let started = 0; started < batch && view.full('leader') === undefined; started++) {
      const why = this.#one(run);
      if (why !== undefined) return why;
    }
    return '';
  }

  /** Starts one transfer and returns undefined, or returns why it did not. */
  #one(run: Run): string | undefined {
    let why: string | undefined;
    const isStarted = this.#sweep.find(
      run,
      () => this.#rank(run.view),
      (store) => {
        const refused = this.#targetIds.has(store.id) ? this.#moveTo(run, store) : this.#moveFrom(run, store);
        why ??= refused;
        return refused === undefined;
      },
    );
    return isStarted ? undefined : (why ?? this.#balanced);
  }

  /** Returns the stores that may have leaders to give or to take, the most unbalanced first. */
  #rank(view: View): StoreView[] {
    const scored = view.stores
      .filter((store) => store.state === 'Up')
      .map((store) => ({ store, score: view.leaderScore(store) }));
    this.#targetIds = new Set();
    if (scored.length < 2) {
      this.#balanced = `${scored.length} store is up: nothing to balance`;
      return [];
    }
    this.#balanced = `leaders are balanced: ${listStores(scored, ({ store, score }) => `store ${store.id}: ${round(score)}`)}`;
    const open = scored.filter(({ store }) => view.rejectsLeader(store) === undefined);
    const lowest = open.reduce((least, { score }) => Math.min(least, score), Number.POSITIVE_INFINITY);
    const sources = scored.filter(({ store }) => this.#worthwhile(view, store, lowest));
    if (!view.isLarge || sources.length === 0)
      return sources.sort((a, b) => b.score - a.score).map(({ store }) => store);
    const mean = open.reduce((sum, { score }) => sum + score, 0) / open.length;
    const belowMean = open.filter(({ score }) => score < mean);
    this.#targetIds = new Set(belowMean.map(({ store }) => store.id));
    return [...belowMean, ...sources.filter(({ store }) => !this.#targetIds.has(store.id))]
      .sort((a, b) => Math.abs(b.score - mean) - Math.abs(a.score - mean))
      .map(({ store }) => store);
  }

  /** Returns whether moving any leader from `source` to a store with `targetScore` could help. */
  #worthwhile(view: View, source: StoreView, targetScore: number): boolean {
    if (view.config['schedule.leader-schedule-policy'] === 'size') return view.leaderScore(source) > targetScore;
    return view.leaderScore(source, -1) > targetScore;
  }

  #moveFrom(run: Run, source: StoreView): string | undefined {
    const { view } = run;
    let why = `store ${source.id}: none of its leaders can move to a store with a lower score`;
    const regions = [...busyRegions(run, source.id, true), ...freeRegions(run, source.id, 'leader')];
    for (const { region, target } of byLoad(view, regions, (one) => leastLeaders(view, leaderCandidates(view, one)))) {
      if (target === undefined || !isWanted(view, region, source, target)) continue;
      const refused = transfer(run, region, source, target);
      if (refused === undefined) return undefined;
      why = refused;
    }
    return why;
  }

  #moveTo(run: Run, target: StoreView): string | undefined {
    const { view } = run;
    let why = `store ${target.id}: none of its followers has a leader on a store with a higher score`;
    for (const { region } of byLoad(view, freeRegions(run, target.id, 'follower'), () => target)) {
      const source = view.store(region.leader?.storeId ?? 0);
      if (source?.state !== 'Up' || !isWanted(view, region, source, target)) continue;
      if (!leaderCandidates(view, region).includes(target)) continue;
      const refused = transfer(run, region, source, target);
      if (refused === undefined) return undefined;
      why = refused;
    }
    return why;
  }
}

function isWanted(view: View, region: RegionInfo, source: StoreView, target: StoreView): boolean {
  return isBetter(view, source, target, region) && !view.worsens(BALANCE_LEADER, region, source.id, target.id);
}

function transfer(run: Run, region: RegionInfo, source: StoreView, target: StoreView): string | undefined {
  const { view } = run;
  const reason = `leader score of store ${source.id} is ${round(view.leaderScore(source))}, of store ${target.id} ${round(view.leaderScore(target))}`;
  return run.add(transferLeader('balance-leader', region, target, { priority: Priority.medium, reason }), region);
}

/** Orders transfers: first those that even out the load, from the busiest down, and then the rest from the coldest up. */
function byLoad(
  view: View,
  regions: Iterable<RegionInfo>,
  targetOf: (region: RegionInfo) => StoreView | undefined,
): { readonly region: RegionInfo; readonly target: StoreView | undefined }[] {
  return Array.from(regions, (region) => {
    const target = targetOf(region);
    const [from, to] = [region.leader?.storeId ?? 0, target?.id ?? 0];
    const work = view.heat.loads.shift(region.meta.id, from, to);
    return { region, target, rank: work > 0 && view.loads.helps(work, from, to) ? -work : Math.abs(work) };
  }).sort((a, b) => a.rank - b.rank);
}

/** After the move, the source's score must not be below the target's. Otherwise the leader would be moved back. */
function isBetter(view: View, source: StoreView, target: StoreView, region: RegionInfo): boolean {
  const policy = view.config['schedule.leader-schedule-policy'];
  const ratio = view.config['schedule.tolerant-size-ratio'];
  const { leaders, leaderSizeMib } = view.tree.byStore.loadOf(source.id);
  const unit = policy === 'size' ? region.stats.approximateSizeMib : 1;
  const average = policy === 'size' && leaders > 0 ? leaderSizeMib / leaders : 1;
  const tolerated = average * (ratio > 0 ? ratio : Math.max(1, leaders * AUTO_RATIO));
  const delta = Math.max(unit, tolerated);
  return view.leaderScore(source, -delta) >= view.leaderScore(target, delta);
}

function round(score: number): number {
  return Math.round(score * 100) / 100;
}
