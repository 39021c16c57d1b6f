/** Loads of what reads have missed, and other reading of tables, while under way: the end of the engine waits for them before it closes files. */
import { Cancellation, type Tasks } from '@tessera/env';
import type { BlockLoads, BlockMiss } from '../../kv-engine.ts';
import type { MissingBlob } from '../blob/blob-file.ts';
import type { BlockBufferPool } from '../table/block-buffer-pool.ts';
import type { BlockCache, CacheEntry } from '../table/block-cache.ts';
import type { MissingBlocks } from '../table/table.ts';
import { type LsmSnapshot, PAUSE } from './lsm-snapshot.ts';

/** Of blocks that are read ahead: the loop checks and copies them in one go, and the snapshot pins them. */
const LOAD_BYTES_MAX = 1024 * 1024;

export class Loads {
  readonly #cache: BlockCache;
  readonly #rooms: BlockBufferPool;
  readonly #tasks: Tasks;
  readonly #underWay = new Set<Promise<unknown>>();
  /** Of reading in other threads. */
  readonly cancellation = new Cancellation();

  constructor(cache: BlockCache, rooms: BlockBufferPool, tasks: Tasks) {
    this.#cache = cache;
    this.#rooms = rooms;
    this.#tasks = tasks;
  }

  /** Rejects when one part of it fails, after the others have ended. */
  async run({ snapshot, blocks, loaded }: BlockMiss): Promise<void> {
    const missing = blocks as readonly (MissingBlocks | MissingBlob | typeof PAUSE)[];
    const parts = missing.map((one) =>
      one === PAUSE
        ? new Promise<void>((resolve) => this.#tasks.defer(resolve))
        : loadMissing(this.#cache, this.#rooms, one, snapshot as LsmSnapshot, loaded),
    );
    const failed = (await this.during(Promise.allSettled(parts))).find((part) => part.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Other reading of tables, which the end of the engine waits for, too. */
  async during<T>(reading: Promise<T>): Promise<T> {
    this.#underWay.add(reading);
    return await reading.finally(() => this.#underWay.delete(reading));
  }

  /** Resolves when those that are under way now have ended; in other threads they end soon. */
  async ended(): Promise<void> {
    this.cancellation.cancel();
    await Promise.allSettled(this.#underWay);
  }
}

/** Loads what a read missed into the cache, pinned by its snapshot. */
async function loadMissing(
  cache: BlockCache,
  rooms: BlockBufferPool,
  missing: MissingBlocks | MissingBlob,
  snapshot: LsmSnapshot,
  loaded: BlockLoads,
): Promise<void> {
  if ('blob' in missing) {
    await loadBlobs(cache, missing, snapshot, loaded);
    return;
  }
  const { table, first, last } = missing;
  if (first < 0) {
    const meta = await table.loadMeta();
    if (table.meta === undefined) {
      table.meta = meta;
      add(meta, cache, snapshot, loaded);
    } else snapshot.pin(table.meta);
    return;
  }
  if (table.blockCount === 0) await table.loadMeta();
  for (const block of await table.loadBlocks(first, table.lastWithin(first, last, LOAD_BYTES_MAX), rooms)) {
    const known = table.blocks[block.ordinal];
    if (known !== undefined) {
      snapshot.pin(known);
      continue;
    }
    table.blocks[block.ordinal] = block;
    add(block, cache, snapshot, loaded);
  }
}

async function loadBlobs(
  cache: BlockCache,
  { blob, offset, size, ahead }: MissingBlob,
  snapshot: LsmSnapshot,
  loaded: BlockLoads,
): Promise<void> {
  for (const value of await blob.load(offset, size, ahead)) {
    const known = blob.values.get(value.offset);
    if (known !== undefined) {
      snapshot.pin(known);
      continue;
    }
    blob.values.set(value.offset, value);
    add(value, cache, snapshot, loaded);
  }
}

function add(entry: CacheEntry, cache: BlockCache, snapshot: LsmSnapshot, loaded: BlockLoads): void {
  loaded.blockReads++;
  loaded.blockReadBytes += entry.sizeBytes;
  snapshot.pin(entry);
  cache.insert(entry);
}
