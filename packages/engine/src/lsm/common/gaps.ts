/**
 * A gap is a key range in which a read found only point tombstones and the keys that they delete. Later reads skip it.
 * A gap never becomes wrong: no key in it was live at its sequence number, so a later read only has to examine newer
 * entries.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';

/** `[first, end)` contained no row at `sequence`. */
export interface Gap {
  readonly first: string;
  readonly end: string;
  readonly sequence: number;
  /** Set for version gaps, which apply only to MVCC reads at this timestamp or later. */
  readonly at?: bigint;
}

/** Skipping fewer keys than this takes less than 0.1 ms. */
export const GAP_KEYS_MIN = 256;
/** Maximum gaps per column family. Lookups are binary searches, and a gap typically covers thousands of keys. */
const GAPS_MAX = 1024; // DRAWN: 2, 8

export class Gaps {
  /** Gaps with fewer keys are not recorded. */
  readonly keysMin: number;
  /**
   * The last sequence number of the newest immutable memtable. Older gaps should be renewed. Once that memtable is an
   * SST file, all of its entries share one newest sequence number, so an older gap cannot skip any of them.
   */
  renewBefore = 0;
  /** For each column family, disjoint gaps in key order. */
  readonly #gaps: Gap[][] = COLUMN_FAMILIES.map(() => []);

  constructor(keysMin = GAP_KEYS_MIN) {
    this.keysMin = keysMin;
  }

  get isEmpty(): boolean {
    return this.#gaps.every((gaps) => gaps.length === 0);
  }

  remove(cf: ColumnFamily, gap: Gap): void {
    const at = (this.#gaps[cf] as Gap[]).indexOf(gap);
    if (at >= 0) (this.#gaps[cf] as Gap[]).splice(at, 1);
  }

  /** Returns the gaps of a column family. */
  of(cf: ColumnFamily): readonly Gap[] {
    return this.#gaps[cf] as Gap[];
  }

  /** Returns the parts of gaps that are in `[lower, upper)`. */
  within(cf: ColumnFamily, lower: string, upper: string): Gap[] {
    const gaps = this.#gaps[cf] as Gap[];
    return gaps
      .slice(firstEndingAfter(gaps, lower), firstEndingAfter(gaps, upper) + 1)
      .map((gap) => ({ ...gap, first: gap.first < lower ? lower : gap.first, end: gap.end > upper ? upper : gap.end }))
      .filter(({ first, end }) => first < end);
  }

  /** Returns the gap that contains `key` and applies to a reader at `sequence`. */
  find(cf: ColumnFamily, key: string, sequence: number, at = 0n): Gap | undefined {
    const gaps = this.#gaps[cf] as Gap[];
    const gap = gaps[firstEndingAfter(gaps, key)];
    return gap !== undefined && gap.first <= key && gap.sequence <= sequence && (gap.at ?? 0n) <= at ? gap : undefined;
  }

  /** Adds a gap, replacing the parts of older gaps that it overlaps. It is ignored if it overlaps a newer gap. */
  add(cf: ColumnFamily, gap: Gap): void {
    const { first, end, sequence } = gap;
    const gaps = this.#gaps[cf] as Gap[];
    const from = firstEndingAfter(gaps, first);
    let to = from;
    while (to < gaps.length && (gaps[to] as Gap).first < end) {
      if ((gaps[to++] as Gap).sequence > sequence) return;
    }
    const pieces = [gap];
    if (to > from) {
      const [left, right] = [gaps[from] as Gap, gaps[to - 1] as Gap];
      if (left.first < first) pieces.unshift({ ...left, end: first });
      if (right.end > end) pieces.push({ ...right, first: end });
    }
    gaps.splice(from, to - from, ...pieces);
    if (gaps.length > GAPS_MAX) gaps.splice(oldest(gaps), 1);
  }
}

function firstEndingAfter(gaps: readonly Gap[], key: string): number {
  let low = 0;
  let high = gaps.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((gaps[middle] as Gap).end <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}

function oldest(gaps: readonly Gap[]): number {
  let found = 0;
  for (let i = 1; i < gaps.length; i++) if ((gaps[i] as Gap).sequence < (gaps[found] as Gap).sequence) found = i;
  return found;
}
