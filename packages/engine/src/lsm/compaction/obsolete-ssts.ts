/** Evicts and deletes, one at a time, the SST and blob files that no version references any more. */
import { ignoreFault, SerialQueue } from '@tessera/base';
import { BlobFile } from '../blob/blob-file.ts';
import { COPY_SUFFIX } from '../common/files.ts';
import type { ResolvedOptions } from '../options.ts';
import type { BlockCache } from '../table/block-cache.ts';
import type { TableFile } from '../version/version.ts';

export class ObsoleteTables {
  #waiting: (TableFile | BlobFile)[] = [];
  /** Files whose deletion is in progress. */
  readonly #going = new Set<TableFile | BlobFile>();
  readonly #removals = new SerialQueue();

  add(file: TableFile | BlobFile): void {
    this.#waiting.push(file);
  }

  /** Discards the queued files. At startup, unreferenced files are found by listing the directory instead. */
  forget(): void {
    this.#waiting = [];
  }

  /** Blob files that have been replaced but not yet deleted. */
  get blobs(): BlobFile[] {
    return [...this.#waiting, ...this.#going].filter((file) => file instanceof BlobFile);
  }

  /** Deletes the queued files, and resolves when they are gone. */
  sweep(options: ResolvedOptions, cache: BlockCache): Promise<void> {
    if (this.#waiting.length === 0) return this.#removals.idle();
    const files = this.#waiting;
    this.#waiting = [];
    for (const file of files) (file instanceof BlobFile ? file : file.table).evictFrom(cache);
    for (const file of files) this.#going.add(file);
    return this.#removals.run(async () => {
      await removeFiles(options, files);
      for (const file of files) this.#going.delete(file);
    });
  }
}

/** A file that cannot be deleted now is deleted at the next startup. */
async function removeFiles(
  { disk, mirroredFamily }: ResolvedOptions,
  files: readonly (TableFile | BlobFile)[],
): Promise<void> {
  for (const file of files) {
    const open = file instanceof BlobFile ? file : file.table;
    await open.close().catch(ignoreFault);
    await disk.remove(open.path).catch(ignoreFault);
    if (file.cf === mirroredFamily) await disk.remove(open.path + COPY_SUFFIX).catch(ignoreFault);
  }
}
