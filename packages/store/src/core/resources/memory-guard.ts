/**
 * Keeps the resident memory of the process in line with its budget. The budget calls the guard before reserved memory is
 * allocated, and a timer calls it in between.
 *
 * - The caches get what the budget has not reserved, up to their configured sizes.
 * - Released memory stays resident until V8 collects it, so the guard forces collections near the high-water mark.
 * - What is still resident afterwards belongs to no share: fragmentation, the heap, or an embedding application. The
 *   guard withholds that much from the caches and the budget until the usage has fallen.
 * - It may never fall, because V8 and glibc keep the memory of many small objects for reuse. Below the high-water mark, work
 *   therefore keeps a part of the budget that fits below the limit.
 * - A collection needs a reason to expect garbage: the usage has grown, or the store has released memory. A guest
 *   (`MemoryPlan.isGuest`) counts only the growth that it has caused, because the application's garbage is V8's concern.
 *   It forces no collection at all unless the user has limited the memory of the process.
 */
import { formatSize, type Logger } from '@tessera/base';
import { type Clock, type Memory, type MemoryBudget, setTick, type Timer } from '@tessera/env';
import { type MemoryPlan, PENDING_GROWTH } from './memory-plan.ts';

const MIB = 1024 * 1024;
/** The sampling interval. A sample takes 10 us. */
const SAMPLE_MS = 200;
/** As in TiKV, cache eviction starts at 90% of the high-water mark, but no more than 1 GiB below it. */
const NEAR = 0.9;
const NEAR_BYTES_MAX = 1024 * MIB;
/** Above the mark, more memory is withheld at this interval. */
const RELIEF_MS = 5000;
/** A full collection takes tens of milliseconds or more, so it waits until it could free this part of the limit. */
const REGROWTH_SHARE = 1 / 32;
const REGROWTH_SHARE_MIN = 1 / 64;
/** A collection of the young generation takes a millisecond, and frees the buffers of most requests. */
const YOUNG_REGROWTH_BYTES = 2 * MIB;
/** Each sample below the mark returns this part of the distance from it to the budget. */
const RETURN_SHARE = 1 / 8;
/** Below the mark, work keeps this part of the distance to the limit. The rest is for its garbage. */
const KEPT_SHARE = 1 / 2;
/** With a smaller block cache, a store spends most of its time on cache misses. */
const CACHE_BYTES_MIN = 8 * MIB;
/** With a smaller entry cache, the entries of running writes are read back from disk before they are sent or applied. */
const RAFT_CACHE_BYTES_MIN = 4 * MIB;
/** The minimum interval between two warnings. */
const LINE_MS = 60_000;
/**
 * A pooled memtable arena is dropped after it was unused for one to two of these intervals. It is freed by the next full
 * collection of the event loop, so dropped arenas would accumulate with a shorter interval.
 */
const TRIM_MS = 30_000;
/** A trim also requests a collection if the usage has grown by this much, because the load may have ended. */
const TRIM_GROWTH_BYTES = 32 * MIB;

export interface Caches {
  /** Returns the memory that all caches hold. */
  usedBytes(): number;
  /** Returns the size of the raft entry cache. */
  raftCacheBytes(): number;
  /** Returns the number of bytes that were evicted. */
  evictRaftCache(): number;
  resize(sizes: { readonly blocks: number; readonly raftEntries: number; readonly freeMemtables: number }): void;
  /** Drops the pooled arenas that were not needed since the previous call, and returns their size. */
  trimFreeMemtables(): number;
}

export interface MemoryGuardOptions {
  readonly clock: Clock;
  readonly memory: Memory;
  readonly log: Logger;
  readonly plan: MemoryPlan;
  readonly budget: MemoryBudget;
  /** Asks the helper threads to collect their garbage. */
  collectInHelpers(): void;
  /**
   * `raftstore.evict-cache-on-memory-ratio`: a cache below this share of the used memory is not evicted. With 0, it is
   * always evicted.
   */
  readonly evictRatio: number;
}

export class MemoryGuard {
  readonly plan: MemoryPlan;
  readonly #options: MemoryGuardOptions;
  readonly #nearBytes: number;
  #caches: Caches | undefined;
  #timer: Timer | undefined;
  #routineCollections: Disposable | undefined;
  #relievedMs = Number.NEGATIVE_INFINITY;
  #trimmedMs = Number.NEGATIVE_INFINITY;
  /** The lowest usage at a trim since the last one that requested a collection. */
  #trimLowBytes = 0;
  #warnedMs = Number.NEGATIVE_INFINITY;
  /** The lowest usage since the last full collection, and since the last one of any kind. */
  #lowBytes = 0;
  #youngLowBytes = 0;
  /** What the shares and the caches held at the last full collection, or at the last sample below the mark. */
  #heldBytes = 0;
  /** Approximately the sum of all reservations since the last full collection. */
  #allocatedBytes = 0;
  /** `storage.block-cache.capacity` */
  #blockCacheBytes: number;
  /** The memory that is taken from the caches and the budget, because the process has used it for something else. */
  withheldBytes = 0;
  /** The resident memory at the last sample. */
  usedBytes = 0;
  peakBytes = 0;
  evictedBytes = 0;
  collections = 0;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    this.plan = options.plan;
    const { highWaterBytes, parts } = options.plan;
    this.#nearBytes = Math.max(highWaterBytes * NEAR, highWaterBytes - NEAR_BYTES_MAX);
    this.#blockCacheBytes = parts.blockCache;
  }

  start(): void {
    if (!this.plan.isGuest) this.#routineCollections = this.#options.memory.allowCollections?.();
    this.#options.budget.onGrowth = (bytes) => {
      this.#allocatedBytes += Math.max(MIB, bytes);
      this.#check(bytes);
    };
    this.#sample();
  }

  close(): void {
    this.#routineCollections?.[Symbol.dispose]();
    this.#routineCollections = undefined;
    this.#options.budget.onGrowth = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Called when the engine and the raft log are open, and whenever `storage.block-cache.capacity` may have changed. */
  manage(caches: Caches, blockCacheBytes: number): void {
    this.#caches = caches;
    this.#blockCacheBytes = blockCacheBytes;
    this.#fitCaches();
  }

  #sample(): void {
    const { clock } = this.#options;
    if (clock.monotonicMs() - this.#trimmedMs >= TRIM_MS) this.#trim();
    this.#check(0);
    if (this.withheldBytes > 0 && this.usedBytes < this.#nearBytes) {
      this.#withhold(this.withheldBytes - Math.max(MIB, (this.#nearBytes - this.usedBytes) * RETURN_SHARE));
    } else if (this.withheldBytes > this.#withheldBytesMax()) this.#withhold(this.withheldBytes - MIB);
    this.#timer = setTick(
      clock,
      SAMPLE_MS,
      () => this.#sample(),
      () => this.withheldBytes > 0,
    );
  }

  /** An idle thread collects no garbage. It would keep the arenas that it has flushed or read, and the buffers of a burst. */
  #trim(): void {
    const { clock, memory } = this.#options;
    this.#trimmedMs = clock.monotonicMs();
    const hasDropped = (this.#caches?.trimFreeMemtables() ?? 0) > 0;
    this.#trimLowBytes = Math.min(this.#trimLowBytes, this.usedBytes);
    if (this.plan.isGuest || (!hasDropped && this.usedBytes < this.#trimLowBytes + TRIM_GROWTH_BYTES)) return;
    this.#trimLowBytes = this.usedBytes;
    this.#options.collectInHelpers();
    memory.requestCollection?.();
  }

  /** `reservedBytes` are about to be allocated. */
  #check(reservedBytes: number): void {
    const { clock, memory, plan, budget, evictRatio } = this.#options;
    // Garbage must not be the reason for rejecting a write.
    const comingBytes = reservedBytes + budget.externalBytes * PENDING_GROWTH;
    const caches = this.#caches;
    this.#fitCaches();
    const expectedBytes = this.#measure() + comingBytes;
    if (expectedBytes < plan.highWaterBytes) this.#heldBytes = this.#held();
    if (expectedBytes < this.#nearBytes) return;
    if (caches !== undefined && caches.raftCacheBytes() > this.usedBytes * evictRatio) {
      this.evictedBytes += caches.evictRaftCache();
    }
    if (this.usedBytes >= this.#youngLowBytes + YOUNG_REGROWTH_BYTES && (comingBytes > 0 || !plan.isGuest)) {
      if (memory.isLimited !== false) memory.collect('young');
      this.#youngLowBytes = this.#measure();
    }
    if (this.usedBytes + comingBytes < plan.highWaterBytes) return;
    // The closer the last collection has left the usage to the limit, the sooner the next one is due.
    const regrowthBytes = Math.min(plan.limitBytes * REGROWTH_SHARE, (plan.processBytes - this.#lowBytes) / 4);
    const grownBytes = Math.min(this.usedBytes - this.#lowBytes, plan.isGuest ? this.#allocatedBytes : this.usedBytes);
    if (grownBytes >= Math.max(regrowthBytes, plan.limitBytes * REGROWTH_SHARE_MIN)) this.#collect();
    else if (clock.monotonicMs() - this.#relievedMs < RELIEF_MS) return;
    else if (this.#hasReleased()) this.#collect();
    this.#relieve();
  }

  #collect(): void {
    if (this.#options.memory.isLimited === false) return;
    this.collections++;
    this.#options.collectInHelpers();
    this.#options.memory.collect();
    this.#lowBytes = this.#measure();
    this.#youngLowBytes = this.usedBytes;
    this.#heldBytes = this.#held();
    this.#allocatedBytes = 0;
  }

  /** Withholds the excess that no collection can free. */
  #relieve(): void {
    const { clock, log, plan, budget } = this.#options;
    this.#relievedMs = clock.monotonicMs();
    if (this.usedBytes < this.#nearBytes) return;
    const wantedBytes = this.withheldBytes + this.usedBytes - this.#nearBytes;
    this.#withhold(Math.max(this.withheldBytes, Math.min(wantedBytes, this.#withheldBytesMax())));
    // What the caches have dropped is garbage too.
    if (this.usedBytes >= plan.highWaterBytes && this.#hasReleased()) this.#collect();
    if (this.usedBytes < plan.highWaterBytes || this.#relievedMs - this.#warnedMs < LINE_MS) return;
    this.#warnedMs = this.#relievedMs;
    log.warn?.('memory usage is above the high-water mark: shrinking caches and delaying work', {
      used: formatSize(this.usedBytes),
      limit: formatSize(plan.processBytes),
      reserved: formatSize(budget.usedBytes),
    });
  }

  #withheldBytesMax(): number {
    const { plan, budget } = this.#options;
    if (this.usedBytes >= plan.highWaterBytes) return budget.limitBytes;
    return budget.commonBytes - Math.min(budget.commonBytes, plan.processBytes - this.usedBytes) * KEPT_SHARE;
  }

  #held(): number {
    return this.#options.budget.usedBytes + (this.#caches?.usedBytes() ?? 0);
  }

  #hasReleased(): boolean {
    return this.#held() <= this.#heldBytes - this.plan.limitBytes * REGROWTH_SHARE_MIN;
  }

  #measure(): number {
    const bytes = this.#options.memory.usedBytes();
    this.usedBytes = bytes;
    this.peakBytes = Math.max(this.peakBytes, bytes);
    this.#lowBytes = Math.min(this.#lowBytes, bytes);
    this.#youngLowBytes = Math.min(this.#youngLowBytes, bytes);
    return bytes;
  }

  #withhold(bytes: number): void {
    const { budget } = this.#options;
    this.withheldBytes = Math.floor(Math.max(0, Math.min(bytes, budget.limitBytes)));
    budget.withhold(this.withheldBytes);
    this.#fitCaches();
  }

  #fitCaches(): void {
    const { budget, plan } = this.#options;
    const spareBytes = Math.max(0, budget.limitBytes - this.withheldBytes - budget.usedBytes);
    const blocksMin = Math.min(CACHE_BYTES_MIN, this.#blockCacheBytes);
    const raftEntries = Math.min(plan.parts.raftEntries, Math.max(RAFT_CACHE_BYTES_MIN, spareBytes - blocksMin));
    const blocks = Math.min(this.#blockCacheBytes, Math.max(blocksMin, spareBytes - raftEntries));
    this.#caches?.resize({ blocks, raftEntries, freeMemtables: Math.max(0, spareBytes - raftEntries - blocks) });
  }
}
