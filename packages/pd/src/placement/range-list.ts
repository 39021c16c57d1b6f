/**
 * An immutable partition of the key space into segments at the boundaries of given ranges, with the items that cover
 * each segment.
 */
import { type KeyRange, upperBound } from '@tessera/base';

export class RangeList<T> {
  /** The sorted start keys of the segments, beginning with the empty key. A segment extends to the next start key. */
  readonly #starts: readonly string[];
  readonly #items: readonly (readonly T[])[];

  constructor(entries: readonly (readonly [KeyRange<string>, T])[]) {
    const borders = new Set(['']);
    for (const [{ startKey, endKey }] of entries) {
      borders.add(startKey);
      borders.add(endKey);
    }
    this.#starts = [...borders].sort((a, b) => (a < b ? -1 : 1));
    const at = new Map(this.#starts.map((start, i) => [start, i]));
    const items: T[][] = this.#starts.map(() => []);
    for (const [{ startKey, endKey }, item] of entries) {
      const end = endKey === '' ? items.length : (at.get(endKey) ?? 0);
      for (let i = at.get(startKey) ?? 0; i < end; i++) items[i]?.push(item);
    }
    this.#items = items;
  }

  get size(): number {
    return this.#starts.length;
  }

  /** Returns the index of the segment that contains the key. */
  indexOf(key: string): number {
    return upperBound(this.#starts, key) - 1;
  }

  /** Returns the index of the segment that contains the whole range, or undefined if the range spans a boundary. */
  holding({ startKey, endKey }: KeyRange<string>): number | undefined {
    const index = this.indexOf(startKey);
    const next = this.#starts[index + 1];
    return next === undefined || (endKey !== '' && endKey <= next) ? index : undefined;
  }

  items(index: number): readonly T[] {
    return this.#items[index] ?? [];
  }

  span(index: number): KeyRange<string> {
    return { startKey: this.#starts[index] ?? '', endKey: this.#starts[index + 1] ?? '' };
  }

  /** Returns the boundaries that are strictly inside a range, in order. */
  borders({ startKey, endKey }: KeyRange<string>): readonly string[] {
    if (this.#starts.length === 1) return NONE;
    const found: string[] = [];
    for (let i = this.indexOf(startKey) + 1; i < this.#starts.length; i++) {
      const border = this.#starts[i] as string;
      if (endKey !== '' && border >= endKey) break;
      found.push(border);
    }
    return found;
  }
}

const NONE: readonly string[] = [];
