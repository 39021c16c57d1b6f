/**
 * Chooses the next leveled compaction, from the version and the level targets. A level's score is its size
 * divided by its target; for level 0 it is the file count divided by the trigger. The level with the highest score of
 * at least 1 is compacted first.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import type { ResolvedOptions } from '../options.ts';
import { fileAtOrAfter, filesOverlap, LEVELS, type TableFile, type Version } from '../version/version.ts';

export interface Compaction {
  readonly cf: ColumnFamily;
  readonly level: number;
  readonly outputLevel: number;
  /** The input files from `level`. */
  readonly inputs: readonly TableFile[];
  /** The files of `outputLevel` that overlap the inputs. */
  readonly overlapped: readonly TableFile[];
  /** Blob files whose values are moved even if they are not victims. */
  readonly relocated?: ReadonlySet<number>;
}

export function pickCompaction(version: Version, options: ResolvedOptions): Compaction | undefined {
  let best = 1;
  let pick: { cf: ColumnFamily; level: number } | undefined;
  for (const cf of COLUMN_FAMILIES) {
    const sinking = options.levelSizes.sinking(version, cf);
    if (sinking !== undefined) return { cf, ...sinking, inputs: version.level(cf, sinking.level), overlapped: [] };
    const targets = options.levelSizes.targets(version, cf);
    for (let level = 0; level < LEVELS - 1; level++) {
      const score = scoreOf(version, options, cf, level, targets[level] as number);
      if (score >= best && (pick === undefined || score > best)) {
        best = score;
        pick = { cf, level };
      }
    }
  }
  if (pick === undefined) return undefined;
  const compaction = compactionFrom(version, options, pick.cf, pick.level);
  const { cf, inputs } = compaction;
  const staysInLevel0 = inputs.length > 1 && isWasteful(compaction, options);
  return staysInLevel0 ? compactionOf(version, cf, 0, 0, newestTier(inputs)) : compaction;
}

/** Level 0 moves into the base level when it has a third of the bytes that it overlaps there. */
const OVERLAP_RATIO_MAX = 3;

/**
 * Whether a compaction would rewrite much of the base level for small files of level 0, which are then merged with each
 * other instead. Such files come from small memtables, from a memtable that several column families share, and from
 * flushes for durability. `freedBytes` is the garbage that the compaction is expected to drop.
 */
export function isWasteful(
  { level, inputs, overlapped }: Compaction,
  options: ResolvedOptions,
  freedBytes = 0,
): boolean {
  if (level > 0) return false;
  // A base level that is behind must not make the files of level 0 grow with it.
  const overlappedBytes = Math.min(
    overlapped.reduce((sum, file) => sum + file.sizeBytes, 0),
    options.levelBaseBytes,
  );
  const gainedBytes = Math.max(bytesWithBlobs(inputs), freedBytes);
  return overlappedBytes >= Math.max(OVERLAP_RATIO_MAX * gainedBytes, 2 * options.tableBytes);
}

/** Returns the newest files of level 0, up to the first that is more than twice as large as all newer ones together. */
function newestTier(newestFirst: readonly TableFile[]): readonly TableFile[] {
  let bytes = 0;
  for (const [i, { sizeBytes }] of newestFirst.entries()) {
    if (i >= 2 && sizeBytes > 2 * bytes) return newestFirst.slice(0, i);
    bytes += sizeBytes;
  }
  return newestFirst;
}

/**
 * The maximum size of the upper levels of an idle column family, as a fraction of its deepest level. They are not
 * compressed, and each of them costs a read a lookup.
 */
const IDLE_UPPER_SHARE = 0.2;

/** Chooses a compaction that moves data towards the deepest level, for an engine that receives no writes. */
export function pickIdleCompaction(version: Version, options: ResolvedOptions): Compaction | undefined {
  for (const cf of COLUMN_FAMILIES) {
    const sizes = Array.from({ length: LEVELS }, (_, level) => bytesWithBlobs(version.level(cf, level)));
    const deepest = Math.max(1, sizes.findLastIndex(Boolean));
    const upperBytes = sizes.slice(0, deepest).reduce((sum, bytes) => sum + bytes, 0);
    if (upperBytes <= Math.max(options.tableBytes, IDLE_UPPER_SHARE * (sizes[deepest] as number))) continue;
    return compactionFrom(version, options, cf, sizes.findIndex(Boolean));
  }
  return undefined;
}

/** Returns the size of the files together with the blob values that they reference. */
export function bytesWithBlobs(files: readonly TableFile[]): number {
  return files.reduce((total, file) => file.blobs.reduce((sum, use) => sum + use.bytes, total + file.sizeBytes), 0);
}

export function compactionFrom(
  version: Version,
  options: ResolvedOptions,
  cf: ColumnFamily,
  level: number,
): Compaction {
  // Level 0 files overlap, so take all of them. From a deeper level, take one file.
  const inputs = level === 0 ? version.level(cf, 0) : [cheapest(version, cf, level)];
  return compactionOf(version, cf, level, levelBelow(version, options, cf, level), inputs);
}

/** Returns the level into which `level` is compacted. */
export function levelBelow(version: Version, options: ResolvedOptions, cf: ColumnFamily, level: number): number {
  return level === 0 ? options.levelSizes.baseLevel(version, cf) : level + 1;
}

/** Returns the compaction of `inputs` with the files that they overlap in the output level. */
export function compactionOf(
  version: Version,
  cf: ColumnFamily,
  level: number,
  outputLevel: number,
  inputs: readonly TableFile[],
): Compaction {
  const overlapped = level === outputLevel ? [] : overlappedBy(version.level(cf, outputLevel), inputs);
  return { cf, level, outputLevel, inputs, overlapped };
}

/**
 * Whether no two files overlap, so that they can move down without being rewritten. Sequential writes produce such
 * files.
 */
export function areDisjoint(files: readonly TableFile[]): boolean {
  const sorted = files.toSorted((a, b) => (a.smallest < b.smallest ? -1 : 1));
  return sorted.every((file, i) => i === 0 || !filesOverlap(sorted[i - 1] as TableFile, file));
}

/** Returns the files of a sorted level that overlap the overall key range of `inputs`. */
function overlappedBy(files: readonly TableFile[], inputs: readonly TableFile[]): TableFile[] {
  const first = inputs[0];
  if (first === undefined) return [];
  let hull = first;
  for (const file of inputs) {
    const starts = file.smallest < hull.smallest;
    const smallest = (starts ? file : hull).smallest;
    const wider = file.largest > hull.largest || (file.largest === hull.largest && !file.largestExclusive);
    hull = wider
      ? { ...hull, smallest, largest: file.largest, largestExclusive: file.largestExclusive }
      : { ...hull, smallest };
  }
  const from = fileAtOrAfter(files, hull.smallest);
  let to = from;
  while (to < files.length && filesOverlap(files[to] as TableFile, hull)) to++;
  return files.slice(from, to);
}

function scoreOf(
  version: Version,
  options: ResolvedOptions,
  cf: ColumnFamily,
  level: number,
  targetBytes: number,
): number {
  if (level === 0) return version.level(cf, 0).length / options.level0CompactionTrigger;
  const bytes = version.bytesOf(cf, level);
  if (bytes <= targetBytes) return 0;
  // The target of a level that is being emptied approaches 0, but it must not starve the other levels.
  return 1 + (bytes - targetBytes) / Math.max(targetBytes, options.levelBaseBytes);
}

/** Returns the file with the lowest ratio of overlapping bytes in the next level to its own size. */
function cheapest(version: Version, cf: ColumnFamily, level: number): TableFile {
  const below = version.level(cf, level + 1);
  const files = version.level(cf, level);
  let best = files[0] as TableFile;
  let bestCost = Number.POSITIVE_INFINITY;
  for (const file of files) {
    let overlap = 0;
    for (const other of overlappedBy(below, [file])) overlap += other.sizeBytes;
    const cost = overlap / file.sizeBytes;
    if (cost < bestCost) {
      bestCost = cost;
      best = file;
    }
  }
  return best;
}
