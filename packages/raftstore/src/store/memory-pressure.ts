/**
 * Records the memory of raft entries in the store's budget, and decides whether it may grow.
 *
 * A follower cannot make its leader wait, because appends share a stream with heartbeats. It drops the appends that do
 * not fit. Tessera leaders are notified (MsgRejectRaftLogCausedByMemoryUsage) and continue with one append at a time.
 * Heartbeats, votes, reads and apply are unaffected, so leaders are stable while memory drains.
 *
 * The writes of clients have reserved their memory before they arrive here. They are rejected only as a last resort.
 */
import { Reservation } from '@tessera/env';
import type { Entry } from '@tessera/raft';
import type { RegionError } from '@tessera/storage';
import type { StoreCore } from './store-core.ts';

/** An entry that is not durable yet is in its message, and in a batch whose buffer grows by doubling. */
const UNSYNCED_COPIES = 3;
/** The entry object, its slot in the raft log and its part of the acknowledgement. */
const ENTRY_BYTES = 256;
/** The overdraft, as a part of the budget, at which writes are rejected. */
const OVERDRAFT_SHARE = 1 / 4;

type Owner = Pick<StoreCore, 'raftLog' | 'config' | 'memory'>;

export class MemoryPressure {
  readonly #store: Owner;
  readonly #entries: Reservation;
  /** Cumulative counters. */
  appendsRejected = 0;
  writesRejected = 0;

  constructor(store: Owner) {
    this.#store = store;
    this.#entries = new Reservation(store.memory.entries);
  }

  /** Reserves the memory for the entries of an append until the next `update`. Returns false if it must be dropped. */
  admitAppend(entries: readonly Entry[]): boolean {
    let bytes = this.#entries.bytes;
    for (const { data } of entries) bytes += ENTRY_BYTES + UNSYNCED_COPIES * data.length;
    if (this.#entries.tryResize(bytes)) return true;
    const { rejectAppendsRatio } = this.#store.config;
    if (rejectAppendsRatio > 0 && bytes > rejectAppendsRatio * this.#entries.share.budget.limitBytes) {
      this.appendsRejected++;
      return false;
    }
    this.#entries.resize(bytes);
    return true;
  }

  /** Called at the end of each iteration, with the size of the committed entries that wait to be applied. */
  update(unappliedBytes: number): void {
    this.#entries.resize(UNSYNCED_COPIES * this.#store.raftLog.unsyncedBytes + unappliedBytes);
  }

  /** Returns the error for a new write, or undefined if it is allowed. */
  refusal(): RegionError | undefined {
    if (!this.#entries.share.budget.isOverdrawnBy(OVERDRAFT_SHARE)) return undefined;
    this.writesRejected++;
    return {
      message: 'raftstore is busy: the memory budget is overdrawn',
      serverIsBusy: { reason: 'raftstore is busy' },
    };
  }

  close(): void {
    this.#entries.release();
  }
}
