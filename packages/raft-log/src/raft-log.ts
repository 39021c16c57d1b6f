/**
 * The Raft log shared by all regions of a store. Changes take effect in memory immediately and are collected in a
 * batch. `flush` makes the batch durable with one write and one sync, off the event loop, while the next batch fills.
 *
 * Invariants:
 * - Batches are acknowledged in order. On a slow disk several may be in flight, but only within one segment and after
 *   its first batch is synced. Each records how many preceding ones were not synced. Recovery depends on this.
 * - A failed write or sync stops the log permanently: the state on disk is unknown, and a retry could falsely succeed.
 * - Changes appear in the file in the order in which they were made in memory.
 */
import { assert, copyBytes, type Logger, must } from '@tessera/base';
import { type Clock, type Env, LOST_AND_FOUND, LostAndFound, makeOwnDirectory, type Timer } from '@tessera/env';
import { BatchCompression } from './compression.ts';
import { EntryCache } from './entry-cache.ts';
import { EXTENT_FILE, ExtentWriter } from './extent.ts';
import {
  alignUp,
  BATCH_HEADER_BYTES,
  HEADER_BYTES,
  parseSegmentFileName,
  RaftLogError,
  sealBatch,
  segmentFileName,
} from './format.ts';
import { ITEM, type LogEntry, PayloadWriter, UNSYNCED_ITEM_BYTES } from './items.ts';
import type { RaftLogOptions } from './options.ts';
import { foreignSegments, type Recovered, recover } from './recovery.ts';
import {
  type BatchLocation,
  entryChecksum,
  type Live,
  liveBytesBySegment,
  liveIn,
  RegionIndex,
  rewrittenBytes,
  runsOf,
  type Slot,
} from './region-index.ts';
import { extendsSpan, RECYCLED_SUFFIX, SegmentFiles, writeDurably } from './segments.ts';
import { WriteOverlap } from './write-overlap.ts';

const SEGMENT_BYTES = 64 << 20;
const SLOW_WRITE_MS = 2;
/** A batch ends with the flush that finds it this large. Growing its buffer and computing its checksum block the event loop. */
const BATCH_BYTES = 3 << 20; // DRAWN: 512, 4096
/**
 * The maximum fraction of a segment that `shrink` rewrites in order to free it. A full disk has little space for more.
 */
const SHRINK_LIVE_SHARE = 1 / 16;
/** Segments are freed only if at most this fraction of them must be rewritten, so repeated purges come to an end. */
const LIVE_SHARE_MAX = 1 / 2;
/** A log counts as idle if it grows by less than this fraction of a segment between two calls of `dropUnusedFiles`. */
const IDLE_GROWTH_SHARE = 1 / 32;

/** A rewrite adds about this many entries to one batch, so that it delays other writes by only a millisecond. */
const REWRITE_STEP_ENTRIES = 512; // DRAWN: 2
/** A rewrite has about this many bytes of entries in memory at a time. */
const REWRITE_BYTES = 2 << 20; // DRAWN: 1024
/** One read covers entries that are this close, or twice their size apart, so a load reads little more than it returns. */
const GAP_BYTES = 1024; // DRAWN: 0

/** The heap memory of a slot, its place in an array, and its part of a batch location. */
const SLOT_BYTES = 160;

/** The last segments of a corrupt log may be missing. If they are put back, they must not replace newer ones. */
const SKIPPED_IDS = 100;

/** `error` is undefined if everything written before the `flush` is durable. The callback must not throw. */
export type FlushDone = (error: RaftLogError | undefined) => void;

/** The live entries in the segments that a purge would have to free. */
export interface OldEntries {
  /** The size of those segments. */
  readonly segmentBytes: number;
  readonly regions: readonly { readonly region: number; readonly lastIndex: number; readonly bytes: number }[];
}

interface Batch {
  readonly payload: PayloadWriter;
  readonly place: BatchLocation;
  readonly done: readonly FlushDone[];
  isFinished: boolean;
}

export class RaftLog {
  readonly #clock: Clock;
  readonly #directory: string;
  readonly #log: Logger;
  readonly #files: SegmentFiles;
  readonly #regions: Map<number, RegionIndex>;
  readonly #segmentBytes: number;
  readonly #purgeBytes: number;
  /** The end of the log at the last call of `dropUnusedFiles`. */
  #checked = { id: 0, writeOffset: 0 };
  #pending: PayloadWriter;
  #pendingLocation: BatchLocation = { segment: 0, offset: 0, sequence: 0 };
  #pendingDone: FlushDone[] = [];
  /** The batches before the pending one that are full and wait to be written, oldest first. */
  readonly #full: Batch[] = [];
  readonly #spares: PayloadWriter[] = [];
  readonly #sparesMax: number;
  readonly #newPayload: () => PayloadWriter;
  /** The batches that are not acknowledged yet, oldest first. */
  readonly #inFlight: Batch[] = [];
  #isAcknowledging = false;
  readonly #overlap: WriteOverlap;
  readonly #compression: BatchCompression;
  #overlapTimer: Timer | undefined;
  /** Whether the next batch starts a small segment. */
  #startsSmall = false;
  /** Settles when all queued operations that free segments have finished. */
  #freeing: Promise<void> | undefined;
  #nextSequence: number;
  #syncedSequence: number;
  /** Entries that need not be read from disk. */
  readonly cache: EntryCache;
  #failure: RaftLogError | undefined;
  #idle: (() => void)[] = [];
  readonly lostAndFound: LostAndFound;
  readonly #extent: ExtentWriter;
  /** The corruption that `open` found with the option `salvage`. Any change may then be missing from any region. */
  readonly damage: readonly RaftLogError[];
  /** Whether `open` found no segment. */
  readonly isNew: boolean;
  readonly #earlierRuns: Map<number, Slot[][]>;
  /** The segments up to this id were recovered. */
  readonly #lastRecovered: number;

  private constructor(
    env: Env,
    options: RaftLogOptions,
    files: SegmentFiles,
    { regions, earlierRuns, segments, nextSequence }: Recovered,
    damage: readonly RaftLogError[],
  ) {
    this.damage = damage;
    this.lostAndFound = new LostAndFound(env.disk, options.directory, env.log);
    this.isNew = segments.length === 0;
    this.#earlierRuns = earlierRuns;
    this.#lastRecovered = segments.at(-1)?.id ?? 0;
    const firstSegment = must(files.segments[0], 'raft log: a segment').id;
    this.#extent = new ExtentWriter(env, options.directory, { firstSegment, sequence: nextSequence - 1 });
    this.#directory = options.directory;
    this.#log = env.log;
    this.#clock = env.clock;
    this.#newPayload = () => new PayloadWriter(BATCH_HEADER_BYTES, env.disk);
    this.#pending = this.#newPayload();
    this.#sparesMax = options.concurrentWrites ?? 1;
    this.#overlap = new WriteOverlap(options.concurrentWrites ?? 1, options.slowWriteMs ?? SLOW_WRITE_MS);
    this.#compression = new BatchCompression(env, options.compressionThresholdBytes ?? 0);
    this.#files = files;
    this.#regions = regions;
    this.cache = new EntryCache(options.cacheBytes ?? 64 << 20);
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#purgeBytes = options.purgeBytes ?? 1 << 30;
    this.#nextSequence = nextSequence;
    this.#syncedSequence = nextSequence - 1;
  }

  /**
   * Opens or creates the log in `directory`. If the log is corrupt, rejects with a {@link RaftLogError} that names the
   * file and offset, unless `options.salvage` is set.
   */
  static async open(env: Env, options: RaftLogOptions): Promise<RaftLog> {
    const { directory } = options;
    await makeOwnDirectory(env.disk, directory);
    const ids: number[] = [];
    const recycled: string[] = [];
    for (const name of await env.disk.list(directory)) {
      const id = parseSegmentFileName(name);
      if (id !== undefined) ids.push(id);
      else if (name.endsWith(RECYCLED_SUFFIX)) recycled.push(name);
      else if (name !== EXTENT_FILE && !name.startsWith(LOST_AND_FOUND))
        env.log.warn?.('raft log: ignoring an unknown file', { file: `${directory}/${name}` });
    }
    ids.sort((a, b) => a - b);
    const damage: RaftLogError[] = [];
    const onCorruption = options.salvage === true ? (error: RaftLogError) => void damage.push(error) : undefined;
    const recovered = await recover(env.disk, directory, ids, env.log, onCorruption, options.memory);
    const foreign = damage.length === 0 ? [] : await foreignSegments(env.disk, directory, ids, recovered);
    if (foreign.length > 0) {
      const lostAndFound = new LostAndFound(env.disk, directory, env.log);
      for (const id of foreign)
        await lostAndFound.move(`${directory}/${segmentFileName(id)}`, 'the raft log begins after it');
      return await RaftLog.open(env, options);
    }
    const { segments, unused, torn, hasBadSectors } = recovered;
    const last = segments.at(-1);
    // In a corrupt log, a file without a header may have held batches, so it is not reused.
    for (const id of damage.length === 0 ? unused : []) {
      const name = segmentFileName(id);
      await env.disk.rename(`${directory}/${name}`, `${directory}/${name}${RECYCLED_SUFFIX}`);
      recycled.push(`${name}${RECYCLED_SUFFIX}`);
    }
    const segmentOptions = {
      clock: env.clock,
      log: env.log,
      disk: env.disk,
      random: env.random,
      directory,
      segmentBytes: options.segmentBytes ?? SEGMENT_BYTES,
      // One `purge` pass frees a few segments at once, and a deleted file would have to be zero-filled again.
      recycledMax: 4,
    };
    const skipped = last === undefined ? 0 : SKIPPED_IDS;
    const nextId = 1 + (damage.length === 0 ? (last?.id ?? 0) : (ids.at(-1) ?? 0) + skipped);
    const files = await SegmentFiles.open(segmentOptions, segments, recycled, nextId, recovered.isSynced);
    // A batch that is written over a torn one could be torn too, and the mixture would look like corruption.
    const isSealed = options.freshSegment === true || damage.length > 0 || torn !== undefined || hasBadSectors;
    if (isSealed && last !== undefined) files.sealActive();
    const log = new RaftLog(env, options, files, recovered, damage);
    // The old extent may be the only evidence of a loss, so it remains until the owner has written something.
    if (damage.length === 0 && !recovered.isSynced) await log.#extent.write();
    return log;
  }

  /**
   * After `open` with `salvage`, reads the region's entries from `low` on, as runs of entries that are known to
   * continue each other. The other methods see only the last run. Call it before changing the region.
   */
  async salvage(region: number, low: number): Promise<LogEntry[][]> {
    const runs: LogEntry[][] = [];
    for (const slots of [...(this.#earlierRuns.get(region) ?? []), this.#regions.get(region)?.slots() ?? []]) {
      const run = await this.#read([...slots].filter(({ index }) => index >= low));
      if (run.length > 0) runs.push(run);
    }
    return runs;
  }

  /**
   * Moves all segments that `open` found to `lost+found`, after rewriting their live contents. The next `open` finds no
   * corruption, so the owner must have recorded the loss in the log by then. Nothing else may use the log meanwhile.
   */
  async dropDamaged(): Promise<void> {
    this.#earlierRuns.clear();
    await this.flushed();
    if (this.#files.active.id <= this.#lastRecovered) await this.#files.rotate(0);
    const old = this.#files.segments.filter(({ id }) => id <= this.#lastRecovered);
    for (const { id } of old) {
      await this.#rewrite(id, liveIn(this.#regions.values(), id) ?? []);
    }
    const first = must(this.#files.segments[old.length], 'raft log: a new segment').id;
    await this.#extent.write(first);
    await this.#files.retireBefore(first, this.lostAndFound);
  }

  /** The sequence number of the last durable batch. It only decreases if the log loses batches. */
  get syncedSequence(): number {
    return this.#syncedSequence;
  }

  /** Returns the regions that have entries or state. */
  regions(): Iterable<number> {
    return this.#regions.keys();
  }

  firstIndex(region: number): number | undefined {
    return this.#regions.get(region)?.firstIndex;
  }

  lastIndex(region: number): number | undefined {
    return this.#regions.get(region)?.lastIndex;
  }

  /** Returns undefined if the entry is compacted or does not exist yet. */
  term(region: number, index: number): number | undefined {
    return this.#regions.get(region)?.at(index)?.term;
  }

  /** Returns the region's latest state. The caller must not modify it. */
  state(region: number): Uint8Array | undefined {
    return this.#regions.get(region)?.state;
  }

  /** Bytes that have not been submitted to the disk yet. The owner uses this for flow control. */
  get pendingBytes(): number {
    return this.#full.reduce((sum, { payload }) => sum + payload.payloadBytes, this.#pending.payloadBytes);
  }

  /**
   * Bytes that a flush waits for, which the log holds both as entries and in a batch. Other changes are small, and are not
   * counted because they stay until the next append, which their memory must not block.
   */
  get unsyncedBytes(): number {
    let bytes = this.pendingBytes - (this.#pendingDone.length === 0 ? this.#pending.payloadBytes : 0);
    for (const { payload } of this.#inFlight) bytes += payload.payloadBytes;
    return bytes;
  }

  /** The memory of the index, which grows with the number of entries. Takes time proportional to the number of regions. */
  get indexBytes(): number {
    let entries = 0;
    for (const region of this.#regions.values()) entries += region.length;
    return entries * SLOT_BYTES;
  }

  /** Size of all segment files. */
  get totalBytes(): number {
    return this.#files.totalBytes;
  }

  /** True if the disk is full. Further writes do not become durable until space is freed. */
  get waitsForSpace(): boolean {
    return this.#files.waitsForSpace;
  }

  /** True if all flushes wait for a busy event loop to compress a batch, and none waits for the disk. */
  get waitsForCpu(): boolean {
    return this.#inFlight.length === 1 && this.#compression.isRunning;
  }

  /** Evicts all entries that are on disk, to relieve memory pressure. Returns the evicted bytes. */
  evictCache(): number {
    return this.cache.evict(this.#syncedSequence, 0);
  }

  /** Changes the capacity of the entry cache. */
  resizeCache(bytes: number): void {
    this.cache.bytesMax = bytes;
    this.cache.evict(this.#syncedSequence);
  }

  /** Hints that the region's entries up to `index` are unlikely to be read again, and evicts them. */
  release(region: number, index: number): void {
    const entries = this.#regions.get(region);
    if (entries !== undefined) this.cache.release(entries, index, this.#syncedSequence);
  }

  #region(id: number): RegionIndex {
    let region = this.#regions.get(id);
    if (region === undefined) this.#regions.set(id, (region = new RegionIndex(id)));
    return region;
  }

  #checkOpen(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Appends entries with consecutive indexes, replacing all entries at or after the first one's index. The log takes
   * ownership of their data. They are readable immediately and durable after a `flush`. Throws if the log has failed.
   */
  append(region: number, entries: readonly LogEntry[]): void {
    this.#checkOpen();
    if (entries.length === 0) return;
    const index = this.#region(region);
    const place = this.#pendingLocation;
    this.#pending.entries(ITEM.entries, region, entries, (i, position, length, block) => {
      const { index: at, term, data, head } = entries[i] as LogEntry;
      const checksum = entryChecksum(block, position, length);
      const slot: Slot = { region, index: at, term, place, position, length, checksum, data, head };
      index.append(slot);
      this.cache.add(slot);
    });
    this.cache.evict(this.#syncedSequence);
  }

  /** Replaces the region's state: its hard state and whatever else the owner stores with it. */
  putState(region: number, state: Uint8Array): void {
    this.#checkOpen();
    const index = this.#region(region);
    this.#pending.state(region, state);
    // A view of a pooled buffer would keep that buffer alive for as long as the region is idle.
    index.state = new Uint8Array(state);
    index.stateLocation = this.#pendingLocation;
  }

  /** Discards the entries below `index`. The owner must have applied them and flushed the result. */
  compact(region: number, index: number): void {
    this.#checkOpen();
    this.release(region, index - 1);
    this.#region(region).compact(index);
    this.#pending.compact(region, index);
  }

  /** Discards the region's entries and state. */
  remove(region: number): void {
    this.#checkOpen();
    this.release(region, Number.POSITIVE_INFINITY);
    if (this.#regions.delete(region)) this.#pending.remove(region);
  }

  /** Calls `done` when all earlier changes are durable. Calls that wait for the same batch share one sync. */
  flush(done: FlushDone): void {
    if (this.#failure !== undefined) {
      done(this.#failure);
      return;
    }
    this.#pendingDone.push(done);
    if (this.#pending.payloadBytes >= Math.min(BATCH_BYTES, this.#segmentBytes / 2))
      this.#full.push(this.#takePending());
    this.#advance();
  }

  /** Starts to write the next batch if a flush waits for it and the batches in flight allow it. */
  #advance(): void {
    if (this.#full.length + this.#pendingDone.length === 0 || this.#isAcknowledging) return;
    const delayMs = this.#inFlight.length === 0 ? 0 : this.#overlapDelayMs();
    if (delayMs === undefined) return;
    if (delayMs > 0) {
      this.#overlapTimer ??= this.#clock.setTimer(delayMs, () => {
        this.#overlapTimer = undefined;
        this.#advance();
      });
      return;
    }
    this.#overlapTimer?.cancel();
    this.#overlapTimer = undefined;
    void this.#write(this.#full.shift() ?? this.#takePending());
  }

  /** Returns how long the next batch must wait, or undefined if it must wait for a batch in flight. */
  #overlapDelayMs(): number | undefined {
    const { writeOffset, sizeBytes } = this.#files.active;
    const next = this.#full[0]?.payload ?? this.#pending;
    const fits = writeOffset + alignUp(next.position + UNSYNCED_ITEM_BYTES) <= sizeBytes;
    // The offset is 0 while that batch waits for a new segment.
    const followsSynced = (this.#inFlight[0] as Batch).place.offset > HEADER_BYTES;
    // Batches take their offsets in order, and the last one has none while it is being compressed.
    const isPlaced = (this.#inFlight.at(-1) as Batch).place.offset > 0;
    if (!fits || !followsSynced || !isPlaced || this.#startsSmall || next.items === 0) return undefined;
    return this.#overlap.delayMs(this.#inFlight.length, this.#clock.monotonicMs());
  }

  #takePending(): Batch {
    const batch = { payload: this.#pending, place: this.#pendingLocation, done: this.#pendingDone, isFinished: false };
    this.#pendingDone = [];
    this.#pending = this.#spares.pop() ?? this.#newPayload();
    this.#pendingLocation = { segment: 0, offset: 0, sequence: 0 };
    return batch;
  }

  async #write(batch: Batch): Promise<void> {
    this.#inFlight.push(batch);
    try {
      if (batch.payload.items > 0 && this.#failure === undefined) await this.#writeBatch(batch.payload, batch.place);
    } catch (error) {
      this.#fail(error);
    }
    batch.isFinished = true;
    this.#acknowledge();
    this.#advance();
    if (this.#inFlight.length === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }

  /** Reports the outcome of the finished batches that follow no unfinished one. */
  #acknowledge(): void {
    this.#isAcknowledging = true;
    while (this.#inFlight[0]?.isFinished === true) {
      const { payload, place, done } = this.#inFlight.shift() as Batch;
      if (payload.items > 0 && this.#failure === undefined) this.#onSynced(place.sequence);
      payload.clear();
      if (this.#spares.length < this.#sparesMax) this.#spares.push(payload);
      for (const callback of done) callback(this.#failure);
    }
    this.#isAcknowledging = false;
  }

  #onSynced(sequence: number): void {
    assert(sequence === this.#syncedSequence + 1, 'raft log: batches are acknowledged in order');
    this.#syncedSequence = sequence;
    this.#extent.synced(sequence);
    const { writeOffset, sizeBytes } = this.#files.active;
    if (writeOffset * 2 > sizeBytes) this.#files.prepareNext();
    this.cache.evict(sequence);
  }

  async #writeBatch(payload: PayloadWriter, place: BatchLocation): Promise<void> {
    const files = this.#files;
    const startsSmall = this.#startsSmall;
    this.#startsSmall = false;
    // The first compressed batch needs a new segment, which cannot start while other batches are in flight.
    const compresses = (files.active.isCompressed || this.#inFlight.length === 1) && this.#compression.admits(payload);
    if (compresses) {
      const frames = await this.#compression.compress(payload);
      this.#checkOpen();
      if (frames !== undefined) place.frames = frames;
    }
    const isCompressed = place.frames !== undefined;
    if (isCompressed || this.#compression.thresholdBytes === 0) files.createsCompressed = isCompressed;
    const unsynced = this.#nextSequence - 1 - this.#syncedSequence;
    if (unsynced > 0) payload.followsUnsynced(unsynced);
    const length = alignUp(payload.position);
    // A small segment is ready sooner than one of the full size.
    if (startsSmall || (isCompressed && !files.active.isCompressed)) await files.rotateToSmall(length);
    else if (files.active.writeOffset + length > files.active.sizeBytes) await files.rotate(length);
    assert(files.active.isCompressed || !isCompressed, 'raft log: the version of a segment allows its batches');
    const segment = this.#files.active;
    const sequence = this.#nextSequence++;
    assert(
      unsynced === 0 || segment.writeOffset > HEADER_BYTES,
      'raft log: a segment starts when all batches are synced',
    );
    assert(segment.writeOffset + length <= segment.sizeBytes, 'raft log: a batch fits into its preallocated segment');
    const block = payload.block(length);
    sealBatch(block, { nonce: segment.nonce, sequence, payloadBytes: payload.payloadBytes, items: payload.items });
    place.segment = segment.id;
    place.offset = segment.writeOffset;
    place.sequence = sequence;
    segment.writeOffset += length;
    const startedAtMs = this.#clock.monotonicMs();
    this.#overlap.started(startedAtMs);
    const written = writeDurably(segment.file, block, place.offset);
    if (compresses || this.#full.length > 0) this.#advance();
    await written;
    this.#overlap.finished(startedAtMs, unsynced === 0, this.#clock.monotonicMs());
  }

  #fail(cause: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = new RaftLogError(
      'KV:RaftLog:Failed',
      `${this.#directory}: failed to write the raft log, so it accepts no more writes; check the disk and restart the process`,
      { cause },
    );
    this.#log.error?.('raft log: stopped after a failed write', { directory: this.#directory, cause: String(cause) });
  }

  /**
   * Returns the entries `[low, high)` up to a total of `maxBytes`, but at least one. Returns undefined if one of them
   * is not cached, in which case the caller must use `load`. The range must be within the region's log.
   */
  entries(region: number, low: number, high: number, maxBytes = Number.POSITIVE_INFINITY): LogEntry[] | undefined {
    return must(this.#regions.get(region), 'raft log: unknown region').cached(low, high, maxBytes);
  }

  /**
   * Like `entries`, but reads from disk where needed. Rejects with Corruption if an entry cannot be read back, and with
   * Invalid if the range was compacted or overwritten in the meantime.
   */
  async load(region: number, low: number, high: number, maxBytes = Number.POSITIVE_INFINITY): Promise<LogEntry[]> {
    const slots = this.#slotsOf(region, low, high, maxBytes);
    if (slots.length === 0 && low < high) throw noLongerInLog(region, low);
    return await this.#read(slots, {
      check: (slot) => {
        if (this.#regions.get(region)?.at(slot.index) !== slot) throw noLongerInLog(region, slot.index);
      },
    });
  }

  /** Returns the size of the entries that `load` would return. */
  loadBytes(region: number, low: number, high: number, maxBytes: number): number {
    return this.#slotsOf(region, low, high, maxBytes).reduce((sum, { length }) => sum + length, 0);
  }

  /** Returns no slots if part of the range is not in the log. */
  #slotsOf(region: number, low: number, high: number, maxBytes: number): Slot[] {
    const slots: Slot[] = [];
    for (let index = low, bytes = 0; index < high; index++) {
      const slot = this.#regions.get(region)?.at(index);
      if (slot === undefined) return [];
      bytes += slot.length;
      if (bytes > maxBytes && slots.length > 0) break;
      slots.push(slot);
    }
    return slots;
  }

  /** Returns the entries of `slots`, and reads those that are not cached. `check` is called before a slot is used. */
  async #read(
    slots: readonly Slot[],
    { gapBytes = GAP_BYTES, check }: { readonly gapBytes?: number; readonly check?: (slot: Slot) => void } = {},
  ): Promise<LogEntry[]> {
    const entries: LogEntry[] = [];
    while (entries.length < slots.length) {
      const span: Slot[] = [];
      for (let at = entries.length; at < slots.length; at++) {
        const slot = slots[at] as Slot;
        check?.(slot);
        const { index, term, data, head } = slot;
        if (data !== undefined && span.length === 0) entries.push({ index, term, data, head });
        else if (data !== undefined || !extendsSpan(span, slot, Math.max(gapBytes, 2 * slot.length))) break;
        else {
          assert(slot.place.segment !== 0, 'raft log: an entry stays in memory until its batch is written');
          // A rewrite may move the slot during the read, but the original batch still contains its bytes.
          span.push({ ...slot });
        }
      }
      if (span.length === 0) break;
      for (const [i, data] of (await this.#files.readEntries(span)).entries()) {
        const { index, term } = span[i] as Slot;
        entries.push({ index, term, data, head: undefined });
      }
    }
    return entries;
  }

  /**
   * Frees the segments before the newest `keepBytes` and rewrites their live data, as far as that frees at least twice
   * what it writes. It passes a segment that is full of live data if enough garbage follows. To free more, the owner
   * must first compact the regions that `oldEntries` lists.
   */
  purge(keepBytes = this.#purgeBytes): Promise<void> {
    return this.#exclusively(async () => {
      const live = liveBytesBySegment(this.#regions.values());
      let best = { id: 0, gain: 0 };
      let gain = 0;
      for (const { id, sizeBytes } of this.#files.old(keepBytes)) {
        gain += sizeBytes * LIVE_SHARE_MAX - (live.get(id) ?? 0);
        if (gain > best.gain) best = { id, gain };
      }
      while (this.#files.oldest.id <= best.id) await this.#freeOldest({ mayRecycle: true });
    });
  }

  /** A cheaper `purge`, which stops at the first segment that is not mostly dead or has more than `liveBytesMax` of entries. */
  trim(keepBytes: number, liveBytesMax: number): Promise<void> {
    return this.#exclusively(async () => {
      for (const { id, sizeBytes } of this.#files.old(keepBytes)) {
        const live = liveIn(this.#regions.values(), id, liveBytesMax);
        if (live === undefined || rewrittenBytes(live, id) > sizeBytes * LIVE_SHARE_MAX) return;
        await this.#freeOldest({ mayRecycle: true }, live);
      }
    });
  }

  /** Returns what holds back `purge(keepBytes)`. Takes time proportional to the number of entries. */
  oldEntries(keepBytes: number): OldEntries {
    const old = this.#files.old(keepBytes);
    const lastOld = old.at(-1)?.id ?? 0;
    const regions = [...this.#regions.values()].map((index) => index.entriesUpTo(lastOld));
    return {
      segmentBytes: old.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      regions: regions.filter(({ bytes }) => bytes > 0),
    };
  }

  /**
   * Moves all live data to new files, and deletes every segment and recycled file that existed before the call. On an
   * encrypting disk, all segments then use the current key. The log remains usable meanwhile.
   */
  rewriteAll(): Promise<void> {
    return this.#exclusively(async () => {
      const first = await this.#startSmallSegment();
      while (this.#files.oldest.id < first) await this.#freeOldest({ mayRecycle: false });
    });
  }

  /** Runs the operations that free segments one at a time. */
  async #exclusively<T>(work: () => Promise<T>): Promise<T> {
    const previous = this.#freeing;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#freeing = promise;
    try {
      if (previous !== undefined) await previous;
      return await work();
    } finally {
      if (this.#freeing === promise) this.#freeing = undefined;
      resolve();
    }
  }

  /** Rewrites the live data of the oldest segment, and drops the segment. */
  async #freeOldest({ mayRecycle }: { readonly mayRecycle: boolean }, live?: readonly Live[]): Promise<void> {
    const { id } = this.#files.oldest;
    await this.#rewrite(id, live ?? liveIn(this.#regions.values(), id) ?? []);
    assert(liveIn(this.#regions.values(), id)?.length === 0, 'raft log: a segment to be dropped holds live entries');
    await this.#extent.write(must(this.#files.segments[1], 'raft log: the active segment cannot be dropped').id);
    await this.#files.dropOldest(mayRecycle);
  }

  /** Deletes the spare files and continues in a new file of the initial size. Returns the id of the active segment. */
  async #startSmallSegment(): Promise<number> {
    this.#checkOpen();
    // Only the writer of a batch may rotate, so this adds an item without effect in order to have a batch.
    this.#startsSmall = true;
    this.#pending.followsUnsynced(0);
    await this.flushed();
    return this.#files.active.id;
  }

  /** Whether the entry is in a segment that `purge(keepBytes)` would have to free. */
  isInOldSegment(region: number, index: number, keepBytes: number): boolean {
    const segment = this.#regions.get(region)?.at(index)?.place.segment;
    return segment !== undefined && this.#files.isOld(segment, keepBytes);
  }

  /**
   * Deletes the files that are kept for reuse if the log has hardly grown since the previous call. Without them, every
   * byte of the log is written twice, because a new file is zero-filled.
   */
  async dropUnusedFiles(): Promise<void> {
    const { id, writeOffset } = this.#files.active;
    const grownBytes = writeOffset - this.#checked.writeOffset;
    const isUnused = id === this.#checked.id && grownBytes < this.#segmentBytes * IDLE_GROWTH_SHARE;
    this.#checked = { id, writeOffset };
    if (isUnused) await this.#exclusively(() => this.#files.dropRecycled());
  }

  /** Frees space on a full disk: deletes the oldest segments while they are mostly dead, and all recycled files. */
  async shrink(): Promise<void> {
    await this.trim(0, this.#segmentBytes * SHRINK_LIVE_SHARE);
    await this.#exclusively(() => this.#files.dropRecycled());
  }

  /** Like `shrink`, but first moves on to a small segment, so that the active one is freed too. */
  async minimize(): Promise<void> {
    await this.#exclusively(() => this.#startSmallSegment());
    await this.shrink();
  }

  /** Rewrites the entries and states of `live` that are still in the log to its end, and makes them durable. */
  async #rewrite(segment: number, live: readonly Live[]): Promise<void> {
    let part: Live[] = [];
    let bytes = 0;
    for (const { index, slots } of live) {
      let taken: Slot[] = [];
      part.push({ index, slots: taken });
      for (const slot of slots) {
        if (bytes >= REWRITE_BYTES) {
          await this.#rewritePart(segment, part);
          part = [];
          bytes = 0;
        }
        if (part.length === 0 || taken.length === REWRITE_STEP_ENTRIES) part.push({ index, slots: (taken = []) });
        taken.push(slot);
        bytes += slot.length + SLOT_BYTES;
      }
    }
    await this.#rewritePart(segment, part);
  }

  async #rewritePart(segment: number, live: readonly Live[]): Promise<void> {
    const contents = await this.#contentsOf(live.flatMap(({ slots }) => slots));
    let next = 0;
    do {
      const step: Live[] = [];
      for (let entries = 0; next < live.length && entries < REWRITE_STEP_ENTRIES; next++) {
        step.push(live[next] as Live);
        entries += 1 + (live[next] as Live).slots.length;
      }
      const uncached = this.#move(segment, step, contents);
      await this.flushed();
      for (const slot of uncached) this.cache.remove(slot, this.#syncedSequence);
    } while (next < live.length);
  }

  /**
   * Adds rewrite items to the pending batch, skipping entries that were compacted or overwritten since they were read.
   * Returns the entries that it had to put into the cache.
   */
  #move(segment: number, live: readonly Live[], contents: ReadonlyMap<Slot, LogEntry>): Slot[] {
    this.#checkOpen();
    const uncached: Slot[] = [];
    const place = this.#pendingLocation;
    for (const { index, slots } of live) {
      if (this.#regions.get(index.region) !== index) continue;
      if (index.stateLocation?.segment === segment && index.state !== undefined) {
        this.#pending.state(index.region, index.state);
        index.stateLocation = place;
      }
      for (const run of runsOf(slots.filter((slot) => index.at(slot.index) === slot))) {
        const entries = run.map((slot) => contents.get(slot) as LogEntry);
        this.#pending.entries(ITEM.rewrite, index.region, entries, (i, position) => {
          const slot = run[i] as Slot;
          slot.place = place;
          slot.position = position;
          if (slot.data !== undefined) return;
          // Until its new batch is written, the entry can only be read from memory.
          ({ data: slot.data, head: slot.head } = entries[i] as LogEntry);
          this.cache.add(slot);
          uncached.push(slot);
        });
      }
    }
    return uncached;
  }

  /** Returns the entries of `slots`, which are in one segment. Those of all regions share reads. */
  async #contentsOf(slots: readonly Slot[]): Promise<Map<Slot, LogEntry>> {
    const sorted = slots.toSorted((a, b) => a.place.offset - b.place.offset || a.position - b.position);
    const entries = await this.#read(sorted, { gapBytes: Number.POSITIVE_INFINITY });
    // The copy keeps an entry from holding the rest of its span in memory.
    return new Map(entries.map((entry, i) => [sorted[i] as Slot, { ...entry, data: copyBytes(entry.data) }]));
  }

  /** The promise form of `flush`. Rejects if the log has failed. */
  flushed(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.flush((error) => (error === undefined ? resolve() : reject(error)));
    });
  }

  /** Waits for writes in flight and closes the files. Changes that were not flushed are lost. */
  async close(): Promise<void> {
    this.#files.giveUp();
    if (this.#inFlight.length + this.#full.length + this.#pendingDone.length > 0)
      await new Promise<void>((resolve) => this.#idle.push(resolve));
    this.#failure ??= new RaftLogError('KV:RaftLog:Closed', `${this.#directory}: the raft log is closed`);
    await this.#freeing;
    await this.#extent.close();
    await this.#files.close();
  }
}

function noLongerInLog(region: number, index: number): RaftLogError {
  return new RaftLogError('KV:RaftLog:Invalid', `entry ${index} of region ${region} is no longer in the log`);
}
