/** What raw calls take: keys, values and options, and how they are checked. */
import { prefixEnd } from '@tessera/base';
import { InvalidArgumentError } from './errors.ts';
import type { StoreRange } from './fan-out.ts';
import type { KeySpace } from './key-space.ts';
import type { CallOptions } from './router.ts';

/** A string is its UTF-8. */
export type Bytes = string | Uint8Array;

/** Of every raw call. */
export interface RawOptions extends CallOptions {
  /** Column family: 'default' (also when empty), 'lock' or 'write'. */
  readonly cf?: string;
}

/** Of raw writes. */
export interface WriteOptions extends RawOptions {
  /** Takes part in the same order as compareAndSwap: needed for every writer of keys that are swapped. */
  readonly atomic?: boolean;
}

/** Of writes with values. */
export interface PutOptions extends WriteOptions {
  /** The pair disappears after so many seconds; needs a store with `enable-ttl` or API V2. Default: never. */
  readonly ttlSeconds?: number;
}

/** Half open. */
export interface RangeOptions extends RawOptions {
  /** Only the keys that start with this prefix. With `start` or `end`, only those that are also in that range. */
  readonly prefix?: Bytes;
  /** Inclusive. Default: the first key. */
  readonly start?: Bytes;
  /** Exclusive. Default: after the last key. */
  readonly end?: Bytes;
}

/** Of scans of raw pairs. */
export interface ScanOptions extends RangeOptions {
  /** Pairs in all. Default: no limit. */
  readonly limit?: number;
  /** From the end of the range to its start. */
  readonly reverse?: boolean;
  /** Values stay empty. */
  readonly keyOnly?: boolean;
  /** Pairs fetched at a time, 1 to 10,240. Default 256. `timeoutMs` is for each page. */
  readonly pageSize?: number;
}

/** A page is an answer in memory on both sides: client-go's MaxRawKVScanLimit. */
export const MAX_PAGE_SIZE = 10_240;
const DEFAULT_PAGE_SIZE = 256;

/**
 * Returns a private copy of a key or value, because requests are encoded later and again on every retry, when the
 * caller may have reused its buffer. Small copies come from Node's buffer pool, which is about 0.3 us cheaper than a
 * new ArrayBuffer. Throws InvalidArgumentError for numbers and objects, which would be stored as something else.
 */
export function toBytes(bytes: Bytes): Uint8Array {
  if (typeof bytes === 'string') return Buffer.from(bytes, 'utf8');
  if (!isByteArray(bytes)) throw notBytes(bytes);
  const copy = Buffer.allocUnsafe(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Does not use `instanceof`, because some test runners give applications their own Uint8Array class. */
export function isByteArray(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1;
}

export type KeyRange = Pick<RangeOptions, 'prefix' | 'start' | 'end'>;

/** Converts a range of the application's keys to store keys. Throws InvalidArgumentError if it is reversed. */
export function rangeOf(keys: KeySpace, { prefix, start, end }: KeyRange): StoreRange {
  const range = {
    start: start === undefined ? keys.start : keys.storeKey(toBytes(start)),
    end: end === undefined || end.length === 0 ? keys.end : keys.storeKey(toBytes(end)),
  };
  if (range.end.length > 0 && Buffer.compare(range.start, range.end) > 0) {
    throw new InvalidArgumentError('the start of a range must not be after its end');
  }
  if (prefix === undefined) return range;
  const first = keys.storeKey(toBytes(prefix));
  const after = prefixEnd(first);
  const lower = Buffer.compare(first, range.start) > 0 ? first : range.start;
  const isCut = after.length > 0 && (range.end.length === 0 || Buffer.compare(after, range.end) < 0);
  const upper = isCut ? after : range.end;
  return { start: lower, end: upper.length > 0 && Buffer.compare(lower, upper) > 0 ? lower : upper };
}

/** Copies the options of a scan, which are not read until its first page is requested. */
export function ownRange<O extends KeyRange>(options: O): O {
  const { prefix, start, end } = options;
  return {
    ...options,
    ...(isByteArray(prefix) && { prefix: toBytes(prefix) }),
    ...(isByteArray(start) && { start: toBytes(start) }),
    ...(isByteArray(end) && { end: toBytes(end) }),
  };
}

function notBytes(given: unknown): InvalidArgumentError {
  const kind = (given as { constructor?: { name?: string } } | null | undefined)?.constructor?.name ?? String(given);
  return new InvalidArgumentError(`keys and values are strings or Uint8Arrays, not ${kind}`);
}

export function ttlOf({ ttlSeconds = 0 }: PutOptions): number {
  if (!Number.isSafeInteger(ttlSeconds) || ttlSeconds < 0) {
    throw new InvalidArgumentError(`ttlSeconds must be a whole number from 0, not ${ttlSeconds}`);
  }
  return ttlSeconds;
}

/** Pairs in all (Infinity: no limit) and at a time. */
export function pagingOf(options: ScanOptions): { readonly limit: number; readonly pageSize: number } {
  const { limit = Number.POSITIVE_INFINITY, pageSize = DEFAULT_PAGE_SIZE } = options;
  if (!(limit >= 0) || (Number.isFinite(limit) && !Number.isInteger(limit))) {
    throw new InvalidArgumentError(`limit must be a whole number from 0, not ${limit}`);
  }
  if (!Number.isInteger(pageSize) || pageSize < 1 || pageSize > MAX_PAGE_SIZE) {
    throw new InvalidArgumentError(`pageSize must be 1 to ${MAX_PAGE_SIZE}, not ${pageSize}`);
  }
  return { limit, pageSize };
}
