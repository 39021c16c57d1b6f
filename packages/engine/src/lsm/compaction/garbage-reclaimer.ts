/**
 * Frees the disk space that `GarbageSurvey` finds. A pass alternates surveys and compactions until nothing is worthwhile:
 *
 * - A busy engine compacts only where that frees a large share of the bytes that it reads.
 * - An idle engine whose garbage exceeds `redundantPercent` of its files compacts at any cost, which bounds its size.
 *
 * A pass ends, because each round moves files down, removes entries, or marks its files as fruitless.
 */
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import type { Health } from '../common/health.ts';
import type { ResolvedOptions } from '../options.ts';
import type { Remedy } from '../table/policy.ts';
import { LEVELS, type PlacedFile, type TableFile, type Version } from '../version/version.ts';
import { idleVictimsOf } from './blob-settings.ts';
import { bytesWithBlobs, type Compaction, compactionOf, levelBelow } from './compaction-picker.ts';
import { type FileGarbage, filesAround, GarbageSurvey, referrerOf, type Survey } from './garbage-survey.ts';

/** Less garbage than this does not justify a compaction, unless it has many entries or the disk is nearly full. */
const FREED_BYTES_MIN = 1024 * 1024; // DRAWN: 100, 4096
/** A busy engine needs this multiple of `redundantPercent`. By default, level 0 then moves down no earlier than usual. */
const BUSY_FACTOR = 1.5;

export interface ReclaimerOwner {
  readonly context: { readonly options: ResolvedOptions; readonly health: Health };
  current(): Version;
  snapshots(): number[];
  /** Returns the total size of the batches that the engine's owner has written. */
  writtenBytes(): number;
  /** Returns the total number of entries that compactions have removed. */
  removedEntries(): number;
  /** Resolves when the running compactions have ended, and the deletions of compaction filters are in SST files. */
  catchUp(): Promise<void>;
  /** Runs the compaction that `pick` returns under the level lock. Resolves with its outputs, if there was one. */
  compact(pick: (current: Version) => Compaction | undefined): Promise<readonly TableFile[] | undefined>;
  replaceBlobFiles(numbers: ReadonlySet<number>): Promise<void>;
  failed(error: unknown): void;
}

interface Target extends PlacedFile {
  readonly remedy: Remedy;
  /** The column family to compact. */
  readonly cf: ColumnFamily;
  readonly freedBytes: number;
  readonly entries: number;
}

export class GarbageReclaimer {
  readonly survey: GarbageSurvey;
  readonly #owner: ReclaimerOwner;
  /** Files for which a remedy has freed nothing. It is tried again when `writtenBytes` reaches `untilBytes`. */
  readonly #fruitless = new WeakMap<TableFile, { readonly remedy: Remedy; readonly untilBytes: number }>();
  /** The engine counts as idle until `writtenBytes` reaches this. The flushes of a pass therefore do not end it. */
  #idleUntilBytes = 0;
  #running: Promise<void> | undefined;
  #isRequested = false;

  constructor(owner: ReclaimerOwner) {
    this.#owner = owner;
    this.survey = new GarbageSurvey(owner.context);
  }

  /** The pass that is in progress. It never rejects. */
  get running(): Promise<void> | undefined {
    return this.#running;
  }

  start(isIdle: boolean): void {
    if (isIdle) this.#idleUntilBytes = this.#owner.writtenBytes() + this.#owner.context.options.tableBytes;
    this.#isRequested = true;
    this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    while (this.#isRequested) {
      this.#isRequested = false;
      await this.#pass().catch((error) => this.#owner.failed(error));
    }
    this.#idleUntilBytes = 0;
    this.#running = undefined;
  }

  async #pass(): Promise<void> {
    const owner = this.#owner;
    const { options, health } = owner.context;
    const all = [...owner.current().files()];
    if (
      !this.#isEnough(
        diskBytesOf(owner.current()),
        all.reduce((sum, file) => sum + file.entries, 0),
      )
    )
      return;
    const tried = new WeakMap<TableFile, Remedy>();
    for (let suspects: Set<TableFile> | undefined = new Set(); suspects !== undefined;) {
      // A flush at every check would raise the write amplification of a busy engine.
      if (suspects.size > 0 || owner.writtenBytes() < this.#idleUntilBytes) await owner.catchUp();
      const removedBefore = owner.removedEntries();
      const version = owner.current();
      const survey: Survey = await this.survey.run(version, suspects).catch((error) => health.rethrow(error));
      const diskBytes = diskBytesOf(version);
      const garbageBytes = survey.garbageBytes + diskBytes - bytesWithBlobs([...version.files()]);
      const isOverBound =
        owner.writtenBytes() < this.#idleUntilBytes &&
        100 * garbageBytes > options.garbage.redundantPercent * diskBytes &&
        this.#isEnough(
          garbageBytes,
          survey.files.reduce((sum, { entries }) => sum + entries, 0),
        );
      // Concurrent writes can make a fruitless round look like progress, so a busy engine tries each remedy once.
      const targets = this.#choose(version, survey, isOverBound).filter(
        ({ file, remedy }) => isOverBound || tried.get(file) !== remedy,
      );
      for (const { file, remedy } of targets) tried.set(file, remedy);
      if (targets.length > 0) {
        suspects = await this.#reclaim(targets, removedBefore);
        continue;
      }
      const victims = isOverBound ? idleVictimsOf(owner.current(), options) : new Set<number>();
      if (victims.size === 0) return;
      await owner.replaceBlobFiles(victims);
    }
  }

  #isEnough(bytes: number, entries: number): boolean {
    const { freeBytesMin, tableBytes, garbage } = this.#owner.context.options;
    return freeBytesMin > 0 || bytes >= Math.min(tableBytes, FREED_BYTES_MIN) || entries >= garbage.redundantMin;
  }

  #choose(version: Version, { files }: Survey, isOverBound: boolean): Target[] {
    const { options } = this.#owner.context;
    const isUrgent = isOverBound || options.freeBytesMin > 0;
    const share = options.garbage.redundantPercent / 100;
    const shareOf = ({ freedBytes, file }: Target): number => freedBytes / bytesWithBlobs([file]);
    const [oldestSnapshot = Number.POSITIVE_INFINITY] = this.#owner.snapshots();
    const targets = files
      .filter(({ file }) => file.largestSequence <= oldestSnapshot)
      .map((garbage) => this.#targetOf(garbage, isUrgent))
      .filter((target) => shareOf(target) >= (isOverBound ? share / 2 : share))
      .sort((a, b) => shareOf(b) - shareOf(a));
    if (isUrgent) return targets;
    const pays = (group: readonly Target[]): boolean => {
      const read = new Set(group.flatMap((target) => filesToRead(version, options, target)));
      const readBytes = [...read].reduce((sum, file) => sum + file.sizeBytes, 0);
      const freedBytes = group.reduce((sum, target) => sum + target.freedBytes, 0);
      const entries = group.reduce((sum, target) => sum + target.entries, 0);
      return this.#isEnough(freedBytes, entries) && freedBytes >= BUSY_FACTOR * share * readBytes;
    };
    // Adjacent files share the cost of the newer files above them.
    return COLUMN_FAMILIES.flatMap((cf) => {
      const group = targets.filter((target) => target.cf === cf);
      return pays(group) ? group : group.filter((target) => pays([target]));
    });
  }

  /** Chooses the remedy that frees the most. A merge costs more than a rewrite, so it must free clearly more. */
  #targetOf({ file, level, bytes, entries }: FileGarbage, isUrgent: boolean): Target {
    const rewrite = bytes.rewrite + (isUrgent ? bytes.uncompressed : 0);
    const freed = {
      rewrite,
      merge: rewrite + bytes.merge + (isUrgent ? bytes.overwritten : 0),
      referrer: bytes.referrer,
    };
    const fruitless = this.#fruitless.get(file);
    if (fruitless !== undefined && this.#owner.writtenBytes() < fruitless.untilBytes) {
      if (fruitless.remedy === 'referrer') freed.referrer = 0;
      else freed.rewrite = freed.merge = 0;
    }
    const remedy = freed.referrer > freed.merge ? 'referrer' : freed.merge > 1.25 * freed.rewrite ? 'merge' : 'rewrite';
    const cf = remedy === 'referrer' ? (referrerOf(this.#owner.context.options, file.cf) ?? file.cf) : file.cf;
    return { file, level, remedy, cf, freedBytes: freed[remedy], entries };
  }

  /**
   * Compacts from level 0 downward, so that newer entries reach the garbage. Returns the files to measure next, or
   * undefined if the pass should end, because new files have arrived above a target or the disk lacks space.
   */
  async #reclaim(targets: readonly Target[], removedBefore: number): Promise<Set<TableFile> | undefined> {
    const owner = this.#owner;
    const { options } = owner.context;
    const written = new Map<TableFile, Remedy>();
    const bytesBefore = diskBytesOf(owner.current());
    let hasMoved = false;
    let hasCompacted = false;
    for (let level = 0; level < LEVELS; level++) {
      for (const target of targets) {
        let step: Compaction | undefined;
        const pick = (version: Version): Compaction | undefined => {
          step = nextStep(version, options, target, level, (file) => written.has(file));
          return step;
        };
        // The first call avoids waiting for the lock in vain.
        while (pick(owner.current()) !== undefined) {
          const outputs = await owner.compact(pick);
          if (outputs === undefined) break;
          hasCompacted = true;
          hasMoved ||= step?.outputLevel !== level;
          for (const file of outputs) written.set(file, target.remedy);
          // Flushes keep adding to level 0.
          if (level === 0) break;
        }
      }
    }
    for (const { file, remedy } of targets) if (remedy === 'referrer') written.set(file, remedy);
    const left = targets.filter((target) => isPresent(owner.current(), target));
    if (left.some(({ remedy }) => remedy !== 'referrer') || (left.length === targets.length && !hasCompacted))
      return undefined;
    const freedBytes = bytesBefore - diskBytesOf(owner.current());
    const expectedBytes = targets.reduce((sum, target) => sum + target.freedBytes, 0);
    if (!hasMoved && owner.removedEntries() === removedBefore && freedBytes < expectedBytes / 10) {
      const untilBytes = owner.writtenBytes() + options.memtableBytes;
      for (const [file, remedy] of written) this.#fruitless.set(file, { remedy, untilBytes });
    }
    return new Set(written.keys());
  }
}

/** Returns the size of all SST and blob files. */
function diskBytesOf(version: Version): number {
  const sstBytes = [...version.files()].reduce((sum, file) => sum + file.sizeBytes, 0);
  return [...version.blobs.values()].reduce((sum, { file }) => sum + file.recordBytes, sstBytes);
}

function isPresent(version: Version, { file, level }: PlacedFile): boolean {
  return version.levelOf(file) === level;
}

/** Returns the next compaction from `level` for a target. A file that `isNew` has just been filtered. */
function nextStep(
  version: Version,
  options: ResolvedOptions,
  target: Target,
  level: number,
  isNew: (file: TableFile) => boolean,
): Compaction | undefined {
  const { cf, file, remedy } = target;
  if (!isPresent(version, target) || (remedy !== 'referrer' && level > target.level)) return undefined;
  if (remedy === 'rewrite') return level === target.level ? compactionOf(version, cf, level, level, [file]) : undefined;
  const around = filesAround(version, cf, level, file);
  if (around.length === 0) return undefined;
  const below = levelBelow(version, options, cf, level);
  if (level === 0) return compactionOf(version, cf, 0, below, version.level(cf, 0));
  const hasFiles = Array.from({ length: LEVELS }, (_, other) => filesAround(version, cf, other, file).length > 0);
  if (hasFiles.lastIndexOf(true) > level) return compactionOf(version, cf, level, below, around.slice(0, 1));
  // The filter keeps a deleted key for as long as any other file overlaps it.
  if (remedy === 'merge')
    return hasFiles.indexOf(true) < level ? undefined : compactionOf(version, cf, level, level, around);
  const next = around.find((one) => !isNew(one));
  return next && compactionOf(version, cf, level, level, filesAround(version, cf, level, next));
}

/** Approximates the inputs of all steps for a target. */
function filesToRead(version: Version, options: ResolvedOptions, { cf, file, level, remedy }: Target): TableFile[] {
  if (remedy === 'rewrite') return [file];
  return Array.from({ length: remedy === 'merge' ? level + 1 : LEVELS }, (_, from) => {
    const around = filesAround(version, cf, from, file);
    const inputs = from === 0 && around.length > 0 ? version.level(cf, 0) : around;
    return [...inputs, ...compactionOf(version, cf, from, levelBelow(version, options, cf, from), inputs).overlapped];
  })
    .flat()
    .concat(file);
}
