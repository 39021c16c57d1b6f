/** Backup storage in a directory. On several machines, it must be a file system that all stores and tools share. */

import { describeError, isBytes, must } from '@tessera/base';
import { FILE_UNREAD } from '@tessera/codec/error-texts';
import { type Disk, type DiskFile, makeDurableDirectory, openRemoteDisk } from '@tessera/env';
import {
  checkName,
  type ExternalStorage,
  type GrowingFile,
  type RemoteStorage,
  type StorageEnv,
  StorageError,
  type StoredFile,
} from './external-storage.ts';

const TEMPORARY = '.tmp';

interface LocalEnv extends Pick<StorageEnv, 'disk'> {
  readonly clock: Pick<StorageEnv['clock'], 'wallMs'>;
}

/** Opens a storage in a worker thread from its `remote` handle. `nowMs` is the wall time of the event loop thread. */
export async function openRemoteStorage({ disk, path }: RemoteStorage, nowMs: number): Promise<LocalStorage> {
  return new LocalStorage({ disk: await openRemoteDisk(disk), clock: { wallMs: () => nowMs } }, path);
}

/** Writes to a temporary file, which is renamed when it is complete and synced. */
class LocalFile implements GrowingFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #parent: string;
  readonly #temporary: string;
  #file: DiskFile | undefined;
  #position = 0;

  constructor(disk: Disk, path: string, temporary: string) {
    this.#disk = disk;
    this.#path = path;
    this.#parent = path.slice(0, path.lastIndexOf('/'));
    this.#temporary = temporary;
  }

  async open(): Promise<void> {
    await this.#discardOnError(async () => {
      await makeDurableDirectory(this.#disk, this.#parent);
      this.#file = await this.#disk.open(this.#temporary, 'create');
    });
  }

  async add(piece: Uint8Array): Promise<void> {
    await this.#discardOnError(
      async () => await must(this.#file, 'chunks are added only to an open file').write(piece, this.#position),
    );
    this.#position += piece.length;
  }

  async finish(): Promise<void> {
    await this.#discardOnError(async () => {
      await must(this.#file, 'a file is finished once').sync();
      await this.#close();
      await this.#disk.rename(this.#temporary, this.#path);
      await this.#disk.syncDirectory(this.#parent);
    });
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  async discard(): Promise<void> {
    await this.#close().catch(() => {});
    await this.#disk.remove(this.#temporary).catch(() => {});
  }

  async #discardOnError(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      await this.discard();
      throw new StorageError('Io', `${this.#path} cannot be written: ${describeError(error)}`, error);
    }
  }
}

export class LocalStorage implements ExternalStorage {
  readonly kind = 'local';
  readonly url: string;
  readonly #env: LocalEnv;
  readonly #path: string;
  #written = 0;

  constructor(env: LocalEnv, path: string) {
    if (path === '') throw new StorageError('Invalid', 'the path of the local backup storage is empty');
    this.#env = env;
    this.#path = path.replace(/(?<=.)\/+$/, '');
    this.url = `local://${this.#path}`;
  }

  #pathOf(name: string): string {
    checkName(name);
    return `${this.#path}/${name}`;
  }

  get remote(): RemoteStorage | undefined {
    const { remote } = this.#env.disk;
    return remote && { disk: remote, path: this.#path };
  }

  async write(name: string, bytes: Uint8Array | readonly Uint8Array[]): Promise<void> {
    const file = await this.create(name);
    for (const piece of isBytes(bytes) ? [bytes] : bytes) await file.add(piece);
    await file.finish();
  }

  async create(name: string): Promise<GrowingFile> {
    const { disk, clock } = this.#env;
    const path = this.#pathOf(name);
    // Concurrent writers of the same name must use separate temporary files.
    const temporary = `${path}.${Math.floor(clock.wallMs())}-${this.#written++}${TEMPORARY}`;
    const file = new LocalFile(disk, path, temporary);
    await file.open();
    return file;
  }

  async read(name: string, offset = 0, length = Number.POSITIVE_INFINITY): Promise<Uint8Array> {
    const { disk } = this.#env;
    const path = this.#pathOf(name);
    const stat = await this.#stat(path);
    if (stat === undefined || stat.directory) throw new StorageError('NotFound', `${path} is not there`);
    try {
      const file = await disk.open(path, 'read');
      try {
        const target = new Uint8Array(Math.max(0, Math.min(length, stat.sizeBytes - offset)));
        const read = await file.read(target, offset);
        return target.subarray(0, read);
      } finally {
        await file.close();
      }
    } catch (error) {
      throw new StorageError('Io', `${path}${FILE_UNREAD.text}${describeError(error)}`, error);
    }
  }

  async exists(name: string): Promise<boolean> {
    return (await this.#stat(this.#pathOf(name))) !== undefined;
  }

  async #stat(path: string): ReturnType<Disk['stat']> {
    try {
      return await this.#env.disk.stat(path);
    } catch (error) {
      throw new StorageError('Io', `${path}${FILE_UNREAD.text}${describeError(error)}`, error);
    }
  }

  async list(prefix: string): Promise<StoredFile[]> {
    const found: StoredFile[] = [];
    const cut = prefix.lastIndexOf('/') + 1;
    await this.#walk(prefix.slice(0, cut), prefix, found);
    return found.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** `folder` is empty or ends with a slash. */
  async #walk(folder: string, prefix: string, found: StoredFile[]): Promise<void> {
    const directory = `${this.#path}/${folder}`.replace(/\/$/, '');
    if ((await this.#stat(directory))?.directory !== true) return;
    for (const entry of await this.#env.disk.list(directory)) {
      const name = `${folder}${entry}`;
      if (!name.startsWith(prefix)) continue;
      const stat = await this.#stat(`${this.#path}/${name}`);
      if (stat?.directory === true) await this.#walk(`${name}/`, prefix, found);
      else if (stat !== undefined && !name.endsWith(TEMPORARY)) {
        found.push({ name, sizeBytes: stat.sizeBytes, modifiedMs: stat.modifiedMs });
      }
    }
  }

  /** Given a folder, this removes the directories in it that contain no files. */
  async remove(name: string): Promise<void> {
    const path = this.#pathOf(name);
    const stat = await this.#stat(path);
    if (stat === undefined) return;
    if (stat.directory) {
      for (const entry of await this.#env.disk.list(path)) {
        if ((await this.#stat(`${path}/${entry}`))?.directory === true) await this.remove(`${name}/${entry}`);
      }
      if ((await this.#env.disk.list(path)).length > 0) return;
    }
    await this.#env.disk.remove(path).catch((error) => {
      throw new StorageError('Io', `${path} cannot be removed: ${describeError(error)}`, error);
    });
  }
}
