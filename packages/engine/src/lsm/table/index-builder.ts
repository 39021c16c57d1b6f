/**
 * Builds the index block of an SST file. A block's index entry is deferred until the next block's first key is known,
 * so that a short separator can be chosen.
 */
import { ByteWriter } from '../common/coding.ts';
import { BlockBuilder, type BlockHandle, writeHandle } from './table-format.ts';

// HOT: if values are as large as a block, this runs for every key, so it allocates nothing.
export class IndexBuilder {
  readonly #block = new BlockBuilder(new ByteWriter(4096), 1);
  /** The encoded handle of the block whose entry is deferred, or empty. */
  readonly #handle = new ByteWriter();

  get isWaiting(): boolean {
    return this.#handle.length > 0;
  }

  closed(block: BlockHandle): void {
    writeHandle(this.#handle, block);
  }

  /** Adds the deferred entry with the key `separator[0, length)`. */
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
 * Shortens `last[0, lastLength)` in place to a separator `s` with `last <= s < next[nextStart, nextEnd)`, and returns
 * its length. The common prefix is not modified.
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
  if (shared === limit) return lastLength;
  // If the incremented byte equals that of `next`, the separator is a prefix of `next`, and must be a shorter one.
  const isNext =
    (last[shared] as number) + 1 === next.getUint8(nextStart + shared) && nextStart + shared + 1 === nextEnd;
  if (isNext) return lastLength;
  last[shared] = (last[shared] as number) + 1;
  return shared + 1;
}
