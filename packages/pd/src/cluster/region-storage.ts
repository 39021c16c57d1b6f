/**
 * Stores the metadata and last leader of all regions on this member's disk, separately from the replicated journal. The
 * file is a log of region changes that is rewritten when it has too many obsolete records. The format is described in
 * docs/internals/formats/pd-regions.md.
 *
 * The file is a cache and gives no durability guarantee: changes are written a second later, and the next heartbeats
 * restore whatever a crash loses. A disk error is logged and retried, and blocks nothing else.
 */
import { crc32c, describeError, type Logger, reportUnexpected, TesseraError } from '@tessera/base';
import { type Clock, type Disk, type DiskFile, makeOwnDirectory, type Timer, unlessUnreadable } from '@tessera/env';
import { Reader, Writer } from '@tessera/proto';
import * as metapb from '@tessera/proto/metapb';
import { FRAME_HEADER_BYTES, Frames, MAGIC } from './region-frames.ts';
import type { RegionMeta } from './region-info.ts';
import { take } from './region-scan.ts';
import { readRegion } from './stored-region.ts';

export interface StoredRegion {
  readonly meta: metapb.Region;
  readonly endKey: string;
  readonly leader: metapb.Peer | undefined;
}

export interface RegionSource {
  readonly size: number;
  byId(id: number): StoredRegion | undefined;
  /** Iterates in key order, starting with the region that contains `from`. */
  scan(from: string): Iterable<StoredRegion>;
}

export interface RegionSink {
  /** `leader` is the peer ID of the last known leader, or 0 if it is unknown. */
  region(meta: RegionMeta, leader: number): void;
  /** Returns an equal key string that an existing region already holds, or `key` itself. */
  shared(key: string): string;
  removed(id: number): void;
}

export interface RegionStorageOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
  readonly directory: string;
  readonly regions: RegionSource;
  /** Returns this member's position in the region history. See RegionHistory. */
  readonly index: () => number;
}

/** Maximum number of regions per frame. A frame takes a millisecond or two to write or read. */
const FRAME_REGIONS = 512;
/** Changes within this interval are written and synced together. */
const WRITE_MS = 1000;
const RETRY_MS = 10_000;
/**
 * The file is rewritten when it has more than `RECORDS_PER_REGION` records per region plus `RECORDS_MIN`, because
 * out-of-order records are slow to load.
 */
const RECORDS_PER_REGION = 1.25;
const RECORDS_MIN = 20_000;

/** The field tags of a frame. */
const REGION_TAG = (1 << 3) | 2;
const REMOVED_TAG = 2 << 3;
const INDEX_TAG = 3 << 3;
/** The leader of the region in the next field. */
const LEADER_TAG = 4 << 3;

export class RegionStorage {
  readonly #options: RegionStorageOptions;
  readonly #path: string;
  #file: DiskFile | undefined;
  #fileSizeBytes = 0;
  #records = 0;
  /** The IDs of the regions whose records on disk are out of date. */
  readonly #changed = new Set<number>();
  #timer: Timer | undefined;
  #writing: Promise<boolean> | undefined;
  #isFaulty = false;
  #isClosed = false;

  private constructor(options: RegionStorageOptions) {
    this.#options = options;
    this.#path = `${options.directory}/regions`;
  }

  /**
   * Loads all stored regions into `sink`. `index` is the saved value of {@link RegionStorageOptions.index}, or
   * undefined if there is no file.
   */
  static async open(
    options: RegionStorageOptions,
    sink: RegionSink,
  ): Promise<{ readonly storage: RegionStorage; readonly index: number | undefined }> {
    const storage = new RegionStorage(options);
    const index = await storage.#load(sink);
    return { storage, index };
  }

  async #load(sink: RegionSink): Promise<number | undefined> {
    const { disk, directory, log } = this.#options;
    await makeOwnDirectory(disk, directory);
    if ((await disk.stat(this.#path)) === undefined) return undefined;
    const file = await disk.open(this.#path, 'read-write').catch(unlessUnreadable);
    // With an unreadable encryption header, the file counts as absent.
    if (file === undefined) return undefined;
    const sizeBytes = await file.sizeBytes();
    const frames = new Frames(file, sizeBytes);
    let index = 0;
    for (let frame = await frames.next(); frame !== undefined; frame = await frames.next()) {
      index = this.#read(frame, sink) ?? index;
    }
    if (sizeBytes > 0 && frames.position === sizeBytes) {
      this.#file = file;
      this.#fileSizeBytes = sizeBytes;
      return index;
    }
    log.warn?.('the end of the region file is corrupt; heartbeats will restore the missing regions', {
      file: this.#path,
      offset: frames.position,
      lostBytes: sizeBytes - frames.position,
    });
    await file.close();
    // Changes and removals after the last valid frame are lost. Schedule a rewrite, and return index 0 to force a full
    // sync.
    this.changed(0);
    return 0;
  }

  #read(frame: Uint8Array, sink: RegionSink): number | undefined {
    const reader = new Reader(frame);
    let index: number | undefined;
    let leader = 0;
    while (reader.position < reader.limit) {
      const tag = reader.tag();
      if (tag === INDEX_TAG) {
        index = reader.uint64();
      } else if (tag === LEADER_TAG) {
        leader = reader.uint64();
      } else if (tag === REMOVED_TAG) {
        sink.removed(reader.uint64());
        this.#records++;
      } else if (tag === REGION_TAG) {
        const outer = reader.enter();
        sink.region(readRegion(reader, sink.shared), leader);
        reader.leave(outer);
        leader = 0;
        this.#records++;
      } else {
        reader.skip(tag);
      }
    }
    return index;
  }

  /** Marks a region as changed or removed. HOT. */
  changed(id: number): void {
    this.#changed.add(id);
    if (this.#timer === undefined && this.#writing === undefined) this.#writeIn(this.#isFaulty ? RETRY_MS : WRITE_MS);
  }

  #writeIn(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.clock.setTimer(delayMs, () => {
      this.#timer = undefined;
      this.#writing ??= this.#write();
    });
  }

  /** Resolves when all changes so far are durable, or with false if the write failed. */
  async flush(): Promise<boolean> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await this.#writing;
    this.#writing ??= this.#write();
    return await this.#writing;
  }

  async #write(): Promise<boolean> {
    const isWritten = await this.#attempt(async () => {
      while (this.#changed.size > 0) {
        if (this.#file === undefined || this.#records > RECORDS_PER_REGION * this.#options.regions.size + RECORDS_MIN) {
          await this.#rewrite();
        } else {
          await this.#writeChanged(this.#file);
        }
      }
      await this.#file?.sync();
    });
    this.#writing = undefined;
    if (!isWritten) this.#writeIn(RETRY_MS);
    else if (this.#changed.size > 0) this.#writeIn(WRITE_MS);
    return isWritten;
  }

  async #attempt(work: () => Promise<unknown>): Promise<boolean> {
    const { log } = this.#options;
    try {
      await work();
      if (this.#isFaulty) log.info?.('writes to the region file have recovered', { file: this.#path });
      this.#isFaulty = false;
      return true;
    } catch (error) {
      reportUnexpected(log, error, TesseraError);
      if (!this.#isFaulty)
        log.warn?.('failed to write the region file; retrying', { file: this.#path, error: describeError(error) });
      this.#isFaulty = true;
      return false;
    }
  }

  async #writeChanged(file: DiskFile): Promise<void> {
    const { regions, index } = this.#options;
    const ids = take(this.#changed, FRAME_REGIONS);
    const frame = new FrameWriter();
    for (const id of ids) {
      const region = regions.byId(id);
      if (region === undefined) frame.removed(id);
      else frame.region(region);
      this.#changed.delete(id);
    }
    if (this.#changed.size === 0) frame.index(index());
    const bytes = frame.finish();
    try {
      await file.write(bytes, this.#fileSizeBytes);
    } catch (error) {
      for (const id of ids) this.#changed.add(id);
      throw error;
    }
    this.#fileSizeBytes += bytes.length;
    this.#records += ids.length;
  }

  /** Rewrites the whole file. Changes that happen in the meantime are appended afterwards. */
  async #rewrite(): Promise<void> {
    const { disk, directory, regions, index } = this.#options;
    const changed = [...this.#changed];
    this.#changed.clear();
    const path = `${this.#path}.tmp`;
    if ((await disk.stat(path)) !== undefined) await disk.remove(path);
    const file = await disk.open(path, 'create');
    try {
      const reached = index();
      await file.write(MAGIC, 0);
      let sizeBytes = MAGIC.length;
      let records = 0;
      for (let from: string | undefined = ''; from !== undefined;) {
        const frame = new FrameWriter();
        let count = 0;
        let next: string | undefined;
        for (const region of regions.scan(from)) {
          frame.region(region);
          next = region.endKey || undefined;
          if (++count === FRAME_REGIONS) break;
        }
        from = count < FRAME_REGIONS ? undefined : next;
        if (from === undefined) frame.index(reached);
        const bytes = frame.finish();
        await file.write(bytes, sizeBytes);
        sizeBytes += bytes.length;
        records += count;
      }
      await file.sync();
      // Windows cannot replace an open file. If a later step fails, the next write starts another rewrite.
      const old = this.#file;
      this.#file = undefined;
      await old?.close();
      await disk.rename(path, this.#path);
      await disk.syncDirectory(directory);
      this.#file = file;
      this.#fileSizeBytes = sizeBytes;
      this.#records = records;
    } catch (error) {
      for (const id of changed) this.#changed.add(id);
      await file.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#changed.size > 0 || this.#writing !== undefined) await this.flush();
    this.#timer?.cancel();
    await this.#file?.close();
  }
}

/** Builds one frame, which consists of a checksum, a length and the fields. */
class FrameWriter {
  readonly #writer = new Writer(1 << 16);

  constructor() {
    this.#writer.fixed64(0n);
  }

  region({ meta, leader }: StoredRegion): void {
    if (leader !== undefined) {
      this.#writer.tag(LEADER_TAG);
      this.#writer.unsigned(leader.id);
    }
    this.#writer.tag(REGION_TAG);
    const at = this.#writer.begin();
    metapb.Region.write(meta, this.#writer);
    this.#writer.end(at);
  }

  removed(id: number): void {
    this.#writer.tag(REMOVED_TAG);
    this.#writer.unsigned(id);
  }

  index(index: number): void {
    this.#writer.tag(INDEX_TAG);
    this.#writer.unsigned(index);
  }

  finish(): Uint8Array {
    const frame = Buffer.from(this.#writer.finish());
    frame.writeUInt32LE(frame.length - FRAME_HEADER_BYTES, 4);
    frame.writeUInt32LE(crc32c(frame, 4), 0);
    return frame;
  }
}
