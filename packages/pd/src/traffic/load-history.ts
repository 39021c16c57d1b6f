/**
 * The request rate, latency, errors, CPU and memory of each store during the last hour, for the console. Store
 * heartbeats are the only input, so it needs no timer and sends no requests, and the history of a store outlives its
 * crash.
 *
 * Each store has a ring of 360 ten-second slots, which takes 45 KB. A heartbeat is added to every slot that its
 * interval covers, together with the length of that interval. Rates are therefore right for any heartbeat interval.
 */

import { decodeStoreReport, LATENCY_BOUNDS } from '@tessera/codec/store-report';
import type { LoadPoint } from '@tessera/dashboard/api';
import type * as pdpb from '@tessera/proto/pdpb';

const SLOT_MS = 10_000;
const SLOTS = 360;
/** The first heartbeat follows the start immediately, and a rate over so short a time would be noise. */
const INTERVAL_MS_MIN = 50;

/** The fields of a slot. NaN means that the store does not report the value. */
const SECONDS = 0;
const REQUESTS = 1;
const REGION_ERRORS = 2;
const CONFLICTS = 3;
const FAILURES = 4;
const CPU_SECONDS = 5;
const BYTE_SECONDS = 6;
const LATENCIES = 7;
const FIELDS = LATENCIES + LATENCY_BOUNDS.length + 1;

class Ring {
  /** The slot that was written last, counted from the Unix epoch. */
  newest = 0;
  /** The slot that each position currently holds. */
  readonly #slots = new Uint32Array(SLOTS);
  readonly #values = new Float32Array(SLOTS * FIELDS);

  add(slot: number, sample: readonly number[]): void {
    const position = slot % SLOTS;
    const values = this.#values.subarray(position * FIELDS, (position + 1) * FIELDS);
    if (this.#slots[position] !== slot) values.fill(0);
    this.#slots[position] = slot;
    this.newest = slot;
    for (const [field, value] of sample.entries()) values[field] = (values[field] as number) + value;
  }

  /** HOT: adds the rates of a slot to `sums`, in which NaN stands for a field that no store has reported yet. */
  addRates(slot: number, sums: Float64Array): void {
    const position = slot % SLOTS;
    if (this.#slots[position] !== slot) return;
    const at = position * FIELDS;
    for (let field = REQUESTS; field < FIELDS; field++) {
      const rate = (this.#values[at + field] as number) / (this.#values[at + SECONDS] as number);
      if (!Number.isNaN(rate)) sums[field] = ((sums[field] as number) || 0) + rate;
    }
  }
}

export class LoadHistory {
  readonly #rings = new Map<number, Ring>();
  #droppedInSlot = 0;

  record(stats: pdpb.StoreStats, nowMs: number): void {
    const sample = sampleOf(stats);
    const intervalMs = 1000 * (sample?.[SECONDS] ?? 0);
    if (sample === undefined || intervalMs < INTERVAL_MS_MIN) return;
    const last = Math.floor(nowMs / SLOT_MS);
    let ring = this.#rings.get(stats.storeId);
    if (ring === undefined) {
      this.#dropExpired(last);
      ring = new Ring();
      this.#rings.set(stats.storeId, ring);
    }
    const first = Math.max(Math.floor((nowMs - intervalMs) / SLOT_MS) + 1, last - SLOTS + 1, 1);
    for (let slot = Math.min(first, last); slot <= last; slot++) ring.add(slot, sample);
  }

  #dropExpired(slot: number): void {
    if (slot === this.#droppedInSlot) return;
    this.#droppedInSlot = slot;
    for (const [storeId, { newest }] of this.#rings) if (newest < slot - SLOTS) this.#rings.delete(storeId);
  }

  /** Returns the most recent load of a store. */
  latest(storeId: number): LoadPoint | undefined {
    const ring = this.#rings.get(storeId);
    return ring && pointOf([ring], ring.newest);
  }

  /**
   * Yields the last hour of one store or of all stores, oldest first. The current slot is excluded, because only some
   * of the stores have reported in it.
   */
  *series(nowMs: number, storeId?: number): Generator<LoadPoint, void, undefined> {
    const rings = [...this.#rings].filter(([id]) => storeId === undefined || id === storeId).map(([, ring]) => ring);
    const first = Math.floor(nowMs / SLOT_MS) - SLOTS + 1;
    for (let i = 0; i < SLOTS - 1; i++) yield pointOf(rings, first + i);
  }
}

/** Returns the fields of a slot, or undefined for an embedded store that serves no console. */
function sampleOf({ opLatencies, cpuUsages, queryStats, interval }: pdpb.StoreStats): number[] | undefined {
  const report = decodeStoreReport(opLatencies).load;
  if (report !== undefined) {
    const { requests, regionErrors, conflicts, failures, cpuMs = Number.NaN, memoryBytes = Number.NaN } = report;
    const seconds = report.intervalMs / 1000;
    const counts = [requests, regionErrors, conflicts, failures];
    return [seconds, ...counts, cpuMs / 1000, memoryBytes * seconds, ...report.latencies];
  }
  if (cpuUsages.length === 0 || interval === undefined) return undefined;
  // TiKV reports only its queries, and the CPU usage of each thread in percent.
  const seconds = interval.endTimestamp - interval.startTimestamp;
  const queries = Object.values(queryStats ?? {}).reduce<number>((sum, count) => sum + Number(count), 0);
  const cores = cpuUsages.reduce((sum, { value }) => sum + value, 0) / 100;
  return [seconds, queries, Number.NaN, Number.NaN, Number.NaN, cores * seconds, Number.NaN];
}

/** Sums the rates of the stores, and merges their histograms before it computes percentiles. */
function pointOf(rings: readonly Ring[], slot: number): LoadPoint {
  const sums = new Float64Array(FIELDS).fill(Number.NaN);
  for (const ring of rings) ring.addRates(slot, sums);
  const latencies = Array.from(sums.subarray(LATENCIES), (rate) => rate || 0);
  return {
    time: slot * SLOT_MS,
    requests: rounded(sums[REQUESTS]),
    regionErrors: rounded(sums[REGION_ERRORS]),
    conflicts: rounded(sums[CONFLICTS]),
    failures: rounded(sums[FAILURES]),
    p50Ms: rounded(percentileMs(latencies, 0.5)),
    p99Ms: rounded(percentileMs(latencies, 0.99)),
    cpuCores: rounded(sums[CPU_SECONDS]),
    memoryBytes: rounded(sums[BYTE_SECONDS]),
  };
}

/** Keeps JSON short, and hides the error of single precision. */
function rounded(value: number | undefined): number | undefined {
  return value === undefined || Number.isNaN(value) ? undefined : Number(value.toPrecision(5));
}

/** Interpolates linearly within a bucket, like Prometheus's `histogram_quantile`. */
function percentileMs(buckets: readonly number[], fraction: number): number | undefined {
  let rank = fraction * buckets.reduce((sum, count) => sum + count, 0);
  for (const [bucket, count] of buckets.entries()) {
    if (count > 0 && rank <= count) {
      const lower = LATENCY_BOUNDS[bucket - 1] ?? 0;
      return 1000 * (lower + (((LATENCY_BOUNDS[bucket] ?? lower) - lower) * rank) / count);
    }
    rank -= count;
  }
  return undefined;
}
