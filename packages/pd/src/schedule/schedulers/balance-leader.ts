/**
 * Balances leaders by transferring them from the store with the highest score to the follower with the lowest, a few
 * per run.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { Priority } from '../operator.ts';
import type { View } from '../view.ts';
import {
  freeRegions,
  heirs,
  leastLeaders,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from './scheduler.ts';

export const BALANCE_LEADER = 'balance-leader-scheduler';
const DEFAULT_BATCH = 4;
const MAX_BATCH = 100;
/** If `tolerant-size-ratio` is not set, a difference below this fraction of a store's leaders is treated as noise. */
const AUTO_RATIO = 0.005;

export class BalanceLeader implements Scheduler {
  readonly name = BALANCE_LEADER;
  readonly kind = 'leader';
  #batch = DEFAULT_BATCH;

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
    let why = '';
    for (let started = 0; started < this.#batch; started++) {
      const result = this.#one(run);
      if (result === undefined) continue;
      why = result;
      break;
    }
    return why;
  }

  /** Starts one transfer and returns undefined, or returns why it did not. */
  #one(run: Run): string | undefined {
    const { view } = run;
    const stores = view.stores.filter((store) => store.state === 'Up');
    if (stores.length < 2) return `${stores.length} store is up: nothing to balance`;
    const score = (store: StoreView): number => view.leaderScore(store);
    const sources = [...stores].sort((a, b) => score(b) - score(a) || a.id - b.id);
    const lowest = Math.min(...stores.filter((store) => view.rejectsLeader(store) === undefined).map(score));
    let why: string | undefined;
    for (const source of sources) {
      if (!this.#worthwhile(view, source, lowest)) break;
      const refused = this.#moveFrom(run, source);
      if (refused === undefined) return undefined;
      why ??= refused;
    }
    return (
      why ?? `leaders are balanced: ${stores.map((store) => `store ${store.id}: ${round(score(store))}`).join(', ')}`
    );
  }

  /** Returns whether moving any leader from `source` to a store with `targetScore` could help. */
  #worthwhile(view: View, source: StoreView, targetScore: number): boolean {
    if (view.config['schedule.leader-schedule-policy'] === 'size') return view.leaderScore(source) > targetScore;
    return view.leaderScore(source, -1) > targetScore;
  }

  #moveFrom(run: Run, source: StoreView): string | undefined {
    const { view } = run;
    let why = `store ${source.id}: none of its leaders can move to a store with a lower score`;
    for (const region of coldestFirst(view, freeRegions(run, source.id, 'leader'))) {
      const target = leastLeaders(view, heirs(view, region));
      if (target === undefined || !isBetter(view, source, target, region)) continue;
      if (isLoadFirst(view, source, target) && view.worsens(BALANCE_LEADER, region, source.id, target.id)) continue;
      const reason = `leader score of store ${source.id} is ${round(view.leaderScore(source))}, of store ${target.id} ${round(view.leaderScore(target))}`;
      const refused = run.add(
        transferLeader('balance-leader', region, target, { priority: Priority.medium, reason }),
        region,
      );
      if (refused === undefined) return undefined;
      why = refused;
    }
    return why;
  }
}

/** While leader counts differ by at most this much, balancing the load takes precedence over balancing the counts. */
const LOAD_FIRST = 10;

function isLoadFirst(view: View, source: StoreView, target: StoreView): boolean {
  const { byStore } = view.tree;
  return byStore.loadOf(source.id).leaders - byStore.loadOf(target.id).leaders <= LOAD_FIRST;
}

/** Balance counts with the coldest regions, so that the hot ones are left to the hot-region scheduler. */
function coldestFirst({ heat }: View, regions: Iterable<RegionInfo>): RegionInfo[] {
  const asked = (region: RegionInfo): number =>
    heat.regionFlow('read', region).queries + heat.regionFlow('write', region).queries;
  return [...regions].sort((a, b) => asked(a) - asked(b));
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
