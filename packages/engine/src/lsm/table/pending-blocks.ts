/**
 * The output buffer of an SST builder. Complete blocks and the block under construction share one buffer, so a value is
 * copied only once before it is written.
 *    +--------------+-----------------+--------------------------+
 *    | last drained | complete blocks | block under construction |
 *    +--------------+-----------------+--------------------------+
 */
import type { ByteWriter } from '../common/coding.ts';
import { BlockBuilder } from './table-format.ts';

export class PendingBlocks {
  readonly out: ByteWriter;
  readonly growing: BlockBuilder;
  /** Total bytes drained so far. */
  drainedBytes = 0;
  /** The length of the drained prefix, which is borrowed until more data is added. */
  #taken = 0;

  constructor(out: ByteWriter, restartInterval: number) {
    out.length = 0;
    this.out = out;
    this.growing = new BlockBuilder(out, restartInterval);
  }

  /** The size of the file so far. */
  get sizeBytes(): number {
    return this.drainedBytes + this.out.length - this.#taken;
  }

  /** The number of bytes that {@link drain} would return. */
  get readyBytes(): number {
    return this.growing.start - this.#taken;
  }

  drain(): Uint8Array {
    this.settle();
    this.#taken = this.growing.start;
    this.drainedBytes += this.#taken;
    return this.out.bytes.subarray(0, this.#taken);
  }

  take(next: Uint8Array): Uint8Array {
    const bytes = this.drain();
    const { out } = this;
    const growing = out.bytes.subarray(this.#taken, out.length);
    out.bytes = next;
    out.length = 0;
    if (growing.length > 0) out.append(growing);
    this.growing.start = 0;
    this.#taken = 0;
    return bytes;
  }

  /** HOT. Reclaims the drained prefix. Call it before adding data. */
  settle(): void {
    if (this.#taken === 0) return;
    const { out } = this;
    out.bytes.copyWithin(0, this.#taken, out.length);
    out.length -= this.#taken;
    this.growing.start = 0;
    this.#taken = 0;
  }
}
