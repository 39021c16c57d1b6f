/** The engine's counters and gauges, as plain numbers for the owner's metrics. */
import { COLUMN_FAMILIES, type ColumnFamily } from '../kv-engine.ts';
import type { BlobFile } from './blob/blob-file.ts';
import { LEVELS, type Version } from './version/version.ts';

export interface LevelStats {
  readonly files: number;
  readonly sizeBytes: number;
}

/** Totals over all SST files of a column family. */
export interface TableTotals {
  readonly entries: number;
  readonly deletions: number;
  readonly rangeDeletions: number;
}

/** Upper bounds, in percent, of the buckets that group blob files by garbage ratio. */
export const GARBAGE_BOUNDS = [0, 20, 50, 80, 100] as const;

export interface BlobStats {
  readonly files: number;
  readonly sizeBytes: number;
  readonly liveBytes: number;
  /** The number of files in each bucket of {@link GARBAGE_BOUNDS}. The counts are not cumulative. */
  readonly byGarbage: readonly number[];
  /** Files that have been replaced but not yet deleted. */
  readonly obsoleteFiles: number;
  readonly obsoleteBytes: number;
}

/** Why a compaction ran: an oversized level, garbage in SST files, garbage in blob files, or a manual request. */
export type CompactionReason = 'size' | 'garbage' | 'blobs' | 'request';

export interface EngineStats {
  readonly flushes: number;
  readonly flushedBytes: number;
  readonly flushMs: number;
  readonly compactions: number;
  /** Compactions that started while another one was running. */
  readonly concurrentCompactions: number;
  /** Completed compactions, including trivial moves, by column family and reason. */
  readonly compactionReasons: readonly Readonly<Record<CompactionReason, number>>[];
  /** Those of them whose input was smaller than one memtable, by column family. They follow early flushes. */
  readonly smallCompactions: readonly number[];
  readonly compactionReadBytes: number;
  readonly compactionWrittenBytes: number;
  readonly compactionMs: number;
  /** Flushes and compactions that failed. */
  readonly failures: number;
  /** Entries dropped because no reader can see them, and entries removed by the compaction filter. */
  readonly entriesDropped: number;
  readonly entriesFiltered: number;
  /** Totals of the counters reported by compaction filters. */
  readonly filterCounts: ReadonlyMap<string, number>;
  /** Writes rejected because too many memtables were waiting to be flushed. */
  readonly writesRejected: number;
  /** Background write chunks that were delayed by the rate limiter. */
  readonly rateWaits: number;
  /** Loads of blocks and indexes caused by read misses. */
  readonly blockLoads: number;
  readonly cacheUsedBytes: number;
  readonly memtableBytes: number;
  /** Size of the pooled arenas that future memtables will reuse. */
  readonly memtableFreeBytes: number;
  readonly snapshots: number;
  readonly runningFlushes: number;
  readonly runningCompactions: number;
  /** The number of SST and blob files that are open now, and the total number of opens. */
  readonly openFiles: number;
  readonly fileOpens: number;
  /** Reads from those files, without the reads of helper threads. */
  readonly fileReads: number;
  /** Values written to blob files. */
  readonly blobValues: number;
  readonly blobValueBytes: number;
  /** The subset of those values that came from another blob file. */
  readonly blobValuesMoved: number;
  readonly blobBytesMoved: number;
  /** Blob garbage collections that succeeded, and those that failed. */
  readonly blobGcs: number;
  readonly blobGcFailures: number;
  readonly blobs: BlobStats;
  /** Indexed by column family, then level. */
  readonly levels: readonly (readonly LevelStats[])[];
  /** Indexed by column family. */
  readonly tables: readonly TableTotals[];
}

/** The mutable counters from which {@link EngineStats} is built. */
export class Statistics {
  flushes = 0;
  flushedBytes = 0;
  flushMs = 0;
  compactions = 0;
  concurrentCompactions = 0;
  readonly compactionReasons = COLUMN_FAMILIES.map(() => ({ size: 0, garbage: 0, blobs: 0, request: 0 }));
  readonly smallCompactions: number[] = COLUMN_FAMILIES.map(() => 0);
  compactionReadBytes = 0;
  compactionWrittenBytes = 0;
  compactionMs = 0;
  failures = 0;
  entriesDropped = 0;
  entriesFiltered = 0;
  readonly filterCounts = new Map<string, number>();
  blockLoads = 0;
  runningFlushes = 0;
  runningCompactions = 0;
  blobValues = 0;
  blobValueBytes = 0;
  blobValuesMoved = 0;
  blobBytesMoved = 0;
  blobGcs = 0;
  blobGcFailures = 0;

  compacted(cf: ColumnFamily, reason: CompactionReason, isSmall: boolean): void {
    const counts = this.compactionReasons[cf];
    if (counts !== undefined) counts[reason]++;
    if (isSmall) this.smallCompactions[cf] = (this.smallCompactions[cf] ?? 0) + 1;
  }

  addFilterCounts(counts: Readonly<Record<string, number>>): void {
    for (const [name, count] of Object.entries(counts)) {
      this.filterCounts.set(name, (this.filterCounts.get(name) ?? 0) + count);
    }
  }
}

/** Summarizes the files of a version and the blob files that are waiting to be deleted. */
export function holdingsOf(
  version: Version,
  obsolete: readonly BlobFile[],
): Pick<EngineStats, 'blobs' | 'levels' | 'tables'> {
  return { blobs: blobStatsOf(version, obsolete), levels: levelStats(version), tables: tableTotals(version) };
}

function levelStats(version: Version): LevelStats[][] {
  return COLUMN_FAMILIES.map((cf) =>
    Array.from({ length: LEVELS }, (_, level) => ({
      files: version.level(cf, level).length,
      sizeBytes: version.bytesOf(cf, level),
    })),
  );
}

function tableTotals(version: Version): TableTotals[] {
  const totals = COLUMN_FAMILIES.map(() => ({ entries: 0, deletions: 0, rangeDeletions: 0 }));
  for (const file of version.files()) {
    const total = totals[file.cf];
    if (total === undefined) continue;
    total.entries += file.entries;
    total.deletions += file.deletions;
    total.rangeDeletions += file.rangeDeletions;
  }
  return totals;
}

export function blobStatsOf(version: Version, obsolete: readonly BlobFile[] = []): BlobStats {
  let sizeBytes = 0;
  let liveBytes = 0;
  const byGarbage = GARBAGE_BOUNDS.map(() => 0);
  for (const { file, liveBytes: live } of version.blobs.values()) {
    sizeBytes += file.sizeBytes;
    liveBytes += live;
    const percent = ((file.recordBytes - live) * 100) / Math.max(1, file.recordBytes);
    const at = GARBAGE_BOUNDS.findIndex((bound) => percent <= bound);
    byGarbage[at] = (byGarbage[at] ?? 0) + 1;
  }
  const obsoleteBytes = obsolete.reduce((sum, file) => sum + file.sizeBytes, 0);
  return { files: version.blobs.size, sizeBytes, liveBytes, byGarbage, obsoleteFiles: obsolete.length, obsoleteBytes };
}
