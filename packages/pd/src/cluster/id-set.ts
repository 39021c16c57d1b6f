/**
 * A set of IDs that supports picking a random element. The IDs are stored in an array, and a hash table maps each to
 * its position. The hash table is a typed array with open addressing, which takes a third of the memory of a Map and
 * adds no garbage collection work.
 */
const SLOTS_MIN = 16;

/** The regions of one store often have IDs at regular distances, whose low bits are equal. */
function hashOf(id: number): number {
  const mixed = Math.imul(id, 0x9e37_79b1);
  return mixed ^ (mixed >>> 15);
}

export class IdSet {
  readonly #ids: number[] = [];
  /** One-based positions in `#ids`; 0 marks a free slot. The load factor is at most two thirds. */
  #slots = new Int32Array(SLOTS_MIN);

  get size(): number {
    return this.#ids.length;
  }

  /** The IDs in no particular order. The array is valid until the next change. */
  get ids(): readonly number[] {
    return this.#ids;
  }

  add(id: number): void {
    const slot = this.#slotOf(id);
    if (this.#slots[slot] !== 0) return;
    this.#ids.push(id);
    this.#slots[slot] = this.#ids.length;
    if (this.#ids.length * 3 > this.#slots.length * 2) this.#grow();
  }

  delete(id: number): void {
    const slot = this.#slotOf(id);
    const position = this.#slots[slot] as number;
    if (position === 0) return;
    const last = this.#ids.pop() as number;
    if (last !== id) {
      this.#slots[this.#slotOf(last, this.#ids.length + 1)] = position;
      this.#ids[position - 1] = last;
    }
    this.#free(slot);
  }

  /**
   * Returns the slot that holds the ID, or would hold it. `position` identifies an ID that was just popped from `#ids`.
   */
  #slotOf(id: number, position = -1): number {
    const mask = this.#slots.length - 1;
    let slot = hashOf(id) & mask;
    for (;;) {
      const found = this.#slots[slot] as number;
      if (found === 0 || found === position || this.#ids[found - 1] === id) return slot;
      slot = (slot + 1) & mask;
    }
  }

  /** Frees a slot and shifts back the entries that were displaced by it (backward-shift deletion). */
  #free(slot: number): void {
    const mask = this.#slots.length - 1;
    let hole = slot;
    for (let next = (hole + 1) & mask; this.#slots[next] !== 0; next = (next + 1) & mask) {
      const home = hashOf(this.#ids[(this.#slots[next] as number) - 1] as number) & mask;
      if (((next - home) & mask) < ((next - hole) & mask)) continue;
      this.#slots[hole] = this.#slots[next] as number;
      hole = next;
    }
    this.#slots[hole] = 0;
  }

  #grow(): void {
    this.#slots = new Int32Array(this.#slots.length * 2);
    for (let i = 0; i < this.#ids.length; i++) this.#slots[this.#slotOf(this.#ids[i] as number)] = i + 1;
  }
}
