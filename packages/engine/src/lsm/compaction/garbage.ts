/**
 * Compactions for the sake of what they drop: tables full of deletions, or of entries that the owner's filter would remove (MVCC garbage), though no level is
 * too large. Deletions are counted in the manifest; of the rest the owner's policy makes an estimate from a table's properties.
 */
import type { ColumnFamily } from '../../kv-engine.ts';
import { CF, COLUMN_FAMILIES } from '../../kv-engine.ts';
import type { ResolvedOptions } from '../options.ts';
import { deletedKeysIn } from '../read/estimates.ts';
import { SEQUENCE_MAX } from '../table/coding.ts';
import { filesOverlap, LEVELS, type TableFile, type Version } from '../version/version.ts';
import { type Compaction, compactionOf } from './compaction-picker.ts';
import { olderTables, shareWithOlderVersions } from './hidden-versions.ts';

/** A rewrite that drops less than this share was in vain: its outputs are left alone until they move. */
const FRUITFUL_SHARE = 0.1;

export class Garbage {
  readonly #options: ResolvedOptions;
  /** By table number, as of the last look. */
  readonly #redundant = new Map<number, number>();
  readonly #fruitless = new Set<number>();
  /** Shares of keys that have versions in older tables. To find one takes reads, and it holds until the table is merged with those. */
  readonly #hidingShares = new Map<number, number>();
  /** Of an entry of the default family, in the mean: where long values are, which go with their versions. */
  #valueBytes = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  /** Asks the policy about every table, or `only` about some. The caller holds `version`. */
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
    for (const known of [this.#redundant, this.#fruitless, this.#hidingShares]) {
      for (const number of known.keys()) if (!live.has(number)) known.delete(number);
    }
  }

  /** Versions in older tables that `file` makes garbage of; 0 unless they are worth the rewrite of all these tables, which in a deep tree they never are. */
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

  /** The table with the largest share of garbage, if that is worth a rewrite. `oldestSnapshot` keeps what it sees. */
  pick(version: Version, oldestSnapshot: number | undefined): Compaction | undefined {
    let best = 0;
    let found: PlacedFile | undefined;
    for (const placed of placedFiles(version)) {
      const share = this.#shareOf(version, placed.file, oldestSnapshot);
      if (share <= best) continue;
      best = share;
      found = placed;
    }
    if (found === undefined) return undefined;
    const { file, level } = found;
    const { cf } = file;
    // All of level 0, whose tables overlap.
    if (level === 0) return compactionOf(version, cf, 0, 1, version.level(cf, 0));
    const stays = level === LEVELS - 1 || !overlapsBelow(version, cf, level, file);
    return compactionOf(version, cf, level, stays ? level : level + 1, [file]);
  }

  /** What became of a compaction that {@link pick} chose. One that moved deletions down was not in vain: what they delete may lie deeper. */
  compacted({ level, outputLevel, inputs }: Compaction, outputs: readonly TableFile[]): void {
    if (level !== outputLevel) return;
    if (entriesOf(outputs) <= entriesOf(inputs) * (1 - FRUITFUL_SHARE)) return;
    for (const { number } of outputs) this.#fruitless.add(number);
  }

  #shareOf(version: Version, file: TableFile, oldestSnapshot: number | undefined): number {
    if (file.entries === 0 || this.#fruitless.has(file.number)) return 0;
    if (oldestSnapshot !== undefined && oldestSnapshot < file.largestSequence) return 0;
    const { tombstonesPercent, redundantPercent } = this.#options.garbage;
    // On a nearly full disk a small table counts, too: its few entries may hold large values in blob files.
    const isTight = this.#options.freeBytesMin > 0;
    const { tombstonesMin, redundantMin } = isTight ? { tombstonesMin: 1, redundantMin: 1 } : this.#options.garbage;
    const redundant = this.#redundant.get(file.number) ?? 0;
    const deleted = file.deletions + deletedKeysIn(version, file, oldestSnapshot ?? SEQUENCE_MAX);
    // Fewer entries than the minimum suffice when their values would fill a table.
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

/** Of an entry that is no deletion, with what it has in blob files. */
function meanBytes(files: readonly TableFile[]): number {
  let bytes = 0;
  let values = 0;
  for (const file of files) {
    bytes += file.blobs.reduce((sum, use) => sum + use.bytes, file.sizeBytes);
    values += file.entries - file.deletions;
  }
  return values === 0 ? 0 : bytes / values;
}

function shareAbove(part: number, whole: number, min: number, percent: number): number {
  return part >= Math.max(1, min) && part * 100 >= percent * whole ? part / whole : 0;
}

function overlapsBelow(version: Version, cf: ColumnFamily, level: number, file: TableFile): boolean {
  for (let below = level + 1; below < LEVELS; below++) {
    if (version.level(cf, below).some((other) => filesOverlap(other, file))) return true;
  }
  return false;
}
