/**
 * Reads a shipped snapshot (`shipped-snapshot.ts`) sequentially in a helper thread. Blocks bypass the cache and are
 * read 512 KiB at a time into reused buffers. Reads are synchronous if the disk supports it, as a helper thread's disk
 * does.
 */
import type { JobContext } from '@tessera/env';
import type { BlockMiss, EngineSnapshot } from '../../kv-engine.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { Health } from '../common/health.ts';
import { BlockBufferPool } from '../table/block-buffer-pool.ts';
import { BlockCache, DETACHED_BYTES_MIN } from '../table/block-cache.ts';
import { FileCache } from '../table/file-cache.ts';
import { type DataBlock, Table } from '../table/table.ts';
import { InlineBlockReader } from './inline-block-reader.ts';
import { Loads } from './loads.ts';
import { LsmSnapshot } from './lsm-snapshot.ts';
import { NearRowLookup } from './near-row.ts';
import { receiveView, type ShippedSnapshot } from './shipped-snapshot.ts';

const FILES_MAX = 64;
/** The cache holds indexes, filters, blob values, and blocks that could not be read synchronously. */
const CACHE_BYTES = 16 * 1024 * 1024;
const READ_BYTES = 512 * 1024; // DRAWN: 4096
/** The size of the first read after a seek, which may be followed by another seek. */
const FIRST_READ_BYTES = 64 * 1024; // DRAWN: 1024
/** The current and the previous read of a file are kept, because a page may start where the previous page ended. */
const KEPT_READS = 2;
/** Free read buffers, shared by all snapshots of this thread. Allocating 512 KiB costs more than filling it. */
const freeBuffers: Uint8Array[] = [];
const FREE_BUFFERS_MAX = 4;

export interface OpenedSnapshot {
  /** The keys and values that it returns are valid until `unpin`. */
  readonly snapshot: EngineSnapshot;
  load(miss: BlockMiss): Promise<void>;
  close(): Promise<void>;
}

/** Opens the `snapshot` field of a `SnapshotInput`. */
export function openSnapshot(given: unknown, context: JobContext): OpenedSnapshot {
  const shipped = given as ShippedSnapshot;
  const disk = new FileCache(context.disk, FILES_MAX);
  const cache = new BlockCache(CACHE_BYTES);
  const view = receiveView(
    shipped,
    ({ path, sizeBytes, globalSequence }) => new Table(disk, path, sizeBytes, globalSequence),
    (blob) => new BlobFile(disk, blob.path, blob),
  );
  // The only snapshot is never disposed, so the pool reuses no buffers.
  const pool = new BlockBufferPool();
  const inlineReader = new InlineBlockReader(cache, pool);
  const owner = { cache, inlineReader, health: new Health(), nearRowLookup: new NearRowLookup(), released: () => {} };
  const loads = new Loads(cache, pool, () => context.pause());
  const snapshot = new SequentialSnapshot(owner, view, shipped.sequence, undefined);
  return {
    snapshot,
    load: (miss) => loads.run(miss),
    close: async () => {
      await loads.ended();
      await disk.close();
    },
  };
}

interface Read {
  readonly blocks: readonly DataBlock[];
  readonly first: number;
  readonly buffer: Uint8Array;
  /** Whether the read was used since the last `unpin`. */
  used: boolean;
}

// HOT
export class SequentialSnapshot extends LsmSnapshot {
  /** The reads of each file, newest first. */
  readonly #reads = new Map<Table, Read[]>();

  override block(table: Table, ordinal: number, ahead: number): DataBlock {
    let reads = this.#reads.get(table);
    if (reads === undefined) {
      reads = [];
      this.#reads.set(table, reads);
    }
    for (const read of reads) {
      const block = read.blocks[ordinal - read.first];
      if (block === undefined) continue;
      read.used = true;
      return block;
    }
    // Large blocks go through the cache, which keeps them apart from their values.
    if (table.blocks[ordinal] !== undefined || table.storedBytes(ordinal) > DETACHED_BYTES_MIN)
      return super.block(table, ordinal, 0);
    const last = reads[0];
    const isSequential = ordinal === 0 || (last !== undefined && last.first + last.blocks.length === ordinal);
    const buffer = freeBuffers.pop() ?? new Uint8Array(READ_BYTES);
    const found = table.runNow(ordinal, isSequential ? READ_BYTES : FIRST_READ_BYTES, buffer);
    if (found?.buffer !== buffer) freeBuffers.push(buffer);
    // Each load costs event-loop iterations, so a sequential scan requests as much as one load can return.
    if (found === undefined) return super.block(table, ordinal, ahead > 1 ? table.blockCount : ahead);
    const large = found.blocks.findIndex(({ restartsAt }) => restartsAt > DETACHED_BYTES_MIN);
    const blocks = large < 0 ? found.blocks : found.blocks.slice(0, large);
    reads.unshift({ blocks, buffer: found.buffer, first: ordinal, used: true });
    return blocks[0] ?? super.block(table, ordinal, 0);
  }

  /** Invalidates the keys and values returned so far. */
  override unpin(): void {
    super.unpin();
    for (const [table, reads] of this.#reads) {
      const isLeft = this.disposed || !reads.some(({ used }) => used);
      for (const read of isLeft ? reads.splice(0) : reads.splice(KEPT_READS)) {
        if (read.buffer.length === READ_BYTES && freeBuffers.length < FREE_BUFFERS_MAX) freeBuffers.push(read.buffer);
      }
      if (isLeft) this.#reads.delete(table);
      for (const read of reads) read.used = false;
    }
  }
}
