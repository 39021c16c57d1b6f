/** The results of one subject for one shape. */

/** CPU microseconds per operation, and the 99th percentile latency in milliseconds from a separately timed sample. */
export interface Measured {
  readonly rows: Record<string, { readonly cpuUs: number; readonly p99Ms: number }>;
  readonly notes: Record<string, number>;
}

/** The exit code of a subject's process if the subject is not installed. */
export const NOT_INSTALLED = 3;
