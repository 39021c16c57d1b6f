/**
 * Finds the long values of a scan. The default CF has them in the order of their keys, so a cursor that moves with the
 * scan usually reaches the next one in a step, which costs a tenth of a point lookup.
 */
import { EMPTY_BYTES, viewOf } from '@tessera/base';
import { TIMESTAMP_BYTES, writeStartTsSuffix } from '@tessera/codec';
import { CF, type EngineSnapshot, type IteratorOptions, type RowBatch } from '@tessera/engine';
import { RowScanner } from './row-scanner.ts';

/**
 * The number of point lookups with which a scan begins, because opening a cursor costs as much as several of them. They also
 * follow each large value, for which their cost is small, and they read no other version.
 */
const LOOKUPS = 3;
const LARGE_VALUE_BYTES = 4096;
/** After this many steps over other versions, the cursor seeks. */
const STEPS_MAX = 16;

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
  /** Whether the cursor has a position, and was not left behind by point lookups. */
  #isNear = false;
  #lookupsLeft = LOOKUPS;
  /** Views of the key buffers of the write CF and of the cursor. */
  readonly #writeKeys = new CachedView();
  readonly #valueKeys = new CachedView();

  constructor(snapshot: EngineSnapshot, bounds: IteratorOptions, isReverse: boolean) {
    this.#snapshot = snapshot;
    this.#bounds = bounds;
    this.#isReverse = isReverse;
  }

  /** Finds the value of a row of the write CF. Returns false if it is missing. May throw BlockMiss. */
  find({ keyBytes, valueSources, places }: RowBatch, row: number): boolean {
    writeStartTsSuffix(valueSources[row] as Uint8Array, places[4 * row + 2] as number, suffixView);
    const keyStart = places[4 * row] as number;
    const length = (places[4 * row + 1] as number) - keyStart - TIMESTAMP_BYTES;
    const wasNear = this.#isNear;
    this.#isNear = false;
    const isFound =
      this.#lookupsLeft > 0
        ? this.#lookUp(valueKey(keyBytes, keyStart, length))
        : this.#move(keyBytes, keyStart, length, wasNear);
    if (this.end - this.start > LARGE_VALUE_BYTES) this.#lookupsLeft = LOOKUPS;
    return isFound;
  }

  #lookUp(key: Uint8Array): boolean {
    const value = this.#snapshot.get(CF.default, key);
    if (value === undefined) return false;
    this.#lookupsLeft--;
    this.bytes = value;
    this.start = 0;
    this.end = value.length;
    return true;
  }

  #move(keyBytes: Uint8Array, keyStart: number, length: number, isNear: boolean): boolean {
    const cursor = (this.#cursor ??= new RowScanner(this.#snapshot.iterator(CF.default, this.#bounds)));
    const keys = this.#writeKeys.of(keyBytes);
    let isFound = false;
    for (let steps = 0; isNear && !isFound && cursor.valid && steps < STEPS_MAX; steps++) {
      cursor.step();
      isFound = this.#isAt(cursor, keys, keyStart, length);
    }
    if (!isFound) {
      const key = valueKey(keyBytes, keyStart, length);
      if (this.#isReverse) cursor.seekForPrev(key);
      else cursor.seek(key);
      if (!this.#isAt(cursor, keys, keyStart, length)) return false;
    }
    const { valueSources, places } = cursor.rows as RowBatch;
    this.bytes = valueSources[cursor.at] as Uint8Array;
    this.start = places[4 * cursor.at + 2] as number;
    this.end = places[4 * cursor.at + 3] as number;
    this.#isNear = true;
    return true;
  }

  /** Returns whether the cursor is on the data key of `length` bytes at `start`, with {@link suffix}. */
  #isAt({ valid, keyBytes, keyStart, keyEnd }: RowScanner, key: DataView, start: number, length: number): boolean {
    if (!valid || keyEnd - keyStart !== length + TIMESTAMP_BYTES) return false;
    const found = this.#valueKeys.of(keyBytes);
    if (!isSameWord(found, keyEnd - 8, suffixView, 0)) return false;
    // Adjacent keys usually differ near their end. A data key has at least ten bytes, so the last words may overlap.
    let i = length - 8;
    for (; i > 8; i -= 16)
      if (!isSameWord(found, keyStart + i, key, start + i) || !isSameWord(found, keyStart + i - 8, key, start + i - 8))
        return false;
    return (i <= 0 || isSameWord(found, keyStart + i, key, start + i)) && isSameWord(found, keyStart, key, start);
  }

  [Symbol.dispose](): void {
    this.#cursor?.[Symbol.dispose]();
  }
}

const isSameWord = (a: DataView, at: number, b: DataView, other: number): boolean =>
  a.getBigInt64(at, true) === b.getBigInt64(other, true);

/** Returns a copy of the data key of `length` bytes at `start`, followed by {@link suffix}. */
function valueKey(bytes: Uint8Array, start: number, length: number): Uint8Array {
  const key = bytes.slice(start, start + length + TIMESTAMP_BYTES);
  key.set(suffix, length);
  return key;
}

class CachedView {
  #bytes: Uint8Array = suffix;
  #view: DataView = suffixView;

  of(bytes: Uint8Array): DataView {
    if (bytes !== this.#bytes) [this.#bytes, this.#view] = [bytes, viewOf(bytes)];
    return this.#view;
  }
}
