/** The proposals of one peer whose outcome is not known yet. */
import { noItems, withItem } from '@tessera/base';
import type { RegionError, WriteListener, WriteStages } from '@tessera/storage';

/** A proposed entry. It also records when its writes reached each stage. */
export class Proposal implements WriteStages {
  readonly index: number;
  readonly term: number;
  readonly proposedMs: number;
  persistedMs = 0;
  committedMs = 0;
  appliedMs = 0;
  readonly bytes: number;
  readonly listeners: readonly WriteListener[];

  constructor(index: number, term: number, proposedMs: number, bytes: number, listeners: readonly WriteListener[]) {
    this.index = index;
    this.term = term;
    this.proposedMs = proposedMs;
    this.bytes = bytes;
    this.listeners = listeners;
  }

  /** Reports the outcome to all of its writes. */
  written(error: RegionError | undefined): void {
    for (const listener of this.listeners) listener.written(error, this);
  }
}

export class Proposals {
  /** Sorted by index. */
  #all: Proposal[] = [];
  /** The total size of the proposals' data. */
  bytes = 0;
  /** The number of writes in the proposals. */
  writes = 0;
  /** When committed entries were last queued for apply. */
  committedMs = 0;
  /** The proposals whose effects are in the next engine batch. */
  #ending: Proposal[] = noItems();

  get count(): number {
    return this.#all.length;
  }

  /** The proposal time of the oldest proposal. */
  get oldestMs(): number | undefined {
    return this.#all[0]?.proposedMs;
  }

  /**
   * Inserts in index order. After its log was truncated, a leader may reuse indexes that older proposals still wait on.
   */
  add(proposal: Proposal): void {
    let at = this.#all.length;
    while (at > 0 && (this.#all[at - 1] as Proposal).index > proposal.index) at--;
    this.#all.splice(at, 0, proposal);
    this.bytes += proposal.bytes;
    this.writes += proposal.listeners.length;
  }

  /** Records that the local log is durable up to `index`. */
  persisted(index: number, nowMs: number): void {
    for (let at = this.#all.length - 1; at >= 0; at--) {
      const proposal = this.#all[at] as Proposal;
      if (proposal.persistedMs > 0) return;
      if (proposal.index <= index) proposal.persistedMs = nowMs;
    }
  }

  /** Returns the proposals whose effects have just been written to the engine. */
  applied(nowMs: number): readonly Proposal[] {
    const ended = this.#ending;
    this.#ending = noItems();
    for (const proposal of ended) proposal.appliedMs = nowMs;
    return ended;
  }

  /** Removes and returns the first proposal if its index is at most `index`. */
  take(index: number): Proposal | undefined {
    const [first] = this.#all;
    if (first === undefined || first.index > index) return undefined;
    this.#all.shift();
    first.committedMs = this.committedMs;
    this.#ending = withItem(this.#ending, first);
    this.bytes -= first.bytes;
    this.writes -= first.listeners.length;
    return first;
  }
}
