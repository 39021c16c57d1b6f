/** The proposed commands whose outcome is not yet known, in log order. */
import type { Entry } from '@tessera/raft';
import type { ApplyResult } from './pd-state.ts';
import { REFUSALS, type Refusal } from './refusal.ts';

/** Beyond these limits, new proposals are rejected to apply backpressure. */
export const MAX_PENDING_BYTES = 256 << 20;
const MAX_PENDING_COMMANDS = 65_536;

export interface Proposal {
  readonly index: number;
  readonly term: number;
  readonly sizeBytes: number;
  readonly done: (result: ApplyResult) => void;
}

export class PendingProposals {
  #proposals: Proposal[] = [];
  #sizeBytes = 0;

  get isFull(): boolean {
    return this.#sizeBytes > MAX_PENDING_BYTES || this.#proposals.length >= MAX_PENDING_COMMANDS;
  }

  add(proposal: Proposal): void {
    this.#proposals.push(proposal);
    this.#sizeBytes += proposal.sizeBytes;
  }

  /** Delivers the results of applied entries to their proposers. */
  applied(entries: readonly Entry[], results: readonly ApplyResult[]): void {
    const last = entries.at(-1)?.index ?? 0;
    const cut = this.#proposals.findIndex(({ index }) => index > last);
    const decided = this.#proposals.splice(0, cut === -1 ? this.#proposals.length : cut);
    const first = last - entries.length + 1;
    for (const { index, term, sizeBytes, done } of decided) {
      this.#sizeBytes -= sizeBytes;
      // The entry of another leader may have replaced the proposal at this index.
      const isOurs = entries[index - first]?.term === term;
      done(isOurs ? (results[index - first] as ApplyResult) : REFUSALS.leaderChanged);
    }
  }

  refuse(refusal: Refusal, which: (proposal: Proposal) => boolean = () => true): void {
    if (this.#proposals.length === 0) return;
    const refused = this.#proposals.filter(which);
    this.#proposals = this.#proposals.filter((proposal) => !which(proposal));
    for (const { sizeBytes } of refused) this.#sizeBytes -= sizeBytes;
    for (const { done } of refused) done(refusal);
  }
}
