/**
 * Cumulative read statistics for this thread. A read is one synchronous step, so its cost is the difference between the
 * counters before and after it.
 */
export interface ReadCounts {
  /** Data blocks accessed. */
  blocksUsed: number;
  /** The subset of those blocks that was read synchronously from disk, and their size in memory. */
  blockReads: number;
  blockReadBytes: number;
  /** Skipped entries: other versions of an engine key, and tombstones. */
  keysSkipped: number;
  deletesSkipped: number;
}

export const readCounts: ReadCounts = {
  blocksUsed: 0,
  blockReads: 0,
  blockReadBytes: 0,
  keysSkipped: 0,
  deletesSkipped: 0,
};
