/** Allocates short byte strings from shared buffers, because a buffer of their own costs about a microsecond. */
import { EMPTY_BYTES } from '@tessera/base';
import { copyRange } from './byte-sink.ts';

const SLAB_BYTES_MAX = 32 * 1024;

/** Memory is never reused. A buffer is collected when nothing refers to it any more. */
export class Slab {
  /** The buffer of the latest allocation. */
  bytes: Uint8Array = EMPTY_BYTES;
  #shared: Uint8Array = EMPTY_BYTES;
  #used = 0;

  /** Returns the offset of `size` zero bytes in {@link bytes}. */
  allocate(size: number): number {
    if (size > SLAB_BYTES_MAX / 4) {
      this.bytes = new Uint8Array(size);
      return 0;
    }
    if (this.#used + size > this.#shared.length) {
      this.#shared = new Uint8Array(Math.min(SLAB_BYTES_MAX, Math.max(64, size, 8 * this.#shared.length)));
      this.#used = 0;
    }
    this.bytes = this.#shared;
    this.#used += size;
    return this.#used - size;
  }

  /** Returns the offset of a copy of `source[start, end)` in {@link bytes}. */
  copy(source: Uint8Array, start: number, end: number): number {
    const at = this.allocate(end - start);
    copyRange(source, start, end, this.bytes, at);
    return at;
  }
}

/** The slab for bytes that live no longer than a batch. An executor that retains bytes has a slab of its own. */
export const slab: Slab = new Slab();
