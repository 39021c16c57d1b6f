/**
 * The one definition of a large request. A large request takes the client's second connection and the store's share of memory
 * for large requests, is decoded in steps, and runs as a long request if it is a transactional write. Small ones overtake it.
 */

/** client-go divides a bulk write into requests of just above this size. */
export const SMALL_REQUEST_BYTES: number = 16 * 1024; // DRAWN: 256, 2048
/** Latching, reading and writing this many keys takes about a quarter of a millisecond. */
const LARGE_REQUEST_KEYS = 48; // DRAWN: 2, 5

/** A layer that has not decoded the request omits `keys`. */
export function isLargeRequest(sizeBytes: number, keys = 0): boolean {
  return sizeBytes > SMALL_REQUEST_BYTES || keys >= LARGE_REQUEST_KEYS;
}
