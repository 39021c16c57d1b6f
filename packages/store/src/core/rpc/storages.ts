/** Opens the raw and the transactional storage, which execute commands on the same regions. */

import { type Logger, throttledLog } from '@tessera/base';
import type { GcSafePoints } from '@tessera/codec';
import { LsmEngine, WriteBatch } from '@tessera/engine';
import type { Env } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import {
  CausalTs,
  type CausalTsConfig,
  DATA_FAMILIES,
  defaultPessimisticTxnConfig,
  type FlowControlConfig,
  FlowControlledKv,
  type GcConfig,
  type MaxTsConfig,
  MaxTsLimit,
  type PessimisticTxnConfig,
  RawStorage,
  TxnStorage,
} from '@tessera/storage';
import { backgroundWriteRate, maxKeyBytes } from '../../config/engine-options.ts';
import type { StoreConfig } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import { apiOf } from '../../config/storage-api.ts';
import type { ClusterState } from '../common/cluster-state.ts';
import type { Observers } from '../common/observers.ts';
import type { StoreOptions } from '../common/store-options.ts';
import { PushDown } from '../coprocessor/push-down.ts';
import type { BackgroundMetrics } from '../metrics/background-metrics.ts';
import type { Replicated } from '../raft/replicate.ts';
import type { StoreMemory } from '../resources/store-memory.ts';
import type { Storages } from './command.ts';
import { coprocessorLimits, openReaderPool, openReadPool } from './read-limits.ts';
import { openResourceControl } from './resource-groups.ts';

const PD_TIMEOUT_MS = 5000;

export interface OpenedStorages extends Storages {
  /** Returns a timestamp that is above all earlier writes to this store's regions, and below all its later writes. */
  readonly timestamp: () => Promise<bigint>;
}

export interface StoragesOptions {
  readonly env: Env;
  readonly online: OnlineConfig;
  readonly pd: PdClient;
  readonly log: Logger;
  readonly observers: Observers;
  readonly background: BackgroundMetrics;
  readonly options: StoreOptions;
  readonly clusterState: ClusterState;
  readonly memory: StoreMemory;
}

/** Disposing `parts` closes everything that was opened. */
export function openStorages(
  { env, online, pd, log, observers, background, options, clusterState, memory }: StoragesOptions,
  { kv: regions, store, engine, gc: engineGc, thresholds }: Replicated,
  parts: AsyncDisposableStack,
): OpenedStorages {
  const { clock, tasks } = env;
  const api = apiOf(online.current);
  const kv = new FlowControlledKv({
    kv: regions,
    clock,
    config: flowControlOf(online.current),
    signals: () => engine.signals(),
  });
  parts.defer(async () => kv.close());
  const maxKeySizeBytes = maxKeyBytes(online.current);
  const resources = openResourceControl(env, { online, pd, log }, parts);
  const readPool = openReadPool(env, online, resources);
  const causalTs = new CausalTs({
    clock,
    log: log.child({ name: 'causal-ts' }),
    allocate: (count) => pd.getTimestamps(count, { timeoutMs: PD_TIMEOUT_MS }),
    config: causalTsOf(online.current),
    renewed: (renewal) => background.timestampsRenewed(renewal),
  });
  parts.defer(async () => causalTs.close());
  const syncedTerm = (regionId: number): number => txn.syncedTerm(regionId);
  const requestLog = throttledLog(log, clock);
  const driver = { kv, clock, tasks, log: requestLog, readPool, api, maxKeySizeBytes };
  const txnWriteMark = (regionId: number): string | undefined => {
    const [term, mark] = [syncedTerm(regionId), txn.concurrency.valueWrites.markOf(regionId)];
    // In another term, another leader may have written.
    return term === 0 || mark === undefined ? undefined : `${term}/${mark}`;
  };
  const storage = new RawStorage({ ...driver, versions: { causalTs, syncedTerm }, txnWriteMark });
  // A new leader must write at timestamps above all those of the previous leader.
  const timestamp = (): Promise<bigint> => (api === 'V2' ? causalTs.flush() : pd.getTimestamp());
  const pessimistic = defaultPessimisticTxnConfig();
  const txn = new TxnStorage({
    ...driver,
    timestamp,
    pessimistic,
    gcThreshold: thresholds.threshold,
    lockMemory: memory.locks,
    writingBytesMax: online.current['storage.scheduler-pending-write-threshold'],
    direct: kv.direct,
  });
  parts.defer(async () => txn.close());
  const maxTs: MaxTsConfig = maxTsOf(online.current);
  const limit = new MaxTsLimit({
    clock,
    log: log.child({ name: 'max-ts' }),
    timestamp: async () => {
      const ts = await pd.getTimestamp({ timeoutMs: PD_TIMEOUT_MS });
      // The PD of an embedded database is never rebuilt.
      if (options.embedded === undefined) clusterState.learnTimestamp(ts, clock.wallMs());
      return ts;
    },
    pauseMs: () => {
      const time = pd.tsoTime;
      return time === undefined || time.isClockBehind ? 0 : Math.max(0, time.physicalMs - time.calendarMs);
    },
    config: maxTs,
  });
  txn.concurrency.limit = limit;
  limit.start();
  parts.defer(async () => limit.close());
  const gc: GcConfig = { batchKeys: 0, maxWriteBytesPerSec: 0, compactionFilter: false, isPaused: false };
  const destroyRange = async (lower: Uint8Array, upper: Uint8Array): Promise<void> => {
    for (const cf of DATA_FAMILIES) if (engine instanceof LsmEngine) await engine.deleteFilesInRange(cf, lower, upper);
    const batch = new WriteBatch(256);
    for (const cf of DATA_FAMILIES) batch.deleteRange(cf, lower, upper);
    store.beforeWrite();
    engine.write(batch);
    await engine.flush();
  };
  const safePoints = (): Promise<GcSafePoints> => thresholds.poll();
  const learned = (safe: GcSafePoints): void => engineGc.advance(safe);
  txn.openGc({ clock, log: log.child({ name: 'gc' }), safePoints, learned, destroyRange, config: gc }).start();
  observers.add(txn.observer);
  // Report the leaders that were elected before the observer was added.
  for (const { region, peerId, isLeader, term } of store.replicas.all()) {
    if (isLeader) txn.observer.leaderChanged(region, peerId, peerId, term);
  }
  online.subscribe((changed) => {
    storage.maxKeySizeBytes = maxKeyBytes(changed);
    txn.maxKeySizeBytes = maxKeyBytes(changed);
    kv.controller.configure(flowControlOf(changed));
    engineGc.configure(changed);
    if (engine instanceof LsmEngine) engine.setRateBytesPerSec(backgroundWriteRate(changed));
    configurePessimistic(pessimistic, txn, changed);
    Object.assign(maxTs, maxTsOf(changed));
    gc.isPaused = changed['gc.ratio-threshold'] < 0;
    gc.batchKeys = changed['gc.batch-keys'];
    gc.maxWriteBytesPerSec = changed['gc.max-write-bytes-per-sec'];
    gc.compactionFilter = changed['gc.enable-compaction-filter'] && engine instanceof LsmEngine;
  });
  const bucketsOf = (regionId: number) => store.replicas.get(regionId)?.buckets;
  const readers = openReaderPool(
    { ...env, log: requestLog },
    online,
    engine,
    memory.readers,
    options.prefersReaders === true,
  );
  parts.defer(() => readers.close());
  const coprocessor = new PushDown({
    ...env,
    readers,
    limits: coprocessorLimits(online, memory.coprocessor),
    bucketsOf,
  });
  return { storage, txn, flow: kv, resources, coprocessor, timestamp, requestLog };
}

function maxTsOf(config: StoreConfig): MaxTsConfig {
  return {
    maxDriftMs: config['storage.max-ts.max-drift'],
    syncIntervalMs: config['storage.max-ts.cache-sync-interval'],
    refuses: config['storage.max-ts.action-on-invalid-update'] !== 'log',
  };
}

function causalTsOf(config: StoreConfig): CausalTsConfig {
  return {
    renewIntervalMs: config['causal-ts.renew-interval'],
    batchMin: config['causal-ts.renew-batch-min-size'],
    batchMax: config['causal-ts.renew-batch-max-size'],
    aheadMs: config['causal-ts.alloc-ahead-buffer'],
  };
}

function flowControlOf(config: StoreConfig): FlowControlConfig {
  return {
    enable: config['storage.flow-control.enable'],
    memtablesThreshold: config['storage.flow-control.memtables-threshold'],
    l0FilesThreshold: config['storage.flow-control.l0-files-threshold'],
    softPendingCompactionBytesLimit: config['storage.flow-control.soft-pending-compaction-bytes-limit'],
    hardPendingCompactionBytesLimit: config['storage.flow-control.hard-pending-compaction-bytes-limit'],
  };
}

function configurePessimistic(config: PessimisticTxnConfig, txn: TxnStorage, changed: StoreConfig): void {
  config.waitForLockTimeoutMs = changed['pessimistic-txn.wait-for-lock-timeout'];
  config.wakeUpDelayMs = changed['pessimistic-txn.wake-up-delay-duration'];
  config.pipelined = changed['pessimistic-txn.pipelined'];
  config.inMemory = changed['pessimistic-txn.in-memory'];
  config.peerSizeLimitBytes = changed['pessimistic-txn.in-memory-peer-size-limit'];
  config.instanceSizeLimitBytes = changed['pessimistic-txn.in-memory-instance-size-limit'];
  // An edge of the wait-for graph expires after the maximum lock wait time.
  txn.detector.ttlMs = config.waitForLockTimeoutMs;
}
