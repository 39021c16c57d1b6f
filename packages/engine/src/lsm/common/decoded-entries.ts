/**
 * Entries of sorted runs with their keys rebuilt, so that they can be compared and visited in either direction. Values stay in
 * their block or memtable. A run appends a chunk of consecutive entries at a time, in a loop that does nothing else.
 *
 * An entry is identified by the index of its first field:
 *    +-----------+---------+-------------+-----------+--------+----------+-------------+--------------+
 *    | key start | key end | value start | value end | common | position | trailer low | trailer high |
 *    +-----------+---------+-------------+-----------+--------+----------+-------------+--------------+
 * `common` is the length of the prefix that the key shares with that of the entry which was appended before it in the chunk.
 * `position` lets the run return to the entry. The trailer holds the kind and the sequence number (`coding.ts`).
 *
 * The loops truncate offsets with `| 0`, without which V8 keeps some of them in floats or checks each sum for overflow.
 */
import { assert, viewOf } from '@tessera/base';
import { commonPrefix, copyWords, sequenceOf, TRAILER_BYTES } from './coding.ts';

export const FIELDS = 8;
/** Keys are copied in pieces of this size. The loop then runs once or twice for most keys, which a branch predictor can guess. */
const PIECE_BYTES = 32;

// HOT
export class DecodedEntries {
  keys: Uint8Array = new Uint8Array(1024);
  keyView: DataView = viewOf(this.keys);
  #fields = new Int32Array(16 * FIELDS);
  /** The ends of the used parts of `keys` and of the fields. */
  keysEnd = 0;
  end = 0;

  clear(): void {
    this.keysEnd = this.end = 0;
  }

  /** Ensures capacity for `count` more calls of {@link add}. */
  reserve(count: number): void {
    const end = this.end + count * FIELDS;
    if (end <= this.#fields.length) return;
    const fields = new Int32Array(2 * end);
    fields.set(this.#fields);
    this.#fields = fields;
  }

  /**
   * Appends an entry, which {@link rebuildKeys} completes. Its key shares at least `shared` bytes with the key before it, and the
   * rest is at `[restStart, restEnd)` in the run's buffer.
   */
  add(
    shared: number,
    restStart: number,
    restEnd: number,
    valueStart: number,
    valueEnd: number,
    position: number,
    low: number,
    high: number,
  ): void {
    const fields = this.#fields;
    const entry = this.end;
    fields[entry] = restStart;
    fields[entry + 1] = restEnd;
    fields[entry + 2] = valueStart;
    fields[entry + 3] = valueEnd;
    fields[entry + 4] = shared;
    fields[entry + 5] = position;
    fields[entry + 6] = low;
    fields[entry + 7] = high;
    this.end = entry + FIELDS;
  }

  #reserveKeys(bytes: number): void {
    const end = this.keysEnd + bytes + PIECE_BYTES;
    if (end <= this.keys.length) return;
    const keys = new Uint8Array(2 * end);
    keys.set(this.keys);
    this.keys = keys;
    this.keyView = viewOf(keys);
  }

  /** Copies a key that belongs to no entry, and returns its offset in `keys`. */
  addKey(source: DataView, length: number): number {
    const start = this.keysEnd;
    this.#reserveKeys(length);
    copyWords(this.keyView, start, source, 0, length);
    this.keysEnd = start + length;
    return start;
  }

  /**
   * Copies the keys of the entries from `first` on out of `source`. With their trailers, they have `bytes` bytes in all. The key
   * before them is at `previous` in `keys`.
   *
   * A key is copied with the eight bytes that follow it, because in a block the next key may share a part of the trailer. Three more
   * bytes of `source` must be readable.
   */
  rebuildKeys(source: DataView, first: number, bytes: number, previous: number, previousLength: number): void {
    this.#reserveKeys(bytes);
    const { keyView: keys, end } = this;
    const fields = this.#fields;
    const piecesEnd = (source.byteLength - PIECE_BYTES - TRAILER_BYTES) | 0;
    let start = this.keysEnd;
    let last = previous | 0;
    let lastLength = previousLength | 0;
    for (let entry = first | 0; entry < end; entry += FIELDS) {
      const from = fields[entry] as number;
      const to = fields[entry + 1] as number;
      const shared = fields[entry + 4] as number;
      const length = (shared + to - from) | 0;
      copyPieces(keys, start, keys, last, shared);
      if (to <= piecesEnd) copyPieces(keys, start + shared, source, from, to + TRAILER_BYTES - from);
      else copyWords(keys, start + shared, source, from, to + TRAILER_BYTES - from);
      const shorter = Math.min(length, lastLength);
      if (shared >= shorter || keys.getUint8(last + shared) === source.getUint8(from))
        fields[entry + 4] = commonPrefix(keys, last, source, from - shared, shared, shorter);
      fields[entry] = last = start;
      fields[entry + 1] = start + length;
      lastLength = length;
      start = (start + length + TRAILER_BYTES) | 0;
    }
    // `copyPieces` reads and writes up to a piece beyond the end of a key. The next key overwrites those bytes.
    assert(start + PIECE_BYTES <= this.keys.length, 'a spare piece follows the last key');
    this.keysEnd = start;
  }

  setTrailer(entry: number, low: number, high: number): void {
    this.#fields[entry + 6] = low;
    this.#fields[entry + 7] = high;
  }

  keyStart(entry: number): number {
    return this.#fields[entry] as number;
  }

  keyEnd(entry: number): number {
    return this.#fields[entry + 1] as number;
  }

  valueStart(entry: number): number {
    return this.#fields[entry + 2] as number;
  }

  valueEnd(entry: number): number {
    return this.#fields[entry + 3] as number;
  }

  common(entry: number): number {
    return this.#fields[entry + 4] as number;
  }

  position(entry: number): number {
    return this.#fields[entry + 5] as number;
  }

  kind(entry: number): number {
    return (this.#fields[entry + 6] as number) & 0xff;
  }

  sequence(entry: number): number {
    return sequenceOf(this.#fields[entry + 6] as number, this.#fields[entry + 7] as number);
  }
}

/** Copies `length` bytes, rounded up to whole pieces, for which both buffers must have space. */
function copyPieces(target: DataView, to: number, source: DataView, from: number, length: number): void {
  for (let i = 0; i < length; i += PIECE_BYTES) {
    const at = (from + i) | 0;
    const first = source.getBigInt64(at, true);
    const second = source.getBigInt64((at + 8) | 0, true);
    const third = source.getBigInt64((at + 16) | 0, true);
    const fourth = source.getBigInt64((at + 24) | 0, true);
    const start = (to + i) | 0;
    target.setBigInt64(start, first, true);
    target.setBigInt64((start + 8) | 0, second, true);
    target.setBigInt64((start + 16) | 0, third, true);
    target.setBigInt64((start + 24) | 0, fourth, true);
  }
}
