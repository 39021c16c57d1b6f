/**
 * Determines how range deletions overlap in keys and in time. A log can hold any number of them, so both functions take
 * O(n log n) for all deletions together.
 */
import { assert, fromLatin1, type KeyRange, latin1, must } from '@tessera/base';
import type { RangeRecord } from './range-records.ts';

export interface DeletedRange extends KeyRange {
  /** The timestamp of the last deletion of these keys. */
  readonly ts: bigint;
}

/**
 * Maps each deletion with an unknown outcome to the timestamp at which later completed deletions have covered its whole
 * range, if they have. Its outcome is irrelevant from then on. That is the usual result of a retry after a store failure.
 */
export function supersededAt<T extends RangeRecord>(deletions: readonly T[]): Map<T, bigint> {
  const found = new Map<T, bigint>();
  if (deletions.every(({ completed }) => completed)) return found;
  // A deletion is superseded only by a strictly later one.
  const sorted = deletions.toSorted((a, b) => Number(a.ts - b.ts) || Number(b.completed) - Number(a.completed));
  const firstLater = new KeyRanks(deletions);
  for (let rank = sorted.length - 1; rank >= 0; rank--) {
    const deletion = must(sorted[rank], 'the rank is an index');
    if (deletion.completed) firstLater.lower(deletion, rank);
    else {
      const last = sorted[firstLater.highest(deletion)];
      assert(last === undefined || last.ts > deletion.ts, 'only later deletions have been ranked');
      if (last !== undefined) found.set(deletion, last.ts);
    }
  }
  return found;
}

/** Returns the keys of the deletions as sorted, disjoint ranges. */
export function lastDeletions(deletions: readonly DeletedRange[]): DeletedRange[] {
  const newestFirst = deletions.toSorted((a, b) => Number(b.ts - a.ts));
  const ranks = new KeyRanks(deletions);
  for (const [rank, deletion] of newestFirst.entries()) ranks.lower(deletion, rank);
  const ranges: DeletedRange[] = [];
  let previous: DeletedRange | undefined;
  for (const segment of ranks.segments()) {
    const last = newestFirst[ranks.highest(segment)];
    if (last !== undefined) {
      const { startKey } = last === previous ? must(ranges.pop(), 'the previous segment was added') : segment;
      ranges.push({ startKey, endKey: segment.endKey, ts: last.ts });
    }
    previous = last;
  }
  return ranges;
}

/**
 * Holds a number for every key, which is infinite at first. It is a segment tree whose leaves are the keys between two
 * adjacent bounds of the ranges that it was created with, and it accepts only those bounds.
 */
class KeyRanks {
  /** The sorted bounds. Leaf `i` has the keys from bound `i` to the next one, and the last leaf is unbounded. */
  readonly #bounds: readonly string[];
  readonly #leaves: ReadonlyMap<string, number>;
  /** For each node, the lowest number that was given to all of its keys at once. */
  readonly #limits: Float64Array;
  /** For each node, the highest number of its keys, without regard to the limits of its ancestors. */
  readonly #highest: Float64Array;

  constructor(ranges: readonly KeyRange[]) {
    this.#bounds = [...new Set(ranges.flatMap(({ startKey, endKey }) => [latin1(startKey), latin1(endKey)]))].sort();
    this.#leaves = new Map(this.#bounds.map((bound, leaf) => [bound, leaf]));
    this.#limits = new Float64Array(4 * this.#bounds.length).fill(Number.POSITIVE_INFINITY);
    this.#highest = this.#limits.slice();
  }

  segments(): KeyRange[] {
    return this.#bounds.map((bound, leaf) => ({
      startKey: fromLatin1(bound),
      endKey: fromLatin1(this.#bounds[leaf + 1] ?? ''),
    }));
  }

  /** Replaces every higher number in the range with `rank`. */
  lower(range: KeyRange, rank: number): void {
    const [from, to] = this.#leavesOf(range);
    const [limits, highest] = [this.#limits, this.#highest];
    const visit = (node: number, start: number, end: number): number => {
      if (from <= start && end <= to) {
        limits[node] = Math.min(limits[node] as number, rank);
        highest[node] = Math.min(highest[node] as number, rank);
      } else if (from < end && start < to) {
        const middle = (start + end) >> 1;
        const below = Math.max(visit(2 * node, start, middle), visit(2 * node + 1, middle, end));
        highest[node] = Math.min(limits[node] as number, below);
      }
      return highest[node] as number;
    };
    visit(1, 0, this.#bounds.length);
  }

  highest(range: KeyRange): number {
    const [from, to] = this.#leavesOf(range);
    const visit = (node: number, start: number, end: number): number => {
      if (to <= start || end <= from) return -1;
      if (from <= start && end <= to) return this.#highest[node] as number;
      const middle = (start + end) >> 1;
      const below = Math.max(visit(2 * node, start, middle), visit(2 * node + 1, middle, end));
      return Math.min(this.#limits[node] as number, below);
    };
    return visit(1, 0, this.#bounds.length);
  }

  #leavesOf({ startKey, endKey }: KeyRange): [from: number, to: number] {
    const leafOf = (key: Uint8Array): number => must(this.#leaves.get(latin1(key)), 'the key is one of the bounds');
    return [leafOf(startKey), endKey.length === 0 ? this.#bounds.length : leafOf(endKey)];
  }
}
