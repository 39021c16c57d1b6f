/**
 * Start timestamps of the transactions that were committed here last. The oldest goes when there are too many. All 64 bits count: a prewrite
 * that is taken for a late retry checks keys that it has not locked, and fails where another transaction has written one.
 *
 * HOT: a commit adds one. Plain arrays of numbers: a `Set` would keep an object for each number, and finds its oldest member behind all
 * those that were deleted before.
 */
import { halvesOf } from '@tessera/codec';

const FIRST_CAPACITY = 1024;
/** Of the table: half full at most, so that a probe ends soon. */
const SLOTS_PER_ITEM = 2;

export class KnownCommitted {
  readonly #max: number;
  /** In the order of commit, from `#oldest` on, round the end. An item is two words, the low half first; places count words. */
  #ring: Uint32Array = new Uint32Array(0);
  #oldest = 0;
  #size = 0;
  /** Open addressing with steps of one item; 0: free. */
  #table: Uint32Array = new Uint32Array(0);

  /** `max`: a power of two, at least 1024. */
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

  /** `startTs` above 0. */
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

  /** Before any was forgotten, so the oldest is the first. */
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
    // Those behind it that were pushed past its slot move up, or a probe for them would end there.
    for (let at = (free + 2) & mask; isTaken(table, at); at = (at + 2) & mask) {
      const home = hashOf(table, at) & mask;
      if (((at - home) & mask) < ((at - free) & mask)) continue;
      copyItem(table, free, table, at);
      free = at;
    }
    table[free] = 0;
    table[free + 1] = 0;
  }

  /** Where the item at `from` of `words` is, or belongs. */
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

/** Even, as places are. */
function hashOf(words: Uint32Array, at: number): number {
  const mixed = Math.imul((words[at] as number) ^ Math.imul(words[at + 1] as number, 0x9e37_79b1), 0x85eb_ca6b);
  return (mixed ^ (mixed >>> 15)) << 1;
}
