/**
 * The disk port for helper threads. Calls block the thread, which has nothing else to do. This avoids libuv's
 * process-wide thread pool, where a helper's long reads would delay the event loop's short ones.
 */
import {
  closeSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmdirSync,
  statfsSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { DiskError, errnoOf } from '../faults.ts';
import type { Disk, DiskFile, FileStat } from '../ports.ts';
import { FILE_MODE } from './file-modes.ts';
import { fileSystemSize } from './file-system-size.ts';
import { inheritOwner } from './inherit-owner.ts';
import { lockDirectory } from './lock.ts';
import { makeDirectorySync } from './make-directory.ts';
import { collectBuffers } from './memory.ts';
import { DIRECTORY_SYNC_FLAGS, OPEN_FLAGS, sortedNames } from './names.ts';
import { plainBytes } from './plain-bytes.ts';
import { realMonotonicMs } from './real-timers.ts';
import { retryWhileInUse } from './sharing-violations.ts';

/** The time that this thread has spent in reads of open files. */
export const blockingReads = { totalMs: 0 };

function named<T>(operation: string, path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw error instanceof DiskError ? error : new DiskError(operation, path, errnoOf(error, 'EIO'), error);
  }
}

function namedWithRetries(operation: string, path: string, work: () => void): Promise<void> {
  return retryWhileInUse(work).catch((error: unknown) => {
    throw new DiskError(operation, path, errnoOf(error, 'EIO'), error);
  });
}

class BlockingFile implements DiskFile {
  readonly path: string;
  #open: number | undefined;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.#open = descriptor;
  }

  /** Throws after `close`, because the descriptor number may have been reused for another file. */
  get #descriptor(): number {
    if (this.#open === undefined) throw new DiskError('use after close', this.path, 'EBADF');
    return this.#open;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    return named('read', this.path, () => this.#readAll(target, position));
  }

  /** Always reads synchronously, because blocking this thread delays nothing else. */
  readNow(target: Uint8Array, position: number): boolean {
    try {
      return this.#readAll(target, position) === target.length;
    } catch {
      return false;
    }
  }

  #readAll(target: Uint8Array, position: number): number {
    // A job may read and decode many large blocks between two of its pauses.
    collectBuffers();
    const startMs = realMonotonicMs();
    let done = 0;
    while (done < target.length) {
      const read = readSync(this.#descriptor, target, done, target.length - done, position + done);
      if (read === 0) break;
      done += read;
    }
    blockingReads.totalMs += realMonotonicMs() - startMs;
    return done;
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    named('write', this.path, () => {
      let done = 0;
      while (done < bytes.length) {
        done += writeSync(this.#descriptor, bytes, done, bytes.length - done, position + done);
      }
    });
  }

  async sync(): Promise<void> {
    named('fdatasync', this.path, () => fdatasyncSync(this.#descriptor));
  }

  async truncate(sizeBytes: number): Promise<void> {
    named('truncate', this.path, () => ftruncateSync(this.#descriptor, sizeBytes));
  }

  async sizeBytes(): Promise<number> {
    return named('stat', this.path, () => fstatSync(this.#descriptor).size);
  }

  async close(): Promise<void> {
    named('close', this.path, () => closeSync(this.#descriptor));
    this.#open = undefined;
  }
}

function statOrAbsent(path: string): FileStat | undefined {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return undefined;
  return { sizeBytes: found.size, modifiedMs: found.mtimeMs, directory: found.isDirectory() };
}

function removeEntry(path: string): void {
  try {
    unlinkSync(path);
  } catch (error) {
    const errno = errnoOf(error, '');
    if (errno !== 'EISDIR' && errno !== 'EPERM') throw error;
    if (!statSync(path).isDirectory()) throw error;
    rmdirSync(path);
  }
}

function syncDirectoryEntry(path: string): void {
  const descriptor = openSync(path, DIRECTORY_SYNC_FLAGS);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

const blockingDisk: Disk = {
  open: async (path, mode) => {
    const descriptor = named('open', path, () => openSync(path, OPEN_FLAGS[mode], FILE_MODE));
    if (mode === 'create' || mode === 'open-or-create') inheritOwner(path);
    return new BlockingFile(path, descriptor);
  },
  readFile: async (path) => plainBytes(named('read', path, () => readFileSync(path))),
  stat: async (path) => named('stat', path, () => statOrAbsent(path)),
  list: async (path) => named('list', path, () => sortedNames(readdirSync(path))),
  makeDirectory: async (path) => {
    named('make directory', path, () => makeDirectorySync(path));
  },
  remove: (path) => namedWithRetries('remove', path, () => removeEntry(path)),
  rename: (from, to) => namedWithRetries('rename', from, () => renameSync(from, to)),
  link: async (existing, path) => named('link', existing, () => linkSync(existing, path)),
  syncDirectory: async (path) => named('sync directory', path, () => syncDirectoryEntry(path)),
  lock: async (path) => lockDirectory(path),
  space: async (path) => {
    const found = named('statfs', path, () => statfsSync(path));
    return fileSystemSize(found);
  },
};

/** For `openRemoteDisk`. */
export function openDisk(): Disk {
  return blockingDisk;
}
