/**
 * Fills a batch of rows from all runs of a merge, in either direction. Keys are copied into the batch, and each value stays
 * in the block or memtable of its run. A batch ends before any run would leave its block, so it never misses.
 *
 * A forward scan needs this only where runs are interleaved. Elsewhere one run fills the batch faster on its own.
 */
import { copyRange } from '@tessera/base';
import { KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import type { InternalIterator, MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import type { FoundVersion } from './found-version.ts';
import type { MergingIterator } from './merging-iterator.ts';
import { commonPrefix, type SavedKey } from './saved-key.ts';

/** A batch ends after this many entries without a row, so that the iterator can skip a longer run of them as a gap. */
const IDLE_STEPS_MAX = 64;

// HOT
class MergedRows {
  /** How often the last forward batch has changed from one run to another. */
  switches = 0;
  /** The current key is `rows.scratch[#start, #start + #length)`. The next one overwrites it unless it has a row. */
  #start = 0;
  #length = 0;
  #hasRow = false;
  /** The length of the prefix that the current key shares with the limit, or -1 without a limit. */
  #matched = -1;

  /** The merge must be on a put that is before the limit. See `InternalIterator.fillRows` for the result. */
  forward(rows: Rows, merge: MergingIterator, snapshot: number): boolean {
    merge.rank();
    let top = merge.top as MergeInput;
    this.#begin(rows, top.keyView, top.keyStart, top.keyEnd);
    this.#push(rows, top);
    let isDecided = true;
    let switches = 0;
    for (let idle = 0; rows.end < rows.max && idle < IDLE_STEPS_MAX && top.stepsWithoutLoad; idle++) {
      top.next();
      const common = merge.rerank(top.valid ? top.common : 0);
      const next = merge.top;
      if (next === undefined) return false;
      if (next !== top) switches++;
      top = next;
      if (!this.#isCurrent(top, common)) {
        isDecided = false;
        if (!this.#enter(rows, top, common, false)) break;
      }
      if (isDecided || top.sequence > snapshot) continue;
      if (top.sequence < rows.deletedBelow || (top.kind !== KIND_PUT && top.kind !== KIND_DELETE)) break;
      isDecided = true;
      if (top.kind === KIND_DELETE) continue;
      this.#push(rows, top);
      idle = 0;
    }
    this.switches = switches;
    return isDecided;
  }

  /**
   * The current row is `key` with `version`, and the merge is before all its entries. The limit is an inclusive lower bound.
   * Returns true if the batch ends within a key, whose newest visible version so far is then in `key` and `version`.
   */
  backward(rows: Rows, merge: MergingIterator, snapshot: number, key: SavedKey, version: FoundVersion): boolean {
    this.#begin(rows, key.view, 0, key.length);
    this.#push(rows, version);
    merge.rank();
    let common = merge.top === undefined ? 0 : this.#commonWith(rows, merge.top, 0);
    let isFound = false;
    for (let idle = 0; rows.end < rows.max && idle < IDLE_STEPS_MAX; idle++) {
      const { top } = merge;
      const isCurrent = top !== undefined && this.#isCurrent(top, common);
      if (!isCurrent && isFound) {
        if (version.sequence < rows.deletedBelow || (version.kind !== KIND_PUT && version.kind !== KIND_DELETE)) break;
        isFound = false;
        if (version.kind === KIND_PUT) {
          this.#push(rows, version);
          idle = 0;
        }
      }
      if (top === undefined || (!isCurrent && !this.#enter(rows, top, common, true))) break;
      if (top.sequence <= snapshot) {
        version.take(top);
        isFound = true;
      }
      if (!top.stepsBackWithoutLoad) break;
      top.prev();
      common = merge.rerank(top.valid ? this.#commonWith(rows, top, top.common) : 0);
    }
    if (isFound) key.saveRange(rows.scratchView, this.#start, this.#start + this.#length);
    return isFound;
  }

  #begin(rows: Rows, view: DataView, start: number, end: number): void {
    rows.reserve(end - start);
    rows.keyBytes = rows.scratch;
    this.#start = 0;
    this.#length = end - start;
    copyRange(rows.scratchView, 0, view, start, end - start);
    this.#matched = rows.limitEnd < 0 ? -1 : matchedWithLimit(rows, rows.scratch, 0, end - start, 0);
  }

  #push(rows: Rows, { valueBytes, valueStart, valueEnd }: InternalIterator | FoundVersion): void {
    rows.push(this.#start, this.#start + this.#length, valueBytes, valueStart, valueEnd);
    this.#hasRow = true;
  }

  /** Returns the length of the prefix that the run's key shares with the current key. */
  #commonWith({ scratchView }: Rows, { keyView, keyStart, keyEnd }: InternalIterator, known: number): number {
    return commonPrefix(scratchView, this.#start, keyView, keyStart, known, Math.min(keyEnd - keyStart, this.#length));
  }

  #isCurrent({ keyStart, keyEnd }: InternalIterator, common: number): boolean {
    return common === this.#length && common === keyEnd - keyStart;
  }

  /** Makes the run's key the current one. Returns false if it is beyond the limit, or if the batch has no room for it. */
  #enter(
    rows: Rows,
    { keyBytes, keyView, keyStart, keyEnd }: InternalIterator,
    common: number,
    isBackward: boolean,
  ): boolean {
    const length = keyEnd - keyStart;
    // A key that shares more with its predecessor than that does with the limit is on the same side of the limit.
    if (common <= this.#matched) {
      const matched = matchedWithLimit(rows, keyBytes, keyStart, keyEnd, common);
      const { limitBytes, limitStart, limitEnd } = rows;
      const isBefore =
        limitStart + matched < limitEnd &&
        (matched === length || (keyBytes[keyStart + matched] as number) < (limitBytes[limitStart + matched] as number));
      if (isBefore === isBackward) return false;
      this.#matched = matched;
    }
    const start = this.#hasRow ? this.#start + this.#length : this.#start;
    if (start + length > rows.scratch.length) return false;
    copyRange(rows.scratchView, start, keyView, keyStart, length);
    this.#start = start;
    this.#length = length;
    this.#hasRow = false;
    return true;
  }
}

/** Returns the length of the prefix that `bytes[start, end)` shares with the limit, which is at least `known`. */
function matchedWithLimit(rows: Rows, bytes: Uint8Array, start: number, end: number, known: number): number {
  const { limitBytes, limitStart, limitEnd } = rows;
  const length = Math.min(end - start, limitEnd - limitStart);
  let matched = known;
  while (matched < length && bytes[start + matched] === limitBytes[limitStart + matched]) matched++;
  return matched;
}

/** All iterators share this object, because it is used within one synchronous call. */
export const mergedRows: MergedRows = new MergedRows();
