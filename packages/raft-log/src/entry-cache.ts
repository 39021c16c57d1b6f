/**
 * A FIFO cache of recent log entries. The owner can release entries earlier. An entry is never evicted before it is on
 * disk.
 */
import type { RegionIndex, Slot } from './region-index.ts';

/** The slot list is compacted only when it holds more than this many evicted slots. */
const CUT_MIN = 1024; // DRAWN: 2

export class EntryCache {
  bytesMax: number;
  /** Oldest first. All slots before `head` are evicted, and some later ones may be. */
  #slots: Slot[] = [];
  #head = 0;
  /** The number of evicted slots that are still in the list. */
  #left = 0;
  bytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  add(slot: Slot): void {
    this.#slots.push(slot);
    this.bytes += slot.length;
  }

  /** Evicts entries of batches up to `syncedSequence` until the cache fits in `bytesMax`. Returns the evicted bytes. */
  evict(syncedSequence: number, bytesMax = this.bytesMax): number {
    const before = this.bytes;
    while (this.bytes > bytesMax && this.#head < this.#slots.length) {
      if (!this.remove(this.#slots[this.#head] as Slot, syncedSequence)) break;
      this.#head++;
    }
    if (this.#left > CUT_MIN && this.#left * 2 > this.#slots.length) {
      this.#slots = this.#slots.filter(({ data }) => data !== undefined);
      this.#head = 0;
      this.#left = 0;
    }
    return before - this.bytes;
  }

  /**
   * Evicts the entries of a region up to `index`. Memory that is released promptly is freed by the next young-generation
   * collection. If it is kept for seconds, that collection must copy it, and freeing it takes a full mark of the V8 heap.
   */
  release(region: RegionIndex, index: number, syncedSequence: number): void {
    const last = Math.min(index, region.lastIndex ?? 0);
    for (let at = Math.max(region.released + 1, region.firstIndex ?? 1); at <= last; at++) {
      if (!this.remove(region.at(at) as Slot, syncedSequence)) return;
      region.released = at;
    }
  }

  /** Returns false, and keeps the entry, if it is not on disk yet. */
  remove(slot: Slot, syncedSequence: number): boolean {
    if (slot.data === undefined) return true;
    if (slot.place.sequence === 0 || slot.place.sequence > syncedSequence) return false;
    slot.data = undefined;
    slot.head = undefined;
    this.bytes -= slot.length;
    this.#left++;
    return true;
  }
}
