/**
 * The entries of one restart interval, decoded forward so that they can be returned in reverse. Keys are copied, and
 * values are offsets into the block.
 */

import { compareRanges, copyWords, KIND_BLOB, KIND_DELETE, KIND_PUT } from './coding.ts';
import type { Rows } from './rows.ts';

/**
 * Fields per entry: offset in the block, key start, key end, value start, value end, kind, and whether the key equals
 * the previous entry's.
 */
const FIELDS = 7;
const KIND = 5;
const SAME_KEY = 6;

/** The current entry of a cursor over a block. */
interface CurrentEntry {
  keyBytes: Uint8Array;
  keyView: DataView;
  keyStart: number;
  keyEnd: number;
  valueStart: number;
  valueEnd: number;
  kind: number;
  sequence: number;
  readonly sameKey: boolean;
}

/** A row whose value is stored in the block. */
export interface RowPosition {
  readonly key: Uint8Array;
  readonly valueStart: number;
  readonly valueEnd: number;
}

// HOT
export class PassedEntries {
  count = 0;
  #keys = new Uint8Array(1024);
  #view = new DataView(this.#keys.buffer);
  #keysLength = 0;
  #places = new Int32Array(FIELDS * 16);
  #sequences: number[] = [];

  push(cursor: CurrentEntry, at: number): void {
    if (this.count === 0) this.#keysLength = 0;
    const length = cursor.keyEnd;
    const start = this.#keysLength;
    this.#reserve(length);
    copyWords(this.#view, start, cursor.keyView, 0, length);
    this.#keysLength = start + length;
    const base = this.count * FIELDS;
    if (base === this.#places.length) {
      const grown = new Int32Array(base * 2);
      grown.set(this.#places);
      this.#places = grown;
    }
    const places = this.#places;
    places[base] = at;
    places[base + 1] = start;
    places[base + 2] = this.#keysLength;
    places[base + 3] = cursor.valueStart;
    places[base + 4] = cursor.valueEnd;
    places[base + KIND] = cursor.kind;
    places[base + SAME_KEY] = cursor.sameKey ? 1 : 0;
    this.#sequences[this.count++] = cursor.sequence;
  }

  #reserve(length: number): void {
    const end = this.#keysLength + length;
    if (end + 3 <= this.#keys.length) return;
    const grown = new Uint8Array(end * 2 + 8);
    grown.set(this.#keys.subarray(0, this.#keysLength));
    this.#keys = grown;
    this.#view = new DataView(grown.buffer);
  }

  /**
   * Fills `rows` in reverse order with `first` and then the newest visible version of each key, starting at the last
   * popped entry. The first key of the interval is omitted, because the previous interval may hold newer versions of
   * it. The batch ends before a row that is older than `rows.deletedBelow`. Returns false, without filling, if the
   * interval starts before `lower`.
   */
  fill(rows: Rows, first: RowPosition, snapshot: number, lower: Uint8Array | undefined): boolean {
    const places = this.#places;
    const firstEnd = places[2] as number;
    if (lower !== undefined && compareRanges(this.#keys, 0, firstEnd, lower, 0, lower.length) < 0) return false;
    this.#reserve(first.key.length);
    this.#keys.set(first.key, this.#keysLength);
    rows.keyBytes = this.#keys;
    rows.push(this.#keysLength, this.#keysLength + first.key.length, first.valueStart, first.valueEnd);
    let left = this.count;
    let newest = -1;
    for (let i = left; i > 0 && rows.end < rows.max; i--) {
      const base = i * FIELDS;
      if ((this.#sequences[i] as number) <= snapshot) newest = base;
      if (places[base + SAME_KEY] === 1) continue;
      const kind = newest < 0 ? KIND_DELETE : places[newest + KIND];
      if (kind === KIND_BLOB) break;
      if (kind === KIND_PUT && (this.#sequences[newest / FIELDS] as number) < rows.deletedBelow) break;
      if (kind === KIND_PUT) {
        const [from, to] = [places[newest + 1] as number, places[newest + 2] as number];
        rows.push(from, to, places[newest + 3] as number, places[newest + 4] as number);
      }
      newest = -1;
      left = i - 1;
    }
    // The caller pops the next entry again.
    this.count = left + 1;
    return true;
  }

  /** Makes the last entry the cursor's current one; returns its offset in the block. */
  pop(cursor: CurrentEntry): number {
    const base = --this.count * FIELDS;
    const places = this.#places;
    cursor.keyBytes = this.#keys;
    cursor.keyView = this.#view;
    cursor.keyStart = places[base + 1] as number;
    cursor.keyEnd = places[base + 2] as number;
    cursor.valueStart = places[base + 3] as number;
    cursor.valueEnd = places[base + 4] as number;
    cursor.kind = places[base + KIND] as number;
    cursor.sequence = this.#sequences[this.count] as number;
    return places[base] as number;
  }
}
