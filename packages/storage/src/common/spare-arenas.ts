/**
 * A pool of buffers for the responses of long reads. A new buffer for each read would grow by copying, and its off-heap
 * memory is expensive to collect.
 */
import { Writer } from '@tessera/proto';

const FIRST_BYTES = 16 * 1024; // DRAWN: 64
/** A buffer that grew beyond this size is not returned to the pool. */
const KEPT_BYTES = 256 * 1024; // DRAWN: 512
const KEPT = 16; // DRAWN: 1

/** Shared by the whole thread. The buffers carry no state between uses. */
const spare: Writer[] = [];

/** Returns an empty buffer. Call {@link giveArena} after the response has been sent. */
export function takeArena(): Writer {
  const arena = spare.pop() ?? new Writer(FIRST_BYTES);
  arena.position = 0;
  return arena;
}

export function giveArena(arena: Writer): void {
  if (spare.length < KEPT && arena.buffer.length <= KEPT_BYTES) spare.push(arena);
}
