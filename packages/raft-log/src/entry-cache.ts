/** Recent entries in memory, oldest out first, or sooner when their owner has no more use for them; an entry leaves only when it is on disk. */
import type { RegionIndex, Slot } from './region-index.ts';

/** Below this many evicted slots the list is not worth cutting. */
const CUT_MIN = 1024;
/** Shorter entries share their memory with others, and are cheaper to keep than to read again. */
const RELEASED_BYTES_MIN = 4096;

export class EntryCache {
  readonly #bytesMax: number;
  /** Oldest first; those before `head` have left, and some behind it. */
  #slots: Slot[] = [];
  #head = 0;
  /** Slots of the list whose entries have left. */
  #left = 0;
  bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(slot: Slot): void {
    this.#slots.push(slot);
    this.bytes += slot.length;
  }

  /** Makes room as far as batches up to `syncedSequence` allow: what is kept takes `bytesMax` at most. Gives what left. */
  evict(syncedSequence: number, bytesMax = this.#bytesMax): number {
    const before = this.bytes;
    while (this.bytes > bytesMax && this.#head < this.#slots.length) {
      if (!this.#remove(this.#slots[this.#head] as Slot, syncedSequence)) break;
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
   * The large entries of a region up to `index` leave. Memory outside of V8's heap that is let go at once is freed by the next look through
   * young objects. If it is kept for seconds, V8 must mark the whole heap for it, twice a second under load.
   */
  release(region: RegionIndex, index: number, syncedSequence: number): void {
    const last = Math.min(index, region.lastIndex ?? 0);
    for (let at = Math.max(region.released + 1, region.firstIndex ?? 1); at <= last; at++) {
      const slot = region.at(at) as Slot;
      if (slot.length >= RELEASED_BYTES_MIN && !this.#remove(slot, syncedSequence)) return;
      region.released = at;
    }
  }

  /** False: the entry is not on disk yet, and stays. */
  #remove(slot: Slot, syncedSequence: number): boolean {
    if (slot.data === undefined) return true;
    if (slot.place.sequence === 0 || slot.place.sequence > syncedSequence) return false;
    slot.data = undefined;
    slot.head = undefined;
    this.bytes -= slot.length;
    this.#left++;
    return true;
  }
}
