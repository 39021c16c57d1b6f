/**
 * The metadata of all regions, and who led them last, on this member's disk, beside the replicated journal: a log of what became of them,
 * written anew when most of it is out of date. Format: docs/internals/formats/pd-regions.md.
 *
 * It is a memory, not a promise: changes are written a second later, and what a crash loses comes back with the next heartbeats. A
 * fault of the disk is reported and tried again; nothing else waits for it.
 */
import { crc32c, describeError, type Logger } from '@tessera/base';
import { type Clock, type Disk, type DiskFile, makeDurableDirectory, type Timer } from '@tessera/env';
import { Reader, Writer } from '@tessera/proto';
import * as metapb from '@tessera/proto/metapb';
import { FRAME_HEADER_BYTES, Frames, MAGIC } from './region-frames.ts';
import type { RegionMeta } from './region-info.ts';
import { readRegion } from './stored-region.ts';

export interface StoredRegion {
  readonly meta: metapb.Region;
  readonly endKey: string | undefined;
  readonly leader: metapb.Peer | undefined;
}

export interface RegionSource {
  readonly size: number;
  byId(id: number): StoredRegion | undefined;
  /** In the order of their keys, from the one that contains `from`. */
  scan(from: string): Iterable<StoredRegion>;
}

export interface RegionSink {
  /** `leader`: the id of the peer that led last; 0 unknown. */
  region(meta: RegionMeta, leader: number): void;
  /** The same key, as regions that are there may have it. */
  shared(key: string): string;
  removed(id: number): void;
}

export interface RegionStorageOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
  readonly directory: string;
  readonly regions: RegionSource;
  /** How far this member has followed the others, see RegionHistory. */
  readonly index: () => number;
}

/** Regions of one frame: written and read in a millisecond or two. */
const FRAME_REGIONS = 512;
/** Changes of so long are written and synced together. */
const WRITE_MS = 1000;
const RETRY_MS = 10_000;
/** The file is written anew when it holds so many records for each region, and as many more: those out of order take long to read. */
const RECORDS_PER_REGION = 1.25;
const RECORDS_MIN = 20_000;

/** Fields of a frame. */
const REGION_TAG = (1 << 3) | 2;
const REMOVED_TAG = 2 << 3;
const INDEX_TAG = 3 << 3;
/** Of the region that follows. */
const LEADER_TAG = 4 << 3;

export class RegionStorage {
  readonly #options: RegionStorageOptions;
  readonly #path: string;
  #file: DiskFile | undefined;
  #fileSizeBytes = 0;
  #records = 0;
  /** Regions that are not on the disk as they are. */
  readonly #changed = new Set<number>();
  #timer: Timer | undefined;
  #writing: Promise<boolean> | undefined;
  #isFaulty = false;
  #isClosed = false;

  private constructor(options: RegionStorageOptions) {
    this.#options = options;
    this.#path = `${options.directory}/regions`;
  }

  /** Hands all that is there to `sink`. `index` is what {@link RegionStorageOptions.index} said then; undefined: there was nothing. */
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
    await makeDurableDirectory(disk, directory);
    if ((await disk.stat(this.#path)) === undefined) return undefined;
    const file = await disk.open(this.#path, 'read-write');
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
    log.warn?.('the end of the stored regions cannot be read: heartbeats will tell', {
      file: this.#path,
      offset: frames.position,
      lostBytes: sizeBytes - frames.position,
    });
    await file.close();
    // What follows the last good frame has changed since; so have regions whose removal was lost.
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

  /** The region is not what it was, or is no more. HOT. */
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

  /** Resolves when all changes so far are durable. False: the disk does not take them. */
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
          await this.#writeAnew();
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
      if (this.#isFaulty) log.info?.('regions are stored again', { file: this.#path });
      this.#isFaulty = false;
      return true;
    } catch (error) {
      if (!this.#isFaulty) log.warn?.('regions cannot be stored', { file: this.#path, error: describeError(error) });
      this.#isFaulty = true;
      return false;
    }
  }

  async #writeChanged(file: DiskFile): Promise<void> {
    const { regions, index } = this.#options;
    const ids: number[] = [];
    for (const id of this.#changed) {
      ids.push(id);
      if (ids.length === FRAME_REGIONS) break;
    }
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

  /** What changes meanwhile is written behind it. */
  async #writeAnew(): Promise<void> {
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
      for (let from: string | undefined = ''; from !== undefined; ) {
        const frame = new FrameWriter();
        let count = 0;
        let next: string | undefined;
        for (const region of regions.scan(from)) {
          frame.region(region);
          next = region.endKey;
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
      await disk.rename(path, this.#path);
      await disk.syncDirectory(directory);
      await this.#file?.close();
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

/** One frame: its checksum, its length, its fields. */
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
