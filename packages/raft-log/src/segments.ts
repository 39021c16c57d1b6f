/**
 * Manages the segment files: the existing ones, the active one, and the next one, which is preallocated.
 *
 * A file is zero-filled (or recycled) and synced before its first batch, so that appending never changes file metadata.
 * Syncing a growing file costs 1.6 times as much, and ten times as much if its pages are new to the page cache.
 */
import { assert, describeError, ignoreFault, type Logger, must } from '@tessera/base';
import {
  type Clock,
  type Disk,
  type DiskFile,
  isNoSpace,
  type LostAndFound,
  type Random,
  type Timer,
  unlessUnreadable,
} from '@tessera/env';
import { decompressFrames, frameAt } from './compression.ts';
import {
  alignUp,
  BATCH_HEADER_BYTES,
  corruption,
  encodeSegmentHeader,
  HEADER_BYTES,
  parseSegmentFileName,
  RaftLogError,
  type SegmentHeader,
  segmentFileName,
} from './format.ts';
import { FRAME_BYTES } from './items.ts';
import type { RecoveredSegment } from './recovery.ts';
import { type BatchLocation, entryChecksum, type Slot } from './region-index.ts';

/** The suffix of files that are kept for reuse. Such files are also reused after a restart. */
export const RECYCLED_SUFFIX = '.recycled';
const ZERO_BYTES = 1 << 20; // DRAWN: 4096
/** Keeps a small embedded database small. A loaded store reaches the full segment size after seven doublings. */
const FIRST_SEGMENT_BYTES = 512 << 10; // DRAWN: 8192
/**
 * The maximum fraction of the free space that a new segment takes. On a nearly full disk, small segments let the log
 * continue and leave space for other files.
 */
const FREE_SPACE_SHARE = 1 / 8;
/** A smaller segment would fill up after a few batches. */
const SHORTEST_SEGMENT_BYTES = 64 << 10;
/** The interval between attempts to create a segment on a full disk. */
const SPACE_RETRY_MS = 100;
/** The maximum size of one read of several entries. Verifying and copying them takes about a millisecond. */
const SPAN_BYTES = 256 << 10; // DRAWN: 1024

export interface Segment extends SegmentHeader {
  readonly file: DiskFile;
  readonly sizeBytes: number;
  writeOffset: number;
  /** Reads in flight. The file is closed and its blocks are reused only after they complete. */
  readonly reads: Set<Promise<unknown>>;
}

export interface SegmentOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly disk: Disk;
  readonly random: Random;
  readonly directory: string;
  /** The maximum segment size. A new log starts with a smaller segment and doubles the size with each rotation. */
  readonly segmentBytes: number;
  /** The maximum number of purged files that are kept for reuse. */
  readonly recycledMax: number;
}

export class SegmentFiles {
  readonly #options: SegmentOptions;
  /** The buffer used to zero-fill new files. */
  #zeros: Uint8Array | undefined;
  /** Oldest first. The last segment is the active one. */
  readonly segments: Segment[] = [];
  #recycled: string[];
  #next: Promise<Segment> | undefined;
  #nextId: number;
  /** Set while a batch waits for free disk space. Calling it triggers the next attempt immediately. */
  #waiting: (() => void) | undefined;
  #closing = false;
  /** Whether the segments that are created from now on may contain compressed batches. */
  createsCompressed = false;
  /** The segment after this one has the initial size again. */
  #restartAfter: Segment | undefined;

  private constructor(options: SegmentOptions, recycled: string[], nextId: number) {
    this.#options = options;
    this.#recycled = recycled;
    this.#nextId = nextId;
  }

  /** Opens the segments that recovery found. `recycled` lists the files that can be reused. */
  static async open(
    options: SegmentOptions,
    found: readonly RecoveredSegment[],
    recycled: string[],
    nextId: number,
    isSynced: boolean,
  ): Promise<SegmentFiles> {
    const files = new SegmentFiles(options, recycled, nextId);
    for (const segment of found) {
      const file = await options.disk.open(files.#path(segment.id), 'read-write');
      files.segments.push({ ...segment, file, reads: new Set() });
    }
    if (files.segments.length === 0) {
      files.segments.push(await files.#prepare());
      return files;
    }
    if (isSynced) return files;
    // If the previous process was killed, the last batch, a preallocated segment after it and their directory entries
    // may exist only in the page cache. Sync them, because the recovered entries are treated as durable from now on.
    const last = files.segments.findLastIndex(({ writeOffset }) => writeOffset > HEADER_BYTES);
    for (const { file } of files.segments.slice(Math.max(0, last))) await file.sync();
    await options.disk.syncDirectory(options.directory);
    return files;
  }

  #path(id: number): string {
    return `${this.#options.directory}/${segmentFileName(id)}`;
  }

  get active(): Segment {
    return must(this.segments.at(-1), 'raft log: no active segment');
  }

  get oldest(): Segment {
    return must(this.segments[0], 'raft log: no segment');
  }

  get totalBytes(): number {
    return this.segments.reduce((sum, segment) => sum + segment.sizeBytes, 0);
  }

  /** Returns the segments for which `isOld` holds, oldest first. */
  old(keepBytes: number): Segment[] {
    let count = 0;
    for (let bytes = this.totalBytes; bytes > keepBytes && count < this.segments.length - 1; count++) {
      bytes -= (this.segments[count] as Segment).sizeBytes;
    }
    return this.segments.slice(0, count);
  }

  /** Whether the segment is not the active one, and exceeds `keepBytes` together with all newer segments. */
  isOld(id: number, keepBytes: number): boolean {
    if (id === this.active.id || id < (this.segments[0]?.id ?? 0)) return false;
    return this.segments.reduce((sum, segment) => (segment.id >= id ? sum + segment.sizeBytes : sum), 0) > keepBytes;
  }

  /**
   * Reads and verifies the entries of a span with one read, and returns views of their bytes. Rejects with Corruption
   * if one is unreadable, or with Invalid if the segment was purged.
   */
  async readEntries(span: readonly EntryLocation[]): Promise<Uint8Array[]> {
    const [first, last] = [span[0], span.at(-1)] as [EntryLocation, EntryLocation];
    const segment = this.#segmentOf(first.place);
    const bytes = await readRange(segment, first, offsetOf(last) + last.length - offsetOf(first));
    const entries: Uint8Array[] = [];
    for (const entry of span) {
      const at = offsetOf(entry) - offsetOf(first);
      if (bytes !== undefined && entryChecksum(bytes, at, entry.length) === entry.checksum) {
        // A view would keep whole frames in memory.
        entries.push(
          first.place.frames === undefined ? bytes.subarray(at, at + entry.length) : bytes.slice(at, at + entry.length),
        );
      } else if (span.length === 1) throw corruption(segment.file.path, entry.place.offset, 'unreadable batch');
      // A bad sector between the entries must not fail them, so they are then read one by one.
      else entries.push(...(await this.readEntries([entry])));
    }
    return entries;
  }

  #segmentOf(place: BatchLocation): Segment {
    const segment = this.segments.find(({ id }) => id === place.segment);
    if (segment === undefined) throw new RaftLogError('KV:RaftLog:Invalid', `segment ${place.segment} was purged`);
    return segment;
  }

  /** Makes the next batch start a new segment. From then on, `writeOffset` does not show whether this one has batches. */
  sealActive(): void {
    this.active.writeOffset = this.active.sizeBytes;
  }

  /** Starts preallocating the next segment in the background. `rotate` handles a failure. */
  prepareNext(): void {
    if (this.#next !== undefined) return;
    this.#next = this.#prepare();
    this.#next.catch(() => undefined);
  }

  /**
   * Activates a new segment that can hold a batch of `batchBytes`. On a full disk it waits for free space until
   * `giveUp` is called. Waiting is safe because no part of the batch has been written yet.
   */
  async rotate(batchBytes: number): Promise<void> {
    const needed = HEADER_BYTES + batchBytes;
    let next = await this.#prepared();
    if (next !== undefined && (next.sizeBytes < needed || next.isCompressed !== this.createsCompressed)) {
      // The prepared file is too small or has another version. Recycle it, so that it is prepared again.
      await next.file.close();
      await this.#recycle(next);
      this.#nextId = next.id;
      next = undefined;
    }
    while (next === undefined) {
      try {
        next = await this.#prepare(needed);
      } catch (error) {
        if (!isNoSpace(error) || this.#closing) throw error;
        await this.#pause(error);
      }
    }
    if (this.waitsForSpace)
      this.#options.log.info?.('raft log: disk space is available again, resuming writes', { file: next.file.path });
    this.#waiting = undefined;
    assert(next.id > this.active.id, 'raft log: segment ids increase');
    this.segments.push(next);
  }

  /** Like `rotate`, but deletes all spare files and activates a segment of the initial size. */
  async rotateToSmall(batchBytes: number): Promise<void> {
    const next = await this.#prepared();
    if (next !== undefined) {
      await next.file.close();
      await this.#recycle(next);
      this.#nextId = next.id;
    }
    await this.dropRecycled();
    this.#restartAfter = this.active;
    await this.rotate(batchBytes);
  }

  /** Returns the preallocated segment, or undefined if there is none or the disk was too full to create it. */
  async #prepared(): Promise<Segment | undefined> {
    const next = this.#next;
    this.#next = undefined;
    try {
      return await next;
    } catch (error) {
      if (isNoSpace(error)) return undefined;
      throw error;
    }
  }

  /** True while a batch waits for free disk space. */
  get waitsForSpace(): boolean {
    return this.#waiting !== undefined;
  }

  /** Fails a rotation that is waiting for free disk space. */
  giveUp(): void {
    this.#closing = true;
    this.#waiting?.();
  }

  async #pause(error: unknown): Promise<void> {
    const { clock, directory, log } = this.#options;
    if (this.#waiting === undefined) {
      log.error?.('raft log: writes are waiting for free disk space', { directory, error: describeError(error) });
    }
    let timer: Timer | undefined;
    await new Promise<void>((resolve) => {
      this.#waiting = resolve;
      timer = clock.setTimer(SPACE_RETRY_MS, resolve);
    });
    timer?.cancel();
  }

  async #nextSize(neededBytes: number): Promise<number> {
    const { disk, directory, segmentBytes } = this.#options;
    const before = this.segments.at(-1) === this.#restartAfter ? 0 : this.active.sizeBytes;
    // Without this statistic, a full disk shows when the segment is filled.
    const freeBytes = (await disk.space(directory).catch(ignoreFault))?.freeBytes ?? Number.POSITIVE_INFINITY;
    const affordable = Math.max(SHORTEST_SEGMENT_BYTES, alignUp(freeBytes * FREE_SPACE_SHARE));
    const usual = Math.min(segmentBytes, affordable, Math.max(FIRST_SEGMENT_BYTES, 2 * before));
    return Math.max(usual, alignUp(neededBytes));
  }

  async #prepare(neededBytes = 0): Promise<Segment> {
    const id = this.#nextId++;
    try {
      return await this.#create(id, neededBytes);
    } catch (error) {
      // Segment ids must be consecutive, so reuse the id. Delete the partial file to free its space.
      this.#nextId = id;
      await this.#options.disk.remove(this.#path(id)).catch(ignoreFault);
      throw error;
    }
  }

  /** Skips a file that cannot be opened because its encryption header is in a bad sector. */
  async #takeRecycled(): Promise<string | undefined> {
    const { disk, directory } = this.#options;
    const name = this.#recycled.pop();
    if (name === undefined) return undefined;
    const file = await disk.open(`${directory}/${name}`, 'read').catch(unlessUnreadable);
    await (file?.close() ?? disk.remove(`${directory}/${name}`));
    return file && name;
  }

  async #create(id: number, neededBytes: number): Promise<Segment> {
    const { disk, directory, random } = this.#options;
    const path = this.#path(id);
    const used = await this.#takeRecycled();
    if (used !== undefined) await disk.rename(`${directory}/${used}`, path);
    this.#zeros ??= disk.memory?.(ZERO_BYTES) ?? new Uint8Array(ZERO_BYTES);
    const sizeBytes = await fill(disk, path, await this.#nextSize(neededBytes), this.#zeros);
    // Open with `reuse` even after zero-filling: an encrypting disk must not use the same key stream for the zeros and
    // for the batches that overwrite them.
    const file = await disk.open(path, 'reuse');
    try {
      const nonce = new DataView(random.fill(new Uint8Array(8)).buffer).getBigUint64(0);
      const header = { id, nonce, isCompressed: this.createsCompressed };
      await file.write(encodeSegmentHeader(header, used === undefined), 0);
      await file.sync();
      await disk.syncDirectory(directory);
      return { ...header, file, sizeBytes, writeOffset: HEADER_BYTES, reads: new Set() };
    } catch (error) {
      await file.close().catch(ignoreFault);
      throw error;
    }
  }

  /** Deletes or recycles the oldest segment, which must contain no live data. */
  async dropOldest(mayRecycle: boolean): Promise<void> {
    assert(this.segments.length > 1, 'raft log: the active segment cannot be dropped');
    const { disk, directory, recycledMax, segmentBytes } = this.#options;
    const oldest = must(this.segments.shift(), 'raft log: a segment to drop');
    await Promise.allSettled(oldest.reads);
    await oldest.file.close();
    if (mayRecycle && this.#recycled.length < recycledMax && oldest.sizeBytes === segmentBytes)
      await this.#recycle(oldest);
    else await disk.remove(this.#path(oldest.id));
    await disk.syncDirectory(directory);
  }

  async #recycle({ id }: Segment): Promise<void> {
    const { disk, directory } = this.#options;
    const name = `${segmentFileName(id)}${RECYCLED_SUFFIX}`;
    await disk.rename(this.#path(id), `${directory}/${name}`);
    this.#recycled.push(name);
  }

  /** Moves all segment files below `id`, which must contain no live data, to `lostAndFound`, oldest first. */
  async retireBefore(id: number, lostAndFound: LostAndFound): Promise<void> {
    const { disk, directory } = this.#options;
    assert(this.active.id >= id, 'raft log: the active segment cannot be dropped');
    for (const { file } of this.segments.splice(
      0,
      this.segments.findIndex((segment) => segment.id >= id),
    ))
      await file.close();
    for (const name of await disk.list(directory)) {
      if ((parseSegmentFileName(name) ?? id) < id)
        await lostAndFound.move(`${directory}/${name}`, 'the raft log was rebuilt');
    }
  }

  /** Deletes the files that were kept for reuse. */
  async dropRecycled(): Promise<void> {
    const { disk, directory } = this.#options;
    for (const name of this.#recycled.splice(0)) await disk.remove(`${directory}/${name}`);
  }

  async close(): Promise<void> {
    const next = await this.#next?.catch(ignoreFault);
    await next?.file.close();
    for (const segment of this.segments) await segment.file.close();
  }
}

/** Returns undefined if the file is too short or has a bad sector in the range. */
async function readStored(segment: Segment, offset: number, length: number): Promise<Uint8Array | undefined> {
  const bytes = new Uint8Array(length);
  const read = segment.file.read(bytes, offset);
  segment.reads.add(read);
  return (await read.finally(() => segment.reads.delete(read)).catch(unlessUnreadable)) === length ? bytes : undefined;
}

/** Returns at least `length` uncompressed bytes from the start of an entry on, or undefined if they are unreadable. */
async function readRange(
  segment: Segment,
  { place, position }: EntryLocation,
  length: number,
): Promise<Uint8Array | undefined> {
  const { frames, offset } = place;
  if (frames === undefined) return await readStored(segment, offset + position, length);
  const [first, end] = [frameAt(position), frameAt(position + length - 1) + 1];
  const [from, to] = [frames.bounds[first], frames.bounds[end]] as [number, number];
  const stored = await readStored(segment, offset + from, to - from);
  return (
    stored &&
    decompressFrames(stored, frames, first, end)?.subarray(position - BATCH_HEADER_BYTES - first * FRAME_BYTES)
  );
}

/** A copy of a slot's position, which stays valid while a rewrite moves the slot. */
export type EntryLocation = Readonly<Pick<Slot, 'place' | 'position' | 'length' | 'checksum'>>;

/** For a compressed batch, only the difference between two of its entries has a meaning. */
function offsetOf({ place, position }: EntryLocation): number {
  return place.offset + position;
}

/** Whether one read should cover `span` and `next`, which may be at most `gapBytesMax` after it. */
export function extendsSpan(span: readonly EntryLocation[], next: EntryLocation, gapBytesMax: number): boolean {
  const [first, last] = [span[0], span.at(-1)];
  if (first === undefined || last === undefined) return true;
  const gapBytes = offsetOf(next) - offsetOf(last) - last.length;
  const isNear =
    (first.place.frames ?? next.place.frames) === undefined
      ? next.place.segment === first.place.segment && gapBytes <= gapBytesMax
      : next.place === first.place && gapBytes <= FRAME_BYTES;
  return isNear && gapBytes >= 0 && offsetOf(next) + next.length - offsetOf(first) <= SPAN_BYTES;
}

/**
 * Extends the file to at least `sizeBytes` with allocated blocks and returns its size. Bypasses the page cache if the
 * disk supports it: writing 64 MiB through the cache costs 0.2 s of CPU time, and the writeback delays commits.
 */
async function fill(disk: Disk, path: string, sizeBytes: number, zeros: Uint8Array): Promise<number> {
  const file = await disk.open(path, 'open-or-create');
  try {
    let filled = await file.sizeBytes();
    while (filled < sizeBytes) {
      const chunk = zeros.subarray(0, Math.min(zeros.length, sizeBytes - filled));
      if (disk.memory !== undefined && file.writeDurably !== undefined) await file.writeDurably(chunk, filled);
      else await file.write(chunk, filled);
      filled += chunk.length;
    }
    return filled;
  } finally {
    await file.close();
  }
}

export async function writeDurably(file: DiskFile, bytes: Uint8Array, position: number): Promise<void> {
  if (file.writeDurably !== undefined) return file.writeDurably(bytes, position);
  await file.write(bytes, position);
  await file.sync();
}
