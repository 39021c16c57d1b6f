/**
 * The disk of a helper thread that works in an owned directory (ownership.ts). A job addresses files by path, so it must
 * not create or remove any once the directory has been replaced: the path may lead into a new database.
 */
import fs from 'node:fs';
import { DiskLayer } from '../disk-layer.ts';
import { DiskError, errnoOf } from '../faults.ts';
import { openRemoteDisk } from '../helpers.ts';
import type { Disk, DiskFile, OpenMode, RemoteDisk } from '../ports.ts';

export interface OwnedSettings {
  readonly below: RemoteDisk;
  readonly directory: string;
  readonly inode: number;
}

export const REPLACED = 'was removed or replaced while it was open';

export function isReplaced(directory: string, inode: number): boolean {
  try {
    return fs.statSync(directory).ino !== inode;
  } catch (error) {
    return errnoOf(error, '') === 'ENOENT';
  }
}

/** A disk whose changes by path can be denied. */
export abstract class GuardedDisk extends DiskLayer {
  /** Returns a rejection if the path must not be used. */
  protected abstract denyPath(path: string): Promise<never> | undefined;

  open(path: string, mode: OpenMode): Promise<DiskFile> {
    return this.denyPath(path) ?? this.below.open(path, mode);
  }

  override makeDirectory(path: string): Promise<void> {
    return this.denyPath(path) ?? super.makeDirectory(path);
  }

  override remove(path: string): Promise<void> {
    return this.denyPath(path) ?? super.remove(path);
  }

  override rename(from: string, to: string): Promise<void> {
    return this.denyPath(to) ?? super.rename(from, to);
  }

  override link(existing: string, path: string): Promise<void> {
    return this.denyPath(path) ?? super.link(existing, path);
  }
}

class HelperDisk extends GuardedDisk {
  readonly #settings: OwnedSettings;

  constructor(below: Disk, settings: OwnedSettings) {
    super(below);
    this.#settings = settings;
  }

  protected denyPath(path: string): Promise<never> | undefined {
    const { directory, inode } = this.#settings;
    if (!isReplaced(directory, inode)) return undefined;
    return Promise.reject(new DiskError('write', path, 'ESTALE', new Error(`${directory} ${REPLACED}`)));
  }
}

export async function openDisk(settings: OwnedSettings): Promise<Disk> {
  return new HelperDisk(await openRemoteDisk(settings.below), settings);
}
