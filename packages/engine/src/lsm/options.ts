/** The options of the LSM engine, and the reasons for their defaults. */
import type { Logger } from '@tessera/base';
import { type Clock, type Disk, type Helpers, InlineHelpers, type MemoryShare, type Tasks } from '@tessera/env';
import type { ColumnFamily, EngineError } from '../kv-engine.ts';
import { GAP_KEYS_MIN } from './common/gaps.ts';
import { DEFAULT_KEY_SCHEMA, type KeySchema } from './common/key-schema.ts';
import { Arenas } from './memtable/arenas.ts';
import { Memtable } from './memtable/memtable.ts';
/**
 * In `normal` mode, large values are written to blob files. In `read-only` mode, new values are not. In `fallback`
 * mode, compactions also move existing values back into SST files.
 */
import { DETACHED_BYTES_MIN } from './table/block-cache.ts';
import { FileCache } from './table/file-cache.ts';
import type { PolicyModule } from './table/policy.ts';
import type { Compression } from './table/sealed-block.ts';
import type { TableOptions } from './table/table-builder.ts';
import { LevelSizes } from './version/level-sizes.ts';
import type { Version } from './version/version.ts';

export type BlobRunMode = 'normal' | 'read-only' | 'fallback';

export interface BlobSettings {
  readonly mode: BlobRunMode;
  /**
   * Minimum size of a value in a blob file. Below the default of 32 KiB, the extra read costs more than compaction
   * saves.
   */
  readonly minBytes: number;
  /** The garbage ratio at which a blob file becomes a victim of garbage collection. */
  readonly discardableRatio: number;
  readonly compression: Compression;
  /** Target size of a blob file. */
  readonly fileBytes: number;
  /** Disables dedicated blob GC. Regular compactions still move values out of victim files. */
  readonly disableGc: boolean;
}

/** By default no blob files are written, but existing ones can be read. */
const BLOB_DEFAULTS: BlobSettings = {
  mode: 'read-only',
  minBytes: 32 * 1024,
  discardableRatio: 0.5,
  compression: 'zstd',
  fileBytes: 256 * 1024 * 1024,
  disableGc: false,
};

export interface GarbageOptions {
  /** An SST file is compacted if its tombstones reach both this count and this percentage of its entries. */
  readonly tombstonesMin: number;
  readonly tombstonesPercent: number;
  /** The corresponding thresholds for obsolete versions. The percentage also limits the bytes of all kinds of garbage. */
  readonly redundantMin: number;
  readonly redundantPercent: number;
}

/** TiKV's `region-compact-*` counts apply to a region, which is about ten SST files, so these are a tenth of TiKV's. */
const GARBAGE_DEFAULTS: GarbageOptions = {
  tombstonesMin: 1000,
  tombstonesPercent: 30,
  redundantMin: 5000,
  redundantPercent: 20,
};

export interface LsmOptions extends Partial<KeySchema> {
  readonly directory: string;
  readonly disk: Disk;
  readonly tasks: Tasks;
  readonly log?: Logger | undefined;
  /** Called once if the engine stops because of a failed sync, or because a mirrored file is lost. */
  readonly stopped?: ((error: EngineError) => void) | undefined;
  /**
   * A small column family whose SST files are stored twice, because the owner can neither start without it nor fetch it
   * from elsewhere.
   */
  readonly mirroredFamily?: ColumnFamily | undefined;
  /**
   * Leaves the files that the manifest does not list until `EngineDamage.clearLeftovers`. A manifest that lacks its last
   * flushes looks intact, and only the owner's log can show that it is outdated.
   */
  readonly defersCleanup?: boolean;
  /** Keeps an intact manifest until the first edit, instead of replacing it at the start, which takes five syncs. */
  readonly defersManifest?: boolean;
  /**
   * Arena size of one memtable, shared by all column families. The default of 64 MiB flushes in half a second and
   * equals 8 typical SST files.
   */
  readonly memtableBytes?: number;
  /**
   * Writes fail with KV:Engine:Busy when this many memtables are waiting to be flushed, which bounds memory usage. Flow
   * control acts much earlier.
   */
  readonly memtablesMax?: number;
  /**
   * Memory limit for all memtables, including their indexes. Above it, the active memtable is flushed early once it
   * uses half of the limit. 0 means unlimited.
   */
  readonly memtablesBytesMax?: number;
  readonly blockCacheBytes?: number;
  /** The shares of the owner's memory budget that record the memtables, and that reads from disk wait for. */
  readonly shares?: Readonly<Record<'memtables' | 'blockReads' | 'compactions', MemoryShare>> | undefined;
  /**
   * Data block size, 16 KiB by default. Halving it doubles the index, and doubling it doubles the decoding work of a
   * cold point read.
   */
  readonly blockBytes?: number;
  readonly restartInterval?: number;
  /** The default of 10 bits gives a false positive rate of 1%. 0 disables bloom filters. */
  readonly bloomBitsPerKey?: number;
  /** Compression for level 0, the base level and so on. The last item applies to all deeper levels. */
  readonly compression?: readonly Compression[];
  readonly level0CompactionTrigger?: number;
  /** Target size of the base level, into which level 0 is compacted. */
  readonly levelBaseBytes?: number;
  /** The size ratio of two adjacent levels. */
  readonly levelSizeFactor?: number;
  /** The column families whose level sizes do not follow the size of the last level. See `level-sizes.ts`. */
  readonly staticLevelFamilies?: readonly ColumnFamily[];
  readonly tableBytes?: number;
  /** Required for rate limiting and for durations in statistics. */
  readonly clock?: Clock | undefined;
  /** Write rate limit of flushes and compactions, or 0 for unlimited. `setRateBytesPerSec` changes it. */
  readonly rateBytesPerSec?: number;
  /** Runs flushes and compactions in threads. Without it, they are time-sliced on the event loop. */
  readonly helpers?: Helpers | undefined;
  /** The owner's compaction filter and property collectors. `settings` is called at the start of each job. */
  readonly policy?: { readonly module: PolicyModule; settings(): unknown } | undefined;
  /** Thresholds for compacting an SST file to drop its garbage. */
  readonly garbage?: GarbageOptions;
  /** Called for each write that deletes a range, whose space only a flush and `collectGarbage` reclaim. */
  readonly onRangeDeletion?: (() => void) | undefined;
  /** The maximum number of compactions that run at the same time. */
  readonly compactionsMax?: number;
  /** If false, compactions run only on request. */
  readonly automaticCompaction?: boolean;
  /**
   * Maximum number of SST and blob files kept open for reading. The default of 40960 is TiKV's. The engine lowers the
   * limit if the process runs out of file descriptors.
   */
  readonly openFilesMax?: number;
  /**
   * Minimum number of consecutive deleted keys that are recorded as a gap for later reads to skip. Must be a power of
   * two.
   */
  readonly gapKeysMin?: number;
  /** Values of this size in SST files are cached apart from their blocks. Tests lower it. */
  readonly detachedBytesMin?: number;

  /** Settings for storing large values in blob files. `setBlobs` changes them. */
  readonly blobs?: Partial<BlobSettings>;
}

export type ResolvedOptions = Required<
  Omit<
    LsmOptions,
    | 'log'
    | 'stopped'
    | 'onRangeDeletion'
    | 'shares'
    | 'mirroredFamily'
    | 'clock'
    | 'helpers'
    | 'policy'
    | 'blobs'
    | 'disk'
    | keyof KeySchema
  >
> &
  KeySchema &
  Pick<LsmOptions, 'log' | 'stopped' | 'onRangeDeletion' | 'shares' | 'mirroredFamily' | 'clock' | 'policy'> & {
    blobs: BlobSettings;
    /**
     * A compaction is aborted if it would leave less free disk space than this, which reserves the space for flushes
     * and other writers. 0 disables the check. It can change at run time.
     */
    freeBytesMin: number;
    readonly disk: FileCache;
    readonly helpers: Helpers;
    readonly arenas: Arenas;
    readonly levelSizes: LevelSizes;
    /** Whether snapshots return copies (see `BorrowedSnapshot`). True in tests and simulation, which have no threads. */
    readonly lends: boolean;
  };

export function resolveOptions(options: LsmOptions): ResolvedOptions {
  const openFilesMax = options.openFilesMax ?? 40_960;
  const helpers = options.helpers ?? new InlineHelpers(options.tasks);
  const memtableBytes = options.memtableBytes ?? 64 * 1024 * 1024;
  const memtablesMax = options.memtablesMax ?? 16;
  const { levelBaseBytes = 256 * 1024 * 1024, levelSizeFactor = 10, staticLevelFamilies = [] } = options;
  const levels = { levelBaseBytes, levelSizeFactor, staticLevelFamilies };
  return {
    memtablesBytesMax: 0,
    blockCacheBytes: 256 * 1024 * 1024,
    blockBytes: 16 * 1024,
    restartInterval: 16,
    bloomBitsPerKey: 10,
    ...DEFAULT_KEY_SCHEMA,
    compression: ['none', 'none', 'zstd'],
    level0CompactionTrigger: 4,
    tableBytes: 8 * 1024 * 1024,
    automaticCompaction: true,
    compactionsMax: 4,
    gapKeysMin: GAP_KEYS_MIN,
    detachedBytesMin: DETACHED_BYTES_MIN,

    defersCleanup: false,
    defersManifest: false,
    rateBytesPerSec: 0,
    garbage: GARBAGE_DEFAULTS,
    ...options,
    ...levels,
    levelSizes: new LevelSizes(levels),
    memtableBytes,
    memtablesMax,
    arenas: new Arenas(Memtable.arenaBytes(memtableBytes), memtablesMax, options.shares?.memtables),
    openFilesMax,
    freeBytesMin: 0,
    helpers,
    lends: helpers instanceof InlineHelpers,
    disk: new FileCache(options.disk, openFilesMax, options.log),
    blobs: { ...BLOB_DEFAULTS, ...options.blobs },
  };
}

/** The zstd level. For 16 KiB blocks, level 1 is within 3% of the size of the default level and uses 20% less CPU. */
const PACKING_LEVEL = 1;

/**
 * Size samples per SST file, used for range estimates and split keys. More samples would bloat the manifest, and fewer
 * would make splits imprecise.
 */
const SAMPLES_PER_TABLE = 16;

/** Returns 0 for level 0, 1 for the base level, and so on. */
export function depthOf(options: ResolvedOptions, version: Version, cf: ColumnFamily, level: number): number {
  return level === 0 ? 0 : Math.max(1, level - options.levelSizes.baseLevel(version, cf) + 1);
}

/** `depth` is the result of {@link depthOf}. */
export function tableOptionsAt(
  options: ResolvedOptions,
  cf: ColumnFamily,
  depth: number,
): Omit<TableOptions, 'collectors'> {
  const { blockBytes, restartInterval, bloomBitsPerKey, tableBytes } = options;
  const sampleEveryBytes = Math.max(blockBytes, tableBytes / SAMPLES_PER_TABLE);
  const compression = options.compression[Math.min(depth, options.compression.length - 1)] ?? 'none';
  const packing = { compression, compressionLevel: PACKING_LEVEL };
  const versioned = options.versionedFamilies.includes(cf);
  return { blockBytes, restartInterval, bloomBitsPerKey, versioned, ...packing, sampleEveryBytes };
}
