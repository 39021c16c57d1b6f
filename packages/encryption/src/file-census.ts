/**
 * Counts the encrypted files under a directory, for metrics. There is no file dictionary, so each count lists the
 * directory and reads the headers of the files that it has not seen before.
 */
import { type Disk, DiskError, isUnreadable } from '@tessera/env';
import { FILE_HEADER_BYTES, type FileHeaderReport, inspectFileHeader } from './file-header.ts';
import { KEY_DICTIONARY_NAME } from './key-dictionary.ts';

type Kind = 'directory' | 'encrypted' | 'plain';

export class FileCensus {
  readonly #disk: Disk;
  readonly #directory: string;
  /** The kind of each path. Deleted files and files whose kind is not yet known are omitted. */
  #kinds = new Map<string, Kind>();

  /** `disk` must be the underlying disk, which returns raw bytes. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  async count(): Promise<number> {
    const found = new Map<string, Kind>();
    await this.#walk(this.#directory, found);
    this.#kinds = found;
    let encrypted = 0;
    for (const kind of found.values()) if (kind === 'encrypted') encrypted++;
    return encrypted;
  }

  /** Returns the encrypted files, except those in subdirectories that have their own key dictionary. */
  async paths(): Promise<string[]> {
    await this.count();
    return [...this.#kinds].flatMap(([path, kind]) => (kind === 'encrypted' ? [path] : []));
  }

  async #walk(directory: string, found: Map<string, Kind>): Promise<void> {
    const names = (await this.#disk.list(directory).catch(ignoreInaccessible)) ?? [];
    if (directory !== this.#directory && names.includes(KEY_DICTIONARY_NAME)) return;
    for (const name of names) {
      const path = `${directory}/${name}`;
      const kind = this.#kinds.get(path) ?? (await this.#classify(path).catch(ignoreInaccessible));
      if (kind === undefined) continue;
      found.set(path, kind);
      if (kind === 'directory') await this.#walk(path, found);
    }
  }

  /** Returns undefined if the file is gone or shorter than a header. Such a file may still be being created. */
  async #classify(path: string): Promise<Kind | undefined> {
    const stat = await this.#disk.stat(path);
    if (stat === undefined) return undefined;
    if (stat.directory) return 'directory';
    if (stat.sizeBytes < FILE_HEADER_BYTES) return undefined;
    return (await readFileHeader(this.#disk, path)) === undefined ? 'plain' : 'encrypted';
  }
}

/** Returns undefined for a plaintext file. */
export async function readFileHeader(disk: Disk, path: string): Promise<FileHeaderReport | undefined> {
  const file = await disk.open(path, 'read');
  try {
    const header = new Uint8Array(FILE_HEADER_BYTES);
    await file.read(header, 0);
    return inspectFileHeader(header);
  } finally {
    await file.close();
  }
}

export function ignoreInaccessible(error: unknown): undefined {
  const isInaccessible = error instanceof DiskError && ['ENOENT', 'EACCES', 'EPERM'].includes(error.errno);
  if (!isInaccessible && !isUnreadable(error)) throw error;
}
