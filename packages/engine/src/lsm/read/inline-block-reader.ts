/**
 * Reads blocks and blob values synchronously from the page cache, without a promise.
 *
 * Allocating and collecting a block's buffer costs as much as reading the block. While the block cache is full, point
 * reads therefore use a shared scratch buffer and copy the value that they find. A block is admitted to the cache if it
 * is read twice in a row, and so is every eighth other block. Hot blocks are soon admitted, while most cold blocks
 * evict nothing. A long scan also admits every eighth block. It gives each of the others a buffer that dies young, which
 * a minor collection frees.
 */
import { copyRange, viewOf, xxh3Scratch } from '@tessera/base';
import { readCounts } from '../../read-counts.ts';
import type { BlobFile, BlobValue } from '../blob/blob-file.ts';
import { type BlockBufferPool, bytesOf } from '../table/block-buffer-pool.ts';
import type { BlockCache, CacheEntry } from '../table/block-cache.ts';
import { detachValues } from '../table/detached-values.ts';
import type { DataBlock, Table } from '../table/table.ts';

/**
 * One in this many blocks is admitted. A lower value lets cold blocks evict hot ones, and a higher value delays caching
 * hot ones.
 */
const KEPT_OF = 8;
/**
 * Larger reads are asynchronous. Copying and verifying this much takes 0.1 ms, and a slow disk needs a few milliseconds
 * for it.
 */
const NOW_BYTES_MAX = 512 * 1024; // DRAWN: 300
/** Copied values share buffers of this size, because allocating one per value costs more than the copy. */
const COPIES_BYTES = 16 * 1024;

/**
 * The scratch buffer of all engines in this thread. It is the XXH3 buffer, so blocks are verified without a copy.
 * Blocks that do not fit hold large values, and copying those out would cancel the saving.
 */
let scratch: DataView | undefined;
/** The scratch buffer into which an uncached block is decompressed. */
let decompressedScratch: DataView | undefined;
/** The uncached block that is currently in one of the two scratch buffers. */
let passing: DataBlock | undefined;
/** The scratch buffer for the compressed bytes of a block that will be cached. */
let compressedScratch: DataView | undefined;

const SCRATCH_BYTES = 64 * 1024;
const newScratch = (): DataView => viewOf(new Uint8Array(SCRATCH_BYTES));

const uninitialized = (bytes: number): DataView => viewOf(Buffer.allocUnsafeSlow(bytes));

// HOT
export class InlineBlockReader {
  readonly #cache: BlockCache;
  readonly #pool: BlockBufferPool;
  #passed = 0;
  #copies = viewOf(new Uint8Array(COPIES_BYTES));
  #copied = 0;
  #scanned: DataBlock | undefined;

  readonly #allocateCached = (bytes: number): DataView => this.#pool.take(bytes);
  readonly #allocateUncached = (bytes: number): DataView =>
    bytes > SCRATCH_BYTES ? this.#pool.take(bytes) : (decompressedScratch ??= newScratch());

  constructor(cache: BlockCache, pool: BlockBufferPool) {
    this.#cache = cache;
    this.#pool = pool;
  }

  /** Reads a block of a long scan while the cache is full. Returns undefined if the scan should read ahead instead. */
  scan(table: Table, ordinal: number): DataBlock | undefined {
    // A scan may look at the next block before it enters it.
    if (this.#scanned?.ordinal === ordinal && this.#scanned.table === table) return this.#scanned;
    if (!this.#cache.isFull || !table.readsNow || table.storedBytes(ordinal) > SCRATCH_BYTES) return undefined;
    if (this.#keepsNext()) return this.read(table, ordinal);
    const buffer = table.packs ? (compressedScratch ??= newScratch()) : uninitialized(table.storedBytes(ordinal));
    const block = table.blockNow(ordinal, buffer, uninitialized);
    if (block === undefined) return undefined;
    count(block);
    return (this.#scanned = detachValues(block.view === compressedScratch ? block.copy() : block, this.#cache));
  }

  /** Reads and caches a block. Returns undefined if the disk cannot return it immediately. */
  read(table: Table, ordinal: number): DataBlock | undefined {
    const bytes = table.storedBytes(ordinal);
    if (bytes > NOW_BYTES_MAX || !table.readsNow) return undefined;
    const buffer =
      table.packs && bytes <= SCRATCH_BYTES ? (compressedScratch ??= newScratch()) : this.#pool.take(bytes);
    const block = table.blockNow(ordinal, buffer, this.#allocateCached);
    if (buffer === compressedScratch) return block && this.#keep(block.view === buffer ? block.copy() : block);
    if (block?.view !== buffer) this.#pool.leave(buffer);
    return block && this.#keep(block);
  }

  /**
   * Reads the blob record of `size` bytes at `offset`. A value that is not cached stays valid for the currently live
   * snapshots.
   */
  value(file: BlobFile, offset: number, size: number): BlobValue | undefined {
    if (size > NOW_BYTES_MAX || !file.readsNow) return undefined;
    const buffer = this.#pool.take(size);
    const value = file.valueNow(offset, size, buffer);
    if (value !== undefined) count(value);
    const isKept = value !== undefined && this.#keepsNext();
    if (isKept && value.buffer === buffer) value.pool = this.#pool;
    else this.#pool.leave(buffer);
    if (!isKept) return value;
    file.values.set(offset, value);
    this.#cache.insert(value);
    return value;
  }

  /**
   * Reads a block for a point read, possibly without caching it. The caller must finish before the next call, and must
   * pass its value to {@link kept}.
   */
  pass(table: Table, ordinal: number): DataBlock | undefined {
    const last = passing;
    passing = undefined;
    if (last?.ordinal === ordinal && last.table === table) {
      return this.#keep(last.copy());
    }
    scratch ??= viewOf(xxh3Scratch());
    if (this.#keepsNext() || table.storedBytes(ordinal) > scratch.byteLength) return this.read(table, ordinal);
    const block = table.blockNow(ordinal, scratch, this.#allocateUncached);
    if (block === undefined) return undefined;
    if (block.view !== scratch && block.view !== decompressedScratch) return this.#keep(block);
    passing = block;
    count(block);
    return block;
  }

  /**
   * Returns a stable view of a value in a block from {@link pass}. The value is copied if the block is in a scratch
   * buffer.
   */
  kept(bytes: Uint8Array, start: number, end: number): Uint8Array {
    if (bytes !== passing?.bytes) return bytes.subarray(start, end);
    const length = end - start;
    if (length * 4 > COPIES_BYTES) {
      const buffer = this.#pool.lend(length);
      copyRange(buffer, 0, passing.view, start, length);
      return bytesOf(buffer, length);
    }
    if (this.#copied + length > COPIES_BYTES) {
      this.#copies = viewOf(new Uint8Array(COPIES_BYTES));
      this.#copied = 0;
    }
    const at = this.#copied;
    this.#copied += length;
    copyRange(this.#copies, at, passing.view, start, length);
    return new Uint8Array(this.#copies.buffer, at, length);
  }

  #keepsNext(): boolean {
    return !this.#cache.isFull || ++this.#passed % KEPT_OF === 0;
  }

  #keep(read: DataBlock): DataBlock {
    read.pool = this.#pool;
    count(read);
    const block = detachValues(read, this.#cache);
    block.table.blocks[block.ordinal] = block;
    this.#cache.insert(block);
    return block;
  }
}

function count({ sizeBytes }: CacheEntry): void {
  readCounts.blockReads++;
  readCounts.blockReadBytes += sizeBytes;
}
