/**
 * Chooses compactions that reclaim space even though no level is oversized. The candidates are SST files with many
 * tombstones, or with many entries that the compaction filter would remove (MVCC garbage). The manifest counts
 * tombstones, and the owner's policy estimates the rest from each file's properties. Deletions of values in blob files
 * are weighed by bytes, because a few of them can hold most of the space.
 */
import type { ColumnFamily } from '../../kv-engine.ts';
import { CF, COLUMN_FAMILIES } from '../../kv-engine.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { ResolvedOptions } from '../options.ts';
import { deletedKeysIn } from '../read/estimates.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import { fileAtOrAfter, filesOverlap, LEVELS, type TableFile, type Version } from '../version/version.ts';
import { bytesWithBlobs, type Compaction, compactionFrom, compactionOf, isWasteful } from './compaction-picker.ts';
import { olderTables, shareWithOlderVersions } from './hidden-versions.ts';

/**
 * If a rewrite drops less than this fraction, its outputs are not picked again until another compaction replaces them.
 */
const FRUITFUL_SHARE = 0.1;
/** Less blob data than this does not justify a compaction, unless the disk is nearly full. */
const FREED_BLOB_BYTES_MIN = 1024 * 1024;

export class Garbage {
  readonly #options: ResolvedOptions;
  /** The latest garbage estimates, by file number. */
  readonly #redundant = new Map<number, number>();
  readonly #fruitless = new Set<number>();
  /**
   * The fraction of each file's keys that have versions in older files. Measuring it requires reads, and the result
   * holds until the file is merged with those files.
   */
  readonly #hidingShares = new Map<number, number>();
  /** The range deletion that each file has already been rewritten for, as a sequence number. */
  readonly #rewrittenFor = new Map<number, number>();
  /** The mean entry size in the default column family. It stores long values, which are freed with their versions. */
  #valueBytes = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /** Updates the garbage estimates of all files, or of those in `only`. The caller must retain `version`. */
  async look(version: Version, only?: readonly TableFile[]): Promise<void> {
    const { policy: owner } = this.#options;
    const policy = owner?.module.create(owner.settings()) ?? {};
    if (only === undefined) this.#valueBytes = meanBytes(version.levels[CF.default]?.flat() ?? []);
    const live = new Set<number>();
    for (const { file, level } of placedFiles(version)) {
      live.add(file.number);
      if (policy.garbage === undefined || only?.includes(file) === false) continue;
      const properties = await file.table.loadProperties();
      const settledKeys = policy.settledKeys?.(file.cf, properties) ?? 0;
      const garbage = policy.garbage(file.cf, properties) + (await this.#hidden(version, level, file, settledKeys));
      if (garbage > 0) this.#redundant.set(file.number, garbage);
      else this.#redundant.delete(file.number);
    }
    for (const known of [this.#redundant, this.#fruitless, this.#hidingShares, this.#rewrittenFor]) {
      for (const number of known.keys()) if (!live.has(number)) known.delete(number);
    }
  }

  /**
   * Estimates how many versions in older files are made obsolete by `file`. Returns 0 unless they justify rewriting all
   * of those files, which they never do in a deep tree.
   */
  async #hidden(version: Version, level: number, file: TableFile, settledKeys: number): Promise<number> {
    if (settledKeys === 0) return 0;
    const older = olderTables(version, level, file);
    const worth = (entriesOf([file, ...older]) * this.#options.garbage.redundantPercent) / 100;
    if (older.length === 0 || settledKeys < worth) return 0;
    const share = this.#hidingShares.get(file.number) ?? (await shareWithOlderVersions(file, older));
    this.#hidingShares.set(file.number, share);
    const hidden = Math.floor(settledKeys * share);
    return hidden < worth ? 0 : hidden;
  }

  /**
   * Picks the file with the highest garbage ratio above the thresholds. Data that `oldestSnapshot` sees is not garbage.
   */
  pick(version: Version, oldestSnapshot: number | undefined, isIdle: boolean): Compaction | undefined {
    const mayWait = !isIdle && this.#options.freeBytesMin === 0;
    let best = 0;
    let found: PlacedFile | undefined;
    for (const placed of placedFiles(version)) {
      if (oldestSnapshot !== undefined && oldestSnapshot < placed.file.largestSequence) continue;
      const byEntries = this.#shareOf(version, placed.file, oldestSnapshot);
      const waits = byEntries > 0 && mayWait && placed.level === 0 && this.#isTooEarly(version, placed.file.cf);
      const share = Math.max(waits ? 0 : byEntries, this.#blobShareOf(version, placed, oldestSnapshot));
      if (share <= best) continue;
      best = share;
      found = placed;
    }
    if (found === undefined) return undefined;
    const { file, level } = found;
    const { cf } = file;
    if (level === 0) return compactionFrom(version, this.#options, cf, 0);
    const stays = level === LEVELS - 1 || !overlapsBelow(version, cf, level, file);
    return compactionOf(version, cf, level, stays ? level : level + 1, [file]);
  }

  /**
   * Whether the garbage of level 0 is too little to justify rewriting the base level. While writes continue, it moves
   * down with them. Each entry is assumed to free an older one and, outside the default column family, a long value.
   */
  #isTooEarly(version: Version, cf: ColumnFamily): boolean {
    const compaction = compactionFrom(version, this.#options, cf, 0);
    const entries = compaction.inputs.reduce(
      (sum, { number, deletions }) => sum + deletions + (this.#redundant.get(number) ?? 0),
      0,
    );
    const entryBytes = meanBytes(compaction.overlapped) + (cf === CF.default ? 0 : this.#valueBytes);
    return isWasteful(compaction, this.#options, entries * entryBytes);
  }

  /**
   * Records the result of a compaction chosen by {@link pick}. Moving tombstones down always counts as progress,
   * because the keys that they delete may be deeper. `version` and `oldestSnapshot` are from before the compaction.
   */
  compacted(
    { level, outputLevel, inputs }: Compaction,
    outputs: readonly TableFile[],
    version: Version,
    oldestSnapshot: number | undefined,
  ): void {
    for (const file of outputs) this.#rewrittenFor.set(file.number, newestRangeDeletion(version, file, oldestSnapshot));
    if (level !== outputLevel) return;
    if (entriesOf(outputs) <= entriesOf(inputs) * (1 - FRUITFUL_SHARE)) return;
    for (const { number } of outputs) this.#fruitless.add(number);
  }

  /** Estimates the blob bytes that compacting the file would free, as a fraction of those and the bytes it rewrites. */
  #blobShareOf(version: Version, { file, level }: PlacedFile, oldestSnapshot: number | undefined): number {
    if (version.blobs.size === 0) return 0;
    const { tableBytes, freeBytesMin, garbage } = this.#options;
    const freedMin = freeBytesMin > 0 ? 1 : Math.min(tableBytes, FREED_BLOB_BYTES_MIN);
    const shareOf = (freed: number, rewritten: readonly TableFile[]): number =>
      shareAbove(
        freed,
        freed + rewritten.reduce((sum, one) => sum + one.sizeBytes, 0),
        freedMin,
        garbage.tombstonesPercent,
      );
    // Only a rewrite shows which values a range deletion covers, so assume that it covers all of them.
    const applied = this.#rewrittenFor.get(file.number) ?? 0;
    if (file.blobs.length > 0 && newestRangeDeletion(version, file, oldestSnapshot) > applied) {
      const share = shareOf(blobBytesOf([file]), [file]);
      if (share > 0) return share;
    }
    if (file.deletions === 0) return 0;
    const older = olderTables(version, level, file);
    const hiddenShare = Math.min(1, file.deletions / Math.max(1, entriesOf(older)));
    return shareOf(hiddenShare * blobBytesOf(older), [file, ...older]);
  }

  #shareOf(version: Version, file: TableFile, oldestSnapshot: number | undefined): number {
    if (file.entries === 0 || this.#fruitless.has(file.number)) return 0;
    const { tombstonesPercent, redundantPercent } = this.#options.garbage;
    // On a nearly full disk, small files qualify too, because their few entries may reference large blob values.
    const isTight = this.#options.freeBytesMin > 0;
    const { tombstonesMin, redundantMin } = isTight ? { tombstonesMin: 1, redundantMin: 1 } : this.#options.garbage;
    const redundant = this.#redundant.get(file.number) ?? 0;
    const deleted = file.deletions + deletedKeysIn(version, file, oldestSnapshot ?? SEQUENCE_MAX);
    // Fewer entries than the minimum are enough if their values would fill an SST file.
    const filling = this.#options.tableBytes / this.#valueBytes;
    const byTombstones = shareAbove(deleted, file.entries, Math.min(tombstonesMin, filling), tombstonesPercent);
    return Math.max(
      byTombstones,
      shareAbove(redundant, file.entries, Math.min(redundantMin, filling), redundantPercent),
    );
  }
}

interface PlacedFile {
  readonly file: TableFile;
  readonly level: number;
}

function* placedFiles(version: Version): Generator<PlacedFile, void> {
  for (const cf of COLUMN_FAMILIES) {
    for (let level = 0; level < LEVELS; level++) for (const file of version.level(cf, level)) yield { file, level };
  }
}

function entriesOf(files: readonly TableFile[]): number {
  return files.reduce((sum, file) => sum + file.entries, 0);
}

function blobBytesOf(files: readonly TableFile[]): number {
  return files.flatMap((file) => file.blobs).reduce((sum, use) => sum + use.bytes, 0);
}

/**
 * Returns the sequence number of the newest range deletion that overlaps the file, is newer than all of its entries and
 * is visible to every snapshot, or 0 if there is none.
 */
function newestRangeDeletion(version: Version, file: TableFile, oldestSnapshot = SEQUENCE_MAX): number {
  const deletions = version.tombstones(file.cf);
  if (!(deletions instanceof RangeTombstones)) return 0;
  let newest = 0;
  deletions.each(file.smallest, `${file.largest}\0`, (_start, _end, sequences) => {
    for (const sequence of sequences) {
      if (sequence > file.largestSequence && sequence <= oldestSnapshot) newest = Math.max(newest, sequence);
    }
  });
  return newest;
}

/** Returns the mean size of an entry that is not a tombstone, including its data in blob files. */
function meanBytes(files: readonly TableFile[]): number {
  const values = files.reduce((sum, file) => sum + file.entries - file.deletions, 0);
  return values === 0 ? 0 : bytesWithBlobs(files) / values;
}

function shareAbove(part: number, whole: number, min: number, percent: number): number {
  return part >= Math.max(1, min) && part * 100 >= percent * whole ? part / whole : 0;
}

function overlapsBelow(version: Version, cf: ColumnFamily, level: number, file: TableFile): boolean {
  for (let below = level + 1; below < LEVELS; below++) {
    const files = version.level(cf, below);
    const other = files[fileAtOrAfter(files, file.smallest)];
    if (other !== undefined && filesOverlap(other, file)) return true;
  }
  return false;
}
