/**
 * Caches the most recent header blocks of a connection with their decoded lists. Clients repeat their headers, and
 * equal blocks decode to equal lists as long as the dynamic table is unchanged.
 */
import { HeaderList } from './header-list.ts';
import type { HpackDecoder } from './hpack-decoder.ts';

/** Longer blocks are not cached. Once the tables are warm, a gRPC request takes 10 to 40 bytes. */
const BLOCK_BYTES_MAX = 128;
/** A transaction alternates between four methods: get, lock, prewrite and commit. */
const KEPT = 4;

// HOT
export class HeadMemo {
  readonly #decoder: HpackDecoder;
  readonly #limitBytes: number;
  readonly #blocks = new Uint8Array(KEPT * BLOCK_BYTES_MAX);
  /** -1 marks an empty slot. */
  readonly #lengths = new Int32Array(KEPT).fill(-1);
  readonly #heads: HeaderList[] = [];
  /** The generation of the decoder's table under which the cached blocks were decoded. */
  #generation = 0;
  #next = 0;

  constructor(decoder: HpackDecoder, limitBytes: number) {
    this.#decoder = decoder;
    this.#limitBytes = limitBytes;
  }

  /** Returns the header list for the block `bytes[start, end)`. Throws the decoder's errors. */
  decode(bytes: Uint8Array, start: number, end: number): HeaderList {
    if (this.#generation !== this.#decoder.generation) {
      this.#generation = this.#decoder.generation;
      this.#lengths.fill(-1);
    }
    const blocks = this.#blocks;
    const length = end - start;
    for (let slot = 0; slot < KEPT; slot++) {
      if (this.#lengths[slot] !== length) continue;
      let i = 0;
      while (i < length && blocks[slot * BLOCK_BYTES_MAX + i] === bytes[start + i]) i++;
      if (i === length) return this.#heads[slot] as HeaderList;
    }
    const head = new HeaderList(this.#limitBytes);
    this.#decoder.decode(bytes, start, end, head);
    // If this block changed the table, the next call evicts it together with all other entries.
    if (length <= BLOCK_BYTES_MAX) {
      const slot = this.#next;
      this.#next = (slot + 1) % KEPT;
      for (let i = 0; i < length; i++) blocks[slot * BLOCK_BYTES_MAX + i] = bytes[start + i] as number;
      this.#lengths[slot] = length;
      this.#heads[slot] = head;
    }
    return head;
  }
}
