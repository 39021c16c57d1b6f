/**
 * Decides when a region's batched writes are proposed. An entry costs about the same regardless of its size: its
 * messages, two syncs and two wake-ups on every replica. Concurrent writers therefore share entries.
 *
 * With few writers, the leader proposes immediately. Only writes that arrive during a sync on this store wait, for that
 * one sync. If many regions have such writers, `group-commit.ts` decides instead.
 *
 * With many writers (recently `batchWritersMin` or more), the leader waits until most of them have sent their next
 * write. A client sends its next write right after a response. If the leader proposed immediately, that client would
 * miss the entry, and the writers would form two alternating groups with separate entries:
 *
 *       proposed immediately   [ A ] [ B ] [ A ] [ B ]     twice as many entries, each half full
 *       after a short delay    [ A B ]     [ A B ]
 *
 * `return-time.ts` estimates the delay. The leader waits at most that long after the last entry was applied, and at
 * most {@link WAIT_MAX_MS} in total.
 */
import type { Timer } from '@tessera/env';
import { GroupCommit, type Owner } from './group-commit.ts';
import { RETURN_MIN_MS } from './return-time.ts';
import type { WriterCount } from './writer-count.ts';

/** A larger entry would save nothing more. */
const BATCH_BYTES_MAX = 256 * 1024;
/**
 * One replication round with a fast disk and little CPU. With slower rounds, as between cities, entries are pipelined.
 */
const WAIT_MAX_MS = 8;

/** What a peer's batched writes are waiting for. Only the batcher changes it. */
export interface BatchingState {
  waitsForSync: boolean;
  waitsForWriters: boolean;
}

/** The parts of a peer that the batcher uses. */
export interface BatchingPeer {
  /** The number and size of the writes that are not proposed yet, and the arrival time of the first. */
  readonly unproposedWrites: number;
  readonly unproposedBytes: number;
  readonly unproposedSinceMs: number;
  readonly writers: Pick<WriterCount, 'concurrent' | 'present' | 'appliedAtMs' | 'returnMs'>;
  /** Whether the peer has proposals in flight. */
  readonly hasProposals: boolean;
  readonly batching: BatchingState;
}

export class ProposalBatcher<P extends BatchingPeer> {
  readonly #owner: Owner<P>;
  readonly #group: GroupCommit<P>;
  #waitForSync: P[] = [];
  /** The timer wakes all of these peers at {@link #timerMs}, when the first is due. */
  #waitForWriters: P[] = [];
  #timer: Timer | undefined;
  #timerMs = 0;
  readonly #wake = (): void => {
    this.#timer = undefined;
    const waiting = this.#waitForWriters;
    this.#waitForWriters = [];
    for (const peer of waiting) {
      peer.batching.waitsForWriters = false;
      this.#owner.markDirty(peer);
    }
  };

  constructor(owner: Owner<P>) {
    this.#owner = owner;
    this.#group = new GroupCommit(owner);
  }

  /** Whether the peer should propose its batched writes now. If not, the batcher marks it dirty when they are due. */
  isDue(peer: P, nowMs: number, isSyncing: boolean): boolean {
    if (peer.unproposedWrites === 0) return false;
    const hasFewWriters = peer.writers.concurrent < this.#owner.config.batchWritersMin;
    const isDue =
      peer.unproposedBytes > BATCH_BYTES_MAX ||
      (hasFewWriters ? !this.#isHeldForStore(peer, nowMs, isSyncing) : !this.#isHeldForWriters(peer, nowMs));
    if (isDue && peer.batching.waitsForWriters) this.#stopWaiting(peer);
    return isDue;
  }

  #isHeldForStore(peer: P, nowMs: number, isSyncing: boolean): boolean {
    const group = this.#group;
    if (group.holds(peer, nowMs) || this.#isHeldForSync(peer, isSyncing && !group.isBusy(nowMs))) return true;
    group.add(peer, nowMs);
    return false;
  }

  #isHeldForSync(peer: P, isSyncing: boolean): boolean {
    if (!isSyncing || peer.batching.waitsForSync) {
      peer.batching.waitsForSync = false;
      return false;
    }
    peer.batching.waitsForSync = true;
    this.#waitForSync.push(peer);
    return true;
  }

  #isHeldForWriters(peer: P, nowMs: number): boolean {
    // Include the writers that missed the last entry, or their number would appear to shrink with every entry.
    const { concurrent, present, appliedAtMs, returnMs } = peer.writers;
    if (peer.unproposedWrites * 8 >= Math.max(concurrent, present) * 7) return false;
    const lastMs = peer.unproposedSinceMs + WAIT_MAX_MS;
    const returnedMs = Math.max(peer.unproposedSinceMs + RETURN_MIN_MS, appliedAtMs + returnMs);
    // An entry in flight marks the peer dirty again when it is applied.
    const untilMs = peer.hasProposals ? lastMs : Math.min(lastMs, returnedMs);
    if (nowMs >= untilMs) return false;
    if (!peer.batching.waitsForWriters) {
      peer.batching.waitsForWriters = true;
      this.#waitForWriters.push(peer);
    }
    this.#arm(untilMs, nowMs);
    return true;
  }

  #arm(untilMs: number, nowMs: number): void {
    if (this.#timer !== undefined && this.#timerMs <= untilMs) return;
    this.#timer?.cancel();
    this.#timerMs = untilMs;
    this.#timer = this.#owner.env.clock.setTimer(untilMs - nowMs, this.#wake);
  }

  #stopWaiting(peer: P): void {
    peer.batching.waitsForWriters = false;
    this.#waitForWriters.splice(this.#waitForWriters.indexOf(peer), 1);
    if (this.#waitForWriters.length === 0) this.#cancelTimer();
  }

  /** Called when a sync has finished. */
  synced(): void {
    const waiting = this.#waitForSync;
    if (waiting.length === 0) return;
    this.#waitForSync = [];
    for (const peer of waiting) this.#owner.markDirty(peer);
  }

  /** Called at the end of each iteration of the ready loop. */
  endIteration(nowMs: number): void {
    this.#group.endIteration(nowMs);
  }

  close(): void {
    this.#cancelTimer();
    this.#group.close();
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
