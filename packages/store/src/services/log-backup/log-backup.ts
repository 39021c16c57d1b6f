/**
 * A store's part of a log backup. Every commit in the regions that it leads reaches the task's storage within
 * `log-backup.max-flush-interval`.
 *
 *   task in PD -> for each led region: a scan from the checkpoint, then all applied entries (region-log.ts)
 *   flush: a quorum confirms each resolved timestamp -> files and metadata (log-files.ts) -> region checkpoints
 *
 * The store keeps none of this on disk. Changes that are lost in a crash, a leader change, a split or a failed write
 * are after the task's checkpoint, so the next leader's scan finds them. GC does not pass the checkpoint
 * (checkpoints.ts). Ingested versions can be older, so the scan also logs the ranges that the history records list.
 * If the hold on GC has expired and the scan would need collected history, the log ends with a gap instead.
 *
 * A store writes nothing until it knows that the log is on the cluster's timeline.
 */
import { assert, describeError, ignoreFault, type KeyRange, type Logger, overlapOf } from '@tessera/base';
import { earlierTs, keyAtBoundary } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import {
  type Clock,
  type Disk,
  endsWithin,
  type MemoryShare,
  type Random,
  RateLimiter,
  sleep,
  type Tasks,
  type Timer,
} from '@tessera/env';
import { forkText, type HistoryRecords, type RangeDeletion, type Restart } from '@tessera/history';
import type { PdClient } from '@tessera/pd-client';
import { LOG_FORKED, LOG_GAP } from '@tessera/pd-client/log-task-keys';
import { Context } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { Observer, RaftStoreApi, RegionKv, Replica } from '@tessera/raftstore';
import { flashbackContext, type GcThreshold } from '@tessera/storage';
import { FailureLog, type Isolated, isolate } from '../../core/common/isolation.ts';
import type { IngestionLog } from '../../core/history/ingestion-recorder.ts';
import { type LoggedRange, overlapsRegion } from '../../core/history/range-deleter.ts';
import { holdRegion } from '../../core/raft/region-read.ts';
import type { ResolvedTs } from '../resolved-ts/resolved-ts.ts';
import type { LogBackupMetrics, LogBackupState } from './log-backup-metrics.ts';
import { greatestTs, type LogFiles, leastTs, openLogFiles } from './log-files.ts';
import { logIngestion } from './log-ssts.ts';
import {
  isSameTask,
  isCurrent as isTaskCurrent,
  isWanted,
  type LogTask,
  readTask,
  reportLogError,
} from './log-task.ts';
import { type RawClock, settledWithRaw } from './raw-clock.ts';
import { type LoggedChanges, RegionLog } from './region-log.ts';
import { scanRegion } from './region-scan.ts';

export interface LogBackupConfig {
  enable: boolean;
  flushIntervalMs: number;
  checkpointIntervalMs: number;
  /** The size of buffered changes that triggers an early flush. */
  bufferBytes: number;
  scanBytesPerSecond: number;
}

export interface LogBackupOptions {
  /** Records the buffered changes. */
  readonly memory: MemoryShare;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly random: Random;
  readonly log: Logger;
  /** The disk for a log storage that is a local directory. */
  readonly disk: Disk;
  readonly pd: PdClient;
  readonly history: HistoryRecords;
  readonly store: RaftStoreApi;
  readonly kv: RegionKv;
  readonly gcThreshold: GcThreshold;
  readonly resolvedTs: ResolvedTs;
  readonly config: Readonly<LogBackupConfig>;
  readonly metrics: LogBackupMetrics;
  /** Undefined in API V1, where raw keys have no versions and are not logged. */
  readonly rawClock: RawClock | undefined;
}

export interface FlushedRegion {
  readonly region: Region;
  readonly checkpoint: bigint;
}

const SCANS_AT_ONCE = 2;
/**
 * The buffer limit as a multiple of `bufferBytes`. It is reached if the storage is slow or unavailable. The buffers are
 * then discarded, and a later scan finds their changes.
 */
const BUFFERS_MAX = 4;
const RETRY_MS = 5000;
/** The longest time that a range deletion waits for the log. Client requests time out after about ten seconds. */
const DELETION_WAIT_MS = 2000;
const SCAN_POLL_MS = 20;
const FORKED_TEXT =
  'the log belongs to the earlier timeline. It can still be restored. Stop this log, start one in another location, ' +
  'and take a full backup. A schedule does that automatically';
const GAP_TEXT =
  'the log has a gap, because GC removed changes before they were logged. It restores the times up to its checkpoint. ' +
  'Stop this log, start one in another location, and take a full backup. A schedule does that automatically';

export class LogBackup implements Observer, Isolated, IngestionLog {
  readonly #options: LogBackupOptions;
  readonly #regions = new Map<number, RegionLog>();
  readonly #waiting = new Set<number>();
  readonly #limiter: RateLimiter;
  #scans = 0;
  #files: LogFiles | undefined;
  /** Resolves when the timeline of `#files` has been checked, with whether they may be written. */
  #timeline: Promise<boolean> | undefined;
  /** The ingestions in progress, which the checkpoints of their regions must not pass. */
  readonly #holds = new Set<{ readonly regionId: number; readonly ts: bigint }>();
  #hasEnded = false;
  #bytes = 0;
  #timer: Timer | undefined;
  #retry: Timer | undefined;
  #flushing: Promise<string | undefined> | undefined;
  #closed = false;
  readonly #failures: FailureLog;
  task: LogTask | undefined;
  /** Called after a flush, with the regions whose checkpoints have advanced. */
  flushed: (task: LogTask, regions: readonly FlushedRegion[]) => void = () => {};

  constructor(options: LogBackupOptions) {
    this.#options = options;
    this.#failures = new FailureLog(options.log);
    this.#limiter = new RateLimiter(options.clock, options.config.scanBytesPerSecond);
  }

  /** Whether the task has stopped permanently, because its log is on another timeline or has a gap. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get state(): LogBackupState {
    let least: LogBackupState['least'];
    for (const [regionId, { checkpoint }] of this.#regions) {
      if (checkpoint > 0n && (least === undefined || checkpoint < least.checkpoint)) least = { regionId, checkpoint };
    }
    const [regions, waitingScans, scans, bytes] = [this.#regions.size, this.#waiting.size, this.#scans, this.#bytes];
    return { task: this.task, failing: this.#failures.isFailing, regions, waitingScans, scans, bytes, least };
  }

  /** Returns 0 before the region's first flush, and undefined if this store is not logging the region. */
  checkpointOf(regionId: number, regionVersion: number): bigint | undefined {
    const log = this.#regions.get(regionId);
    return log?.region.regionEpoch?.version === regionVersion ? log.checkpoint : undefined;
  }

  async rejectionOfSsts(regionId: number): Promise<string | undefined> {
    const { task } = this;
    const region = this.#options.store.replicas.get(regionId)?.region;
    if (task === undefined || region === undefined || this.#files !== undefined || !isWanted(task, region)) return;
    // Clients retry after this message. They give up after one that mentions the log backup.
    if (!(await isTaskCurrent(this.#options.pd, task).catch(ignoreFault)))
      return 'this store is waiting for a change of its task';
    const why = task.paused ? 'is paused: resume it first, or stop it' : 'cannot be written';
    return `cannot ingest SST files because the log backup "${task.name}" ${why}`;
  }

  holdCheckpoint(regionId: number, ts: bigint): Disposable {
    const hold = { regionId, ts };
    this.#holds.add(hold);
    return { [Symbol.dispose]: () => void this.#holds.delete(hold) };
  }

  async takeIngestion(regionId: number, range: KeyRange): Promise<number> {
    const { task } = this;
    const peer = this.#options.store.replicas.get(regionId);
    if (task === undefined || (peer !== undefined && !isWanted(task, peer.region))) return 0;
    try {
      if (peer === undefined) throw new Error('the region has left this store');
      await logIngestion(this.#options, await this.#writableFiles(), peer, range, task.checkpoint);
      return task.id;
    } catch (cause) {
      // The new scan finds the ingestion in the history records.
      this.#abortRegion(regionId, cause);
      const text = `the SST files were ingested, but could not be added to the log backup "${task.name}"`;
      throw new Error(text, { cause });
    }
  }

  /** Rejects unless the task that is running at the time of the call may be written. */
  async #writableFiles(): Promise<LogFiles> {
    const [files, task] = [this.#files, this.task];
    if (files === undefined || task === undefined) throw new Error('no log backup is running on this store');
    this.#timeline ??= this.#checkTimeline(files, task);
    if (!(await this.#timeline)) throw new Error(FORKED_TEXT);
    return files;
  }

  async #checkTimeline(files: LogFiles, task: LogTask): Promise<boolean> {
    const fork = await files.findFork(task.storedTs ?? task.checkpoint).catch((error: unknown) => {
      if (files === this.#files) this.#timeline = undefined;
      throw error;
    });
    if (fork !== undefined && files === this.#files) await this.stopAtFork(task, fork);
    return fork === undefined;
  }

  /** Stops writing the log of the task permanently, and resolves when PD has the reason. */
  async stopAtFork(task: LogTask, fork: Restart): Promise<void> {
    if (this.#end(task)) await this.#reportEnd(task, LOG_FORKED, `${forkText(fork)}, and ${FORKED_TEXT}`);
  }

  /** Stops writing the log of the task permanently, and records the gap in its storage and in PD. */
  async stopAtGap(task: LogTask): Promise<void> {
    if (!this.#end(task)) return;
    const mark = async (): Promise<boolean> => {
      await openLogFiles(this.#options, task.info).writeGap(task.storedTs ?? task.checkpoint);
      return true;
    };
    // The task may be stopped as soon as PD has the report, so the storage goes first if it is reachable.
    await endsWithin(
      this.#options.clock,
      RETRY_MS,
      this.#repeat(task, () => mark().catch(() => false)),
    );
    await this.#reportEnd(task, LOG_GAP, GAP_TEXT);
  }

  /** Returns false if the task has already ended, or has been replaced. */
  #end(task: LogTask): boolean {
    if (task.id !== this.task?.id || this.#hasEnded) return false;
    this.#stopWriting();
    this.#hasEnded = true;
    return true;
  }

  /** Nothing else tells the operator, so this is repeated until PD has it. */
  async #reportEnd(task: LogTask, errorCode: string, errorMessage: string): Promise<void> {
    const { pd, clock, store } = this.#options;
    this.#failures.report(
      0,
      errorCode === LOG_GAP ? 'the log backup has a gap' : 'the log backup is on another timeline',
      new Error(errorMessage),
    );
    await this.#repeat(task, () =>
      reportLogError(pd, task, { storeId: store.storeId, errorCode, errorMessage, happenAt: clock.wallMs() }),
    );
  }

  async #repeat(task: LogTask, attempt: () => Promise<boolean>): Promise<void> {
    while (this.task?.id === task.id && !this.#closed && !(await attempt())) await sleep(this.#options.clock, RETRY_MS);
  }

  /** Waits for the scans of all led regions, and then flushes. Returns whether the flush has succeeded. */
  async flushAll(): Promise<boolean> {
    this.#followRest();
    while (!this.#closed && this.#waiting.size + this.#scans > 0) await sleep(this.#options.clock, SCAN_POLL_MS);
    // A flush that is already running may have taken its changes too early.
    await this.#flushing;
    return !this.#closed && (await this.flush()) === undefined;
  }

  /**
   * Flushes the regions of a range that is about to be deleted, because a later scan would not find its versions.
   * Never rejects.
   */
  async flushRange(range: DataRange): Promise<LoggedRange> {
    const { task } = this;
    const { store, clock } = this.#options;
    if (task === undefined) return { checkpoint: 0n, isCurrent: false };
    let isCurrent = false;
    const regionIds = (): number[] =>
      [...store.replicas.all()]
        .filter(({ region, initialized }) => initialized && overlapsRegion(range, region) && isWanted(task, region))
        .map(({ region }) => region.id);
    const isScanning = (id: number): boolean =>
      store.replicas.get(id)?.isLeader === true && this.#regions.get(id)?.isScanned !== true;
    if (this.#files !== undefined && regionIds().length > 0) {
      const waited = Promise.withResolvers<void>();
      let isLate = false;
      const timer = clock.setTimer(DELETION_WAIT_MS, () => {
        isLate = true;
        waited.resolve();
      });
      const flush = async (): Promise<void> => {
        while (!isLate && !this.#closed && regionIds().some(isScanning)) await sleep(clock, SCAN_POLL_MS);
        // A flush that is already running may have taken its changes too early.
        await this.#flushing;
        const logs = regionIds().map((id) => (this.#regions.get(id)?.isScanned ? this.#regions.get(id) : undefined));
        isCurrent = (await this.flush()) === undefined && logs.every((log) => log?.isOver === false);
      };
      void flush().then(waited.resolve, waited.resolve);
      await waited.promise;
      timer.cancel();
    }
    const flushed = leastTs(regionIds().map((id) => this.#regions.get(id)?.checkpoint ?? 0n));
    return { checkpoint: greatestTs([flushed, task.checkpoint]), isCurrent };
  }

  /** Stores records of range deletions in the log. Rejects if the log storage cannot be written. */
  async writeDeletions(task: LogTask, deletions: readonly RangeDeletion[]): Promise<void> {
    if (task.id !== this.task?.id) throw new Error('the log backup task has been replaced');
    const files = await this.#writableFiles();
    await files.write({
      changes: [],
      deletions,
      flushTs: await this.#options.pd.getTimestamp(),
      resolvedTs: task.checkpoint,
    });
  }

  /** Discards all buffered changes. The regions are scanned again from the task's checkpoint. */
  abort(error: unknown): void {
    this.#dropAll();
    this.#tryAgain();
    void this.#reportError(error);
  }

  /** Applies the current state of the task in PD. */
  subscribe(task: LogTask | undefined): void {
    const before = this.task;
    this.task = task;
    if (task?.hasGap === true) {
      // With new credentials, the store records the gap again.
      if (!isSameTask(before, task)) this.#stopWriting();
      void this.stopAtGap(task);
      return;
    }
    const isUnchanged = isSameTask(before, task) && before?.paused === task?.paused;
    if (isUnchanged && task?.hasForked === true && before?.hasForked === false && this.#files !== undefined) {
      // Another store has found a fork.
      this.#timeline = undefined;
      this.#writableFiles().catch(() => {});
    }
    if (isUnchanged) return;
    this.#stopWriting();
    this.#failures.clearAll();
    if (task === undefined || task.paused || this.#closed) return;
    try {
      this.#files = openLogFiles(this.#options, task.info);
    } catch (error) {
      void this.#reportError(error);
      return;
    }
    this.#options.log.info?.('a log backup begins on this store', { task: task.name, since: task.checkpoint });
    this.#followRest();
    this.#arm();
    // A fork is reported now and not at the first flush, which repeats the check if it fails here.
    this.#writableFiles().catch(() => {});
  }

  #stopWriting(): void {
    this.#timer?.cancel();
    this.#dropAll();
    this.#files = undefined;
    this.#timeline = undefined;
    this.#hasEnded = false;
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#retry?.cancel();
    this.#limiter.close();
    this.#dropAll();
  }

  // ---- regions

  /** Follows the led regions that are not being logged. */
  #followRest(): void {
    for (const { region, isLeader } of this.#options.store.replicas.all()) {
      if (isLeader && !this.#regions.has(region.id)) this.#follow(region.id);
    }
  }

  #follow(regionId: number): void {
    if (this.#files === undefined) return;
    this.#waiting.add(regionId);
    this.#options.tasks.defer(() => isolate(this, () => this.#next()));
  }

  #drop(regionId: number): void {
    this.#waiting.delete(regionId);
    const log = this.#regions.get(regionId);
    if (log === undefined) return;
    log.isOver = true;
    this.#regions.delete(regionId);
    this.#resize(-log.sizeBytes);
    this.#options.store.commands.stopListening(regionId, log);
  }

  #dropAll(): void {
    this.#waiting.clear();
    for (const regionId of [...this.#regions.keys()]) this.#drop(regionId);
  }

  #next(): void {
    while (this.#scans < SCANS_AT_ONCE && !this.#closed) {
      const [regionId] = this.#waiting;
      if (regionId === undefined) return;
      this.#waiting.delete(regionId);
      const peer = this.#options.store.replicas.get(regionId);
      const { task } = this;
      if (peer?.isLeader !== true || task === undefined || !isWanted(task, peer.region)) continue;
      this.#scans++;
      void this.#begin(peer, task)
        .catch((error: unknown) => this.#abortRegion(regionId, error))
        .finally(() => {
          this.#scans--;
          isolate(this, () => this.#next());
        });
    }
  }

  /** The region has no checkpoint until a new scan succeeds, so the task's checkpoint cannot pass what was lost. */
  #abortRegion(regionId: number, error: unknown): void {
    this.#drop(regionId);
    this.#tryAgain();
    if (!this.#closed) void this.#reportError(error, regionId);
  }

  async #begin(peer: Replica, task: LogTask): Promise<void> {
    const { kv, pd, clock, metrics, rawClock, gcThreshold } = this.#options;
    const { region } = peer;
    const beganMs = clock.monotonicMs();
    let scannedBytes = 0;
    this.#drop(region.id);
    const log: RegionLog = new RegionLog(region, {
      hasRawVersions: rawClock !== undefined,
      grown: (bytes) => this.#grow(log, bytes),
      failed: (error) => this.#abortRegion(region.id, error),
    });
    const context = Object.assign(new Context(), {
      regionId: region.id,
      regionEpoch: region.regionEpoch,
      peer: region.peers.find(({ id }) => id === peer.peerId),
    });
    // The listener is attached together with the snapshot, so that no entry is missed.
    const files = this.#files;
    const joined = (): void => {
      // If the task was paused or replaced meanwhile, this scan would start from a checkpoint that no longer applies.
      log.isOver = files !== this.#files || this.#closed;
      if (log.isOver) return;
      // Another scan of the region may have joined while this one waited for its snapshot.
      if (this.#regions.has(region.id)) this.#drop(region.id);
      this.#regions.set(region.id, log);
      this.#options.store.commands.listenTo(region.id, log);
    };
    const snapshot = await holdRegion(kv, flashbackContext(context), undefined, joined);
    if (snapshot.kind === 'refused') {
      // The region has changed, or is about to.
      this.#tryAgain();
      return;
    }
    try {
      if (log.isOver) return;
      const collectedTs = gcThreshold.ofRange(region.startKey, region.endKey);
      // GC follows the checkpoint in PD, of which this store may not have been notified yet.
      const current = task.checkpoint >= collectedTs ? task : await readTask(pd);
      if (current?.id !== task.id) throw new Error('the log backup task has been replaced');
      const since = current.checkpoint;
      if (since < collectedTs) return await this.stopAtGap(current);
      // An ingestion is recorded before it takes effect, so this list has all that the snapshot contains.
      const ingestions = await this.#options.history.ingestions.since(since);
      const scan = scanRegion(snapshot, log, { since, raw: rawClock !== undefined, ingestions });
      for await (const _ of scan) {
        await this.#limiter.take(log.scannedBytes - scannedBytes);
        scannedBytes = log.scannedBytes;
        if (this.#bytes > this.#options.config.bufferBytes) await this.flush();
        await this.#options.tasks.background.yield();
      }
      await this.#logMissedIngestions(peer, task, log);
      log.isScanned = !log.isOver;
      metrics.scanned(clock.monotonicMs() - beganMs, scannedBytes);
      if (log.isScanned) this.#failures.clear(region.id);
    } finally {
      snapshot.release();
    }
  }

  /** An earlier leader may have crashed after an ingestion, or may not have known the task yet. */
  async #logMissedIngestions(peer: Replica, task: LogTask, log: RegionLog): Promise<void> {
    const own = { startKey: keyAtBoundary(log.region.startKey), endKey: keyAtBoundary(log.region.endKey) };
    for (const ingestion of await this.#options.history.ingestions.since(task.checkpoint)) {
      const range = ingestion.logTaskId === task.id ? undefined : overlapOf(ingestion, own);
      if (range === undefined || log.isOver) continue;
      await logIngestion(this.#options, await this.#writableFiles(), peer, range, task.checkpoint);
    }
  }

  #resize(changeBytes: number): void {
    this.#bytes += changeBytes;
    assert(this.#bytes >= 0, 'every buffered change was counted');
    this.#options.memory.add(changeBytes);
  }

  #grow(log: RegionLog, bytes: number): void {
    if (log.isOver) return;
    this.#resize(bytes);
    const { bufferBytes } = this.#options.config;
    if (this.#bytes > bufferBytes * BUFFERS_MAX) {
      this.#options.tasks.defer(() => {
        this.#dropAll();
        this.#tryAgain();
      });
    } else if (this.#bytes > bufferBytes && this.#flushing === undefined) {
      this.#options.tasks.defer(() => void this.flush());
    }
  }

  #tryAgain(): void {
    if (this.#closed || this.#retry !== undefined) return;
    this.#retry = this.#options.clock.setTimer(RETRY_MS, () => {
      this.#retry = undefined;
      this.#followRest();
    });
  }

  // ---- flushing

  #arm(): void {
    this.#timer?.cancel();
    if (this.#closed || this.#files === undefined) return;
    this.#timer = this.#options.clock.setTimer(this.#options.config.flushIntervalMs, () => {
      void this.flush().then(() => this.#arm());
    });
  }

  /** Writes the buffered changes. Resolves with an error message if that failed, and never rejects. */
  flush(): Promise<string | undefined> {
    this.#flushing ??= this.#flush().finally(() => {
      this.#flushing = undefined;
    });
    return this.#flushing;
  }

  async #flush(): Promise<string | undefined> {
    const { task } = this;
    if (task === undefined || this.#files === undefined) return 'no log backup is running on this store';
    try {
      const files = await this.#writableFiles();
      const { pd, resolvedTs, clock, metrics, rawClock, store } = this.#options;
      const scanned = new Set([...this.#regions.values()].filter(({ isScanned }) => isScanned));
      const rawTs = await rawClock?.timestamp();
      const settled = await resolvedTs.settled([...scanned].map(({ region }) => region.id));
      const flushTs = await pd.getTimestamp();
      // If the task was replaced or resumed meanwhile, the buffers belong to the current task and go to its storage.
      if (files !== this.#files) return await this.#flush();
      // The buffers hold everything that has been applied, and therefore everything up to the resolved timestamps.
      const changes: LoggedChanges[] = [];
      const moved: { readonly log: RegionLog; readonly checkpoint: bigint }[] = [];
      for (const [regionId, log] of this.#regions) {
        let checkpoint = settled.get(regionId);
        if (rawClock !== undefined && rawTs !== undefined && checkpoint !== undefined)
          checkpoint = settledWithRaw(rawClock, store.replicas.hasNoWritesInFlight(regionId), log, checkpoint, rawTs);
        if (checkpoint !== undefined && scanned.has(log))
          moved.push({ log, checkpoint: this.#held(regionId, checkpoint) });
        this.#resize(-log.sizeBytes);
        changes.push(log.take());
      }
      const least = leastTs([flushTs, ...moved.map(({ checkpoint }) => checkpoint)]);
      const beganMs = clock.monotonicMs();
      await files.write({ changes, flushTs, resolvedTs: least });
      metrics.flushed(
        clock.monotonicMs() - beganMs,
        changes.reduce((sum, { writes, values }) => sum + writes.length + values.length, 0),
      );
      this.#failures.clear(0);
      const flushedRegions: FlushedRegion[] = [];
      for (const { log, checkpoint } of moved) {
        if (log.isOver || checkpoint <= log.checkpoint) continue;
        assert(log.isScanned, 'a checkpoint advances only after the scan of its region');
        log.checkpoint = checkpoint;
        flushedRegions.push({ region: log.region, checkpoint });
      }
      this.flushed(task, flushedRegions);
      return undefined;
    } catch (error) {
      // The buffers that were taken are lost, but a new scan finds their changes in the regions.
      this.#dropAll();
      this.#tryAgain();
      await this.#reportError(error);
      return describeError(error);
    }
  }

  #held(regionId: number, checkpoint: bigint): bigint {
    return [...this.#holds].reduce(
      (ts, hold) => (hold.regionId === regionId ? earlierTs(ts, hold.ts) : ts),
      checkpoint,
    );
  }

  /** Logs the error once, and stores it in PD for `backup log status`. Region id 0 stands for the whole task. */
  async #reportError(error: unknown, regionId = 0): Promise<void> {
    // The report of a fork or a gap must not be replaced by its consequences.
    if (this.#hasEnded) return;
    const { pd, clock, store, metrics } = this.#options;
    const message = `${regionId === 0 ? '' : `region ${regionId}: `}${describeError(error)}`;
    metrics.failed();
    this.#failures.report(regionId, 'the log backup failed and will be retried from its checkpoint', error);
    await reportLogError(pd, this.task, { storeId: store.storeId, errorMessage: message, happenAt: clock.wallMs() });
  }

  // ---- region events

  leaderChanged(region: Region, peerId: number, leader: number): void {
    if (leader === peerId) this.#follow(region.id);
    else this.destroyed(region.id);
  }

  regionChanged(region: Region): void {
    const log = this.#regions.get(region.id);
    // A merge can extend a region into the ranges of the task.
    if (log === undefined && this.task !== undefined && isWanted(this.task, region)) this.#tryAgain();
    if (log === undefined || log.region.regionEpoch?.version === region.regionEpoch?.version) return;
    this.#drop(region.id);
    this.#follow(region.id);
  }

  destroyed(regionId: number): void {
    this.#failures.clear(regionId);
    this.#drop(regionId);
  }
}
