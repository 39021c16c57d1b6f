/** The memory that all coprocessor requests share: their plans, intermediate values, and responses. */
import { assert } from '@tessera/base';
import type * as coprocessor from '@tessera/proto/coprocessor';
import { serverIsBusy } from '@tessera/storage';

/** TiKV's message for a request that is rejected because of the quota. */
const QUOTA_EXCEEDED = 'Coprocessor task canceled due to exceeding memory quota';

/** The response to a request that may fit into the quota once other requests have finished. */
export const quotaExceeded = (): coprocessor.ResponseInit => ({ regionError: serverIsBusy(QUOTA_EXCEEDED, 0) });

export class MemoryQuota {
  readonly limitBytes: () => number;
  #usedBytes = 0;

  constructor(limitBytes: () => number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  open(): MemoryShare {
    return new MemoryShare((changeBytes) => {
      if (changeBytes > 0 && this.#usedBytes + changeBytes > this.limitBytes()) return false;
      this.#usedBytes += changeBytes;
      assert(this.#usedBytes >= 0, 'a request releases no more memory than it has reserved');
      return true;
    });
  }
}

/** The part of the quota that one request has reserved. */
export class MemoryShare {
  readonly #change: (changeBytes: number) => boolean;
  #bytes = 0;

  constructor(change: (changeBytes: number) => boolean) {
    this.#change = change;
  }

  /** Changes the reservation. Returns false and changes nothing if the quota does not have enough memory left. */
  set(bytes: number): boolean {
    if (!this.#change(bytes - this.#bytes)) return false;
    this.#bytes = bytes;
    return true;
  }
}
