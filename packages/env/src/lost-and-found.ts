/**
 * The directory `lost+found`, where recovery puts the files that it would otherwise delete or overwrite while something
 * is missing or corrupt. It is created on first use. Nothing in it is overwritten: a second file of the same name gets
 * the suffix `.1`, and so on.
 *
 * Files are renamed or hard-linked, which needs no free space and works with bad sectors. An encrypted file stays
 * readable, because its header names its data key and data keys are never removed.
 */
import { basename, dirname } from 'node:path';
import type { Logger } from '@tessera/base';
import { makeDurableDirectory } from './durable-directory.ts';
import { DiskError } from './faults.ts';
import type { Disk } from './ports.ts';
import { salvageFile, unlessUnreadable } from './salvage-file.ts';

export const LOST_AND_FOUND = 'lost+found';

export interface FoundFile {
  readonly path: string;
  readonly sizeBytes: number;
}

export class LostAndFound {
  readonly #disk: Disk;
  readonly #log: Logger | undefined;
  #directory: string;

  /** `parent` must be on the same file system as the files that are to be kept. */
  constructor(disk: Disk, parent: string, log?: Logger) {
    this.#disk = disk;
    this.#log = log;
    this.#directory = `${parent}/${LOST_AND_FOUND}`;
  }

  /** Returns the paths of all kept files. */
  async paths(): Promise<string[]> {
    const directory = this.#directory;
    try {
      return (await this.#disk.list(directory)).map((name) => `${directory}/${name}`);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.errno === 'ENOENT') return [];
      if (error.errno !== 'EACCES' || !directory.endsWith(LOST_AND_FOUND)) throw error;
      // At the root of an ext4 file system, the directory of this name belongs to fsck.
      this.#directory = `${directory}.tessera`;
      return await this.paths();
    }
  }

  async files(): Promise<FoundFile[]> {
    const files: FoundFile[] = [];
    for (const path of await this.paths()) {
      files.push({ path, sizeBytes: (await this.#disk.stat(path).catch(unlessUnreadable))?.sizeBytes ?? 0 });
    }
    return files;
  }

  /** Returns the paths of the files that were kept under `name`. */
  async find(name: string): Promise<string[]> {
    return (await this.paths()).filter((path) => basename(path).replace(/\.\d+$/, '') === name);
  }

  /** Moves a closed file here, durably. */
  async move(path: string, reason: string): Promise<void> {
    await this.#add(basename(path), reason, (target) => this.#disk.rename(path, target));
    await this.#disk.syncDirectory(dirname(path));
  }

  /** Keeps a file that also stays in its place, from where it may be removed but must not be modified. */
  keep(path: string, reason: string): Promise<void> {
    return this.#add(basename(path), reason, (target) => linkOrCopy(this.#disk, path, target));
  }

  write(name: string, bytes: Uint8Array, reason: string): Promise<void> {
    return this.#add(name, reason, (target) => writeNewFile(this.#disk, target, bytes));
  }

  async #add(name: string, reason: string, create: (target: string) => Promise<void>): Promise<void> {
    const taken = new Set(await this.paths());
    if (taken.size === 0) await makeDurableDirectory(this.#disk, this.#directory);
    let target = `${this.#directory}/${name}`;
    for (let suffix = 1; taken.has(target); suffix++) target = `${this.#directory}/${name}.${suffix}`;
    await create(target);
    await this.#disk.syncDirectory(this.#directory);
    this.#log?.warn?.('kept a file in lost+found', { file: target, reason });
  }
}

/** Creates a hard link, or a synced copy of the readable contents on a file system without hard links. */
export async function linkOrCopy(disk: Disk, path: string, target: string): Promise<void> {
  try {
    await disk.link(path, target);
  } catch (error) {
    if (!(error instanceof DiskError) || error.errno === 'EIO') throw error;
    await writeNewFile(disk, target, (await salvageFile(disk, path)).bytes);
  }
}

async function writeNewFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const file = await disk.open(path, 'create');
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}
