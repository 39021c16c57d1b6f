/**
 * Counts and times of served requests, under TiKV's names, so that its dashboards work.
 *
 * Requests that are answered within the read event that brought them are only counted; at the end of the event one look at the
 * clock times them all. That is also when their answers leave, so the time is the one the client sees.
 */

import type { Clock } from '@tessera/env';
import { exponentialBuckets, family, HistogramFamily, type Sample } from '@tessera/profiling/metrics';
import type { SlowLog } from '../slow-log/slow-log.ts';
import { Traces } from '../trace/traces.ts';
import { CoprocessorMetrics } from './coprocessor-metrics.ts';
import { RequestSources } from './request-sources.ts';

/** Label `type` of tikv_grpc_msg_duration_seconds; a request is counted under its index. */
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

/** Time over which the load is averaged: long enough not to jump, short enough to follow. */
const LOAD_WINDOW_MS = 1000;

export interface ReadListener {
  counts(regionId: number): boolean;
  answered(regionId: number, command: { readonly isRaw: boolean }, request: object | undefined): void;
}

// HOT
export class RequestMetrics {
  /** Replies report to it. */
  readonly slowLog: SlowLog;
  readonly traces: Traces;
  readonly coprocessor = new CoprocessorMetrics();
  /** Who wants to know what reads of a region were about. */
  buckets: ReadListener | undefined;
  readonly sources = new RequestSources();
  /** Requests that ended with a status instead of an answer, by type. */
  readonly #failed = new Uint32Array(REQUEST_TYPES.length);
  readonly #clock: Clock;
  readonly #durations: HistogramFamily;
  readonly #requestBatches: HistogramFamily;
  readonly #responseBatches: HistogramFamily;
  readonly #pending = new Uint32Array(REQUEST_TYPES.length);
  /** When the read event that is being served began; -1 between events. */
  #eventMs = -1;
  /** When the last answer that tells of its time was made. */
  markMs = 0;
  /** Nanoseconds of the read event that its answers have told of so far. */
  toldNs = 0;
  /** What a point get tells without a look at the clock, and how many have since the last look. */
  #usualNs = 0;
  #unlooked = 0;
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
      exponentialBuckets(5e-5, 2, 22),
      REQUEST_TYPES.map((type) => `type="${type}",priority="unknown"`),
    );
    const sizes = exponentialBuckets(1, 2, 10);
    const name = (side: string): string => `tikv_server_grpc_${side}_batch_size`;
    this.#requestBatches = new HistogramFamily(name('req'), 'grpc batch size of gRPC requests', sizes);
    this.#responseBatches = new HistogramFamily(name('resp'), 'grpc batch size of gRPC responses', sizes);
  }

  /** A request of the read event that began at `eventMs` is being served. */
  begin(eventMs: number): void {
    if (this.#eventMs >= 0) return;
    this.#eventMs = eventMs;
    this.markMs = eventMs;
    this.toldNs = 0;
    this.#unlooked = 0;
  }

  /**
   * How long a request that is answered now was worked on, lately: since `startedMs`, on which nobody worked at -1; else since the answer before
   * it, when it came with this read event.
   */
  workedMs(receivedMs: number, startedMs: number | undefined): number {
    const nowMs = this.#clock.monotonicMs();
    const isOfEvent = this.#eventMs >= 0 && receivedMs >= this.#eventMs;
    const fromMs = startedMs ?? (isOfEvent ? this.#eventMs + this.toldNs / 1e6 : nowMs);
    this.markMs = nowMs;
    this.#unlooked = 0;
    if (this.#eventMs >= 0) this.toldNs = Math.round((nowMs - this.#eventMs) * 1e6);
    return fromMs < 0 ? 0 : Math.max(0, nowMs - fromMs);
  }

  /**
   * The same for point gets from memory, which are short and alike: adds the time of this one to `toldNs`. The first of a read event is measured. Those
   * behind it tell what such gets took at the mean in the event before, but no more than the first one. False: it did not come with this event.
   */
  quickGet(receivedMs: number): boolean {
    if (this.#eventMs < 0 || receivedMs < this.#eventMs) return false;
    if (this.toldNs === 0) {
      this.workedMs(receivedMs, undefined);
      if (this.#usualNs === 0 || this.toldNs < this.#usualNs) this.#usualNs = this.toldNs;
    } else {
      this.toldNs += this.#usualNs;
      this.#unlooked++;
    }
    return true;
  }

  /**
   * A request that arrived at `receivedMs` has been answered. Returns after how long; within its read event that is what answers have told of.
   * `isTold`: its answer has just told of its time, so the clock needs no second look.
   */
  done(type: number, receivedMs: number, isTold = false): number {
    if (this.#eventMs >= 0 && receivedMs >= this.#eventMs) {
      this.#pending[type] = (this.#pending[type] as number) + 1;
      return this.toldNs / 1e6;
    }
    const elapsedMs = (isTold ? this.markMs : this.#clock.monotonicMs()) - receivedMs;
    this.#durations.observe(type, elapsedMs / 1000);
    return elapsedMs;
  }

  /** The answers of this read event leave now. */
  endEvent(): void {
    if (this.#eventMs < 0) return;
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = Math.max(0, nowMs - this.#eventMs);
    if (this.#unlooked > 0) this.#usualNs = Math.round(((nowMs - this.markMs) * 1e6) / this.#unlooked);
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

  /** Share of the last second spent on requests, 0 to 100: what clients adapt their batches to. */
  loadPercent(nowMs: number): number {
    const elapsedMs = nowMs - this.#windowStartMs;
    if (elapsedMs >= LOAD_WINDOW_MS) {
      this.#loadPercent = Math.min(100, Math.round((100 * this.#busyMs) / elapsedMs));
      this.#windowStartMs = nowMs;
      this.#busyMs = 0;
    }
    return this.#loadPercent;
  }

  /** Requests of a type answered so far. */
  count(type: RequestType): number {
    return this.#durations.count(REQUEST_TYPES.indexOf(type));
  }

  failed(type: number): void {
    this.#failed[type] = (this.#failed[type] as number) + 1;
  }

  /** `steps`: of plans that were pushed down, by name. */
  text(steps: ReadonlyMap<string, number> = new Map()): string {
    const own = [this.#durations, this.#requestBatches, this.#responseBatches, this.sources];
    const failed = REQUEST_TYPES.map((type, i): Sample => [`type="${type}"`, this.#failed[i] as number]);
    return [
      ...own.map((one) => one.text()),
      this.coprocessor.text(steps),
      family(
        'tikv_grpc_msg_fail_total',
        'counter',
        'Requests that ended with a status instead of an answer',
        failed.filter(([, count]) => count !== 0),
      ),
    ].join('');
  }
}
