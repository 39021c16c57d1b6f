/**
 * Finds the long values of a scan. The default CF has them in the order of their keys, so a cursor that moves with the
 * scan usually reaches the next one in a step, which costs a tenth of a point lookup.
 */
import { EMPTY_BYTES, viewOf } from '@tessera/base';
import { TIMESTAMP_BYTES, writeStartTsSuffix } from '@tessera/codec';
import { CF, type EngineSnapshot, type IteratorOptions, type RowBatch } from '@tessera/engine';
import { isSameKey } from './row-block.ts';
import { RowScanner } from './row-scanner.ts';

/**
 * The number of point lookups with which a scan begins, because opening a cursor costs as much as several of them. They also
 * follow each large value, for which their cost is small, and they read no other version.
 */
const LOOKUPS = 3; // DRAWN: 1
const LARGE_VALUE_BYTES = 4096; // DRAWN: 300
/** After this many steps over other versions, the cursor seeks. */
const STEPS_MAX = 16; // DRAWN: 1

const suffix = new Uint8Array(new ArrayBuffer(TIMESTAMP_BYTES));
const suffixView = viewOf(suffix);

// HOT
export class LongValues implements Disposable {
  /** The value that was found last is `bytes[start, end)`. */
  bytes: Uint8Array = EMPTY_BYTES;
  start = 0;
  end = 0;
  readonly #snapshot: EngineSnapshot;
  readonly #bounds: IteratorOptions;
  readonly #isReverse: boolean;
  #cursor: RowScanner | undefined;
  /** The cursor, if it is on the last value and no point lookups are due. */
  #near: RowScanner | undefined;
  #lookupsLeft = LOOKUPS;

  constructor(snapshot: EngineSnapshot, bounds: IteratorOptions, isReverse: boolean) {
    this.#snapshot = snapshot;
    this.#bounds = bounds;
    this.#isReverse = isReverse;
  }

  /** Finds the value of a row in the current batch of the write CF. Returns false if it is missing. May throw BlockMiss. */
  find(writes: RowScanner, row: number): boolean {
    const { keyBytes, valueSources, places } = writes.rows as RowBatch;
    writeStartTsSuffix(valueSources[row] as Uint8Array, places[4 * row + 2] as number, suffixView);
    const start = places[4 * row] as number;
    const length = (places[4 * row + 1] as number) - start - TIMESTAMP_BYTES;
    const keys = writes.keyView();
    const near = this.#near;
    this.#near = undefined;
    for (let steps = 0; near?.valid === true && steps < STEPS_MAX; steps++) {
      near.step();
      if (this.#takeFrom(near, keys, start, length)) return true;
    }
    const key = valueKey(keyBytes, start, length);
    if (this.#lookupsLeft > 0) return this.#lookUp(key);
    const cursor = (this.#cursor ??= new RowScanner(this.#snapshot.iterator(CF.default, this.#bounds)));
    if (this.#isReverse) cursor.seekForPrev(key);
    else cursor.seek(key);
    return this.#takeFrom(cursor, keys, start, length);
  }

  #lookUp(key: Uint8Array): boolean {
    const value = this.#snapshot.get(CF.default, key);
    if (value === undefined) return false;
    this.#lookupsLeft = value.length > LARGE_VALUE_BYTES ? LOOKUPS : this.#lookupsLeft - 1;
    this.bytes = value;
    this.start = 0;
    this.end = value.length;
    return true;
  }

  /** Takes the cursor's value if it is on the data key of `length` bytes at `start`, with {@link suffix}. */
  #takeFrom(cursor: RowScanner, key: DataView, start: number, length: number): boolean {
    if (!cursor.valid) return false;
    const { at } = cursor;
    const { valueSources, places } = cursor.rows as RowBatch;
    const keyStart = places[4 * at] as number;
    const suffixAt = keyStart + length;
    if (places[4 * at + 1] !== suffixAt + TIMESTAMP_BYTES) return false;
    const found = cursor.keyView();
    if (found.getInt32(suffixAt + 4, true) !== suffixView.getInt32(4, true)) return false;
    if (found.getInt32(suffixAt, true) !== suffixView.getInt32(0, true)) return false;
    if (!isSameKey(found, keyStart, key, start, length)) return false;
    this.bytes = valueSources[at] as Uint8Array;
    this.start = places[4 * at + 2] as number;
    this.end = places[4 * at + 3] as number;
    if (this.end - this.start > LARGE_VALUE_BYTES) this.#lookupsLeft = LOOKUPS;
    else this.#near = cursor;
    return true;
  }

  [Symbol.dispose](): void {
    this.#cursor?.[Symbol.dispose]();
  }
}

/** Returns a copy of the data key of `length` bytes at `start`, followed by {@link suffix}. */
function valueKey(bytes: Uint8Array, start: number, length: number): Uint8Array {
  const key = bytes.slice(start, start + length + TIMESTAMP_BYTES);
  key.set(suffix, length);
  return key;
}
