/**
 * Performs the I/O of a merge job: it reads ahead in the inputs, writes the outputs in large chunks, and syncs them.
 * The outputs are invisible until a manifest edit adds them, and are removed after a failure.
 */
import { ignoreFault, must } from '@tessera/base';
import type { Disk, DiskFile } from '@tessera/env';
import type { BlobFile } from '../blob/blob-file.ts';
import type { BlobOutput } from '../blob/blob-output.ts';
import { corruption } from '../common/coding.ts';
import { syncFile, tableName } from '../common/files.ts';
import { BLOB_RECORD_BYTES, type BlobReference, readBlobRecord, recordedValueBytes } from '../table/blob-format.ts';
import type { OutputTable, SstWriter } from '../table/merge-output.ts';
import type { BlockSource, DataBlock, MissingBlocks, Table, TableMeta } from '../table/table.ts';
import type { MergeJob } from './merge-job.ts';

/** Entries processed between two yields, which takes about a millisecond. */
const STEP_ENTRIES = 512; // DRAWN: 4, 32
/** The size of one output write. */
const WRITE_CHUNK_BYTES = 512 * 1024; // DRAWN: 1024
/**
 * An output is synced after this many bytes, like `bytes_per_sync` in RocksDB. Writes of the raft log would otherwise
 * wait in the device's queue behind a whole file. Less would slow down merges on disks with slow syncs.
 */
const SYNC_BYTES = 2 * 1024 * 1024; // DRAWN: 4096
/** The size of one input read. */
export const READ_CHUNK_BYTES: number = 512 * 1024; // DRAWN: 2048
/** A chunk of a blob file is at most this size divided by the number of blob files that the merge has buffered. */
const BLOB_CHUNKS_BYTES = 16 * READ_CHUNK_BYTES;

/** Thrown when a job's next input is not loaded. It is like BlockMiss, but has no snapshot. */
class InputMiss {
  readonly missing: MissingBlocks | BlobReference | { readonly headerOf: BlobReference };

  constructor(missing: InputMiss['missing']) {
    this.missing = missing;
  }
}

/** Blocks stored in the buffer `buffer`. `spare` holds the previous read, which the reader may still reference. */
interface Run {
  readonly blocks: readonly DataBlock[];
  readonly buffer: Uint8Array;
  readonly spare: Uint8Array;
}

const NO_BUFFER = new Uint8Array(0);

/** Supplies a job's input blocks. They are read in large chunks, used once, and bypass the block cache. */
export class JobSource implements BlockSource {
  readonly #metas = new Map<Table, TableMeta>();
  /** The latest chunk of blocks of each file. */
  readonly #runs = new Map<Table, Run>();
  /** Maps each file to its predecessor in the same sorted run. */
  readonly #previous = new Map<Table, Table>();
  readonly #runBlocks: number;
  readonly #blobs: ReadonlyMap<number, BlobFile>;
  /** The latest chunk of each blob file. */
  readonly #blobRuns = new Map<number, { readonly offset: number; readonly bytes: Uint8Array }>();
  /** The blob file whose chunk is in the buffer for large values. */
  #largeBlobRun: number | undefined;
  /** The last record whose header was read. */
  #header: (BlobReference & { readonly valueBytes: number }) | undefined;

  constructor(blockBytes: number, blobs: ReadonlyMap<number, BlobFile> = new Map()) {
    this.#runBlocks = Math.max(1, Math.floor(READ_CHUNK_BYTES / blockBytes));
    this.#blobs = blobs;
  }

  /** Registers files that one iterator reads in sequence. */
  addRun(tables: readonly Table[]): void {
    for (let i = 1; i < tables.length; i++) this.#previous.set(tables[i] as Table, tables[i - 1] as Table);
  }

  #blob(number: number): BlobFile {
    return must(this.#blobs.get(number), 'a merge knows the blob files it reads');
  }

  /** The result is borrowed until the next call. */
  blobValue(reference: BlobReference): Uint8Array {
    const { number, offset, size } = reference;
    const run = this.#blobRuns.get(number);
    if (run === undefined || offset < run.offset || offset + size > run.offset + run.bytes.length) {
      throw new InputMiss(reference);
    }
    return readBlobRecord(run.bytes, offset - run.offset, size, this.#blob(number), offset).value;
  }

  blobValueBytes(reference: BlobReference): number {
    const { number, offset, size } = reference;
    const { valueBytes, recordBytes } = this.#blob(number);
    if (valueBytes <= recordBytes) return size;
    if (this.#header?.number !== number || this.#header.offset !== offset) throw new InputMiss({ headerOf: reference });
    return this.#header.valueBytes;
  }

  /** The size only serves estimates, so an unreadable record does not fail the merge. */
  async #loadHeader(reference: BlobReference): Promise<void> {
    const header = await this.#blob(reference.number).read(reference.offset, BLOB_RECORD_BYTES).catch(ignoreFault);
    this.#header = { ...reference, valueBytes: (header && recordedValueBytes(header, reference)) ?? reference.size };
  }

  meta(table: Table): TableMeta {
    const meta = table.meta ?? this.#metas.get(table);
    if (meta === undefined) throw new InputMiss({ table, first: -1, last: -1 });
    return meta;
  }

  block(table: Table, ordinal: number): DataBlock {
    const run = this.#runs.get(table);
    const block = run?.blocks[ordinal - (run.blocks[0] as DataBlock).ordinal];
    if (block === undefined) throw new InputMiss({ table, first: ordinal, last: ordinal + this.#runBlocks - 1 });
    return block;
  }

  /** Runs `step`, loading its input and retrying after each miss. */
  async run<T>(step: () => T): Promise<T> {
    for (;;) {
      try {
        return step();
      } catch (thrown) {
        if (!(thrown instanceof InputMiss)) throw thrown;
        if ('headerOf' in thrown.missing) {
          await this.#loadHeader(thrown.missing.headerOf);
          continue;
        }
        if ('offset' in thrown.missing) {
          await this.#loadBlobs(thrown.missing);
          continue;
        }
        const { table, first, last } = thrown.missing;
        if (first < 0) this.#metas.set(table, await table.loadMeta());
        else await this.#loadRun(table, first, table.lastWithin(first, last, READ_CHUNK_BYTES));
      }
    }
  }

  /**
   * Loads a chunk of blocks. Each file inherits the buffers of its predecessor, so a run of any length needs only two.
   */
  async #loadRun(table: Table, first: number, last: number): Promise<void> {
    const previous = this.#previous.get(table);
    const before = this.#runs.get(table) ?? (previous && this.#runs.get(previous));
    const { blocks, buffer } = await table.loadRun(first, last, before?.spare ?? NO_BUFFER);
    this.#runs.set(table, { blocks, buffer, spare: before?.buffer ?? NO_BUFFER });
    if (previous === undefined) return;
    this.#runs.delete(previous);
    // Keep the previous file's index, because the iterator checks its end once more.
    const left = this.#previous.get(previous);
    if (left !== undefined) this.#metas.delete(left);
  }

  async #loadBlobs({ number, offset, size }: BlobReference): Promise<void> {
    // A value that is larger than a chunk is read once, so all files share one buffer for such values.
    const reused = size > READ_CHUNK_BYTES ? (this.#largeBlobRun ?? number) : number;
    if (size > READ_CHUNK_BYTES) this.#largeBlobRun = number;
    const buffer = this.#blobRuns.get(reused)?.bytes.buffer;
    this.#blobRuns.delete(reused);
    this.#blobRuns.delete(number);
    const chunkBytes = Math.min(READ_CHUNK_BYTES, Math.floor(BLOB_CHUNKS_BYTES / (this.#blobRuns.size + 1)));
    const bytes = await this.#blob(number).read(offset, Math.max(size, chunkBytes), buffer);
    // A reference past the last record would otherwise miss forever.
    if (bytes.length < size) throw corruption(this.#blob(number).path, offset, 'truncated blob record');
    this.#blobRuns.set(number, { offset, bytes });
  }
}

/** Runs the job to completion. The output SST and blob files are synced, but their directory entries are not. */
export async function writeTables(
  writer: SstWriter,
  job: MergeJob,
  source: JobSource,
  blobs?: BlobOutput,
): Promise<OutputTable[]> {
  const tables: OutputTable[] = [];
  let output: OutputFile | undefined;
  let number = 0;
  try {
    for (;;) {
      await blobs?.advance(WRITE_CHUNK_BYTES);
      if (number === 0) {
        number = await writer.newFileNumber();
        job.builder.bindToFile(number);
      }
      const result = await source.run(() => job.step(STEP_ENTRIES));
      if (result !== 'more') {
        if (!job.builder.empty) {
          output ??= await OutputFile.create(writer, number);
          tables.push(await output.finish(job));
          output = undefined;
        }
        if (result === 'done') break;
        job.nextOutput();
        number = 0;
      } else if (job.builder.readyBytes >= WRITE_CHUNK_BYTES) {
        output ??= await OutputFile.create(writer, number);
        await output.write(job.builder.drain());
      }
      await writer.betweenSteps();
    }
    await blobs?.finish();
    return tables;
  } catch (error) {
    await output?.abandon();
    await blobs?.abandon();
    await removeOutputs(writer.disk, tables);
    throw error;
  }
}

/** Removes files that no version references. A file that cannot be removed now is removed at the next startup. */
export async function removeOutputs(disk: Disk, tables: readonly { readonly path: string }[]): Promise<void> {
  for (const { path } of tables) await disk.remove(path).catch(ignoreFault);
}

class OutputFile {
  readonly #writer: SstWriter;
  readonly #number: number;
  readonly #file: DiskFile;
  #position = 0;
  #syncedPosition = 0;

  private constructor(writer: SstWriter, number: number, file: DiskFile) {
    this.#writer = writer;
    this.#number = number;
    this.#file = file;
  }

  static async create(writer: SstWriter, number: number): Promise<OutputFile> {
    const file = await writer.disk.open(`${writer.directory}/${tableName(number)}`, 'create');
    return new OutputFile(writer, number, file);
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (this.#position - this.#syncedPosition >= SYNC_BYTES) {
      await syncFile(this.#file);
      this.#syncedPosition = this.#position;
    }
    await this.#writer.mayWrite(bytes.length);
    await this.#file.write(bytes, this.#position);
    this.#position += bytes.length;
  }

  async finish(job: MergeJob): Promise<OutputTable> {
    const summary = job.builder.finish();
    await this.write(job.builder.drain());
    await syncFile(this.#file);
    await this.#file.close();
    return { number: this.#number, path: this.#file.path, summary };
  }

  async abandon(): Promise<void> {
    await this.#file.close().catch(ignoreFault);
    await this.#writer.disk.remove(this.#file.path).catch(ignoreFault);
  }
}
