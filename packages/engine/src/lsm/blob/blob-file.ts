/**
 * A blob file opened for reading. Cached values are found synchronously by record offset. `load` reads a missing record
 * and, for scans, the records after it. Values are cached in the block cache.
 */

import { TransientMap } from '@tessera/base';
import { EngineError } from '../../engine-error.ts';
import type { ColumnFamily } from '../../kv-engine.ts';
import { corruption } from '../common/coding.ts';
import { BLOB_FOOTER_BYTES, type BlobTotals, blobRecordSize, readBlobRecord } from '../table/blob-format.ts';
import type { BlockBufferPool } from '../table/block-buffer-pool.ts';
import { type BlockCache, CacheEntry } from '../table/block-cache.ts';
import { LazyFile, type TableFiles } from '../table/lazy-file.ts';

const AHEAD_VALUE_BYTES_MAX = 2 * 1024 * 1024; // DRAWN: 500

/** A blob value that a read is missing. */
export interface MissingBlob {
  readonly blob: BlobFile;
  readonly offset: number;
  readonly size: number;
  /** Minimum number of bytes to read, as read-ahead for the following values. */
  readonly ahead: number;
}

export class BlobValue extends CacheEntry {
  readonly file: BlobFile;
  readonly offset: number;
  readonly value: Uint8Array;
  /** The pooled buffer that holds the value, if any. It returns to `pool` when the value is evicted. */
  readonly buffer: DataView | undefined;
  pool: BlockBufferPool | undefined;

  constructor(file: BlobFile, offset: number, value: Uint8Array, buffer?: DataView) {
    super(value.length + 160);
    this.file = file;
    this.offset = offset;
    this.value = value;
    this.buffer = buffer;
  }

  override get isValue(): boolean {
    return true;
  }

  override get valueId(): string {
    return `${this.file.number}:${this.offset}`;
  }

  drop(): void {
    if (this.file.values.get(this.offset) === this) this.file.values.delete(this.offset);
    if (this.buffer !== undefined) this.pool?.leave(this.buffer);
    this.pool = undefined;
  }
}

/** The manifest's description of a blob file. */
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
  /** The number of versions that reference the file. */
  references = 0;
  /** Cached values by record offset. */
  readonly values = new Map<number, BlobValue>();
  readonly #file: LazyFile;
  readonly #loading = new TransientMap<string, Promise<BlobValue[]>>();

  constructor(disk: TableFiles, path: string, summary: BlobSummary) {
    this.#file = new LazyFile(disk, path);
    this.path = path;
    this.number = summary.number;
    this.cf = summary.cf;
    this.sizeBytes = summary.sizeBytes;
    this.entries = summary.entries;
    this.recordBytes = summary.recordBytes;
    this.valueBytes = summary.valueBytes;
  }

  /**
   * Reads the record at `offset` and the records that follow within `ahead` bytes. Concurrent identical calls share the
   * read.
   */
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

  /**
   * Reads a value synchronously into `buffer` if the disk can return it immediately. For a corrupt record it returns
   * undefined, so that `load` fails and reports it.
   */
  valueNow(offset: number, size: number, buffer?: DataView): BlobValue | undefined {
    const bytes = buffer === undefined ? new Uint8Array(size) : new Uint8Array(buffer.buffer, buffer.byteOffset, size);
    if (!this.#file.readNow(bytes, offset)) return undefined;
    try {
      const { value } = readBlobRecord(bytes, 0, size, this, offset);
      return new BlobValue(this, offset, value, value.buffer === buffer?.buffer ? buffer : undefined);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return undefined;
    }
  }

  async #load(offset: number, size: number, ahead: number): Promise<BlobValue[]> {
    const bytes = await this.read(offset, Math.max(size, ahead));
    const found: BlobValue[] = [];
    // Compressed values could expand the read-ahead a thousandfold.
    for (let at = 0, valueBytes = 0; at < bytes.length && valueBytes <= AHEAD_VALUE_BYTES_MAX;) {
      const length = at === 0 ? size : blobRecordSize(bytes, at);
      if (length === undefined) break;
      const { value } = readBlobRecord(bytes, at, length, this, offset + at);
      // Copy the value, so that it does not keep the whole read buffer alive.
      const owned = value.buffer === bytes.buffer && bytes.length > size ? value.slice() : value;
      found.push(new BlobValue(this, offset + at, owned));
      at += length;
      valueBytes += value.length;
    }
    return found;
  }

  /** Reads up to `length` bytes of records starting at `offset`, into `buffer` if that is large enough. */
  async read(offset: number, length: number, buffer?: ArrayBufferLike): Promise<Uint8Array> {
    const end = Math.min(offset + length, this.sizeBytes - BLOB_FOOTER_BYTES);
    if (end <= offset) throw corruption(this.path, offset, 'blob reference points past the last record');
    const fits = buffer !== undefined && buffer.byteLength >= end - offset;
    const bytes = fits ? new Uint8Array(buffer, 0, end - offset) : new Uint8Array(end - offset);
    const read = await this.#file.read(bytes, offset);
    if (read !== bytes.length) throw corruption(this.path, offset + read, 'blob file ends early');
    return bytes;
  }

  evictFrom(cache: BlockCache): void {
    for (const value of this.values.values()) cache.remove(value);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
