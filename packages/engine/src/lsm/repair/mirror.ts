/**
 * Keeps a second copy, `NNNNNN.sst.copy`, of each SST file of `LsmOptions.mirroredFamily`. A corrupt file is restored
 * from its copy, and a corrupt copy from its file. The manifest does not list the copies, and they are written in the
 * background after the edit, so a flush does not wait for them.
 */
import { SerialQueue } from '@tessera/base';
import { type ColumnFamily, EngineError } from '../../kv-engine.ts';
import { COPY_SUFFIX, readWholeFile, syncDirectory, syncFile } from '../common/files.ts';
import type { TableFile, Version } from '../version/version.ts';
import { type ScanContext, TableScan } from './file-scan.ts';

export class Mirror {
  readonly #context: ScanContext;
  readonly #directory: string;
  readonly #cf: ColumnFamily | undefined;
  /** The files that have a copy, or are about to get one. */
  readonly #copied = new WeakSet<TableFile>();
  readonly #queue = new SerialQueue();

  constructor(context: ScanContext, directory: string, cf: ColumnFamily | undefined) {
    this.#context = context;
    this.#directory = directory;
    this.#cf = cf;
  }

  filesOf(version: Version): TableFile[] {
    return this.#cf === undefined ? [] : (version.levels[this.#cf] ?? []).flat();
  }

  /** Copies the files of `version` that have no copy yet. After a failure, the next call tries again. */
  async update(version: Version): Promise<void> {
    const files = this.filesOf(version).filter((file) => !this.#copied.has(file));
    if (files.length === 0) return;
    for (const file of files) this.#copied.add(file);
    version.retain();
    try {
      await this.#queue.run(async () => {
        for (const { table } of files) await this.#copy(table.path, table.path + COPY_SUFFIX);
      });
    } catch (error) {
      for (const file of files) this.#copied.delete(file);
      throw error;
    } finally {
      version.release();
    }
  }

  /**
   * Verifies a file and its copy, and restores either from the other. Returns the corruption that was repaired, if any.
   * Rejects with KV:Engine:MetadataLost if both are corrupt. The caller must retain a version with the file.
   */
  check(file: TableFile): Promise<EngineError | undefined> {
    return this.#queue.run(async () => {
      const { path } = file.table;
      const copy = path + COPY_SUFFIX;
      const { error } = await new TableScan(this.#context, file).run();
      const hasCopy = (await new TableScan(this.#context, file, copy).run()).error === undefined;
      // A missing copy is normal after a crash or an upgrade. `update` writes it.
      if (hasCopy) this.#copied.add(file);
      else this.#copied.delete(file);
      if (error === undefined) return undefined;
      if (!hasCopy) {
        const what = `${error.message}. The file holds the store's metadata and has no intact copy: replace the store, or put back the missing file or the complete manifest`;
        throw new EngineError('KV:Engine:MetadataLost', what, { details: error.details });
      }
      await this.#copy(copy, path).catch(async () => {
        // Windows may refuse to replace the file while it is open. Elsewhere it stays open for concurrent reads.
        await file.table.close();
        await this.#copy(copy, path);
      });
      // The next read opens the restored file.
      await file.table.close();
      return error;
    });
  }

  /** Resolves when no copy is being written. */
  async idle(): Promise<void> {
    await this.#queue.idle();
  }

  async #copy(from: string, to: string): Promise<void> {
    const { disk } = this.#context;
    const bytes = await readWholeFile(disk, from);
    if ((await disk.stat(to)) !== undefined) await disk.remove(to);
    const file = await disk.open(to, 'create');
    try {
      await file.write(bytes, 0);
      await syncFile(file);
    } finally {
      await file.close();
    }
    await syncDirectory(disk, this.#directory);
  }
}
