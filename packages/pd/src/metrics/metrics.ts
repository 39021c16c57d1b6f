/**
 * Prometheus metrics with TiKV PD's names, so that its dashboards work for the features that this PD has. Counters and
 * histograms are updated as events occur. Gauges are computed on each scrape.
 */

import { physicalMsOf } from '@tessera/codec/timestamp';
import type { Clock } from '@tessera/env';
import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Gc } from '../cluster/gc.ts';
import { Survey } from '../cluster/region-scan.ts';
import type { StoreStateName } from '../cluster/store-view.ts';
import type { TsoEvent } from '../cluster/tso.ts';
import { Pacer } from '../common/pacer.ts';
import type { Scope } from '../common/scope.ts';
import { PD_GIT_HASH, PD_VERSION } from '../common/version.ts';
import type { ReplicationModes } from '../replication/replication-modes.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';
import { ClusterMetrics, type ClusterParts } from './cluster-metrics.ts';
import { render } from './exposition.ts';
import { type RegionCensus, takeCensus } from './region-census.ts';
import { replicationMetrics } from './replication-metrics.ts';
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

/** The sources of the gauges. */
interface MeasuredParts extends ScheduledParts, ClusterParts {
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
  readonly #heartbeats = this.#counter('pd_scheduler_region_heartbeat', 'Region heartbeats received', [
    'address',
    'store',
    'type',
    'status',
  ]);
  /** Heartbeat counts by store since the last scrape. */
  /** The census of each term as the leader, by that term's cluster. */
  readonly #surveys = new WeakMap<object, Survey<RegionCensus>>();
  #rendering: Promise<string> | undefined;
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
    name: 'pd_service_audit_handling_seconds',
    help: 'Time from the arrival of a unary gRPC request to its response',
    labelNames: ['service', 'method'],
    buckets: SECONDS,
    registers: [this.#registry],
  });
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
    'Number of stores by state, number of regions, and total storage capacity and usage',
    ['type', 'engine', 'store'],
  );
  readonly #tso = this.#gauge(
    'pd_cluster_tso',
    'Physical time and persisted limit of the timestamp oracle, in milliseconds',
    ['type', 'dc'],
  );
  readonly #safePoint = this.#gauge(
    'pd_gc_gc_safepoint',
    'Physical time of the GC and transaction safe points, in milliseconds',
    ['type'],
  );
  readonly #dbSize = this.#gauge('etcd_mvcc_db_total_size_in_bytes', 'Memory used by the etcd key-value store', []);
  readonly #liveSize = this.#gauge('tessera_pd_etcd_live_bytes', 'Memory used by etcd keys without their history', []);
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
  readonly schedule = new ScheduleMetrics(this.#registry);
  readonly #cluster = new ClusterMetrics(this.#registry);

  constructor(startedMs: number, quotaBytes: number) {
    this.#gauge('process_start_time_seconds', 'Start time of this member in Unix seconds', []).set(startedMs / 1000);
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

  #histogram(name: string, help: string, buckets: number[]): Histogram {
    return new Histogram({ name, help, buckets, registers: [this.#registry] });
  }

  tsoEvent(type: TsoEvent): void {
    this.#tsoEvents.inc({ type, dc: 'global' });
  }

  /** HOT: a labeled update costs more than the heartbeat itself, so labels are applied at scrape time. */
  regionHeartbeat(storeId: number, ok: boolean): void {
    const counts = ok ? this.#heartbeatsOk : this.#heartbeatsRefused;
    counts.set(storeId, (counts.get(storeId) ?? 0) + 1);
  }

  async #countHeartbeats(counts: Map<number, number>, status: string, pacer: Pacer): Promise<void> {
    await pacer.map([...counts.keys()], (store) => {
      this.#heartbeats.inc({ address: '', store, type: 'report', status }, counts.get(store));
      counts.delete(store);
    });
  }

  call(path: string, durationMs: number): void {
    const method = path.slice(path.lastIndexOf('/') + 1);
    if (REGION_REQUESTS.has(method)) {
      this.#regionRequests.inc({ request: method, caller_id: '', caller_component: '', event: 'success' });
    }
    this.#calls.inc({ service: 'grpc', method, caller_component: '' });
    this.#callSeconds.observe({ service: 'grpc', method }, durationMs / 1000);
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
  render(log: ReplicatedLog, clock: Clock, pd?: MeasuredParts): Promise<string> {
    // Rendering resets the gauges and then pauses, so concurrent scrapes share one result.
    this.#rendering ??= this.#render(log, new Pacer(clock), pd).finally(() => {
      this.#rendering = undefined;
    });
    return this.#rendering;
  }

  async #render(log: ReplicatedLog, pacer: Pacer, pd: MeasuredParts | undefined): Promise<string> {
    await this.#countHeartbeats(this.#heartbeatsOk, 'ok', pacer);
    await this.#countHeartbeats(this.#heartbeatsRefused, 'err', pacer);
    const { condition, directory } = log.disks.health;
    for (const name of ['slow', 'stalled']) this.#disk.set({ condition: name, directory }, Number(name === condition));
    this.#role.set({ service: 'PD' }, pd === undefined ? 0 : 1);
    if (pd === undefined) {
      for (const gauge of [this.#clusterStatus, this.#tso, this.#safePoint]) gauge.reset();
      this.#cluster.reset();
      this.schedule.reset();
    } else await this.#renderLeader(pd, pacer);
    // The series of removed stores are dropped. A follower does not track stores, so it drops those of all stores.
    const ids = new Set(pd?.cluster.stores.views().map(({ id }) => id));
    this.times.retainStores(ids);
    this.#dbSize.set(log.state.kv.sizeBytes);
    this.#liveSize.set(log.state.kv.liveBytes);
    this.#hasLeader.set(Number(log.leaderId !== undefined));
    this.#etcdState.set({ type: 'appliedIndex' }, log.appliedIndex);
    this.#etcdState.set({ type: 'committedIndex' }, log.raft.committed);
    this.#etcdState.set({ type: 'term' }, log.term);
    this.#etcdState.set({ type: 'journalRecovering' }, log.raft.hasAmnesia ? 1 : 0);
    const replication = pd === undefined ? '' : replicationMetrics(pd.replication);
    return `${await render(this.#registry, pacer, (id) => ids.has(id))}\n${await this.times.text(pacer)}${replication}`;
  }

  async #renderLeader(pd: MeasuredParts, pacer: Pacer): Promise<void> {
    const survey = this.#surveys.get(pd.cluster) ?? new Survey(pd.clock, () => takeCensus(pd));
    this.#surveys.set(pd.cluster, survey);
    const census = await survey.latest();
    this.#renderCluster(pd);
    await this.schedule.refresh(pd, census, pacer);
    await this.#cluster.refresh(pd, census, pacer);
    this.#tso.set({ type: 'tso', dc: 'global' }, pd.tso.physicalMs);
    this.#tso.set({ type: 'save', dc: 'global' }, pd.tso.limitMs);
    const gc = pd.gc.state(undefined);
    this.#safePoint.set({ type: 'gc_safepoint' }, physicalMsOf(gc.gcSafePoint));
    this.#safePoint.set({ type: 'txn_safepoint' }, physicalMsOf(gc.txnSafePoint));
  }

  #renderCluster(pd: MeasuredParts): void {
    const { stores } = pd.cluster;
    const counts = new Map<StoreStateName, number>();
    let capacity = 0;
    let used = 0;
    for (const store of stores.all()) {
      const name = stores.reportedState(store);
      counts.set(name, (counts.get(name) ?? 0) + 1);
      if (name === 'Tombstone' || store.stats === undefined) continue;
      capacity += store.stats.capacity;
      used += store.stats.usedSize;
    }
    const set = (type: string, value: number): void =>
      this.#clusterStatus.set({ type, engine: 'tikv', store: '' }, value);
    for (const [name, type] of Object.entries(STATES)) set(type, counts.get(name as StoreStateName) ?? 0);
    set('region_count', pd.cluster.regions.tree.size);
    set('storage_capacity', capacity);
    set('storage_size', used);
  }
}
