/** The client's one definition of a large request. */
import { SMALL_REQUEST_BYTES } from '@tessera/grpc';

/**
 * Whether a store reserves memory for keys and values of this size, and may therefore make them wait. Such a request uses the
 * second connection, and counts against the memory of an embedded database.
 */
export function isLarge(sizeBytes: number): boolean {
  return sizeBytes > SMALL_REQUEST_BYTES;
}
