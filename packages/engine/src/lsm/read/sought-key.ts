/**
 * The key that a point read looks for in tables. Most tables are ruled out by their bounds or their filter. So the key is compared with
 * bounds as the bytes it is, hashed once for all filters, and made a string only when an index is searched.
 */
import { EMPTY_BYTES, fromLatin1, latin1 } from '@tessera/base';
import { hashKey } from '../table/bloom.ts';
import { compareRanges } from '../table/coding.ts';
import type { HashedKey, Table } from '../table/table.ts';
import type { TableFile } from '../version/version.ts';

// HOT
export class SoughtKey implements HashedKey {
  length = 0;
  #bytes: Uint8Array = EMPTY_BYTES;
  #start = 0;
  #text: string | undefined;
  /** How many bytes {@link #hash} is of; -1: of none yet. */
  #hashedBytes = -1;
  #hash = 0;

  /** Borrows `bytes[start, end)` until the next call. */
  set(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes = bytes;
    this.#start = start;
    this.length = end - start;
    this.#text = undefined;
    this.#hashedBytes = -1;
  }

  get text(): string {
    this.#text ??= latin1(this.#bytes, this.#start, this.#start + this.length);
    return this.#text;
  }

  hash(length: number): number {
    if (this.#hashedBytes !== length) {
      this.#hashedBytes = length;
      this.#hash = hashKey(this.#bytes, this.#start, this.#start + length) | 0;
    }
    return this.#hash >>> 0;
  }

  /** Whether the key lies within the file's bounds. */
  isWithin(file: TableFile): boolean {
    return !this.isBehind(file) && this.#compare(boundsOf(file).smallest) >= 0;
  }

  isBehind(file: TableFile): boolean {
    const order = this.#compare(boundsOf(file).largest);
    return order > 0 || (order === 0 && file.largestExclusive);
  }

  /** Whether the file begins behind every key that has the first `length` bytes of this one. */
  prefixIsBefore(file: TableFile, length: number): boolean {
    const { smallest } = boundsOf(file);
    return (
      compareRanges(this.#bytes, this.#start, this.#start + length, smallest, 0, Math.min(length, smallest.length)) < 0
    );
  }

  /** The first of disjoint sorted files that the key is not behind; their number when there is none. */
  firstOf(files: readonly TableFile[]): number {
    let low = 0;
    let high = files.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.isBehind(files[middle] as TableFile)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #compare(bound: Uint8Array): number {
    return compareRanges(this.#bytes, this.#start, this.#start + this.length, bound, 0, bound.length);
  }
}

function boundsOf({ table, smallest, largest }: TableFile): NonNullable<Table['bounds']> {
  table.bounds ??= { smallest: fromLatin1(smallest), largest: fromLatin1(largest) };
  return table.bounds;
}
