/** Allocates short byte strings from shared buffers, because a buffer of their own costs about a microsecond. */
import { EMPTY_BYTES } from '@tessera/base';
import { copyRange } from './byte-sink.ts';

const BUFFER_BYTES = 32 * 1024;
/** The maximum number of buffers that one slab keeps for reuse, and that wait for another slab. */
const KEPT_MAX = 16;
const SPARE_MAX = 32;

/** Buffers of zeros. V8 marks its whole heap after every few dozen megabytes of new ones. */
const spare: Uint8Array[] = [];

export class Slab {
  /** The buffer of the latest allocation. */
  bytes: Uint8Array = EMPTY_BYTES;
  #shared: Uint8Array = EMPTY_BYTES;
  #used = 0;
  readonly #kept: Uint8Array[] | undefined;

  /** A slab that will be released reuses buffers. Any other buffer is collected when nothing refers to it any more. */
  constructor(willBeReleased = false) {
    this.#kept = willBeReleased ? [] : undefined;
  }

  /** Returns the offset of `size` zero bytes in {@link bytes}. */
  // HOT
  allocate(size: number): number {
    if (size > BUFFER_BYTES / 4) {
      this.bytes = new Uint8Array(size);
      return 0;
    }
    if (this.#used + size > this.#shared.length) this.#beginBuffer(size);
    if (this.bytes !== this.#shared) this.bytes = this.#shared;
    this.#used += size;
    return this.#used - size;
  }

  #beginBuffer(size: number): void {
    const kept = this.#kept !== undefined && this.#kept.length < KEPT_MAX ? this.#kept : undefined;
    const bytes = Math.min(BUFFER_BYTES, Math.max(64, size, 8 * this.#shared.length));
    this.#shared = (kept && spare.pop()) ?? new Uint8Array(bytes);
    this.#used = 0;
    if (this.#shared.length === BUFFER_BYTES) kept?.push(this.#shared);
  }

  /** Returns the offset of a copy of `source[start, end)` in {@link bytes}. */
  copy(source: Uint8Array, start: number, end: number): number {
    const at = this.allocate(end - start);
    copyRange(source, start, end, this.bytes, at);
    return at;
  }

  /** Ends the life of all strings. They are overwritten at once, so that a test notices a later use. */
  release(): void {
    for (let buffer = this.#kept?.pop(); buffer !== undefined; buffer = this.#kept?.pop()) {
      buffer.fill(0, 0, buffer === this.#shared ? this.#used : BUFFER_BYTES);
      if (spare.length < SPARE_MAX) spare.push(buffer);
    }
    this.bytes = this.#shared = EMPTY_BYTES;
    this.#used = 0;
  }
}
