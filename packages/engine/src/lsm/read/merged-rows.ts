/**
 * Fills a batch of rows from all runs of a merge, in either direction. Keys are rebuilt in the batch, and each value stays
 * in the block or memtable of its run. A batch ends before any run would need a block that is not cached, so it never misses.
 *
 * A forward scan needs this only where runs are interleaved. Elsewhere one run fills the batch faster on its own.
 */
import { copyWords, KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import type { FoundVersion } from './found-version.ts';
import { copyPieces, PIECE_BYTES, type RunHead, rankedHeads, releaseHeads, rerank } from './run-heads.ts';
import { commonPrefix, type SavedKey } from './saved-key.ts';

/** A batch ends after this many entries without a row, so that the iterator can skip a longer run of them as a gap. */
const IDLE_STEPS_MAX = 64;

// HOT
class MergedRows {
  /** How often the last forward batch has changed from one run to another. */
  switches = 0;
  /** The length of the prefix that the current key shares with the limit, or -1 without a limit. */
  #matched = -1;

  /** The first run must be on a put that is before the limit. See `InternalIterator.fillRows` for the result. */
  forward(rows: Rows, runs: MergeInput[], snapshot: number): boolean {
    let top: RunHead | undefined = rankedHeads(runs, false) as RunHead;
    this.#begin(rows, top.keyView, top.keyStart, top.keyLength);
    const { scratchView: keys, max, deletedBelow } = rows;
    const keysEnd = rows.scratch.length - PIECE_BYTES;
    // The current key is in `keys`. The next one is written at `free`, so it replaces a key without a row.
    let start = 0;
    let length = top.keyLength;
    let free = length;
    rows.push(0, length, top.valueBytes, top.valueStart, top.valueEnd);
    let isDecided = true;
    let switches = 0;
    for (let idle = 0; rows.end < max && idle < IDLE_STEPS_MAX; idle++) {
      const last: RunHead = top;
      if (top.stepInBlock(keys, start)) top = rerank(top, false);
      else {
        const run = top.settle(keys, start);
        if (!run.stepsWithoutLoad) break;
        run.next();
        top = moved(top, run, keys, start, length, false);
      }
      if (top === undefined) {
        isDecided = false;
        break;
      }
      if (top !== last) switches++;
      const { common, keyLength, sequence, kind } = top;
      if (common !== length || common !== keyLength) {
        isDecided = false;
        if (free + keyLength > keysEnd || (common <= this.#matched && !this.#isBeforeLimit(rows, top))) break;
        if (free !== start) copyPieces(keys, free, keys, start, common);
        top.copyKey(keys, free, common);
        start = free;
        length = keyLength;
      }
      if (isDecided || sequence > snapshot) continue;
      if (sequence < deletedBelow || (kind !== KIND_PUT && kind !== KIND_DELETE)) break;
      isDecided = true;
      if (kind === KIND_DELETE) continue;
      free = start + length;
      rows.push(start, free, top.valueBytes, top.valueStart, top.valueEnd);
      idle = 0;
    }
    this.switches = switches;
    releaseHeads(top, runs, keys, start);
    return isDecided;
  }

  /**
   * The current row is `key` with `version`, and the runs are before all its entries. The limit is an inclusive lower bound.
   * Returns true if the batch ends within a key, whose newest visible version so far is then in `key` and `version`.
   */
  backward(rows: Rows, runs: MergeInput[], snapshot: number, key: SavedKey, version: FoundVersion): boolean {
    this.#begin(rows, key.view, 0, key.length);
    const { scratchView: keys, max, deletedBelow } = rows;
    const keysEnd = rows.scratch.length - PIECE_BYTES;
    let start = 0;
    let { length } = key;
    let free = length;
    rows.push(0, length, version.valueBytes, version.valueStart, version.valueEnd);
    let top = rankedHeads(runs, true);
    if (top !== undefined)
      top.common = commonPrefix(keys, 0, top.keyView, top.keyStart, 0, Math.min(length, top.keyLength));
    let isFound = false;
    for (let idle = 0; rows.end < max && idle < IDLE_STEPS_MAX; idle++) {
      if (top === undefined || top.common !== length || top.keyLength !== length) {
        if (isFound) {
          if (version.sequence < deletedBelow || (version.kind !== KIND_PUT && version.kind !== KIND_DELETE)) break;
          isFound = false;
          if (version.kind === KIND_PUT) {
            free = start + length;
            rows.push(start, free, version.valueBytes, version.valueStart, version.valueEnd);
            idle = 0;
          }
        }
        if (top === undefined || free + top.keyLength > keysEnd) break;
        if (top.common <= this.#matched && this.#isBeforeLimit(rows, top)) break;
        start = free;
        length = top.keyLength;
        top.copyKey(keys, start, 0);
      }
      if (top.sequence <= snapshot) {
        version.take(top);
        isFound = true;
      }
      const run = top.run as MergeInput;
      if (!run.stepsBackWithoutLoad) break;
      run.prev();
      top = moved(top, run, keys, start, length, true);
    }
    if (isFound) key.saveRange(keys, start, start + length);
    releaseHeads(top, runs, keys, start);
    return isFound;
  }

  /** Copies the first key. */
  #begin(rows: Rows, view: DataView, start: number, length: number): void {
    rows.reserve(length);
    rows.keyBytes = rows.scratch;
    copyWords(rows.scratchView, 0, view, start, length);
    this.#matched = rows.limitEnd < 0 ? -1 : matchedWithLimit(rows, view, start, length, 0);
  }

  /** A key that shares more with its predecessor than that does with the limit is on the same side, and needs no check. */
  #isBeforeLimit(rows: Rows, { keyView, keyStart, keyLength, common }: RunHead): boolean {
    const { limitBytes, limitStart, limitEnd } = rows;
    const matched = matchedWithLimit(rows, keyView, keyStart, keyLength, common);
    this.#matched = matched;
    if (limitStart + matched === limitEnd) return false;
    return matched === keyLength || keyView.getUint8(keyStart + matched) < (limitBytes[limitStart + matched] as number);
  }
}

/** Returns the new top after the run of `top` has left the key of `length` bytes at `start` in `keys`. */
function moved(
  top: RunHead,
  run: MergeInput,
  keys: DataView,
  start: number,
  length: number,
  isBackward: boolean,
): RunHead | undefined {
  if (!run.valid) return top.next;
  top.load(run);
  top.common = commonPrefix(keys, start, top.keyView, top.keyStart, run.common, Math.min(length, top.keyLength));
  return rerank(top, isBackward);
}

/** Returns the length of the prefix that a key shares with the limit, which is at least `known`. */
function matchedWithLimit(rows: Rows, view: DataView, start: number, length: number, known: number): number {
  const { limitBytes, limitStart, limitEnd } = rows;
  const shorter = Math.min(length, limitEnd - limitStart);
  let matched = known;
  while (matched < shorter && view.getUint8(start + matched) === limitBytes[limitStart + matched]) matched++;
  return matched;
}

/** All iterators share this object, because it is used within one synchronous call. */
export const mergedRows: MergedRows = new MergedRows();
