/**
 * Opens shipped snapshots in a reader thread, over a block cache that outlasts them. Files never change and their numbers
 * are never reused, so a cached block cannot become wrong. A file has a descriptor only while a snapshot uses it, because
 * an open file would keep its disk space after the engine has deleted it.
 */
import type { Disk } from '@tessera/env';
import { BlobFile } from '../blob/blob-file.ts';
import type { Gap } from '../common/gaps.ts';
import { Health } from '../common/health.ts';
import { BlockBufferPool } from '../table/block-buffer-pool.ts';
import { BlockCache } from '../table/block-cache.ts';
import { FileCache } from '../table/file-cache.ts';
import type { TableFiles } from '../table/lazy-file.ts';
import { Table } from '../table/table.ts';
import { overlaps } from '../version/version.ts';
import { InlineBlockReader } from './inline-block-reader.ts';
import { Loads } from './loads.ts';
import type { SnapshotOwner } from './lsm-snapshot.ts';
import { NearRowLookup } from './near-row.ts';
import type { OpenedSnapshot } from './sequential-snapshot.ts';
import {
  receiveView,
  type ShippedRange,
  type ShippedSnapshot,
  type ShippedTable,
  withGaps,
} from './shipped-snapshot.ts';
import { SnapshotList } from './snapshot-list.ts';

/** A scan reads one file of each sorted run at a time. */
const OPEN_FILES_MAX = 32; // DRAWN: 8
/** The block offsets of a known file take about 10 KiB outside the cache. */
const CACHE_BYTES_PER_FILE = 128 * 1024; // DRAWN: 8_388_608

interface KnownFile {
  readonly file: Table | BlobFile;
  /** Undefined for a blob file. */
  readonly bounds: ShippedTable | undefined;
  snapshots: number;
}

export interface ReaderSnapshot extends OpenedSnapshot {
  /** Returns the ranges of deleted keys that reads have found, for `SharedSnapshot.learn`. */
  findings(): unknown;
}

export class ReaderCache {
  readonly blocks: BlockCache = new BlockCache(0);
  readonly #snapshots = new SnapshotList();
  readonly #owner: SnapshotOwner;
  readonly #loads: Loads;
  readonly #disk: TableFiles;
  /** By file number, least recently used first. */
  readonly #files = new Map<number, KnownFile>();

  /** `disk` returns the disk with the current encryption keys. */
  constructor(context: { disk(): Promise<Disk>; pause(): Promise<void> }) {
    const cache = this.blocks;
    const pool = new BlockBufferPool(this.#snapshots);
    this.#loads = new Loads(cache, pool, () => context.pause());
    this.#owner = {
      cache,
      inlineReader: new InlineBlockReader(cache, pool),
      health: new Health(),
      nearRowLookup: new NearRowLookup(),
      released: (snapshot) => this.#snapshots.remove(snapshot),
    };
    const descriptors = new WeakMap<Disk, FileCache>();
    this.#disk = {
      open: async (path, mode) => {
        const disk = await context.disk();
        const files = descriptors.get(disk) ?? new FileCache(disk, OPEN_FILES_MAX);
        descriptors.set(disk, files);
        return await files.open(path, mode);
      },
    };
  }

  /** Opens the result of `SharedSnapshot.ship`. */
  open(given: unknown): ReaderSnapshot {
    const shipped = given as ShippedSnapshot;
    const used: KnownFile[] = [];
    const use = <F extends Table | BlobFile>(number: number, bounds: ShippedTable | undefined, create: () => F): F => {
      const known = this.#files.get(number) ?? { file: create(), bounds, snapshots: 0 };
      this.#files.delete(number);
      this.#files.set(number, known);
      known.snapshots++;
      used.push(known);
      return known.file as F;
    };
    const view = receiveView(
      shipped,
      (file) => use(file.number, file, () => new Table(this.#disk, file.path, file.sizeBytes, file.globalSequence)),
      (file) => use(file.number, undefined, () => new BlobFile(this.#disk, file.path, file)),
    );
    this.#forget(shipped.ranges);
    const snapshot = this.#snapshots.take(this.#owner, view, shipped.sequence);
    const isNew = ({ sequence }: Gap): boolean => sequence === shipped.sequence;
    return {
      snapshot,
      load: (miss) => this.#loads.run(miss),
      findings: (): ShippedRange[] =>
        shipped.ranges
          .map(({ cf, lower, upper }) => withGaps(view, cf, lower, upper))
          .map((range) => ({ ...range, gaps: range.gaps.filter(isNew), versionGaps: range.versionGaps.filter(isNew) }))
          .filter(({ gaps, versionGaps }) => gaps.length + versionGaps.length > 0),
      close: async () => {
        snapshot[Symbol.dispose]();
        await Promise.allSettled(used.filter((known) => --known.snapshots === 0).map(({ file }) => file.close()));
      },
    };
  }

  /** Drops the least recently used files, and those in `ranges` that a compaction has replaced. */
  #forget(ranges: readonly ShippedRange[]): void {
    const filesMax = this.blocks.capacityBytes / CACHE_BYTES_PER_FILE;
    for (const [number, { file, bounds, snapshots }] of this.#files) {
      if (snapshots > 0) continue;
      const isReplaced = ranges.some(({ cf, lower, upper }) => bounds?.cf === cf && overlaps(bounds, lower, upper));
      if (!isReplaced && this.#files.size <= filesMax) continue;
      file.evictFrom(this.blocks);
      this.#files.delete(number);
    }
  }
}
