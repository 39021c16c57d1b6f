/**
 * Chooses SST files that slow down scans, because many of their entries are tombstones or obsolete versions. These are
 * TiKV's `region-compact-*` triggers. They count entries, whatever their size; disk space is the job of
 * `garbage-reclaimer.ts`.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { ResolvedOptions } from '../options.ts';
import { deletedKeysIn } from '../read/estimates.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import {
  fileAtOrAfter,
  filesOverlap,
  LEVELS,
  type PlacedFile,
  type TableFile,
  type Version,
} from '../version/version.ts';
import { bytesWithBlobs, type Compaction, compactionFrom, compactionOf, isWasteful } from './compaction-picker.ts';

/**
 * If a rewrite drops less than this fraction, its outputs are not picked again until another compaction replaces them.
 */
const FRUITFUL_SHARE = 0.1;
/** The number of files that are examined without yielding. */
const STEP_FILES = 512; // DRAWN: 1, 3

export class DeadEntries {
  readonly #options: ResolvedOptions;
  /** The latest counts of obsolete versions. */
  readonly #redundant = new WeakMap<TableFile, number>();
  readonly #fruitless = new WeakSet<TableFile>();
  /** The files that were above the thresholds when they were last examined. A pick ignores all other files. */
  readonly #suspects = new Set<TableFile>();
  /** The files and level lists that have been examined under `#thresholds`. */
  #examined = new WeakSet<TableFile | readonly TableFile[]>();
  #thresholds = '';
  /** For each column family, the newest range deletion whose files have been examined. */
  readonly #deletedAt: number[] = COLUMN_FAMILIES.map(() => 0);

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /** Updates the counts of all files, or of those in `only`. The caller must retain `version`. */
  async look(version: Version, only?: readonly TableFile[]): Promise<void> {
    const { policy: owner } = this.#options;
    const policy = owner?.module.create(owner.settings()) ?? {};
    let files = 0;
    for (const file of only ?? version.files()) {
      if (policy.obsoleteVersions === undefined) return;
      this.#redundant.set(file, policy.obsoleteVersions(file.cf, await file.table.loadProperties()));
      this.#examine(version, file);
      if (++files % STEP_FILES === 0) await this.#options.tasks.background.yield();
    }
  }

  #examine(version: Version, file: TableFile): void {
    this.#examined.add(file);
    if (this.#shareOf(version, file, undefined) > 0) this.#suspects.add(file);
  }

  /** Examines the files that are new, and those under new range deletions. */
  #examineChanges(version: Version): void {
    const thresholds = JSON.stringify([this.#options.garbage, this.#options.freeBytesMin > 0]);
    if (thresholds !== this.#thresholds) this.#examined = new WeakSet();
    this.#thresholds = thresholds;
    for (const files of version.levels.flat()) {
      if (this.#examined.has(files)) continue;
      this.#examined.add(files);
      for (const file of files) if (!this.#examined.has(file)) this.#examine(version, file);
    }
    for (const cf of COLUMN_FAMILIES) {
      const deletions = version.tombstones(cf);
      const since = this.#deletedAt[cf] as number;
      if (!(deletions instanceof RangeTombstones) || deletions.newest <= since) continue;
      this.#deletedAt[cf] = deletions.newest;
      const affected = new Set<TableFile>();
      deletions.each('', undefined, (start, end, sequences) => {
        if (sequences.every((sequence) => sequence <= since)) return;
        for (let level = 0; level < LEVELS; level++) {
          for (const file of version.overlapping(cf, level, start, end)) affected.add(file);
        }
      });
      for (const file of affected) this.#examine(version, file);
    }
  }

  /** Returns a limited number of suspects. */
  #nextSuspects(version: Version): PlacedFile[] {
    const found: PlacedFile[] = [];
    for (const file of this.#suspects) {
      if (found.length === STEP_FILES) break;
      const level = version.levelOf(file);
      if (level >= 0 && !this.#fruitless.has(file)) found.push({ file, level });
      else this.#suspects.delete(file);
    }
    return found;
  }

  /**
   * Picks the file with the highest garbage ratio above the thresholds. Data that `oldestSnapshot` sees is not garbage.
   */
  pick(version: Version, oldestSnapshot: number | undefined, isIdle: boolean): Compaction | undefined {
    const mayWait = !isIdle && this.#options.freeBytesMin === 0;
    let best = 0;
    let found: PlacedFile | undefined;
    this.#examineChanges(version);
    const suspects = this.#nextSuspects(version);
    for (const placed of suspects) {
      if (oldestSnapshot !== undefined && oldestSnapshot < placed.file.largestSequence) continue;
      const byEntries = this.#shareOf(version, placed.file, oldestSnapshot);
      const waits = byEntries > 0 && mayWait && placed.level === 0 && this.#isTooEarly(version, placed.file.cf);
      const share = waits ? 0 : byEntries;
      if (share <= best) continue;
      best = share;
      found = placed;
    }
    if (found === undefined) {
      // Only now does the next call continue with the rest, because the compactor must be able to repeat a pick.
      for (const { file } of suspects) if (this.#suspects.delete(file)) this.#suspects.add(file);
      return undefined;
    }
    const { file, level } = found;
    const { cf } = file;
    if (level === 0) return compactionFrom(version, this.#options, cf, 0);
    const stays = level === LEVELS - 1 || !overlapsBelow(version, cf, level, file);
    return compactionOf(version, cf, level, stays ? level : level + 1, [file]);
  }

  /**
   * Whether the garbage of level 0 is too little to justify rewriting the base level. While writes continue, it moves
   * down with them. Each entry is assumed to free an older one.
   */
  #isTooEarly(version: Version, cf: ColumnFamily): boolean {
    const compaction = compactionFrom(version, this.#options, cf, 0);
    const entries = compaction.inputs.reduce((sum, file) => sum + file.deletions + (this.#redundant.get(file) ?? 0), 0);
    return isWasteful(compaction, this.#options, entries * meanBytes(compaction.overlapped));
  }

  /**
   * Records the result of a compaction chosen by {@link pick}. Moving tombstones down always counts as progress,
   * because the keys that they delete may be deeper.
   */
  compacted({ level, outputLevel, inputs }: Compaction, outputs: readonly TableFile[]): void {
    if (level !== outputLevel) return;
    if (entriesOf(outputs) <= entriesOf(inputs) * (1 - FRUITFUL_SHARE)) return;
    for (const file of outputs) this.#fruitless.add(file);
  }

  #shareOf(version: Version, file: TableFile, oldestSnapshot: number | undefined): number {
    if (file.entries === 0 || this.#fruitless.has(file)) return 0;
    const { garbage, freeBytesMin } = this.#options;
    const { tombstonesPercent, redundantPercent } = garbage;
    // On a nearly full disk, even a few deletions must not wait for the next survey.
    const { tombstonesMin, redundantMin } = freeBytesMin > 0 ? { tombstonesMin: 1, redundantMin: 1 } : garbage;
    const deleted = file.deletions + deletedKeysIn(version, file, oldestSnapshot ?? SEQUENCE_MAX);
    return Math.max(
      shareAbove(deleted, file.entries, tombstonesMin, tombstonesPercent),
      shareAbove(this.#redundant.get(file) ?? 0, file.entries, redundantMin, redundantPercent),
    );
  }
}

function entriesOf(files: readonly TableFile[]): number {
  return files.reduce((sum, file) => sum + file.entries, 0);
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
