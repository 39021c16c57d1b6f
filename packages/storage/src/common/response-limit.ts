/**
 * The response size limit. TiKV has none, but a single request, for example one that repeats a key many times, must not
 * exhaust the store's memory. An oversized response is an error, because clients would take a truncated list to mean
 * that there are no more keys.
 */

/** Larger than the message size limit of any client. */
export const RESPONSE_BYTES_MAX: number = 256 * 1024 * 1024;

export function responseTooLarge(bytesMax: number = RESPONSE_BYTES_MAX, cause = ''): string {
  return `the response exceeds ${bytesMax} bytes${cause}: ask for fewer keys at a time`;
}
