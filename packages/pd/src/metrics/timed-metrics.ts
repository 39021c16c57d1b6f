/** Latency histograms for PD's most frequent operations, with TiKV PD's names. Used by {@link Metrics}. */
import type { WorkClass } from '@tessera/env';
import { exponentialBuckets, family, GrowingHistogram, HistogramFamily } from '@tessera/profiling/metrics';

/** 10 us to 5 s. */
const SECONDS = exponentialBuckets(1e-5, 2, 20);
const COUNTS = exponentialBuckets(1, 2, 15);

/** The number of lookups of each type in a QueryRegion request, and the time that they took. */
export interface RegionQuery {
  readonly keys: number;
  readonly prevKeys: number;
  readonly ids: number;
  readonly keysMs: number;
  readonly prevKeysMs: number;
  readonly idsMs: number;
}

const QUERIES = ['keys', 'prev-keys', 'ids'] as const;

// HOT: timestamps and heartbeats.
export class TimedMetrics {
  readonly #tsoBatch = new HistogramFamily(
    'pd_server_handle_tso_batch_size',
    'Number of timestamps per TSO request',
    COUNTS,
  );
  readonly #tso = new HistogramFamily('pd_server_handle_tso_duration_seconds', 'Time to handle a TSO request', SECONDS);
  readonly #heartbeats = new GrowingHistogram(
    'pd_scheduler_handle_region_heartbeat_duration_seconds',
    'Time to handle a region heartbeat, sampled for one heartbeat in 16',
    SECONDS,
  );
  readonly #delays = new GrowingHistogram(
    'pd_scheduler_region_heartbeat_latency_seconds',
    'Whole seconds from the end of the interval that a region heartbeat reports until PD handles it',
    exponentialBuckets(1, 2, 12),
  );
  readonly #buckets = new GrowingHistogram(
    'pd_server_bucket_report_interval_seconds',
    'Interval between two bucket reports of a region',
    exponentialBuckets(1, 2, 12),
  );
  readonly #txns = new HistogramFamily(
    'pd_txn_handle_txns_duration_seconds',
    "Duration of PD's own writes to its Raft log",
    exponentialBuckets(1e-4, 2, 20),
    ['result="success"', 'result="failed"'],
  );
  readonly #queries = new HistogramFamily(
    'pd_server_query_region_duration_seconds',
    'Time to handle a QueryRegion request',
    SECONDS,
  );
  readonly #queryParts = new HistogramFamily(
    'pd_core_query_region_duration_seconds',
    'Time spent on each type of lookup in a QueryRegion request',
    SECONDS,
    QUERIES.map((type) => `type="by-${type}"`),
  );
  readonly #queried = [0, 0, 0];

  tsoRequest(count: number): void {
    this.#tsoBatch.observe(0, count);
  }

  tsoGranted(durationMs: number): void {
    this.#tso.observe(0, durationMs / 1000);
  }

  /** Drops the series of all stores other than these. */
  retainStores(ids: ReadonlySet<number>): void {
    for (const histogram of [this.#heartbeats, this.#delays, this.#buckets]) {
      histogram.retain((labels) => ids.has(Number(/store="(\d+)"/.exec(labels)?.[1])));
    }
  }

  /** `labels` are those of the store, as {@link Metrics.streamBound} returns them. */
  heartbeat(labels: string, durationMs: number): void {
    this.#heartbeats.observe(labels, durationMs / 1000);
  }

  heartbeatDelay(labels: string, seconds: number): void {
    this.#delays.observe(labels, Math.max(0, seconds));
  }

  bucketReport(storeId: number, intervalMs: number): void {
    this.#buckets.observe(`address="",store="${storeId}"`, intervalMs / 1000);
  }

  written(durationMs: number, isOk: boolean): void {
    this.#txns.observe(isOk ? 0 : 1, durationMs / 1000);
  }

  regionsQueried({ keys, prevKeys, ids, keysMs, prevKeysMs, idsMs }: RegionQuery): void {
    this.#queries.observe(0, (keysMs + prevKeysMs + idsMs) / 1000);
    for (const [i, [count, ms]] of [
      [keys, keysMs] as const,
      [prevKeys, prevKeysMs] as const,
      [ids, idsMs] as const,
    ].entries()) {
      if (count === 0) continue;
      this.#queryParts.observe(i, ms / 1000);
      this.#queried[i] = (this.#queried[i] ?? 0) + count;
    }
  }

  async text(work: WorkClass): Promise<string> {
    const fixed = [this.#tsoBatch, this.#tso, this.#txns, this.#queries, this.#queryParts].map((one) => one.text());
    const byStore: string[] = [];
    for (const histogram of [this.#heartbeats, this.#delays, this.#buckets])
      byStore.push((await work.map(histogram.texts(), String)).join(''));
    const queried = family(
      'pd_core_query_region_count',
      'counter',
      'Keys and region IDs looked up by QueryRegion requests',
      QUERIES.map((type, i) => [`type="${type}"`, this.#queried[i] ?? 0]),
    );
    return [...fixed, ...byStore, queried].join('');
  }
}
