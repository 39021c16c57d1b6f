/**
 * Tracks the hot parts of regions. Stores that divide regions into buckets report the traffic of each
 * (`ReportBuckets`). As in TiKV PD's `pkg/statistics/buckets`, a bucket's degree rises with each hot report and falls
 * with each cold one, and a new bucket inherits the degree of the buckets that it overlaps. Only regions with a nonzero
 * degree are kept.
 */

import { EMPTY_BYTES, latin1 } from '@tessera/base';
import type { Buckets } from '@tessera/proto/metapb';
import { overlap } from './region-info.ts';

const DEGREE_MAX = 20;
/** The rates per second above which a bucket is hot. */
const HOT_RATES = { readBytes: 8192, readKeys: 128, writeBytes: 1024, writeKeys: 32 };
/** Maximum number of tracked regions, far more than are hot at once in any cluster. */
const REGIONS_MAX = 100_000;
const USUAL_PERIOD_MS = 10_000;

export interface HotBucket {
  /** Latin1; an empty `endKey` is the end of the key space. */
  readonly startKey: string;
  readonly endKey: string;
  readonly degree: number;
  /** This and the following fields are rates per second. */
  readonly readBytes: number;
  readonly readKeys: number;
  readonly writeBytes: number;
  readonly writeKeys: number;
}

export class HotBuckets {
  readonly #byRegion = new Map<number, { readonly version: number; readonly buckets: readonly HotBucket[] }>();

  /** Returns the buckets of the report with their new degrees, or none if the report is outdated. */
  report({ regionId, version, keys, stats, periodInMs }: Buckets): readonly HotBucket[] {
    const known = this.#byRegion.get(regionId);
    if (known !== undefined && known.version > version) return [];
    const seconds = (periodInMs || USUAL_PERIOD_MS) / 1000;
    const before =
      known?.buckets ?? this.#overlapping(latin1(keys[0] ?? EMPTY_BYTES), latin1(keys.at(-1) ?? EMPTY_BYTES));
    const buckets = keys.slice(1).map((end, i) => {
      const rate = (amounts: readonly number[] | undefined): number => Math.floor((amounts?.[i] ?? 0) / seconds);
      const rates = {
        readBytes: rate(stats?.readBytes),
        readKeys: rate(stats?.readKeys),
        writeBytes: rate(stats?.writeBytes),
        writeKeys: rate(stats?.writeKeys),
      };
      const isHot = (Object.keys(HOT_RATES) as (keyof typeof HOT_RATES)[]).some(
        (name) => rates[name] > HOT_RATES[name],
      );
      const range = { startKey: latin1(keys[i] ?? EMPTY_BYTES), endKey: latin1(end) };
      const degree = Math.max(0, ...before.filter((old) => overlap(old, range)).map((old) => old.degree));
      return { ...range, ...rates, degree: isHot ? Math.min(DEGREE_MAX, degree + 1) : Math.max(0, degree - 1) };
    });
    const isWarm = buckets.some(({ degree }) => degree > 0);
    if (isWarm && (known !== undefined || this.#byRegion.size < REGIONS_MAX)) {
      this.#byRegion.set(regionId, { version, buckets });
    } else this.#byRegion.delete(regionId);
    return buckets;
  }

  /** Returns the buckets with at least `degree`, by region. An empty `regionIds` selects all regions. */
  hot(degree: number, regionIds: ReadonlySet<number>): ReadonlyMap<number, readonly HotBucket[]> {
    const found = new Map<number, readonly HotBucket[]>();
    for (const [id, { buckets }] of this.#byRegion) {
      if (regionIds.size > 0 && !regionIds.has(id)) continue;
      const hot = buckets.filter((bucket) => bucket.degree >= degree);
      if (hot.length > 0) found.set(id, hot);
    }
    return found;
  }

  /** Returns the buckets that other regions had in this range before a split or merge. */
  #overlapping(startKey: string, endKey: string): HotBucket[] {
    const range = { startKey, endKey };
    return [...this.#byRegion.values()].flatMap(({ buckets }) => buckets.filter((bucket) => overlap(bucket, range)));
  }

  forget(regionId: number): void {
    this.#byRegion.delete(regionId);
  }
}
