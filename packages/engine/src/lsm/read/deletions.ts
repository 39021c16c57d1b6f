/** The range deletions that an iterator sees, from all memtables and SST files. */
import { compareBytes, fromLatin1, latin1 } from '@tessera/base';
import type { InternalIterator } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';

// HOT
export class Deletions {
  readonly #sets: readonly RangeTombstones[];
  readonly #snapshot: number;

  constructor(sets: readonly RangeTombstones[], snapshot: number) {
    this.#sets = sets;
    this.#snapshot = snapshot;
  }

  get none(): boolean {
    return this.#sets.length === 0;
  }

  /** Returns the sequence number of the newest range deletion that covers the key, or 0. */
  cover(key: string): number {
    let newest = 0;
    for (let i = 0; i < this.#sets.length; i++) {
      const sequence = (this.#sets[i] as RangeTombstones).cover(key, this.#snapshot);
      if (sequence > newest) newest = sequence;
    }
    return newest;
  }

  /** Sets `rows.deletedBelow` for `top`'s key, and limits the batch to the keys for which it is the same. */
  applyTo(rows: Rows, { keyBytes, keyStart, keyEnd }: InternalIterator): void {
    if (this.none) return;
    const key = latin1(keyBytes, keyStart, keyEnd);
    rows.deletedBelow = this.cover(key);
    for (const set of this.#sets) {
      const bound = set.boundAfter(key);
      if (bound !== undefined) rows.limit(fromLatin1(bound), 0, bound.length);
    }
  }

  /** The reverse of {@link applyTo}. Returns the lower bound of the batch, which is `lower` or a higher key. */
  applyBackTo(rows: Rows, from: Uint8Array, lower: Uint8Array | undefined): Uint8Array | undefined {
    if (this.none) return lower;
    const key = latin1(from);
    rows.deletedBelow = this.cover(key);
    let highest = '';
    for (const set of this.#sets) {
      const bound = set.boundAtOrBefore(key);
      if (bound !== undefined && bound > highest) highest = bound;
    }
    const bound = fromLatin1(highest);
    return lower !== undefined && compareBytes(lower, bound) > 0 ? lower : bound;
  }

  /**
   * Returns the exclusive end of the range after `top`'s key that is covered by deletions at least as new as `cover`.
   */
  endAfter(top: InternalIterator, cover: number): Uint8Array {
    return fromLatin1(this.#reach(top, cover, 1));
  }

  /** Like {@link endAfter}, but returns the inclusive start of the range. */
  startBefore(top: InternalIterator, cover: number): Uint8Array {
    return fromLatin1(this.#reach(top, cover, -1));
  }

  #reach({ keyBytes, keyStart, keyEnd }: InternalIterator, cover: number, step: 1 | -1): string {
    const key = latin1(keyBytes, keyStart, keyEnd);
    let reached = key;
    for (const set of this.#sets) {
      const bound = set.reach(key, cover - 1, this.#snapshot, step);
      if (bound !== undefined && (step === 1 ? bound > reached : bound < reached)) reached = bound;
    }
    return reached;
  }
}
