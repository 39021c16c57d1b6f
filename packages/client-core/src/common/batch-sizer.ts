/**
 * Bounds the reads of background work by bytes. The size of a value is unknown until it is read, so the first batch is
 * small, and each further one is sized by the values of the last.
 */

const BATCH_BYTES = 1024 * 1024; // DRAWN: 500
const FIRST_KEYS = 4; // DRAWN: 1
const GROWTH = 8;

export class BatchSizer {
  readonly #sizeMax: number;
  #size: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
    this.#size = Math.min(FIRST_KEYS, sizeMax);
  }

  /** The number of keys to read next. */
  get size(): number {
    return this.#size;
  }

  /** Takes the result of a batch, with a stored value or the column values of a row for each key. Returns its size. */
  record(results: readonly unknown[]): number {
    const bytes = bytesOf(results);
    const fitting = Math.ceil((results.length * BATCH_BYTES) / Math.max(1, bytes));
    this.#size = Math.max(1, Math.min(this.#sizeMax, GROWTH * this.#size, fitting));
    return bytes;
  }

  /** Yields `items` in batches. Call {@link record} for each one. */
  *split<T>(items: readonly T[]): Generator<T[], void> {
    for (let at = 0; at < items.length;) {
      const batch = items.slice(at, at + this.#size);
      at += batch.length;
      yield batch;
    }
  }
}

function bytesOf(value: unknown): number {
  if (typeof value === 'string') return value.length;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  if (typeof value !== 'object' || value === null) return 8;
  return Object.values(value).reduce((sum: number, part) => sum + bytesOf(part), 0);
}
