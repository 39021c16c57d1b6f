/**
 * Commands that arrive while the disk is full. They wait for the next write attempt, and are then either proposed or
 * rejected with a definite error.
 */
import type { Tasks } from '@tessera/env';
import type { ApplyResult } from './pd-state.ts';
import type { Refusal } from './refusal.ts';

export interface HeldProposal {
  readonly bytes: Uint8Array;
  readonly term: number;
  readonly done: (result: ApplyResult) => void;
}

export class HeldProposals {
  readonly #tasks: Tasks;
  /** Retries the write that failed. */
  readonly #retry: () => Promise<void>;
  readonly #decide: (held: HeldProposal) => void;
  #held: HeldProposal[] = [];

  constructor(tasks: Tasks, retry: () => Promise<void>, decide: (held: HeldProposal) => void) {
    this.#tasks = tasks;
    this.#retry = retry;
    this.#decide = decide;
  }

  add(proposal: HeldProposal): void {
    this.#held.push(proposal);
    if (this.#held.length > 1) return;
    this.#tasks.defer(() => {
      void this.#retry().then(() => {
        for (const held of this.#held.splice(0)) this.#decide(held);
      });
    });
  }

  refuse(refusal: Refusal): void {
    for (const { done } of this.#held.splice(0)) done(refusal);
  }
}
