/**
 * Runs compactions. They are chosen and installed one at a time, under the level lock, and the merges of those that do not
 * conflict run concurrently. The first merge never waits for memory, and a further one starts only if its memory is free.
 */

import { assert, probe } from '@tessera/base';
import { HELPER_THREAD_BYTES, isNoSpace, Reservation } from '@tessera/env';
import { CF_NAMES, type ColumnFamily } from '../../kv-engine.ts';
import { syncDirectory } from '../common/files.ts';
import type { Health } from '../common/health.ts';
import type { ResolvedOptions } from '../options.ts';
import type { CompactionReason } from '../statistics.ts';
import { LEVELS, overlaps, type TableFile, type Version, type VersionEdit } from '../version/version.ts';
import { pickBlobGc } from './blob-settings.ts';
import {
  areDisjoint,
  bytesWithBlobs,
  type Compaction,
  compactionFrom,
  compactionOf,
  isFree,
  levelBelow,
  pickCompactions,
  pickIdleCompaction,
  pickSmallFiles,
} from './compaction-picker.ts';
import { coveredTables, hasRangeDeletions } from './covered-ssts.ts';
import { DeadEntries } from './dead-entries.ts';
import { OutOfSpaceCompactions } from './disk-space.ts';
import { GarbageReclaimer } from './garbage-reclaimer.ts';
import { groupsWithin, inputBytes, runsOf } from './input-memory.ts';
import type { LevelLock } from './level-lock.ts';
import { compactionTask, type Merged, type MergeRunner } from './merge-runner.ts';

/** A thread beyond the pool costs memory and a second of CPU time, so only a level with this score gets one. */
const BACKLOG_SCORE = 2; // DRAWN: 1

export interface CompactorOwner {
  readonly context: { readonly options: ResolvedOptions; readonly health: Health };
  readonly runner: MergeRunner;
  readonly lock: LevelLock;
  current(): Version;
  /** Returns the sequence numbers of live snapshots in ascending order. */
  snapshots(): number[];
  /** Returns the sequence number up to which writes are in SST files. */
  flushedSequence(): number;
  install(makeEdit: (current: Version) => VersionEdit | undefined): Promise<void>;
  /** Resolves when the deletions issued by compaction filters so far are durable. */
  syncFiltered(): Promise<void>;
  /** Resolves when those deletions are in SST files. */
  flushFiltered(): Promise<void>;
  /** Returns the total size of the batches that the engine's owner has written. */
  writtenBytes(): number;
  /** Called when no compaction is due. */
  idle(): void;
  failed(error: unknown): void;
}

export class Compactor {
  readonly #owner: CompactorOwner;
  /** Whether a call of `schedule` waits for the lock. */
  #isQueued = false;
  /** The number of merges that use a thread of the helper pool. */
  #pooledMerges = 0;
  /** Whether the last compaction has failed. The next flush retries it alone, so that two failing ones cannot restart each other. */
  #hasFailed = false;
  /** The last version that was found to have no file covered by a range deletion. */
  #uncovered: Version | undefined;
  /** The flushed sequence number at the last garbage check. */
  #checkedSequence: number | undefined;
  /** Set if two garbage checks saw the same flushed sequence number. The engine counts as idle until the next flush. */
  #idleSequence: number | undefined;
  readonly #outOfSpace = new OutOfSpaceCompactions();
  /** The outputs of merges within a level that have produced several files. Merging them again would never end. */
  readonly #unmergeable = new WeakSet<TableFile>();
  readonly #deadEntries: DeadEntries;
  readonly reclaimer: GarbageReclaimer;

  constructor(owner: CompactorOwner) {
    this.#owner = owner;
    this.#deadEntries = new DeadEntries(owner.context.options);
    const { statistics } = owner.runner;
    this.reclaimer = new GarbageReclaimer({
      ...owner,
      removedEntries: () => statistics.entriesDropped + statistics.entriesFiltered,
      catchUp: () => owner.lock.passed().then(owner.flushFiltered),
      compact: (pick) => {
        const mayRunDuring = (merging: readonly Compaction[]): boolean => {
          const compaction = pick(owner.current());
          return compaction === undefined || (this.#hasSlot() && !this.#needsThread() && isFree(compaction, merging));
        };
        return owner.lock
          .hold(() => this.#compactGarbage(pick(owner.current())), mayRunDuring)
          .finally(() => this.schedule());
      },
      replaceBlobFiles: (numbers) => this.replaceFiles(numbers, 'blobs'),
    });
  }

  /** Starts automatic compactions when one is due. */
  schedule(): void {
    const { options } = this.#owner.context;
    const { lock } = this.#owner;
    if (this.#isQueued || !options.automaticCompaction || !this.#hasSlot()) return;
    if (!this.#mayHaveCovered() && this.#due().next().done) {
      if (lock.merging.length === 0) this.#owner.idle();
      return;
    }
    this.#isQueued = true;
    const work = async (): Promise<boolean> => {
      this.#isQueued = false;
      if (this.#mayHaveCovered()) await this.#dropCovered();
      if (!this.#outOfSpace.isEmpty) this.#outOfSpace.measured(await this.#freeBytes());
      return await this.#compactOnce();
    };
    lock
      .hold(work, () => true)
      .then(
        (shouldContinue) => {
          if (shouldContinue) this.schedule();
        },
        (error) => this.#owner.failed(error),
      );
  }

  /** Whether a further merge may start. On a nearly full disk, the outputs of two might not fit where one would. */
  #hasSlot(): boolean {
    const { compactionsMax, freeBytesMin } = this.#owner.context.options;
    const isLimited = freeBytesMin > 0 || !this.#outOfSpace.isEmpty || this.#hasFailed;
    return this.#owner.lock.merging.length < (isLimited ? 1 : compactionsMax);
  }

  /** Whether the next merge needs a thread beyond the pool, which keeps one of its threads for flushes. */
  #needsThread(): boolean {
    const { threads = Number.POSITIVE_INFINITY } = this.#owner.context.options.helpers;
    return this.#owner.lock.merging.length > 0 && this.#pooledMerges >= Math.max(1, threads - 1);
  }

  /** Whether a compaction can run concurrently with the merges in progress. The caller must hold the lock. */
  async #fits(compaction: Compaction): Promise<boolean> {
    const { merging } = this.#owner.lock;
    if (merging.length === 0) return true;
    if (!this.#hasSlot() || !isFree(compaction, merging)) return false;
    probe(
      'two compactions of one column family could overlap',
      merging.some(({ cf }) => cf === compaction.cf),
    );
    const share = this.#owner.context.options.shares?.compactions;
    if (share === undefined) return true;
    const bytes = (await inputBytes(compaction)) + (this.#needsThread() ? HELPER_THREAD_BYTES : 0);
    return share.usedBytes + bytes <= share.capBytes && share.admits(bytes);
  }

  /** Checks the SST files for garbage, and starts the compactions that are worthwhile. */
  async collectGarbage(): Promise<void> {
    const flushed = this.#owner.flushedSequence();
    if (flushed === this.#checkedSequence) this.#idleSequence = flushed;
    this.#checkedSequence = flushed;
    await this.#countDeadEntries();
    // The filter may drop more by now, so a compaction that ran out of space may fit.
    this.#outOfSpace.clear();
    this.schedule();
    if (this.#owner.context.options.automaticCompaction) this.reclaimer.start(this.#idleSequence === flushed);
  }

  async #compactGarbage(compaction: Compaction | undefined): Promise<readonly TableFile[] | undefined> {
    if (compaction === undefined || this.#outOfSpace.rulesOut(compaction)) return undefined;
    if (!(await this.#fits(compaction))) return undefined;
    return await this.#compactDue(compaction, 'garbage').catch((error) => {
      // Other compactions may still fit, and make space for this one.
      if (!isNoSpace(error)) throw error;
      this.#owner.failed(error);
      return undefined;
    });
  }

  async #countDeadEntries(only?: readonly TableFile[]): Promise<void> {
    const version = this.#owner.current().retain();
    await this.#deadEntries.look(version, only).finally(() => version.release());
  }

  /** Compacts `[start, end)` level by level down to the deepest level that overlaps it, which is also rewritten. */
  async compactRange(cf: ColumnFamily, start: string, end: string | undefined): Promise<void> {
    for (let level = 0; level < LEVELS; level++) {
      await this.#owner.lock.hold(async () => {
        const version = this.#owner.current();
        const inputs = inRange(version, cf, level, start, end);
        if (inputs.length === 0) return;
        const isDeepest = deepestLevel(version, cf, start, end) === level;
        // Level 0 files overlap, so level 0 is never the final destination.
        const outputLevel = isDeepest && level > 0 ? level : this.#below(version, cf, level);
        await this.#compact(compactionOf(version, cf, level, outputLevel, inputs), 'request');
      });
    }
  }

  /** Rewrites SST files within their levels until the current version has none of these SST and blob files. */
  async replaceFiles(numbers: ReadonlySet<number>, reason: CompactionReason): Promise<void> {
    const isAffected = (file: TableFile): boolean =>
      numbers.has(file.number) || file.blobs.some(({ number }) => numbers.has(number));
    const replaceOne = async (): Promise<boolean> => {
      const version = this.#owner.current();
      const found = [...version.placedFiles()].find(({ file }) => isAffected(file));
      if (found === undefined) return false;
      const { file, level } = found;
      await this.#rewrite({ ...compactionOf(version, file.cf, level, level, [file]), relocated: numbers }, reason);
      return true;
    };
    while (await this.#owner.lock.hold(replaceOne));
    this.schedule();
  }

  /**
   * Returns the edit that adds the entries of `file`, which belongs to no level and may have any flushed sequence
   * numbers. Everything that overlaps it is first compacted into one level, where a merge can order the entries. The
   * caller must hold the lock until it has installed the edit.
   */
  async mergeIn(file: TableFile): Promise<VersionEdit> {
    const { cf, smallest } = file;
    const end = `${file.largest}\0`;
    const bottom = Math.max(
      this.#below(this.#owner.current(), cf, 0),
      deepestLevel(this.#owner.current(), cf, smallest, end),
    );
    for (let level = 0; level < bottom; level++) {
      const version = this.#owner.current();
      const inputs = inRange(version, cf, level, smallest, end);
      if (inputs.length === 0) continue;
      await this.#compact(compactionOf(version, cf, level, this.#below(version, cf, level), inputs), 'request');
    }
    const compaction = compactionOf(this.#owner.current(), cf, 0, bottom, [file]);
    using _memory = await this.#reserve(compaction, false);
    const { files, blobs } = await this.#merge(compaction, 'request', false);
    const atBottom = (one: TableFile): { level: number; file: TableFile } => ({ level: bottom, file: one });
    return { removed: compaction.overlapped.map(atBottom), added: files.map(atBottom), addedBlobs: blobs };
  }

  #below(version: Version, cf: ColumnFamily, level: number): number {
    return levelBelow(version, this.#owner.context.options, cf, level);
  }

  #mayHaveCovered(): boolean {
    const version = this.#owner.current();
    return version !== this.#uncovered && hasRangeDeletions(version);
  }

  async #dropCovered(): Promise<void> {
    const version = this.#owner.current().retain();
    const covered = await coveredTables(version).finally(() => version.release());
    const removed = covered.filter(({ file, level }) =>
      isFree(compactionOf(version, file.cf, level, level, [file]), this.#owner.lock.merging),
    );
    // Concurrent flushes only add files, so the files to remove are still present.
    if (removed.length > 0) await this.#owner.install(() => ({ added: [], removed }));
    else this.#uncovered = version;
  }

  async #freeBytes(): Promise<number> {
    const { disk, directory } = this.#owner.context.options;
    return (await disk.space(directory)).freeBytes;
  }

  /** Returns false if compactions are due but none has enough disk space or memory. The next flush or compaction checks again. */
  async #compactOnce(): Promise<boolean> {
    let isDue = false;
    for (const { compaction, reason } of this.#due()) {
      isDue = true;
      if (this.#outOfSpace.rulesOut(compaction) || !(await this.#fits(compaction))) continue;
      const outputs = await this.#compactDue(compaction, reason);
      if (outputs.length > 1 && compaction.level === compaction.outputLevel)
        for (const file of outputs) this.#unmergeable.add(file);
      if (reason === 'garbage') {
        this.#deadEntries.compacted(compaction, outputs);
        await this.#countDeadEntries(outputs);
      }
      return true;
    }
    return !isDue;
  }

  async #compactDue(compaction: Compaction, reason: CompactionReason): Promise<readonly TableFile[]> {
    const { statistics } = this.#owner.runner;
    let outputs: readonly TableFile[];
    try {
      outputs = await this.#compact(compaction, reason);
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      if (reason === 'blobs') statistics.blobGcFailures++;
      if (isNoSpace(error)) this.#outOfSpace.failed(compaction, await this.#freeBytes());
      throw error;
    }
    if (reason === 'blobs') statistics.blobGcs++;
    return outputs;
  }

  /**
   * Yields due compactions by priority: oversized levels, SST files with dead entries, blob garbage collection, which
   * rewrites SST files within their level, runs of small files, and the upper levels of an idle engine.
   */
  *#due(): Generator<{ readonly compaction: Compaction; readonly reason: CompactionReason }, void> {
    const version = this.#owner.current();
    const { options } = this.#owner.context;
    const needsThread = this.#needsThread();
    const bySize = pickCompactions(version, options, this.#owner.lock.merging, needsThread ? BACKLOG_SCORE : 1);
    for (const compaction of bySize.free) yield { compaction, reason: 'size' };
    if (needsThread) return;
    const { taken } = bySize;
    const isIdle = this.#idleSequence === this.#owner.flushedSequence();
    const forGarbage = this.#deadEntries.pick(version, this.#owner.snapshots()[0], isIdle);
    if (forGarbage !== undefined && isFree(forGarbage, taken)) yield { compaction: forGarbage, reason: 'garbage' };
    const blobs = pickBlobGc(version, options);
    const forBlobs = blobs && compactionOf(version, blobs.cf, blobs.level, blobs.level, blobs.inputs);
    if (forBlobs !== undefined && isFree(forBlobs, taken)) yield { compaction: forBlobs, reason: 'blobs' };
    const small = pickSmallFiles(version, options, this.#unmergeable);
    if (small !== undefined && isFree(small, taken)) yield { compaction: small, reason: 'size' };
    const whileIdle = isIdle && taken.length === 0 && pickIdleCompaction(version, options);
    if (whileIdle) yield { compaction: whileIdle, reason: 'size' };
  }

  async #compact(compaction: Compaction, reason: CompactionReason): Promise<readonly TableFile[]> {
    const { cf, level, outputLevel, inputs, overlapped } = compaction;
    if (reason === 'size' && outputLevel > level && overlapped.length === 0 && areDisjoint(inputs)) {
      await this.#owner.install(() => ({
        removed: inputs.map((file) => ({ level, file })),
        added: inputs.map((file) => ({ level: outputLevel, file })),
      }));
      this.#count(compaction, reason);
      return inputs;
    }
    const { options, health } = this.#owner.context;
    const share = options.shares?.compactions;
    // A concurrent compaction has been found to fit as a whole.
    const isWhole = share === undefined || level > 0 || this.#owner.lock.merging.length > 0;
    const groups = isWhole ? [] : await groupsWithin(inputs, share.capBytes);
    if (groups.length < 2) return await this.#rewrite(compaction, reason);
    // Groups of one file would make no progress within level 0.
    if (outputLevel === 0) return await this.#compact(compactionFrom(this.#owner.current(), options, cf, 0), reason);
    let outputs: readonly TableFile[] = [];
    for (const group of groups) {
      health.check();
      outputs = await this.#rewrite(compactionOf(this.#owner.current(), cf, 0, outputLevel, group), reason, compaction);
    }
    return outputs;
  }

  /** `whole` is the compaction of which this one is a step. Concurrent changes stay clear of all of it. */
  async #rewrite(compaction: Compaction, reason: CompactionReason, whole = compaction): Promise<readonly TableFile[]> {
    const { level, outputLevel, inputs, overlapped } = compaction;
    const { lock } = this.#owner;
    assert(isFree(compaction, lock.merging), 'concurrent compactions do not conflict');
    const hasOwnThread = this.#needsThread();
    using _memory = await this.#reserve(compaction, hasOwnThread);
    const merge = (): Promise<Merged> => this.#merge(compaction, reason, hasOwnThread);
    // A requested compaction is one of several steps that expect the levels to stay as they are.
    const merging = reason === 'request' ? merge() : lock.share(whole, merge);
    if (reason !== 'request') this.schedule();
    const merged = await merging;
    const removed = [
      ...inputs.map((file) => ({ level, file })),
      ...overlapped.map((file) => ({ level: outputLevel, file })),
    ];
    const added = merged.files.map((file) => ({ level: outputLevel, file }));
    await this.#owner.install(() => ({ removed, added, addedBlobs: merged.blobs }));
    this.#count(compaction, reason);
    return merged.files;
  }

  #count({ cf, inputs, overlapped }: Compaction, reason: CompactionReason): void {
    const isSmall = bytesWithBlobs([...inputs, ...overlapped]) < this.#owner.context.options.memtableBytes;
    this.#owner.runner.statistics.compacted(cf, reason, isSmall);
  }

  /** A compaction frees memory, so it does not wait for any. The caches and other work shrink for it. */
  async #reserve(compaction: Compaction, hasOwnThread: boolean): Promise<Reservation | undefined> {
    const share = this.#owner.context.options.shares?.compactions;
    if (share === undefined) return undefined;
    const memory = new Reservation(share);
    memory.resize(Math.min(await inputBytes(compaction), share.capBytes) + (hasOwnThread ? HELPER_THREAD_BYTES : 0));
    return memory;
  }

  /** The inputs need no reference, because no other change removes them from the current version. */
  async #merge(compaction: Compaction, reason: CompactionReason, hasOwnThread: boolean): Promise<Merged> {
    const { cf, level, outputLevel, inputs, overlapped, relocated } = compaction;
    const { options } = this.#owner.context;
    const task = compactionTask(this.#owner.current(), cf, runsOf(compaction), outputLevel, options, relocated);
    if (!hasOwnThread) this.#pooledMerges++;
    const [merged] = await this.#owner.runner.run([task], false, { hasOwnThread }).finally(() => {
      if (!hasOwnThread) this.#pooledMerges--;
    });
    assert(merged !== undefined, 'one task has one outcome');
    try {
      await syncDirectory(options.disk, options.directory);
      // The input files are about to be deleted, and they hold the only references to the keys that the filter deleted.
      await this.#owner.syncFiltered();
    } catch (error) {
      await this.#owner.runner.discard([merged]);
      throw error;
    }
    const { read, dropped, filtered, files, blobs, moved } = merged;
    options.log?.debug?.('compacted', {
      cf: CF_NAMES[cf],
      reason,
      level,
      outputLevel,
      inputs: inputs.length,
      overlapped: overlapped.length,
      outputs: files.length,
      read,
      dropped,
      filtered,
      blobs: blobs.length,
      moved,
    });
    return merged;
  }
}

/** Returns the files of a level that overlap the range. For level 0, whose files overlap, it returns all or none. */
function inRange(
  version: Version,
  cf: ColumnFamily,
  level: number,
  start: string,
  end: string | undefined,
): readonly TableFile[] {
  const found = version.overlapping(cf, level, start, end);
  return level === 0 && found.length > 0 ? version.level(cf, 0) : found;
}

function deepestLevel(version: Version, cf: ColumnFamily, start: string, end: string | undefined): number {
  for (let level = LEVELS - 1; level > 0; level--) {
    if (version.level(cf, level).some((file) => overlaps(file, start, end))) return level;
  }
  return 0;
}
