/** The memory that all coprocessor requests share: their plans, intermediate values, and responses. */
import type { MemoryShare, Reservation } from '@tessera/env';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { serverIsBusy } from '@tessera/storage';

/** TiKV's message for a request that is rejected because of the quota. */
const QUOTA_EXCEEDED = 'Coprocessor task canceled due to exceeding memory quota';

/** The response to a request that may fit into the quota once other requests have finished. */
export const quotaExceeded = (): coprocessor.ResponseInit => ({ regionError: serverIsBusy(QUOTA_EXCEEDED, 0) });

/** Returns the most that one request can reserve. */
export function quotaBytesOf(share: MemoryShare): number {
  return Math.min(share.capBytes, share.maxBytes);
}

/** Changes the reservation. Returns false and changes nothing if the quota does not have enough memory left. */
export function resizeWithinQuota(memory: Reservation, bytes: number): boolean {
  return (bytes <= memory.bytes || bytes <= quotaBytesOf(memory.share)) && memory.tryResize(bytes);
}
