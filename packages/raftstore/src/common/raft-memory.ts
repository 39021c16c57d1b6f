/** The shares of the store's memory budget that the raftstore uses. */
import type { MemoryBudget, MemoryShare } from '@tessera/env';

const MIB = 1024 * 1024;

export interface RaftMemory {
  /** Entries that are not durable yet, or committed and not applied yet. */
  readonly entries: MemoryShare;
  /** Entries that are read back from the raft log, to be applied or sent to a follower that lags. */
  readonly logReads: MemoryShare;
  /** The index of the raft log. At its cap, logs are truncated even if a follower then needs a snapshot. */
  readonly logIndex: MemoryShare;
  /** Snapshots that are being generated or sent. */
  readonly snapshots: MemoryShare;
}

export function raftMemory(budget: MemoryBudget): RaftMemory {
  const part = (share: number, maxBytes = Number.POSITIVE_INFINITY): number =>
    Math.min(budget.limitBytes * share, maxBytes);
  return {
    entries: budget.share('raft entries', { floorBytes: part(1 / 8, 256 * MIB), isUrgent: true }),
    logReads: budget.share('raft log reads', { capBytes: () => part(1 / 16, 32 * MIB), isUrgent: true }),
    logIndex: budget.share('raft log index', { capBytes: () => part(1 / 8), isLasting: true }),
    snapshots: budget.share('snapshots', { capBytes: () => part(1 / 4), isUrgent: true, isLasting: true }),
  };
}
