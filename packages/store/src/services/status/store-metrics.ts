/** Serves GET /metrics under TiKV's names. Each store has its own registry. Gauges are collected at scrape time. */

import type { Encryption } from '@tessera/encryption';
import { CF_NAMES } from '@tessera/engine';
import type { Clock, Env } from '@tessera/env';
import type { GrpcServerApi } from '@tessera/grpc';
import type { PdClient } from '@tessera/pd-client';
import {
  exponentialBuckets,
  HistogramFamily,
  PROCESS_METRICS,
  ProcessMetrics,
  type Sample,
} from '@tessera/profiling/metrics';
import { DATA_FAMILIES, type FlowControlledKv, type ResourceControl } from '@tessera/storage';
import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { PushDown } from '../../core/coprocessor/push-down.ts';
import type { BackgroundMetrics } from '../../core/metrics/background-metrics.ts';
import type { RequestMetrics, RequestType } from '../../core/metrics/request-metrics.ts';
import type { RegionReporter } from '../../core/pd/region-reporter.ts';
import type { StoreHeartbeat } from '../../core/pd/store-heartbeat.ts';
import type { RaftMetrics } from '../../core/raft/raft-metrics.ts';
import type { Replicated } from '../../core/raft/replicate.ts';
import type { DiskGuard } from '../../core/resources/disk-guard.ts';
import { memoryMetrics } from '../../core/resources/memory.ts';
import type { MemoryGuard } from '../../core/resources/memory-guard.ts';
import type { StoreMemory } from '../../core/resources/store-memory.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { feedMetrics } from '../feed/feed-metrics.ts';
import type { SelfRepair } from '../repair/self-repair.ts';
import { EncryptionMetrics } from './encryption-metrics.ts';
import { engineMetrics, flowControlMetrics } from './engine-metrics.ts';
import { LagMetrics } from './event-loop-lag.ts';
import { readerMetrics, readMetrics } from './read-metrics.ts';
import { resolvedTsMetrics } from './resolved-ts-metrics.ts';
import { resourceMetrics } from './resource-metrics.ts';
import type { TxnMetrics } from './txn-metrics.ts';
import { WriteStalls } from './write-stalls.ts';

/** The routes of the status port. Any other path is counted as `other`. */
export const STATUS_PATHS = [
  '/metrics',
  '/status',
  '/config',
  '/region',
  '/log-level',
  '/engine_type',
  '/resource_groups',
  '/debug/pprof',
  '/profiles',
  '/slow-log',
  '/busy-keys',
  'other',
] as const;

/** The requests that only take a snapshot. */
const READS = /get|scan|coprocessor|checksum/;
/** The names that transactional commands have in the scheduler's metrics, where they are not that of the request. */
const COMMANDS: Partial<Record<RequestType, string>> = {
  kv_pessimistic_lock: 'acquire_pessimistic_lock',
  kv_batch_rollback: 'rollback',
};

type Collect = (set: (labels: Record<string, string>, value: number) => void) => void;

export interface StoreMetricsParts {
  readonly requests: RequestMetrics;
  readonly txn: TxnMetrics;
  readonly background: BackgroundMetrics;
  readonly raft: RaftMetrics;
  readonly cpuSeconds: (() => number) | undefined;
  readonly env: Pick<Env, 'clock' | 'machine' | 'memory'>;
  readonly feed: ChangeFeed;
  /** Returns the latest timestamp at which this store can serve stale reads of a region. */
  readonly safeTs: (regionId: number) => bigint;
  readonly clock: Clock;
  readonly flow: FlowControlledKv;
  readonly resources: ResourceControl;
  readonly memory: StoreMemory;
  readonly memoryGuard: MemoryGuard | undefined;
  readonly server: GrpcServerApi;
  readonly encryption: Encryption;
  readonly repair: SelfRepair;
  readonly replication: Replicated;
  readonly heartbeat: StoreHeartbeat;
  readonly space: DiskGuard;
  readonly reporter: RegionReporter;
  readonly config: OnlineConfig;
  readonly pd: Pick<PdClient, 'tsoStats' | 'leaderSearches'>;
  readonly pushDown: PushDown;
  readonly version: string;
  readonly gitHash: string;
  /** Whether to export process_* and Node.js metrics. Disable it if several stores share a process. */
  readonly processMetrics: boolean;
  /** Whether other stores may run in this process, so that its other threads are not this store's. */
  readonly sharesProcess: boolean;
}

export class StoreMetrics {
  readonly status = new HistogramFamily(
    'tikv_status_server_request_duration_seconds',
    'Bucketed histogram of status server requests',
    exponentialBuckets(0.0001, 2, 24),
    STATUS_PATHS.map((path) => `method="any",path="${path}"`),
  );
  readonly #encryption = new EncryptionMetrics();
  readonly #registry = new Registry();
  readonly #parts: StoreMetricsParts;
  readonly #lag: LagMetrics | undefined;
  readonly #process: ProcessMetrics | undefined;
  readonly #stalls: WriteStalls;

  constructor(parts: StoreMetricsParts) {
    this.#parts = parts;
    this.#stalls = new WriteStalls(parts.clock);
    parts.flow.stalled.install((delayMs) => this.#stalls.add(delayMs));
    const { heartbeat, reporter, server, space } = parts;
    const { engine, store, raftLog } = parts.replication;
    this.#gauge('tikv_server_info', 'Version of the store', ['version', 'hash'], (set) => {
      set({ version: parts.version, hash: parts.gitHash }, 1);
    });
    this.#gauge('tikv_store_size_bytes', 'Size of storage', ['type'], (set) => {
      set({ type: 'capacity' }, space.capacityBytes);
      set({ type: 'available' }, space.availableBytes);
      set({ type: 'used' }, space.usedBytes());
      set({ type: 'kv_size' }, space.usedBytes());
      set({ type: 'raft_size' }, raftLog.totalBytes);
    });
    this.#gauge('tessera_disk_usage', 'Disk usage state: 0 is normal, 1 is almost full, 2 is already full', [], (set) =>
      set({}, space.usage),
    );
    this.#gauge(
      'tessera_disk_reserve_bytes',
      'Size of the reserved disk space and of the placeholder file',
      ['type'],
      (set) => {
        set({ type: 'reserve' }, space.reserveBytes);
        set({ type: 'placeholder' }, space.placeholderBytes);
      },
    );
    this.#counter('tessera_disk_full_writes_refused_total', 'Number of writes rejected with DiskFull', [], (set) => {
      set({}, store.space.writesRejected);
    });
    this.#counter(
      'tikv_raftstore_raft_dropped_message_total',
      'Number of incoming raft messages dropped: undecodable (malformed), addressed to another store (mismatch_store_id), or leader transfers to a full disk (disk_full)',
      ['type'],
      (set) => {
        const { malformed, forOtherStore } = parts.background.rejectedRaftMessages;
        set({ type: 'disk_full' }, store.space.timeoutsDropped);
        set({ type: 'malformed' }, malformed);
        set({ type: 'mismatch_store_id' }, forOtherStore);
      },
    );
    this.#gauge('tikv_engine_size_bytes', 'Sizes of each column families', ['db', 'type'], (set) => {
      for (const cf of DATA_FAMILIES) set({ db: 'kv', type: CF_NAMES[cf] }, engine.approximateStats(cf).sizeBytes);
    });
    this.#gauge('raft_engine_log_file_bytes', 'Size of the segment files of the raft log', [], (set) => {
      set({}, raftLog.totalBytes);
    });
    this.#gauge('tikv_engine_estimate_num_keys', 'Estimate num keys of each column families', ['db', 'cf'], (set) => {
      for (const cf of DATA_FAMILIES) set({ db: 'kv', cf: CF_NAMES[cf] }, engine.approximateStats(cf).keys);
    });
    this.#gauge('tikv_raftstore_region_count', 'Number of regions collected in region_collector', ['type'], (set) => {
      let leaders = 0;
      let buckets = 0;
      for (const peer of store.replicas.all()) {
        if (!peer.isLeader) continue;
        leaders++;
        buckets += Math.max(0, (peer.buckets?.keys?.length ?? 0) - 1);
      }
      set({ type: 'region' }, store.replicas.count);
      set({ type: 'leader' }, leaders);
      set({ type: 'buckets' }, buckets);
    });
    this.#gauge(
      'tikv_pd_heartbeat_tick_total',
      'Number of regions and leaders, for the alert on lost leaders',
      ['type'],
      (set) => {
        let leaders = 0;
        for (const { isLeader } of store.replicas.all()) if (isLeader) leaders++;
        set({ type: 'region' }, store.replicas.count);
        set({ type: 'leader' }, leaders);
      },
    );
    this.#counter('tessera_elections_won_total', 'Number of leader elections won by peers on this store', [], (set) => {
      set({}, store.electionsWon);
    });
    this.#gauge(
      'tikv_raftstore_snapshot_traffic_total',
      'Number of raft snapshots being sent, received or applied',
      ['type'],
      (set) => {
        set({ type: 'sending' }, store.snapshots.sendingCount);
        set({ type: 'receiving' }, store.snapshots.receivingCount);
        set({ type: 'applying' }, store.snapshots.applyingCount);
      },
    );
    this.#counter(
      'tikv_raftstore_admin_cmd_total',
      'Total number of admin cmd processed.',
      ['type', 'status'],
      (set) => {
        const { prepare, commit, rollback } = store.merging.applied;
        set({ type: 'prepare_merge', status: 'success' }, prepare);
        set({ type: 'commit_merge', status: 'success' }, commit);
        set({ type: 'rollback_merge', status: 'success' }, rollback);
      },
    );
    this.#counter(
      'tikv_critical_error_total',
      'Number of errors that stopped the store, and of corrupt files',
      ['type'],
      (set) => {
        set({ type: 'store' }, parts.raft.faults);
        set({ type: 'corrupt_file' }, parts.repair.stats().corruptFiles ?? 0);
      },
    );
    this.#registerConfig(parts.config);
    this.#registerTrend(heartbeat);
    this.#registerCpu(parts);
    this.#registerPd(parts);
    this.#counter('tikv_pd_heartbeat_message_total', 'Total number of PD heartbeat messages.', ['type'], (set) => {
      set({ type: 'store' }, heartbeat.sent);
      set({ type: 'region' }, reporter.sent);
      set({ type: 'failed' }, heartbeat.failed);
    });
    this.#gauge('tessera_grpc_connections', 'Number of open gRPC connections', [], (set) =>
      set({}, server.stats().connections),
    );
    this.#gauge('tessera_grpc_open_calls', 'Number of gRPC calls in progress', [], (set) =>
      set({}, server.stats().openCalls),
    );
    if (parts.processMetrics) {
      // Its event loop samples are replaced by `LagMetrics`, so prom-client only needs to sample rarely.
      collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: 60_000 });
      for (const name of PROCESS_METRICS) this.#registry.removeSingleMetric(name);
      this.#process = new ProcessMetrics(parts.env);
      this.#lag = new LagMetrics(parts.clock);
      this.#lag.register(this.#registry);
    }
  }

  #registerPd({ pd }: StoreMetricsParts): void {
    this.#gauge('tikv_pd_pending_tso_request_total', 'Number of pending timestamp (TSO) requests', [], (set) => {
      set({}, pd.tsoStats.waiting);
    });
    this.#counter('tikv_pd_reconnect_total', 'Number of attempts to find the PD leader', ['type'], (set) => {
      for (const [type, count] of Object.entries(pd.leaderSearches)) set({ type }, count);
    });
  }

  #registerCpu({ clock, cpuSeconds, env: { machine }, sharesProcess, pushDown }: StoreMetricsParts): void {
    this.#gauge(
      'tikv_server_cpu_cores_quota',
      'CPU cores that the process may use, given its cgroup limit',
      [],
      (set) => {
        if (machine !== undefined) set({}, machine.cpuQuota());
      },
    );
    if (cpuSeconds === undefined) return;
    let othersSeconds = 0;
    const threads =
      'CPU time of the event loop, of the reader threads and, if the store has its own process, of all other threads';
    this.#counter('tikv_thread_cpu_seconds_total', threads, ['name'], (set) => {
      const loopSeconds = cpuSeconds();
      set({ name: 'event-loop' }, loopSeconds);
      const readerSeconds = pushDown.readers.totals.cpuMs / 1000;
      if (readerSeconds > 0) set({ name: 'unified_read_po' }, readerSeconds);
      if (machine === undefined || sharesProcess) return;
      // The two clocks are not read at the same instant, and Prometheus would take any decrease for a restart.
      othersSeconds = Math.max(othersSeconds, machine.processCpuSeconds() - loopSeconds - readerSeconds);
      set({ name: 'background' }, othersSeconds);
    });
    let last = { seconds: cpuSeconds(), atMs: clock.monotonicMs() };
    const help = 'CPU usage since the previous scrape, in percent of one core';
    this.#gauge('tikv_storage_process_stat_cpu_usage', help, [], (set) => {
      const now = { seconds: cpuSeconds(), atMs: clock.monotonicMs() };
      const passedMs = now.atMs - last.atMs;
      set({}, passedMs > 0 ? Math.round(((now.seconds - last.seconds) * 100_000) / passedMs) : 0);
      last = now;
    });
  }

  #registerTrend(heartbeat: StoreHeartbeat): void {
    this.#gauge(
      'tikv_raftstore_slow_trend',
      'Rate of change of the disk sync latency, as reported to PD',
      [],
      (set) => {
        set({}, heartbeat.trend?.causeRate ?? 0);
      },
    );
    this.#gauge(
      'tikv_raftstore_slow_trend_result',
      'Rate of change of the request throughput, as reported to PD',
      [],
      (set) => {
        set({}, heartbeat.trend?.resultRate ?? 0);
      },
    );
    this.#gauge(
      'tikv_raftstore_slow_trend_result_value',
      'Requests per second in the slow trend reported to PD',
      [],
      (set) => {
        set({}, heartbeat.trend?.resultValue ?? 0);
      },
    );
  }

  #registerConfig(config: OnlineConfig): void {
    this.#gauge('tikv_config_raftstore', 'Config information of raftstore', ['name'], (set) => {
      const { current } = config;
      set({ name: 'raft_entry_max_size' }, current['raftstore.raft-entry-max-size']);
      set({ name: 'pd_heartbeat_tick_interval' }, current['raftstore.pd-heartbeat-tick-interval'] / 1000);
      set({ name: 'pd_store_heartbeat_tick_interval' }, current['raftstore.pd-store-heartbeat-tick-interval'] / 1000);
    });
    this.#gauge('tikv_config_flow_control', 'Config information of flow control', ['name'], (set) => {
      const { current } = config;
      for (const name of [
        'l0-files-threshold',
        'memtables-threshold',
        'soft-pending-compaction-bytes-limit',
      ] as const) {
        set({ name: name.replaceAll('-', '_') }, current[`storage.flow-control.${name}`]);
      }
    });
  }

  #gauge(name: string, help: string, labelNames: string[], read: Collect): void {
    new Gauge({
      name,
      help,
      labelNames,
      registers: [this.#registry],
      collect() {
        read((labels, value) => this.set(labels, value));
      },
    });
  }

  #counter(name: string, help: string, labelNames: string[], read: Collect): void {
    new Counter({
      name,
      help,
      labelNames,
      registers: [this.#registry],
      collect() {
        this.reset();
        read((labels, value) => this.inc(labels, value));
      },
    });
  }

  async text(): Promise<string> {
    const {
      requests,
      txn,
      raft,
      heartbeat,
      feed,
      replication,
      encryption,
      flow,
      memory,
      memoryGuard,
      safeTs,
      clock,
      resources,
    } = this.#parts;
    const errors = requests.regionErrors();
    const byStatus = totals(
      errors.map(({ type, status, count }) => [
        `type="${READS.test(type) ? 'snapshot' : 'write'}",status="${status}"`,
        count,
      ]),
    );
    const ofCommands = errors.filter(({ type }) => type.startsWith('kv_') && !READS.test(type));
    const byCommand = totals(ofCommands.map(({ type, count }) => [`type="${COMMANDS[type] ?? type.slice(3)}"`, count]));
    const parts = [
      `${await this.#registry.metrics()}\n${requests.text(this.#parts.pushDown.steps)}${txn.text(byCommand)}`,
      readMetrics(replication.kv.reads, txn.earlyReads),
      readerMetrics(this.#parts.pushDown.readers),
      resolvedTsMetrics(replication.store.replicas.all(), safeTs, clock.wallMs()),
      feedMetrics(feed, feed.quotaBytes, clock.wallMs()),
      engineMetrics(replication.engine, { written: replication.store.written, read: heartbeat.read }),
      this.#stalls.text(),
      this.#process?.text() ?? '',
      raft.text(replication.store, replication.sent, byStatus),
      memoryMetrics(memory.budget, memoryGuard, replication),
      await this.#encryption.text(encryption),
      this.#parts.repair.metrics(),
      flowControlMetrics(flow),
      resourceMetrics(resources),
      this.#parts.background.text(),
      this.status.text(),
    ];
    return parts.join('');
  }

  close(): void {
    this.#lag?.close();
    this.#registry.clear();
  }
}

/** Adds up the counts that have the same labels. */
function totals(counts: readonly (readonly [labels: string, count: number])[]): Sample[] {
  const sums = new Map<string, number>();
  for (const [labels, count] of counts) sums.set(labels, (sums.get(labels) ?? 0) + count);
  return [...sums];
}
