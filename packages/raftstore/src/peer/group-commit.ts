/**
 * Batches the proposals of different regions. When writes are spread over many regions, each has its own entry, but the
 * entries of one iteration share a socket write to each store and a sync on each replica.
 *
 * While many regions have writes in flight, the store therefore replicates one group of entries at a time. New writes
 * wait until the previous group is applied, and form the next group. The groups grow with the load and with the commit
 * latency. A write never waits if nothing is in flight, or if only a few regions are being written.
 */
import type { Clock, Timer } from '@tessera/env';

/**
 * The longest wait for a group. With slower rounds, as between cities or with a stalled region, groups are pipelined.
 */
const WAIT_MAX_MS = 8;
/** How long grouping continues after many regions were in flight. It spans several groups, whose sizes vary. */
const BUSY_MS = 100;

export interface Owner<P> {
  readonly env: { readonly clock: Clock };
  readonly config: { readonly batchWritersMin: number };
  markDirty(peer: P): void;
}

// HOT
export class GroupCommit<P extends { readonly hasProposals: boolean }> {
  readonly #owner: Owner<P>;
  /** The peers of the latest group that still have proposals in flight. Without grouping, all such peers. */
  #inFlight: P[] = [];
  #proposedMs = 0;
  #waiting = new Set<P>();
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  /**
   * Whether writes must wait. It changes only between iterations, so that the writes of one iteration stay together.
   */
  #isClosed = false;
  #timer: Timer | undefined;
  readonly #expire = (): void => {
    this.#timer = undefined;
    this.#inFlight = [];
    this.#open();
  };

  constructor(owner: Owner<P>) {
    this.#owner = owner;
  }

  /** Whether the peer's writes must wait for the next group. If so, the peer is marked dirty when they are due. */
  holds(peer: P, nowMs: number): boolean {
    if (!this.#isClosed || nowMs >= this.#proposedMs + WAIT_MAX_MS) return false;
    this.#waiting.add(peer);
    this.#timer ??= this.#owner.env.clock.setTimer(this.#proposedMs + WAIT_MAX_MS - nowMs, this.#expire);
    return true;
  }

  isBusy(nowMs: number): boolean {
    return nowMs < this.#busyUntilMs;
  }

  /** Records that the peer proposes its writes in this iteration. */
  add(peer: P, nowMs: number): void {
    if (this.#isClosed) {
      // The previous group is overdue.
      this.#inFlight = [];
      this.#open();
    }
    if (!this.#inFlight.includes(peer)) this.#inFlight.push(peer);
    this.#proposedMs = nowMs;
  }

  /** Called at the end of each iteration, after the committed entries were applied. */
  endIteration(nowMs: number): void {
    if (this.#inFlight.length === 0) return;
    const regionsMin = Math.max(2, this.#owner.config.batchWritersMin / 2);
    if (this.#inFlight.length + this.#waiting.size >= regionsMin) this.#busyUntilMs = nowMs + BUSY_MS;
    this.#inFlight = this.#inFlight.filter(({ hasProposals }) => hasProposals);
    if (this.#inFlight.length > 0 && this.isBusy(nowMs)) this.#isClosed = true;
    else this.#open();
  }

  #open(): void {
    this.#isClosed = false;
    if (this.#waiting.size === 0) return;
    this.close();
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const peer of waiting) this.#owner.markDirty(peer);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
