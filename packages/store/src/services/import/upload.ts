/**
 * ImportSST/Upload receives a finished SST file in chunks and validates it before it responds. A file of the usual size
 * is buffered in memory, validated there, and written with direct I/O. Any other file is streamed to disk and read
 * back.
 */
import { crc32, ignoreFault } from '@tessera/base';
import type { ColumnFamily } from '@tessera/engine';
import type { Disk, DiskFile } from '@tessera/env';
import type { ServerCall } from '@tessera/grpc';
import { type SSTMeta, UploadRequest, UploadResponse } from '@tessera/proto/import_sstpb';
import type { StreamWork } from './client-stream.ts';
import { ImportError } from './import-error.ts';
import { columnFamilyOf, type ImportFiles, type NewTable } from './import-files.ts';
import type { SstBufferPool } from './sst-buffer-pool.ts';
import { corruptFile, type ImportedSst, type SstValidator } from './sst-validation.ts';

/** Chunks are combined up to this size, because one file write costs as much as copying a quarter of it. */
const WRITE_BYTES = 512 * 1024;
/** Direct I/O writes whole pages. The remainder goes through the page cache. */
const PAGE_BYTES = 4096;

export interface UploadContext {
  readonly disk: Disk;
  readonly validator: SstValidator;
  readonly files: ImportFiles;
  readonly buffers: SstBufferPool;
}

/** Receives the bytes of a file in order. */
interface Target {
  /** `data` is borrowed until the promise resolves. Returns undefined if there is nothing to wait for. */
  add(data: Uint8Array): Promise<void> | undefined;
  /** Syncs the file. Resolves to its summary if it was validated in memory. */
  finish(): Promise<ImportedSst | undefined>;
  /** Must be called exactly once, at the end. */
  release(): void;
}

export class Upload implements StreamWork {
  readonly #call: ServerCall;
  readonly #context: UploadContext;
  #meta: SSTMeta | undefined;
  #table: NewTable | undefined;
  #file: DiskFile | undefined;
  #target: Target | undefined;
  #bytes = 0;
  #crc32 = 0;

  constructor(call: ServerCall, context: UploadContext) {
    this.#call = call;
    this.#context = context;
  }

  message(bytes: Uint8Array): Promise<void> | undefined {
    const { chunk } = UploadRequest.decode(bytes);
    if (this.#target === undefined) {
      if (chunk?.kind !== 'meta') throw new ImportError('invalid chunk');
      return this.#begin(chunk.value);
    }
    if (chunk?.kind !== 'data' || chunk.value.length === 0) throw new ImportError('invalid chunk');
    const data = chunk.value;
    this.#crc32 = crc32(data, this.#crc32);
    this.#bytes += data.length;
    const declared = this.#meta?.length ?? 0;
    if (declared !== 0 && this.#bytes > declared) {
      throw corruptFile(this.#table?.path ?? '', `length ${this.#bytes}, expect ${declared}`);
    }
    return this.#target.add(data);
  }

  async #begin(meta: SSTMeta): Promise<void> {
    const { disk, files, buffers, validator } = this.#context;
    this.#meta = meta;
    const table = await files.create(meta);
    this.#table = table;
    const file = await disk.open(table.path, 'create');
    this.#file = file;
    const buffer = buffers.take(meta.length);
    this.#target =
      buffer === undefined
        ? new StreamedFile(file)
        : new BufferedFile(file, buffer, columnFamilyOf(meta), validator, () => buffers.give(buffer));
  }

  async finish(): Promise<void> {
    const [meta, table, file, target] = [this.#meta, this.#table, this.#file, this.#target];
    if (meta === undefined || table === undefined || file === undefined || target === undefined) {
      throw new ImportError('invalid chunk');
    }
    const corrupted = (why: string): ImportError => corruptFile(table.path, why);
    if (meta.crc32 !== this.#crc32) throw corrupted(`crc32 ${this.#crc32}, expect ${meta.crc32}`);
    if (meta.length !== 0 && meta.length !== this.#bytes)
      throw corrupted(`length ${this.#bytes}, expect ${meta.length}`);
    const summary = await target.finish();
    await file.close();
    await table.keep(
      summary === undefined
        ? await this.#context.validator.validateFile(table.path, columnFamilyOf(meta))
        : { summary, crc32: this.#crc32 },
    );
    this.#release();
    this.#call.reply(UploadResponse, {});
  }

  #release(): void {
    this.#target?.release();
    this.#target = undefined;
  }

  async abandon(): Promise<void> {
    this.#release();
    await this.#file?.close().catch(ignoreFault);
    await this.#table?.discard();
  }
}

/** Holds the file in memory until it is complete. */
class BufferedFile implements Target {
  readonly #file: DiskFile;
  readonly #buffer: Uint8Array;
  readonly #cf: ColumnFamily;
  readonly #validator: SstValidator;
  readonly release: () => void;
  #bytes = 0;

  constructor(file: DiskFile, buffer: Uint8Array, cf: ColumnFamily, validator: SstValidator, release: () => void) {
    this.#file = file;
    this.#buffer = buffer;
    this.#cf = cf;
    this.#validator = validator;
    this.release = release;
  }

  // HOT
  add(data: Uint8Array): undefined {
    this.#buffer.set(data, this.#bytes);
    this.#bytes += data.length;
  }

  async finish(): Promise<ImportedSst> {
    const bytes = this.#buffer.subarray(0, this.#bytes);
    const writing = this.#write(bytes);
    // A failed write is reported below. The buffer must not be released while the disk still reads from it.
    writing.catch(() => {});
    try {
      return await this.#validator.validateBytes(bytes, this.#file.path, this.#cf);
    } finally {
      await writing;
    }
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const file = this.#file;
    const whole = file.writeDurably === undefined ? 0 : bytes.length - (bytes.length % PAGE_BYTES);
    if (whole > 0) await file.writeDurably?.(bytes.subarray(0, whole), 0);
    await file.write(bytes.subarray(whole), whole);
    await file.sync();
  }
}

/** Writes the file to disk as it arrives. */
class StreamedFile implements Target {
  readonly #file: DiskFile;
  readonly #waiting = new Uint8Array(WRITE_BYTES);
  #waitingBytes = 0;
  #writtenBytes = 0;

  constructor(file: DiskFile) {
    this.#file = file;
  }

  add(data: Uint8Array): Promise<void> | undefined {
    if (this.#waitingBytes + data.length > WRITE_BYTES) return this.#writeBefore(data);
    this.#keep(data);
    return undefined;
  }

  #keep(data: Uint8Array): void {
    this.#waiting.set(data, this.#waitingBytes);
    this.#waitingBytes += data.length;
  }

  async #writeBefore(data: Uint8Array): Promise<void> {
    await this.#write(this.#waiting.subarray(0, this.#waitingBytes));
    this.#waitingBytes = 0;
    if (data.length <= WRITE_BYTES) this.#keep(data);
    else await this.#write(data);
  }

  async #write(bytes: Uint8Array): Promise<void> {
    await this.#file.write(bytes, this.#writtenBytes);
    this.#writtenBytes += bytes.length;
  }

  async finish(): Promise<undefined> {
    await this.#write(this.#waiting.subarray(0, this.#waitingBytes));
    await this.#file.sync();
  }

  release(): void {}
}
