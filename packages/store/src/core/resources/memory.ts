/** Divides the store's memory limit at startup, monitors the usage at runtime, and exports it as metrics. */

import { formatSize, type Logger } from '@tessera/base';
import { type KvEngine, LsmEngine } from '@tessera/engine';
import type { Env } from '@tessera/env';
import { family, type Sample } from '@tessera/profiling/metrics';
import type { RaftLog } from '@tessera/raft-log';
import type { RaftStoreApi } from '@tessera/raftstore';
import type { StoreConfig } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import { described, divideMemory, type MemoryBudget, type MemoryParts } from './memory-budget.ts';
import { MemoryGuard } from './memory-guard.ts';

/** The components whose memory the guard measures and limits. */
interface Consumers {
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly store: RaftStoreApi;
}

export interface ResolvedMemory {
  /** The configuration with the sizes derived from the limit. */
  readonly config: StoreConfig;
  /** Undefined if there is no limit. */
  readonly budget: MemoryBudget | undefined;
}

/** Throws ConfigError if the configured sizes exceed the configured limit. */
export function resolveMemoryBudget({ memory, helpers }: Env, config: StoreConfig, log: Logger): ResolvedMemory {
  if (memory === undefined && config['memory-usage-limit'] === 0) return { config, budget: undefined };
  const machine = { totalBytes: memory?.totalBytes ?? Number.POSITIVE_INFINITY, helperThreads: helpers.threads ?? 0 };
  const divided = divideMemory(config, machine);
  for (const warning of divided.warnings) log.warn?.(warning);
  const { limitBytes, parts } = divided.budget;
  log.info?.('memory', { limit: formatSize(limitBytes), parts: described(parts) });
  return divided;
}

/** Starts monitoring memory, if the environment can report its usage. */
export function guardMemory(
  { memory, clock }: Env,
  budget: MemoryBudget | undefined,
  online: OnlineConfig,
  { engine, raftLog, store }: Consumers,
  log: Logger,
): MemoryGuard | undefined {
  const setBlockCacheBytes = (bytes: number): void => {
    if (engine instanceof LsmEngine) engine.cache.resize(bytes);
  };
  let guard: MemoryGuard | undefined;
  if (memory !== undefined && budget !== undefined) {
    guard = new MemoryGuard({
      clock,
      memory,
      log,
      budget,
      get evictRatio(): number {
        return online.current['raftstore.evict-cache-on-memory-ratio'];
      },
      get rejectRatio(): number {
        return online.current['server.reject-messages-on-memory-ratio'];
      },
      users: {
        raftCacheBytes: () => raftLog.cache.bytes,
        raftBytes: () => store.replicas.memoryBytes,
        evictRaftCache: () => raftLog.evictCache(),
        setBlockCacheBytes,
        trimFreeMemtables: () => {
          if (engine instanceof LsmEngine) engine.options.arenas.trim();
        },
        hold: (rejectAppends, rejectWrites) => Object.assign(store.pressure, { rejectAppends, rejectWrites }),
      },
    });
    guard.start();
  }
  online.subscribe((changed) => {
    const bytes = changed['storage.block-cache.capacity'];
    if (guard === undefined) setBlockCacheBytes(bytes);
    else guard.setCacheBytes(bytes);
  });
  return guard;
}

export function memoryMetrics(guard: MemoryGuard | undefined, { store, raftLog }: Consumers): string {
  const { pressure } = store;
  const always = [
    family('tikv_raft_entries_caches', 'gauge', 'Size of the raft entry cache in bytes', [['', raftLog.cache.bytes]]),
    family('tikv_server_raft_append_rejects', 'counter', 'Number of raft appends rejected because of memory pressure', [
      ['', pressure.appendsRejected],
    ]),
    family('tessera_memory_writes_refused_total', 'counter', 'Number of writes rejected because of memory pressure', [
      ['', pressure.writesRejected],
    ]),
  ];
  if (guard === undefined) return always.join('');
  const { limitBytes, highWaterBytes, parts } = guard.budget;
  const names = Object.keys(parts) as (keyof MemoryParts)[];
  return [
    ...always,
    family('tikv_server_memory_usage', 'gauge', 'Resident memory of the process', [['', guard.usedBytes]]),
    family('tikv_server_memory_quota_bytes', 'gauge', 'Effective value of memory-usage-limit', [['', limitBytes]]),
    family(
      'tikv_raft_entries_evict_bytes',
      'counter',
      'Bytes evicted from the raft entry cache because of memory pressure',
      [['', guard.evictedBytes]],
    ),
    family('tessera_memory_high_water_bytes', 'gauge', 'Memory usage above which work may be rejected', [
      ['', highWaterBytes],
    ]),
    family('tessera_memory_peak_bytes', 'gauge', 'Peak sampled resident memory of the process', [
      ['', guard.peakBytes],
    ]),
    family('tessera_memory_collections_total', 'counter', 'Number of garbage collections forced by memory pressure', [
      ['', guard.collections],
    ]),
    family(
      'tessera_memory_part_bytes',
      'gauge',
      'Share of memory-usage-limit assigned to each component, in bytes',
      names.map((name): Sample => [`part="${name}"`, parts[name]]),
    ),
  ].join('');
}
