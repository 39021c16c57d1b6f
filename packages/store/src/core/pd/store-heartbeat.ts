/**
 * Sends the store heartbeat to PD, every 10 s by default. Nothing is queued while PD is down, because the next
 * heartbeat reports the current state.
 */

import { describeError, type Logger } from '@tessera/base';
import { encodeStoreReport, type Notices } from '@tessera/codec/store-report';
import { type Clock, type DiskHealth, setTick, type Timer } from '@tessera/env';
import { type PdClient, PdError } from '@tessera/pd-client';
import * as pdpb from '@tessera/proto/pdpb';
import type { SplitLimitsInit, StoreLoadInit } from '@tessera/proto/tesseraload';
import {
  type OpenedRaftStore,
  type RaftStoreApi,
  type SentSnapshot,
  SlowTrend,
  type StoreReads,
} from '@tessera/raftstore';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import type { DiskGuard } from '../resources/disk-guard.ts';
import type { LoadReporter } from './load-reporter.ts';
import { hotPeers, queryStats } from './read-traffic.ts';
import type { ReplicationModes } from './replication-mode.ts';

export interface StoreHeartbeatOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly pd: PdClient;
  readonly space: Pick<DiskGuard, 'capacityBytes' | 'availableBytes' | 'usedBytes'>;
  readonly storeId: number;
  readonly startSeconds: number;
  /** Cumulative CPU time, or undefined if it is not measured. */
  readonly cpuSeconds: (() => number) | undefined;
  readonly background: BackgroundMetrics;
  /** Undefined in an embedded database that serves no console. */
  readonly load: LoadReporter | undefined;
  /** Reports the corrupt files and quarantined replicas. */
  readonly repair: { stats(): pdpb.StoreStatsInit };
  /** Returns the totals since startup. */
  written(): { readonly bytes: number; readonly keys: number };
  /** Returns the read statistics since the last call. */
  takeReads(): StoreReads;
  takeLoad(): StoreLoadInit;
  regions(): { readonly count: number; readonly busy: boolean };
  readonly diskHealth: DiskHealth;
  /** Returns the expiry of the certificates and the settings that are not enforced, for the console. */
  notices(): Notices;
  isStopping(): boolean;
  splitLimits(): SplitLimitsInit;
  /** Called after a loss of raft log entries. Rejects unless PD agrees on the regions that have no other voter. */
  confirmOnlyVoters(): Promise<void>;
  /** Records in PD a loss of writes that the store has found while running. The only voters serve again after it. */
  recordLoss(): Promise<void>;
  /** Called before a plan of an unsafe recovery takes effect. If it rejects, the plan is dropped, and PD repeats it. */
  beforeUnsafeRecovery(): Promise<void>;
  readonly snapshots: {
    readonly sendingCount: number;
    readonly receivingCount: number;
    readonly applyingCount: number;
    takeSent(): readonly SentSnapshot[];
  };
  /** Returns the slow score since the last call, from 1 (healthy) to 100. */
  slowScore(): number;
  /** Returns the mean sync latency in the period that {@link slowScore} last evaluated. */
  syncMs(): number | undefined;
  readonly recovery: OpenedRaftStore['recovery'];
  readonly replication: Pick<ReplicationModes, 'status' | 'applyStatus' | 'isAwaited'>;
  readonly amnesia: Pick<
    RaftStoreApi['amnesia'],
    'position' | 'peerCount' | 'counts' | 'suspectsAllIds' | 'boundSuspectIds'
  >;
  /** Called after each successful heartbeat. */
  onResponse(): void;
  /** Called when PD has permanently removed this store. */
  onTombstone(): void;
}

interface Counters {
  readonly bytes: number;
  readonly keys: number;
  readonly cpuSeconds: number;
  readonly atSeconds: number;
}

/**
 * The heartbeat interval during an unsafe recovery or a replication mode change. Each step of those waits for a
 * heartbeat from every store.
 */
const URGENT_INTERVAL_MS = 1000;
/** How long the short interval stays in effect after the last recovery plan. */
const RECOVERY_MS = 60_000;

/** The name under which the event loop's CPU usage is reported. TiKV reports its thread pools here. */
const CPU_KEY = 'store-loop';

export class StoreHeartbeat {
  sent = 0;
  failed = 0;
  /** The total of the reads that heartbeats have reported. */
  readonly read = { bytes: 0, keys: 0 };
  readonly #options: StoreHeartbeatOptions;
  #intervalMs = 10_000;
  #timer: Timer | undefined;
  /** The counters at the last heartbeat. The next heartbeat reports the difference. */
  #reported: Counters;
  #closed = false;
  #isRemoved = false;
  /** Whether the state has changed since the last heartbeat in a way that PD should learn of immediately. */
  #isOutdated = false;
  readonly #trend = new SlowTrend();
  /** The slow trend that was last reported to PD. */
  trend: pdpb.SlowTrendInit | undefined;
  /** The report that PD requested with its last recovery plan. */
  #report: pdpb.StoreReportInit | undefined;
  #plannedMs = Number.NEGATIVE_INFINITY;

  constructor(options: StoreHeartbeatOptions) {
    this.#options = options;
    this.#reported = this.#written();
  }

  get intervalMs(): number {
    return this.#intervalMs;
  }

  /** Takes effect immediately: a pending heartbeat is rescheduled with the new interval. */
  set intervalMs(intervalMs: number) {
    if (intervalMs === this.#intervalMs) return;
    this.#intervalMs = intervalMs;
    if (this.#timer === undefined) return;
    this.#timer.cancel();
    this.#arm();
  }

  /**
   * Resolves when the first heartbeat has succeeded or failed, or `signal` aborts. Later heartbeats are sent
   * automatically.
   */
  async start(signal?: AbortSignal): Promise<void> {
    this.#timer = undefined;
    this.#isOutdated = false;
    try {
      const storeReport = this.#report;
      const { replication } = this.#options;
      const load = this.#options.takeLoad();
      const options = { timeoutMs: this.intervalMs, signal, load, storeReport, drAutosyncStatus: replication.status };
      const { recoveryPlan, replicationStatus } = await this.#options.pd.storeHeartbeat(this.#stats(), options);
      this.sent++;
      if (this.#report === storeReport) this.#report = undefined;
      if (recoveryPlan !== undefined) await this.#executePlan(recoveryPlan);
      await replication.applyStatus(replicationStatus);
      this.#options.onResponse();
      const { amnesia, pd } = this.#options;
      const isWithholding = amnesia.suspectsAllIds;
      if (isWithholding) await this.#options.confirmOnlyVoters();
      await this.#options.recordLoss();
      if (isWithholding) {
        amnesia.boundSuspectIds(await pd.allocId(1, { timeoutMs: this.intervalMs, signal }));
      }
    } catch (error) {
      this.failed++;
      this.#onFailure(error);
    }
    if (!this.#closed) this.#arm();
  }

  /** Sends the next heartbeat now, or as soon as the one in flight has finished. */
  expedite(): void {
    this.#isOutdated = true;
    if (this.#timer === undefined || this.#closed) return;
    this.#timer.cancel();
    this.#arm();
  }

  #arm(): void {
    const { clock, replication } = this.#options;
    const isAwaited = clock.monotonicMs() - this.#plannedMs < RECOVERY_MS || replication.isAwaited;
    const delayMs = isAwaited ? Math.min(URGENT_INTERVAL_MS, this.#intervalMs) : this.#intervalMs;
    this.#timer = setTick(clock, this.#isOutdated ? 0 : delayMs, () => void this.start());
  }

  async #executePlan(borrowed: pdpb.RecoveryPlan): Promise<void> {
    const plan = pdpb.RecoveryPlan.decode(pdpb.RecoveryPlan.encode(borrowed));
    this.#plannedMs = this.#options.clock.monotonicMs();
    // Only these steps make a region serve again.
    if (plan.demotes.length + plan.creates.length > 0) await this.#options.beforeUnsafeRecovery();
    if (this.#closed) return;
    this.#options.recovery.start(plan, (report) => {
      this.#report = report;
    });
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  #written(): Counters {
    const { cpuSeconds, written } = this.#options;
    return {
      ...written(),
      cpuSeconds: cpuSeconds?.() ?? 0,
      atSeconds: Math.floor(this.#options.clock.wallMs() / 1000),
    };
  }

  #onFailure(error: unknown): void {
    if (this.#closed) return;
    const { log, onTombstone } = this.#options;
    log.warn?.('store heartbeat failed', { error: describeError(error) });
    if (error instanceof PdError && error.type === pdpb.ErrorType.STORE_TOMBSTONE) {
      this.#isRemoved = true;
      onTombstone();
    }
  }

  /** Whether PD has responded that it has permanently removed this store. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  #stats(): pdpb.StoreStatsInit {
    const { storeId, startSeconds, regions, snapshots, takeReads, space, amnesia, diskHealth } = this.#options;
    const last = this.#reported;
    const now = this.#written();
    this.#reported = now;
    const reads = takeReads();
    this.read.bytes += reads.bytesRead;
    this.read.keys += reads.keysRead;
    const sent = snapshots.takeSent();
    this.#options.background.snapshotsSent(sent);
    const { count, busy } = regions();
    const slowScore = Math.round(this.#options.slowScore());
    const requests = reads.queries.reduce((sum, queries) => sum + queries, 0);
    const perSecond = requests / Math.max(1, now.atSeconds - last.atSeconds);
    this.trend = this.#trend.round(this.#options.syncMs(), perSecond);
    const { condition, directory, delayMs } = diskHealth;
    return {
      storeId,
      capacity: space.capacityBytes,
      available: space.availableBytes,
      usedSize: space.usedBytes(),
      regionCount: count,
      ...this.#options.repair.stats(),
      sendingSnapCount: snapshots.sendingCount,
      receivingSnapCount: snapshots.receivingCount,
      applyingSnapCount: snapshots.applyingCount,
      snapshotStats: sent.map(snapshotStat),
      isBusy: busy || condition === 'stalled',
      isStopping: this.#options.isStopping(),
      splitLimits: this.#options.splitLimits(),
      // Raft and apply run on the same event loop.
      isApplyBusy: busy,
      startTime: startSeconds,
      slowScore,
      slowTrend: this.trend,
      bytesWritten: now.bytes - last.bytes,
      keysWritten: now.keys - last.keys,
      bytesRead: reads.bytesRead,
      keysRead: reads.keysRead,
      queryStats: queryStats(reads),
      cpuUsages: cpuUsages(last, now),
      opLatencies: encodeStoreReport({
        logPosition: amnesia.position,
        recoveringPeers: amnesia.peerCount,
        logLosses: amnesia.counts['corrupt-log'] + amnesia.counts['older-copy'],
        diskFault: condition === 'healthy' ? undefined : { condition, directory, delayMs },
        notices: this.#options.notices(),
        load: this.#options.load?.take(),
      }),
      peerStats: hotPeers(reads, now.atSeconds - last.atSeconds),
      interval: { startTimestamp: last.atSeconds, endTimestamp: now.atSeconds },
    };
  }
}

function snapshotStat({ regionId, generateMs, sendMs, sizeBytes }: SentSnapshot): pdpb.SnapshotStatInit {
  return {
    regionId,
    transportSize: sizeBytes,
    generateDurationSec: Math.round(generateMs / 1000),
    sendDurationSec: Math.round(sendMs / 1000),
    totalDurationSec: Math.round((generateMs + sendMs) / 1000),
  };
}

/** Returns the CPU usage in percent of one core. */
function cpuUsages(last: Counters, now: Counters): pdpb.RecordPairInit[] {
  const seconds = now.atSeconds - last.atSeconds;
  if (now.cpuSeconds === 0 || seconds <= 0) return [];
  return [{ key: CPU_KEY, value: Math.round((100 * (now.cpuSeconds - last.cpuSeconds)) / seconds) }];
}
