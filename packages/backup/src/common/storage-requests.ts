/** How many requests to a backup's storage run at once. */

const STORAGE_BYTES = 32 * 1024 * 1024;
/** At 50 ms for each, this is a quarter of the request rate that S3 allows for one prefix. */
export const STORAGE_REQUESTS_MAX = 64;

/** Returns the concurrency for requests that each hold `sizeBytes` in memory. */
export function requestsOfSize(sizeBytes: number): number {
  return Math.max(4, Math.min(STORAGE_REQUESTS_MAX, STORAGE_BYTES / sizeBytes));
}
