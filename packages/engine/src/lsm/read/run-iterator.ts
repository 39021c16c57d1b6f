/**
 * Iterates over a sorted run of disjoint SST files, which is one level 0 file or a whole deeper level. Blocks come from
 * a {@link BlockSource}. A miss is thrown before any state changes, so the move can be repeated.
 */
import { fromLatin1, latin1 } from '@tessera/base';
import type { RowTaker } from '../../kv-engine.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { DecodedEntries } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
import type { BlockSource, DataBlock, Table, TableMeta } from '../table/table.ts';
import { endsBefore, fileAtOrAfter } from '../version/version.ts';

/**
 * A scan reads this many consecutive blocks synchronously before it switches to read-ahead. If its whole range has no
 * more blocks, one miss loads all of them.
 */
export const SHORT_SCAN_BLOCKS = 4; // DRAWN: 1

/** An SST file of a run. */
export interface RunTable extends KeyBounds {
  readonly table: Table;
  /** The largest sequence number in the file. Absent if the caller never skips by sequence number. */
  readonly largestSequence?: number;
}

// HOT
export class RunIterator extends BlockCursor implements MergeInput {
  valid = false;
  readonly #files: readonly RunTable[];
  readonly #source: BlockSource;
  readonly #upper: string | undefined;
  /** The file of the current block. */
  #fileIndex = 0;
  /** The number of consecutive blocks entered, which determines the read-ahead. */
  #inRow = 0;

  /** The index of the current block within its file. */
  get ordinal(): number {
    return (this.block as DataBlock).ordinal;
  }

  get newestSequence(): number {
    return this.#files[this.#fileIndex]?.largestSequence ?? SEQUENCE_MAX;
  }

  /** `files` must be disjoint and in key order. `upper` only guides the read-ahead, and does not end the iteration. */
  constructor(files: readonly RunTable[], source: BlockSource, upper?: string) {
    super();
    this.#files = files;
    this.#source = source;
    this.#upper = upper;
  }

  seekToFirst(): void {
    this.valid = false;
    this.#inRow = 0;
    this.#forwardFrom(0, 0);
  }

  seekToLast(): void {
    this.valid = false;
    this.#inRow = 0;
    this.#backwardFrom(this.#files.length - 1, Number.MAX_SAFE_INTEGER);
  }

  seek(key: Uint8Array, sequence: number): void {
    this.valid = false;
    this.#inRow = 0;
    const fileIndex = fileAtOrAfter(this.#files, latin1(key));
    const file = this.#files[fileIndex];
    if (file === undefined) return;
    const meta = this.#source.meta(file.table);
    for (let i = meta.find(key); i < file.table.blockCount; i++) {
      // This loops only in external files, where the versions of one key may span several blocks.
      this.#enterBlock(fileIndex, i, this.#aheadOfSeek(meta, i));
      this.valid = this.seekInBlock(key, sequence);
      if (this.valid) return;
    }
    this.#forwardFrom(fileIndex + 1, 0);
  }

  seekBefore(key: Uint8Array, sequence: number): void {
    this.valid = false;
    this.#inRow = 0;
    const text = latin1(key);
    const fileIndex = fileAtOrAfter(this.#files, text);
    const file = this.#files[fileIndex];
    if (file !== undefined) {
      const meta = this.#source.meta(file.table);
      const { separators } = meta.index;
      let ordinal = meta.find(key);
      while (ordinal < separators.count && sequence !== SEQUENCE_MAX && separators.at(ordinal) === text) ordinal++;
      for (ordinal = Math.min(ordinal, separators.count - 1); ordinal >= 0; ordinal--) {
        this.#enterBlock(fileIndex, ordinal);
        this.valid = this.seekBeforeInBlock(key, sequence);
        if (this.valid) return;
      }
    }
    this.#backwardFrom(fileIndex - 1, Number.MAX_SAFE_INTEGER);
  }

  next(): void {
    if (!this.nextInBlock()) this.#forwardFrom(this.#fileIndex, (this.block as DataBlock).ordinal + 1);
  }

  offerRows(taker: RowTaker, limits: Rows, snapshot: number): boolean {
    const block = this.block as DataBlock;
    if (this.nextAt < this.end) return this.offerIn(block, taker, limits, snapshot);
    const { table, ordinal } = block;
    if (ordinal + 1 === table.blockCount) return false;
    const isTaken = this.offerIn(this.#source.block(table, ordinal + 1, this.#inRow), taker, limits, snapshot);
    if (isTaken) this.#inRow++;
    return isTaken;
  }

  prev(): void {
    if (!this.prevInBlock()) this.#backwardFrom(this.#fileIndex, (this.block as DataBlock).ordinal - 1);
  }

  /** A reverse chunk is a restart interval, whatever `most` is. */
  decode(into: DecodedEntries, after: number, isBackward: boolean, most: number): number {
    if (isBackward) {
      const to = after < 0 ? this.valueEnd : into.position(after);
      if (to > 0) return this.decodeBefore(into, to);
      return this.#enterCached(this.ordinal - 1) ? this.decodeBefore(into, this.end) : -1;
    }
    const { end, keyLength } = this;
    if (after < 0) return this.decodeRange(into, this.at, end, most, into.addKey(this.keyView, keyLength), keyLength);
    if (into.valueEnd(after) < end) return this.decodeAfter(into, after, end, most);
    if (!this.#enterCached(this.ordinal + 1)) return -1;
    this.#inRow++;
    return this.decodeRange(into, 0, this.end, most, 0, 0);
  }

  /** Enters a block of the current file if it is in the cache and has entries. */
  #enterCached(ordinal: number): boolean {
    if (ordinal < 0 || ((this.block as DataBlock).table.blocks[ordinal]?.restartsAt ?? 0) === 0) return false;
    this.#enterBlock(this.#fileIndex, ordinal);
    this.prefetchFrom(0);
    return true;
  }

  leap(key: Uint8Array, sequence: number): void {
    let i = this.#fileIndex;
    if (this.valid && !this.#isOlder(i, sequence)) return;
    const text = latin1(key);
    while (this.#isOlder(i, sequence) && endsBefore(this.#files[i] as RunTable, text)) i++;
    const file = this.#files[i];
    if (i === this.#fileIndex || file === undefined || file.smallest >= text || this.#isOlder(i, sequence)) {
      this.seek(key, SEQUENCE_MAX);
      return;
    }
    this.valid = false;
    this.#inRow = 0;
    this.#forwardFrom(i, 0);
  }

  skipBack(key: Uint8Array, sequence: number): void {
    let i = this.#fileIndex;
    if (this.valid && !this.#isOlder(i, sequence)) return;
    const text = latin1(key);
    while (this.#isOlder(i, sequence) && (this.#files[i] as RunTable).smallest >= text) i--;
    const file = this.#files[i];
    if (i === this.#fileIndex || file === undefined || endsBefore(file, text) || this.#isOlder(i, sequence)) {
      this.seekBefore(key, SEQUENCE_MAX);
      return;
    }
    this.valid = false;
    this.#inRow = 0;
    this.#backwardFrom(i, Number.MAX_SAFE_INTEGER);
  }

  /** Whether the file exists and has no entry newer than `sequence`. */
  #isOlder(fileIndex: number, sequence: number): boolean {
    const file = this.#files[fileIndex];
    return file !== undefined && (file.largestSequence ?? SEQUENCE_MAX) <= sequence;
  }

  #forwardFrom(fileIndex: number, first: number): void {
    let ordinal = first;
    for (let i = fileIndex; i < this.#files.length; i++) {
      const { table } = this.#files[i] as RunTable;
      if (table.blocks[ordinal] === undefined) this.#source.meta(table);
      for (; ordinal < table.blockCount; ordinal++) {
        this.#enterBlock(i, ordinal);
        if (this.#inRow++ > 0) this.prefetchFrom(0);
        this.valid = this.firstInBlock();
        if (this.valid) return;
      }
      ordinal = 0;
    }
    this.valid = false;
  }

  #backwardFrom(fileIndex: number, last: number): void {
    let ordinal = last;
    for (let i = fileIndex; i >= 0; i--) {
      const { table } = this.#files[i] as RunTable;
      if (ordinal < 0 || table.blocks[ordinal] === undefined) this.#source.meta(table);
      for (ordinal = Math.min(ordinal, table.blockCount - 1); ordinal >= 0; ordinal--) {
        this.#enterBlock(i, ordinal);
        if (this.valid) this.prefetchFrom(0);
        this.valid = this.lastInBlock();
        if (this.valid) return;
      }
      ordinal = Number.MAX_SAFE_INTEGER;
    }
    this.valid = false;
  }

  /** Returns the number of further blocks to load with an uncached block, if a short range ends in the last of them. */
  #aheadOfSeek(meta: TableMeta, ordinal: number): number {
    if (this.#upper === undefined || meta.table.blocks[ordinal] !== undefined) return 0;
    const ahead = meta.find(fromLatin1(this.#upper)) - ordinal;
    return ahead > 0 && ahead < SHORT_SCAN_BLOCKS ? ahead : 0;
  }

  /** Throws a miss before anything changes. */
  #enterBlock(fileIndex: number, ordinal: number, ahead = this.#inRow): void {
    this.enter(this.#source.block((this.#files[fileIndex] as RunTable).table, ordinal, ahead));
    this.#fileIndex = fileIndex;
  }
}
