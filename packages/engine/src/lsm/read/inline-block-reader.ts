/**
 * Blocks and blob values that reads take from the file system's cache on the spot, without a promise.
 *
 * Memory for a block, and its collection, cost as much as reading it. So while the block cache is full, point reads look into blocks that lie in one
 * room, and copy what they find. Which of them are worth a place in the cache shows by itself: one that is wanted twice in a row, and every eighth
 * of the others. A block that is read often is soon among those; most of the others pass by without evicting anything.
 */
import { viewOf, xxh3Room } from '@tessera/base';
import { readCounts } from '../../read-counts.ts';
import type { BlobFile, BlobValue } from '../blob/blob-file.ts';
import { type BlockBufferPool, bytesOf } from '../table/block-buffer-pool.ts';
import type { BlockCache, CacheEntry } from '../table/block-cache.ts';
import { copyRange } from '../table/coding.ts';
import type { DataBlock, Table } from '../table/table.ts';

/** Fewer: blocks that nobody wants again evict others. More: one that is often wanted is read longer. */
const KEPT_OF = 8;
/** To copy and check so much takes a tenth of a millisecond, and a slow disk gives it in a few. More is read beside the loop. */
const NOW_BYTES_MAX = 512 * 1024;
/** Copies of values lie together: memory for one alone costs more than its bytes. */
const COPIES_BYTES = 16 * 1024;

/** All engines of this thread have one room, where blocks need not be copied to be checked. Larger blocks hold large values: to copy those costs what is saved. */
let room: DataView | undefined;
/** And one that a passing block is unpacked into. */
let unpackedRoom: DataView | undefined;
/** The block in one of the two. */
let passing: DataBlock | undefined;
/** Where a packed block that the cache will keep is read into. */
let packedRoom: DataView | undefined;

const ROOM_BYTES = 64 * 1024;
const newRoom = (): DataView => viewOf(new Uint8Array(ROOM_BYTES));

// HOT
export class InlineBlockReader {
  readonly #cache: BlockCache;
  readonly #rooms: BlockBufferPool;
  #passed = 0;
  #copies = viewOf(new Uint8Array(COPIES_BYTES));
  #copied = 0;

  readonly #roomToKeep = (bytes: number): DataView => this.#rooms.take(bytes);
  readonly #roomToPass = (bytes: number): DataView =>
    bytes > ROOM_BYTES ? this.#rooms.take(bytes) : (unpackedRoom ??= newRoom());

  constructor(cache: BlockCache, rooms: BlockBufferPool) {
    this.#cache = cache;
    this.#rooms = rooms;
  }

  /** A block that the cache keeps; undefined: the disk does not give it at once. */
  read(table: Table, ordinal: number): DataBlock | undefined {
    const bytes = table.storedBytes(ordinal);
    if (bytes > NOW_BYTES_MAX || !table.readsNow) return undefined;
    const room = table.packs && bytes <= ROOM_BYTES ? (packedRoom ??= newRoom()) : this.#rooms.take(bytes);
    const block = table.blockNow(ordinal, room, this.#roomToKeep);
    if (room === packedRoom) return block && this.#keep(block.view === room ? block.copy() : block);
    if (block?.view !== room) this.#rooms.leave(room);
    return block && this.#keep(block);
  }

  /** The same for the record of `size` bytes at `offset` of a blob file. One that passes by is lent to the snapshots of now. */
  value(file: BlobFile, offset: number, size: number): BlobValue | undefined {
    if (size > NOW_BYTES_MAX || !file.readsNow) return undefined;
    const room = this.#rooms.take(size);
    const value = file.valueNow(offset, size, room);
    if (value !== undefined) count(value);
    const isKept = value !== undefined && this.#keepsNext();
    if (isKept && value.room === room) value.rooms = this.#rooms;
    else this.#rooms.leave(room);
    if (!isKept) return value;
    file.values.set(offset, value);
    this.#cache.insert(value);
    return value;
  }

  /** The same for a point read, which ends before the next call and gives what it finds to {@link kept}. */
  pass(table: Table, ordinal: number): DataBlock | undefined {
    const last = passing;
    passing = undefined;
    if (last?.ordinal === ordinal && last.table === table) {
      return this.#keep(last.copy());
    }
    room ??= viewOf(xxh3Room());
    if (this.#keepsNext() || table.storedBytes(ordinal) > room.byteLength) return this.read(table, ordinal);
    const block = table.blockNow(ordinal, room, this.#roomToPass);
    if (block === undefined) return undefined;
    if (block.view !== room && block.view !== unpackedRoom) return this.#keep(block);
    passing = block;
    count(block);
    return block;
  }

  /** A value in a block that {@link pass} gave: a copy where the next block overwrites it. */
  kept(bytes: Uint8Array, start: number, end: number): Uint8Array {
    if (bytes !== passing?.bytes) return bytes.subarray(start, end);
    const length = end - start;
    if (length * 4 > COPIES_BYTES) {
      const room = this.#rooms.lend(length);
      copyRange(room, 0, passing.view, start, length);
      return bytesOf(room, length);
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

  #keep(block: DataBlock): DataBlock {
    block.rooms = this.#rooms;
    block.table.blocks[block.ordinal] = block;
    count(block);
    this.#cache.insert(block);
    return block;
  }
}

function count({ sizeBytes }: CacheEntry): void {
  readCounts.blockReads++;
  readCounts.blockReadBytes += sizeBytes;
}
