/** The index of a table that is being built. A block's entry waits for the next block's first key: a short separator lies between the two. */
import { ByteWriter } from './coding.ts';
import { BlockBuilder, type BlockHandle, writeHandle } from './table-format.ts';

// HOT: with values as large as a block every key passes here, so nothing is allocated.
export class IndexBuilder {
  readonly #block = new BlockBuilder(new ByteWriter(4096), 1);
  /** Of the block whose entry waits; else empty. */
  readonly #handle = new ByteWriter();

  get isWaiting(): boolean {
    return this.#handle.length > 0;
  }

  closed(block: BlockHandle): void {
    writeHandle(this.#handle, block);
  }

  /** The entry that waits, under `separator[0, length)`. */
  add(separator: Uint8Array, length: number): void {
    const handle = this.#handle;
    this.#block.add(separator, length, handle.bytes, 0, handle.length);
    handle.length = 0;
  }

  finish(): Uint8Array {
    this.#block.finish();
    return this.#block.out.view();
  }
}

/**
 * Turns `last[0, lastLength)` into a separator `s` with `last <= s < next[nextStart, nextEnd)`, as short as we find one, and gives its length. What the two
 * have in common stays as it is.
 */
export function shortenToSeparator(
  last: Uint8Array,
  lastLength: number,
  next: DataView,
  nextStart: number,
  nextEnd: number,
): number {
  const limit = Math.min(lastLength, nextEnd - nextStart);
  let shared = 0;
  while (shared < limit && last[shared] === next.getUint8(nextStart + shared)) shared++;
  if (shared === limit || (last[shared] as number) + 1 >= next.getUint8(nextStart + shared)) return lastLength;
  last[shared] = (last[shared] as number) + 1;
  return shared + 1;
}
