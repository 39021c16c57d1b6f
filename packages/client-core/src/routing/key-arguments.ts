/** The keys, key ranges and page sizes that applications pass to calls, and their validation. */

import { compareBytes, earlierEnd, equalBytes, laterStart, prefixEnd } from '@tessera/base';
import { InvalidArgumentError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import { show } from '../common/option-check.ts';
import type { StoreRange } from './fan-out.ts';

/** A key or value. A string is encoded as UTF-8. */
export type Bytes = string | Uint8Array;

/** The same limit as client-go's MaxRawKVScanLimit, because both the store and the client hold a page in memory. */
export const MAX_PAGE_SIZE = 10_240;
const DEFAULT_PAGE_SIZE = 256; // DRAWN: 2, 16

/**
 * Returns a private copy of a key or value, because requests are encoded later and again on every retry, when the
 * caller may have reused its buffer. Small copies come from Node's buffer pool, which is about 0.3 us cheaper than a
 * new ArrayBuffer. Throws InvalidArgumentError for numbers, objects and strings with an unpaired surrogate, which would be
 * stored as something else.
 */
export function toBytes(bytes: Bytes): Uint8Array {
  if (typeof bytes === 'string') {
    if (bytes.isWellFormed()) return Buffer.from(bytes, 'utf8');
    throw new InvalidArgumentError(
      `${show(bytes)} contains an unpaired surrogate, which UTF-8 cannot encode; use toWellFormed() or bytes`,
    );
  }
  if (!isByteArray(bytes)) throw notBytes(bytes);
  const copy = Buffer.allocUnsafe(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Does not use `instanceof`, because some test runners give applications their own Uint8Array class. */
export function isByteArray(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1;
}

export function sortedDistinct(keys: readonly Uint8Array[]): Uint8Array[] {
  return keys.toSorted(compareBytes).filter((key, i, all) => i === 0 || !equalBytes(key, all[i - 1] as Uint8Array));
}

/** The options by which an application selects keys. */
export interface KeySelector {
  readonly prefix?: Bytes;
  readonly start?: Bytes;
  readonly end?: Bytes;
}

/** Converts a range of the application's keys to store keys. Throws InvalidArgumentError if it is reversed. */
export function rangeOf(keys: KeySpace, { prefix, start, end }: KeySelector): StoreRange {
  const last = end === undefined ? undefined : toBytes(end);
  const range = {
    start: start === undefined ? keys.start : keys.storeKey(toBytes(start)),
    end: last === undefined || last.length === 0 ? keys.end : keys.storeKey(last),
  };
  if (range.end.length > 0 && compareBytes(range.start, range.end) > 0) {
    throw new InvalidArgumentError('the start of a range must not be after its end');
  }
  if (prefix === undefined) return range;
  const first = keys.storeKey(toBytes(prefix));
  const lower = laterStart(range.start, first);
  const upper = earlierEnd(range.end, prefixEnd(first));
  return { start: lower, end: upper.length > 0 && compareBytes(lower, upper) > 0 ? lower : upper };
}

/** Converts the arguments of `deleteRange`. A missing bound is an error, because it would widen the deletion. */
export function rangeToDelete(keys: KeySpace, start: Bytes, end: Bytes): StoreRange {
  for (const [name, bound] of Object.entries({ start, end })) {
    if (typeof bound === 'string' || isByteArray(bound)) continue;
    throw new InvalidArgumentError(`deleteRange(start, end): ${name}: ${notBytes(bound).message}`);
  }
  if (end.length === 0) throw new InvalidArgumentError('deleteRange: the end key must not be empty');
  return rangeOf(keys, { start, end });
}

/** Copies the options of a scan, which are not read until its first page is requested. */
export function ownRange<O extends KeySelector>(options: O): O {
  const { prefix, start, end } = options;
  if (!isByteArray(prefix) && !isByteArray(start) && !isByteArray(end)) return { ...options };
  return {
    ...options,
    ...(isByteArray(prefix) && { prefix: toBytes(prefix) }),
    ...(isByteArray(start) && { start: toBytes(start) }),
    ...(isByteArray(end) && { end: toBytes(end) }),
  };
}

function notBytes(given: unknown): InvalidArgumentError {
  const kind = (given as { constructor?: { name?: string } } | null | undefined)?.constructor?.name ?? show(given);
  return new InvalidArgumentError(`keys and values must be strings or Uint8Arrays, not ${kind}`);
}

/** Validates and returns the total limit (Infinity if there is none) and the page size. */
export function pagingOf(options: { readonly limit?: number; readonly pageSize?: number }): {
  readonly limit: number;
  readonly pageSize: number;
} {
  const { limit = Number.POSITIVE_INFINITY, pageSize = DEFAULT_PAGE_SIZE } = options;
  if (
    typeof limit === 'bigint' ||
    (typeof limit === 'object' && limit !== null) ||
    !(limit >= 0) ||
    (Number.isFinite(limit) && !Number.isInteger(limit))
  ) {
    throw new InvalidArgumentError(`limit must be a non-negative integer, not ${show(limit)}`);
  }
  if (!Number.isInteger(pageSize) || pageSize < 1 || pageSize > MAX_PAGE_SIZE) {
    throw new InvalidArgumentError(`pageSize must be an integer from 1 to ${MAX_PAGE_SIZE}, not ${show(pageSize)}`);
  }
  return { limit, pageSize };
}
