/**
 * Loads missing blocks and tracks all file reads in progress, so that the engine can wait for them before it closes
 * files.
 */
import { Cancellation, type MemoryShare, Reservation } from '@tessera/env';
import type { BlockLoads, BlockMiss } from '../../kv-engine.ts';
import type { MissingBlob } from '../blob/blob-file.ts';
import type { BlockBufferPool } from '../table/block-buffer-pool.ts';
import type { BlockCache, CacheEntry } from '../table/block-cache.ts';
import { detachValues } from '../table/detached-values.ts';
import type { MissingBlocks, Table } from '../table/table.ts';
import { lossError } from '../version/lost-ranges.ts';
import { type LsmSnapshot, type Missing, type MissingRange, missingBytes, PAUSE } from './lsm-snapshot.ts';

/**
 * Maximum read-ahead per load. The event loop verifies and copies these blocks without yielding, and the snapshot pins
 * them.
 */
const LOAD_BYTES_MAX = 1024 * 1024; // DRAWN: 1024
/** A block is read, and then copied or decompressed. */
const LOAD_COPIES = 2;
/** The parts of a miss are loaded at the same time up to this size. A seek may miss a large block in every sorted run. */
const GROUP_BYTES_MAX = 4 * 1024 * 1024; // DRAWN: 2048

export class Loads {
  readonly #cache: BlockCache;
  readonly #pool: BlockBufferPool;
  readonly #pause: () => Promise<void>;
  readonly #memory: MemoryShare | undefined;
  readonly #inProgress = new Set<Promise<unknown>>();
  /** Cancels reads in helper threads. */
  readonly cancellation = new Cancellation();

  constructor(cache: BlockCache, pool: BlockBufferPool, pause: () => Promise<void>, memory?: MemoryShare) {
    this.#memory = memory;
    this.#cache = cache;
    this.#pool = pool;
    this.#pause = pause;
  }

  /** Loads everything that a miss lists. If one part fails, it rejects after the other parts have finished. */
  async run({ snapshot, blocks, loaded }: BlockMiss): Promise<void> {
    for (const missing of groupsOf(blocks as readonly Missing[])) {
      await this.#load(missing, snapshot as LsmSnapshot, loaded);
      if (this.cancellation.cancelled) return;
    }
  }

  async #load(missing: readonly Missing[], snapshot: LsmSnapshot, loaded: BlockLoads): Promise<void> {
    // The reservation ends with the load. The block cache then accounts for the blocks.
    using memory = this.#memory && new Reservation(this.#memory);
    const bytes = LOAD_COPIES * missingBytes(missing, LOAD_BYTES_MAX);
    if (memory?.tryResize(bytes) === false) {
      await this.during(new Promise<void>((resolve) => memory.wait(bytes, resolve)));
      if (this.cancellation.cancelled) return;
    }
    const parts = missing.map((one) =>
      one === PAUSE ? this.#pause() : loadMissing(this.#cache, this.#pool, one, snapshot, loaded),
    );
    const failed = (await this.during(Promise.allSettled(parts))).find((part) => part.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Tracks another file read that `close` must wait for. */
  async during<T>(reading: Promise<T>): Promise<T> {
    this.#inProgress.add(reading);
    return await reading.finally(() => this.#inProgress.delete(reading));
  }

  /** Cancels reads in helper threads, and resolves when all reads in progress have finished. */
  async ended(): Promise<void> {
    this.cancellation.cancel();
    await Promise.allSettled(this.#inProgress);
  }
}

function groupsOf(missing: readonly Missing[]): Missing[][] {
  const groups: Missing[][] = [];
  let bytes = GROUP_BYTES_MAX;
  for (const one of missing) {
    if (bytes >= GROUP_BYTES_MAX) {
      groups.push([]);
      bytes = 0;
    }
    groups.at(-1)?.push(one);
    bytes += missingBytes([one], LOAD_BYTES_MAX);
  }
  return groups;
}

/** Loads missing data into the cache and pins it for the snapshot. */
async function loadMissing(
  cache: BlockCache,
  pool: BlockBufferPool,
  missing: MissingBlocks | MissingBlob | MissingRange,
  snapshot: LsmSnapshot,
  loaded: BlockLoads,
): Promise<void> {
  if ('lost' in missing) throw lossError(missing.lost);
  if ('blob' in missing) {
    await loadBlobs(cache, missing, snapshot, loaded);
    return;
  }
  const { table, first, last, detachedId } = missing;
  if (first < 0) {
    await loadMeta(cache, table, snapshot, loaded);
    return;
  }
  // Another read may have loaded it while this one waited for memory.
  const cached = detachedId === undefined ? table.blocks[first] : table.detached?.get(detachedId);
  if (cached !== undefined && first === last) {
    snapshot.pin(cached);
    return;
  }
  if (table.blockCount === 0) await table.loadMeta();
  for (const read of await table.loadBlocks(first, table.lastWithin(first, last, LOAD_BYTES_MAX), pool)) {
    loaded.blockReads++;
    loaded.blockReadBytes += read.sizeBytes;
    const block = detachValues(read, cache, (id, value) => {
      if (id === detachedId) snapshot.pin(value);
    });
    const kept = (table.blocks[block.ordinal] ??= block);
    snapshot.pin(kept);
    if (kept.slot === -1) cache.insert(kept);
  }
}

async function loadMeta(cache: BlockCache, table: Table, snapshot: LsmSnapshot, loaded: BlockLoads): Promise<void> {
  const read = await table.loadMeta(cache.hasSpaceForFilters);
  const meta = (table.meta ??= read);
  keep(meta, cache, snapshot, loaded);
  if (meta.wantsFilter) meta.setFilter(await table.loadFilter());
  if (meta.filter !== undefined) keep(meta.filter, cache, snapshot, loaded);
}

/** Pins an entry that a concurrent load may have cached already. */
function keep(entry: CacheEntry, cache: BlockCache, snapshot: LsmSnapshot, loaded: BlockLoads): void {
  if (entry.slot === -1) add(entry, cache, snapshot, loaded);
  else snapshot.pin(entry);
}

async function loadBlobs(
  cache: BlockCache,
  { blob, offset, size, ahead }: MissingBlob,
  snapshot: LsmSnapshot,
  loaded: BlockLoads,
): Promise<void> {
  // Another read may have loaded the value while this one waited for memory.
  const cached = blob.values.get(offset);
  for (const value of cached === undefined ? await blob.load(offset, size, ahead) : [cached]) {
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
