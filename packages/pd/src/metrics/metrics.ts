/**
 * Prometheus metrics with TiKV PD's names, so that its dashboards work for the features that this PD has. Counters and
 * histograms are updated as events occur. Gauges are computed on each scrape.
 */

import type { Env, WorkClass } from '@tessera/env';
import { ProcessMetrics } from '@tessera/profiling/metrics';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Gc } from '../cluster/gc.ts';
import type { RegionCache } from '../cluster/region-cache.ts';
import { Survey } from '../cluster/region-scan.ts';
import type { StoreStateName } from '../cluster/store-view.ts';
import type { TsoEvent } from '../cluster/tso.ts';
import type { Scope } from '../common/scope.ts';
import { PD_GIT_HASH, PD_VERSION } from '../common/version.ts';
import type { ReplicationModes } from '../replication/replication-modes.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';
import { ClusterMetrics, type ClusterParts } from './cluster-metrics.ts';
import { labelPairs, render } from './exposition.ts';
import { type RegionCensus, takeCensus } from './region-census.ts';
import { replicationMetrics } from './replication-metrics.ts';
import { ReportMetrics } from './report-metrics.ts';
import { type ScheduledParts, ScheduleMetrics } from './schedule-metrics.ts';
import { TimedMetrics } from './timed-metrics.ts';

/** 0.1 ms to about 3 s. */
const SECONDS = [
  0.0001, 0.0002, 0.0004, 0.0008, 0.0016, 0.0032, 0.0064, 0.0128, 0.0256, 0.0512, 0.1, 0.2, 0.4, 0.8, 1.6, 3.2,
];
/** The RPCs that TiKV PD counts as region requests. */
const REGION_REQUESTS: ReadonlySet<string> = new Set([
  'GetRegion',
  'GetPrevRegion',
  'GetRegionByID',
  'ScanRegions',
  'BatchScanRegions',
]);

const STATES: Readonly<Record<StoreStateName, string>> = {
  Up: 'store_up_count',
  Disconnected: 'store_disconnected_count',
  Down: 'store_down_count',
  Offline: 'store_offline_count',
  Tombstone: 'store_tombstone_count',
};

/** As in TiKV PD, a store is unhealthy after this time without a heartbeat, and slow from this score. */
const UNHEALTHY_AFTER_MS = 600_000;
const SLOW_SCORE = 80;
const CONDITIONS = ['store_unhealth_count', 'store_slow_count', 'store_low_space_count'];
const TOTALS = ['region_count', 'leader_count', 'storage_capacity', 'storage_size'];

/** The labels under which TiKV PD's alert expects the event `clock_back`. */
const SYSTEM_TIME_SLOW = { type: 'system_time_slow', dc: 'global' };

/** What every member measures. */
interface MemberParts {
  readonly group: { readonly log: ReplicatedLog };
  readonly regions: RegionCache;
}

/** The sources of the gauges. */
interface MeasuredParts extends ScheduledParts, ClusterParts, Pick<Env, 'tasks'> {
  readonly gc: Gc;
  readonly replication: ReplicationModes;
}

/** A gauge of a service. */
export interface ServiceGauge {
  readonly name: string;
  readonly help: string;
  readonly label: string;
  /** Returns the current values by the value of the label. Undefined values are left out. */
  values(): Readonly<Record<string, number | undefined>>;
}

export class Metrics {
  readonly #registry = new Registry();
  readonly #tsoEvents = this.#counter('pd_tso_events', 'Events of the timestamp oracle', ['type', 'dc']);
  readonly #heartbeats = this.#counter(
    'pd_scheduler_region_heartbeat',
    'Region heartbeats received, streams opened for them, and commands sent on those streams',
    ['address', 'store', 'type', 'status'],
  );
  /** The census of each term as the leader, by that term's cluster. */
  readonly #surveys = new WeakMap<object, Survey<RegionCensus>>();
  #rendering: Promise<string> | undefined;
  readonly #env: Pick<Env, 'clock' | 'tasks'>;
  readonly #process: ProcessMetrics;
  /** The addresses of the stores that have opened a heartbeat stream, by ID. */
  readonly #addresses = new Map<number, string>();
  /** Heartbeat counts by store since the last scrape. */
  readonly #heartbeatsOk = new Map<number, number>();
  readonly #heartbeatsRefused = new Map<number, number>();
  readonly #calls = this.#counter('pd_service_audit_requests_total', 'Unary gRPC requests handled', [
    'service',
    'method',
    'caller_component',
  ]);
  readonly #regionRequests = this.#counter('pd_server_region_request_cnt', 'Region lookup requests', [
    'request',
    'caller_id',
    'caller_component',
    'event',
  ]);
  readonly #callSeconds = new Histogram({
    name: 'grpc_server_handling_seconds',
    help: 'Time from the arrival of a unary gRPC request to its response',
    labelNames: ['grpc_service', 'grpc_method'],
    buckets: SECONDS,
    registers: [this.#registry],
  });
  readonly #httpSeconds = this.#histogram(
    'pd_service_audit_handling_seconds',
    'Time to handle an HTTP request, by route',
    SECONDS,
    ['service', 'method'],
  );
  readonly #running = this.#gauge('pd_server_api_concurrency', 'Number of HTTP and unary gRPC requests in progress', [
    'kind',
    'api',
  ]);
  readonly #roundTrips = this.#histogram(
    'etcd_network_peer_round_trip_time_seconds',
    'Round-trip time from the PD leader to another member',
    SECONDS,
    ['To'],
  );
  readonly #storeHeartbeatSeconds = this.#histogram(
    'pd_scheduler_handle_store_heartbeat_duration_seconds',
    'Time to handle a store heartbeat',
    SECONDS,
  );
  readonly #syncSeconds = this.#histogram(
    'etcd_disk_wal_fsync_duration_seconds',
    'Time to write and sync a journal frame',
    SECONDS,
  );
  readonly #clusterStatus = this.#gauge(
    'pd_cluster_status',
    'Number of stores by state, of peers (region_count) and of regions with a leader, and total storage capacity and usage',
    ['type', 'engine', 'store'],
  );
  readonly #tso = this.#gauge(
    'pd_cluster_tso',
    'Physical time and persisted limit of the timestamp oracle, in milliseconds',
    ['type', 'dc'],
  );
  readonly #safePoint = this.#gauge(
    'pd_gc_gc_safepoint',
    'The GC and transaction safe points as timestamps; divide by 2^18 for Unix milliseconds',
    ['type'],
  );
  readonly #dbSize = this.#gauge('etcd_mvcc_db_total_size_in_bytes', 'Memory used by the etcd key-value store', []);
  readonly #liveSize = this.#gauge('tessera_pd_etcd_live_bytes', 'Memory used by etcd keys without their history', []);
  readonly #sizeInUse = this.#gauge(
    'etcd_mvcc_db_total_size_in_use_in_bytes',
    'Memory used by the etcd key-value store, which frees memory at once',
    [],
  );
  readonly #isLeader = this.#gauge('etcd_server_is_leader', '1 if this member leads the PD Raft group', []);
  readonly #tsoRole = this.#gauge('pd_tso_role', '1 if this member allocates timestamps', ['dc']);
  readonly #syncIndex = this.#gauge(
    'pd_region_syncer_status',
    'Index of the next region change that the leader sends (last_index) or a follower expects (sync_index)',
    ['type'],
  );
  readonly #hasLeader = this.#gauge('etcd_server_has_leader', '1 if this member knows a PD leader', []);
  readonly #etcdState = this.#gauge(
    'pd_server_etcd_state',
    'Term, committed index and applied index of the PD Raft log, and whether the member is recovering lost entries',
    ['type'],
  );

  readonly #disk = this.#gauge('tessera_disk_condition', '1 while the disk of the directory is slow or stalled', [
    'condition',
    'directory',
  ]);

  readonly #role = this.#gauge('service_member_role', '1 if this member is the PD leader', ['service']);

  readonly #bucketReports = this.#counter('pd_server_bucket_report', 'Region bucket reports received', [
    'address',
    'store',
    'type',
    'status',
  ]);

  readonly times = new TimedMetrics();
  readonly reports = new ReportMetrics();
  readonly schedule = new ScheduleMetrics(this.#registry, this.#heartbeats);
  readonly #cluster = new ClusterMetrics(this.#registry);

  constructor(env: Pick<Env, 'clock' | 'tasks' | 'machine' | 'memory'>, quotaBytes: number) {
    this.#env = env;
    this.#process = new ProcessMetrics(env);
    // The alert looks for a change, which the first value of a series is not.
    this.#tsoEvents.inc(SYSTEM_TIME_SLOW, 0);
    const cores = this.#gauge(
      'pd_service_maxprocs',
      'CPU cores on which PD can serve requests: one, or its cgroup limit if that is lower',
      [],
    );
    cores.set(Math.min(1, env.machine?.cpuQuota() ?? 1));
    const memory = this.#gauge(
      'pd_service_memory_quota_bytes',
      'Memory of the machine, or the cgroup limit if that is lower',
      [],
    );
    if (env.memory === undefined) memory.remove();
    else memory.set(env.memory.totalBytes);
    this.#gauge('etcd_server_quota_backend_bytes', 'Quota of the etcd key-value store', []).set(quotaBytes);
    this.#gauge('pd_server_info', 'PD version, in the labels', ['version', 'hash']).set(
      { version: PD_VERSION, hash: PD_GIT_HASH },
      1,
    );
  }

  #counter(name: string, help: string, labelNames: string[]): Counter {
    return new Counter({ name, help, labelNames, registers: [this.#registry] });
  }

  #gauge(name: string, help: string, labelNames: string[]): Gauge {
    return new Gauge({ name, help, labelNames, registers: [this.#registry] });
  }

  #histogram(name: string, help: string, buckets: number[], labelNames: string[] = []): Histogram {
    return new Histogram({ name, help, buckets, labelNames, registers: [this.#registry] });
  }

  tsoEvent(type: TsoEvent): void {
    this.#tsoEvents.inc({ type, dc: 'global' });
    if (type === 'clock_back') this.#tsoEvents.inc(SYSTEM_TIME_SLOW);
  }

  /** Counts a store's new heartbeat stream, and returns the labels of the store. */
  streamBound({ id: store, address }: { readonly id: number; readonly address: string }): string {
    this.#addresses.set(store, address);
    this.#heartbeats.inc({ address, store, type: 'report', status: 'bind' });
    return labelPairs({ address, store });
  }

  running(kind: 'grpc' | 'http', api: string): () => void {
    this.#running.inc({ kind, api });
    return () => this.#running.dec({ kind, api });
  }

  httpRequest(route: string): () => void {
    const finished = this.running('http', route);
    const observe = this.#timer(this.#httpSeconds, { service: route, method: 'HTTP' });
    return () => {
      finished();
      observe();
    };
  }

  roundTrip(memberId: bigint): () => void {
    return this.#timer(this.#roundTrips, { To: memberId.toString(16) });
  }

  #timer(histogram: Histogram, labels: Readonly<Record<string, string>>): () => void {
    const { clock } = this.#env;
    const beganMs = clock.monotonicMs();
    return () => histogram.observe(labels, (clock.monotonicMs() - beganMs) / 1000);
  }

  /** HOT: a labeled update costs more than the heartbeat itself, so labels are applied at scrape time. */
  regionHeartbeat(storeId: number, ok: boolean): void {
    const counts = ok ? this.#heartbeatsOk : this.#heartbeatsRefused;
    counts.set(storeId, (counts.get(storeId) ?? 0) + 1);
  }

  async #countHeartbeats(counts: Map<number, number>, status: string, work: WorkClass): Promise<void> {
    await work.map([...counts.keys()], (store) => {
      const address = this.#addresses.get(store) ?? '';
      this.#heartbeats.inc({ address, store, type: 'report', status }, counts.get(store));
      counts.delete(store);
    });
  }

  call(path: string, durationMs: number): void {
    const method = path.slice(path.lastIndexOf('/') + 1);
    if (REGION_REQUESTS.has(method)) {
      this.#regionRequests.inc({ request: method, caller_id: '', caller_component: '', event: 'success' });
    }
    this.#calls.inc({ service: 'grpc', method, caller_component: '' });
    this.#callSeconds.observe(
      { grpc_service: path.slice(1, -method.length - 1), grpc_method: method },
      durationMs / 1000,
    );
    if (method === 'StoreHeartbeat') this.#storeHeartbeatSeconds.observe(durationMs / 1000);
  }

  /** `periodMs` is the time since the region's previous report. */
  bucketReport(store: number, periodMs: number): void {
    this.#bucketReports.inc({ address: '', store, type: 'report', status: 'ok' });
    this.times.bucketReport(store, periodMs);
  }

  sync(durationMs: number): void {
    this.#syncSeconds.observe(durationMs / 1000);
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /** Adds a gauge until `scope` ends. */
  addGauge({ name, help, label, values }: ServiceGauge, scope: Scope): void {
    const collect = (): void => {
      gauge.reset();
      for (const [key, value] of Object.entries(values())) if (value !== undefined) gauge.set({ [label]: key }, value);
    };
    const gauge: Gauge = new Gauge({ name, help, labelNames: [label], registers: [this.#registry], collect });
    scope.atEnd(() => this.#registry.removeSingleMetric(name));
  }

  /** Renders the Prometheus text format. `pd` is set only on the leader; followers omit the leader's metrics. */
  render(member: MemberParts, pd?: MeasuredParts): Promise<string> {
    // Rendering resets the gauges and then pauses, so concurrent scrapes share one result.
    this.#rendering ??= this.#render(member, this.#env.tasks.long, pd).finally(() => {
      this.#rendering = undefined;
    });
    return this.#rendering;
  }

  async #render(
    { group: { log }, regions }: MemberParts,
    work: WorkClass,
    pd: MeasuredParts | undefined,
  ): Promise<string> {
    await this.#countHeartbeats(this.#heartbeatsOk, 'ok', work);
    await this.#countHeartbeats(this.#heartbeatsRefused, 'err', work);
    const { condition, directory } = log.disks.health;
    for (const name of ['slow', 'stalled']) this.#disk.set({ condition: name, directory }, Number(name === condition));
    this.#role.set({ service: 'PD' }, pd === undefined ? 0 : 1);
    this.#tsoRole.set({ dc: 'global' }, pd === undefined ? 0 : 1);
    this.#isLeader.set(Number(log.raft.isLeader));
    this.#syncIndex.reset();
    this.#syncIndex.set({ type: pd === undefined ? 'sync_index' : 'last_index' }, regions.history.next);
    if (pd === undefined) {
      for (const gauge of [this.#clusterStatus, this.#tso, this.#safePoint]) gauge.reset();
      this.#cluster.reset();
      this.schedule.reset();
    } else await this.#renderLeader(pd, work);
    // The series of removed stores are dropped. A follower does not track stores, so it drops those of all stores.
    const ids = new Set(pd?.cluster.stores.views().map(({ id }) => id));
    this.times.retainStores(ids);
    for (const id of this.#addresses.keys()) if (!ids.has(id)) this.#addresses.delete(id);
    this.#sizeInUse.set(log.state.kv.sizeBytes);
    this.#dbSize.set(log.state.kv.sizeBytes);
    this.#liveSize.set(log.state.kv.liveBytes);
    this.#hasLeader.set(Number(log.leaderId !== undefined));
    this.#etcdState.set({ type: 'appliedIndex' }, log.appliedIndex);
    this.#etcdState.set({ type: 'committedIndex' }, log.raft.committed);
    this.#etcdState.set({ type: 'term' }, log.term);
    this.#etcdState.set({ type: 'journalRecovering' }, log.raft.hasAmnesia ? 1 : 0);
    const replication = pd === undefined ? '' : replicationMetrics(pd.replication);
    const others = this.reports.text() + this.#process.text() + replication;
    return `${await render(this.#registry, work, (id) => ids.has(id))}\n${await this.times.text(work)}${others}`;
  }

  async #renderLeader(pd: MeasuredParts, work: WorkClass): Promise<void> {
    const survey = this.#surveys.get(pd.cluster) ?? new Survey(pd.clock, () => takeCensus(pd));
    this.#surveys.set(pd.cluster, survey);
    const census = await survey.latest();
    this.#renderCluster(pd);
    await this.schedule.refresh(pd, census, work);
    await this.#cluster.refresh(pd, census, work);
    this.#tso.set({ type: 'tso', dc: 'global' }, pd.tso.physicalMs);
    this.#tso.set({ type: 'save', dc: 'global' }, pd.tso.limitMs);
    const gc = pd.gc.state(undefined);
    this.#safePoint.set({ type: 'gc_safepoint' }, Number(gc.gcSafePoint));
    this.#safePoint.set({ type: 'txn_safepoint' }, Number(gc.txnSafePoint));
  }

  /** Follows `observeStoreStatus` in TiKV PD's `pkg/statistics`, but reports totals instead of a series per store. */
  #renderCluster({ cluster: { stores, regions }, settings, clock }: MeasuredParts): void {
    const sums = new Map([...Object.values(STATES), ...CONDITIONS, ...TOTALS].map((type) => [type, 0]));
    const add = (type: string, value = 1): unknown => sums.set(type, (sums.get(type) ?? 0) + value);
    const freeShareMin = 1 - settings.current['schedule.low-space-ratio'];
    for (const store of stores.all()) {
      const state = stores.reportedState(store);
      const { capacity = 0, available = 0, usedSize = 0, slowScore = 0 } = store.stats ?? {};
      if (state === 'Disconnected' && clock.monotonicMs() - store.seenMs > UNHEALTHY_AFTER_MS)
        add('store_unhealth_count');
      else add(state === 'Up' && slowScore >= SLOW_SCORE ? 'store_slow_count' : STATES[state]);
      if (state === 'Tombstone') continue;
      if (state !== 'Down' && available < capacity * freeShareMin) add('store_low_space_count');
      const load = regions.tree.byStore.loadOf(store.meta.id);
      add('region_count', load.regions);
      add('leader_count', load.leaders);
      add('storage_capacity', capacity);
      add('storage_size', usedSize);
    }
    for (const [type, value] of sums) this.#clusterStatus.set({ type, engine: 'tikv', store: '' }, value);
  }
}
