/**
 * Tracks the commands of one region that may write last-change hints, so that an ingestion can suspend them
 * (`prepare-ingestion.ts`). No command waits for a suspension: it only writes its locks without a hint.
 */
import { assert } from '@tessera/base';

/** The result of a search of the whole region for hints. */
export interface HintSearch {
  /** Identifies the region's range and leadership at that time. */
  readonly scope: string;
  /** No record after this commit timestamp has a hint, and no lock has one. */
  readonly newestTs: bigint;
}

export class HintWriters {
  /** The last search, until another command may have written a hint. */
  search: HintSearch | undefined;
  #writers = 0;
  #suspensions = 0;
  #drained: PromiseWithResolvers<void> | undefined;

  /** Returns whether a command that takes its snapshot now may write hints. If so, it must call {@link leave} when it ends. */
  enter(): boolean {
    if (this.#suspensions > 0) return false;
    this.#writers++;
    this.search = undefined;
    return true;
  }

  leave(): void {
    assert(this.#writers > 0, 'a command leaves once');
    if (--this.#writers > 0) return;
    this.#drained?.resolve();
    this.#drained = undefined;
  }

  /** Runs `work` once all hints have been applied. None is written until it has finished. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    this.#suspensions++;
    try {
      if (this.#writers > 0) await (this.#drained ??= Promise.withResolvers()).promise;
      return await work();
    } finally {
      this.#suspensions--;
    }
  }
}
