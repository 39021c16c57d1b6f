/**
 * Reads from a store in the same process without a call: no promise, deadline or retry budget. The store declines
 * anything that it cannot complete immediately, and the snapshot then sends an ordinary request.
 *
 * HOT
 */

import { compareBytes, endsNoLater, isBeforeEnd, viewOf } from '@tessera/base';
import type { DirectScan, ScannedRows } from '@tessera/grpc';
import type { KeySpace } from '../common/key-space.ts';
import type { ValueSlab } from '../common/value-slab.ts';
import type { StoreRange } from '../routing/fan-out.ts';
import type { KvPair, Page } from '../routing/kv-pair.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import type { CallOptions, Router } from '../routing/router.ts';
import type { StoreTransport } from '../routing/store-transport.ts';

/** Larger pages and batches are read in the steps of the store's read pool. */
const ROWS_MAX = 256; // DRAWN: 4
export const IMMEDIATE_KEYS_MAX: number = 64; // DRAWN: 2
const BATCH_BYTES_MAX = 256 * 1024; // DRAWN: 500
/** Scanning this many rows takes as long as one point read. */
const ROWS_PER_CALL = 8;

type ScanKind = Pick<DirectScan, 'keyOnly' | 'reverse'>;

/** A region with its boundaries as store keys. */
interface RegionRange extends StoreRange {
  readonly region: CachedRegion;
}

export class ImmediateReads {
  readonly #router: Router;
  readonly #keys: KeySpace;
  readonly #slab: ValueSlab;
  readonly #ranges = new WeakMap<CachedRegion, RegionRange>();
  /**
   * The region of the last read, which saves encoding the next key for a lookup. If it is out of date, the store
   * declines the read, and it is forgotten.
   */
  #recent: RegionRange | undefined;

  constructor(router: Router, keys: KeySpace, slab: ValueSlab) {
    this.#router = router;
    this.#keys = keys;
    this.#slab = slab;
  }

  get(key: Uint8Array, ts: bigint, options: CallOptions): Uint8Array | undefined | 'declined' {
    const region = this.#locate(key, options);
    const store = region && this.#transport(region)?.immediate?.(1);
    if (region === undefined || store === undefined) return 'declined';
    const value = store.get(region.context, key, ts);
    if (value === 'declined') this.#recent = undefined;
    return typeof value === 'object' ? this.#slab.copy(value) : value;
  }

  /** Returns the values in the order of `keys`, or undefined if the store declines any of them. */
  getAll(keys: readonly Uint8Array[], ts: bigint, options: CallOptions): (Uint8Array | undefined)[] | undefined {
    if (keys.length === 0 || keys.length > IMMEDIATE_KEYS_MAX) return undefined;
    const region = this.#locate(keys[0] as Uint8Array, options);
    const store = region && this.#transport(region)?.immediate?.(keys.length);
    if (region === undefined || store === undefined) return undefined;
    const values: (Uint8Array | undefined)[] = [];
    let bytes = 0;
    const take = (value: Uint8Array | undefined): boolean => {
      bytes += value?.length ?? 0;
      if (bytes > BATCH_BYTES_MAX) return false;
      values.push(value && this.#slab.copy(value));
      return true;
    };
    // The store declines a key that is not in the region of the first one.
    if (store.getAll(region.context, keys, ts, take)) return values;
    this.#recent = undefined;
    return undefined;
  }

  /** Reads one page of a scan, or returns undefined if the store declines. A reverse scan must lie in one region. */
  page(range: StoreRange, limit: number, kind: ScanKind, ts: bigint, options: CallOptions): Page | undefined {
    if (limit > ROWS_MAX) return undefined;
    const region = this.#locate(range.start, options);
    if (region !== undefined && kind.reverse && !endsNoLater(range.end, (this.#recent as RegionRange).end))
      return undefined;
    const store = region && this.#transport(region)?.immediate?.(Math.ceil(limit / ROWS_PER_CALL));
    if (region === undefined || store === undefined) return undefined;
    const page = new PageBuilder(range, limit, kind, this.#slab, this.#keys.start.length);
    const outcome = store.scan(region.context, page, ts);
    if (outcome === 'declined') {
      this.#recent = undefined;
      return undefined;
    }
    const { pairs } = page;
    return { pairs, region, last: outcome === 'more' ? this.#keys.storeKey((pairs.at(-1) as KvPair).key) : undefined };
  }

  /**
   * If this event-loop iteration has had its share of reads, returns a promise that resolves in the next one. Trying a
   * declined read again then is several times cheaper than an ordinary request, which would wait as long.
   */
  nextIteration(): Promise<void> | undefined {
    return this.#recent && this.#transport(this.#recent.region)?.nextIteration?.();
  }

  #transport(region: CachedRegion): StoreTransport | undefined {
    return this.#router.map.stores.connection(region.leader.storeId);
  }

  /** Returns the cached region of a store key, or undefined if there is none or the router would reject the call. */
  #locate(key: Uint8Array, options: CallOptions): CachedRegion | undefined {
    if (!this.#router.admits(options)) return undefined;
    const recent = this.#recent;
    if (recent !== undefined && compareBytes(key, recent.start) >= 0 && isBeforeEnd(key, recent.end)) {
      return recent.region;
    }
    const region = this.#router.map.region({ key: this.#keys.regionKey(key) });
    if (region === undefined) return undefined;
    this.#recent = this.#ranges.get(region);
    if (this.#recent === undefined) {
      this.#recent = { region, start: this.#keys.startOf(region.start), end: this.#keys.endOf(region.end) };
      this.#ranges.set(region, this.#recent);
    }
    return region;
  }
}

/** Copies the rows of a scan into pairs with user keys. */
class PageBuilder implements DirectScan {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly limit: number;
  readonly keyOnly: boolean;
  readonly reverse: boolean;
  readonly pairs: KvPair[] = [];
  readonly #slab: ValueSlab;
  /** The length of the keyspace prefix of a store key. */
  readonly #prefixLength: number;

  constructor({ start, end }: StoreRange, limit: number, kind: ScanKind, slab: ValueSlab, prefixLength: number) {
    this.start = start;
    this.end = end;
    this.limit = limit;
    this.keyOnly = kind.keyOnly;
    this.reverse = kind.reverse;
    this.#slab = slab;
    this.#prefixLength = prefixLength;
  }

  add({ keyBytes, valueSources, places, count }: ScannedRows): void {
    const slab = this.#slab;
    const keys = viewOf(keyBytes);
    let [source, values] = [keyBytes, keys];
    for (let at = 0; at < 4 * count; at += 4) {
      if (valueSources[at >> 2] !== source) {
        source = valueSources[at >> 2] as Uint8Array;
        values = viewOf(source);
      }
      const key = slab.copyPart(keys, (places[at] as number) + this.#prefixLength, places[at + 1] as number);
      this.pairs.push({ key, value: slab.copyPart(values, places[at + 2] as number, places[at + 3] as number) });
    }
  }
}
