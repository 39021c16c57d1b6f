/**
 * The batch that `EngineIterator.rows` returns. Its keys are in a scratch buffer or in a memtable's arena, and each value
 * is in a block or an arena.
 */
import { assert } from '@tessera/base';
import type { RowBatch } from '../../kv-engine.ts';
import { compareRanges } from './coding.ts';
import { DecodedEntries } from './decoded-entries.ts';

/** With half as many rows, a merged scan is 3 to 6% slower, because every run is repositioned after each batch. */
const ROWS_MAX = 512;
const NO_BYTES = new Uint8Array(0);

/** Batches of disposed iterators. Allocating their two buffers costs as much as reading twenty rows. */
const spare: Rows[] = [];
const SPARE_MAX = 16;
/** The keys of most blocks fit, even those of a table with a UUID as its primary key. */
const SCRATCH_BYTES = 8192;
/** A spare batch keeps no larger buffer for the keys of a merge. */
const DECODED_BYTES_MAX = 192 * 1024; // DRAWN: 1000

// HOT
export class Rows implements RowBatch {
  keyBytes: Uint8Array = NO_BYTES;
  readonly valueSources: Uint8Array[] = new Array(ROWS_MAX).fill(NO_BYTES);
  readonly places = new Int32Array(4 * ROWS_MAX);
  begin = 0;
  end = 0;
  /** Maximum number of rows to return. */
  max = ROWS_MAX;
  /**
   * The exclusive limit of the batch is `limitBytes[limitStart, limitEnd)`, or there is none if `limitEnd` is -1. It is
   * the next key of another run, or the iterator's bound.
   */
  limitBytes: Uint8Array = NO_BYTES;
  limitStart = 0;
  limitEnd = -1;
  /** Up to the limit, a range deletion hides the entries with a lower sequence number. The batch ends at such an entry. */
  deletedBelow = 0;
  /** The buffer in which prefix-compressed keys are rebuilt. */
  scratch = new Uint8Array(SCRATCH_BYTES);
  scratchView = new DataView(this.scratch.buffer);
  scratchWords = new Int32Array(this.scratch.buffer);

  /** The entries from which a merged batch is made, which also hold its keys. */
  #decoded: DecodedEntries | undefined;

  get decoded(): DecodedEntries {
    return (this.#decoded ??= new DecodedEntries());
  }

  static take(): Rows {
    return spare.pop() ?? new Rows();
  }

  /** Returns the batch to the pool. It must not keep a block or a memtable alive. */
  release(): void {
    this.keyBytes = NO_BYTES;
    for (let i = 0; i < ROWS_MAX && this.valueSources[i] !== NO_BYTES; i++) this.valueSources[i] = NO_BYTES;
    this.limitBytes = NO_BYTES;
    if (this.#decoded !== undefined && this.#decoded.keys.length > DECODED_BYTES_MAX) this.#decoded = undefined;
    if (spare.length < SPARE_MAX && this.scratch.length === SCRATCH_BYTES) spare.push(this);
  }

  /** Empties the batch and limits it to `max` rows. */
  reset(max: number): void {
    this.begin = 0;
    this.end = 0;
    this.max = Math.min(max, ROWS_MAX);
    this.limitEnd = -1;
    this.deletedBelow = 0;
  }

  /** Whether an iterator is on the last row of the batch. */
  endsAt({ valueBytes, valueEnd }: { readonly valueBytes: Uint8Array; readonly valueEnd: number }): boolean {
    return valueBytes === this.valueSources[this.end - 1] && valueEnd === this.places[4 * this.end - 1];
  }

  push(keyStart: number, keyEnd: number, valueBytes: Uint8Array, valueStart: number, valueEnd: number): void {
    const at = this.end * 4;
    const { places } = this;
    places[at] = keyStart;
    places[at + 1] = keyEnd;
    places[at + 2] = valueStart;
    places[at + 3] = valueEnd;
    this.valueSources[this.end++] = valueBytes;
  }

  /** Lowers the limit to `bytes[start, end)`, if that is smaller. */
  limit(bytes: Uint8Array, start: number, end: number): void {
    if (this.limitEnd >= 0 && compareRanges(bytes, start, end, this.limitBytes, this.limitStart, this.limitEnd) >= 0) {
      return;
    }
    this.limitBytes = bytes;
    this.limitStart = start;
    this.limitEnd = end;
  }

  /** Whether a key is at or after the limit. */
  isBeyond(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.limitEnd < 0) return false;
    return compareRanges(bytes, start, end, this.limitBytes, this.limitStart, this.limitEnd) >= 0;
  }

  /**
   * Returns the length of the prefix that `bytes[start, end)` shares with the limit, or -1 if there is no limit or
   * the key is not before it. The first `known` bytes are known to match, and are not read.
   */
  commonWithLimit(bytes: Uint8Array, start: number, end: number, known: number): number {
    const { limitBytes, limitStart, limitEnd } = this;
    if (limitEnd < 0) return -1;
    let i = start + known;
    let j = limitStart + known;
    while (i < end && j < limitEnd && bytes[i] === limitBytes[j]) {
      i++;
      j++;
    }
    if (j === limitEnd || (i < end && (bytes[i] as number) > (limitBytes[j] as number))) return -1;
    return j - limitStart;
  }

  /**
   * Asserts that the keys are strictly ordered and within the limit, which the runs and the merge mostly infer from the lengths
   * of shared prefixes. In reverse, the limit is an inclusive lower bound.
   */
  check(isBackward: boolean): void {
    const { keyBytes, places } = this;
    for (let at = 0; at < 4 * this.end; at += 4) {
      const start = places[at] as number;
      const end = places[at + 1] as number;
      assert(this.limitEnd < 0 || this.isBeyond(keyBytes, start, end) === isBackward, 'a row is within the limit');
      if (at === 0) continue;
      const order = compareRanges(keyBytes, places[at - 4] as number, places[at - 3] as number, keyBytes, start, end);
      assert(isBackward ? order > 0 : order < 0, 'the rows of a batch are in key order');
    }
  }

  /** Returns the key of the first row. */
  key(): Uint8Array {
    return this.keyBytes.subarray(this.places[this.begin * 4], this.places[this.begin * 4 + 1]);
  }

  value(): Uint8Array {
    return (this.valueSources[this.begin] as Uint8Array).subarray(
      this.places[this.begin * 4 + 2],
      this.places[this.begin * 4 + 3],
    );
  }

  /** Grows the scratch buffer for keys of about `keyBytes` bytes, discarding its contents. */
  reserve(keyBytes: number): void {
    if (keyBytes * 4 <= this.scratch.length) return;
    this.scratch = new Uint8Array(keyBytes * 8);
    this.scratchView = new DataView(this.scratch.buffer);
    this.scratchWords = new Int32Array(this.scratch.buffer);
  }
}
