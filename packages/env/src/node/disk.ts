/**
 * The disk port over Node's file handles. Every rejection is a {@link DiskError} that names operation and path.
 */
import { type FileHandle, link, open, readdir, readFile, rename, rmdir, stat, statfs, unlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DiskError, errnoOf } from '../faults.ts';
import type { Disk, DiskFile, FileStat } from '../ports.ts';
import { DurableWrites, deviceMemory } from './durable-writes.ts';
import { FILE_MODE } from './file-modes.ts';
import { fileSystemSize } from './file-system-size.ts';
import { inheritOwner } from './inherit-owner.ts';
import { InlineReads } from './inline-reads.ts';
import { lockDirectory } from './lock.ts';
import { makeDirectory } from './make-directory.ts';
import { DIRECTORY_SYNC_FLAGS, OPEN_FLAGS, sortedNames } from './names.ts';
import { plainBytes } from './plain-bytes.ts';
import { retryWhileInUse } from './sharing-violations.ts';
import { syncFile } from './sync-file.ts';
import { readLane } from './thread-pool.ts';

const inlineReads = new InlineReads();

async function named<T>(operation: string, path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof DiskError ? error : new DiskError(operation, path, errnoOf(error, 'EIO'), error);
  }
}

class NodeFile implements DiskFile {
  readonly path: string;
  readonly #handle: FileHandle;
  readonly #durable: DurableWrites;
  readonly #directory: string;
  /** The syncs and reads for which the descriptor must stay open. */
  readonly #pending = new Set<Promise<unknown>>();

  constructor(path: string, handle: FileHandle) {
    this.path = path;
    this.#directory = dirname(path);
    this.#handle = handle;
    this.#durable = new DurableWrites(handle);
  }

  read(target: Uint8Array, position: number): Promise<number> {
    const read = readLane.run(this.#directory, () => this.#readAll(target, position));
    return this.#keepOpen(named('read', this.path, read));
  }

  #keepOpen<T>(work: Promise<T>): Promise<T> {
    this.#pending.add(work);
    return work.finally(() => this.#pending.delete(work));
  }

  /** Loops because the kernel may return a short read anywhere, not only at the end of the file. */
  async #readAll(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const { bytesRead } = await this.#handle.read(target, done, target.length - done, position + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return done;
  }

  readNow(target: Uint8Array, position: number): boolean {
    return inlineReads.tryRead(this.#handle.fd, target, position);
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return named('write', this.path, this.#writeAll(bytes, position));
  }

  async #writeAll(bytes: Uint8Array, position: number): Promise<void> {
    let done = 0;
    while (done < bytes.length) {
      const { bytesWritten } = await this.#handle.write(bytes, done, bytes.length - done, position + done);
      done += bytesWritten;
    }
  }

  writeDurably(bytes: Uint8Array, position: number, mayBlock = false): Promise<void> {
    return named('durable write', this.path, this.#durable.write(bytes, position, mayBlock));
  }

  sync(): Promise<void> {
    return this.#keepOpen(named('fdatasync', this.path, syncFile(this.#handle, 'data')));
  }

  truncate(sizeBytes: number): Promise<void> {
    return named('truncate', this.path, this.#handle.truncate(sizeBytes));
  }

  async sizeBytes(): Promise<number> {
    return (await named('stat', this.path, this.#handle.stat())).size;
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#pending);
    await this.#durable.close();
    await named('close', this.path, this.#handle.close());
  }
}

async function statOrAbsent(path: string): Promise<FileStat | undefined> {
  try {
    const found = await stat(path);
    return { sizeBytes: found.size, modifiedMs: found.mtimeMs, directory: found.isDirectory() };
  } catch (error) {
    if (errnoOf(error, '') === 'ENOENT' || errnoOf(error, '') === 'ENOTDIR') return undefined;
    throw error;
  }
}

async function removeEntry(path: string): Promise<void> {
  try {
    await unlink(path);
  } catch (error) {
    const errno = errnoOf(error, '');
    // For a directory, Linux returns EISDIR, and macOS and Windows return EPERM.
    if (errno !== 'EISDIR' && errno !== 'EPERM') throw error;
    if (!(await stat(path)).isDirectory()) throw error;
    await rmdir(path);
  }
}

async function syncDirectoryEntry(path: string): Promise<void> {
  const handle = await open(path, DIRECTORY_SYNC_FLAGS);
  try {
    await syncFile(handle, 'all');
  } finally {
    await handle.close();
  }
}

export const nodeDisk: Disk = {
  remote: { module: new URL('./blocking-disk.ts', import.meta.url).href, settings: undefined },
  memory: deviceMemory,
  open: async (path, mode) => {
    const openFile = () => open(path, OPEN_FLAGS[mode], FILE_MODE);
    const handle = await named('open', path, mode === 'read' ? readLane.run('open', openFile) : openFile());
    if (mode === 'create' || mode === 'open-or-create') inheritOwner(path);
    return new NodeFile(path, handle);
  },
  readFile: async (path) => plainBytes(await readLane.run('whole files', () => named('read', path, readFile(path)))),
  stat: (path) => named('stat', path, statOrAbsent(path)),
  list: async (path) => sortedNames(await named('list', path, readdir(path))),
  makeDirectory: async (path) => {
    await named('make directory', path, makeDirectory(path));
  },
  remove: (path) =>
    named(
      'remove',
      path,
      retryWhileInUse(() => removeEntry(path)),
    ),
  rename: (from, to) =>
    named(
      'rename',
      from,
      retryWhileInUse(() => rename(from, to)),
    ),
  link: (existing, path) => named('link', existing, link(existing, path)),
  syncDirectory: (path) => named('sync directory', path, syncDirectoryEntry(path)),
  lock: async (path) => lockDirectory(path),
  space: async (path) => {
    const found = await named('statfs', path, statfs(path));
    return fileSystemSize(found);
  },
};
