/**
 * A map for short-lived entries, such as requests in flight or keys in use.
 *
 * V8 backs a `Map` with a hash table. When deleted entries have filled it, the map moves to a new table, and the old
 * table keeps a pointer to the new one for active iterators. Once a table is promoted to the old generation, this chain
 * keeps all later tables and their entries alive until the next full GC, minutes later. In a busy store this retained
 * half of all requests. Minor collections copied them twice and took 50 to 100 ms instead of 5.
 *
 * This class therefore starts a new `Map` before the current one has been rehashed many times, and lets the previous
 * one drain. No pointer connects the two.
 */

/** The minimum number of insertions into a `Map` before the next one is started. */
const FILL_MIN = 256;
/** Copying more entries at once would stall the event loop. A `Map` of this size is rarely rehashed, so it can stay. */
const COPIED_MAX = 8192;

// HOT
export class TransientMap<K, V extends object> {
  #newer = new Map<K, V>();
  /** No key is in both. */
  #older = new Map<K, V>();
  /** The number of insertions that remain for `#newer`. */
  #room = FILL_MIN;

  get size(): number {
    return this.#newer.size + this.#older.size;
  }

  get(key: K): V | undefined {
    return this.#newer.get(key) ?? (this.#older.size > 0 ? this.#older.get(key) : undefined);
  }

  set(key: K, value: V): void {
    if (this.#room === 0) this.#beginNext();
    if (this.#older.size > 0 && this.#older.has(key)) this.#older.set(key, value);
    else {
      this.#room--;
      this.#newer.set(key, value);
    }
  }

  /** Safe to call during iteration. */
  delete(key: K): boolean {
    return this.#newer.delete(key) || (this.#older.size > 0 && this.#older.delete(key));
  }

  clear(): void {
    this.#newer = new Map();
    this.#older = new Map();
    this.#room = FILL_MIN;
  }

  #beginNext(): void {
    // Long-lived entries move to the new map. The cost is amortized over at least as many insertions.
    if (this.#older.size <= COPIED_MAX) [this.#older, this.#newer] = [this.#newer, new Map(this.#older)];
    else if (this.#newer.size <= COPIED_MAX) this.#newer = new Map(this.#newer);
    this.#room = Math.max(FILL_MIN, this.size);
  }

  /** Iterates in no particular order. Do not add entries during iteration. */
  *[Symbol.iterator](): IterableIterator<[K, V]> {
    yield* this.#older;
    yield* this.#newer;
  }
}
