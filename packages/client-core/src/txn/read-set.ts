/** What a serializable transaction has read from its snapshot. It holds store keys and no values. */
import { fromLatin1, type KeyRange, latin1, successor, unionOf, widened } from '@tessera/base';
import type { StoreRange } from '../routing/fan-out.ts';

/** An estimate of the memory of one entry without its key. */
const ENTRY_BYTES = 100;
/** A read set that takes more memory is replaced by {@link WIDE_RANGES} ranges that cover it. */
const BYTES_MAX = 32 * 1024 * 1024; // DRAWN: 2000
const WIDE_RANGES = 1024; // DRAWN: 1, 3

/** Receives the reads of a snapshot. */
export interface ReadRecorder {
  addKeys(keys: readonly Uint8Array[]): void;
  addRange(range: StoreRange, keyOnly: boolean): void;
  /** Called with the value of each key, so that a validation can bound its batches. */
  noteValue(value: Uint8Array | undefined): void;
}

export interface ScannedRange<Query> extends KeyRange {
  readonly keyOnly: boolean;
  readonly query: Query | undefined;
}

/** A `Query` depends on only some of the data that it has read, because it filters or aggregates. */
export class ReadSet<Query extends object = object> implements ReadRecorder {
  /** By latin1 key, the query that alone has read it. */
  #keys = new Map<string, Query | undefined>();
  #ranges: ScannedRange<Query>[] = [];
  #sizeBytes = 0;
  /** Whether the queries have been dropped. Any change of their data is then a conflict. */
  #isWide = false;
  /** The size of the largest value of {@link keys}. */
  valueBytesMax = 0;

  /** The keys as latin1 strings, including those that had no value. */
  get keys(): ReadonlyMap<string, Query | undefined> {
    return this.#keys;
  }

  get ranges(): readonly ScannedRange<Query>[] {
    return this.#ranges;
  }

  /** Returns the recorder for the reads of `query`. */
  of(query: Query): ReadRecorder {
    const own = (): Query | undefined => (this.#isWide ? undefined : query);
    return {
      addKeys: (keys) => this.addKeys(keys, own()),
      addRange: (range, keyOnly) => this.addRange(range, keyOnly, own()),
      noteValue: (value) => this.noteValue(value),
    };
  }

  addKeys(keys: readonly Uint8Array[], query?: Query): void {
    for (const key of keys) {
      const name = latin1(key);
      const { size } = this.#keys;
      if (this.#keys.getOrInsert(name, query) !== query) this.#keys.set(name, undefined);
      if (this.#keys.size > size) this.#sizeBytes += ENTRY_BYTES + key.length;
    }
    this.reserve(0);
  }

  addRange({ start, end }: StoreRange, keyOnly: boolean, query?: Query): void {
    this.#ranges.push({ startKey: start, endKey: end, keyOnly, query });
    this.reserve(3 * ENTRY_BYTES + start.length + end.length);
  }

  noteValue(value: Uint8Array | undefined): void {
    if (value !== undefined && value.length > this.valueBytesMax) this.valueBytesMax = value.length;
  }

  /** Counts memory that the queries keep in order to be repeated. */
  reserve(bytes: number): void {
    this.#sizeBytes += bytes;
    if (this.#sizeBytes <= BYTES_MAX) return;
    const points = Array.from(this.#keys.keys(), fromLatin1).map((key) => ({ startKey: key, endKey: successor(key) }));
    const ranges = widened(unionOf([...points, ...this.#ranges]), WIDE_RANGES);
    this.#keys = new Map();
    this.#ranges = ranges.map(({ startKey, endKey }) => ({ startKey, endKey, keyOnly: false, query: undefined }));
    this.#sizeBytes = 0;
    this.#isWide = true;
  }
}
