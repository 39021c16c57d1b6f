/**
 * The lock column family of a snapshot in TiKV's format (`build_plain_cf_file`), which is a plain list, not an SST
 * file.
 *
 *   file = (key value)* 0      each field: length (zig-zag varint), then bytes; the final 0 is an empty key
 */

import { compareBytes, crc32, ignoreFault } from '@tessera/base';
import { type ColumnFamily, EngineError, ExternalTableWriter } from '@tessera/engine';
import type { Disk, DiskFile } from '@tessera/env';
import { Writer } from '@tessera/proto';

const ROWS_A_WRITE = 512; // DRAWN: 2
const READ_BYTES = 256 * 1024; // DRAWN: 256
/** Eight varint bytes are enough for any length in a file. */
const LENGTH_BYTES_MAX = 8;

/** Has the same interface as {@link ExternalTableWriter}. */
export class PlainRowsWriter {
  readonly path: string;
  readonly #file: DiskFile;
  readonly #pending = new Writer();
  #closed = false;
  sizeBytes = 0;
  /** The CRC32 of the bytes written so far. */
  checksum = 0;

  private constructor(file: DiskFile) {
    this.path = file.path;
    this.#file = file;
  }

  static async create(disk: Disk, path: string): Promise<PlainRowsWriter> {
    return new PlainRowsWriter(await disk.open(path, 'create'));
  }

  add(key: Uint8Array, value: Uint8Array): void {
    for (const bytes of [key, value]) {
      this.#pending.zigzag(bytes.length);
      this.#pending.raw(bytes);
    }
  }

  async write(): Promise<number> {
    const bytes = this.#pending.view();
    if (bytes.length === 0) return 0;
    this.checksum = crc32(bytes, this.checksum);
    await this.#file.write(bytes, this.sizeBytes);
    this.sizeBytes += bytes.length;
    this.#pending.position = 0;
    return bytes.length;
  }

  async finish(): Promise<void> {
    this.#pending.zigzag(0);
    await this.write();
    await this.close();
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#file.close();
  }
}

/** Reads a plain file in chunks. */
class PlainRows {
  readonly #file: DiskFile;
  readonly #size: number;
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;
  /** The read offset in the file. */
  #position = 0;

  constructor(file: DiskFile, size: number) {
    this.#file = file;
    this.#size = size;
  }

  get atEnd(): boolean {
    return this.#position === this.#size && this.#at === this.#bytes.length;
  }

  async #need(count: number): Promise<void> {
    const left = this.#bytes.length - this.#at;
    const missing = Math.min(this.#size - this.#position, Math.max(count - left, 0));
    if (missing === 0) return;
    const more = Math.min(this.#size - this.#position, Math.max(missing, READ_BYTES));
    const next = new Uint8Array(left + more);
    next.set(this.#bytes.subarray(this.#at));
    for (let read = 0; read < more;) {
      const got = await this.#file.read(next.subarray(left + read), this.#position + read);
      if (got === 0) throw this.broken();
      read += got;
    }
    this.#position += more;
    this.#bytes = next;
    this.#at = 0;
  }

  /** Returns the next field as a view that is valid until the next call. */
  async next(): Promise<Uint8Array> {
    await this.#need(LENGTH_BYTES_MAX);
    let length = 0;
    for (let factor = 1; ; factor *= 0x80) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined || factor > 0x80 ** (LENGTH_BYTES_MAX - 1)) throw this.broken();
      length += (byte & 0x7f) * factor;
      if (byte < 0x80) break;
    }
    // Odd values are negative lengths. Never allocate for a length that exceeds the file size.
    if (length % 2 !== 0 || length / 2 > this.#size) throw this.broken();
    await this.#need(length / 2);
    const end = this.#at + length / 2;
    if (end > this.#bytes.length) throw this.broken();
    const bytes = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return bytes;
  }

  broken(): EngineError {
    return new EngineError('KV:Engine:Corruption', `${this.#file.path} is not a valid plain key-value file`);
  }
}

/**
 * Replaces a plain file with a synced SST file of the same contents, and returns its size. Rejects with EngineError if
 * the file is malformed or empty. TiKV never writes an empty one.
 */
export async function plainRowsToTable(disk: Disk, path: string, sizeBytes: number, cf: ColumnFamily): Promise<number> {
  const table = `${path}.tmp`;
  try {
    const writer = await ExternalTableWriter.create(disk, table, cf);
    await copyRows(disk, path, sizeBytes, writer);
    await disk.remove(path);
    await disk.rename(table, path);
    return writer.sizeBytes;
  } catch (error) {
    await disk.remove(table).catch(ignoreFault);
    throw error;
  }
}

async function copyRows(disk: Disk, path: string, sizeBytes: number, writer: ExternalTableWriter): Promise<void> {
  const file = await disk.open(path, 'read');
  try {
    const rows = new PlainRows(file, sizeBytes);
    let last = new Uint8Array(0);
    let count = 0;
    for (let key = await rows.next(); key.length > 0; key = await rows.next()) {
      if (compareBytes(key, last) <= 0) throw rows.broken();
      last = new Uint8Array(key);
      writer.add(last, await rows.next());
      if (++count % ROWS_A_WRITE === 0) await writer.write();
    }
    if (count === 0 || !rows.atEnd) throw rows.broken();
    await writer.finish({ sync: true });
  } finally {
    await file.close();
    await writer.close();
  }
}
