/**
 * Keeps the directory of an embedded database proportional to its live data. The usual triggers of log truncation and
 * compaction suit a server: they wait for timers, for thousands of entries and for hundreds of megabytes. This class
 * measures bytes instead, and does the work when it is called.
 *
 * For L bytes of live data, it leaves at most 1.5 L + 3 MiB in the engine. The Raft log keeps 3 MiB plus a sixteenth of
 * the engine's size, and a preallocated segment of up to twice that.
 */

import { CF, LsmEngine, runRead } from '@tessera/engine';
import type { Replication } from '../../core/raft/replication.ts';
import type { ThresholdKeeper } from '../../core/raft/threshold-keeper.ts';
import type { DiskGuard } from '../../core/resources/disk-guard.ts';
import type { ServiceHost } from '../../core/service-host.ts';

const SLACK_BYTES = 3 * 1024 * 1024;
const LOG_SHARE = 1 / 16;
/** Garbage of this fraction of the live data triggers a full compaction, which then writes two bytes per byte freed. */
const GARBAGE_SHARE = 0.5;
/** With more live data, a full compaction would delay others for too long, and the usual triggers are effective. */
const LIVE_BYTES_MAX = 256 * 1024 * 1024;
/** The default compaction trigger. From here on, every short run would start a compaction and abandon it. */
const LEVEL0_FILES_MAX = 4;
/** After this many engine writes since the last pass, the log keeps its large segments, which it would need again. */
const BUSY_WRITES = 100_000;

export interface SpaceReclaimerParts extends Replication {
  readonly engine: LsmEngine;
  readonly space: DiskGuard;
  readonly thresholds: ThresholdKeeper;
}

export function openSpaceReclaimer({ replication }: ServiceHost, space: DiskGuard): SpaceReclaimer | undefined {
  const { engine } = replication;
  if (!(engine instanceof LsmEngine)) return undefined;
  return new SpaceReclaimer({ ...replication, engine, space });
}

export class SpaceReclaimer {
  readonly #parts: SpaceReclaimerParts;
  #sequence: number;
  /** The size after the last full compaction that freed little, as happens while a snapshot is open. */
  #fruitlessBytes = 0;
  /** The value of {@link writtenBytes} when memory was last released. */
  #releasedBytes = 0;
  #safePoint = 0n;
  #isCompacting = false;

  constructor(parts: SpaceReclaimerParts) {
    this.#parts = parts;
    this.#sequence = parts.engine.sequence;
  }

  /** The size of the application's writes since the store started. */
  get writtenBytes(): number {
    return this.#parts.store.written.bytes;
  }

  /** Whether enough was written since memory was last released to make that worthwhile again. */
  get hasBurst(): boolean {
    return this.writtenBytes - this.#releasedBytes > SLACK_BYTES;
  }

  /** The safe point that the last pass has applied. */
  get safePoint(): bigint {
    return this.#safePoint;
  }

  async hasLocks(): Promise<boolean> {
    const { engine } = this.#parts;
    using snapshot = engine.snapshot();
    return await runRead(engine, snapshot, () => {
      using locks = snapshot.iterator(CF.lock, {});
      locks.seekToFirst();
      return locks.valid;
    });
  }

  awaitsSafePoint(): Promise<boolean> {
    return this.#parts.thresholds.isBehind();
  }

  get hasLargeLog(): boolean {
    const { raftLog, engine } = this.#parts;
    return raftLog.totalBytes > SLACK_BYTES + LOG_SHARE * engine.storedBytes;
  }

  /** Whether the previous process may have exited without its last pass. */
  get hasMissedPass(): boolean {
    return this.hasLargeLog || this.#parts.hasReplayed;
  }

  /** Whether a pass is compacting garbage, and the previous process has exited during a compaction too. */
  get isRepeatingCompaction(): boolean {
    return this.#isCompacting && this.#parts.engine.wasInterrupted;
  }

  /** False if the directory is so small that a pass would do nothing. */
  get mayHaveWork(): boolean {
    const { engine } = this.#parts;
    return (
      this.hasLargeLog ||
      engine.storedBytes > SLACK_BYTES ||
      Math.max(...engine.signals().level0Files) >= LEVEL0_FILES_MAX
    );
  }

  /**
   * Runs one pass. Passes must not overlap. With `isIdle`, the caller guarantees that no reader relies on a cached
   * safe point, so PD's current one applies without the usual delay, and the pass also waits for other compactions.
   */
  async run(isIdle: boolean): Promise<void> {
    const { engine, store, gc, space } = this.#parts;
    // On a nearly full disk, the disk guard decides what to reclaim.
    if (store.stopped || store.space.isTight) return;
    const isBusy = !isIdle && engine.sequence - this.#sequence > BUSY_WRITES;
    this.#sequence = engine.sequence;
    if (isIdle) gc.advance(await this.#parts.thresholds.refresh());
    this.#safePoint = gc.safePoint;
    if (this.hasLargeLog && !isBusy) await store.gc.emptyLog();
    const sizeBytes = engine.storedBytes;
    if (sizeBytes > SLACK_BYTES && sizeBytes !== this.#fruitlessBytes && (await this.#isWorthCompacting(isIdle))) {
      this.#isCompacting = true;
      // Collecting versions in the write CF deletes their values in the default CF.
      for (const cf of [CF.write, CF.default, CF.lock]) await engine.compactRange(cf);
      this.#isCompacting = false;
      if (sizeBytes - engine.storedBytes < SLACK_BYTES / 2) this.#fruitlessBytes = engine.storedBytes;
      if (this.hasLargeLog && !isBusy) await store.gc.emptyLog();
    }
    if (!isIdle) return;
    await engine.collectGarbage();
    await engine.settle();
    await space.checkNow();
  }

  /** Runs `pass`, and leaves the memtables and raft entries of earlier writes to the next garbage collection. */
  async releasingMemory(pass: () => Promise<void>): Promise<void> {
    const { engine, raftLog, store } = this.#parts;
    this.#releasedBytes = this.writtenBytes;
    // The load has ended, however high it was.
    this.#sequence = engine.sequence;
    using _ = engine.options.arenas.suspend();
    await pass();
    if (store.stopped || store.space.isTight) return;
    await engine.flush();
    raftLog.evictCache();
  }

  async #isWorthCompacting(isIdle: boolean): Promise<boolean> {
    const { engine } = this.#parts;
    // The estimate does not see the deletions and new versions in memtables.
    if (isIdle) await engine.flush();
    const garbageBytes = await engine.estimateGarbageBytes();
    const liveBytes = engine.storedBytes - garbageBytes;
    return liveBytes <= LIVE_BYTES_MAX && garbageBytes > SLACK_BYTES + GARBAGE_SHARE * liveBytes;
  }
}
