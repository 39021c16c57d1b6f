/** A batch of scan results, stored as offsets into two buffers, so that rows need no object or view of their own. */
import { compareBytes, EMPTY_BYTES } from '@tessera/base';
import { decodedBytesLength } from '@tessera/codec';
import type { RowBatch } from '@tessera/engine';

const GROUP = 8;
const ROWS_AT_FIRST = 128;

/**
 * The key of row `i` is `keyBytes[places[4 * i], places[4 * i + 1])`, and its value is `valueBytes[places[4 * i + 2],
 * places[4 * i + 3])`. The buffers are valid until the scan advances.
 */
// HOT
export class RowBlock {
  keyBytes: Uint8Array = EMPTY_BYTES;
  valueBytes: Uint8Array = EMPTY_BYTES;
  places: Int32Array = new Int32Array(4 * ROWS_AT_FIRST);
  count = 0;
  #userKeys: Uint8Array = EMPTY_BYTES;
  #userView: DataView | undefined;

  /** Empties the block and reserves capacity for `rows`. */
  reset({ keyBytes, valueBytes }: Pick<RowBatch, 'keyBytes' | 'valueBytes'>, rows: number): void {
    this.keyBytes = keyBytes;
    this.valueBytes = valueBytes;
    this.count = 0;
    if (rows * 4 > this.places.length) this.places = new Int32Array(4 * rows);
  }

  /** Drops the references to the engine's buffers. */
  clear(): void {
    this.keyBytes = EMPTY_BYTES;
    this.valueBytes = EMPTY_BYTES;
    this.count = 0;
  }

  push(keyStart: number, keyEnd: number, valueStart: number, valueEnd: number): void {
    const at = 4 * this.count++;
    const { places } = this;
    places[at] = keyStart;
    places[at + 1] = keyEnd;
    places[at + 2] = valueStart;
    places[at + 3] = valueEnd;
  }

  /** Returns a copy of the first key. */
  firstKey(): Uint8Array {
    return this.keyBytes.slice(this.places[0], this.places[1]);
  }

  /** Returns a copy of the last key. */
  lastKey(): Uint8Array {
    const at = 4 * (this.count - 1);
    return this.keyBytes.slice(this.places[at], this.places[at + 1]);
  }

  /** Decodes the data keys to user keys, in a separate buffer. */
  decodeKeys(): void {
    const { keyBytes, places, count } = this;
    let needed = 0;
    for (let i = 0; i < count; i++) needed += (places[4 * i + 1] as number) - (places[4 * i] as number);
    if (this.#userKeys.length < needed) {
      this.#userKeys = new Uint8Array(2 * needed);
      this.#userView = new DataView(this.#userKeys.buffer);
    }
    const target = this.#userView as DataView;
    const source = new DataView(keyBytes.buffer, keyBytes.byteOffset, keyBytes.length);
    let to = 0;
    for (let i = 0; i < count; i++) {
      let from = (places[4 * i] as number) + 1;
      const end = to + decodedBytesLength(keyBytes, from, places[4 * i + 1] as number);
      places[4 * i] = to;
      places[4 * i + 1] = end;
      // Copy whole groups. The next key overwrites the zero padding of the last group.
      for (; to < end; to += GROUP, from += GROUP + 1) {
        target.setInt32(to, source.getInt32(from, true), true);
        target.setInt32(to + 4, source.getInt32(from + 4, true), true);
      }
      to = end;
    }
    this.keyBytes = this.#userKeys;
  }
}

/**
 * Returns the last offset at which two keys of the same length in one buffer differ, or -1 if they are equal. It starts
 * from the end, because adjacent keys share long prefixes.
 */
export function lastDifference(bytes: Uint8Array, first: number, second: number, length: number): number {
  let at = length - 1;
  while (at >= 0 && bytes[first + at] === bytes[second + at]) at--;
  return at;
}

/**
 * Returns the first row in `[begin, end)` whose key, without its last `suffixBytes`, is at or after `key`, or else
 * `end`.
 */
export function firstRowFrom(
  { keyBytes, places }: RowBatch,
  begin: number,
  end: number,
  suffixBytes: number,
  key: Uint8Array,
): number {
  let low = begin;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const found = keyBytes.subarray(places[4 * middle], (places[4 * middle + 1] as number) - suffixBytes);
    if (compareBytes(found, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
