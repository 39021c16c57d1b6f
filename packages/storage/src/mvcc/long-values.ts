/**
 * Finds the long values of a forward scan. The default CF has them in the order of their keys, so a cursor usually
 * reaches the next one in a step, which costs a tenth of a point lookup.
 */
import { EMPTY_BYTES, viewOf } from '@tessera/base';
import { readLongValueSuffix, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type EngineSnapshot, type IteratorOptions, type RowBatch } from '@tessera/engine';
import { RowScanner } from './row-scanner.ts';

/** A scan uses point lookups for its first values, because opening a cursor costs as much as several of them. */
const LOOKUPS_AT_FIRST = 3;
const STEPS_MAX = 8;
/** After a larger value, the scan returns to point lookups. Their relative cost is small, and they read no other version. */
const VALUE_BYTES_MAX = 4096;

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
  #cursor: RowScanner | undefined;
  #lookupsLeft = LOOKUPS_AT_FIRST;

  constructor(snapshot: EngineSnapshot, bounds: IteratorOptions) {
    this.#snapshot = snapshot;
    this.#bounds = bounds;
  }

  /** Finds the value of a row of the write CF. Returns false if the caller must decode the record. May throw BlockMiss. */
  find({ keyBytes, valueBytes, places }: RowBatch, row: number): boolean {
    const record = places[4 * row + 2] as number;
    if (!readLongValueSuffix(valueBytes, record, places[4 * row + 3] as number, suffixView)) return false;
    if (this.#lookupsLeft > 0) {
      this.#lookupsLeft--;
      return false;
    }
    const keyStart = places[4 * row] as number;
    const length = (places[4 * row + 1] as number) - keyStart - TIMESTAMP_BYTES;
    const cursor = (this.#cursor ??= new RowScanner(this.#snapshot.iterator(CF.default, this.#bounds)));
    for (let steps = 0; !isAt(cursor, keyBytes, keyStart, length); steps++) {
      if (steps > STEPS_MAX) return false;
      if (cursor.valid && steps < STEPS_MAX) cursor.step();
      else {
        const key = keyBytes.slice(keyStart, keyStart + length + TIMESTAMP_BYTES);
        key.set(suffix, length);
        cursor.seek(key);
        steps = STEPS_MAX;
      }
    }
    const values = cursor.rows as RowBatch;
    this.bytes = values.valueBytes;
    this.start = values.places[4 * cursor.at + 2] as number;
    this.end = values.places[4 * cursor.at + 3] as number;
    if (this.end - this.start > VALUE_BYTES_MAX) this.#lookupsLeft = Number.MAX_SAFE_INTEGER;
    return true;
  }

  [Symbol.dispose](): void {
    this.#cursor?.[Symbol.dispose]();
  }
}

/** Returns whether the cursor is on the data key of `length` bytes at `start`, with {@link suffix}. */
function isAt(
  { valid, keyBytes, keyStart, keyEnd }: RowScanner,
  key: Uint8Array,
  start: number,
  length: number,
): boolean {
  if (!valid || keyEnd - keyStart !== length + TIMESTAMP_BYTES) return false;
  for (let i = length - 1; i >= 0; i--) if (keyBytes[keyStart + i] !== key[start + i]) return false;
  for (let i = 0; i < TIMESTAMP_BYTES; i++) if (keyBytes[keyStart + length + i] !== suffix[i]) return false;
  return true;
}
