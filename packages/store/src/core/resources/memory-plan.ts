/**
 * Divides `memory-usage-limit`. The memory that remains after the fixed overhead of the process is the store's budget
 * (`store-memory.ts`). The memtables and the caches are sized so that they leave part of it to requests even when they
 * are full. Sizes that the operator has set are kept, and the other sizes are adjusted to fit. The functions are pure.
 *
 * If no limit is configured, it is 75% of the memory of the machine or cgroup, as in TiKV. An embedded database is
 * then a guest: the limit sizes its own budget, and the application may use the rest of the machine.
 */
import { formatSize } from '@tessera/base';
import { HELPER_THREAD_BYTES } from '@tessera/env';
import { ConfigError } from '../../config/config.ts';
import type { ConfigKey, StoreConfig } from '../../config/items.ts';

const MIB = 1024 * 1024;

/** The Node.js binary has 50 MiB resident. Modules and the heap add 35 MiB once the store is serving. */
const PROGRAM_BYTES = 88 * MIB;
/** Heap growth under load, uncollected garbage on and off the V8 heap, and malloc fragmentation. */
const RUNTIME_BYTES = 88 * MIB;
/**
 * With Node's defaults, V8's young generation grows to 128 MiB, and glibc keeps the memory of freed buffers. An embedded
 * database leaves this much more to them, but at most two thirds of what it can spare.
 */
const UNTUNED_BYTES_MAX = 256 * MIB;
/** A memtable's arena also holds the index of its keys. */
const ARENA_SHARE = 9 / 8;
/**
 * Flow control rejects all writes at twice the number of memtables at which it starts throttling. One more memtable is
 * active.
 */
const MEMTABLES_REFUSED = 2;
/** Shares of the memory that remains for data. A memtable is written once, but a cached block is read many times. */
const MEMTABLES_SHARE = 0.4;
const RAFT_SHARE = 0.1;
const WRITES_SHARE = 0.15;
/** TiKV's block cache gets 45% of the machine when the limit is 75%. */
const CACHE_SHARE_MAX = 0.6;
const MEMTABLE_BYTES_MIN = MIB;
/** With a smaller cache, the store spends most of its time on cache misses. */
const CACHE_BYTES_MIN = 8 * MIB;
const WRITES_BYTES_MIN = 8 * MIB;
const WRITES_BYTES_MAX = 1024 * MIB;
const RAFT_BYTES_MIN = 4 * MIB;
/** A store on a machine that is too small starts with a warning, and with a budget that fits the largest write. */
const BUDGET_BYTES_MIN = 32 * MIB;
/**
 * The default high-water mark is at least this far below the limit, or a sixth of a smaller limit. Released memory stays
 * resident until the next full collection, while raft entries arrive and helper threads allocate.
 */
const HEADROOM_BYTES_MIN = 256 * MIB;
const HEADROOM_SHARE_MAX = 1 / 6;
/** The headroom of a guest is larger, because the kernel kills a process that exceeds the machine's memory. */
const GUEST_HEADROOM_BYTES_MIN = 384 * MIB;
const GUEST_HEADROOM_SHARE_MAX = 1 / 5;
/** The pending writes of a guest need this part of their size as free memory, because rows are encoded after their call. */
export const PENDING_GROWTH: number = 1 / 2;
/** TiKV's default limit, as a share of the machine's memory. */
const MACHINE_SHARE = 0.75;

export interface MemoryParts {
  readonly program: number;
  readonly runtime: number;
  readonly helpers: number;
  readonly memtables: number;
  readonly raftEntries: number;
  readonly writes: number;
  readonly blockCache: number;
}

export interface MemoryPlan {
  readonly limitBytes: number;
  /** Whether the limit applies only to the store's own memory, and not to that of an application in the same process. */
  readonly isGuest: boolean;
  /** The resident memory that the process must not exceed. It is the limit, or the machine's memory for a guest. */
  readonly processBytes: number;
  /** Above this usage, garbage is collected, caches shrink and work waits. */
  readonly highWaterBytes: number;
  readonly parts: MemoryParts;
}

export interface MemoryMachine {
  readonly totalBytes: number;
  readonly helperThreads: number;
  /** Whether the process belongs to an application, whose settings of V8 and glibc the store cannot choose. */
  readonly isEmbedded?: boolean;
}

export interface DividedMemory {
  /** The configuration with the sizes derived from the limit. */
  readonly config: StoreConfig;
  readonly plan: MemoryPlan;
  /** Warnings for the operator. */
  readonly warnings: readonly string[];
}

/** Returns the effective `memory-usage-limit`. */
export function memoryLimit(config: StoreConfig, machineBytes: number): number {
  const wanted = config['memory-usage-limit'];
  return wanted > 0 ? Math.min(wanted, machineBytes) : Math.floor(machineBytes * MACHINE_SHARE);
}

/** Returns the size of the budget from which work reserves, and of which the caches use the rest. */
export function budgetBytesOf({ limitBytes, parts }: MemoryPlan): number {
  return Math.max(BUDGET_BYTES_MIN, limitBytes - parts.program - parts.runtime - parts.helpers);
}

/** Returns the worst-case memory use of the engine when `memtablesWaiting` memtables are waiting to be flushed. */
export function engineMemory(of: {
  readonly helperThreads: number;
  readonly memtableBytes: number;
  readonly memtablesWaiting: number;
  readonly blockCacheBytes: number;
}): Pick<MemoryParts, 'helpers' | 'memtables' | 'blockCache'> {
  return {
    helpers: of.helperThreads * HELPER_THREAD_BYTES,
    memtables: Math.ceil((of.memtablesWaiting + 1) * of.memtableBytes * ARENA_SHARE),
    blockCache: of.blockCacheBytes,
  };
}

const CACHE = 'storage.block-cache.capacity';
const MEMTABLE = 'rocksdb.defaultcf.write-buffer-size';
const HIGH_WATER = 'memory-usage-high-water';
const RAFT_CACHE = 'raft-engine.memory-limit';

/** Throws {@link ConfigError} if the configured sizes exceed the configured limit. */
export function divideMemory(config: StoreConfig, machine: MemoryMachine): DividedMemory {
  const { helperThreads, totalBytes } = machine;
  const wanted = config['memory-usage-limit'];
  const warnings: string[] = [];
  if (wanted > totalBytes) {
    warnings.push(
      `memory-usage-limit: ${formatSize(wanted)} is more than the ${formatSize(totalBytes)} available to this process`,
    );
  }
  const limitBytes = memoryLimit(config, totalBytes);
  const memtablesWaiting = config['storage.flow-control.memtables-threshold'] * MEMTABLES_REFUSED;
  const isSet = (key: ConfigKey): boolean => config.configuredKeys.includes(key);
  const memtablesOf = (memtableBytes: number): number =>
    engineMemory({ ...machine, memtableBytes, memtablesWaiting, blockCacheBytes: 0 }).memtables;
  const taken =
    (isSet(MEMTABLE) ? memtablesOf(config[MEMTABLE]) : 0) +
    (isSet(RAFT_CACHE) ? config[RAFT_CACHE] : 0) +
    (isSet(CACHE) ? config[CACHE] : 0);
  const serverBytes = PROGRAM_BYTES + RUNTIME_BYTES + helperThreads * HELPER_THREAD_BYTES;
  const spareBytes = machine.isEmbedded === true ? limitBytes - serverBytes - taken - 2 * BUDGET_BYTES_MIN : 0;
  const untunedBytes = whole(spareBytes * (2 / 3), 0, UNTUNED_BYTES_MAX);
  const fixed = serverBytes + untunedBytes;
  const free = Math.max(0, limitBytes - fixed - taken);
  const chosen = (key: typeof CACHE | typeof MEMTABLE | typeof RAFT_CACHE, bytes: number, min: number, max: number) =>
    isSet(key) ? config[key] : whole(bytes, min, max);
  const memtableShare = (free * MEMTABLES_SHARE) / (ARENA_SHARE * (memtablesWaiting + 1));
  const memtableBytes = chosen(MEMTABLE, memtableShare, MEMTABLE_BYTES_MIN, config[MEMTABLE]);
  const raftEntries = chosen(RAFT_CACHE, free * RAFT_SHARE, RAFT_BYTES_MIN, config[RAFT_CACHE]);
  const writes = whole(free * WRITES_SHARE, WRITES_BYTES_MIN, WRITES_BYTES_MAX);
  const cacheMax = wanted > 0 || config['storage.block-cache.auto-size'] ? limitBytes * CACHE_SHARE_MAX : config[CACHE];
  const left = limitBytes - fixed - memtablesOf(memtableBytes) - raftEntries - writes;
  const blockCache = chosen(CACHE, left, CACHE_BYTES_MIN, cacheMax);
  const engine = engineMemory({ helperThreads, memtableBytes, memtablesWaiting, blockCacheBytes: blockCache });

  const parts = { program: PROGRAM_BYTES, runtime: RUNTIME_BYTES + untunedBytes, ...engine, raftEntries, writes };
  const needed = Object.values(parts).reduce((sum, bytes) => sum + bytes, 0);
  if (needed > limitBytes) {
    const text = `memory-usage-limit: ${formatSize(limitBytes)} is less than the ${formatSize(needed)} required for ${described(parts)}`;
    if (wanted > 0) throw new ConfigError(text);
    warnings.push(text);
  }
  const isGuest = machine.isEmbedded === true && wanted === 0 && !isSet(HIGH_WATER);
  const processBytes = isGuest ? totalBytes : limitBytes;
  const headroomBytes = isGuest
    ? Math.min(GUEST_HEADROOM_BYTES_MIN, totalBytes * GUEST_HEADROOM_SHARE_MAX)
    : Math.min(HEADROOM_BYTES_MIN, limitBytes * HEADROOM_SHARE_MAX) + untunedBytes / 2;
  const highWaterBytes = Math.floor(
    Math.min(processBytes * config[HIGH_WATER], processBytes - (isSet(HIGH_WATER) ? 0 : headroomBytes)),
  );
  return {
    config: { ...config, [MEMTABLE]: memtableBytes, [RAFT_CACHE]: raftEntries, [CACHE]: blockCache },
    plan: { limitBytes, isGuest, processBytes, highWaterBytes, parts },
    warnings,
  };
}

/** Rounds down to whole MiB for readability, and clamps the result. */
function whole(bytes: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, Math.floor(bytes / MIB) * MIB));
}

const PART_NAMES: Readonly<Record<keyof MemoryParts, string>> = {
  program: 'binary and modules',
  runtime: 'heap and garbage',
  helpers: 'helper threads',
  memtables: `memtables (${MEMTABLE})`,
  raftEntries: RAFT_CACHE,
  writes: 'requests in flight',
  blockCache: CACHE,
};

export function described(parts: MemoryParts): string {
  const names = Object.keys(PART_NAMES) as (keyof MemoryParts)[];
  return names.map((name) => `${PART_NAMES[name]} ${formatSize(parts[name])}`).join(', ');
}
