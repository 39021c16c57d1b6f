/**
 * The history of region changes: a ring buffer of region IDs with increasing indexes, from which lagging members catch
 * up.
 *
 * Each term has its own range of indexes. The term's leader numbers changes from the start of that range, and followers
 * record them under the same numbers. An index therefore identifies what a member has seen, regardless of who was the
 * leader then: if the current leader has the preceding change, it also has all later ones.
 * HOT: {@link record} runs once per change.
 */
import { partitionPoint } from '@tessera/base';

/**
 * Indexes per term, enough for a million changes per second for an hour. Terms up to 2 million fit into a safe integer.
 */
const TERM_INDEXES = 2 ** 32;
const CAPACITY_MIN = 1 << 14;

export class RegionHistory {
  #indexes = new Float64Array(CAPACITY_MIN);
  #ids = new Float64Array(CAPACITY_MIN);
  /** The position of the oldest entry in the ring. */
  #first = 0;
  #count = 0;
  #next: number;
  /** Called after every change. */
  onChange: () => void = () => undefined;

  constructor(next: number) {
    this.#next = next;
  }

  /** The index of the next change. All earlier changes have been seen. */
  get next(): number {
    return this.#next;
  }

  /** Called when this member becomes the leader. */
  lead(term: number): void {
    this.#next = Math.max(this.#next, term * TERM_INDEXES);
    // Record a marker, so that a member that has seen this term but no change in it is recognized as up to date.
    this.record(0, 0);
  }

  /** Discards the history after a full sync from the leader, and continues at `index`. */
  restart(index: number): void {
    this.#count = 0;
    this.#next = index;
  }

  /** Continues at `index`, before which the leader has no further changes. */
  skipTo(index: number): void {
    if (index < this.#next) this.restart(index);
    else this.#next = index;
  }

  /** Records a change. `regions` is the total number of regions; a longer history would cost more than a full sync. */
  record(id: number, regions: number): void {
    const capacity = this.#ids.length;
    if (this.#count === capacity) {
      if (capacity < regions) this.#grow();
      else {
        this.#first = this.#at(1);
        this.#count--;
      }
    }
    const at = this.#at(this.#count++);
    this.#indexes[at] = this.#next++;
    this.#ids[at] = id;
    this.onChange();
  }

  /** Returns whether a member that has seen all changes before `index` can catch up from this history. */
  reaches(index: number): boolean {
    return index === this.#next || this.#has(index - 1) || this.#has(index);
  }

  #has(index: number): boolean {
    const position = this.#search(index);
    return position < this.#count && this.#indexes[this.#at(position)] === index;
  }

  /**
   * Returns the region IDs of up to `limit` changes from `index` on, and the index after them. An ID may repeat, and 0
   * is a marker.
   */
  from(index: number, limit: number): { readonly ids: readonly number[]; readonly next: number } {
    const ids: number[] = [];
    let position = this.#search(index);
    const end = Math.min(this.#count, position + limit);
    for (; position < end; position++) ids.push(this.#ids[this.#at(position)] as number);
    return { ids, next: position < this.#count ? (this.#indexes[this.#at(position)] as number) : this.#next };
  }

  #at(position: number): number {
    return (this.#first + position) % this.#ids.length;
  }

  /** Returns the position of the first entry at or after `index`. */
  #search(index: number): number {
    return partitionPoint(this.#count, (i) => (this.#indexes[this.#at(i)] as number) < index);
  }

  #grow(): void {
    const [indexes, ids] = [this.#indexes, this.#ids].map((old) => {
      const grown = new Float64Array(old.length * 2);
      grown.set(old.subarray(this.#first), 0);
      grown.set(old.subarray(0, this.#first), old.length - this.#first);
      return grown;
    });
    this.#indexes = indexes as Float64Array<ArrayBuffer>;
    this.#ids = ids as Float64Array<ArrayBuffer>;
    this.#first = 0;
  }
}
