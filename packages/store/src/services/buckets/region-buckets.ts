/**
 * Divides a region into *buckets* of roughly equal size, and counts the traffic of each. Clients use buckets to read a
 * large region in parts, and PD uses them to locate the load within a region. This is a pure state machine; its owner
 * decides when to measure.
 *
 *  keys      start ---- k1 ---- k2 ---- end       one more than there are buckets
 *  sizes           s0       s1      s2            as last measured
 *
 * A bucket is split when it may have reached twice the target size, and is merged into its left neighbor when it is
 * small (see TiKV's `BucketStatsInfo`).
 */
import { compareBytes, type KeyRange } from '@tessera/base';
import type { BucketStats } from '@tessera/proto/metapb';

export interface BucketSizes {
  /** The target size of a bucket. */
  readonly bytes: number;
  /** A bucket below this fraction of the target size is merged into its neighbor. */
  readonly mergeRatio: number;
}

/** Returns the size of a part of the region, and the keys that split it into chunks of `pieceBytes`. */
export type Measure = (
  part: KeyRange,
  pieceBytes: number,
) => { readonly sizeBytes: number; readonly keys: readonly Uint8Array[] };

interface Bucket {
  startKey: Uint8Array;
  sizeBytes: number;
  /** The bytes written since the bucket was last measured. */
  grownBytes: number;
  readBytes: number;
  readKeys: number;
  reads: number;
  writeBytes: number;
  writeKeys: number;
}

function emptyBucket(startKey: Uint8Array, sizeBytes: number): Bucket {
  return { startKey, sizeBytes, grownBytes: 0, readBytes: 0, readKeys: 0, reads: 0, writeBytes: 0, writeKeys: 0 };
}

export class RegionBuckets {
  readonly #endKey: Uint8Array;
  #buckets: Bucket[];

  constructor({ startKey, endKey }: KeyRange) {
    this.#endKey = endKey;
    this.#buckets = [emptyBucket(startKey, Number.POSITIVE_INFINITY)];
  }

  /** The bucket boundaries, including the region's start and end keys. */
  get keys(): Uint8Array[] {
    return [...this.#buckets.map(({ startKey }) => startKey), this.#endKey];
  }

  /** Whether there were reads or writes since the last {@link take}. */
  get isBusy(): boolean {
    return this.#buckets.some(({ reads, writeKeys }) => reads > 0 || writeKeys > 0);
  }

  // HOT: called for every written key.
  wrote(key: Uint8Array, bytes: number): void {
    const bucket = this.#buckets[this.#indexOf(key)] as Bucket;
    bucket.writeBytes += bytes;
    bucket.writeKeys++;
    bucket.grownBytes += bytes;
  }

  /**
   * Records a read of `[start, end)`, or of one key if both are equal. The amounts are spread evenly over the buckets
   * of the range.
   */
  read(start: Uint8Array, end: Uint8Array, bytes: number, keys: number): void {
    const first = this.#indexOf(start);
    const last = this.#endOf(first, start, end);
    const share = 1 / (last - first + 1);
    for (let i = first; i <= last; i++) {
      const bucket = this.#buckets[i] as Bucket;
      bucket.readBytes += bytes * share;
      bucket.readKeys += keys * share;
      bucket.reads += share;
    }
  }

  /** Records an SST ingestion. Its data may be anywhere in the range. */
  ingested(start: Uint8Array, end: Uint8Array, bytes: number): void {
    const first = this.#indexOf(start);
    const last = this.#endOf(first, start, end);
    for (let i = first; i <= last; i++) (this.#buckets[i] as Bucket).grownBytes += bytes / (last - first + 1);
  }

  /** Returns the traffic of each bucket since the last call. */
  take(): Pick<BucketStats, 'readBytes' | 'readKeys' | 'readQps' | 'writeBytes' | 'writeKeys' | 'writeQps'> {
    const list = (of: (bucket: Bucket) => number): number[] => this.#buckets.map((each) => Math.round(of(each)));
    const stats = {
      readBytes: list(({ readBytes }) => readBytes),
      readKeys: list(({ readKeys }) => readKeys),
      readQps: list(({ reads }) => reads),
      writeBytes: list(({ writeBytes }) => writeBytes),
      writeKeys: list(({ writeKeys }) => writeKeys),
      writeQps: [],
    };
    for (const bucket of this.#buckets) {
      Object.assign(bucket, { readBytes: 0, readKeys: 0, reads: 0, writeBytes: 0, writeKeys: 0 });
    }
    return stats;
  }

  /**
   * Splits large buckets and merges small ones, and returns whether any boundary changed. Call it right after {@link
   * take}, because traffic counters are not redistributed.
   */
  refine(measure: Measure, { bytes, mergeRatio }: BucketSizes): boolean {
    const refined: Bucket[] = [];
    let hasChanged = false;
    this.#buckets.forEach((bucket, i) => {
      if (bucket.sizeBytes + bucket.grownBytes < 2 * bytes) {
        refined.push(bucket);
        return;
      }
      const endKey = this.#buckets[i + 1]?.startKey ?? this.#endKey;
      const { sizeBytes, keys } = measure({ startKey: bucket.startKey, endKey }, bytes);
      const left = refined.at(-1);
      if (keys.length === 0 && left !== undefined) {
        if (sizeBytes <= mergeRatio * bytes && left.sizeBytes + sizeBytes < 2 * bytes) {
          left.sizeBytes += sizeBytes;
          hasChanged = true;
          return;
        }
      }
      const pieceBytes = sizeBytes / (keys.length + 1);
      refined.push(emptyBucket(bucket.startKey, pieceBytes), ...keys.map((key) => emptyBucket(key, pieceBytes)));
      if (keys.length > 0) hasChanged = true;
    });
    this.#buckets = refined;
    return hasChanged;
  }

  /** Returns the index of the bucket that contains the key. */
  #indexOf(key: Uint8Array): number {
    let low = 0;
    let high = this.#buckets.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (compareBytes((this.#buckets[middle] as Bucket).startKey, key) <= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the index of the last bucket before `end`. */
  #endOf(first: number, start: Uint8Array, end: Uint8Array): number {
    if (end.length === 0) return this.#buckets.length - 1;
    if (compareBytes(end, start) <= 0) return first;
    const last = this.#indexOf(end);
    const isAtBoundary = compareBytes((this.#buckets[last] as Bucket).startKey, end) === 0;
    return Math.max(first, isAtBoundary ? last - 1 : last);
  }
}
