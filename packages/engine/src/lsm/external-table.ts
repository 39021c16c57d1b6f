/**
 * Writes and reads external SST files, which carry data between engines or from an import. The receiver ingests them
 * (`LsmEngine.ingest`), or reads them row by row if it has no SST files. They hold one put or delete per key, in key
 * order. The ingesting engine assigns their sequence number.
 */
import { crc32, crc32c, fromLatin1, latin1 } from '@tessera/base';
import type { Disk, DiskFile } from '@tessera/env';
import { CF, type ColumnFamily, EngineError, type ExternalSst } from '../kv-engine.ts';
import type { SstSummary } from '../table-summary.ts';
import { WriteBatch } from '../write-batch.ts';
import { corruption, KIND_DELETE, KIND_PUT } from './common/coding.ts';
import { JobSource } from './compaction/table-writer.ts';
import { wholeTable } from './ingest.ts';
import { RunIterator } from './read/run-iterator.ts';
import type { TableFiles } from './table/lazy-file.ts';
import type { Compression } from './table/sealed-block.ts';
import { Table } from './table/table.ts';
import { SstBuilder, type TableCollector } from './table/table-builder.ts';

const BLOCK_BYTES = 16 * 1024; // DRAWN: 256

/**
 * The options of the engine's deep levels, but without compression, which would cost the event loop ten times as much
 * as everything else.
 */
const OPTIONS = {
  blockBytes: BLOCK_BYTES,
  restartInterval: 16,
  bloomBitsPerKey: 10,
  compression: 'none',
  sampleEveryBytes: Number.MAX_SAFE_INTEGER,
} as const;

export interface ExternalTableOptions {
  /** Makes the file ingestible by RocksDB, and uses the CRC-32 file checksum of TiKV's snapshots. */
  readonly forRocksDb?: boolean;
  /** Default: none. */
  readonly compression?: Compression;
  readonly collectors?: readonly TableCollector[];
}

export class ExternalTableWriter {
  readonly path: string;
  readonly #file: DiskFile;
  readonly #builder: SstBuilder;
  readonly #forRocksDb: boolean;
  #position = 0;
  #checksum = 0;
  #closed = false;

  private constructor(file: DiskFile, cf: ColumnFamily, options: ExternalTableOptions) {
    this.path = file.path;
    this.#file = file;
    this.#forRocksDb = options.forRocksDb ?? false;
    // Each file records its kind of filter, so this also suits an engine whose write CF is not versioned.
    this.#builder = new SstBuilder(cf, { ...OPTIONS, versioned: cf === CF.write, ...options });
  }

  /** `path` must not exist. */
  static async create(
    disk: Disk,
    path: string,
    cf: ColumnFamily,
    options: ExternalTableOptions = {},
  ): Promise<ExternalTableWriter> {
    return new ExternalTableWriter(await disk.open(path, 'create'), cf, options);
  }

  /** The file size so far, including unwritten blocks. */
  get sizeBytes(): number {
    return this.#builder.sizeBytes;
  }

  /** The checksum of the bytes written so far: CRC-32C, or CRC-32 with `forRocksDb`. */
  get checksum(): number {
    return this.#checksum;
  }

  /** Adds a put. Keys must be added in ascending order. Both buffers are borrowed for the call. */
  add(key: Uint8Array, value: Uint8Array): void {
    this.#builder.add(key, 0, key.length, 0, KIND_PUT, value, 0, value.length);
  }

  /** Adds a tombstone, which deletes older versions of the key in the ingesting engine. */
  delete(key: Uint8Array): void {
    this.#builder.add(key, 0, key.length, 0, KIND_DELETE, key, 0, 0);
  }

  /** Writes the finished blocks to the file and returns their size. */
  async write(): Promise<number> {
    const bytes = this.#builder.drain();
    if (bytes.length === 0) return 0;
    this.#checksum = this.#forRocksDb ? crc32(bytes, this.#checksum) : crc32c(bytes, 0, bytes.length, this.#checksum);
    await this.#file.write(bytes, this.#position);
    this.#position += bytes.length;
    return bytes.length;
  }

  /**
   * Completes and closes the file, which must not be empty, and syncs it if requested. Returns the summary for
   * {@link ExternalSst.checked}.
   */
  async finish({ sync = false } = {}): Promise<SstSummary> {
    const summary = this.#builder.finish();
    await this.write();
    if (sync) await this.#file.sync();
    await this.close();
    return summary;
  }

  /** Closes the file, even if it is incomplete. Idempotent. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#file.close();
  }
}

/** The subset of `Disk` that reading an external SST file needs. */
interface ReadableFiles extends TableFiles {
  stat(path: string): Promise<{ readonly sizeBytes: number } | undefined>;
}

interface OpenTable {
  readonly source: JobSource;
  readonly iterator: RunIterator;
}

async function withTable<T>(
  disk: ReadableFiles,
  { path, cf }: ExternalSst,
  use: (table: OpenTable) => Promise<T>,
): Promise<T> {
  const stat = await disk.stat(path);
  if (stat === undefined) throw new EngineError('KV:Engine:Invalid', `${path}: the SST file does not exist`);
  const table = new Table(disk, path, stat.sizeBytes);
  try {
    const source = new JobSource(BLOCK_BYTES);
    return await use({ source, iterator: new RunIterator([wholeTable(table, cf)], source) });
  } finally {
    await table.close();
  }
}

/** Returns the first and last key. The rest of the file is verified only when it is read or ingested. */
export async function externalTableBounds(
  disk: Disk,
  table: ExternalSst,
): Promise<{ readonly smallest: Uint8Array; readonly largest: Uint8Array }> {
  const { checked } = table;
  if (checked !== undefined && checked.rangeDeletions === 0) {
    return { smallest: fromLatin1(checked.smallest), largest: fromLatin1(checked.largest) };
  }
  return await withTable(disk, table, async ({ source, iterator }) => {
    const keyAt = async (move: () => void): Promise<Uint8Array> => {
      await source.run(move);
      if (!iterator.valid) throw new EngineError('KV:Engine:Invalid', `${table.path}: the SST file is empty`);
      return iterator.keyBytes.slice(iterator.keyStart, iterator.keyEnd);
    };
    const smallest = await keyAt(() => iterator.seekToFirst());
    return { smallest, largest: await keyAt(() => iterator.seekToLast()) };
  });
}

/**
 * Passes all entries to `take` in batches of about `batchBytes`, verifying checksums and key order. A batch is borrowed
 * until `take` resolves. Rejects if `take` throws.
 */
export async function readExternalTable(
  disk: ReadableFiles,
  table: ExternalSst,
  batchBytes: number,
  take: (batch: WriteBatch) => Promise<void>,
): Promise<void> {
  await withTable(disk, table, async ({ source, iterator }) => {
    const batch = new WriteBatch(1024);
    let last: string | undefined;
    /**
     * Returns false at the end of the file. A miss is thrown by a move before any state changes, so this can be
     * retried.
     */
    const fill = (): boolean => {
      while (batch.sizeBytes < batchBytes) {
        if (last === undefined) iterator.seekToFirst();
        else iterator.next();
        if (!iterator.valid) return false;
        const { keyBytes, keyStart, keyEnd, kind, valueBytes, valueStart, valueEnd } = iterator;
        const key = latin1(keyBytes, keyStart, keyEnd);
        if ((kind !== KIND_PUT && kind !== KIND_DELETE) || (last !== undefined && key <= last)) {
          throw corruption(
            table.path,
            0,
            'an external SST file may only contain puts and deletes in strictly ascending key order',
          );
        }
        last = key;
        const found = keyBytes.subarray(keyStart, keyEnd);
        if (kind === KIND_DELETE) batch.delete(table.cf, found);
        else batch.put(table.cf, found, valueBytes.subarray(valueStart, valueEnd));
      }
      return true;
    };
    for (let more = true; more;) {
      more = await source.run(fill);
      if (batch.count > 0) await take(batch);
      batch.clear();
    }
  });
}
