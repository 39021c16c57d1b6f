/**
 * Decides how large each level may be, and into which level the files of level 0 are compacted (the base level).
 *
 * With dynamic sizes, as with RocksDB's `level_compaction_dynamic_level_bytes`, the tree grows upward from the last
 * level. Each level may hold a tenth of the one below it, so about nine tenths of the data are in the last level,
 * whatever the size of the store. Static sizes grow downward from level 1. The levels above a partly filled last level
 * can then hold more obsolete versions than there is live data:
 *
 *                  level 1   level 2   level 3   level 4   level 5   level 6
 *   static,  3 GB  0.25      2.5       3
 *   dynamic, 3 GB                                0.25      0.3       3
 *
 * A tree that was built with static sizes can be far above its dynamic targets. Compacting the excess at once would
 * saturate the disk after an upgrade, so each level keeps the size that it had at startup, less what has been flushed
 * since. Converging then at most doubles the data that leaves a level.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { LEVELS, type Version } from './version.ts';

export interface LevelSettings {
  readonly levelBaseBytes: number;
  readonly levelSizeFactor: number;
  readonly staticLevelFamilies: readonly ColumnFamily[];
}

const LAST = LEVELS - 1;

export class LevelSizes {
  #settings: LevelSettings;
  /** The sizes that levels may keep from startup, by column family and by height above the deepest occupied level. */
  #inherited: number[][] = COLUMN_FAMILIES.map(() => []);

  constructor(settings: LevelSettings) {
    this.#settings = settings;
  }

  setBaseBytes(levelBaseBytes: number): void {
    this.#settings = { ...this.#settings, levelBaseBytes };
  }

  /** Records the sizes at startup. What exceeds even the static targets is a backlog, and is due immediately. */
  opened(version: Version): void {
    this.#inherited = COLUMN_FAMILIES.map((cf) =>
      occupiedLevels(version, cf)
        .map((level, i) => Math.min(version.bytesOf(cf, level), this.#staticTarget(i + 1)))
        .reverse(),
    );
  }

  flushed(cf: ColumnFamily, bytes: number): void {
    this.#inherited[cf] = (this.#inherited[cf] as number[]).map((size) => Math.max(0, size - bytes));
  }

  /** Returns the level that receives level 0. All levels between the two are empty. */
  baseLevel(version: Version, cf: ColumnFamily): number {
    if (this.#isStatic(cf)) return 1;
    return Math.min(LAST - this.#height(largestLevelBytes(version, cf)), ...occupiedLevels(version, cf));
  }

  /**
   * Returns the target size of each level. Level 0 is limited by its file count instead. A target of 0 marks a level
   * that the tree does not need, such as one that an ingestion has used.
   */
  targets(version: Version, cf: ColumnFamily): number[] {
    const targets = new Array<number>(LEVELS).fill(Number.POSITIVE_INFINITY);
    if (this.#isStatic(cf)) {
      for (let level = 1; level < LAST; level++) targets[level] = this.#staticTarget(level);
      return targets;
    }
    const { levelBaseBytes, levelSizeFactor } = this.#settings;
    const largest = largestLevelBytes(version, cf);
    // Empty levels do not count, because `sinking` is about to close them.
    for (const [height, level] of occupiedLevels(version, cf).reverse().entries()) {
      if (height === 0) continue;
      // A level smaller than level 0 would overflow with every compaction into it.
      const own = height > this.#height(largest) ? 0 : Math.max(levelBaseBytes, largest / levelSizeFactor ** height);
      targets[level] = Math.max(own, this.#inherited[cf]?.[height] ?? 0);
    }
    return targets;
  }

  /** Returns the deepest level that has empty levels directly below it, and the last of those. It can move as a whole. */
  sinking(version: Version, cf: ColumnFamily): { readonly level: number; readonly outputLevel: number } | undefined {
    if (this.#isStatic(cf)) return undefined;
    for (const [height, level] of occupiedLevels(version, cf).reverse().entries()) {
      if (level < LAST - height) return { level, outputLevel: LAST - height };
    }
    return undefined;
  }

  /** Returns the number of levels that a last level of this size needs above it, without level 0. */
  #height(lastBytes: number): number {
    let height = 0;
    while (height < LAST - 1 && lastBytes > this.#staticTarget(height + 1)) height++;
    return height;
  }

  #staticTarget(level: number): number {
    return this.#settings.levelBaseBytes * this.#settings.levelSizeFactor ** (level - 1);
  }

  #isStatic(cf: ColumnFamily): boolean {
    return this.#settings.staticLevelFamilies.includes(cf);
  }
}

/** Returns the levels below level 0 that have files, in ascending order. */
function occupiedLevels(version: Version, cf: ColumnFamily): number[] {
  const levels: number[] = [];
  for (let level = 1; level < LEVELS; level++) if (version.level(cf, level).length > 0) levels.push(level);
  return levels;
}

/** This is the last level, except in a tree that has not converged yet. */
function largestLevelBytes(version: Version, cf: ColumnFamily): number {
  return Math.max(0, ...occupiedLevels(version, cf).map((level) => version.bytesOf(cf, level)));
}
