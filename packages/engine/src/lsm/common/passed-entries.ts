/**
 * The entries of one restart interval, decoded forward so that they can be returned in reverse. Keys are copied, and
 * values are offsets into the block.
 */

import { copyWords } from './coding.ts';

/** Fields per entry: offset in the block, key start, key end, value start, value end, kind, and prefix shared with the next. */
const FIELDS = 7;
const KIND = 5;
const COMMON = 6;

/** The current entry of a cursor over a block. */
interface CurrentEntry {
  keyBytes: Uint8Array;
  keyView: DataView;
  keyStart: number;
  keyEnd: number;
  valueStart: number;
  valueEnd: number;
  kind: number;
  common: number;
  sequence: number;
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
    places[base + COMMON] = 0;
    if (base > 0) places[base - FIELDS + COMMON] = cursor.common;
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
    cursor.common = places[base + COMMON] as number;
    cursor.sequence = this.#sequences[this.count] as number;
    return places[base] as number;
  }
}
