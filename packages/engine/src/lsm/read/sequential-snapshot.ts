/**
 * The other end of `shipped-snapshot.ts`: reads a range of a snapshot from front to back, in a helper thread. Blocks do not go through a cache. They
 * are read half a megabyte at a time into memory that is used again, on the spot where the disk gives them so, which a thread's does.
 */
import { must } from '@tessera/base';
import type { JobContext } from '@tessera/env';
import type { BlockMiss, EngineSnapshot } from '../../kv-engine.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { Health } from '../health.ts';
import { Memtable } from '../memtable/memtable.ts';
import { BlockBufferPool } from '../table/block-buffer-pool.ts';
import { BlockCache } from '../table/block-cache.ts';
import { FileCache } from '../table/file-cache.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { type DataBlock, Table } from '../table/table.ts';
import { type TableFile, Version } from '../version/version.ts';
import { InlineBlockReader } from './inline-block-reader.ts';
import { Loads } from './loads.ts';
import { LsmSnapshot } from './lsm-snapshot.ts';
import type { ShippedMemtable, ShippedSnapshot, ShippedTable } from './shipped-snapshot.ts';
import { View } from './view.ts';

const FILES_MAX = 64;
/** For indexes, filters, values of blob files, and blocks that the disk does not give at once. */
const CACHE_BYTES = 16 * 1024 * 1024;
const READ_BYTES = 512 * 1024;
/** Of a reader that has leapt: it may leap again. */
const FIRST_READ_BYTES = 64 * 1024;
/** The current read of a table, and the one before it: a page may begin where the last one ended. */
const KEPT_READS = 2;
/** Memory for reads that is free, of all snapshots of this thread: half a megabyte costs more to get than to fill. */
const rooms: Uint8Array[] = [];
const ROOMS_MAX = 4;

export interface OpenedSnapshot {
  /** What it lends holds until `unpin`. */
  readonly snapshot: EngineSnapshot;
  load(miss: BlockMiss): Promise<void>;
  close(): Promise<void>;
}

/** `given`: as `SnapshotInput` has it. */
export function openSnapshot(given: unknown, context: JobContext): OpenedSnapshot {
  const shipped = given as ShippedSnapshot;
  const disk = new FileCache(context.disk, FILES_MAX);
  const cache = new BlockCache(CACHE_BYTES);
  const version = versionOf(shipped, disk);
  const view = new View(shipped.memtables.map(attach), version);
  // The one snapshot never ends, so no memory is used twice.
  const rooms = new BlockBufferPool();
  const owner = { cache, inlineReader: new InlineBlockReader(cache, rooms), health: new Health(), released: () => {} };
  const loads = new Loads(cache, rooms, { defer: (task) => void context.pause().then(task) });
  const snapshot = new SequentialSnapshot(owner, view, shipped.sequence, undefined);
  return {
    snapshot,
    load: (miss) => loads.run(miss),
    close: async () => {
      await loads.ended();
      await version.closeFiles();
    },
  };
}

function attach({ buffer, firstSequence, lastSequence, entries, tombstones }: ShippedMemtable): Memtable {
  const memtable = Memtable.attach(buffer);
  memtable.firstSequence = firstSequence;
  memtable.lastSequence = lastSequence;
  for (const [cf, count] of entries.entries()) memtable.entries[cf] = count;
  for (const [cf, ofFamily] of tombstones.entries()) {
    for (const [start, end, sequence] of ofFamily)
      (memtable.tombstones[cf] as RangeTombstones).add(start, end, sequence);
  }
  return memtable;
}

function versionOf({ levels, blobs }: ShippedSnapshot, disk: FileCache): Version {
  const fileOf = (table: ShippedTable, cf: number): TableFile => ({
    ...table,
    cf: cf as TableFile['cf'],
    references: 0,
    entries: 0,
    deletions: 0,
    smallestSequence: 0,
    samples: [],
    blobs: [],
    table: new Table(disk, table.path, table.sizeBytes, table.globalSequence),
  });
  const files = levels.map((ofFamily, cf) => ofFamily.map((tables) => tables.map((table) => fileOf(table, cf))));
  const shares = blobs.map(
    (blob) => [blob.number, { file: new BlobFile(disk, blob.path, blob), liveBytes: 0 }] as const,
  );
  return new Version(files, new Map(shares), () => {});
}

interface Read {
  readonly blocks: readonly DataBlock[];
  readonly first: number;
  readonly room: Uint8Array;
  /** Since the last `unpin`, by what it has lent. */
  used: boolean;
}

// HOT
export class SequentialSnapshot extends LsmSnapshot {
  /** Of each table, the newest first. */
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
    const last = reads[0];
    const goesOn = ordinal === 0 || (last !== undefined && last.first + last.blocks.length === ordinal);
    const room = rooms.pop() ?? new Uint8Array(READ_BYTES);
    const found = table.runNow(ordinal, goesOn ? READ_BYTES : FIRST_READ_BYTES, room);
    if (found?.room !== room) rooms.push(room);
    // Each load takes turns of the loop, so a walk that goes on asks for all that one load brings.
    if (found === undefined) return super.block(table, ordinal, ahead > 1 ? table.blockCount : ahead);
    reads.unshift({ ...found, first: ordinal, used: true });
    return must(found.blocks[0], 'a read begins with the block that is wanted');
  }

  /** What was lent before ends. */
  override unpin(): void {
    super.unpin();
    for (const [table, reads] of this.#reads) {
      const isLeft = !reads.some(({ used }) => used);
      for (const read of isLeft ? reads.splice(0) : reads.splice(KEPT_READS)) {
        if (read.room.length === READ_BYTES && rooms.length < ROOMS_MAX) rooms.push(read.room);
      }
      if (isLeft) this.#reads.delete(table);
      for (const read of reads) read.used = false;
    }
  }
}
