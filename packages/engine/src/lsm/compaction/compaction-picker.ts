/**
 * Chooses the next leveled compaction, from the version and the level targets. A level's score is its size
 * divided by its target; for level 0 it is the file count divided by the trigger. The level with the highest score of
 * at least 1 is compacted first.
 */
import { assert } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import type { ResolvedOptions } from '../options.ts';
import type { KeyBounds } from '../table/key-bounds.ts';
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

/**
 * Whether two compactions must not run at the same time. A compaction owns its key range in all levels from its input to
 * its output. Level 0 is ordered by age instead: a merge within it owns only its files, and only one compaction leaves it.
 *
 * Compactions of other levels need no coordination. Each treats the inputs of the other as present when it decides what
 * to drop, and outputs hold no key that their inputs lacked.
 */
function conflicts(a: Compaction, b: Compaction): boolean {
  if (a.cf !== b.cf || a.level > b.outputLevel || b.level > a.outputLevel) return false;
  if (a.outputLevel === 0 || b.outputLevel === 0) return a.inputs.some((file) => b.inputs.includes(file));
  return (a.level === 0 && b.level === 0) || filesOverlap(rangeOf(a), rangeOf(b));
}

export function isFree(compaction: Compaction, running: readonly Compaction[]): boolean {
  return !running.some((other) => conflicts(compaction, other));
}

/** Returns the key range that the outputs of a compaction may cover. */
export function rangeOf({ inputs, overlapped }: Compaction): KeyBounds {
  return hullOf([...inputs, ...overlapped]);
}

export function hullOf(files: readonly TableFile[]): KeyBounds {
  const [first, ...rest] = files;
  assert(first !== undefined, 'a compaction has inputs');
  let { smallest, largest } = first;
  for (const file of rest) {
    if (file.smallest < smallest) smallest = file.smallest;
    if (file.largest > largest) largest = file.largest;
  }
  return { smallest, largest, largestExclusive: false };
}

/** The number of a level's cheapest files that are tried while other compactions occupy parts of it. */
const CANDIDATES_MAX = 64; // DRAWN: 1, 3

/**
 * Returns the compactions of the levels with a score of at least `scoreMin`, most urgent first. None conflicts with a
 * `running` one, or with a more urgent one that has to wait, which would otherwise starve. `taken` has these two kinds.
 */
export function pickCompactions(
  version: Version,
  options: ResolvedOptions,
  running: readonly Compaction[],
  scoreMin: number,
): { readonly free: readonly Compaction[]; readonly taken: readonly Compaction[] } {
  const free: Compaction[] = [];
  const taken = [...running];
  const due: { cf: ColumnFamily; level: number; score: number }[] = [];
  for (const cf of COLUMN_FAMILIES) {
    const sinking = options.levelSizes.sinking(version, cf);
    // An empty level may be about to receive the outputs of a running compaction.
    if (sinking !== undefined && !running.some((other) => other.cf === cf))
      free.push({ cf, ...sinking, inputs: version.level(cf, sinking.level), overlapped: [] });
    const targets = options.levelSizes.targets(version, cf);
    for (let level = 0; level < LEVELS - 1; level++) {
      const leaving = running.flatMap((one) => (one.cf === cf && one.level === level ? one.inputs : []));
      const score = scoreOf(version, options, cf, level, (targets[level] as number) + sizeOf(leaving));
      if (score >= scoreMin) due.push({ cf, level, score });
    }
  }
  for (const { cf, level } of due.sort((a, b) => b.score - a.score)) {
    const candidates =
      level === 0
        ? level0Compactions(version, options, cf, running)
        : cheapestFirst(version, cf, level).map((file) => compactionOf(version, cf, level, level + 1, [file]));
    const found = candidates.find((one) => isFree(one, taken));
    if (found !== undefined) free.push(found);
    else taken.push(...candidates.slice(0, 1));
  }
  return { free, taken };
}

/** Returns the regular compaction of level 0, and a merge of its small new files for the case that the former must wait. */
function level0Compactions(
  version: Version,
  options: ResolvedOptions,
  cf: ColumnFamily,
  running: readonly Compaction[],
): Compaction[] {
  const down = compactionFrom(version, options, cf, 0);
  const { inputs } = down;
  const stays = inputs.length > 1 && isWasteful(down, options);
  const regular = stays ? compactionOf(version, cf, 0, 0, newestTier(inputs)) : down;
  // Merges within level 0 that overlap in time could keep its files from ever moving down.
  if (running.some((one) => one.cf === cf && one.outputLevel === 0)) return [down];
  const busy = inputs.findIndex((file) => running.some((one) => one.inputs.includes(file)));
  const newest = newestTier(busy < 0 ? inputs : inputs.slice(0, busy));
  // Large files stay as they are, so that flow control sees a backlog of bytes.
  const pays =
    newest.length >= Math.max(2, options.level0CompactionTrigger) && sizeOf(newest) <= options.levelBaseBytes / 4;
  return pays ? [regular, compactionOf(version, cf, 0, 0, newest)] : [regular];
}

function sizeOf(files: readonly TableFile[]): number {
  return files.reduce((sum, file) => sum + file.sizeBytes, 0);
}

/** Level 0 moves into the base level when it has a third of the bytes that it overlaps there. */
const OVERLAP_RATIO_MAX = 3; // DRAWN: 1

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
  const overlappedBytes = Math.min(sizeOf(overlapped), options.levelBaseBytes);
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

/** A file is small below this fraction of the target size, so even the longest run fits into one file. */
const SMALL_FILE_SHARE = 1 / 64; // DRAWN: 0.25
const [SMALL_RUN_MIN, SMALL_RUN_MAX] = [8, 32];

/** Versions share the lists of unchanged levels, so a level is searched once. */
const levelsWithoutSmallRuns = new WeakSet<readonly TableFile[]>();

/**
 * Chooses a run of small neighbors to merge within their level. Small flushes of ascending keys move down without a
 * rewrite, and nothing would ever overlap them. `unmergeable` has the files that such a merge has left separate.
 */
export function pickSmallFiles(
  version: Version,
  { tableBytes }: ResolvedOptions,
  unmergeable: WeakSet<TableFile>,
): Compaction | undefined {
  for (const cf of COLUMN_FAMILIES) {
    for (let level = 1; level < LEVELS; level++) {
      const files = version.level(cf, level);
      if (files.length < SMALL_RUN_MIN || levelsWithoutSmallRuns.has(files)) continue;
      const run: TableFile[] = [];
      for (const file of files) {
        // Blob values count toward the size of the outputs, of which there must be fewer than inputs.
        const isSmall =
          file.sizeBytes < SMALL_FILE_SHARE * tableBytes && bytesWithBlobs([file]) < tableBytes / SMALL_RUN_MIN;
        if (isSmall && !unmergeable.has(file)) run.push(file);
        else if (run.length >= SMALL_RUN_MIN) break;
        else run.length = 0;
      }
      if (run.length >= SMALL_RUN_MIN) return compactionOf(version, cf, level, level, run.slice(0, SMALL_RUN_MAX));
      levelsWithoutSmallRuns.add(files);
    }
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
  const inputs = level === 0 ? version.level(cf, 0) : cheapestFirst(version, cf, level).slice(0, 1);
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
  for (const file of inputs.slice(1)) {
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

/** Versions share the lists of unchanged levels, so a flush does not invalidate a ranking. */
const rankings = new WeakMap<readonly TableFile[], { below: readonly TableFile[]; cheapest: readonly TableFile[] }>();

/** Returns the files with the lowest ratios of overlapping bytes in the next level to their own size. */
function cheapestFirst(version: Version, cf: ColumnFamily, level: number): readonly TableFile[] {
  const below = version.level(cf, level + 1);
  const files = version.level(cf, level);
  const known = rankings.get(files);
  if (known?.below === below) return known.cheapest;
  const cheapest = files
    .map((file) => ({ file, cost: sizeOf(overlappedBy(below, [file])) / file.sizeBytes }))
    .sort((a, b) => a.cost - b.cost)
    .slice(0, CANDIDATES_MAX)
    .map(({ file }) => file);
  rankings.set(files, { below, cheapest });
  return cheapest;
}
