/**
 * The block cache keeps data blocks, indexes and filters within a byte budget. Each SST file finds its blocks in its
 * own array, so a hit only sets a flag, without hashing or allocating. The cache only chooses what to evict, using the
 * CLOCK algorithm. Indexes and filters have priority over data blocks, and pinned entries are kept even if the cache is
 * over budget.
 */
import { assert } from '@tessera/base';

export abstract class CacheEntry {
  readonly sizeBytes: number;
  /** Set by a hit and cleared by the clock hand. */
  touched = true;
  /** The number of times that the clock hand passes an untouched entry before it evicts it. */
  readonly graceRounds: number;
  /** The number of times that the clock hand has found the entry untouched since its last hit. */
  idleRounds = 0;
  /** The number of operations that must find this entry when they retry after a miss. */
  pins = 0;
  /** The position in the ring, {@link OVERSIZED}, or -1 if the entry is not cached. */
  slot = -1;

  constructor(sizeBytes: number, graceRounds = 0) {
    this.sizeBytes = sizeBytes;
    this.graceRounds = graceRounds;
  }

  /** Whether the entry counts against the cache's share for bloom filters. */
  get isFilter(): boolean {
    return false;
  }

  /** Whether the entry is a single value, which is cheaper to load again than the blocks that it would evict. */
  get isValue(): boolean {
    return false;
  }

  /** Identifies a value across evictions. */
  get valueId(): string {
    return '';
  }

  /** Removes the entry from the structure in which readers look it up. */
  abstract drop(): void;
}

const FULL_SHARE = 15 / 16;
/**
 * A read without the filter costs at most one block, but a read without the index must load it first. Filters are
 * several times as large as indexes, so they may fill only this share of the cache.
 */
const FILTERS_SHARE = 1 / 2;

/** A value above this share of the capacity evicts nothing, and is kept only while it is pinned. */
const VALUE_SHARE_MAX = 1 / 4;
const OVERSIZED = -2;

/**
 * Large values are admitted as in the 2Q algorithm, so that one pass over them, such as their expiry, does not fill the
 * cache. They first go through a small FIFO queue, and stay only if they are loaded again after they have left it.
 */
const PROBATION = { valueBytesMin: 32 * 1024, bytesMax: 16 * 1024 * 1024, rememberedMax: 32_768 };

/** Smaller values stay in their blocks. A reader may hold one block of each of 40 sorted runs. */
export const DETACHED_BYTES_MIN: number = 128 * 1024;

export class BlockCache {
  /** Values of this size are cached apart from their blocks; see `detached-values.ts`. */
  readonly detachedBytesMin: number;
  #capacityBytes: number;
  readonly #ring: CacheEntry[] = [];
  readonly #oversized = new Set<CacheEntry>();
  #oversizedBytes = 0;
  readonly #probation = new Set<CacheEntry>();
  #probationBytes = 0;
  /** The IDs of the values that have left the probation queue, oldest first. */
  readonly #remembered = new Set<string>();
  #hand = 0;
  #usedBytes = 0;
  #filterBytes = 0;

  constructor(capacityBytes: number, detachedBytesMin = DETACHED_BYTES_MIN) {
    this.detachedBytesMin = detachedBytesMin;
    this.#capacityBytes = capacityBytes;
  }

  get capacityBytes(): number {
    return this.#capacityBytes;
  }

  /** Changes the capacity and immediately evicts any excess. */
  resize(capacityBytes: number): void {
    this.#capacityBytes = capacityBytes;
    this.shrink();
  }

  /** Whether the cache is so full that a few more blocks would cause evictions. */
  get isFull(): boolean {
    return this.#usedBytes > this.#capacityBytes * FULL_SHARE;
  }

  get hasSpaceForFilters(): boolean {
    return this.#filterBytes <= this.#capacityBytes * FILTERS_SHARE;
  }

  get usedBytes(): number {
    return this.#usedBytes + this.#oversizedBytes;
  }

  insert(entry: CacheEntry): void {
    assert(entry.slot === -1, 'an entry is inserted once');
    if (entry.sizeBytes > this.#capacityBytes * VALUE_SHARE_MAX && entry.isValue) {
      entry.slot = OVERSIZED;
      this.#oversized.add(entry);
      this.#oversizedBytes += entry.sizeBytes;
    } else {
      entry.slot = this.#ring.length;
      this.#ring.push(entry);
      this.#usedBytes += entry.sizeBytes;
      if (entry.isFilter) this.#filterBytes += entry.sizeBytes;
      if (entry.sizeBytes >= PROBATION.valueBytesMin && entry.isValue) this.#admit(entry);
    }
    this.shrink();
  }

  #admit(value: CacheEntry): void {
    const remembered = this.#remembered;
    if (remembered.delete(value.valueId)) return;
    for (const old of this.#probation) {
      if (this.#probationBytes <= PROBATION.bytesMax) break;
      if (old.pins > 0) continue;
      remembered.add(old.valueId);
      if (remembered.size > PROBATION.rememberedMax) remembered.delete(remembered.values().next().value as string);
      this.remove(old);
    }
    this.#probation.add(value);
    this.#probationBytes += value.sizeBytes;
  }

  /** Evicts down to the budget as far as pins allow. */
  shrink(): void {
    if (this.#oversizedBytes > 0) for (const entry of this.#oversized) if (entry.pins === 0) this.remove(entry);
    let pinnedInRow = 0;
    while (this.#usedBytes > this.#capacityBytes && pinnedInRow < this.#ring.length) {
      if (this.#hand >= this.#ring.length) this.#hand = 0;
      const entry = this.#ring[this.#hand] as CacheEntry;
      if (entry.pins > 0) {
        pinnedInRow++;
        this.#hand++;
        continue;
      }
      pinnedInRow = 0;
      entry.idleRounds = entry.touched ? 0 : entry.idleRounds + 1;
      entry.touched = false;
      if (entry.idleRounds > entry.graceRounds) this.remove(entry);
      else this.#hand++;
    }
  }

  remove(entry: CacheEntry): void {
    if (entry.slot === -1) return;
    if (entry.slot === OVERSIZED) {
      this.#oversized.delete(entry);
      this.#oversizedBytes -= entry.sizeBytes;
    } else {
      const moved = this.#ring.pop() as CacheEntry;
      if (moved !== entry) {
        this.#ring[entry.slot] = moved;
        moved.slot = entry.slot;
      }
      this.#usedBytes -= entry.sizeBytes;
      if (entry.isFilter) this.#filterBytes -= entry.sizeBytes;
      if (this.#probationBytes > 0 && this.#probation.delete(entry)) this.#probationBytes -= entry.sizeBytes;
    }
    entry.slot = -1;
    entry.drop();
  }
}
