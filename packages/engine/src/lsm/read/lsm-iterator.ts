/**
 * The walk of an iterator from row to row: of every key the newest version that the snapshot sees, without deleted keys.
 *
 * Forward, the merge stands on the current entry. Backward it stands before all versions of the current key, whose
 * value is kept aside. A miss may strike in the middle of skipping; `walk` then says how the same call goes on.
 */
import { assert, copyBytes, fromLatin1, latin1 } from '@tessera/base';
import type { ColumnFamily, EngineIterator, RowBatch } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { DeadKeys, type DeadKeysOwner, type DeadRange } from '../compaction/dead-keys.ts';
import type { Deletions } from '../compaction/deletions.ts';
import { KIND_BLOB, KIND_DELETE, KIND_PUT, SEQUENCE_MAX } from '../table/coding.ts';
import { FoundVersion } from './found-version.ts';
import type { InternalIterator } from './internal-iterator.ts';
import type { MergingIterator } from './merging-iterator.ts';
import { Rows } from './rows.ts';
import { isBefore, KeyView, SavedKey, successor, topBefore } from './saved-key.ts';

/** What an iterator needs of its snapshot. */
export interface IteratedSnapshot extends DeadKeysOwner {
  readonly sequence: number;
  readonly disposed: boolean;
  /** The value behind a blob index; may miss. `ahead`: how many in a row were taken before it. */
  blobValue(bytes: Uint8Array, start: number, end: number, ahead: number): Uint8Array;
  /** May miss. */
  deletions(cf: ColumnFamily): Deletions;
}

type Direction = 'forward' | 'backward';

// HOT
export class LsmIterator implements EngineIterator {
  valid = false;
  readonly #merge: MergingIterator;
  readonly #sequence: number;
  readonly #lower: Uint8Array | undefined;
  readonly #upper: Uint8Array | undefined;
  /** Within the bounds: a walk ends there for the moment, see {@link lookTo}. */
  #horizon: Uint8Array | undefined;
  #atHorizon = false;
  readonly #snapshot: IteratedSnapshot;
  /** Range deletions of all runs, known from the first seek on; empty in nearly every iterator. */
  #deletions: Deletions | undefined;
  readonly #dead: DeadKeys;
  /**
   * The walk has leapt into a gap, and is in it until this key. Parts with newer entries are still there, and of them only those count that are newer
   * than `gapSequence`: what deletes the others may have been leapt over.
   */
  #gapTo: Uint8Array | undefined;
  #gapSequence = 0;
  #direction: Direction = 'forward';
  /** A walk that a miss interrupted: the same move goes on with it. */
  #walk: Direction | 'turn back' | 'alone' | undefined;
  /** Forward: entries with this key are skipped, when `skip`. Backward: the current key. */
  readonly #saved = new SavedKey();
  #skip = false;
  /** Backward: the newest visible version of the saved key so far. */
  #found = false;
  readonly #version = new FoundVersion();
  readonly #cf: ColumnFamily;
  readonly #keyView = new KeyView();
  /** Rows decoded ahead. While `#inRows` its first one is the current row and the merge stands behind its last. */
  #rows: Rows | undefined;
  #inRows = false;
  /** Of the entry that the merge stands on behind rows: its key is done with. */
  #decided = false;
  /** Separated values asked for: tells how many more will be wanted. */
  #blobs = 0;

  constructor(
    snapshot: IteratedSnapshot,
    cf: ColumnFamily,
    merge: MergingIterator,
    bounds: { readonly lower?: Uint8Array | undefined; readonly upper?: Uint8Array | undefined },
  ) {
    this.#snapshot = snapshot;
    this.#cf = cf;
    this.#dead = new DeadKeys(snapshot, cf);
    this.#merge = merge;
    this.#sequence = snapshot.sequence;
    this.#lower = bounds.lower === undefined ? undefined : copyBytes(bounds.lower);
    this.#upper = bounds.upper === undefined ? undefined : copyBytes(bounds.upper);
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
        // The run itself knows where the key changes: nothing is copied, nothing compared.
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
        this.#walk = 'turn back';
      } else if (this.#inRows) {
        const rows = this.#rows as Rows;
        if (++rows.begin < rows.end) return;
        this.#inRows = false;
      }
      this.valid = false;
      this.#found = false;
    }
    if (this.#walk === 'turn back') {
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
    this.#rows ??= new Rows();
    const rows = this.#rows;
    if (this.#inRows) return rows;
    rows.reset(wanted);
    const isFilled = this.#direction === 'backward' ? this.#fillBack(rows) : this.#fill(rows);
    if (!isFilled) this.#single(rows, keysOnly);
    return rows;
  }

  nextRows(): void {
    if (this.#inRows) (this.#rows as Rows).begin = (this.#rows as Rows).end - 1;
    if (this.#direction === 'backward') this.prev();
    else this.next();
  }

  tellGap(first: Uint8Array, end: Uint8Array, at: bigint): void {
    const { versionGaps, sequence } = this.#snapshot;
    versionGaps.add(this.#cf, { first: latin1(first), end: latin1(end), sequence, at });
  }

  passGap(at: bigint): void {
    assert(this.valid && !this.#inRows, 'a gap is passed before rows are asked for');
    if (this.#gapTo !== undefined) return;
    const gap = this.#snapshot.versionGaps.find(this.#cf, latin1(this.key()), this.#sequence, at);
    const isForward = this.#direction === 'forward';
    // Backward, the merge is past the current row already.
    if (gap === undefined || (!isForward && this.#version.sequence > gap.sequence)) return;
    this.#dead.reset();
    this.#dead.versionGap = gap;
    this.valid = false;
    this.#found = false;
    this.#skip = false;
    // When this misses, the next move ends it.
    this.#walk = this.#direction;
    this.#leapOver(gap);
    if (isForward) this.#findForward();
    else this.#findBackward();
  }

  lookTo(horizon: Uint8Array | undefined): void {
    this.#horizon = horizon;
    if (!this.#atHorizon && this.#walk === undefined) return;
    if (this.#direction === 'forward') this.#findForward();
    else this.#findBackward();
  }

  /** From the merge's place on, stops on the first entry to show. */
  #findForward(): void {
    this.#walk = 'forward';
    try {
      this.#goForward();
    } catch (thrown) {
      this.#dead.keep();
      throw thrown;
    }
    this.#walk = undefined;
    if (this.#dead.isWorthTelling) {
      const { top } = this.#merge;
      const bound = this.#horizon ?? this.#upper;
      if (this.valid && top !== undefined) this.#dead.tellTo(latin1(top.keyBytes, top.keyStart, top.keyEnd));
      else this.#dead.tellTo(bound && latin1(bound));
    }
    this.#dead.reset();
  }

  #goForward(): void {
    const merge = this.#merge;
    const deletions = this.#deletions as Deletions;
    const end = this.#horizon ?? this.#upper;
    merge.endLeap();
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
        else this.#leapOver(dead);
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
      if (dead !== undefined) this.#leapOver(dead);
      else if (cover > top.newestSequence) merge.leap(deletions.endAfter(top, cover), cover - 1, true);
      else merge.next();
    }
  }

  /** From the merge's place back: gathers the versions of one key, oldest first, until a key has one to show. */
  #findBackward(): void {
    this.#walk = 'backward';
    try {
      this.#goBackward();
    } catch (thrown) {
      this.#dead.keep();
      throw thrown;
    }
    this.#walk = undefined;
    if (this.#dead.isWorthTelling) {
      const bound = this.#horizon ?? this.#lower;
      if (this.valid) this.#dead.tellFrom(`${this.#saved.text()}\0`);
      else this.#dead.tellFrom(bound === undefined ? '' : latin1(bound));
    }
    this.#dead.reset();
  }

  #goBackward(): void {
    const merge = this.#merge;
    const deletions = this.#deletions as Deletions;
    const start = this.#horizon ?? this.#lower;
    merge.endLeap();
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
          this.#leapOver(dead);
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
          this.#leapOver(dead);
          continue;
        }
      }
      merge.prev();
    }
  }

  #leapOver({ first, end, sequence }: DeadRange): void {
    const to = fromLatin1(this.#direction === 'forward' ? end : first);
    if (sequence < SEQUENCE_MAX) {
      this.#gapTo = to;
      this.#gapSequence = sequence;
    }
    this.#merge.leap(to, sequence, false);
  }

  #leaveGap(): void {
    this.#gapTo = undefined;
    // What was told of versions does not hold for all readers.
    if (this.#dead.versionGap !== undefined) this.#dead.reset();
    this.#dead.versionGap = undefined;
  }

  #foundCovered(): boolean {
    const deletions = this.#deletions as Deletions;
    return !deletions.none && deletions.cover(this.#saved.text()) > this.#version.sequence;
  }

  /** Rows of the current run from the current one on; false where there is another reason to go step by step. */
  #fill(rows: Rows): boolean {
    const merge = this.#merge;
    const top = merge.top as InternalIterator;
    if (top.kind !== KIND_PUT || this.#gapTo !== undefined) return false;
    const end = this.#horizon ?? this.#upper;
    if (end !== undefined) rows.limit(end, 0, end.length);
    merge.limitRows(rows);
    rows.limitAtDeletions((this.#deletions as Deletions).sets, top);
    if (rows.isBeyond(top.keyBytes, top.keyStart, top.keyEnd)) return false;
    this.#decided = merge.fillRows(rows, this.#sequence);
    this.#inRows = true;
    return true;
  }

  /** The same on the way back. */
  #fillBack(rows: Rows): boolean {
    const { top, single } = this.#merge;
    const { kind, valueBytes, valueStart, valueEnd } = this.#version;
    if (top === undefined || !single || top.valueBytes !== valueBytes || kind !== KIND_PUT) return false;
    if (!(this.#deletions as Deletions).none || this.#gapTo !== undefined) return false;
    this.#inRows = top.fillRowsBack(
      rows,
      { key: this.key(), valueStart, valueEnd },
      this.#sequence,
      this.#horizon ?? this.#lower,
    );
    return this.#inRows;
  }

  /** The current row alone. */
  #single(rows: Rows, keysOnly: boolean): void {
    rows.keyBytes = this.key();
    rows.valueBytes = keysOnly ? rows.keyBytes : this.value();
    rows.push(0, rows.keyBytes.length, 0, rows.valueBytes.length);
  }

  /** The last row has been passed: the merge goes on behind it. */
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
  }

  #begin(direction: Direction): void {
    assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
    this.valid = false;
    this.#walk = undefined;
    this.#atHorizon = false;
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
