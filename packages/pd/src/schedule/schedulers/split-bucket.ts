/**
 * Splits the hottest bucket off a region that is larger than `max-movable-hot-peer-size`, so that the hot data can be
 * moved without the rest. It follows TiKV PD's `split_bucket.go`, and needs stores that report buckets.
 */
import type { RegionInfo } from '../../cluster/region-info.ts';
import { Priority } from '../operator.ts';
import { type Run, type Scheduler, type SchedulerConfig, SchedulerError, splitAt } from './scheduler.ts';

export const SPLIT_BUCKET = 'split-bucket-scheduler';

export class SplitBucket implements Scheduler {
  readonly name = SPLIT_BUCKET;
  readonly kind = 'split';
  readonly minIntervalMs = 1000;
  /** The number of reports in which a bucket must have been hot. */
  #degree = 3;
  /** The maximum number of concurrent splits. */
  #splitLimit = 10;
  #splitting: readonly number[] = [];

  get config(): SchedulerConfig {
    return { degree: this.#degree, 'split-limit': this.#splitLimit };
  }

  configure({ degree = this.#degree, 'split-limit': limit = this.#splitLimit }: SchedulerConfig): void {
    [this.#degree, this.#splitLimit] = [countOf('degree', degree), countOf('split-limit', limit)];
  }

  run(run: Run): string {
    const { view } = run;
    this.#splitting = this.#splitting.filter((id) => view.isBusy(id));
    if (this.#splitting.length >= this.#splitLimit) return `split-limit is ${this.#splitLimit}`;
    const movableMib = view.config['schedule.max-movable-hot-peer-size'];
    let best: { readonly region: RegionInfo; readonly keys: readonly string[]; readonly degree: number } | undefined;
    for (const [id, buckets] of view.hotBuckets(Math.max(1, this.#degree))) {
      const region = view.tree.byId(id);
      if (region === undefined || region.stats.approximateSizeMib <= movableMib || !run.free(region)) continue;
      const isInside = (key: string): boolean => key > region.startKey && (region.endKey === '' || key < region.endKey);
      for (const { startKey, endKey, degree } of buckets) {
        // A bucket that extends beyond the region was reported before a split.
        if (startKey < region.startKey || !(isInside(endKey) || endKey === region.endKey)) continue;
        const keys = [startKey, endKey].filter(isInside);
        if (keys.length > 0 && degree > (best?.degree ?? 0)) best = { region, keys, degree };
      }
    }
    if (best === undefined) return `no region above ${movableMib} MiB has a hot bucket`;
    const reason = `a bucket has hot degree ${best.degree}, and the region is too large to move`;
    const refused = run.add(
      splitAt(SPLIT_BUCKET, best.region, best.keys, { priority: Priority.medium, reason }),
      best.region,
    );
    if (refused === undefined) this.#splitting = [...this.#splitting, best.region.meta.id];
    return refused ?? '';
  }
}

function countOf(name: string, value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new SchedulerError(`${name} must be a non-negative integer, got ${JSON.stringify(value)}`);
}
