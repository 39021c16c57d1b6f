/**
 * Backpressure for a process that is low on memory. The owner of the process sets the flags.
 *
 * Appends are dropped. Tessera leaders are notified (MsgRejectRaftLogCausedByMemoryUsage) and continue with one append
 * at a time. New writes fail with ServerIsBusy. Heartbeats, votes, reads and apply are unaffected, so leaders are
 * stable while memory drains.
 */
import type { RegionError } from '@tessera/storage';
import type { StoreCore } from './store-core.ts';

export class MemoryPressure {
  rejectAppends = false;
  rejectWrites = false;
  /** Cumulative counters. */
  appendsRejected = 0;
  writesRejected = 0;

  /** Returns the error for a new write, or undefined if it is allowed. */
  refusal(): RegionError | undefined {
    if (!this.rejectWrites) return undefined;
    this.writesRejected++;
    return memoryIsShort();
  }
}

/**
 * Returns the memory used by entries that are waiting to be written to the raft log, cached, or proposed but not
 * applied. An entry that is in memory in two forms counts twice.
 */
export function raftMemoryBytes(store: Pick<StoreCore, 'raftLog' | 'peers'>): number {
  let bytes = store.raftLog.pendingBytes + store.raftLog.cache.bytes;
  for (const peer of store.peers.values()) bytes += peer.proposedBytes;
  return bytes;
}

/** Clients back off and retry. */
function memoryIsShort(): RegionError {
  return {
    message: 'raftstore is busy: memory usage is above its high water mark',
    serverIsBusy: { reason: 'raftstore is busy' },
  };
}
