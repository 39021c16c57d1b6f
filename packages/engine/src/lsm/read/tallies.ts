/**
 * The tallies that counting reads have reported, so that later ones read only the ranges that have changed.
 *
 * Writes do not look for tallies. Instead, a tally is compared with the memtables when it is used, and before a memtable
 * is dropped. Every write since its last comparison is therefore in a memtable of the current view.
 */
import { compareBytes, latin1 } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily, type DataRange, type Tally } from '../../kv-engine.ts';
import { compareRanges, SEQUENCE_MAX } from '../common/coding.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { MemtableIterator } from '../memtable/memtable-iterator.ts';

/** It bounds the comparisons at the end of a flush to a few milliseconds. */
const TALLIES_MAX = 4096; // DRAWN: 2, 16

interface Kept extends Tally {
  /** The tally is true of all snapshots from `sequence` to `checked`. */
  readonly sequence: number;
  checked: number;
}

export class Tallies {
  /** Disjoint, in key order. */
  #kept: Kept[] = [];
  /** The memtables of the current view, newest first. */
  #memtables: readonly Memtable[] = [];
  /** The writes up to this sequence number may be in none of them. */
  #flushedSequence = 0;

  /** Called with the memtables of each new view, while those of the previous one are still readable. */
  follow(memtables: readonly Memtable[]): void {
    const flushed = this.#memtables.filter((memtable) => !memtables.includes(memtable) && !memtable.empty);
    this.#memtables = memtables;
    if (flushed.length === 0) return;
    this.#flushedSequence = (flushed[0] as Memtable).lastSequence;
    this.#kept = this.#kept.filter((tally) => !isChangedIn(flushed, tally));
  }

  /** Called when rows change without a write. The snapshots that still refer to this object then find nothing. */
  close(): void {
    this.#kept = [];
    this.#memtables = [];
    this.#flushedSequence = SEQUENCE_MAX;
  }

  /** Replaces the tallies that it overlaps. */
  add(tally: Tally, sequence: number): void {
    if (sequence < this.#flushedSequence) return;
    const kept = this.#kept;
    const from = this.#firstEndingAfter(tally.lower);
    let to = from;
    while (to < kept.length && compareBytes((kept[to] as Kept).lower, tally.upper) < 0) to++;
    kept.splice(from, to - from, { ...tally, sequence, checked: sequence });
    if (kept.length > TALLIES_MAX) kept.splice(kept.indexOf(kept.reduce((a, b) => (b.checked < a.checked ? b : a))), 1);
  }

  find({ lower, upper }: DataRange, sequence: number): Tally | undefined {
    const kept = this.#kept;
    for (let at = this.#firstEndingAfter(lower); at < kept.length;) {
      const tally = kept[at] as Kept;
      if (compareBytes(tally.upper, upper) > 0) break;
      if (compareBytes(tally.lower, lower) < 0 || tally.sequence > sequence) at++;
      else if (isChangedIn(this.#memtables, tally)) kept.splice(at, 1);
      else {
        tally.checked = Math.max(tally.checked, sequence);
        return tally;
      }
    }
    return undefined;
  }

  #firstEndingAfter(key: Uint8Array): number {
    let [low, high] = [0, this.#kept.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#kept[middle] as Kept).upper, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function isChangedIn(memtables: readonly Memtable[], tally: Kept): boolean {
  return memtables.some(
    (memtable) =>
      memtable.lastSequence > tally.checked &&
      COLUMN_FAMILIES.some((cf) => hasNewerDeletion(memtable, cf, tally) || hasNewerEntry(memtable, cf, tally)),
  );
}

function hasNewerDeletion({ tombstones }: Memtable, cf: ColumnFamily, { lower, upper, checked }: Kept): boolean {
  let found = false;
  if (tombstones[cf] !== undefined && tombstones[cf].newest > checked)
    tombstones[cf].each(latin1(lower), latin1(upper), (_start, _end, sequences) => {
      found ||= sequences.some((sequence) => sequence > checked);
    });
  return found;
}

/** It passes the leaves that have no newer entry without reading them. */
function hasNewerEntry(memtable: Memtable, cf: ColumnFamily, { lower, upper, checked }: Kept): boolean {
  if (memtable.entries[cf] === 0) return false;
  const entry = new MemtableIterator(memtable, cf);
  entry.seek(lower, SEQUENCE_MAX);
  while (entry.valid && compareRanges(entry.keyBytes, entry.keyStart, entry.keyEnd, upper, 0, upper.length) < 0) {
    if (entry.sequence > checked) return true;
    if (entry.newestSequence > checked) entry.next();
    else entry.leap(upper, checked);
  }
  return false;
}
