/**
 * Keeps the process within its memory limit. The guard samples resident memory, and near the high-water mark it frees
 * memory and applies backpressure. As in TiKV, it evicts the raft entry cache and rejects appends from leaders and new
 * writes. It also shrinks the block cache, drops unused arenas and forces a garbage collection, because the runtime does
 * not release memory on its own.
 *
 * Work is rejected only while that kind of work is what fills the memory. Otherwise rejecting it would not help, and
 * would never stop.
 */
import { formatSize, type Logger } from '@tessera/base';
import type { Clock, Memory, Timer } from '@tessera/env';
import type { MemoryBudget } from './memory-budget.ts';

/** The sampling interval. A sample takes 10 us. At 100 MB/s of writes, 20 MB arrive between two samples. */
const SAMPLE_MS = 200;
/** As in TiKV, cache eviction starts at 90% of the high-water mark, but no more than 1 GiB below it. */
const NEAR = 0.9;
const NEAR_BYTES_MAX = 1024 ** 3;
/** The minimum interval between forced garbage collections. One takes tens of milliseconds, about 1% of this. */
const COLLECT_MS = 5000;
/** Each sample shrinks the block cache by this factor, down to an eighth of its configured size. */
const CACHE_STEP = 0.75;
const CACHE_SHARE_MIN = 1 / 8;
/** The minimum interval between two warnings. */
const LINE_MS = 60_000;
/**
 * A pooled memtable arena is dropped after it was unused for one to two of these intervals. Helper threads keep the
 * arenas that they have flushed alive until they collect garbage or exit, so a shorter interval would free nothing.
 */
const TRIM_MS = 30_000;

export interface MemoryUsers {
  /** Returns the size of the raft entry cache. */
  raftCacheBytes(): number;
  /** Returns the size of the raft entries and proposals in memory. */
  raftBytes(): number;
  /** Returns the number of bytes that were evicted. */
  evictRaftCache(): number;
  setBlockCacheBytes(bytes: number): void;
  /** Drops the pooled arenas that were not needed since the previous call. */
  trimFreeMemtables(): void;
  /** Sets the backpressure that applies until the next call. */
  hold(rejectAppends: boolean, rejectWrites: boolean): void;
}

export interface MemoryGuardOptions {
  readonly clock: Clock;
  readonly memory: Memory;
  readonly log: Logger;
  readonly budget: MemoryBudget;
  readonly users: MemoryUsers;
  /**
   * `raftstore.evict-cache-on-memory-ratio`: a cache below this share of the used memory is not evicted. With 0, it is
   * always evicted.
   */
  readonly evictRatio: number;
  /** `server.reject-messages-on-memory-ratio`, as a share of the used memory. With 0, appends are never rejected. */
  readonly rejectRatio: number;
}

export class MemoryGuard {
  readonly budget: MemoryBudget;
  readonly #options: MemoryGuardOptions;
  readonly #nearBytes: number;
  #timer: Timer | undefined;
  #collectedMs = Number.NEGATIVE_INFINITY;
  #trimmedMs = Number.NEGATIVE_INFINITY;
  #warnedMs = Number.NEGATIVE_INFINITY;
  /** The configured and the current size of the block cache. */
  #cacheBytes: number;
  #cacheNow: number;
  /** The resident memory at the last sample. */
  usedBytes = 0;
  peakBytes = 0;
  evictedBytes = 0;
  collections = 0;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    this.budget = options.budget;
    const { highWaterBytes, parts } = options.budget;
    this.#nearBytes = Math.max(highWaterBytes * NEAR, highWaterBytes - NEAR_BYTES_MAX);
    this.#cacheBytes = parts.blockCache;
    this.#cacheNow = parts.blockCache;
  }

  start(): void {
    this.look();
    this.#arm();
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Called when `storage.block-cache.capacity` changes. */
  setCacheBytes(bytes: number): void {
    if (bytes === this.#cacheBytes) return;
    this.#cacheBytes = bytes;
    this.#setCache(bytes);
  }

  #arm(): void {
    this.#timer = this.#options.clock.setTimer(SAMPLE_MS, () => {
      this.look();
      if (this.#timer !== undefined) this.#arm();
    });
  }

  look(): void {
    const { clock, memory, users, budget } = this.#options;
    if (clock.monotonicMs() - this.#trimmedMs >= TRIM_MS) {
      this.#trimmedMs = clock.monotonicMs();
      users.trimFreeMemtables();
    }
    this.#measure(memory.usedBytes());
    if (this.usedBytes < this.#nearBytes) {
      this.#setCache(this.#cacheBytes);
      users.hold(false, false);
      return;
    }
    if (users.raftCacheBytes() > this.usedBytes * this.#options.evictRatio) {
      this.evictedBytes += users.evictRaftCache();
    }
    if (this.usedBytes < budget.highWaterBytes) {
      users.hold(false, false);
      return;
    }
    this.#freeMemory();
    const over = this.usedBytes >= budget.highWaterBytes;
    const raftBytes = users.raftBytes();
    const { rejectRatio } = this.#options;
    users.hold(
      over && rejectRatio > 0 && raftBytes > this.usedBytes * rejectRatio,
      over && raftBytes > Math.min(budget.parts.writes, this.usedBytes * (rejectRatio || 1)),
    );
  }

  #measure(bytes: number): void {
    this.usedBytes = bytes;
    this.peakBytes = Math.max(this.peakBytes, bytes);
  }

  #freeMemory(): void {
    const { memory, users, clock, log, budget } = this.#options;
    this.#setCache(Math.max(this.#cacheBytes * CACHE_SHARE_MIN, this.#cacheNow * CACHE_STEP));
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#warnedMs >= LINE_MS) {
      this.#warnedMs = nowMs;
      log.warn?.('memory usage is above the high-water mark: shrinking caches', {
        used: formatSize(this.usedBytes),
        limit: formatSize(budget.limitBytes),
        raftEntries: formatSize(users.raftBytes()),
      });
    }
    if (nowMs - this.#collectedMs < COLLECT_MS) return;
    this.#collectedMs = nowMs;
    // Arenas that writes still need stay pooled. Otherwise every memtable would add garbage until the next collection.
    users.trimFreeMemtables();
    this.collections++;
    memory.collect();
    this.#measure(memory.usedBytes());
  }

  #setCache(bytes: number): void {
    const next = Math.floor(bytes);
    if (next === this.#cacheNow) return;
    this.#cacheNow = next;
    this.#options.users.setBlockCacheBytes(next);
  }
}
