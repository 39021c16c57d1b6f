/**
 * Writes a region from an engine snapshot to SST files, and reads the files back for sending. It works in pages, yields
 * to the event loop between them, and is rate-limited by `throttle`.
 */
import { ignoreFault } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import {
  BatchCursor,
  CF,
  type ColumnFamily,
  type EngineSnapshot,
  ExternalTableWriter,
  type KvEngine,
  RangeIndex,
  runRead,
  WriteBatch,
} from '@tessera/engine';
import type { Disk, Tasks } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { DATA_FAMILIES } from '@tessera/storage';
import { PlainRowsWriter } from './plain-rows.ts';
import { removeFiles, type SnapshotFile, tableName } from './snapshot.ts';

/** The number of keys to read before yielding. This takes less than a millisecond. */
const PAGE_ROWS = 512; // DRAWN: 4
const PAGE_BYTES = 128 * 1024; // DRAWN: 256
/** The size of one disk write. */
const WRITE_BYTES = 512 * 1024; // DRAWN: 512

export interface GeneratorContext {
  readonly engine: KvEngine;
  readonly disk: Disk;
  readonly tasks: Tasks;
  readonly directory: string;
  /** The size at which a new SST file is started. */
  readonly tableBytes: number;
  readonly stopped: () => boolean;
  /** Waits until this many more bytes may be written. */
  readonly throttle: (bytes: number) => Promise<void>;
  /** Called with the number of keys added to the files. */
  readonly added?: (keys: number) => void;
}

interface Page {
  readonly batch: WriteBatch;
  /** The start key of the next page, or undefined after the last page. */
  readonly next: Uint8Array | undefined;
}

/** Resolves to undefined if the store stops. On failure, removes the files that it has written. */
export async function generateSnapshot(
  context: GeneratorContext,
  snapshot: EngineSnapshot,
  region: Region,
  name: string,
): Promise<SnapshotFile[] | undefined> {
  const generation = new Generation(context, name);
  try {
    for (const cf of DATA_FAMILIES) {
      if (!(await generation.family(cf, snapshot, region))) {
        await generation.abandon();
        return undefined;
      }
    }
    return generation.files;
  } catch (error) {
    await generation.abandon();
    throw error;
  }
}

class Generation {
  readonly files: SnapshotFile[] = [];
  readonly #context: GeneratorContext;
  readonly #name: string;
  #writer: ExternalTableWriter | PlainRowsWriter | undefined;
  #cf: ColumnFamily = 0;

  constructor(context: GeneratorContext, name: string) {
    this.#context = context;
    this.#name = name;
  }

  /** Writes one column family. Returns false if the store has stopped. */
  async family(cf: ColumnFamily, snapshot: EngineSnapshot, region: Region): Promise<boolean> {
    const { engine, tasks, stopped, tableBytes } = this.#context;
    const upper = dataEndKey(region.endKey);
    this.#cf = cf;
    let from: Uint8Array | undefined = dataKey(region.startKey);
    let pending = 0;
    while (from !== undefined) {
      if (stopped()) return false;
      const lower: Uint8Array = from;
      const page: Page = await runRead(engine, snapshot, () => readPage(snapshot, cf, lower, upper));
      from = page.next;
      if (page.batch.count > 0) await this.#add(page.batch);
      this.#context.added?.(page.batch.count);
      pending += page.batch.sizeBytes;
      if (pending >= WRITE_BYTES) {
        await this.#write();
        pending = 0;
      }
      if ((this.#writer?.sizeBytes ?? 0) >= tableBytes && !this.#isPlain) await this.#finish();
      await tasks.background.yield();
    }
    await this.#finish();
    return true;
  }

  /** TiKV reads only one file for the lock column family. */
  get #isPlain(): boolean {
    return this.#cf === CF.lock;
  }

  async #add(batch: WriteBatch): Promise<void> {
    const { disk, directory } = this.#context;
    if (this.#writer === undefined) {
      const path = `${directory}/${tableName(this.#name, this.#cf, this.files.length)}`;
      const options = { forRocksDb: true, collectors: [new RangeIndex()] };
      this.#writer = this.#isPlain
        ? await PlainRowsWriter.create(disk, path)
        : await ExternalTableWriter.create(disk, path, this.#cf, options);
    }
    const bytes = batch.encoded();
    const cursor = new BatchCursor(bytes);
    while (cursor.next()) {
      this.#writer.add(
        bytes.subarray(cursor.keyStart, cursor.keyEnd),
        bytes.subarray(cursor.valueStart, cursor.valueEnd),
      );
    }
  }

  async #write(): Promise<void> {
    const bytes = (await this.#writer?.write()) ?? 0;
    await this.#context.throttle(bytes);
  }

  async #finish(): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    await this.#write();
    await writer.finish();
    this.#writer = undefined;
    this.files.push({ cf: this.#cf, path: writer.path, sizeBytes: writer.sizeBytes, checksum: writer.checksum });
  }

  async abandon(): Promise<void> {
    const { disk, stopped } = this.#context;
    const writer = this.#writer;
    this.#writer = undefined;
    await writer?.close().catch(ignoreFault);
    // After the store has stopped, another store may be using the directory.
    const paths = this.files.map(({ path }) => path);
    if (!stopped()) await removeFiles(disk, writer === undefined ? paths : [...paths, writer.path]);
  }
}

function readPage(snapshot: EngineSnapshot, cf: ColumnFamily, lower: Uint8Array, upper: Uint8Array): Page {
  const batch = new WriteBatch(4096);
  using iterator = snapshot.iterator(cf, { lower, upper });
  for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
    if (batch.count >= PAGE_ROWS || batch.sizeBytes >= PAGE_BYTES) {
      return { batch, next: new Uint8Array(iterator.key()) };
    }
    batch.put(cf, iterator.key(), iterator.value());
  }
  return { batch, next: undefined };
}

/** Yields the contents of all files in order. The caller owns each chunk. */
export async function* readChunks(
  disk: Disk,
  files: readonly SnapshotFile[],
  chunkBytes: number,
): AsyncGenerator<Uint8Array> {
  for (const { path, sizeBytes } of files) {
    const file = await disk.open(path, 'read');
    try {
      for (let position = 0; position < sizeBytes;) {
        const chunk = new Uint8Array(Math.min(chunkBytes, sizeBytes - position));
        const read = await file.read(chunk, position);
        if (read === 0) return;
        position += read;
        yield read === chunk.length ? chunk : chunk.subarray(0, read);
      }
    } finally {
      await file.close();
    }
  }
}
