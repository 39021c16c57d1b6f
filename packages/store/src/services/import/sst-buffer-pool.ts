/**
 * Buffers that each hold one whole uploaded SST file. The file is validated in its buffer and written from there
 * without a copy. Buffers are reused, because every allocation of this size triggers a garbage collection.
 */
import type { Disk, MemoryShare } from '@tessera/env';

/** Fits a file of the size that compactions produce (`target-file-size-base`, 8 MiB) with its index and filter. */
const BUFFER_BYTES = 9 * 1024 * 1024;
/** A client uploads only a few files to a store at a time. Further uploads are streamed to disk. */
const BUFFERS_MAX = 4;
/** The memory budget does not record the free buffers, so they are limited to this part of its size. */
const FREE_SHARE = 1 / 16;

export class SstBufferPool {
  readonly #disk: Disk;
  readonly #memory: MemoryShare;
  readonly #free: Uint8Array[] = [];
  #lent = 0;

  constructor(disk: Disk, memory: MemoryShare) {
    this.#memory = memory;
    this.#disk = disk;
  }

  /** Returns undefined if the file is too large, its size is unknown (0), or no buffer is available. */
  take(fileBytes: number): Uint8Array | undefined {
    if (fileBytes === 0 || fileBytes > BUFFER_BYTES || this.#lent === BUFFERS_MAX) return undefined;
    if (!this.#memory.admits(BUFFER_BYTES)) return undefined;
    this.#memory.add(BUFFER_BYTES);
    this.#lent++;
    return this.#free.pop() ?? this.#disk.memory?.(BUFFER_BYTES) ?? new Uint8Array(BUFFER_BYTES);
  }

  /** Returns a buffer to the pool. No disk write from it may still be in flight. */
  give(buffer: Uint8Array): void {
    this.#lent--;
    this.#memory.add(-BUFFER_BYTES);
    const { isContended, limitBytes } = this.#memory.budget;
    if (!isContended && (this.#free.length + 1) * BUFFER_BYTES <= limitBytes * FREE_SHARE) this.#free.push(buffer);
  }

  /** Frees the buffers that are not in use. */
  shrink(): void {
    this.#free.length = 0;
  }
}
