/** The results of reads: key-value pairs and pages of them. */
import type { CachedRegion } from './region-cache.ts';

export interface KvPair {
  readonly key: Uint8Array;
  /** The value, which is empty in `keyOnly` scans. */
  readonly value: Uint8Array;
}

/** One scan response from one region. */
export interface Page {
  readonly pairs: readonly KvPair[];
  readonly region: CachedRegion;
  /** The last store key if the region stopped at the limit, or undefined if it was read to its boundary. */
  readonly last: Uint8Array | undefined;
}
