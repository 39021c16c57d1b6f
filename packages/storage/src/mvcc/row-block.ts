/** A batch of scan results, stored as offsets into buffers, so that rows need no object or view of their own. */
import { compareBytes, copyPart, EMPTY_BYTES } from '@tessera/base';
import type { RowBatch } from '@tessera/engine';

const GROUP = 8;
/** The byte after a group that has no padding. */
const FULL_MARKER = 0xff;
const ROWS_AT_FIRST = 128; // DRAWN: 2
const KEY_BYTES_AT_FIRST = 1024; // DRAWN: 16
const NO_VIEW = new DataView(new ArrayBuffer(0));

/**
 * The key of row `i` is `keyBytes[places[4 * i], places[4 * i + 1])`, and its value is `valueSources[i][places[4 * i + 2],
 * places[4 * i + 3])`. The buffers are valid until the scan advances.
 */
// HOT
export class RowBlock {
  keyBytes: Uint8Array = EMPTY_BYTES;
  readonly valueSources: Uint8Array[] = [];
  places: Int32Array = new Int32Array(4 * ROWS_AT_FIRST);
  count = 0;
  #userKeys: Uint8Array = EMPTY_BYTES;
  #userView: DataView = NO_VIEW;

  /** Empties the block and reserves capacity for `rows`. */
  reset(keyBytes: Uint8Array, rows: number): void {
    this.keyBytes = keyBytes;
    this.count = 0;
    if (rows * 4 > this.places.length) this.places = new Int32Array(4 * rows);
  }

  /** Drops the references to the engine's buffers. */
  clear(): void {
    this.keyBytes = EMPTY_BYTES;
    const sources = this.valueSources;
    for (let i = 0; i < sources.length && sources[i] !== EMPTY_BYTES; i++) sources[i] = EMPTY_BYTES;
    this.count = 0;
  }

  push(keyStart: number, keyEnd: number, valueBytes: Uint8Array, valueStart: number, valueEnd: number): void {
    this.valueSources[this.count] = valueBytes;
    const at = 4 * this.count++;
    const { places } = this;
    places[at] = keyStart;
    places[at + 1] = keyEnd;
    places[at + 2] = valueStart;
    places[at + 3] = valueEnd;
  }

  /** Returns a copy of the first key. */
  firstKey(): Uint8Array {
    return copyKey(this.keyBytes, this.places[0] as number, this.places[1] as number);
  }

  /** Returns a copy of the last key. */
  lastKey(): Uint8Array {
    const at = 4 * (this.count - 1);
    return copyKey(this.keyBytes, this.places[at] as number, this.places[at + 1] as number);
  }

  /** Decodes the data keys to user keys, in a separate buffer. `source` is a view of `keyBytes`. */
  decodeKeys(source: DataView): void {
    const { places, count } = this;
    for (let i = 0; i < count; i++) this.setUserKey(i, source, places[4 * i] as number, places[4 * i + 1] as number);
  }

  /** Sets the key of a row from the data key `source[start, end)`. The rows before it must have their user keys. */
  setUserKey(row: number, source: DataView, start: number, end: number): void {
    const { places } = this;
    let to = row === 0 ? 0 : (places[4 * row - 3] as number);
    if (to + end - start > this.#userKeys.length) this.#growKeys(to + end - start);
    if (row === 0) this.keyBytes = this.#userKeys;
    const target = this.#userView;
    places[4 * row] = to;
    // Copy whole groups. The next key overwrites the zero padding of the last group.
    for (let from = start + 1; from < end; from += GROUP + 1, to += GROUP)
      target.setBigInt64(to, source.getBigInt64(from, true), true);
    places[4 * row + 1] = to - (FULL_MARKER - source.getUint8(end - 1));
  }

  #growKeys(needed: number): void {
    const grown = new Uint8Array(Math.max(KEY_BYTES_AT_FIRST, 2 * needed));
    grown.set(this.#userKeys);
    this.keyBytes = this.#userKeys = grown;
    this.#userView = new DataView(grown.buffer);
  }
}

/** V8 keeps an array of up to this size on its heap. A larger one costs ten times as much, so those share a buffer. */
const HEAP_BYTES_MAX = 64;
const POOL_BYTES = 4096;
let pool = new ArrayBuffer(0);
let poolUsed = 0;

export function copyKey(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const length = end - start;
  if (length <= HEAP_BYTES_MAX || length > POOL_BYTES / 4) return bytes.slice(start, end);
  if (poolUsed + length > pool.byteLength) {
    pool = new ArrayBuffer(POOL_BYTES);
    poolUsed = 0;
  }
  const key = new Uint8Array(pool, poolUsed, length);
  poolUsed += length;
  copyPart(key, 0, bytes, start, end);
  return key;
}

/** Compares two data keys of the same length, which is at least eight. It starts at the end, where adjacent keys differ. */
export function isSameKey(a: DataView, aStart: number, b: DataView, bStart: number, length: number): boolean {
  for (let i = length - 8; i > 0; i -= 8)
    if (a.getBigInt64(aStart + i, true) !== b.getBigInt64(bStart + i, true)) return false;
  return a.getBigInt64(aStart, true) === b.getBigInt64(bStart, true);
}

/**
 * Returns the first row in `[begin, end)` whose key, without its last `suffixBytes`, has reached `key` in the direction of
 * the scan, or else `end`.
 */
export function firstRowFrom(
  { keyBytes, places }: RowBatch,
  begin: number,
  end: number,
  suffixBytes: number,
  key: Uint8Array,
  isReverse: boolean,
): number {
  let low = begin;
  let high = end;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const found = keyBytes.subarray(places[4 * middle], (places[4 * middle + 1] as number) - suffixBytes);
    if (compareBytes(found, key) * (isReverse ? -1 : 1) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
