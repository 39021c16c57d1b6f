/**
 * Uses past cycles of a periodic load to place leaders so that the stores stay balanced through the coming peaks. It
 * assists the reactive schedulers in two ways: it transfers or swaps leaders before an imbalance occurs, and it lets
 * them skip transfers that the forecast says would have to be undone.
 *
 * The reactive schedulers stay in charge. No move that relieves an overloaded store is skipped, the required gain grows with
 * the forecast's error, and the scheduler has no effect at all while the error is large, or while no placement is balanced
 * throughout the cycle. It is not enabled by default.
 */

import { must, plural } from '@tessera/base';
import { WORK } from '@tessera/codec';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { Priority } from '../operator.ts';
import { BALANCE_LEADER } from '../schedulers/balance-leader.ts';
import { BALANCE_REGION } from '../schedulers/balance-region.ts';
import {
  hasFarMoreLeaders,
  leaderCandidates,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from '../schedulers/scheduler.ts';
import type { View } from '../view.ts';
import { LoadHistory, PERIODS_MS, PHASES, SAMPLE_MS, type SavedHistory } from './load-history.ts';
import { addTo, NO_LOAD, Outlook, type Profile } from './outlook.ts';

export const FORECAST_LEADER = 'forecast-leader-scheduler';

/** Histories count load in point reads per second, each of which is this much work. */
const READ_WORK = WORK.request + WORK.lookup;
/** The load from which a region is tracked. */
const TRACKED_MIN = 32;
/** Maximum number of tracked regions. */
const MAX_REGIONS = 1000;
/** Maximum number of histories that are persisted across a restart. */
const MAX_SAVED = 256;
/** Maximum number of regions that one plan considers. Comparing all their pairs takes about a millisecond. */
const MAX_CANDIDATES = 128;
const FORGET_MS = 2 * 86_400_000;
/** The time after a leader transfer until store reports reflect it. */
const SETTLE_MS = 3 * SAMPLE_MS;
/** A leader that any scheduler has moved stays for this many phases, which bounds a conflict between schedulers. */
const REST_PHASES = 3;
/** A period is used while its squared error is below this fraction of the baseline's. */
const MAX_ERROR = 0.4;
/**
 * A store with this multiple of the mean load is left to the reactive schedulers, whatever the forecast says. The
 * second value applies while the store has less load than it must handle at the cycle's peak anyway.
 */
const OVERLOADED = 1.1;
const OVERLOADED_OFF_PEAK = 1.125;
/** The scheduler's own transfers keep stores below this multiple, which leaves a margin for noise. */
const TOLERATED = 1.08;
/**
 * Each recent transfer per tracked region raises the required gain by this multiple of the minimum. A placement that
 * keeps changing does not last long enough to repay small improvements.
 */
const CHURN_COST = 16;
/** The weight of the newest sample in the load of a store's untracked regions. */
const NEWEST_BACKGROUND = 0.02;
/**
 * The scheduler takes effect only if some fixed placement has at most this imbalance on average. The peaks of a worse one
 * exceed 1.15, at which the hot-region scheduler undoes it. The second value keeps noise from switching it on and off.
 */
const BALANCED = 1.07;
const BALANCED_TO_CONTINUE = 1.09;
/** The transfers or swaps by which one plan improves the trial placement. Each compares all pairs of candidates. */
const TRIAL_STEPS = 4;
/** The gain at which that search ends. It corresponds to a difference of 2 % between two stores. */
const TRIAL_GAIN = 0.02 ** 2 / 2;

interface Tracked {
  readonly history: LoadHistory;
  leaderStore: number;
  /** The monotonic time at which `leaderStore` last changed. */
  movedMs: number;
  /** The leader's store in the trial placement, or undefined if it is `leaderStore`. */
  trialStore: number | undefined;
}

/** The period that predicts the load best. `confidence` falls from 1 to 0 as its error approaches the maximum. */
interface Trust {
  readonly period: number;
  readonly confidence: number;
}

interface Forecast {
  readonly outlook: Outlook;
  readonly regions: ReadonlyMap<number, Profile>;
}

interface Candidate {
  readonly region: RegionInfo;
  readonly profile: Profile;
  readonly from: number;
  readonly targets: readonly StoreView[];
}

type Transfer = readonly [region: RegionInfo, to: StoreView];

export class ForecastLeader implements Scheduler {
  readonly name = FORECAST_LEADER;
  readonly kind = 'leader';
  readonly minIntervalMs = 1000;
  #minGain = 0.05;
  readonly #tracked = new Map<number, Tracked>();
  /** The load of each store that belongs to no tracked region. */
  #background: ReadonlyMap<number, number> = new Map();
  /** The view at the last sample. */
  #view: View | undefined;
  #sampledWallMs = 0;
  #trust: Trust | undefined;
  /** Computed on demand, at most once per sample. */
  #forecast: Forecast | undefined;
  /** The leader transfers of tracked regions by any scheduler. The count decays over one period. */
  #recentMoves = 0;
  /** Whether the last plan has found a placement that is balanced throughout the cycle. */
  #canHelp = false;
  #planMs = 0;
  #summary = '';

  get config(): SchedulerConfig {
    return { 'min-gain': this.#minGain };
  }

  configure({ 'min-gain': gain = this.#minGain }: SchedulerConfig): void {
    if (typeof gain !== 'number' || gain < 0.01 || gain > 1)
      throw new SchedulerError('min-gain must be from 0.01 to 1');
    this.#minGain = gain;
  }

  run(run: Run): string {
    const { view } = run;
    // Runs are up to 5 s apart. Aligning the samples keeps their mean interval exact.
    const slot = (ms: number): number => Math.floor(ms / SAMPLE_MS);
    if (this.#view !== undefined && slot(view.nowMs) === slot(this.#view.nowMs)) return this.#summary;
    this.#view = view;
    this.#sampledWallMs = view.wallMs;
    this.#forecast = undefined;
    this.#observe(view);
    this.#trust = this.#selectPeriod();
    // Moves from before the scheduler took effect say nothing about how long a planned placement lasts.
    this.#recentMoves *=
      this.#trust === undefined || !this.#canHelp ? 0.9 : 1 - SAMPLE_MS / (PERIODS_MS[this.#trust.period] ?? 0);
    if (this.#trust === undefined) {
      this.#summary = `tracking ${plural(this.#tracked.size, 'region')}; past periods do not predict the current load`;
    } else if (view.nowMs >= this.#planMs) this.#summary = this.#plan(run, this.#trust);
    return this.#summary;
  }

  /** Samples the load. Histories use wall-clock time, so that the phases of a day stay aligned after a restart. */
  #observe(view: View): void {
    const { heat, tree, nowMs, wallMs } = view;
    const led = new Map<number, number>();
    const background = new Map<number, number>();
    for (const { id } of view.stores) {
      const { peerWork, otherWork, peers } = heat.loads.of(id);
      let untracked = (peerWork + otherWork) / READ_WORK;
      for (const { regionId, work } of peers.values()) {
        const region = tree.byId(regionId);
        if (region?.leader?.storeId !== id) continue;
        const load = Math.max(0, work - heat.loads.followerWork(region)) / READ_WORK;
        if (load >= TRACKED_MIN && !this.#tracked.has(regionId) && this.#tracked.size < MAX_REGIONS)
          this.#tracked.set(regionId, track(new LoadHistory()));
        led.set(regionId, load);
        if (this.#tracked.has(regionId)) untracked -= load;
      }
      const before = this.#background.get(id) ?? 0;
      background.set(id, before + (Math.max(0, untracked) - before) * NEWEST_BACKGROUND);
    }
    this.#background = background;
    for (const [regionId, tracked] of this.#tracked) {
      const { history } = tracked;
      const region = tree.byId(regionId);
      if (region === undefined || history.idleMs(wallMs) > FORGET_MS) {
        this.#tracked.delete(regionId);
        continue;
      }
      const leaderStore = region.leader?.storeId ?? 0;
      if (tracked.leaderStore !== 0 && tracked.leaderStore !== leaderStore) {
        tracked.movedMs = nowMs;
        this.#recentMoves++;
      }
      tracked.leaderStore = leaderStore;
      history.observe(wallMs, nowMs - tracked.movedMs < SETTLE_MS ? history.level : (led.get(regionId) ?? 0));
    }
  }

  /** Among the periods that clearly beat the baseline, selects the one with the lowest error. */
  #selectPeriod(): Trust | undefined {
    let best: Trust | undefined;
    let bestError = Number.POSITIVE_INFINITY;
    for (let period = 0; period < PERIODS_MS.length; period++) {
      const sums = { regions: 0, forecast: 0, recent: 0, baseline: 0 };
      for (const { history } of this.#tracked.values()) {
        const errors = history.errorsOf(period);
        if (errors === undefined) continue;
        sums.regions++;
        sums.forecast += errors.forecast;
        sums.recent += errors.recent;
        sums.baseline += errors.baseline;
      }
      // The error of one minute fluctuates more than that of half a period, so it may be twice as large.
      const confidence = 1 - Math.max(sums.forecast, sums.recent / 2) / (MAX_ERROR * sums.baseline);
      if (2 * sums.regions < this.#tracked.size || !(confidence > 0) || sums.forecast >= bestError) continue;
      best = { period, confidence };
      bestError = sums.forecast;
    }
    return best;
  }

  #forecastOf(view: View, { period }: Trust): Forecast {
    if (this.#forecast !== undefined) return this.#forecast;
    const regions = new Map<number, Profile>();
    for (const [id, { history }] of this.#tracked) regions.set(id, history.next(period, view.wallMs));
    this.#forecast = { outlook: new Outlook(this.#loadsOf(view, regions, ({ leaderStore }) => leaderStore)), regions };
    return this.#forecast;
  }

  /** Returns the forecast load of each store if the leaders are where `storeOf` puts them. */
  #loadsOf(view: View, regions: Forecast['regions'], storeOf: (tracked: Tracked) => number): Map<number, Profile> {
    const stores = new Map<number, Profile>();
    for (const { id, state } of view.stores)
      if (state === 'Up') stores.set(id, new Float64Array(PHASES).fill(this.#background.get(id) ?? 0));
    for (const [id, tracked] of this.#tracked) {
      const sum = stores.get(storeOf(tracked));
      if (sum !== undefined) addTo(sum, regions.get(id) ?? NO_LOAD);
    }
    return stores;
  }

  /**
   * Improves the trial placement, which exists only in memory, and returns its imbalance. Each plan continues the search
   * of the previous one, so the result approaches the best balance that is possible without moves during the cycle.
   */
  #improveTrial(view: View, regions: Forecast['regions'], candidates: readonly Candidate[]): number {
    const options = new Map(
      candidates.map(({ region, from, targets }) => [
        region.meta.id,
        [...targets, view.store(from)].filter((store) => store !== undefined),
      ]),
    );
    for (const [regionId, tracked] of this.#tracked) {
      const stores = options.get(regionId);
      if (!stores?.some(({ id }) => id === tracked.trialStore))
        tracked.trialStore = stores === undefined ? undefined : tracked.leaderStore;
    }
    for (let step = 0; ; step++) {
      const outlook = new Outlook(
        this.#loadsOf(view, regions, (one) => one.trialStore ?? one.leaderStore),
        0,
      );
      if (step === TRIAL_STEPS) return outlook.imbalance;
      const placed = candidates.map((candidate): Candidate => {
        const regionId = candidate.region.meta.id;
        const from = this.#tracked.get(regionId)?.trialStore ?? candidate.from;
        return { ...candidate, from, targets: options.get(regionId)?.filter(({ id }) => id !== from) ?? [] };
      });
      const transfers = bestTransfers(outlook, placed, TRIAL_GAIN, Number.POSITIVE_INFINITY);
      if (transfers.length === 0) return outlook.imbalance;
      for (const [{ meta }, to] of transfers)
        must(this.#tracked.get(meta.id), 'candidates are tracked').trialStore = to.id;
    }
  }

  /** Returns whether another scheduler's transfer of this leader gains too little over the cycle to last. */
  worsens(region: RegionInfo, fromStore: number, toStore: number, asker: string): boolean {
    const view = this.#view;
    if (view === undefined || this.#trust === undefined || !this.#canHelp) return false;
    // Otherwise, each planned transfer would be followed by that of an idle region, to restore the leader counts.
    if (asker !== BALANCE_LEADER && !this.#tracked.has(region.meta.id)) return false;
    if (asker === BALANCE_REGION || region.leader?.storeId !== fromStore) return false;
    if (asker === BALANCE_LEADER && hasFarMoreLeaders(view, fromStore, toStore)) return false;
    // This scheduler does not run while `leader-schedule-limit` is reached, and an old forecast must not block others.
    if (view.wallMs - this.#sampledWallMs > SETTLE_MS) return false;
    const { outlook, regions } = this.#forecastOf(view, this.#trust);
    // Balancing the leader counts moves the coldest regions, which does not relieve an overloaded store.
    if (asker !== BALANCE_LEADER && isOverloaded(view, fromStore, outlook.peak)) return false;
    return outlook.gain(fromStore, toStore, regions.get(region.meta.id) ?? NO_LOAD, NO_LOAD) < this.#leastGain;
  }

  /** Removing a relative difference d between two stores lowers the cost of a placement by d² / 2. */
  get #leastGain(): number {
    return this.#minGain ** 2 / 2;
  }

  /** Starts the transfer or swap with the highest gain, if that is high enough. Returns a summary. */
  #plan(run: Run, trust: Trust): string {
    const { view } = run;
    const periodMs = PERIODS_MS[trust.period] ?? 0;
    const phaseMs = periodMs / PHASES;
    const { outlook, regions } = this.#forecastOf(view, trust);
    const candidates = [...regions]
      .map(([id, profile]) => ({ id, profile, peak: Math.max(...profile) }))
      .sort((a, b) => b.peak - a.peak || a.id - b.id)
      .slice(0, MAX_CANDIDATES)
      .flatMap(({ id, profile }): Candidate[] => {
        const region = view.tree.byId(id);
        if (region?.leader === undefined) return [];
        return [{ region, profile, from: region.leader.storeId, targets: leaderCandidates(view, region) }];
      });
    const cycle = `load repeats every ${periodMs / 60_000} min`;
    const attainable = Math.min(outlook.imbalance, this.#improveTrial(view, regions, candidates));
    this.#canHelp = attainable <= (this.#canHelp ? BALANCED_TO_CONTINUE : BALANCED);
    if (!this.#canHelp) {
      this.#planMs = view.nowMs + phaseMs / 2;
      return `${cycle}, but no placement of the leaders is balanced throughout it`;
    }
    const movable = candidates.filter(({ region }) => {
      const rests = view.nowMs - (this.#tracked.get(region.meta.id)?.movedMs ?? 0) < REST_PHASES * phaseMs;
      return !rests && isHealthy(region) && run.free(region);
    });
    const churn = 1 + (CHURN_COST * this.#recentMoves) / this.#tracked.size;
    const transfers = bestTransfers(outlook, movable, (this.#leastGain * churn) / trust.confidence, TOLERATED);
    this.#planMs = view.nowMs + (transfers.length > 0 ? SETTLE_MS : phaseMs / 2);
    for (const [region, to] of transfers) {
      const reason = `${cycle}, and store ${region.leader?.storeId} is forecast to be out of balance with store ${to.id}`;
      const spec = transferLeader('forecast-leader', region, to, { priority: Priority.medium, reason });
      const refused = run.add(spec, region);
      if (refused !== undefined) return refused;
    }
    const peaks = outlook.peaks().map(([id, peak]) => `store ${id}: ${Math.round(peak)}/s`);
    return `${cycle}; forecast peaks: ${peaks.join(', ')}; confidence ${Math.round(100 * trust.confidence)} %`;
  }

  /** The histories of the regions with the highest peaks. */
  get memory(): unknown {
    const all = [...this.#tracked].map(([id, { history }]) => ({ id, history, peak: history.peak }));
    const most = all.sort((a, b) => b.peak - a.peak).slice(0, MAX_SAVED);
    return Object.fromEntries(most.map(({ id, history }) => [id, history.saved()]));
  }

  set memory(saved: unknown) {
    for (const [id, history] of Object.entries(saved as Record<string, SavedHistory>))
      this.#tracked.set(Number(id), track(new LoadHistory(history)));
  }
}

function track(history: LoadHistory): Tracked {
  return { history, leaderStore: 0, movedMs: Number.NEGATIVE_INFINITY, trialStore: undefined };
}

/** Compares the reported loads, not the forecast. */
function isOverloaded({ loads }: View, storeId: number, peak: number): boolean {
  const isAtPeak = loads.of(storeId) > loads.costOf(storeId, peak * READ_WORK);
  return loads.of(storeId) > loads.mean * (isAtPeak ? OVERLOADED : OVERLOADED_OFF_PEAK);
}

/**
 * Returns the transfer, or the swap of two leaders, whose gain exceeds `costPerTransfer` by the most. A swap can exchange
 * regions that peak at different times when moving either of them alone would unbalance the stores. No store is taken
 * above `tolerated` times the current mean load.
 */
function bestTransfers(
  outlook: Outlook,
  candidates: readonly Candidate[],
  costPerTransfer: number,
  tolerated: number,
): Transfer[] {
  let best: Transfer[] = [];
  let bestProfit = 0;
  for (const { region, profile, from, targets } of candidates) {
    for (const to of targets) {
      const consider = (returned: Profile, others: readonly Transfer[]): void => {
        const profit = outlook.gain(from, to.id, profile, returned) - costPerTransfer * (1 + others.length);
        if (profit <= bestProfit || outlook.overloads(from, to.id, profile, returned, tolerated)) return;
        best = [[region, to], ...others];
        bestProfit = profit;
      };
      consider(NO_LOAD, []);
      if (from > to.id) continue;
      for (const other of candidates) {
        const back = other.from === to.id ? other.targets.find(({ id }) => id === from) : undefined;
        if (back !== undefined) consider(other.profile, [[other.region, back]]);
      }
    }
  }
  return best;
}
