/**
 * Allocates unique IDs for stores, regions, peers and operators from a persisted window. A restart skips the rest of
 * the window, so no ID is allocated twice.
 */

import { assert, ignoreFault } from '@tessera/base';
import type { Keys } from '../state/keys.ts';
import { type PdStorage, readU64, u64Bytes } from '../state/pd-storage.ts';

/** The window size, as in TiKV PD. Wasting IDs is cheaper than syncing often. */
const WINDOW = 1000;
/** The next window is persisted when fewer than this many IDs remain. */
const RESERVE = 100;
/** The ID before the first one of a new cluster. */
const INITIAL_ID = 0; // DRAWN: 2_147_483_640, 4_294_967_290

export class IdAllocator {
  readonly #storage: PdStorage;
  readonly #key: string;
  #last: number;
  #end: number;
  #extending = false;

  constructor(storage: PdStorage, keys: Keys) {
    this.#storage = storage;
    this.#key = keys.allocId;
    this.#end = Number(readU64(storage.get(this.#key)) ?? INITIAL_ID);
    this.#last = this.#end;
  }

  /** The end of the window. Any ID up to this one may have been allocated. */
  get end(): number {
    return this.#end;
  }

  /** Returns a new ID immediately, or undefined while the next window is being persisted. */
  take(): number | undefined {
    if (this.#end - this.#last < RESERVE && !this.#extending) {
      this.#extending = true;
      // After a failure, the next caller retries.
      const done = (error?: unknown): void => {
        this.#extending = false;
        if (error !== undefined) ignoreFault(error);
      };
      this.ensure(RESERVE).then(done, done);
    }
    return this.#last < this.#end ? ++this.#last : undefined;
  }

  /** Extends the window so that `count` calls of {@link take} succeed, unless other callers take the IDs first. */
  async ensure(count: number): Promise<void> {
    if (this.#last + count > this.#end) await this.#extend(count);
  }

  async #extend(count: number): Promise<void> {
    await this.#storage.change(async () => {
      if (this.#last + count <= this.#end) return;
      const end = this.#last + Math.max(count, WINDOW);
      await this.#storage.write([{ key: this.#key, value: u64Bytes(BigInt(end)) }]);
      assert(end > this.#end, 'the window of IDs must grow');
      this.#end = end;
    });
  }

  /** Ensures that all later IDs are greater than `id`. */
  async skipTo(id: number): Promise<void> {
    if (id > this.#last) await this.allocate(id - this.#last);
  }

  /** Allocates `count` consecutive IDs and returns the last one. */
  async allocate(count: number): Promise<number> {
    if (this.#last + count > this.#end) {
      await this.#extend(count);
      // Other callers may have used up the window in the meantime.
      return this.allocate(count);
    }
    this.#last += count;
    return this.#last;
  }
}
