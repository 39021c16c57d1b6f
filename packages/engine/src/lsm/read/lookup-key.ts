/**
 * The key of a point read in SST files. Most files are ruled out by their bounds or bloom filter. The key is therefore
 * compared with bounds as bytes, and hashed once for all filters.
 */
import { EMPTY_BYTES, fromLatin1 } from '@tessera/base';
import { compareRanges } from '../common/coding.ts';
import { hashKey } from '../table/bloom.ts';
import { SortedKeys } from '../table/sorted-keys.ts';
import type { HashedKey, Table } from '../table/table.ts';
import type { TableFile } from '../version/version.ts';

// HOT
export class LookupKey implements HashedKey {
  length = 0;
  #bytes: Uint8Array = EMPTY_BYTES;
  #start = 0;
  /** The prefix length that {@link #hash} was computed for, or -1. */
  #hashedBytes = -1;
  #hash = 0;

  /** Borrows `bytes[start, end)` until the next call. */
  set(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes = bytes;
    this.#start = start;
    this.length = end - start;
    this.#hashedBytes = -1;
  }

  hash(length: number): number {
    if (this.#hashedBytes !== length) {
      this.#hashedBytes = length;
      this.#hash = hashKey(this.#bytes, this.#start, this.#start + length) | 0;
    }
    return this.#hash >>> 0;
  }

  /** Whether the key is within the file's bounds. */
  isWithin(file: TableFile): boolean {
    return !this.isAfter(file) && this.#compare(boundsOf(file).smallest) >= 0;
  }

  isAfter(file: TableFile): boolean {
    const order = this.#compare(boundsOf(file).largest);
    return order > 0 || (order === 0 && file.largestExclusive);
  }

  /** Whether the file starts after every key that shares the first `length` bytes with this key. */
  prefixIsBefore(file: TableFile, length: number): boolean {
    const { smallest } = boundsOf(file);
    return (
      compareRanges(this.#bytes, this.#start, this.#start + length, smallest, 0, Math.min(length, smallest.length)) < 0
    );
  }

  /**
   * Returns the index of the first of the sorted, disjoint `files` that does not end before the key, or `files.length`.
   */
  firstOf(files: readonly TableFile[]): number {
    let at = largestKeysOf(files).lowerBound(this.#bytes, this.#start, this.#start + this.length);
    // The key may equal an exclusive upper bound.
    while (files[at]?.largestExclusive === true && this.isAfter(files[at] as TableFile)) at++;
    return at;
  }

  #compare(bound: Uint8Array): number {
    return compareRanges(this.#bytes, this.#start, this.#start + this.length, bound, 0, bound.length);
  }
}

/** Versions share the array of a level that has not changed, and therefore share its keys. */
const largestKeys = new WeakMap<readonly TableFile[], SortedKeys>();

function largestKeysOf(files: readonly TableFile[]): SortedKeys {
  let keys = largestKeys.get(files);
  if (keys === undefined) {
    keys = new SortedKeys(files.map(({ largest }) => largest));
    largestKeys.set(files, keys);
  }
  return keys;
}

function boundsOf({ table, smallest, largest }: TableFile): NonNullable<Table['bounds']> {
  table.bounds ??= { smallest: fromLatin1(smallest), largest: fromLatin1(largest) };
  return table.bounds;
}
