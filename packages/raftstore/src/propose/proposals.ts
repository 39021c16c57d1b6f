/** Entries of one peer that it proposed and whose end it does not know yet. */
import type { RegionError, WriteListener, WriteStages } from '@tessera/storage';

/** Tells its writes how long each part of their way took. */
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

  /** Its end, for all its writes. */
  written(error: RegionError | undefined): void {
    for (const listener of this.listeners) listener.written(error, this);
  }
}

export class Proposals {
  /** By index. */
  #all: Proposal[] = [];
  /** Of their data. */
  bytes = 0;
  /** Writes that wait for them. */
  writes = 0;
  /** When committed entries were last handed out to be applied. */
  committedMs = 0;
  /** Their effect is in the batch that is written next. */
  #ending: Proposal[] = [];

  get count(): number {
    return this.#all.length;
  }

  /** When the one was proposed that has waited longest. */
  get oldestMs(): number | undefined {
    return this.#all[0]?.proposedMs;
  }

  /** A leader whose log was cut meanwhile proposes again where older proposals still wait for their end. */
  add(proposal: Proposal): void {
    let at = this.#all.length;
    while (at > 0 && (this.#all[at - 1] as Proposal).index > proposal.index) at--;
    this.#all.splice(at, 0, proposal);
    this.bytes += proposal.bytes;
    this.writes += proposal.listeners.length;
  }

  /** The log of this store is on disk up to `index`. */
  persisted(index: number, nowMs: number): void {
    for (let at = this.#all.length - 1; at >= 0; at--) {
      const proposal = this.#all[at] as Proposal;
      if (proposal.persistedMs > 0) return;
      if (proposal.index <= index) proposal.persistedMs = nowMs;
    }
  }

  /** Those whose effect is in the engine now. */
  applied(nowMs: number): readonly Proposal[] {
    const ended = this.#ending;
    if (ended.length > 0) this.#ending = [];
    for (const proposal of ended) proposal.appliedMs = nowMs;
    return ended;
  }

  /** Removes the first, if it is at `index` or before. */
  take(index: number): Proposal | undefined {
    const [first] = this.#all;
    if (first === undefined || first.index > index) return undefined;
    this.#all.shift();
    first.committedMs = this.committedMs;
    this.#ending.push(first);
    this.bytes -= first.bytes;
    this.writes -= first.listeners.length;
    return first;
  }
}
