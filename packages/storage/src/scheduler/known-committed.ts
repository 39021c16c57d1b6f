/**
 * A bounded FIFO set of the start timestamps of transactions that recently committed on this store. It stores all 64
 * bits, because a false positive is harmful: a prewrite that is mistaken for a late retry checks keys that it has not
 * locked, and fails if another transaction has written one.
 *
 * HOT: every commit adds an item. The set uses typed arrays, because a `Set` would allocate an object per timestamp and
 * would have to skip all deleted entries to find its oldest member.
 */
import { halvesOf } from '@tessera/codec';

const FIRST_CAPACITY = 1024; // DRAWN: 2
/** Keeps the hash table at most half full, so that probes are short. */
const SLOTS_PER_ITEM = 2;

export class KnownCommitted {
  readonly #max: number;
  /**
   * A ring buffer in commit order, starting at `#oldest`. An item is two words, low half first. Offsets count words.
   */
  #ring: Uint32Array = new Uint32Array(0);
  #oldest = 0;
  #size = 0;
  /** A hash table with linear probing. 0 marks a free slot. */
  #table: Uint32Array = new Uint32Array(0);

  /** `max` must be a power of two and at least 1024. */
  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#size;
  }

  has(startTs: bigint): boolean {
    if (this.#size === 0) return false;
    return isTaken(this.#table, this.#slotOf(halvesOf(startTs), 0));
  }

  /** `startTs` must be positive. */
  add(startTs: bigint): void {
    if (this.#size * 2 === this.#ring.length && this.#size < this.#max) this.#grow();
    const item = halvesOf(startTs);
    if (isTaken(this.#table, this.#slotOf(item, 0))) return;
    const ring = this.#ring;
    if (this.#size * 2 === ring.length) this.#forgetOldest();
    copyItem(ring, (this.#oldest + this.#size * 2) & (ring.length - 1), item, 0);
    this.#size++;
    copyItem(this.#table, this.#slotOf(item, 0), item, 0);
  }

  /** The ring grows only before the first eviction, so the oldest item is at offset 0. */
  #grow(): void {
    const ring = new Uint32Array(Math.max(FIRST_CAPACITY * 2, this.#ring.length * 2));
    ring.set(this.#ring);
    this.#ring = ring;
    this.#table = new Uint32Array(ring.length * SLOTS_PER_ITEM);
    for (let at = 0; at < this.#size * 2; at += 2) copyItem(this.#table, this.#slotOf(ring, at), ring, at);
  }

  #forgetOldest(): void {
    const table = this.#table;
    const mask = table.length - 1;
    let free = this.#slotOf(this.#ring, this.#oldest);
    this.#oldest = (this.#oldest + 2) & (this.#ring.length - 1);
    this.#size--;
    // Backward-shift deletion: move displaced items up, or probes for them would stop at the freed slot.
    for (let at = (free + 2) & mask; isTaken(table, at); at = (at + 2) & mask) {
      const home = hashOf(table, at) & mask;
      if (((at - home) & mask) < ((at - free) & mask)) continue;
      copyItem(table, free, table, at);
      free = at;
    }
    table[free] = 0;
    table[free + 1] = 0;
  }

  /** Returns the slot that holds, or would hold, the item at offset `from` of `words`. */
  #slotOf(words: Uint32Array, from: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    const low = words[from];
    const high = words[from + 1];
    let at = hashOf(words, from) & mask;
    while (isTaken(table, at) && (table[at] !== low || table[at + 1] !== high)) at = (at + 2) & mask;
    return at;
  }
}

function isTaken(table: Uint32Array, at: number): boolean {
  return ((table[at] as number) | (table[at + 1] as number)) !== 0;
}

function copyItem(target: Uint32Array, to: number, source: Uint32Array, from: number): void {
  target[to] = source[from] as number;
  target[to + 1] = source[from + 1] as number;
}

/** The hash is even, like all item offsets. */
function hashOf(words: Uint32Array, at: number): number {
  const mixed = Math.imul((words[at] as number) ^ Math.imul(words[at + 1] as number, 0x9e37_79b1), 0x85eb_ca6b);
  return (mixed ^ (mixed >>> 15)) << 1;
}
