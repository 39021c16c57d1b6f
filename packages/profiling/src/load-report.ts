/**
 * The load that a store reports in each heartbeat, for the console's charts. It travels as named entries of
 * `StoreStats.op_latencies`, which every PD accepts and TiKV's PD ignores.
 */
import { exponentialBuckets } from './metrics.ts';

/** The upper bounds of the latency buckets in seconds, which are TiKV's. One more bucket holds all slower requests. */
export const LATENCY_BOUNDS: readonly number[] = exponentialBuckets(5e-5, 2, 22);

/** Counts of requests. */
export interface RequestCounts {
  readonly requests: number;
  /** Region errors, such as NotLeader and ServerIsBusy, which clients retry. */
  readonly regionErrors: number;
  /** Requests that encountered a lock, a write conflict or a deadlock. */
  readonly conflicts: number;
  /** Requests that were invalid, were denied or failed in the store. */
  readonly failures: number;
  /** The number of timed requests in each bucket of {@link LATENCY_BOUNDS}. */
  readonly latencies: readonly number[];
}

export interface DiskReport {
  /** Equal for all stores on the same file system of the same machine. */
  readonly id: number;
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** The counts cover the `intervalMs` since the previous heartbeat. */
export interface LoadReport extends RequestCounts {
  readonly intervalMs: number;
  /** The CPU time of the store's event loop, or undefined if it is not measured. */
  readonly cpuMs: number | undefined;
  /** The resident set size, or undefined if it is not measured. */
  readonly memoryBytes: number | undefined;
  /** The memory and the number of open files that the system allows the store, if they are known. */
  readonly memoryTotalBytes?: number | undefined;
  readonly descriptorsMax?: number | undefined;
  readonly disk: DiskReport | undefined;
  /** The Tessera release. The version in a store's metadata is that of the TiKV protocol. */
  readonly release: string;
  readonly isEmbedded: boolean;
}

interface Entry {
  readonly key: string;
  readonly value: number;
}

/** Entries hold only numbers, so the release is part of a key. */
const RELEASE = 'release/';
const RELEASE_LENGTH_MAX = 64;

export function encodeLoadReport(report: LoadReport): Entry[] {
  const values: Readonly<Record<string, number | undefined>> = {
    'load-interval-ms': report.intervalMs,
    'load-requests': report.requests,
    'load-region-errors': report.regionErrors || undefined,
    'load-conflicts': report.conflicts || undefined,
    'load-failures': report.failures || undefined,
    'load-cpu-ms': report.cpuMs,
    'load-memory-bytes': report.memoryBytes,
    ...Object.fromEntries(report.latencies.map((count, bucket) => [`load-latency-${bucket}`, count || undefined])),
    'limit-memory-bytes': report.memoryTotalBytes,
    'limit-descriptors': report.descriptorsMax,
    'disk-id': report.disk?.id,
    'disk-total-bytes': report.disk?.totalBytes,
    'disk-free-bytes': report.disk?.freeBytes,
    [RELEASE + report.release]: 1,
    embedded: report.isEmbedded ? 1 : undefined,
  };
  return Object.entries(values).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: Math.max(0, Math.round(value)) }],
  );
}

/** Returns undefined for a store that sends no report, such as TiKV or a release before 0.3.0. */
export function decodeLoadReport(entries: readonly Entry[] = []): LoadReport | undefined {
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const intervalMs = values.get('load-interval-ms');
  if (intervalMs === undefined) return undefined;
  const count = (key: string): number => values.get(key) ?? 0;
  const id = values.get('disk-id');
  const release = entries.find(({ key }) => key.startsWith(RELEASE))?.key ?? '';
  return {
    intervalMs,
    requests: count('load-requests'),
    regionErrors: count('load-region-errors'),
    conflicts: count('load-conflicts'),
    failures: count('load-failures'),
    latencies: Array.from({ length: LATENCY_BOUNDS.length + 1 }, (_, bucket) => count(`load-latency-${bucket}`)),
    cpuMs: values.get('load-cpu-ms'),
    memoryBytes: values.get('load-memory-bytes'),
    memoryTotalBytes: values.get('limit-memory-bytes'),
    descriptorsMax: values.get('limit-descriptors'),
    disk:
      id === undefined ? undefined : { id, totalBytes: count('disk-total-bytes'), freeBytes: count('disk-free-bytes') },
    release: release.slice(RELEASE.length, RELEASE.length + RELEASE_LENGTH_MAX),
    isEmbedded: values.has('embedded'),
  };
}
