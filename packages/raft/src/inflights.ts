/**
 * The window of append messages in flight to one peer, limited by count and bytes.
 *
 * It is a queue of (last index, bytes) pairs, oldest first, with strictly increasing indexes. It grows on demand,
 * because a store has thousands of windows and most are empty. HOT.
 */
import { assert } from '@tessera/base';

/** Freed elements stay at the front of the queue until there are this many and they make up half of it. */
const COMPACT_AT = 64; // DRAWN: 2

export class Inflights {
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  /** Pairs flattened: index, bytes, index, bytes ... */
  #queue: number[] = [];
  /** Position of the oldest pair that is still in flight. */
  #head = 0;
  #bytes = 0;

  constructor(maxMessages: number, maxBytes: number) {
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  get count(): number {
    return (this.#queue.length - this.#head) >> 1;
  }

  get full(): boolean {
    return this.count >= this.#maxMessages || this.#bytes >= this.#maxBytes;
  }

  /** Records a sent message with entries up to `lastIndex`. The window must not be full. */
  add(lastIndex: number, bytes: number): void {
    assert(!this.full, 'an append was sent over a full window');
    this.#queue.push(lastIndex, bytes);
    this.#bytes += bytes;
  }

  /** Frees the messages that were acknowledged up to `index`. */
  freeTo(index: number): void {
    const queue = this.#queue;
    let head = this.#head;
    while (head < queue.length && (queue[head] as number) <= index) {
      this.#bytes -= queue[head + 1] as number;
      head += 2;
    }
    if (head === queue.length) {
      this.reset();
    } else if (head >= COMPACT_AT && head * 2 >= queue.length) {
      queue.splice(0, head);
      this.#head = 0;
    } else {
      this.#head = head;
    }
  }

  reset(): void {
    if (this.#queue.length > 0) this.#queue.length = 0;
    this.#head = 0;
    this.#bytes = 0;
  }
}
