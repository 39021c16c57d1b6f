/**
 * A blob file open for reading. Values in memory are found synchronously by the offset of their record; what is not, `load` brings in,
 * the record that was missed and, for scans, those behind it. They live in the block cache like blocks of tables.
 */
import { TransientMap } from '@tessera/base';
import type { Disk } from '@tessera/env';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { BlockBufferPool } from '../table/block-buffer-pool.ts';
import { CacheEntry } from '../table/block-cache.ts';
import { corruption } from '../table/coding.ts';
import { LazyFile } from '../table/lazy-file.ts';
import { BLOB_FOOTER_BYTES, type BlobTotals, blobRecordSize, readBlobRecord } from './blob-format.ts';

/** A value that a read must bring in. */
export interface MissingBlob {
  readonly blob: BlobFile;
  readonly offset: number;
  readonly size: number;
  /** Read so many bytes at least, for the values behind it. */
  readonly ahead: number;
}

export class BlobValue extends CacheEntry {
  readonly file: BlobFile;
  readonly offset: number;
  readonly value: Uint8Array;
  /** Where the value lies, if that is a room of `rooms`. It goes back there when the cache lets go of the value. */
  readonly room: DataView | undefined;
  rooms: BlockBufferPool | undefined;

  constructor(file: BlobFile, offset: number, value: Uint8Array, room?: DataView) {
    super(value.length + 160);
    this.file = file;
    this.offset = offset;
    this.value = value;
    this.room = room;
  }

  drop(): void {
    if (this.file.values.get(this.offset) === this) this.file.values.delete(this.offset);
    if (this.room !== undefined) this.rooms?.leave(this.room);
    this.rooms = undefined;
  }
}

/** What a manifest says of a blob file. */
export interface BlobSummary extends BlobTotals {
  readonly number: number;
  readonly cf: ColumnFamily;
  readonly sizeBytes: number;
}

export class BlobFile implements BlobSummary {
  readonly number: number;
  readonly cf: ColumnFamily;
  readonly sizeBytes: number;
  readonly entries: number;
  readonly recordBytes: number;
  readonly valueBytes: number;
  readonly path: string;
  /** Versions that name it. */
  references = 0;
  /** What is in memory, by offset of the record. */
  readonly values = new Map<number, BlobValue>();
  readonly #file: LazyFile;
  readonly #loading = new TransientMap<string, Promise<BlobValue[]>>();

  constructor(disk: Disk, path: string, summary: BlobSummary) {
    this.#file = new LazyFile(disk, path);
    this.path = path;
    this.number = summary.number;
    this.cf = summary.cf;
    this.sizeBytes = summary.sizeBytes;
    this.entries = summary.entries;
    this.recordBytes = summary.recordBytes;
    this.valueBytes = summary.valueBytes;
  }

  /** The value of the record at `offset` and those that follow it within `ahead` bytes. Equal loads at one time are one. */
  load(offset: number, size: number, ahead: number): Promise<BlobValue[]> {
    const key = `${offset}-${ahead}`;
    let loading = this.#loading.get(key);
    if (loading === undefined) {
      loading = this.#load(offset, size, ahead).finally(() => this.#loading.delete(key));
      this.#loading.set(key, loading);
    }
    return loading;
  }

  /** Whether {@link valueNow} may succeed. */
  get readsNow(): boolean {
    return this.#file.readsNow;
  }

  /** The value, if the disk gives it at once; the record is read into `room`. A damaged one is left to `load`, whose failure stops the engine. */
  valueNow(offset: number, size: number, room?: DataView): BlobValue | undefined {
    const bytes = room === undefined ? new Uint8Array(size) : new Uint8Array(room.buffer, room.byteOffset, size);
    if (!this.#file.readNow(bytes, offset)) return undefined;
    try {
      const { value } = readBlobRecord(bytes, 0, size, this.path, offset);
      return new BlobValue(this, offset, value, value.buffer === room?.buffer ? room : undefined);
    } catch {
      return undefined;
    }
  }

  async #load(offset: number, size: number, ahead: number): Promise<BlobValue[]> {
    const bytes = await this.read(offset, Math.max(size, ahead));
    const found: BlobValue[] = [];
    for (let at = 0; at < bytes.length; ) {
      const length = at === 0 ? size : blobRecordSize(bytes, at);
      if (length === undefined) break;
      const { value } = readBlobRecord(bytes, at, length, this.path, offset + at);
      // A value must not keep the whole read alive.
      const owned = value.buffer === bytes.buffer && bytes.length > size ? value.slice() : value;
      found.push(new BlobValue(this, offset + at, owned));
      at += length;
    }
    return found;
  }

  /** Bytes of records from `offset` on, fewer where they end. They lie in `room` where that is large enough. */
  async read(offset: number, length: number, room?: ArrayBufferLike): Promise<Uint8Array> {
    const end = Math.min(offset + length, this.sizeBytes - BLOB_FOOTER_BYTES);
    if (end <= offset) throw corruption(this.path, offset, 'no blob record there');
    const fits = room !== undefined && room.byteLength >= end - offset;
    const bytes = fits ? new Uint8Array(room, 0, end - offset) : new Uint8Array(end - offset);
    const read = await this.#file.read(bytes, offset);
    if (read !== bytes.length) throw corruption(this.path, offset + read, 'blob file ends early');
    return bytes;
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
