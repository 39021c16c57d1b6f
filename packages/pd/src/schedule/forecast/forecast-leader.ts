/**
 * Transfers leaders ahead of a load peak, based on past cycles. If the load is periodic, it co-locates regions that
 * peak at different times, so that no store is overloaded in any phase of the cycle. The other schedulers react only to
 * existing overload. This scheduler does nothing until a period has proved to be predictive, and it is not enabled by
 * default.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, type StoreView } from '../model.ts';
import { Priority } from '../operator.ts';
import {
  heirs,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  transferLeader,
} from '../schedulers/scheduler.ts';
import type { View } from '../view.ts';
import { LoadHistory, PERIODS_MS, PHASES, type SavedHistory } from './load-history.ts';

export const FORECAST_LEADER = 'forecast-leader-scheduler';

/** Stores report every 10 s. */
const SAMPLE_MS = 10_000;
/** Maximum number of tracked regions. */
const MAX_REGIONS = 1000;
/** Maximum number of histories that are persisted across a restart. */
const MAX_SAVED = 256;
const FORGET_MS = 2 * 86_400_000;
/** A period is trusted if its forecast error is below this fraction of the error of assuming constant load. */
const PROVED = 0.6;

/** Requests per second in each phase, for one store or region. */
type Profile = readonly number[];

interface Outlook {
  readonly period: number;
  readonly stores: Map<number, Profile>;
  readonly regions: ReadonlyMap<number, Profile>;
}

export class ForecastLeader implements Scheduler {
  readonly name = FORECAST_LEADER;
  readonly kind = 'leader';
  readonly minIntervalMs = 1000;
  #minGain = 0.05;
  readonly #histories = new Map<number, LoadHistory>();
  #sampledMs = Number.NEGATIVE_INFINITY;
  #outlook: Outlook | undefined;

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
    if (view.nowMs - this.#sampledMs < SAMPLE_MS) return this.#describe();
    this.#sampledMs = view.nowMs;
    this.#observe(view);
    this.#outlook = this.#look(view);
    if (this.#outlook === undefined) return this.#describe();
    return this.#moveOne(run, this.#outlook) ?? '';
  }

  #describe(): string {
    if (this.#outlook === undefined) return `tracking ${this.#histories.size} regions; no periodic load detected yet`;
    const peaks = [...this.#outlook.stores].map(
      ([id, profile]) => `store ${id}: ${Math.round(Math.max(...profile))}/s`,
    );
    return `load repeats every ${minutesOf(this.#outlook.period)} min; forecast peaks: ${peaks.join(', ')}`;
  }

  /** Samples the load. Histories use wall-clock time, so that the phases of a day stay aligned after a restart. */
  #observe(view: View): void {
    const led = new Map<number, number>();
    for (const { id } of view.stores) {
      for (const kind of ['read', 'write'] as const) {
        for (const { regionId, flow } of view.heat.peersOf(kind, id)) {
          if (view.tree.byId(regionId)?.leader?.storeId === id)
            led.set(regionId, (led.get(regionId) ?? 0) + flow.queries);
        }
      }
    }
    for (const regionId of led.keys())
      if (!this.#histories.has(regionId) && this.#histories.size < MAX_REGIONS)
        this.#histories.set(regionId, new LoadHistory());
    for (const [regionId, history] of this.#histories) {
      const load = led.get(regionId) ?? 0;
      if (load > 0 || view.tree.byId(regionId) !== undefined) history.observe(view.wallMs, load);
      if (view.wallMs - history.seenMs > FORGET_MS) this.#histories.delete(regionId);
    }
  }

  /**
   * Selects the period with the lowest forecast error and returns its forecast, or undefined if no period is trusted.
   */
  #look(view: View): Outlook | undefined {
    const histories = [...this.#histories].filter(([id]) => view.tree.byId(id) !== undefined);
    let best: number | undefined;
    let bestShare = PROVED;
    for (let period = 0; period < PERIODS_MS.length; period++) {
      const errors = histories.map(([, history]) => history.errorsOf(period)).filter((one) => one !== undefined);
      if (errors.length === 0 || errors.length < histories.length / 2) continue;
      const share = errors.reduce((sum, one) => sum + one.error, 0) / errors.reduce((sum, one) => sum + one.still, 0);
      if (!(share < bestShare)) continue;
      best = period;
      bestShare = share;
    }
    if (best === undefined) return undefined;
    const period = best;
    const regions = new Map(histories.map(([id, history]) => [id, history.next(period, view.wallMs)]));
    const stores = new Map<number, Profile>();
    for (const { id, state } of view.stores) if (state === 'Up') stores.set(id, new Array<number>(PHASES).fill(0));
    for (const [id, profile] of regions) {
      const storeId = view.tree.byId(id)?.leader?.storeId ?? 0;
      const sum = stores.get(storeId);
      if (sum !== undefined) stores.set(storeId, add(sum, profile, 1));
    }
    return { period, stores, regions };
  }

  /** Returns whether another scheduler's transfer of this leader would raise a forecast peak. */
  worsens(region: RegionInfo, fromStore: number, toStore: number): boolean {
    const profile = this.#outlook?.regions.get(region.meta.id);
    const [from, to] = [this.#outlook?.stores.get(fromStore), this.#outlook?.stores.get(toStore)];
    if (profile === undefined || from === undefined || to === undefined) return false;
    return peakAfter(from, to, profile) > Math.max(...from, ...to);
  }

  /** Starts the transfer that most reduces the higher peak of two stores, or returns why there is none. */
  #moveOne(run: Run, { period, stores, regions }: Outlook): string | undefined {
    const { view } = run;
    const sources = [...stores].sort(([, a], [, b]) => Math.max(...b) - Math.max(...a));
    for (const [fromId, from] of sources) {
      const peak = Math.max(...from);
      let best: { readonly region: RegionInfo; readonly to: StoreView; readonly after: number } | undefined;
      for (const [regionId, profile] of regions) {
        const region = view.tree.byId(regionId);
        if (region?.leader?.storeId !== fromId || !isHealthy(region) || !run.free(region)) continue;
        for (const to of heirs(view, region)) {
          const target = stores.get(to.id);
          const after = target === undefined ? peak : peakAfter(from, target, profile);
          if (after < (best?.after ?? peak * (1 - this.#minGain))) best = { region, to, after };
        }
      }
      if (best === undefined) continue;
      const phase = from.indexOf(peak);
      const there = Math.round(stores.get(best.to.id)?.[phase] ?? 0);
      const reason = `load repeats every ${minutesOf(period)} min: store ${fromId} would reach ${Math.round(peak)} requests/s while store ${best.to.id} has ${there}`;
      const refused = run.add(
        transferLeader('forecast-leader', best.region, best.to, { priority: Priority.medium, reason }),
        best.region,
      );
      if (refused !== undefined) return refused;
      const profile = regions.get(best.region.meta.id) ?? [];
      stores.set(fromId, add(from, profile, -1));
      stores.set(best.to.id, add(stores.get(best.to.id) ?? [], profile, 1));
      return undefined;
    }
    return this.#describe();
  }

  /** The histories of the regions with the most requests. */
  get memory(): unknown {
    const most = [...this.#histories].sort(([, a], [, b]) => b.level - a.level).slice(0, MAX_SAVED);
    return Object.fromEntries(most.map(([id, history]) => [id, history.saved()]));
  }

  set memory(saved: unknown) {
    for (const [id, history] of Object.entries(saved as Record<string, SavedHistory>))
      this.#histories.set(Number(id), new LoadHistory(history));
  }
}

function minutesOf(period: number): number {
  return (PERIODS_MS[period] ?? 0) / 60_000;
}

function add(a: Profile, b: Profile, sign: 1 | -1): Profile {
  return a.map((value, phase) => Math.max(0, value + sign * (b[phase] ?? 0)));
}

/** Returns the higher peak of two stores after a region's load has moved from one to the other. */
function peakAfter(from: Profile, to: Profile, moved: Profile): number {
  let peak = 0;
  for (let phase = 0; phase < PHASES; phase++) {
    const load = moved[phase] ?? 0;
    peak = Math.max(peak, (from[phase] ?? 0) - load, (to[phase] ?? 0) + load);
  }
  return peak;
}
