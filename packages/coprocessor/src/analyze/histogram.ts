/** An equi-depth histogram that is built from values in ascending order. */

import { equalBytes } from '@tessera/base';
import { type Budget, OBJECT_BYTES } from '@tessera/datum/budget';
import type * as tipb from '@tessera/proto/tipb';

interface Bucket {
  /** The cumulative number of values in this bucket and all earlier ones. */
  count: number;
  readonly lower: Uint8Array;
  upper: Uint8Array;
  /** The number of occurrences of the upper bound. */
  repeats: number;
  /** The number of distinct values, or 0 if they are not counted. */
  distinct: number;
}

const BUCKET_BYTES = 3 * OBJECT_BYTES;

export class Histogram {
  readonly #bucketsMax: number;
  readonly #countsDistinct: boolean;
  #buckets: Bucket[] = [];
  #distinct = 0;
  #perBucket = 1;

  readonly #budget: Budget;

  constructor(bucketsMax: number, budget: Budget, countsDistinct = false) {
    this.#budget = budget;
    this.#bucketsMax = bucketsMax;
    this.#countsDistinct = countsDistinct;
  }

  get #isLastFull(): boolean {
    const last = this.#buckets.at(-1);
    return last === undefined || last.count - (this.#buckets.at(-2)?.count ?? 0) >= this.#perBucket;
  }

  /** `value` must not be less than the previous value. */
  append(value: Uint8Array): void {
    const last = this.#buckets.at(-1);
    if (last !== undefined && equalBytes(last.upper, value)) {
      last.count++;
      last.repeats++;
      return;
    }
    this.#distinct++;
    // A single bucket may still be full after its capacity has doubled.
    while (last !== undefined && this.#buckets.length >= this.#bucketsMax && this.#isLastFull) this.#merge();
    const open = this.#buckets.at(-1);
    const one = this.#countsDistinct ? 1 : 0;
    if (open !== undefined && !this.#isLastFull) {
      this.#budget.hold(value.length - open.upper.length);
      open.upper = value;
      open.count++;
      open.repeats = 1;
      open.distinct += one;
      return;
    }
    this.#budget.hold(BUCKET_BYTES + 2 * value.length);
    this.#buckets.push({ count: (open?.count ?? 0) + 1, lower: value, upper: value, repeats: 1, distinct: one });
  }

  /** Merges each pair of adjacent buckets. */
  #merge(): void {
    const merged: Bucket[] = [];
    for (let i = 0; i < this.#buckets.length; i += 2) {
      const [left, right] = this.#buckets.slice(i, i + 2) as [Bucket, Bucket?];
      if (right !== undefined) this.#budget.hold(-BUCKET_BYTES - left.upper.length - right.lower.length);
      merged.push(
        right === undefined ? left : { ...right, lower: left.lower, distinct: left.distinct + right.distinct },
      );
    }
    this.#buckets = merged;
    this.#perBucket *= 2;
  }

  toMessage(): tipb.HistogramInit {
    return {
      ndv: this.#distinct,
      buckets: this.#buckets.map(({ count, lower, upper, repeats, distinct }) => ({
        count: count,
        lowerBound: lower,
        upperBound: upper,
        repeats: repeats,
        ndv: distinct,
      })),
    };
  }
}
