/** The options of raw calls, and their validation. */
import { InvalidArgumentError } from '../common/errors.ts';
import { BOUNDS, CONDITION_NAMES, RANGE, SCAN, SCAN_ADVICE, TTL_NAMES } from '../common/known-options.ts';
import { advise, CALL_RULES, OptionCheck } from '../common/option-check.ts';
import type { Bytes } from '../routing/key-arguments.ts';
import type { CallOptions } from '../routing/router.ts';

/** Options of every raw call. */
export interface RawOptions extends CallOptions {
  /** Column family: 'default' (also when empty), 'lock' or 'write'. */
  readonly cf?: string;
}

/** Options of raw writes. */
export interface WriteOptions extends RawOptions {
  /** Makes TiKV's stores serialize this write with `compareAndSwap`. Tessera's stores do so for every write. */
  readonly atomic?: boolean;
}

/** Options of raw writes that store a value. */
export interface PutOptions extends WriteOptions {
  /** The time to live (TTL) in seconds. It requires `storage.enable-ttl` or API V2. Default: the key never expires. */
  readonly ttlSeconds?: number;
}

/** Selects the half-open key range `[start, end)`. */
export interface RangeOptions extends RawOptions {
  /** Only the keys that start with this prefix. With `start` or `end`, only those that are also in that range. */
  readonly prefix?: Bytes;
  /** The start of the range, inclusive. Default: the first key. */
  readonly start?: Bytes;
  /** The end of the range, exclusive. Default: unbounded. */
  readonly end?: Bytes;
}

/** Options of raw scans. */
export interface ScanOptions extends RangeOptions {
  /** The maximum number of entries to return. Default: no limit. */
  readonly limit?: number;
  /** Scans in descending key order. */
  readonly reverse?: boolean;
  /** Returns only keys, with empty values. */
  readonly keyOnly?: boolean;
  /** The number of entries per request, from 1 to 10,240. `timeoutMs` applies to each page. Default: 256. */
  readonly pageSize?: number;
}

export function ttlOf({ ttlSeconds = 0 }: PutOptions): number {
  if (!Number.isSafeInteger(ttlSeconds) || ttlSeconds < 0) {
    throw new InvalidArgumentError(`ttlSeconds must be a non-negative integer, not ${ttlSeconds}`);
  }
  return ttlSeconds;
}

const RAW = { ...CALL_RULES, cf: true } as const;
export const RAW_OPTIONS = new OptionCheck<RawOptions>(RAW);
export const RAW_WRITE_OPTIONS = new OptionCheck<WriteOptions>({ ...RAW, atomic: true });
export const RAW_PUT_OPTIONS = new OptionCheck<PutOptions>(
  { ...RAW, atomic: true, ttlSeconds: true },
  { ...advise(TTL_NAMES, 'use ttlSeconds'), ...advise(CONDITION_NAMES, 'use compareAndSwap') },
);
export const RAW_ATOMIC_OPTIONS = new OptionCheck<RawOptions>(RAW, advise(TTL_NAMES, 'pass ttlSeconds to each put'));
export const RAW_RANGE_OPTIONS = new OptionCheck<RangeOptions>({ ...RAW, ...RANGE }, BOUNDS);
export const RAW_SCAN_OPTIONS = new OptionCheck<ScanOptions>({ ...RAW, ...SCAN }, SCAN_ADVICE);
