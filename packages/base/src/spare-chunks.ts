/**
 * A pool for the chunks of large responses, which one layer fills and another sends. V8 marks the whole heap after every
 * few dozen MiB of new buffers, which would be almost half of the cost of a scan of large values.
 */

export const SPARE_CHUNK_BYTES: number = 256 * 1024;
const KEPT = 16;

/** Shared by the whole thread. The chunks carry no state between uses. */
const spare: Uint8Array[] = [];
const taken = new WeakSet<ArrayBufferLike>();

/** Returns an uninitialized buffer of {@link SPARE_CHUNK_BYTES}. It need not be given back. */
export function takeChunk(): Uint8Array {
  const chunk = spare.pop() ?? new Uint8Array(SPARE_CHUNK_BYTES);
  taken.add(chunk.buffer);
  return chunk;
}

/** Reuses the buffer of `view` if it is a chunk. The caller must own that whole buffer, and must not use it afterwards. */
export function giveChunk({ buffer }: Uint8Array): void {
  if (taken.delete(buffer) && spare.length < KEPT) spare.push(new Uint8Array(buffer));
}
