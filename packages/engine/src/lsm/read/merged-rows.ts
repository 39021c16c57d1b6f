/**
 * Fills a batch of rows from all runs of a merge, in either direction. The runs decode their entries into the batch, a chunk at
 * a time, and the merge picks the rows from them. A batch ends with a run, or before a run would need a block that is not cached,
 * so it never misses.
 *
 * A forward scan needs this only where runs are interleaved. Elsewhere one run fills the batch faster on its own.
 */
import { commonPrefix, KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import type { DecodedEntries } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import { checksInvariants } from '../common/invariants.ts';
import type { Rows } from '../common/rows.ts';
import type { FoundVersion } from './found-version.ts';
import { checkHeads, type RunHead, rankedHeads, rerank, resumeRuns } from './run-heads.ts';
import type { SavedKey } from './saved-key.ts';

/** A batch ends after this many entries without a row, so that the iterator can skip a longer run of them as a gap. */
const IDLE_STEPS_MAX = 64; // DRAWN: 2
/** A batch also ends after this many bytes of keys or this many blocks. That bounds its work, and keeps it in the L2 cache. */
const KEYS_BYTES_MAX = 60 * 1024; // DRAWN: 500
const BLOCKS_MAX = 16; // DRAWN: 2
/** A longer chunk saves little, and what is left of it at the end of the batch is decoded again. */
const CHUNK_ENTRIES_MAX = 32; // DRAWN: 2

// HOT
export class MergedRows {
  /** How often the last forward batch has changed from one run to another. */
  switches = 0;
  /** The length of the prefix that the current key shares with the limit, or -1 without a limit. */
  #matched = -1;
  /** The number of blocks that the runs have entered during the batch. */
  #blocks = 0;

  /** The first run must be on a put that is before the limit. See `InternalIterator.fillRows` for the result. */
  forward(rows: Rows, runs: MergeInput[], snapshot: number): boolean {
    const { decoded: entries, max, deletedBelow } = rows;
    const isChecked = checksInvariants;
    entries.clear();
    this.#blocks = 0;
    let top = rankedHeads(runs, entries, false, chunkEntries(rows, runs));
    // The current key. It is decided once its newest visible version has been seen.
    let start = top.keyStart;
    let length = top.keyLength;
    this.#matched = matchedWithLimit(rows, entries, start, length, 0);
    rows.push(start, start + length, top.valueBytes, entries.valueStart(top.entry), entries.valueEnd(top.entry));
    let isDecided = true;
    let switches = 0;
    for (let idle = 0; rows.end < max && idle < IDLE_STEPS_MAX; idle++) {
      if (!top.step(entries) && !this.#decodeMore(top, rows, runs, false)) break;
      if (top.common <= top.next.common) {
        const last = top;
        top = rerank(top, entries, false);
        if (top !== last) switches++;
      }
      if (isChecked) checkHeads(top, entries, false, start, start + length);
      const { common, keyLength, entry } = top;
      if (common !== length || common !== keyLength) {
        // This is the newest version of the next key.
        isDecided = false;
        if (common <= this.#matched && !this.#isBeforeLimit(rows, entries, top)) break;
        start = top.keyStart;
        length = keyLength;
      } else if (isDecided) continue;
      const sequence = entries.sequence(entry);
      if (sequence > snapshot) continue;
      const kind = entries.kind(entry);
      // The iterator handles range deletions and blob values.
      if (sequence < deletedBelow || (kind !== KIND_PUT && kind !== KIND_DELETE)) break;
      isDecided = true;
      if (kind === KIND_DELETE) continue;
      rows.push(start, start + length, top.valueBytes, entries.valueStart(entry), entries.valueEnd(entry));
      idle = 0;
    }
    this.switches = switches;
    rows.keyBytes = entries.keys;
    resumeRuns(top, runs, entries);
    return isDecided;
  }

  /**
   * The current row is `key` with `version`, and the runs are before all its entries. The limit is an inclusive lower bound.
   * Returns true if the batch ends within a key, whose newest visible version so far is then in `key` and `version`.
   */
  backward(rows: Rows, runs: MergeInput[], snapshot: number, key: SavedKey, version: FoundVersion): boolean {
    const { decoded: entries, max, deletedBelow } = rows;
    const isChecked = checksInvariants;
    entries.clear();
    this.#blocks = 0;
    let { length } = key;
    let start = entries.addKey(key.view, length);
    this.#matched = matchedWithLimit(rows, entries, start, length, 0);
    rows.push(start, start + length, version.valueBytes, version.valueStart, version.valueEnd);
    rows.keyBytes = entries.keys;
    if (runs.length === 0 || max === 1) return false;
    let top = rankedHeads(runs, entries, true, chunkEntries(rows, runs));
    top.common = commonPrefix(
      entries.keyView,
      start,
      entries.keyView,
      top.keyStart,
      0,
      Math.min(length, top.keyLength),
    );
    /** The newest visible version of the current key so far, or -1. */
    let found = -1;
    let { valueBytes } = top;
    for (let idle = 0; idle < IDLE_STEPS_MAX; idle++) {
      if (isChecked) checkHeads(top, entries, true, start, start + length);
      const { common, keyLength, entry } = top;
      if (common !== length || keyLength !== length) {
        // Versions arrive oldest first, so the row of a key is known only when the next key begins.
        if (found >= 0) {
          const kind = entries.kind(found);
          if (kind !== KIND_PUT && kind !== KIND_DELETE) break;
          if (deletedBelow > 0 && entries.sequence(found) < deletedBelow) break;
          if (rows.end >= max) break;
          if (kind === KIND_PUT) {
            rows.push(start, start + length, valueBytes, entries.valueStart(found), entries.valueEnd(found));
            idle = 0;
          }
          found = -1;
        }
        if (common <= this.#matched && this.#isBeforeLimit(rows, entries, top)) break;
        start = top.keyStart;
        length = keyLength;
      }
      if (entries.sequence(entry) <= snapshot) {
        found = entry;
        valueBytes = top.valueBytes;
      }
      if (!top.step(entries) && !this.#decodeMore(top, rows, runs, true)) break;
      if (top.common <= top.next.common) top = rerank(top, entries, true);
    }
    rows.keyBytes = entries.keys;
    resumeRuns(top, runs, entries);
    if (found < 0) return false;
    key.saveRange(entries.keyView, start, start + length);
    version.take({
      kind: entries.kind(found),
      sequence: entries.sequence(found),
      valueBytes,
      valueStart: entries.valueStart(found),
      valueEnd: entries.valueEnd(found),
    });
    return true;
  }

  /** Moves a head to its next chunk, and returns false if the batch must end instead. */
  #decodeMore(head: RunHead, rows: Rows, runs: readonly MergeInput[], isBackward: boolean): boolean {
    const { decoded } = rows;
    const { valueBytes } = head;
    if (decoded.keysEnd >= KEYS_BYTES_MAX || this.#blocks === BLOCKS_MAX) return false;
    if (!head.decode(decoded, head.entry, isBackward, chunkEntries(rows, runs))) return false;
    if (head.valueBytes !== valueBytes) this.#blocks++;
    return true;
  }

  /** A key that shares more with its predecessor than that does with the limit is on the same side, and needs no check. */
  #isBeforeLimit(rows: Rows, entries: DecodedEntries, { keyStart, keyLength, common }: RunHead): boolean {
    const { limitBytes, limitStart, limitEnd } = rows;
    const matched = matchedWithLimit(rows, entries, keyStart, keyLength, common);
    this.#matched = matched;
    if (limitStart + matched === limitEnd) return false;
    return (
      matched === keyLength ||
      (entries.keys[keyStart + matched] as number) < (limitBytes[limitStart + matched] as number)
    );
  }
}

/** Chunks are short when a batch begins, because it may end at any row, and when it is nearly full. */
function chunkEntries({ end, max }: Rows, runs: readonly MergeInput[]): number {
  return Math.min(CHUNK_ENTRIES_MAX, 3 + ((Math.min(2 * end, (max - end) >> 1) / runs.length) | 0));
}

/** Returns the length of the prefix that a key shares with the limit, which is at least `known`, or -1 without a limit. */
function matchedWithLimit(rows: Rows, { keys }: DecodedEntries, start: number, length: number, known: number): number {
  const { limitBytes, limitStart, limitEnd } = rows;
  if (limitEnd < 0) return -1;
  const shorter = Math.min(length, limitEnd - limitStart);
  let matched = known;
  while (matched < shorter && keys[start + matched] === limitBytes[limitStart + matched]) matched++;
  return matched;
}
