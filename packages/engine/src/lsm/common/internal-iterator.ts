/** The interface of the iterators that are merged. */

import type { RowTaker } from '../../kv-engine.ts';
import type { DecodedEntries } from './decoded-entries.ts';
import type { Rows } from './rows.ts';

/**
 * An iterator over the internal entries (all versions and tombstones) of one sorted run: a memtable, an SST file or a
 * level. The current entry is exposed as plain fields, so iterating allocates no object per row.
 *
 * A move may throw a miss. After the load, the caller must either repeat the same call or seek.
 */
export interface InternalIterator {
  valid: boolean;
  /** The user key is `keyBytes[keyStart, keyEnd)`; borrowed until the next move. */
  keyBytes: Uint8Array;
  keyStart: number;
  keyEnd: number;
  /** A view of `keyBytes`, for copying and comparing keys word by word. */
  readonly keyView: DataView;
  /** After `next`, whether the user key equals the previous entry's. */
  sameKey: boolean;
  sequence: number;
  /**
   * An upper bound for the sequence numbers in the current part of the run, which is an SST file or a memtable leaf.
   */
  readonly newestSequence: number;
  /** KIND_PUT, KIND_DELETE or KIND_BLOB, whose value is an index into a blob file. */
  kind: number;
  /** Moves do not overwrite this buffer, so a view of it stays valid while the snapshot is live. */
  valueBytes: Uint8Array;
  valueStart: number;
  valueEnd: number;

  seekToFirst(): void;
  seekToLast(): void;
  /**
   * Moves to the first entry at or after (key, sequence). For the same key, that is an entry with this or a lower
   * sequence number.
   */
  seek(key: Uint8Array, sequence: number): void;
  /** Moves to the last entry before (key, sequence). */
  seekBefore(key: Uint8Array, sequence: number): void;
  next(): void;
  prev(): void;
  /**
   * Skips forward to `key` without reading the entries in between. It stops early at the first part that has entries
   * newer than `sequence`, or does not move if the current part has any. {@link seek} undoes it.
   */
  leap(key: Uint8Array, sequence: number): void;
  /** Like {@link leap}, but skips backward to the last entry before `key`. */
  skipBack(key: Uint8Array, sequence: number): void;
  /**
   * Fills `rows` with the current entry, which must be a put, and the following rows that are visible at `snapshot` and
   * before the limit of `rows`. It stops at an entry that is older than `rows.deletedBelow`. It uses only loaded data, so
   * it never misses. The last move must have been forward.
   *
   * Afterwards, the iterator is on the last entry that it examined. Returns true if that entry's key is finished (it
   * was the last row or is deleted), and false if the key may still yield a row.
   */
  fillRows(rows: Rows, snapshot: number): boolean;
  /**
   * Offers the following entries while they are puts of new keys that `fillRows` would return for `limits`. Moves to the
   * last one that is taken, and returns whether there is one. A run whose keys are stored whole omits this method.
   */
  offerRows?(taker: RowTaker, limits: Rows, snapshot: number): boolean;
}

/** One sorted input of a merge. */
export interface MergeInput extends InternalIterator {
  /** After `next`, the length of the prefix that the user key shares with the one that it left. */
  readonly common: number;
  /** A view of `valueBytes`. */
  readonly valueView: DataView;
  /**
   * Appends a chunk of about `most` entries whose values are in `valueBytes`. In the given direction, it follows entry `after`,
   * which ended the last chunk, or begins with the current entry if `after` is -1. Returns its first entry in that direction,
   * which is at either end. Returns -1 without any effect if the run has ended or would need a load, so it never misses.
   *
   * The iterator has no position until {@link resumeAt} is called.
   */
  decode(into: DecodedEntries, after: number, isBackward: boolean, most: number): number;
  /** Moves to an entry of the last chunk. */
  resumeAt(entries: DecodedEntries, entry: number): void;
}
