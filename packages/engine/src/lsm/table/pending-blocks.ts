/**
 * What a table's builder has not handed out yet, in one piece of memory: complete blocks, and behind them the one that grows. So a value is copied once
 * between where it was and where it is written from.
 *   +-----------------+-----------------+--------------------+
 *   | handed out last | complete blocks | the one that grows |
 *   +-----------------+-----------------+--------------------+
 */
import type { ByteWriter } from './coding.ts';
import { BlockBuilder } from './table-format.ts';

export class PendingBlocks {
  readonly out: ByteWriter;
  readonly growing: BlockBuilder;
  /** All that was handed out. */
  drainedBytes = 0;
  /** Bytes at the start that were, and are borrowed until more is added. */
  #taken = 0;

  constructor(out: ByteWriter, restartInterval: number) {
    out.length = 0;
    this.out = out;
    this.growing = new BlockBuilder(out, restartInterval);
  }

  /** Of the file, if it ended here. */
  get sizeBytes(): number {
    return this.drainedBytes + this.out.length - this.#taken;
  }

  /** What {@link drain} would hand out. */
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

  /** HOT. Before anything is added: what was borrowed is not any more. */
  settle(): void {
    if (this.#taken === 0) return;
    const { out } = this;
    out.bytes.copyWithin(0, this.#taken, out.length);
    out.length -= this.#taken;
    this.growing.start = 0;
    this.#taken = 0;
  }
}
