/**
 * Copies values for the application. Responses are views of receive buffers of up to 64 KiB, so one retained value
 * would keep a whole buffer alive. A separate buffer for each value would cost 0.7-1.3 us, while a whole get costs
 * about 1.2 us. Small values therefore share slabs, like Node's Buffer pool, and one value retains at most one slab.
 */
import { copyRange, EMPTY_BYTES } from '@tessera/base';

const SLAB_BYTES = 16 * 1024; // DRAWN: 4096
/** Larger values get their own buffer, so that a slab always holds several values. */
const OWN_BUFFER_FROM = SLAB_BYTES / 4;

export class ValueSlab {
  #buffer = new ArrayBuffer(SLAB_BYTES);
  #bytes = new Uint8Array(this.#buffer);
  #view = new DataView(this.#buffer);
  #used = 0;

  copy(view: Uint8Array): Uint8Array {
    const length = view.length;
    if (length === 0) return EMPTY_BYTES;
    if (length >= OWN_BUFFER_FROM) return new Uint8Array(view);
    const at = this.#reserve(length);
    this.#bytes.set(view, at);
    return new Uint8Array(this.#buffer, at, length);
  }

  /** Copies `source[start, end)` without creating a view of it. */
  copyPart(source: DataView, start: number, end: number): Uint8Array {
    const length = end - start;
    if (length === 0 || length >= OWN_BUFFER_FROM) {
      return this.copy(new Uint8Array(source.buffer, source.byteOffset + start, length));
    }
    const at = this.#reserve(length);
    copyRange(this.#view, at, source, start, length);
    return new Uint8Array(this.#buffer, at, length);
  }

  /** Returns the offset of `length` free bytes in the current slab. */
  #reserve(length: number): number {
    if (this.#used + length > SLAB_BYTES) {
      this.#buffer = new ArrayBuffer(SLAB_BYTES);
      this.#bytes = new Uint8Array(this.#buffer);
      this.#view = new DataView(this.#buffer);
      this.#used = 0;
    }
    this.#used += length;
    return this.#used - length;
  }
}
