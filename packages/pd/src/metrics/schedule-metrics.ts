/**
 * Scheduling metrics with TiKV PD's names. Counters record the events of operators, checkers and schedulers. Gauges for
 * stores, regions, limits and settings are computed on each scrape.
 */
import type { WorkClass } from '@tessera/env';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { Cluster } from '../cluster/cluster.ts';
import { CONFIG_KEYS } from '../config/items.ts';
import type { Settings } from '../config/settings.ts';
import type { RuleStore } from '../placement/rule-store.ts';
import type { Coordinator } from '../schedule/coordinator.ts';
import type { ScheduleEvents } from '../schedule/model.ts';
import { MoveMetrics } from './move-metrics.ts';
import type { RegionCensus } from './region-census.ts';

/** 10 ms to about three hours. */
const OPERATOR_SECONDS = Array.from({ length: 21 }, (_, i) => 0.01 * 2 ** i);

/** The sources of the scheduling gauges. */
export interface ScheduledParts {
  readonly cluster: Cluster;
  readonly scheduling: Coordinator;
  readonly settings: Settings;
  readonly placementRules: RuleStore;
}

export class ScheduleMetrics {
  readonly #registry: Registry;
  readonly #gauges: Gauge[] = [];
  readonly #operators: Counter;
  readonly #operatorSeconds: Histogram;
  readonly #stepSeconds: Histogram;
  readonly #storeLimited: Counter;
  readonly #checkers: Counter;
  readonly #schedulers: Counter;
  readonly #scatters: Counter;
  readonly #pushes: Counter;
  readonly #heartbeats: Counter;
  readonly #regionsStatus: Gauge;
  readonly #storeStatus: Gauge;
  readonly #storeLimit: Gauge;
  readonly #schedulerStatus: Gauge;
  readonly #allowance: Gauge;
  readonly #patrolTime: Gauge;
  readonly #regionList: Gauge;
  readonly #progress: Gauge;
  readonly #speed: Gauge;
  readonly #eta: Gauge;
  readonly #config: Gauge;
  readonly #moves: MoveMetrics;

  /** The dashboards also expect commands to stores in `heartbeats`, the counter of region heartbeats. */
  constructor(registry: Registry, heartbeats: Counter) {
    this.#heartbeats = heartbeats;
    this.#registry = registry;
    this.#moves = new MoveMetrics(registry);
    this.#operators = this.#counter('pd_schedule_operators_count', 'Operator events by operator type', [
      'type',
      'event',
    ]);
    this.#operatorSeconds = this.#durations(
      'pd_schedule_finish_operators_duration_seconds',
      'Duration of successful operators',
    );
    this.#stepSeconds = this.#durations(
      'pd_schedule_finish_operator_steps_duration_seconds',
      'Duration of completed operator steps',
    );
    this.#storeLimited = this.#counter(
      'pd_schedule_operator_exceeded_store_limit',
      'Operators deferred by a store limit',
      ['desc'],
    );
    this.#checkers = this.#counter('pd_checker_event_count', 'Checker events by checker and outcome', ['type', 'name']);
    this.#schedulers = this.#counter('pd_scheduler_event_count', 'Scheduler events by scheduler and outcome', [
      'type',
      'name',
    ]);
    this.#scatters = this.#counter('pd_schedule_scatter_operators_count', 'Attempts to scatter a region, by outcome', [
      'type',
      'event',
    ]);
    this.#pushes = this.#counter(
      'pd_hbstream_region_message',
      'Scheduling commands sent to stores over heartbeat streams',
      ['address', 'store', 'type', 'status'],
    );
    this.#regionsStatus = this.#gauge('pd_regions_status', 'Number of regions that need attention, by condition', [
      'type',
    ]);
    this.#storeStatus = this.#gauge(
      'pd_scheduler_store_status',
      'Capacity, usage, region and leader counts, scores, and traffic per second of each store',
      ['address', 'store', 'type'],
    );
    this.#storeLimit = this.#gauge(
      'pd_cluster_store_limit',
      'Maximum number of peers added to or removed from a store per minute',
      ['store', 'type'],
    );
    this.#schedulerStatus = this.#gauge('pd_scheduler_status', '1 if the scheduler is running, 0 if it is paused', [
      'kind',
      'type',
    ]);
    this.#allowance = this.#gauge('pd_scheduling_allowance_status', '1 if scheduling is allowed, 0 if it is halted', [
      'kind',
    ]);
    this.#patrolTime = this.#gauge(
      'pd_checker_patrol_regions_time',
      'Duration in seconds of the last complete patrol of all regions',
      [],
    );
    this.#regionList = this.#gauge('pd_checker_region_list', 'Number of suspect regions waiting to be checked', [
      'type',
    ]);
    const draining = ['address', 'store', 'action'];
    this.#progress = this.#gauge(
      'pd_cluster_progress',
      'Fraction of the data that has been moved off a store that is being removed',
      draining,
    );
    this.#speed = this.#gauge('pd_cluster_speed', 'MiB per second moved off a store that is being removed', draining);
    this.#eta = this.#gauge(
      'pd_cluster_eta',
      'Estimated seconds until a store that is being removed is empty',
      draining,
    );
    this.#config = this.#gauge(
      'pd_config_status',
      'Current values of the numeric and boolean scheduling and replication settings',
      ['type'],
    );
  }

  #counter(name: string, help: string, labelNames: string[]): Counter {
    return new Counter({ name, help, labelNames, registers: [this.#registry] });
  }

  #gauge(name: string, help: string, labelNames: string[]): Gauge {
    const gauge = new Gauge({ name, help, labelNames, registers: [this.#registry] });
    this.#gauges.push(gauge);
    return gauge;
  }

  /** Clears the gauges, which a former leader would otherwise report with their last values. */
  reset(): void {
    for (const gauge of this.#gauges) gauge.reset();
    this.#moves.reset();
  }

  #durations(name: string, help: string): Histogram {
    return new Histogram({ name, help, labelNames: ['type'], buckets: OPERATOR_SECONDS, registers: [this.#registry] });
  }

  /** Returns event handlers that update the metrics. `note` writes to the log. */
  events(note: ScheduleEvents['note']): ScheduleEvents {
    return {
      operator: (type, event) => this.#operators.inc({ type, event }),
      operatorStarted: (operator) => this.#moves.started(operator),
      operatorFinished: (operator, durationMs) => {
        this.#operatorSeconds.observe({ type: operator.desc }, durationMs / 1000);
        this.#moves.succeeded(operator);
      },
      limited: (by, kind) => this.#moves.limited(by, kind),
      stepFinished: (type, durationMs) => this.#stepSeconds.observe({ type }, durationMs / 1000),
      checker: (name, event) => this.#checkers.inc({ type: `${name.replace('-', '_')}_checker`, name: event }),
      scheduler: (type, name) => this.#schedulers.inc({ type, name }),
      storeLimited: (desc) => this.#storeLimited.inc({ desc }),
      note,
    };
  }

  pushed(storeId: number, ok: boolean): void {
    const labels = { address: '', store: storeId, type: 'push', status: ok ? 'ok' : 'err' };
    this.#pushes.inc(labels);
    this.#heartbeats.inc(labels);
  }

  scattered(ok: boolean): void {
    this.#scatters.inc({ type: ok ? 'success' : 'fail', event: '' });
  }

  /** Brings the gauges up to date. */
  async refresh(pd: ScheduledParts, census: RegionCensus | undefined, work: WorkClass): Promise<void> {
    for (const [name, count] of census?.states ?? [])
      this.#regionsStatus.set({ type: `${name.replace(/-region$/, '')}-region-count` }, count);
    // TiKV PD's alert on missing peers has this spelling, and its dashboards have the other one.
    if (census !== undefined)
      this.#regionsStatus.set({ type: 'miss_peer_region_count' }, census.states.get('miss-peer') ?? 0);
    await this.#refreshStores(pd, work);
    this.#refreshDrains(pd);
    await this.#moves.refresh(pd, work);
    const { schedulers, patrol, standstill } = pd.scheduling;
    this.#schedulerStatus.reset();
    for (const name of schedulers.names()) {
      this.#schedulerStatus.set({ kind: name, type: 'allow' }, schedulers.isPaused(name) ? 0 : 1);
    }
    this.#allowance.set({ kind: 'halt-scheduling' }, standstill === undefined ? 1 : 0);
    this.#patrolTime.set(patrol.lastRoundMs / 1000);
    this.#regionList.set({ type: 'suspect-regions' }, patrol.suspects);
    for (const key of CONFIG_KEYS) {
      const value = pd.settings.current[key];
      if (typeof value !== 'number' && typeof value !== 'boolean') continue;
      if (key.startsWith('schedule.') || key.startsWith('replication.')) {
        this.#config.set({ type: key.slice(key.indexOf('.') + 1) }, Number(value));
      }
    }
  }

  async #refreshStores(pd: ScheduledParts, work: WorkClass): Promise<void> {
    const { stores, regions, heat } = pd.cluster;
    const view = pd.scheduling.view(true);
    this.#storeStatus.reset();
    this.#storeLimit.reset();
    await work.map(view.stores, (store) => {
      const set = (type: string, value: number): void =>
        this.#storeStatus.set({ address: store.address, store: store.id, type }, value);
      const load = regions.tree.byStore.loadOf(store.id);
      set('store_capacity', store.capacityBytes);
      set('store_available', store.availableBytes);
      set('store_used', store.usedBytes);
      set('region_count', load.regions);
      set('region_size', load.regionSizeMib);
      set('region_score', view.regionScore(store));
      set('leader_count', load.leaders);
      set('leader_size', load.leaderSizeMib);
      set('leader_score', view.leaderScore(store));
      set('learner_count', load.learners);
      set('witness_count', load.witnesses);
      for (const kind of ['read', 'write'] as const) {
        const { bytes, keys, queries } = heat.storeFlow(kind, store.id);
        set(`store_${kind}_rate_bytes`, bytes);
        set(`store_${kind}_rate_keys`, keys);
        set(`store_${kind}_query_rate`, queries);
      }
      const limits = stores.settings.limitsOf(store.id);
      this.#storeLimit.set({ store: store.id, type: 'add-peer' }, limits['add-peer']);
      this.#storeLimit.set({ store: store.id, type: 'remove-peer' }, limits['remove-peer']);
    });
  }

  #refreshDrains(pd: ScheduledParts): void {
    const { drains, stores } = pd.cluster;
    for (const gauge of [this.#progress, this.#speed, this.#eta]) gauge.reset();
    for (const id of drains.ids()) {
      const progress = drains.of(id);
      if (progress === undefined) continue;
      const labels = { address: stores.get(id)?.meta.address ?? '', store: id, action: 'removing' };
      this.#progress.set(labels, progress.done);
      this.#speed.set(labels, progress.mibPerSecond);
      if (progress.leftSeconds !== undefined) this.#eta.set(labels, progress.leftSeconds);
    }
  }
}
