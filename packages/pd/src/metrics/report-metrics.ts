/** Histograms of what the heartbeats of stores, regions and buckets report, with TiKV PD's names and bounds. */
import { exponentialBuckets, HistogramFamily } from '@tessera/profiling/metrics';
import type { RegionStats } from '../cluster/region-info.ts';

const BYTES = exponentialBuckets(1, 8, 12);
const KEYS = exponentialBuckets(1, 2, 18);

const histogram = (name: string, help: string, bounds: readonly number[]): HistogramFamily =>
  new HistogramFamily(`pd_scheduler_${name}_hist`, help, bounds);
const linearBuckets = (width: number, count: number): number[] => Array.from({ length: count }, (_, i) => i * width);

// HOT: region heartbeats.
export class ReportMetrics {
  readonly #readBytes = histogram('read_byte', 'Bytes read from a region between two heartbeats', BYTES);
  readonly #writtenBytes = histogram('write_byte', 'Bytes written to a region between two heartbeats', BYTES);
  readonly #readKeys = histogram('read_key', 'Keys read from a region between two heartbeats', KEYS);
  readonly #writtenKeys = histogram('write_key', 'Keys written to a region between two heartbeats', KEYS);
  readonly #regionSeconds = histogram(
    'region_heartbeat_interval',
    'Seconds between two heartbeats of a region',
    linearBuckets(30, 20),
  );
  readonly #storeSeconds = histogram(
    'store_heartbeat_interval',
    'Seconds between two heartbeats of a store',
    linearBuckets(5, 12),
  );
  readonly #degrees = histogram('buckets_hot_degree', 'Hot degree of the reported buckets', linearBuckets(2, 10));

  region({ readBytes, writtenBytes, readKeys, writtenKeys, seconds }: RegionStats): void {
    this.#readBytes.observe(0, readBytes);
    this.#writtenBytes.observe(0, writtenBytes);
    this.#readKeys.observe(0, readKeys);
    this.#writtenKeys.observe(0, writtenKeys);
    this.#regionSeconds.observe(0, seconds);
  }

  store(intervalSeconds: number): void {
    this.#storeSeconds.observe(0, intervalSeconds);
  }

  bucket(degree: number): void {
    this.#degrees.observe(0, degree);
  }

  text(): string {
    const traffic = [this.#readBytes, this.#writtenBytes, this.#readKeys, this.#writtenKeys];
    return [...traffic, this.#regionSeconds, this.#storeSeconds, this.#degrees].map((one) => one.text()).join('');
  }
}
