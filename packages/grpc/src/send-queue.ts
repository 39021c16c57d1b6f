/**
 * The length-prefixed messages of one stream that are blocked by flow control. Small messages share chunks, and large
 * ones are not copied.
 */

import { giveChunk, keepCompiled } from '@tessera/base';

/** Small messages share a chunk. The first gets a chunk of its exact size, because most queues hold only one. */
const CHUNK_BYTES = 16 * 1024;
/** The maximum number of pooled chunks: enough for four calls that keep their queues full. */
const SPARES_MAX = 256;

/**
 * A pool shared by the whole thread. Chunks carry no state from one queue to the next. Without it, a call that sends
 * faster than the peer reads would keep allocating chunks, and V8 collects garbage after about every 64 MiB allocated.
 */
const spares: Uint8Array[] = [];

interface Chunk {
  readonly bytes: Uint8Array;
  /** The pending bytes are `[start, end)`. The rest of the chunk is free. */
  start: number;
  end: number;
  /** True if the queue allocated the chunk with the standard size and holds the only reference, so it can be pooled. */
  readonly isSpare: boolean;
}

export class SendQueue {
  readonly #chunks: Chunk[] = [];
  /** True once any bytes have been sent, possibly only part of a message. */
  isCut = false;

  /** Appends a copy of `bytes`. */
  add(bytes: Uint8Array): void {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.bytes.length - last.end >= bytes.length) {
      last.bytes.set(bytes, last.end);
      last.end += bytes.length;
      return;
    }
    const capacity = last === undefined ? bytes.length : Math.max(bytes.length, CHUNK_BYTES);
    const isSpare = capacity === CHUNK_BYTES;
    const chunk = (isSpare ? spares.pop() : undefined) ?? new Uint8Array(capacity);
    chunk.set(bytes);
    this.#chunks.push({ bytes: chunk, start: 0, end: bytes.length, isSpare });
  }

  /** Appends `bytes` without copying. The queue takes ownership. */
  keep(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push({ bytes, start: 0, end: bytes.length, isSpare: false });
  }

  /** Returns up to `most` of the next bytes. The result is borrowed until {@link passed}. */
  first(most: number): Uint8Array {
    const { bytes, start, end } = this.#chunks[0] as Chunk;
    return bytes.subarray(start, Math.min(end, start + most));
  }

  /** Consumes `count` bytes of the first chunk. */
  passed(count: number): void {
    const first = this.#chunks[0] as Chunk;
    first.start += count;
    this.isCut = true;
    if (first.start < first.end) return;
    this.#chunks.shift();
    if (!first.isSpare) giveChunk(first.bytes);
    else if (spares.length < SPARES_MAX) spares.push(first.bytes);
    if (this.#chunks.length === 0) keepCompiled(this);
  }
}
