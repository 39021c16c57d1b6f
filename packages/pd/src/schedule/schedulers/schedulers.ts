/**
 * The active schedulers. Each runs when it is due, backs off while it finds no work, and records a summary of its last
 * run. Administrators can add, remove, pause and configure them.
 */
import type { Random } from '@tessera/env';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { BALANCER_NAMES } from '../../config/items.ts';
import { FORECAST_LEADER, ForecastLeader } from '../forecast/forecast-leader.ts';
import type { ScheduleEvents } from '../model.ts';
import type { OperatorSpec } from '../operator.ts';
import type { View } from '../view.ts';
import { BALANCE_LEADER, BalanceLeader } from './balance-leader.ts';
import { BALANCE_REGION, BalanceRegion } from './balance-region.ts';
import { GRANT_HOT_REGION, GrantHotRegion, SHUFFLE_HOT_REGION, ShuffleHotRegion } from './grant-hot.ts';
import { HOT_REGION } from './hot-config.ts';
import { HotRegion } from './hot-region.ts';
import { BALANCE_WITNESS, LABEL, LabelScheduler, TRANSFER_WITNESS_LEADER, WitnessScheduler } from './label.ts';
import { BALANCE_RANGE, BalanceRange, SCATTER_RANGE, SCATTER_RANGE_PREFIX, ScatterRange } from './range-balance.ts';
import { type Scheduler, type SchedulerConfig, SchedulerError } from './scheduler.ts';
import { RANDOM_MERGE, RandomMerge, SHUFFLE_LEADER, SHUFFLE_REGION, ShuffleLeader, ShuffleRegion } from './shuffle.ts';
import { EVICT_SLOW_STORE, EvictSlowStore } from './slow-store.ts';
import { EVICT_SLOW_TREND, EvictSlowTrend } from './slow-trend.ts';
import { SPLIT_BUCKET, SplitBucket } from './split-bucket.ts';
import { EVICT_STOPPING_STORE, EvictStoppingStore } from './stopping-store.ts';
import { EVICT_LEADER, EvictLeader, GRANT_LEADER, GrantLeader } from './store-leaders.ts';

/**
 * A scheduler runs again promptly after it has found work, and otherwise backs off exponentially. The values are TiKV
 * PD's.
 */
const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 5000;
const SLOWER = 1.3;

const TYPES: Readonly<Record<string, (name: string) => Scheduler>> = {
  [BALANCE_LEADER]: () => new BalanceLeader(),
  [BALANCE_REGION]: () => new BalanceRegion(),
  [HOT_REGION]: () => new HotRegion(),
  [GRANT_HOT_REGION]: () => new GrantHotRegion(),
  [SHUFFLE_HOT_REGION]: () => new ShuffleHotRegion(),
  [FORECAST_LEADER]: () => new ForecastLeader(),
  [EVICT_SLOW_STORE]: () => new EvictSlowStore(),
  [EVICT_SLOW_TREND]: () => new EvictSlowTrend(),
  [EVICT_STOPPING_STORE]: () => new EvictStoppingStore(),
  [LABEL]: () => new LabelScheduler(),
  [BALANCE_WITNESS]: (name) => new WitnessScheduler(name),
  [TRANSFER_WITNESS_LEADER]: (name) => new WitnessScheduler(name),
  [SCATTER_RANGE]: (name) => new ScatterRange(name),
  [BALANCE_RANGE]: () => new BalanceRange(),
  [EVICT_LEADER]: () => new EvictLeader(),
  [GRANT_LEADER]: () => new GrantLeader(),
  [SHUFFLE_LEADER]: () => new ShuffleLeader(),
  [SHUFFLE_REGION]: () => new ShuffleRegion(),
  [SPLIT_BUCKET]: () => new SplitBucket(),
  [RANDOM_MERGE]: () => new RandomMerge(),
};
const SCHEDULER_NAMES: readonly string[] = Object.keys(TYPES);
const BALANCERS: ReadonlySet<string> = new Set(BALANCER_NAMES.map((name) => `${name}-scheduler`));
export const DEFAULT_SCHEDULERS: readonly string[] = [BALANCE_LEADER, BALANCE_REGION, HOT_REGION, EVICT_SLOW_STORE];

/** The persisted state of one scheduler. */
export interface SchedulerRecord {
  readonly config: SchedulerConfig;
  /** Unix milliseconds, or 0 if the scheduler is not paused. */
  readonly pausedUntilWallMs: number;
  /** When the pause began, in Unix milliseconds. A release before `SINCE.schedulerTimes` did not record it. */
  readonly pausedAtWallMs?: number | undefined;
}

interface Entry {
  readonly scheduler: Scheduler;
  pausedUntilWallMs: number;
  pausedAtWallMs: number | undefined;
  dueMs: number;
  intervalMs: number;
  /** A summary of the last run. */
  summary: string;
  summaryWallMs: number;
  started: number;
}

/** TiKV PD's status names for a scheduler. */
export type SchedulerStatus = 'paused' | 'scheduling' | 'pending' | 'normal';

export class Schedulers {
  /** Called when a scheduler has changed its own config. */
  onProgress: (name: string) => void = () => undefined;
  readonly #entries = new Map<string, Entry>();
  readonly #wallMs: () => number;
  readonly #events: ScheduleEvents;

  constructor(wallMs: () => number, events: ScheduleEvents) {
    this.#wallMs = wallMs;
    this.#events = events;
  }

  names(): string[] {
    return [...this.#entries.keys()].sort();
  }

  has(name: string): boolean {
    return this.#entries.has(name);
  }

  /**
   * Adds a scheduler, or applies the record to the existing one, which keeps its runtime state. Throws
   * {@link SchedulerError} for an unknown name or an invalid config.
   */
  put(name: string, { config, pausedUntilWallMs, pausedAtWallMs }: SchedulerRecord): void {
    const scheduler = this.#entries.get(name)?.scheduler ?? make(name);
    scheduler.configure?.(config);
    this.#entries.set(name, {
      scheduler,
      pausedUntilWallMs,
      pausedAtWallMs,
      dueMs: 0,
      intervalMs: MIN_INTERVAL_MS,
      summary: '',
      summaryWallMs: 0,
      started: 0,
    });
  }

  remove(name: string): boolean {
    return this.#entries.delete(name);
  }

  record(name: string): SchedulerRecord | undefined {
    const entry = this.#entries.get(name);
    if (entry === undefined) return undefined;
    const { scheduler, pausedUntilWallMs, pausedAtWallMs } = entry;
    return { config: scheduler.config, pausedUntilWallMs, pausedAtWallMs };
  }

  /** Returns a scheduler's settings in the form that TiKV PD displays. */
  shown(name: string): unknown {
    const scheduler = this.#entries.get(name)?.scheduler;
    return scheduler?.shown ?? scheduler?.config;
  }

  isPaused(name: string): boolean {
    return (this.#entries.get(name)?.pausedUntilWallMs ?? 0) > this.#wallMs();
  }

  diagnosis(name: string): { status: SchedulerStatus; summary: string; wallMs: number } | undefined {
    const entry = this.#entries.get(name);
    if (entry === undefined) return undefined;
    const status = this.isPaused(name)
      ? 'paused'
      : entry.started > 0
        ? 'scheduling'
        : entry.summary === ''
          ? 'normal'
          : 'pending';
    return { status, summary: entry.summary, wallMs: entry.summaryWallMs };
  }

  /** Returns the stores that must not receive leaders. Pausing a scheduler lifts its evictions. */
  evicted(): ReadonlySet<number> {
    let evicted: Set<number> | undefined;
    for (const [name, { scheduler }] of this.#entries) {
      if (scheduler.evicts === undefined || this.isPaused(name)) continue;
      evicted ??= new Set();
      for (const id of scheduler.evicts) evicted.add(id);
    }
    return evicted ?? NO_STORES;
  }

  /** Returns whether a scheduler other than `asker` would undo a move of a leader or a peer. */
  worsens(asker: string, region: RegionInfo, fromStore: number, toStore: number, view: View): boolean {
    for (const [name, { scheduler }] of this.#entries) {
      if (
        name !== asker &&
        scheduler.worsens?.(region, fromStore, toStore, asker, view) === true &&
        !this.isPaused(name)
      )
        return true;
    }
    return false;
  }

  /** Returns the learned state of each scheduler, by name. */
  memories(): ReadonlyMap<string, unknown> {
    const known = [...this.#entries].map(([name, { scheduler }]) => [name, scheduler.memory] as const);
    return new Map(known.filter(([, memory]) => memory !== undefined));
  }

  remind(name: string, memory: unknown): void {
    const scheduler = this.#entries.get(name)?.scheduler;
    if (scheduler?.memory !== undefined) scheduler.memory = memory;
  }

  /** Makes all schedulers due immediately, after a change in the cluster. */
  hurry(): void {
    for (const entry of this.#entries.values()) {
      entry.dueMs = 0;
      entry.intervalMs = MIN_INTERVAL_MS;
    }
  }

  /**
   * Runs the schedulers that are due, by priority, or, in a large cluster, the one that is most overdue. Returns the monotonic time of
   * the next call, in milliseconds.
   */
  tick(view: View, random: Random, operators: OperatorSink): number {
    const { nowMs } = view;
    const active = [...this.#entries].filter(([name]) => !this.isPaused(name)).map(([, entry]) => entry);
    const order = view.config['schedule.scheduler-priorities'];
    const rankOf = ({ scheduler }: Entry): number => {
      const type = typeOf(scheduler.name);
      const rank = order.findIndex((name) => type === `${name}-scheduler`);
      return rank >= 0 || !BALANCERS.has(type) ? rank : order.length;
    };
    const due = active.filter(({ dueMs }) => nowMs >= dueMs).sort((a, b) => rankOf(a) - rankOf(b));
    const chosen = view.isLarge ? due.sort((a, b) => a.dueMs - b.dueMs).slice(0, 1) : due;
    for (const entry of chosen) operators.withRank(rankOf(entry), () => this.#run(entry, view, random, operators));
    return Math.min(nowMs + MAX_INTERVAL_MS, ...active.map(({ dueMs }) => dueMs));
  }

  #run(entry: Entry, view: View, random: Random, operators: OperatorSink): void {
    const { scheduler } = entry;
    const balances = BALANCERS.has(typeOf(scheduler.name));
    let started = 0;
    let resumes = false;
    view.renewBudget();
    const full = view.full(scheduler.kind);
    const summary =
      full ??
      scheduler.run({
        view,
        random,
        free: (region) =>
          !operators.busy(region) && !view.isLeftAlone(region) && !(balances && view.isGathered(region)),
        resume: () => {
          resumes = true;
        },
        saveConfig: () => this.onProgress(scheduler.name),
        add: (spec, region) => {
          const refused = operators.add(spec, region);
          if (refused === undefined) started++;
          return refused;
        },
      });
    this.#events.scheduler(scheduler.name, started > 0 ? 'new-operator' : full === undefined ? 'schedule' : 'limited');
    if (full !== undefined) this.#events.limited(scheduler.name, scheduler.kind);
    entry.started = started;
    entry.summary = summary;
    entry.summaryWallMs = this.#wallMs();
    const grownMs = Math.min(MAX_INTERVAL_MS, entry.intervalMs * SLOWER);
    entry.intervalMs = Math.max(scheduler.minIntervalMs ?? 0, started > 0 ? MIN_INTERVAL_MS : grownMs);
    entry.dueMs = view.nowMs + (resumes ? MIN_INTERVAL_MS : entry.intervalMs);
  }
}

export interface OperatorSink {
  add(spec: OperatorSpec, region: RegionInfo): string | undefined;
  busy(region: RegionInfo): boolean;
  /** See `StoreLimits.withRank`. */
  withRank(rank: number, run: () => void): void;
}

const NO_STORES: ReadonlySet<number> = new Set();

/** Returns the type of a scheduler. Scatter-range schedulers are named after their range. */
function typeOf(name: string): string {
  return name.startsWith(SCATTER_RANGE_PREFIX) ? SCATTER_RANGE : name;
}

/** Returns `config` with the defaults of the scheduler. Throws like {@link Schedulers.put}. */
export function completeConfig(name: string, config: SchedulerConfig): SchedulerConfig {
  const scheduler = make(name);
  scheduler.configure?.(config);
  return scheduler.config;
}

function make(name: string): Scheduler {
  const scheduler = TYPES[typeOf(name)]?.(name);
  if (scheduler === undefined) {
    throw new SchedulerError(`unknown scheduler ${name}; expected one of: ${SCHEDULER_NAMES.join(', ')}`);
  }
  return scheduler;
}
