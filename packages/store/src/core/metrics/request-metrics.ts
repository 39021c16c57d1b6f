/**
 * Request counts and latencies, under TiKV's names so that its dashboards work.
 *
 * A request that completes within the socket read event that delivered it is only counted at first. At the end of the
 * event, one clock reading times all such requests. Their responses are sent at that point, so this is the latency that
 * the client sees.
 */

import { Hook } from '@tessera/base';
import { PERMISSION_DENIED, WRONG_API_VERSION, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import { LATENCY_BOUNDS, type RequestCounts } from '@tessera/codec/store-report';
import type { Clock } from '@tessera/env';
import { exponentialBuckets, family, HistogramFamily, type Sample } from '@tessera/profiling/metrics';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import { CoprocessorMetrics } from './coprocessor-metrics.ts';
import { snakeCase } from './import-metrics.ts';
import { RequestSources } from './request-sources.ts';
import type { SlowLog } from './slow-log.ts';
import { Traces } from './traces.ts';

/** The values of the `type` label of tikv_grpc_msg_duration_seconds. A request is counted under its index. */
export const REQUEST_TYPES = [
  'raw_get',
  'raw_batch_get',
  'raw_put',
  'raw_batch_put',
  'raw_delete',
  'raw_batch_delete',
  'raw_scan',
  'raw_batch_scan',
  'raw_delete_range',
  'raw_get_key_ttl',
  'raw_compare_and_swap',
  'raw_atomic',
  'raw_checksum',
  'raw_coprocessor',
  'get_health_feedback',
  'kv_get',
  'kv_scan',
  'kv_batch_get',
  'kv_prewrite',
  'kv_commit',
  'kv_cleanup',
  'kv_batch_rollback',
  'kv_pessimistic_lock',
  'kv_pessimistic_rollback',
  'kv_txn_heart_beat',
  'kv_check_txn_status',
  'kv_check_secondary_locks',
  'kv_scan_lock',
  'kv_resolve_lock',
  'kv_delete_range',
  'kv_prepare_flashback_to_version',
  'kv_flashback_to_version',
  'fence_range',
  'scan_range_locks',
  'check_reads',
  'kv_flush',
  'kv_buffer_batch_get',
  'mvcc_get_by_key',
  'mvcc_get_by_start_ts',
  'get_lock_wait_info',
  'unsafe_destroy_range',
  'coprocessor',
  'coprocessor_stream',
] as const;
export type RequestType = (typeof REQUEST_TYPES)[number];

export const COPROCESSOR = REQUEST_TYPES.indexOf('coprocessor');

/** The window over which the load is averaged: long enough to be stable, and short enough to follow changes. */
const LOAD_WINDOW_MS = 1000;

export interface ReadListener {
  counts(regionId: number): boolean;
  answered(regionId: number, command: { readonly isRaw: boolean }, request: object | undefined): void;
}

/** The fields through which responses report errors. */
interface Outcome {
  readonly regionError?: object | undefined;
  readonly error?: string | KeyErrorInit | undefined;
  readonly errors?: readonly KeyErrorInit[] | undefined;
}

// HOT
export class RequestMetrics {
  /** Replies report slow requests to this log. */
  readonly slowLog: SlowLog;
  readonly traces: Traces;
  readonly coprocessor = new CoprocessorMetrics();
  /** Receives the reads of each region, for bucket statistics. */
  readonly buckets = new Hook<ReadListener>();
  readonly sources = new RequestSources();
  /** The number of reads that an embedded client has run directly. They are not timed. */
  immediateReads = 0;
  #regionErrors = 0;
  /** The number of region errors by the name of their field, and then by the request type. */
  readonly #regionErrorsByName = new Map<string, Float64Array>();
  #conflicts = 0;
  #failures = 0;
  /** The number of requests that failed with a gRPC status, by type. */
  readonly #failed = new Uint32Array(REQUEST_TYPES.length);
  readonly #clock: Clock;
  readonly #durations: HistogramFamily;
  readonly #requestBatches: HistogramFamily;
  readonly #responseBatches: HistogramFamily;
  readonly #pending = new Uint32Array(REQUEST_TYPES.length);
  /** The start time of the current read event, or -1 between events. */
  #eventMs = -1;
  /** The time at which the last response with time details was built. */
  markMs = 0;
  /** The nanoseconds of the current read event that its responses have already accounted for. */
  accountedNs = 0;
  /** The estimated duration of a point get, and the number of gets that have used it since the last clock reading. */
  #usualNs = 0;
  #estimatedGets = 0;
  #windowStartMs: number;
  #busyMs = 0;
  #loadPercent = 0;

  constructor(clock: Clock, slowLog: SlowLog, traces = new Traces(clock)) {
    this.#clock = clock;
    this.slowLog = slowLog;
    this.traces = traces;
    this.#windowStartMs = clock.monotonicMs();
    this.#durations = new HistogramFamily(
      'tikv_grpc_msg_duration_seconds',
      'Bucketed histogram of grpc server messages',
      LATENCY_BOUNDS,
      REQUEST_TYPES.map((type) => `type="${type}",priority="unknown"`),
    );
    const sizes = exponentialBuckets(1, 2, 10);
    const name = (side: string): string => `tikv_server_grpc_${side}_batch_size`;
    this.#requestBatches = new HistogramFamily(name('req'), 'grpc batch size of gRPC requests', sizes);
    this.#responseBatches = new HistogramFamily(name('resp'), 'grpc batch size of gRPC responses', sizes);
  }

  /** Called when a request of the read event that began at `eventMs` is being served. */
  begin(eventMs: number): void {
    if (this.#eventMs >= 0) return;
    this.#eventMs = eventMs;
    this.markMs = eventMs;
    this.accountedNs = 0;
    this.#estimatedGets = 0;
  }

  /**
   * Returns the latest uninterrupted processing time of a request that completes now. It begins at `startedMs`, where
   * -1 means that no processing took place. Without `startedMs`, it begins at the previous response if the request
   * arrived in the current read event.
   */
  workedMs(receivedMs: number, startedMs: number | undefined): number {
    const nowMs = this.#clock.monotonicMs();
    const isOfEvent = this.#eventMs >= 0 && receivedMs >= this.#eventMs;
    const fromMs = startedMs ?? (isOfEvent ? this.#eventMs + this.accountedNs / 1e6 : nowMs);
    this.markMs = nowMs;
    this.#estimatedGets = 0;
    if (this.#eventMs >= 0) this.accountedNs = Math.round((nowMs - this.#eventMs) * 1e6);
    return fromMs < 0 ? 0 : Math.max(0, nowMs - fromMs);
  }

  /**
   * Like {@link workedMs}, for point gets served from memory, which are short and uniform. Adds the duration of this
   * get to `accountedNs`. The first get of a read event is measured. Later ones report the mean of such gets in the previous
   * event, but no more than the first one. Returns false if the request did not arrive in the current event.
   */
  quickGet(receivedMs: number): boolean {
    if (this.#eventMs < 0 || receivedMs < this.#eventMs) return false;
    if (this.accountedNs === 0) {
      this.workedMs(receivedMs, undefined);
      if (this.#usualNs === 0 || this.accountedNs < this.#usualNs) this.#usualNs = this.accountedNs;
    } else {
      this.accountedNs += this.#usualNs;
      this.#estimatedGets++;
    }
    return true;
  }

  /**
   * Records the completion of a request that arrived at `receivedMs`, and returns its latency. Within its read event,
   * that is the time that responses have accounted for so far. `isReported` means that the response has just read the clock
   * for its time details, so a second reading is not needed.
   */
  done(type: number, receivedMs: number, isReported = false): number {
    if (this.#eventMs >= 0 && receivedMs >= this.#eventMs) {
      this.#pending[type] = (this.#pending[type] as number) + 1;
      return this.accountedNs / 1e6;
    }
    const elapsedMs = (isReported ? this.markMs : this.#clock.monotonicMs()) - receivedMs;
    this.#durations.observe(type, elapsedMs / 1000);
    return elapsedMs;
  }

  /** Called when the responses of the current read event are sent. */
  endEvent(): void {
    if (this.#eventMs < 0) return;
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = Math.max(0, nowMs - this.#eventMs);
    if (this.#estimatedGets > 0) this.#usualNs = Math.round(((nowMs - this.markMs) * 1e6) / this.#estimatedGets);
    this.#eventMs = -1;
    this.#busyMs += elapsedMs;
    const pending = this.#pending;
    for (let type = 0; type < pending.length; type++) {
      const times = pending[type] as number;
      if (times === 0) continue;
      this.#durations.observe(type, elapsedMs / 1000, times);
      pending[type] = 0;
    }
  }

  requestBatch(size: number): void {
    this.#requestBatches.observe(0, size);
  }

  responseBatch(size: number): void {
    this.#responseBatches.observe(0, size);
  }

  /** Returns the percentage of the last second that was spent on requests. Clients adapt their batch size to it. */
  loadPercent(nowMs: number): number {
    const elapsedMs = nowMs - this.#windowStartMs;
    if (elapsedMs >= LOAD_WINDOW_MS) {
      this.#loadPercent = Math.min(100, Math.round((100 * this.#busyMs) / elapsedMs));
      this.#windowStartMs = nowMs;
      this.#busyMs = 0;
    }
    return this.#loadPercent;
  }

  /** Returns the number of completed requests of a type. */
  count(type: RequestType): number {
    return this.#durations.count(REQUEST_TYPES.indexOf(type));
  }

  /** Counts the error in a response, if it has one. */
  countError(type: number, response: object): void {
    const { regionError, error, errors } = response as Outcome;
    const first = error || errors?.[0];
    if (regionError !== undefined) this.#countRegionError(type, regionError);
    else if (first !== undefined) {
      const failure = typeof first === 'string' ? first : first.abort;
      if (!failure) this.#conflicts++;
      // Clients detect the API version and their rights with requests that may be rejected, and then succeed.
      else if (![WRONG_API_VERSION, WRONG_KEY_MODE, PERMISSION_DENIED].some((text) => text.isIn(failure)))
        this.#failures++;
    } else if (type === COPROCESSOR) {
      const { locked, otherError } = response as { readonly locked?: object; readonly otherError?: string };
      if (otherError) this.#failures++;
      else if (locked !== undefined) this.#conflicts++;
    }
  }

  #countRegionError(type: number, error: object): void {
    this.#regionErrors++;
    const [name = 'other'] = Object.entries(error).find(([, value]) => typeof value === 'object') ?? [];
    const counts = this.#regionErrorsByName.get(name) ?? new Float64Array(REQUEST_TYPES.length);
    this.#regionErrorsByName.set(name, counts);
    counts[type] = (counts[type] as number) + 1;
  }

  /** Returns the numbers of region errors by TiKV's `status` label, such as `err_not_leader`, and by request type. */
  regionErrors(): { readonly status: string; readonly type: RequestType; readonly count: number }[] {
    return [...this.#regionErrorsByName].flatMap(([name, counts]) =>
      REQUEST_TYPES.flatMap((type, i) =>
        counts[i] === 0 ? [] : [{ status: `err_${snakeCase(name)}`, type, count: counts[i] as number }],
      ),
    );
  }

  /** Counts a request whose command has thrown. */
  countException(): void {
    this.#failures++;
  }

  /** Returns the counts since startup. Health feedback is excluded, because even an idle client requests it. */
  totals(): RequestCounts {
    const latencies = this.#durations.bucketTotals(REQUEST_TYPES.indexOf('get_health_feedback'));
    const requests = latencies.reduce((sum, count) => sum + count, this.immediateReads);
    return {
      requests,
      regionErrors: this.#regionErrors,
      conflicts: this.#conflicts,
      failures: this.#failures,
      latencies,
    };
  }

  failed(type: number): void {
    this.#failed[type] = (this.#failed[type] as number) + 1;
  }

  /** `steps` has the number of coprocessor executors that were run, by name. */
  text(steps: ReadonlyMap<string, number> = new Map()): string {
    const own = [this.#durations, this.#requestBatches, this.#responseBatches, this.sources];
    const failed = REQUEST_TYPES.map((type, i): Sample => [`type="${type}"`, this.#failed[i] as number]);
    return [
      ...own.map((one) => one.text()),
      this.coprocessor.text(steps),
      family(
        'tikv_grpc_msg_fail_total',
        'counter',
        'Number of requests that failed with a gRPC status',
        failed.filter(([, count]) => count !== 0),
      ),
    ].join('');
  }
}
