/**
 * The header blocks that a connection brought last, with their lists. Clients repeat themselves, and an equal block under an unchanged
 * table is an equal list.
 */
import { HeaderList } from './header-list.ts';
import type { HpackDecoder } from './hpack-decoder.ts';

/** Longer blocks are not kept: with tables warm a gRPC request takes 10 to 40 bytes. */
const BLOCK_BYTES_MAX = 128;
/** A transaction takes turns among so many methods: get, lock, prewrite, commit. */
const KEPT = 4;

// HOT
export class HeadMemo {
  readonly #decoder: HpackDecoder;
  readonly #limitBytes: number;
  readonly #blocks = new Uint8Array(KEPT * BLOCK_BYTES_MAX);
  /** -1: none is kept there. */
  readonly #lengths = new Int32Array(KEPT).fill(-1);
  readonly #heads: HeaderList[] = [];
  /** Of the decoder's table, under which all that are kept were decoded. */
  #generation = 0;
  #next = 0;

  constructor(decoder: HpackDecoder, limitBytes: number) {
    this.#decoder = decoder;
    this.#limitBytes = limitBytes;
  }

  /** The list of the block `bytes[start, end)`; throws as the decoder does. */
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
    // One that has changed the table goes with all others when the next block comes.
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
