/** The location of a Raft log and its disk and memory limits. */
import type { MemoryShare } from '@tessera/env';

export interface RaftLogOptions {
  readonly directory: string;
  /** Size of a segment file. Larger segments rotate less often but retain garbage longer. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** Capacity of the entry cache. Default 64 MiB. */
  readonly cacheBytes?: number;
  /** Recovery reserves one segment at a time from this share. */
  readonly memory?: MemoryShare | undefined;
  /** The size of the newest segments that `purge` keeps unless it is given another. Default 1 GiB. */
  readonly purgeBytes?: number;
  /** Batches of at least this size are compressed. Default 0, which disables compression. */
  readonly compressionThresholdBytes?: number;
  /** The maximum number of batches that are written concurrently to a slow disk (`write-overlap.ts`). Default 1. */
  readonly concurrentWrites?: number;
  /** A disk is slow if its fastest writes take at least this long. Default 2 ms, which is twice the timer resolution. */
  readonly slowWriteMs?: number;
  /**
   * Never append to a segment from an earlier run, which may end in a torn batch. On an encrypted disk, two writes to
   * the same offset would share a key stream. Costs one new segment per start. Default false.
   */
  readonly freshSegment?: boolean;
  /**
   * Opens a corrupt log with everything that is readable, instead of rejecting. The owner must then check
   * `RaftLog.damage` before it trusts the log. Default false.
   */
  readonly salvage?: boolean;
}
