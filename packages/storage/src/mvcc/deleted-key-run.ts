/**
 * Tracks the run of deleted keys that a scan is skipping on its way to the next visible row. Their versions remain
 * until garbage collection.
 *
 * The run records the scan's progress, so that the scan can resume after a block miss. It also yields periodically, and
 * reports long runs to the engine as gaps that later scans can skip.
 */
import { concatBytes, EMPTY_BYTES } from '@tessera/base';
import type { EngineSnapshot } from '@tessera/engine';
import type { RowScanner } from './row-scanner.ts';

/** After this many rows, the scan starts checking for gaps that earlier scans reported. */
const GAP_LOOKUP_ROWS_MIN = 64; // DRAWN: 1, 4
/** Shorter runs are not reported, because skipping them takes less than half a millisecond. */
const REPORTED_RUN_MIN = 256; // DRAWN: 2, 8
/** The number of rows between two pauses: about a millisecond of work. */
const PAUSE_EVERY = 1024; // DRAWN: 4, 16

const AFTER_VERSIONS = new Uint8Array(9).fill(0xff);

/** Returns a key that sorts after every version of a data key, and before the next data key. */
export function afterVersions(key: Uint8Array): Uint8Array {
  return concatBytes(key, AFTER_VERSIONS);
}

// HOT
export class DeletedKeyRun {
  /** The last data key that was skipped after the last visible row, if any. */
  passed: Uint8Array | undefined;
  #snapshot: EngineSnapshot | undefined;
  #walk: RowScanner | undefined;
  #ts = 0n;
  #isForward = true;
  #first = EMPTY_BYTES;
  /** The number of rows skipped so far. */
  rows = 0;
  /** The value of `rows` at which a reverse scan looks for a gap again. */
  #nextLookup = GAP_LOOKUP_ROWS_MIN;
  #untilPause = PAUSE_EVERY;
  /**
   * The run contains a lock or a newer version. Another read may see rows in it, so it must not be reported as a gap.
   */
  #isOpen = false;

  /** Called when a scan starts, or resumes after a block miss or a pause. */
  begin(snapshot: EngineSnapshot, walk: RowScanner, ts: bigint, isForward: boolean): void {
    this.#snapshot = snapshot;
    this.#walk = walk;
    this.#ts = ts;
    this.#isForward = isForward;
    this.#ask();
  }

  /**
   * A forward scan may skip a gap at every batch load, because the remaining versions of a key are older than those
   * seen.
   */
  #ask(): void {
    if (this.#isForward && this.rows >= GAP_LOOKUP_ROWS_MIN && this.#walk !== undefined) this.#walk.gapsAt = this.#ts;
  }

  /** A reverse scan can skip a gap only when it seeks between keys, so it seeks periodically. */
  seekBack(key: Uint8Array, isInKey: boolean): void {
    const walk = this.#walk as RowScanner;
    const asks = this.rows >= this.#nextLookup;
    if (!asks && !isInKey) return;
    if (asks) {
      walk.gapsAt = this.#ts;
      this.#nextLookup = this.rows + REPORTED_RUN_MIN;
    }
    walk.seekForPrev(key);
    walk.gapsAt = undefined;
  }

  /** Records that `rows` rows of the keys from `first` to `last` were not visible. May throw BlockMiss. */
  pass(first: Uint8Array, last: Uint8Array, rows: number): void {
    if (this.rows === 0) this.#first = first;
    this.rows += rows;
    this.passed = last;
    this.#ask();
    this.#untilPause -= rows;
    if (this.#untilPause > 0) return;
    this.#untilPause = PAUSE_EVERY;
    this.#snapshot?.pause?.();
  }

  /** Records a lock, or a version that is too new for this read. */
  open(): void {
    this.#isOpen = true;
  }

  /** Ends the run at `key`, which is a visible row or the end of the scan. */
  end(key: Uint8Array | undefined): void {
    if (this.rows >= REPORTED_RUN_MIN && !this.#isOpen && key !== undefined) {
      if (this.#isForward) this.#walk?.reportGap(this.#first, key, this.#ts);
      else this.#walk?.reportGap(afterVersions(key), afterVersions(this.#first), this.#ts);
    }
    this.#nextLookup = GAP_LOOKUP_ROWS_MIN;
    this.rows = 0;
    this.#isOpen = false;
    this.passed = undefined;
    if (this.#walk !== undefined) this.#walk.gapsAt = undefined;
  }
}
