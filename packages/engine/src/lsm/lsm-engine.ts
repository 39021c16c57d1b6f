/**
 * The LSM engine: memtables, SST files, and a manifest that lists the live files. See this package's DESIGN.md.
 *
 * Writes and cached reads are synchronous. Disk work runs in the background or in asynchronous methods:
 * - A flush moves the memtables of all column families to level 0 in one edit, so a crash leaves a prefix of the
 *   writes.
 * - Compactions move data to the next level in use. Those that do not overlap run concurrently.
 * - Manual compaction, ingestion and file deletion exclude each other and compactions. Flushes continue meanwhile.
 *
 * A failed sync stops the engine, and a corrupt file makes a key range unreadable (`repair/damage.ts`). After any other
 * disk failure the state is unchanged: writes stay in memory, and the next trigger retries.
 */
import { assert, ignoreFault, latin1 } from '@tessera/base';
import { makeOwnDirectory } from '@tessera/env';
import {
  type BlockMiss,
  type ColumnFamily,
  type EngineSignals,
  type EngineSnapshot,
  isCorruption,
  type KvEngine,
  type RangeStats,
} from '../kv-engine.ts';
import type { WriteBatch } from '../write-batch.ts';
import { numberOfName, originalName } from './common/files.ts';
import { Health } from './common/health.ts';
import { bytesWithBlobs } from './compaction/compaction-picker.ts';
import { Compactor } from './compaction/compactor.ts';
import { Flusher } from './compaction/flusher.ts';
import { type LevelChange, LevelLock } from './compaction/level-lock.ts';
import { MergeRunner } from './compaction/merge-runner.ts';
import { ObsoleteTables } from './compaction/obsolete-ssts.ts';
import { type ExternalSst, type IngestionContext, SstIngestion } from './ingest.ts';
import { WriteAheadLog } from './log/write-ahead-log.ts';
import type { Memtable } from './memtable/memtable.ts';
import type { BlobSettings } from './options.ts';
import { type LsmOptions, type ResolvedOptions, resolveOptions } from './options.ts';
import { BackgroundReads } from './read/background-reads.ts';
import { BorrowedSnapshot } from './read/borrowed-snapshot.ts';
import { fromIndexes, propertiesOf, rangeStatsOf, signalsOf, splitKeysOf } from './read/estimates.ts';
import { InlineBlockReader } from './read/inline-block-reader.ts';
import { LiveView } from './read/live-view.ts';
import { Loads } from './read/loads.ts';
import type { LsmSnapshot } from './read/lsm-snapshot.ts';
import { NearRowLookup } from './read/near-row.ts';
import { measureRange } from './read/range-measure.ts';
import { SnapshotList } from './read/snapshot-list.ts';
import { TombstoneScanner } from './read/tombstone-scanner.ts';
import { TransientFilters } from './read/transient-filter.ts';
import { Damage } from './repair/damage.ts';
import { KeptFiles } from './repair/kept-files.ts';
import { type EngineStats, holdingsOf } from './statistics.ts';
import { BlockBufferPool } from './table/block-buffer-pool.ts';
import { BlockCache } from './table/block-cache.ts';
import { rememberPolicy } from './table/policy.ts';
import { stillLost } from './version/lost-ranges.ts';
import { removalWithin, type Version, type VersionEdit } from './version/version.ts';
import { VersionSet } from './version/version-set.ts';
import { WritePath } from './write/write-path.ts';

/** Marks an edit that can make rows appear at sequence numbers that reads have already seen. */
const REVEALING = { revealing: true };

export class LsmEngine implements KvEngine {
  readonly options: ResolvedOptions;
  readonly cache: BlockCache;
  readonly inlineReader: InlineBlockReader;
  readonly nearRowLookup: NearRowLookup = new NearRowLookup();
  readonly #lock: { release(): Promise<void> };
  readonly #versions: VersionSet;
  readonly #wal: WriteAheadLog;
  readonly #compactor: Compactor;
  readonly #levelLock: LevelLock;
  readonly #context: IngestionContext;
  readonly #runner: MergeRunner;
  readonly #writes: WritePath;
  readonly #view: LiveView;
  readonly #snapshots = new SnapshotList();
  readonly #scanner: TombstoneScanner;
  readonly #transientFilters: TransientFilters;
  readonly #flusher: Flusher;
  readonly #obsolete: ObsoleteTables;
  readonly #kept: KeptFiles;
  readonly #loads: Loads;
  readonly readInBackground: BackgroundReads['run'];
  readonly share: BackgroundReads['share'];
  readonly health: Health;
  readonly damage: Damage;

  private constructor(parts: {
    options: ResolvedOptions;
    lock: { release(): Promise<void> };
    versions: VersionSet;
    obsolete: ObsoleteTables;
    wal: WriteAheadLog;
  }) {
    this.options = parts.options;
    this.#lock = parts.lock;
    this.#versions = parts.versions;
    this.#obsolete = parts.obsolete;
    this.#wal = parts.wal;
    this.health = new Health(parts.options.log, parts.options.stopped);
    this.cache = new BlockCache(parts.options.blockCacheBytes, parts.options.detachedBytesMin);
    const pool = new BlockBufferPool(this.#snapshots, this.cache);
    this.inlineReader = new InlineBlockReader(this.cache, pool);
    this.#loads = new Loads(this.cache, pool, () => parts.options.tasks.long.yield(), parts.options.shares?.blockReads);
    this.#view = new LiveView(parts.options, parts.versions, parts.wal, () => this.#changed());
    this.#scanner = new TombstoneScanner(this, this.#view, this.#snapshots);
    this.#transientFilters = new TransientFilters(
      parts.options.transientFamily,
      () => this.#view.current.version,
      this.#loads,
      this.health,
    );
    const reads = new BackgroundReads(this, this.#view, this.#loads);
    this.readInBackground = reads.run;
    this.share = reads.share;
    const newFileNumber = (): number => this.#versions.newFileNumber();
    this.#context = { options: this.options, newFileNumber, health: this.health };
    this.#runner = new MergeRunner({
      options: this.options,
      newFileNumber,
      applyFiltered: (batch) => this.#writes.applyFiltered(batch),
      waitForFlush: () => this.#flusher.upTo(this.sequence),
    });
    this.#flusher = new Flusher({
      context: this.#context,
      runner: this.#runner,
      memtables: () => this.#view.memtables,
      snapshots: () => this.#snapshots.sequences(),
      flushedSequence: () => this.#versions.flushedSequence,
      install: (edit, flushed) => this.#installFlush(edit, flushed),
      flushed: () => this.#compactor.schedule(),
    });
    this.#writes = new WritePath(parts.versions.lastSequence, {
      view: this.#view,
      flusher: this.#flusher,
      snapshots: this.#snapshots,
      scanner: this.#scanner,
      log: parts.wal,
    });
    this.#levelLock = new LevelLock(this.health);
    this.#compactor = new Compactor({
      context: this.#context,
      lock: this.#levelLock,
      flushedSequence: () => this.#versions.flushedSequence,
      runner: this.#runner,
      current: () => this.#versions.current,
      snapshots: () => this.#snapshots.sequences(),
      install: (edit) => this.#commit(edit),
      syncFiltered: () => this.#wal.sync(),
      flushFiltered: async () => {
        if (this.#writes.filteredSequence > this.persistedSequence) await this.flush({ inBackground: true });
      },
      writtenBytes: () => this.#writes.writtenBytes,
      idle: () => this.#writes.flushFiltered(),
      failed: (error) => this.health.backgroundFailed('compaction', error),
    });
    this.#kept = new KeptFiles(this.options);
    this.damage = new Damage({
      ...this.#context,
      kept: this.#kept,
      mergeIn: (file) => this.#compactor.mergeIn(file),
      view: () => this.#view.current,
      commit: (edit) => this.#commit(edit, REVEALING),
      exclusively: (work) => this.#levelLock.hold(work).then(() => this.#compactor.schedule()),
      during: (work) => this.#loads.during(work),
    });
    this.health.onCorruption = (error) => void this.damage.report(error);
  }

  /** Opens or creates the engine in `options.directory`, which is locked until `close`. */
  static async open(given: LsmOptions): Promise<LsmEngine> {
    const options = resolveOptions(given);
    if (options.policy !== undefined) rememberPolicy(options.policy.module);
    const { disk, directory } = options;
    await makeOwnDirectory(disk, directory);
    const lock = await disk.lock(directory);
    let opened: VersionSet | undefined;
    try {
      const obsolete = new ObsoleteTables();
      const versions = await VersionSet.open(disk, directory, (file) => obsolete.add(file));
      opened = versions;
      obsolete.forget();
      options.levelSizes.opened(versions.current);
      const wal = new WriteAheadLog(disk, directory, () => versions.newFileNumber());
      const engine = new LsmEngine({ options, lock, versions, obsolete, wal });
      await engine.#kept.bringBack(versions.current);
      // If the metadata is lost, the directory is still unchanged.
      await engine.damage.restoreMirrored();
      await engine.#kept.restart(versions);
      engine.#view.drop(0, false);
      if (versions.damage !== undefined) engine.damage.counts.corruptFiles++;
      await engine.#replay();
      await engine.damage.checkSizes();
      engine.#transientFilters.renew();
      // Resume pending compactions now, because there may never be another write to trigger them.
      // With leftovers, the manifest may yet turn out to be outdated, and clearing them resumes compactions.
      if (!engine.#kept.hasLeftovers) options.tasks.defer(() => engine.#compactor.schedule());
      return engine;
    } catch (error) {
      options.arenas.close();
      await opened?.close();
      await lock.release();
      throw error;
    }
  }

  get sequence(): number {
    return this.#writes.sequence;
  }

  get persistedSequence(): number {
    return this.#versions.flushedSequence;
  }

  /** Whether the previous process has stopped in the middle of a flush or a compaction. */
  get wasInterrupted(): boolean {
    return this.#kept.hadLeftovers;
  }

  /** The current set of SST files, for inspection and tests. */
  get version(): Version {
    return this.#versions.current;
  }

  write(batch: WriteBatch): number {
    this.health.check();
    if (batch.hasRangeDeletions) this.options.onRangeDeletion?.();
    return this.#writes.write(batch);
  }

  snapshot(): EngineSnapshot {
    this.health.check();
    const snapshot = this.#snapshots.take(this, this.#view.current, this.sequence);
    return this.options.lends ? new BorrowedSnapshot(snapshot) : snapshot;
  }

  /** @internal Called when a snapshot is disposed. */
  released(snapshot: LsmSnapshot): void {
    this.#snapshots.remove(snapshot);
    this.#removeObsolete();
  }

  async load(miss: BlockMiss): Promise<void> {
    this.health.check();
    this.#runner.statistics.blockLoads++;
    await this.#loads.run(miss).catch(async (error) => {
      throw isCorruption(error) ? await this.damage.report(error) : error;
    });
    this.health.check();
  }

  /** Returns counters since the engine was opened, and its current resource usage. */
  stats(): EngineStats {
    const { statistics, rate } = this.#runner;
    const { arenas, disk } = this.options;
    return {
      ...statistics,
      writesRejected: this.#view.refused,
      rateWaits: rate.waits,
      snapshots: this.#snapshots.count,
      cacheUsedBytes: this.cache.usedBytes,
      memtableBytes: this.signals().memtableBytes,
      memtableFreeBytes: arenas.freeBytes,
      openFiles: disk.openFiles,
      fileOpens: disk.opens,
      fileReads: disk.reads,
      ...holdingsOf(this.version, this.#obsolete.blobs),
    };
  }

  approximateStats(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): RangeStats {
    this.health.check();
    return rangeStatsOf(this.#view.current, cf, start, end, fromIndexes);
  }

  async measureRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<RangeStats> {
    using _keepsView = this.snapshot();
    const pause = (): Promise<void> => this.options.tasks.background.yield().then(() => this.health.check());
    const stats = measureRange(this.#view.current, cf, start, end, pause);
    return await this.#loads.during(stats).catch((error) => this.health.rethrow(error));
  }

  approximateSplitKeys(cf: ColumnFamily, pieceBytes: number, start?: Uint8Array, end?: Uint8Array): Uint8Array[] {
    this.health.check();
    return splitKeysOf(this.#versions.current, cf, pieceBytes, start, end);
  }

  /** Returns the properties of every SST file that overlaps `[start, end)`, including those added by collectors. */
  async tableProperties(
    cf: ColumnFamily,
    start?: Uint8Array,
    end?: Uint8Array,
  ): Promise<ReadonlyMap<string, Uint8Array>[]> {
    this.health.check();
    const properties = propertiesOf(this.#versions.current, cf, start, end);
    return await this.#loads.during(properties).catch((error) => this.health.rethrow(error));
  }

  /** The size of all SST files and of the blob values that they reference. */
  get storedBytes(): number {
    return bytesWithBlobs([...this.version.files()]);
  }

  /** Estimates how much of {@link storedBytes} a full compaction would free. It does not see unflushed writes. */
  async estimateGarbageBytes(): Promise<number> {
    this.health.check();
    const survey = this.#compactor.reclaimer.survey.run(this.version);
    return (await this.#loads.during(survey).catch((error) => this.health.rethrow(error))).garbageBytes;
  }

  /** Changes the blob settings, starting with the next flush or compaction. */
  setBlobs(changes: Partial<BlobSettings>): void {
    this.options.blobs = { ...this.options.blobs, ...changes };
    this.#compactor.schedule();
  }

  /** Changes the settings of the compactions that start from now on. */
  setCompaction(
    changes: Required<Pick<LsmOptions, 'levelBaseBytes' | 'tableBytes' | 'garbage' | 'compactionsMax'>>,
  ): void {
    Object.assign(this.options, changes);
    this.options.levelSizes.setBaseBytes(changes.levelBaseBytes);
    this.#compactor.schedule();
  }

  signals(): EngineSignals {
    return signalsOf(this.#view.current, this.options);
  }

  /** Sets the write rate limit of flushes and compactions. 0 means unlimited. */
  setRateBytesPerSec(bytesPerSec: number): void {
    this.#runner.rate.set(bytesPerSec);
  }

  async flush({ inBackground = false }: { readonly inBackground?: boolean } = {}): Promise<void> {
    this.health.check();
    const flushed = this.#flusher.all(this.sequence, () => this.#view.rotate());
    await (inBackground ? flushed : this.#runner.rate.hurry(flushed));
    this.#compactor.schedule();
  }

  /** Compacts the range into the deepest level that overlaps it, applying the compaction filter. */
  async compactRange(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): Promise<void> {
    await this.flush();
    await this.#compactor.compactRange(cf, start === undefined ? '' : latin1(start), end && latin1(end));
  }

  /**
   * Replaces the named SST and blob files, the manifest and the write-ahead logs with new files. An old file is deleted
   * when no snapshot reads it any more.
   */
  async replaceFiles(names: readonly string[]): Promise<void> {
    const numbers = names.flatMap((name) => numberOfName(originalName(name))?.number ?? []);
    await this.#compactor.replaceFiles(new Set(numbers), 'request');
    await this.flush();
    await this.#levelLock.hold(async () => {
      await this.#versions.restart(() => this.#view.drop(0, false));
      await this.#obsolete.sweep(this.options, this.cache);
    });
  }

  /**
   * Uses the policy to estimate the garbage in each SST file, and starts compactions where they are worthwhile. Call it
   * periodically and whenever the policy's settings change.
   */
  async collectGarbage(): Promise<void> {
    this.health.check();
    // A range deletion frees space only after its flush, and may be the last write for a long time.
    const hasRangeDeletion = this.#view.current.memtables.some(({ tombstones }) =>
      tombstones.some(({ empty }) => !empty),
    );
    // The flusher reports a failure. On a full disk, the SST files are still worth checking.
    if (hasRangeDeletion) await this.flush({ inBackground: true }).catch(ignoreFault);
    if (this.health.closed) return;
    await this.#loads.during(this.#compactor.collectGarbage()).catch((error) => this.health.rethrow(error));
    this.#removeObsolete();
    // A survey may be the last reader of files that were compacted meanwhile.
    void this.#compactor.reclaimer.running?.then(() => this.#removeObsolete());
  }

  /** Resolves when no compaction is due; for tests and tools. */
  async settle(): Promise<void> {
    this.#compactor.schedule();
    await this.#compactor.reclaimer.running;
    await this.#levelLock.idle();
    this.health.check();
  }

  /**
   * Deletes every SST file that is entirely within `[start, end)`, which frees its space immediately. Keys in other
   * files and in memtables remain. Use it only on ranges that are no longer read or written, because older versions of
   * the deleted keys may reappear.
   */
  async deleteFilesInRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void> {
    this.health.check();
    const edit = (current: Version): VersionEdit | undefined => removalWithin(current, cf, latin1(start), latin1(end));
    await this.#levelLock.hold(() => this.#commit(edit, REVEALING));
  }

  /**
   * Ingests SST files written by Tessera or RocksDB's SstFileWriter, in one edit. Their keys are newer than every write
   * before the call and older than every write after it. Each file is verified (unless it is `checked`) and then
   * hard-linked, or copied if it is on another file system. Memtables are flushed first.
   */
  async ingest(tables: readonly ExternalSst[]): Promise<void> {
    this.health.check();
    const ingestion = new SstIngestion(this.#context, tables);
    await ingestion.prepare();
    const install: LevelChange<void> = async (merging) => {
      // Flush everything written so far. Later writes are newer than the ingested keys.
      if (!(this.#view.memtables[0] as Memtable).empty) this.#view.rotate();
      const before = this.sequence;
      this.#writes.sequence += tables.length;
      using _barrier = this.#flusher.holdAfter(before);
      await this.#flusher.upTo(before).catch((error) => ingestion.abandon(error));
      const isEarlier = (memtable: Memtable): boolean => !memtable.empty && memtable.firstSequence <= before;
      assert(!this.#view.memtables.some(isEarlier), 'writes before an ingestion are flushed before it');
      // The version set now owns the files, and keeps them while it is unknown whether the edit is durable.
      await this.#commit((current) => ingestion.edit(current, before + 1, merging), REVEALING);
    };
    await this.#levelLock.hold(install, (merging) => ingestion.mayRunDuring(merging, this.version));
    this.#compactor.schedule();
  }

  async close(): Promise<void> {
    if (this.health.closed) return;
    this.health.closed = true;
    this.#runner.cancel();
    // Wait for loads first: a load can reopen its file, and garbage estimation can start a compaction.
    await this.#loads.ended();
    await this.#compactor.reclaimer.running;
    await this.#levelLock.idle();
    await this.#flusher.running?.catch(() => {});
    await this.damage.mirror.idle();
    await this.#kept.idle();
    await this.#wal.close();
    // Delete files replaced by a flush or compaction that has just finished, while the directory is still locked.
    await this.#obsolete.sweep(this.options, this.cache);
    await this.options.disk.close();
    this.options.arenas.close();
    await this.#versions.close();
    await this.#lock.release();
  }

  /** Makes an edit durable, installs it, and drops the oldest `flushed` memtables. */
  async #commit(
    makeEdit: (current: Version) => VersionEdit | undefined,
    { flushed = 0, revealing = false } = {},
  ): Promise<void> {
    const checked = (current: Version): VersionEdit | undefined => {
      const edit = makeEdit(current);
      const changesLevels = edit !== undefined && (edit.removed.length > 0 || (flushed === 0 && edit.added.length > 0));
      assert(!changesLevels || this.#levelLock.isHeld, 'only a flush changes the levels without their lock');
      return edit;
    };
    await this.#versions.commit(checked, () => this.#view.drop(flushed, revealing));
    void this.damage.versionChanged();
    this.#removeObsolete();
  }

  async #installFlush(edit: VersionEdit, flushed: number): Promise<void> {
    // The range deletions that are flushed make their ranges known again, in the same edit.
    const withLost = ({ lost }: Version): VersionEdit =>
      lost.length === 0
        ? edit
        : { ...edit, lost: stillLost(lost, this.#view.memtables.slice(-flushed), this.sequence) };
    await this.#commit(withLost, { flushed });
    for (const { file } of edit.added) this.options.levelSizes.flushed(file.cf, file.sizeBytes);
    await this.#wal.removeBelow(this.#versions.logNumber);
  }

  #changed(): void {
    this.#scanner.renew();
    this.#transientFilters.renew();
    this.#removeObsolete();
  }

  #removeObsolete(): void {
    // After `close`, another engine may own the directory.
    if (!this.health.closed) void this.#obsolete.sweep(this.options, this.cache);
  }

  /** Replays the unflushed deletions of compaction filters, and flushes them. */
  async #replay(): Promise<void> {
    const batches = await this.#wal.recover(this.#versions);
    if (!this.#wal.hasFiles) return;
    this.#writes.replay(batches);
    await this.flush();
    // Remove the old logs, which are now flushed. A log with a torn tail must not be found before a newer log.
    const { logNumber } = this.#view.memtables[0] as Memtable;
    await this.#commit(() => ({ added: [], removed: [], logNumber }));
    await this.#wal.removeBelow(logNumber);
  }
}
