/**
 * Reads SST and blob files from disk, bypassing every cache, and verifies them against their checksums and the
 * manifest. A scan of an SST file continues after corruption, and yields every entry that can still be trusted.
 */
import { type KeySpan, latin1 } from '@tessera/base';
import { type Disk, salvageFile } from '@tessera/env';
import { type EngineError, isCorruption } from '../../kv-engine.ts';
import { BlobFile } from '../blob/blob-file.ts';
import { corruption } from '../common/coding.ts';
import { BLOB_HEADER_BYTES, blobRecordLength, readBlobRecord } from '../table/blob-format.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { RangeTombstones } from '../table/range-tombstones.ts';
import { checksumContextOf, openBlock } from '../table/sealed-block.ts';
import { DataBlock, Table } from '../table/table.ts';
import { sizeError } from '../version/file-sizes.ts';
import { endsBefore, type TableFile } from '../version/version.ts';
import { blockAt } from './block-walk.ts';

/** The size of one read. Verifying it takes about a millisecond. */
const READ_BYTES = 256 * 1024; // DRAWN: 1024

export interface ScanContext {
  readonly disk: Disk;
  /** Called after each read with its size. It yields to the event loop, and rejects to abort the scan. */
  pause(bytes: number): Promise<void>;
}

export class TableScan {
  /** The first corruption that was found. */
  error: EngineError | undefined;
  /** The key ranges in which the file had entries or range deletions that are now unreadable. */
  readonly lost: KeySpan<string>[] = [];
  tombstones: RangeTombstones | undefined;
  readonly #context: ScanContext;
  readonly #file: TableFile;
  readonly #table: Table;
  readonly #cursor = new BlockCursor();
  #entries = 0;
  /** The smallest key that the next intact block may hold. */
  #next: string;
  /** Whether a block was skipped since the last intact one. */
  #inGap = false;

  /** `path` can name a copy of the file. */
  constructor(context: ScanContext, file: TableFile, path = file.table.path) {
    this.#context = context;
    this.#file = file;
    this.#table = new Table(context.disk, path, file.sizeBytes, file.globalSequence);
    this.#next = file.smallest;
  }

  /** Calls `visit` for each intact block in key order. The block is borrowed for the call. */
  async run(visit?: (block: DataBlock) => Promise<void>): Promise<this> {
    const [file, table] = [this.#file, this.#table];
    this.error = await sizeError(this.#context.disk, table, 'SST file');
    try {
      const meta = await this.#attempt(() => table.loadMeta());
      for await (const block of meta === undefined ? this.#walkedBlocks() : this.#indexedBlocks()) {
        if (block !== undefined && (await this.#attempt(() => this.#accept(block)))) await visit?.(block);
        else this.#inGap = true;
      }
    } finally {
      await table.close();
    }
    const end = file.largestExclusive ? file.largest : `${file.largest}\0`;
    if (this.#inGap && this.#next < end) this.lost.push({ start: this.#next, end });
    // The engine may still have the range deletions in memory.
    this.tombstones = file.table.tombstones ?? table.tombstones;
    const isMiscounted = this.lost.length === 0 && this.#entries !== file.entries;
    if (isMiscounted) {
      this.error ??= corruption(
        table.path,
        0,
        `found ${this.#entries} entries, but the manifest lists ${file.entries}`,
      );
    }
    if (isMiscounted || (file.rangeDeletions > 0 && this.tombstones === undefined)) {
      this.lost.splice(0, this.lost.length, { start: file.smallest, end });
    }
    return this;
  }

  /** Returns undefined if `read` encounters corruption. Any other failure aborts the scan. */
  async #attempt<T>(read: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      if (!isCorruption(error)) throw error;
      this.error ??= error;
      return undefined;
    }
  }

  /** Yields undefined in place of an unreadable block. */
  async *#indexedBlocks(): AsyncGenerator<DataBlock | undefined> {
    const table = this.#table;
    const buffer = new Uint8Array(Math.min(READ_BYTES, table.sizeBytes));
    for (let first = 0; first < table.blockCount;) {
      const last = table.lastWithin(first, table.blockCount, READ_BYTES);
      const run = await this.#attempt(() => table.loadRun(first, last, buffer));
      if (run !== undefined) yield* run.blocks;
      else {
        for (let i = first; i <= last; i++) yield (await this.#attempt(() => table.loadRun(i, i, buffer)))?.blocks[0];
      }
      await this.#context.pause(table.offsetOf(last) + table.storedBytes(last) - table.offsetOf(first));
      first = last + 1;
    }
  }

  /** Without an index, nothing after the first unreadable block can be located. */
  async *#walkedBlocks(): AsyncGenerator<DataBlock | undefined> {
    const { disk, pause } = this.#context;
    const { path } = this.#table;
    const bytes = (await disk.stat(path)) === undefined ? new Uint8Array(0) : (await salvageFile(disk, path)).bytes;
    for (let at = 0, paused = 0; this.#entries < this.#file.entries && !this.#inGap;) {
      const found = blockAt(bytes, at, checksumContextOf(this.#file.number));
      const raw = bytes.subarray(at, found?.end);
      yield found &&
        (await this.#attempt(
          () => new DataBlock(this.#table, 0, openBlock(raw, found.checksum, path, at, found.context)),
        ));
      at = found?.end ?? at;
      if (at - paused < READ_BYTES) continue;
      await pause(at - paused);
      paused = at;
    }
  }

  /** In an ingested or old file, a misplaced block has a valid checksum, so keys and sequence numbers are checked. */
  #accept(block: DataBlock): true {
    const [file, cursor] = [this.#file, this.#cursor];
    const key = (): string => latin1(cursor.keyBytes, cursor.keyStart, cursor.keyEnd);
    cursor.enter(block);
    if (!cursor.firstInBlock()) return true;
    const first = key();
    let entries = 0;
    let fits = first >= this.#next;
    do {
      entries++;
      fits &&= cursor.sequence >= file.smallestSequence && cursor.sequence <= file.largestSequence;
    } while (cursor.nextInBlock());
    cursor.lastInBlock();
    const last = key();
    if (!fits || endsBefore(file, last)) {
      throw corruption(this.#table.path, this.#table.offsetOf(block.ordinal), 'block belongs to another place');
    }
    if (this.#inGap && this.#next < first) this.lost.push({ start: this.#next, end: first });
    this.#inGap = false;
    this.#next = `${last}\0`;
    this.#entries += entries;
    return true;
  }
}

/** Returns the first corruption in the records of a blob file. Reads do not depend on its header and footer. */
export async function scanBlobFile(context: ScanContext, live: BlobFile): Promise<EngineError | undefined> {
  const file = new BlobFile(context.disk, live.path, live);
  try {
    const wrongSize = await sizeError(context.disk, file, 'blob file');
    if (wrongSize !== undefined) return wrongSize;
    const end = BLOB_HEADER_BYTES + file.recordBytes;
    for (let offset = BLOB_HEADER_BYTES, wanted = READ_BYTES; offset < end;) {
      const bytes = await file.read(offset, wanted);
      let at = 0;
      let size = blobRecordLength(bytes, at);
      for (; at + size <= bytes.length; size = blobRecordLength(bytes, at)) {
        readBlobRecord(bytes, at, size, file, offset + at);
        at += size;
      }
      offset += at;
      if (offset < end && offset + size > end) return corruption(file.path, offset, 'truncated blob record');
      wanted = Math.max(READ_BYTES, size);
      await context.pause(at);
    }
    return undefined;
  } catch (error) {
    if (isCorruption(error)) return error;
    throw error;
  } finally {
    await file.close();
  }
}
