/**
 * The user-facing iterator. It returns the newest version of each key that the snapshot sees and skips deleted keys,
 * one row at a time or in batches.
 *
 * When moving forward, the merging iterator is on the current entry. When moving backward, it is before all versions of
 * the current key, whose value is saved separately. If a miss interrupts a move, `#walk` records how the repeated call
 * resumes.
 */
import { assert, copyBytes, fromLatin1, latin1, successor } from '@tessera/base';
import type { ColumnFamily, EngineIterator, IteratorOptions, RowBatch, RowTaker } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { KIND_BLOB, KIND_DELETE, KIND_PUT, SEQUENCE_MAX } from '../common/coding.ts';
import type { InternalIterator } from '../common/internal-iterator.ts';
import { checksInvariants } from '../common/invariants.ts';
import { Rows } from '../common/rows.ts';
import { DeadKeys, type DeadKeysOwner, type DeadRange } from './dead-keys.ts';
import type { Deletions } from './deletions.ts';
import { FoundVersion } from './found-version.ts';
import { MergedRows } from './merged-rows.ts';
import type { MergingIterator } from './merging-iterator.ts';
import { isBefore, KeyView, SavedKey, topBefore } from './saved-key.ts';

/** The parts of a snapshot that an iterator needs. */
export interface IteratedSnapshot extends DeadKeysOwner {
  readonly sequence: number;
  readonly disposed: boolean;
  /** Resolves a blob index, and may throw a miss. `ahead` is the number of consecutive blob values read before it. */
  blobValue(bytes: Uint8Array, start: number, end: number, ahead: number): Uint8Array;
  /** May throw a miss. */
  deletions(cf: ColumnFamily): Deletions;
}

/** If the top run has fewer rows than this before another one takes over, merging them is cheaper than a batch for each. */
const OWN_ROWS_MIN = 12; // DRAWN: 1, 3

type Direction = 'forward' | 'backward';

// HOT
export class LsmIterator implements EngineIterator {
  valid = false;
  readonly #merge: MergingIterator;
  readonly #mergedRows = new MergedRows();
  readonly #sequence: number;
  #lower: Uint8Array | undefined;
  #upper: Uint8Array | undefined;
  readonly #reach: Uint8Array | undefined;
  /** Whether a forward move has ended at the upper bound, so that every run is on its first entry from there on. */
  #isAtUpper = false;
  /** A temporary bound within the real bounds; see {@link setHorizon}. */
  #horizon: Uint8Array | undefined;
  #atHorizon = false;
  readonly #snapshot: IteratedSnapshot;
  /** The range deletions of all runs, loaded by the first seek. There are usually none. */
  #deletions: Deletions | undefined;
  readonly #dead: DeadKeys;
  /**
   * While the iterator is in a gap, this is the key at which the gap ends. Parts with newer entries are still merged,
   * but only their entries newer than `#gapSequence` count, because the tombstones of older ones may have been skipped.
   */
  #gapTo: Uint8Array | undefined;
  #gapSequence = 0;
  #direction: Direction = 'forward';
  /** The move that a miss interrupted, which the repeated call resumes. */
  #walk: Direction | 'reversing' | 'alone' | undefined;
  /**
   * When moving forward, the key whose remaining versions are skipped if `#skip` is set. When moving backward, the
   * current key.
   */
  readonly #saved = new SavedKey();
  #skip = false;
  /** When moving backward, whether `#version` holds the newest visible version of the saved key so far. */
  #found = false;
  readonly #version = new FoundVersion();
  readonly #cf: ColumnFamily;
  readonly #keyView = new KeyView();
  /**
   * Rows decoded ahead. While `#inRows` is set, the first one is the current row, and the merge is at or past the last
   * one.
   */
  #rows: Rows | undefined;
  #inRows = false;
  /** After a batch of rows, whether the key of the merge's current entry is finished. */
  #decided = false;
  /** Whether the last forward batch came from all runs, and whether the next one should. */
  #isMerged = false;
  #isInterleaved = false;
  /** The number of blob values read so far, which determines the read-ahead. */
  #blobs = 0;

  constructor(snapshot: IteratedSnapshot, cf: ColumnFamily, merge: MergingIterator, bounds: IteratorOptions) {
    this.#snapshot = snapshot;
    this.#cf = cf;
    this.#dead = new DeadKeys(snapshot, cf);
    this.#merge = merge;
    this.#sequence = snapshot.sequence;
    this.#lower = bounds.lower === undefined ? undefined : copyBytes(bounds.lower);
    this.#upper = bounds.upper === undefined ? undefined : copyBytes(bounds.upper);
    this.#reach = bounds.reach === undefined ? undefined : copyBytes(bounds.reach);
  }

  seekToFirst(): void {
    this.#begin('forward');
    if (this.#lower === undefined) this.#merge.seekToFirst();
    else this.#merge.seek(this.#lower);
    this.#findForward();
  }

  seekToLast(): void {
    this.#begin('backward');
    if (this.#upper === undefined) this.#merge.seekToLast();
    else this.#merge.seekBefore(this.#upper);
    this.#findBackward();
  }

  seek(key: Uint8Array): void {
    const lower = this.#lower;
    this.#begin('forward');
    this.#merge.seek(lower !== undefined && isBefore(key, lower) ? lower : key);
    this.#findForward();
  }

  seekForPrev(key: Uint8Array): void {
    const upper = this.#upper;
    this.#begin('backward');
    this.#merge.seekBefore(upper !== undefined && !isBefore(key, upper) ? upper : successor(key));
    this.#findBackward();
  }

  moveOn(lower: Uint8Array, upper: Uint8Array): boolean {
    if (this.#reach === undefined || this.#upper === undefined) return false;
    if (isBefore(lower, this.#upper) || isBefore(this.#reach, upper) || isBefore(upper, lower)) return false;
    const isAtUpper = this.#isAtUpper;
    this.#lower = lower;
    this.#upper = upper;
    this.#begin('forward');
    if (isAtUpper) this.#merge.catchUp(lower);
    else this.#merge.seek(lower);
    this.#findForward();
    return true;
  }

  next(): void {
    if (this.#walk === undefined) {
      assert(this.valid, 'next needs a valid iterator');
      assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
      if (this.#direction === 'backward') {
        if (this.#inRows) this.#saved.saveBytes((this.#rows as Rows).key());
        this.#inRows = false;
        this.#horizon = undefined;
        this.#leaveGap();
        this.#merge.seek(this.#saved.successor());
        this.#direction = 'forward';
        this.#skip = false;
      } else if (this.#inRows) {
        const rows = this.#rows as Rows;
        if (++rows.begin < rows.end) return;
        this.#leaveRows();
      } else if (this.#merge.single) {
        // A single run detects key changes itself, so no key is copied or compared.
        this.valid = false;
        this.#walk = 'alone';
      } else {
        this.#saved.save(this.#merge.top as InternalIterator);
        this.#skip = true;
      }
    }
    this.valid = false;
    if (this.#walk === 'alone') this.#passKeyAlone();
    this.#findForward();
  }

  prev(): void {
    if (this.#walk === undefined) {
      assert(this.valid, 'prev needs a valid iterator');
      assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
      if (this.#direction === 'forward') {
        if (this.#inRows) this.#saved.saveBytes((this.#rows as Rows).key());
        else this.#saved.save(this.#merge.top as InternalIterator);
        this.#inRows = false;
        this.#horizon = undefined;
        this.#walk = 'reversing';
      } else if (this.#inRows && ++(this.#rows as Rows).begin < (this.#rows as Rows).end) return;
      // A batch may have ended within a key, of which it has already found a version.
      this.#found &&= this.#inRows;
      this.#inRows = false;
      this.valid = false;
    }
    if (this.#walk === 'reversing') {
      this.#leaveGap();
      this.#merge.seekBefore(this.#saved.bytes.subarray(0, this.#saved.length));
      this.#direction = 'backward';
    }
    this.#findBackward();
  }

  key(): Uint8Array {
    assert(this.valid, 'key needs a valid iterator');
    if (this.#inRows) return (this.#rows as Rows).key();
    if (this.#direction === 'backward') return this.#keyView.of(this.#saved.bytes, 0, this.#saved.length);
    const top = this.#merge.top as InternalIterator;
    return this.#keyView.of(top.keyBytes, top.keyStart, top.keyEnd);
  }

  value(): Uint8Array {
    assert(this.valid, 'value needs a valid iterator');
    if (this.#inRows) return (this.#rows as Rows).value();
    return this.#valueOf(this.#direction === 'backward' ? this.#version : (this.#merge.top as InternalIterator));
  }

  rows(wanted = Number.MAX_SAFE_INTEGER, keysOnly = false): RowBatch {
    assert(this.valid, 'rows need a valid iterator');
    this.#rows ??= Rows.take();
    const rows = this.#rows;
    if (this.#inRows) return rows;
    rows.reset(wanted);
    const isFilled = this.#direction === 'backward' ? this.#fillBack(rows) : this.#fill(rows);
    if (!isFilled) this.#single(rows, keysOnly);
    else if (checksInvariants) rows.check(this.#direction === 'backward');
    return rows;
  }

  nextRows(): void {
    if (this.#inRows) (this.#rows as Rows).begin = (this.#rows as Rows).end - 1;
    if (this.#direction === 'backward') this.prev();
    else this.next();
  }

  offerRows(taker: RowTaker): boolean {
    const rows = this.#rows as Rows;
    const top = this.#merge.top as InternalIterator;
    // The limits of the batch still apply, because no other run has moved.
    if (!this.#inRows || this.#direction === 'backward' || this.#isMerged || !this.#decided || !rows.endsAt(top))
      return false;
    if (top.offerRows?.(taker, rows, this.#sequence) !== true) return false;
    this.#inRows = false;
    return true;
  }

  reportGap(first: Uint8Array, end: Uint8Array, at: bigint): void {
    const { versionGaps, sequence } = this.#snapshot;
    versionGaps.add(this.#cf, { first: latin1(first), end: latin1(end), sequence, at });
  }

  passGap(at: bigint): void {
    assert(this.valid && !this.#inRows, 'passGap is called before rows');
    if (this.#gapTo !== undefined) return;
    const gap = this.#snapshot.versionGaps.find(this.#cf, latin1(this.key()), this.#sequence, at);
    const isForward = this.#direction === 'forward';
    // When moving backward, the merge has already passed the current row, so a row newer than the gap would be lost.
    if (gap === undefined || (!isForward && this.#version.sequence > gap.sequence)) return;
    this.#dead.reset();
    this.#dead.versionGap = gap;
    this.valid = false;
    this.#found = false;
    this.#skip = false;
    // If the skip misses, the next move completes it.
    this.#walk = this.#direction;
    this.#skipOver(gap);
    if (isForward) this.#findForward();
    else this.#findBackward();
  }

  setHorizon(horizon: Uint8Array | undefined): void {
    this.#horizon = horizon;
    if (!this.#atHorizon && this.#walk === undefined) return;
    if (this.#direction === 'forward') this.#findForward();
    else this.#findBackward();
  }

  /** Advances the merge to the first visible row at or after its position. */
  #findForward(): void {
    this.#walk = 'forward';
    try {
      this.#goForward();
    } catch (thrown) {
      this.#dead.keep();
      throw thrown;
    }
    this.#walk = undefined;
    this.#isAtUpper = !this.valid && !this.#atHorizon && this.#gapTo === undefined;
    if (this.#dead.shouldPublish) {
      const { top } = this.#merge;
      const bound = this.#horizon ?? this.#upper;
      if (this.valid && top !== undefined) this.#dead.publishTo(latin1(top.keyBytes, top.keyStart, top.keyEnd));
      else this.#dead.publishTo(bound && latin1(bound));
    }
    this.#dead.reset();
  }

  #goForward(): void {
    const merge = this.#merge;
    const deletions = this.#deletions as Deletions;
    const end = this.#horizon ?? this.#upper;
    merge.endSkip();
    this.#atHorizon = false;
    for (let top = merge.top; top !== undefined; top = merge.top) {
      if (this.#gapTo !== undefined && !topBefore(top, this.#gapTo)) this.#leaveGap();
      const isNew = top.sequence > this.#sequence;
      if (!isNew && this.#skip && this.#saved.is(top)) {
        readCounts.keysSkipped++;
        merge.next();
        continue;
      }
      if (end !== undefined && !topBefore(top, end)) {
        this.#atHorizon = this.#horizon !== undefined;
        return;
      }
      const isKnown = this.#gapTo !== undefined && top.sequence <= this.#gapSequence;
      if (isNew || isKnown) {
        readCounts.keysSkipped++;
        const dead = this.#dead.pass(top.keyBytes, top.keyStart, top.keyEnd, true);
        if (dead === undefined) merge.next();
        else this.#skipOver(dead);
        continue;
      }
      const cover = deletions.none ? 0 : deletions.cover(latin1(top.keyBytes, top.keyStart, top.keyEnd));
      if (top.kind !== KIND_DELETE && cover <= top.sequence) {
        this.valid = true;
        return;
      }
      this.#skip = true;
      const passed = this.#dead.quiet === 0 ? 0 : merge.passDeleted(this.#sequence, this.#dead.quiet, this.#saved);
      if (passed > 0) {
        this.#dead.passMany(passed);
        readCounts.deletesSkipped += passed;
        continue;
      }
      this.#saved.save(top);
      readCounts.deletesSkipped++;
      const dead = this.#dead.pass(top.keyBytes, top.keyStart, top.keyEnd);
      if (dead !== undefined) this.#skipOver(dead);
      else if (cover > top.newestSequence) merge.leap(deletions.endAfter(top, cover), cover - 1, true);
      else merge.next();
    }
  }

  /** Moves the merge backward, visiting each key's versions oldest first, until it finds a key with a visible row. */
  #findBackward(): void {
    this.#walk = 'backward';
    try {
      this.#goBackward();
    } catch (thrown) {
      this.#dead.keep();
      throw thrown;
    }
    this.#walk = undefined;
    if (this.#dead.shouldPublish) {
      const bound = this.#horizon ?? this.#lower;
      if (this.valid) this.#dead.publishFrom(`${this.#saved.text()}\0`);
      else this.#dead.publishFrom(bound === undefined ? '' : latin1(bound));
    }
    this.#dead.reset();
  }

  #goBackward(): void {
    const merge = this.#merge;
    const deletions = this.#deletions as Deletions;
    const start = this.#horizon ?? this.#lower;
    merge.endSkip();
    this.#atHorizon = false;
    for (;;) {
      const top = merge.top;
      if (this.#found && (top === undefined || !this.#saved.is(top))) {
        if (this.#version.kind !== KIND_DELETE && !this.#foundCovered()) {
          this.valid = true;
          return;
        }
        this.#found = false;
        readCounts.deletesSkipped++;
        const dead = this.#dead.pass(this.#saved.bytes, 0, this.#saved.length);
        if (dead !== undefined) {
          this.#skipOver(dead);
          continue;
        }
      }
      if (top === undefined) return;
      if (this.#gapTo !== undefined && topBefore(top, this.#gapTo)) this.#leaveGap();
      if (start !== undefined && topBefore(top, start)) {
        this.#atHorizon = this.#horizon !== undefined;
        return;
      }
      const isKnown = this.#gapTo !== undefined && top.sequence <= this.#gapSequence;
      if (top.sequence <= this.#sequence && !isKnown) {
        if (!this.#found) this.#saved.save(top);
        this.#found = true;
        this.#version.take(top);
        const cover = deletions.none ? 0 : deletions.cover(this.#saved.text());
        if (cover > top.newestSequence) {
          merge.leap(deletions.startBefore(top, cover), cover - 1, true);
          continue;
        }
      } else if (!this.#found) {
        const dead = this.#dead.pass(top.keyBytes, top.keyStart, top.keyEnd, isKnown);
        if (dead !== undefined) {
          this.#skipOver(dead);
          continue;
        }
      }
      merge.prev();
    }
  }

  #skipOver({ first, end, sequence }: DeadRange): void {
    const to = fromLatin1(this.#direction === 'forward' ? end : first);
    if (sequence < SEQUENCE_MAX) {
      this.#gapTo = to;
      this.#gapSequence = sequence;
    }
    this.#merge.leap(to, sequence, false);
  }

  #leaveGap(): void {
    this.#gapTo = undefined;
    // A version gap does not apply to all readers, so discard what was skipped inside it.
    if (this.#dead.versionGap !== undefined) this.#dead.reset();
    this.#dead.versionGap = undefined;
  }

  #foundCovered(): boolean {
    const deletions = this.#deletions as Deletions;
    return !deletions.none && deletions.cover(this.#saved.text()) > this.#version.sequence;
  }

  /** Returns false if the iterator has to proceed one entry at a time. */
  #fill(rows: Rows): boolean {
    const merge = this.#merge;
    const top = merge.top as InternalIterator;
    if (top.kind !== KIND_PUT || this.#gapTo !== undefined) return false;
    const end = this.#horizon ?? this.#upper;
    if (end !== undefined) rows.limit(end, 0, end.length);
    (this.#deletions as Deletions).applyTo(rows, top);
    if (rows.isBeyond(top.keyBytes, top.keyStart, top.keyEnd)) return false;
    this.#isMerged = !merge.single && (this.#isInterleaved || merge.isTopKeyShared);
    if (this.#isMerged) {
      this.#decided = this.#mergedRows.forward(rows, merge.runs, this.#sequence);
      if (rows.end >= OWN_ROWS_MIN) this.#isInterleaved = this.#mergedRows.switches * OWN_ROWS_MIN >= rows.end;
    } else {
      merge.limitRows(rows);
      this.#decided = merge.fillRows(rows, this.#sequence);
      this.#isInterleaved = !this.#decided && rows.end < Math.min(OWN_ROWS_MIN, rows.max);
    }
    this.#inRows = true;
    return true;
  }

  /** The reverse of `#fill`. */
  #fillBack(rows: Rows): boolean {
    if (this.#version.kind !== KIND_PUT || this.#gapTo !== undefined) return false;
    const lower = (this.#deletions as Deletions).applyBackTo(rows, this.key(), this.#horizon ?? this.#lower);
    if (lower !== undefined) rows.limit(lower, 0, lower.length);
    this.#found = this.#mergedRows.backward(rows, this.#merge.runs, this.#sequence, this.#saved, this.#version);
    this.#inRows = true;
    return true;
  }

  /** Fills `rows` with only the current row. */
  #single(rows: Rows, keysOnly: boolean): void {
    const key = this.key();
    const value = keysOnly ? key : this.value();
    rows.keyBytes = key;
    rows.push(0, key.length, value, 0, value.length);
  }

  /** Resumes the merge after the last row of a batch. */
  #leaveRows(): void {
    this.#inRows = false;
    this.#skip = this.#decided && !this.#merge.single;
    if (this.#skip) this.#saved.save(this.#merge.top as InternalIterator);
    else if (this.#decided) this.#walk = 'alone';
  }

  #valueOf({ kind, valueBytes, valueStart, valueEnd }: FoundVersion | InternalIterator): Uint8Array {
    if (kind !== KIND_BLOB) return valueBytes.subarray(valueStart, valueEnd);
    const ahead = this.#direction === 'forward' ? this.#blobs : 0;
    this.#blobs++;
    return this.#snapshot.blobValue(valueBytes, valueStart, valueEnd, ahead);
  }

  [Symbol.dispose](): void {
    this.valid = false;
    this.#inRows = false;
    this.#rows?.release();
    this.#rows = undefined;
  }

  #begin(direction: Direction): void {
    assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
    this.valid = false;
    this.#walk = undefined;
    this.#atHorizon = false;
    this.#isAtUpper = false;
    this.#inRows = false;
    this.#direction = direction;
    this.#skip = false;
    this.#found = false;
    this.#leaveGap();
    this.#dead.reset();
    this.#deletions ??= this.#snapshot.deletions(this.#cf);
  }

  /** Moves the only run past the versions of its current key. */
  #passKeyAlone(): void {
    const merge = this.#merge;
    do merge.next();
    while (merge.top?.sameKey === true);
    this.#skip = false;
  }
}
