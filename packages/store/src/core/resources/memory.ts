/** Divides the store's memory limit at startup, monitors the usage at runtime, and exports it as metrics. */

import { formatSize, type Logger } from '@tessera/base';
import { type KvEngine, LsmEngine } from '@tessera/engine';
import type { Env, MemoryBudget, MemoryShare } from '@tessera/env';
import { family, type Sample } from '@tessera/profiling/metrics';
import type { RaftLog } from '@tessera/raft-log';
import type { RaftStoreApi } from '@tessera/raftstore';
import type { StoreConfig } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import { machineOf } from './config-validation.ts';
import { type Caches, MemoryGuard } from './memory-guard.ts';
import { described, divideMemory, type MemoryParts, type MemoryPlan } from './memory-plan.ts';

/** With large values, a backup and a compaction together take about half of a budget of this size. */
const FURTHER_THREAD_BUDGET_BYTES = 256 * 1024 * 1024;

/** The components that have caches. */
interface Consumers {
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
  readonly store: RaftStoreApi;
}

export interface ResolvedMemory {
  /** The configuration with the sizes derived from the limit. */
  readonly config: StoreConfig;
  /** Undefined if there is no limit. */
  readonly plan: MemoryPlan | undefined;
}

/** Throws ConfigError if the configured sizes exceed the configured limit. */
export function planMemory(env: Env, config: StoreConfig, log: Logger, isEmbedded: boolean): ResolvedMemory {
  if (env.memory === undefined && config['memory-usage-limit'] === 0) return { config, plan: undefined };
  const divided = divideMemory(config, machineOf(env, isEmbedded));
  for (const warning of divided.warnings) log.warn?.(warning);
  const { limitBytes, parts } = divided.plan;
  log.info?.('memory', { limit: formatSize(limitBytes), parts: described(parts) });
  return divided;
}

/** Starts monitoring memory, if the environment can report its usage. */
export function guardMemory(
  { memory, clock, helpers }: Env,
  plan: MemoryPlan | undefined,
  budget: MemoryBudget,
  online: OnlineConfig,
  log: Logger,
): MemoryGuard | undefined {
  if (memory === undefined || plan === undefined) return undefined;
  if (budget.limitBytes < FURTHER_THREAD_BUDGET_BYTES) helpers.stayWithinLimit?.();
  const guard = new MemoryGuard({
    clock,
    memory,
    log,
    plan,
    budget,
    collectInHelpers: () => helpers.collectGarbage?.(),
    get evictRatio(): number {
      return online.current['raftstore.evict-cache-on-memory-ratio'];
    },
  });
  guard.start();
  return guard;
}

/** Lets the caches follow the configuration and, if there is a guard, give way to work. */
export function manageCaches(
  guard: MemoryGuard | undefined,
  online: OnlineConfig,
  { engine, raftLog }: Consumers,
): void {
  const lsm = engine instanceof LsmEngine ? engine : undefined;
  const caches: Caches = {
    usedBytes: () => raftLog.cache.bytes + (lsm === undefined ? 0 : lsm.cache.usedBytes + lsm.options.arenas.freeBytes),
    raftCacheBytes: () => raftLog.cache.bytes,
    evictRaftCache: () => raftLog.evictCache(),
    resize: ({ blocks, raftEntries, freeMemtables }) => {
      lsm?.cache.resize(blocks);
      lsm?.options.arenas.shrink(freeMemtables);
      raftLog.resizeCache(raftEntries);
    },
    trimFreeMemtables: () => lsm?.options.arenas.trim() ?? 0,
  };
  online.subscribe((changed) => {
    const bytes = changed['storage.block-cache.capacity'];
    if (guard === undefined) lsm?.cache.resize(bytes);
    else guard.manage(caches, bytes);
  });
}

/** Returns the memory of each share and cache, by name. */
export function memoryHolders(budget: MemoryBudget, { engine, raftLog }: Consumers): [name: string, bytes: number][] {
  return [
    ...budget.shares.map(({ name, usedBytes }): [string, number] => [name, usedBytes]),
    ['block cache', engine instanceof LsmEngine ? engine.cache.usedBytes : 0],
    ['raft entry cache', raftLog.cache.bytes],
  ];
}

export function memoryMetrics(budget: MemoryBudget, guard: MemoryGuard | undefined, consumers: Consumers): string {
  const { store, raftLog } = consumers;
  const label = (name: string): string => `holder="${name.replaceAll(' ', '_')}"`;
  const byShare = (value: (share: MemoryShare) => number): Sample[] =>
    budget.shares.map((share) => [label(share.name), value(share)]);
  const { pressure } = store;
  const always = [
    family(
      'tessera_memory_held_bytes',
      'gauge',
      'Memory that each kind of work has reserved, and that each cache holds',
      memoryHolders(budget, consumers).map(([name, bytes]) => [label(name), bytes]),
    ),
    family(
      'tessera_memory_waiting',
      'gauge',
      'Number of reservations that are waiting for memory',
      byShare((share) => share.waiting),
    ),
    family(
      'tessera_memory_waits_total',
      'counter',
      'Number of reservations that have had to wait for memory',
      byShare((share) => share.waits),
    ),
    family('tikv_raft_entries_caches', 'gauge', 'Size of the raft entry cache in bytes', [['', raftLog.cache.bytes]]),
    family('tikv_server_raft_append_rejects', 'counter', 'Number of raft appends rejected because of memory pressure', [
      ['', pressure.appendsRejected],
    ]),
    family('tessera_memory_writes_refused_total', 'counter', 'Number of writes rejected because of memory pressure', [
      ['', pressure.writesRejected],
    ]),
  ];
  if (guard === undefined) return always.join('');
  const { limitBytes, highWaterBytes, parts } = guard.plan;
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
    family('tessera_memory_budget_bytes', 'gauge', 'Memory that is available to reservations and caches', [
      ['', budget.limitBytes - guard.withheldBytes],
    ]),
    family('tessera_memory_high_water_bytes', 'gauge', 'Memory usage above which garbage is collected and work waits', [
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
