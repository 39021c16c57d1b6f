/**
 * Monitors free disk space, so that the store rejects writes before the disk is completely full, as TiKV does
 * (`init_storage_stats_task`). Raftstore (`disk-space.ts`) and PD decide how to react to a full disk. This file
 * measures the space and reclaims some: it flushes memtables, which lets the raft log be truncated, and compacts SST
 * files that contain much garbage.
 */
import { describeError, formatSize, type Logger, SerialQueue } from '@tessera/base';
import type { DiskReport } from '@tessera/codec/store-report';
import { type KvEngine, LsmEngine } from '@tessera/engine';
import {
  type Clock,
  type Disk,
  isNoSpace,
  type Machine,
  PeriodicTask,
  placeholderBytesFor,
  reserveOf,
  type SpacePlaceholder,
  type SpaceUsage,
  usageOfSpace,
} from '@tessera/env';
import type { RaftStoreApi } from '@tessera/raftstore';
import { DATA_FAMILIES } from '@tessera/storage';
import type { ConfigKey, StoreConfig } from '../../config/items.ts';

/** The interval between two checks, as in TiKV. */
const CHECK_MS = 1000;
/** The interval when free space is close to the reserve. A fast disk writes about 20 MB in this time. */
const CHECK_NEAR_MS = 100;
const NEAR_RESERVES = 4;
/**
 * The share of the reserve that compactions must leave free. They may use the rest temporarily, because they eventually
 * free space.
 */
const COMPACTION_LEAVES = 0.25;
/** The minimum interval between two attempts to reclaim space. Each one flushes and inspects all SST files. */
const RECLAIM_MS = 10_000;
/** The minimum reserve in raft log segments, if the disk is large enough. A segment is allocated all at once. */
const RESERVED_SEGMENTS = 4;
/** The log message for releasing part of the placeholder file. */
export const PLACEHOLDER_GIVEN = 'the disk is full: released part of the space placeholder file';
const USAGE_NAMES = ['normal', 'almost full', 'already full'] as const;

export interface DiskGuardOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  /** Identifies the file system for the console, which counts a disk once even if several stores share it. */
  readonly machine?: Machine | undefined;
  readonly log: Logger;
  readonly config: StoreConfig;
  readonly engine: KvEngine;
  readonly store: RaftStoreApi;
  readonly placeholder: SpacePlaceholder;
}

export class DiskGuard {
  capacityBytes = 0;
  availableBytes = 0;
  /** The space that is kept free on the data disk. */
  reserveBytes = 0;
  /** The whole file system of the data, regardless of `raftstore.capacity`. */
  fileSystem: DiskReport | undefined;
  #fileSystemId: number | undefined;
  /** The size of the data at the last check. An estimate visits every SST file and samples the memtables, so a check makes only one. */
  #dataBytes = 0;
  readonly #options: DiskGuardOptions;
  /** The directories of the engine and of the raft log, which may be on different file systems. */
  #paths = { data: '', raft: '' };
  readonly #ticks: PeriodicTask;
  readonly #checks = new SerialQueue();
  #reclaimedMs = Number.NEGATIVE_INFINITY;
  /** The part of the placeholder that this process leaves for the next startup. */
  #keptBytes: number;
  /** The usage state that was last logged. */
  #loggedUsage: SpaceUsage = 0;
  /** The last flush failed for lack of disk space, and the usage has not been normal since. */
  #flushWaits = false;
  #closed = false;

  constructor(options: DiskGuardOptions) {
    this.#options = options;
    const intervalMs = (): number => (this.#isNear ? CHECK_NEAR_MS : CHECK_MS);
    this.#ticks = new PeriodicTask(options.clock, intervalMs, () => this.#checks.run(() => this.#check()));
    this.#keptBytes = options.placeholder.sizeBytes / 2;
  }

  get usage(): SpaceUsage {
    return this.#options.store.space.usage as SpaceUsage;
  }

  get placeholderBytes(): number {
    return this.#options.placeholder.sizeBytes;
  }

  /** Returns the size of the data in SST files and memtables. */
  usedBytes(): number {
    let bytes = 0;
    for (const cf of DATA_FAMILIES) bytes += this.#options.engine.approximateStats(cf).sizeBytes;
    return bytes;
  }

  /** Data that is only in memtables already counts as used disk space. */
  get #unflushedBytes(): number {
    return Math.min(this.#dataBytes, this.#options.engine.signals().memtableBytes);
  }

  /** Resolves after the first check. Checks then continue until `parts` is disposed. */
  async start(parts: AsyncDisposableStack): Promise<void> {
    parts.defer(() => this.#close());
    const { disk, config } = this.#options;
    const dataDir = config['storage.data-dir'];
    const existing = async (path: string): Promise<string> => ((await disk.stat(path)) === undefined ? dataDir : path);
    const data = await existing(`${dataDir}/db`);
    this.#paths = { data, raft: await existing(config['raft-engine.dir'] || `${dataDir}/raft-engine`) };
    if (this.#options.machine !== undefined) this.#fileSystemId = await this.#options.machine.fileSystemId(data);
    await this.#check();
    if (!this.#closed) this.#ticks.start();
  }

  /** Checks without waiting for the timer, so that the placeholder follows data that has just shrunk. */
  async checkNow(): Promise<void> {
    if (!this.#closed) await this.#checks.run(() => this.#check());
    if (!this.#closed) this.#ticks.start();
  }

  /** Resolves when the running check has finished. */
  async #close(): Promise<void> {
    this.#closed = true;
    this.#ticks.stop();
    await this.#checks.idle();
  }

  /** Whether one second of writes, or a compaction, could reach the reserve. */
  get #isNear(): boolean {
    return this.availableBytes < NEAR_RESERVES * this.reserveBytes;
  }

  /** Never rejects. If the check fails, the previous state remains in effect. */
  async #check(): Promise<void> {
    const { log, store } = this.#options;
    if (store.stopped) return;
    try {
      const usage = await this.#measure();
      if (this.#closed || store.stopped) return;
      if (usage !== this.#loggedUsage) this.#logUsage(usage);
      const { engine } = this.#options;
      store.space.measured(usage, this.availableBytes - this.#unflushedBytes, this.reserveBytes);
      if (engine instanceof LsmEngine) {
        engine.options.freeBytesMin = this.#isNear ? this.reserveBytes * COMPACTION_LEAVES : 0;
      }
      if (usage === 0) {
        this.#flushWaits = false;
        await this.#adjustPlaceholder();
      } else this.#reclaim();
      if (store.raftLog.waitsForSpace || this.#flushWaits) await this.#givePlaceholder();
    } catch (error) {
      log.warn?.('disk space check failed', { error: describeError(error) });
    }
  }

  async #measure(): Promise<SpaceUsage> {
    const { disk, config, store, placeholder } = this.#options;
    const { totalBytes, freeBytes } = await disk.space(this.#paths.data);
    const raft = await disk.space(this.#paths.raft);
    if (this.#fileSystemId !== undefined) this.fileSystem = { id: this.#fileSystemId, totalBytes, freeBytes };
    this.#dataBytes = this.usedBytes();
    const limitBytes = config['raftstore.capacity'];
    this.capacityBytes = limitBytes === 0 ? totalBytes : Math.min(limitBytes, totalBytes);
    this.availableBytes = Math.max(0, Math.min(freeBytes, this.capacityBytes - this.#dataBytes));
    const ownBytes = this.#dataBytes + store.raftLog.totalBytes + placeholder.sizeBytes;
    this.reserveBytes = this.#reserve('storage.reserve-space', this.capacityBytes, this.availableBytes + ownBytes);
    const ofData = usageOfSpace(this.availableBytes - this.#unflushedBytes, this.reserveBytes);
    const raftReserve = this.#reserve('storage.reserve-raft-space', raft.totalBytes, raft.freeBytes + ownBytes);
    return Math.max(ofData, usageOfSpace(raft.freeBytes, raftReserve)) as SpaceUsage;
  }

  #reserve(key: ConfigKey & `storage.reserve-${string}`, capacityBytes: number, spaceBytes: number): number {
    const { config } = this.#options;
    return reserveOf({
      wantedBytes: config[key],
      isConfigured: config.configuredKeys.includes(key),
      leastBytes: RESERVED_SEGMENTS * config['raft-engine.target-file-size'],
      capacityBytes,
      spaceBytes,
    });
  }

  #logUsage(usage: SpaceUsage): void {
    const { log } = this.#options;
    const fields = {
      // This part of the available space is already needed for the next flush.
      unflushed: formatSize(this.#unflushedBytes),
      available: formatSize(this.availableBytes),
      reserve: formatSize(this.reserveBytes),
      capacity: formatSize(this.capacityBytes),
      directory: this.#paths.data,
    };
    const text = `disk usage ${USAGE_NAMES[this.#loggedUsage]} -> ${USAGE_NAMES[usage]}`;
    const isFuller = usage > this.#loggedUsage;
    this.#loggedUsage = usage;
    if (isFuller) log.warn?.(`${text}: writes are rejected with DiskFull`, fields);
    else log.info?.(text, fields);
  }

  async #adjustPlaceholder(): Promise<void> {
    const { placeholder } = this.#options;
    const wanted = placeholderBytesFor(this.#dataBytes, this.reserveBytes);
    if (this.availableBytes - (wanted - placeholder.sizeBytes) <= 2 * this.reserveBytes) return;
    await placeholder.settle(wanted);
    this.#keptBytes = placeholder.sizeBytes / 2;
  }

  /**
   * Releases part of the placeholder when the reserve has been used up, either by other processes or by writes that are
   * always allowed. Deletions also need space before they free any. Half of the placeholder is for them, and the rest
   * is for the next startup.
   */
  async #givePlaceholder(): Promise<void> {
    const { log, placeholder } = this.#options;
    if (placeholder.sizeBytes <= this.#keptBytes) return;
    const gaveBytes = await placeholder.give();
    // Retry the flush immediately, while the released space is still free.
    if (this.#flushWaits) this.#reclaimedMs = Number.NEGATIVE_INFINITY;
    log.warn?.(PLACEHOLDER_GIVEN, { size: formatSize(gaveBytes), left: formatSize(placeholder.sizeBytes) });
  }

  /** Reclaims space in the background. This may fail on a full disk and succeed on a later attempt. */
  #reclaim(): void {
    const { clock, engine, log } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#reclaimedMs < RECLAIM_MS) return;
    this.#reclaimedMs = nowMs;
    const work = async (): Promise<void> => {
      if (engine.persistedSequence < engine.sequence) await engine.flush();
      if (engine instanceof LsmEngine) await engine.collectGarbage();
    };
    this.#flushWaits = false;
    work().catch((error) => {
      this.#flushWaits = isNoSpace(error);
      if (!this.#closed) log.warn?.('failed to reclaim disk space', { error: describeError(error) });
    });
  }
}
