/**
 * Caches decoded messages whose bytes repeat exactly. A client sends the same context with each request to a region,
 * and decoding it costs more than the rest of the request. As in `intern.ts`, the cache is fixed-size and
 * direct-mapped, and every byte is compared.
 *
 * A decoded message is cached on its second occurrence, so one that never repeats retains no memory.
 */
import { Reader } from './reader.ts';

/** client-go's context has about 70 bytes. Longer ones name statements or locks, and seldom repeat. */
const BYTES_MAX = 128;
/** More regions are seldom busy at the same time. The slot is chosen by the first bytes, which hold the region id. */
const SLOTS = 256;

interface Codec<T> {
  read(reader: Reader): T;
  merge(message: T, reader: Reader): T;
  encode(message: T): Uint8Array;
}

// HOT: no allocation when the message is known.
export class RecentMessages<T> {
  readonly #codec: Codec<T>;
  readonly #bytes = new Uint8Array(SLOTS * BYTES_MAX);
  readonly #lengths = new Uint8Array(SLOTS);
  readonly #messages = new Array<T | undefined>(SLOTS).fill(undefined);

  constructor(codec: Codec<T>) {
    this.#codec = codec;
  }

  /**
   * Like the codec's `merge`, into `earlier` or a new message. A shared result is frozen, and callers must not modify
   * its parts.
   */
  merge(earlier: T | undefined, reader: Reader): T {
    const codec = this.#codec;
    if (earlier !== undefined) {
      // Only a shared message is copied, and only once: a copy for each occurrence of the field would be quadratic.
      return codec.merge(Object.isFrozen(earlier) ? codec.read(new Reader(codec.encode(earlier))) : earlier, reader);
    }
    const { buffer, position, limit } = reader;
    const length = limit - position;
    if (length < 3 || length > BYTES_MAX) return codec.read(reader);
    const slot = ((buffer[position + 1] as number) + (buffer[position + 2] as number) * 31 + length * 7) & (SLOTS - 1);
    const base = slot * BYTES_MAX;
    const kept = this.#bytes;
    let same = 0;
    while (same < length && kept[base + same] === buffer[position + same]) same++;
    if (same < length || this.#lengths[slot] !== length) {
      for (let i = same; i < length; i++) kept[base + i] = buffer[position + i] as number;
      this.#lengths[slot] = length;
      this.#messages[slot] = undefined;
      return codec.read(reader);
    }
    reader.position = limit;
    // Decode from a copy, because bytes fields are views and the reader's buffer is only borrowed.
    return (this.#messages[slot] ??= Object.freeze(codec.read(new Reader(kept.slice(base, base + length)))));
  }
}
