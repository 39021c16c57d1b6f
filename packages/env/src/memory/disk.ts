/**
 * An in-memory file system that tracks what would survive a power loss: file contents as of the last `sync`, and
 * directory entries as of the last `syncDirectory`. `afterCrash()` returns that state. Unsynced data never survives.
 */

import { posix, sep } from 'node:path';
import { compareBytes } from '@tessera/base';
import { DiskError } from '../faults.ts';
import type { Clock, Disk, DiskFile, FileStat, OpenMode } from '../ports.ts';
import { BadSectors } from './bad-sectors.ts';
import { WindowsRules } from './windows-rules.ts';

class Inode {
  readonly badSectors = new BadSectors();
  bytes = new Uint8Array(0);
  sizeBytes = 0;
  modifiedMs = 0;
  /** The number of directory entries and open files. */
  references = 0;
  /** The contents at the last sync: `#durableBytes` bytes, followed by zeros. */
  #durable = new Uint8Array(0);
  #durableBytes = 0;
  /** The range in which `bytes` may differ from the durable contents. A sync copies only this range. */
  #dirtyFrom = 0;
  #dirtyTo = 0;

  touch(from: number, to: number): void {
    if (this.#dirtyFrom === this.#dirtyTo) {
      this.#dirtyFrom = from;
      this.#dirtyTo = to;
    } else {
      this.#dirtyFrom = Math.min(this.#dirtyFrom, from);
      this.#dirtyTo = Math.max(this.#dirtyTo, to);
    }
  }

  resize(sizeBytes: number): void {
    this.badSectors.repair(sizeBytes);
    this.reserve(sizeBytes);
    // A truncated range must read as zeros if the file grows again.
    if (sizeBytes < this.sizeBytes) this.bytes.fill(0, sizeBytes, this.sizeBytes);
    this.touch(Math.min(sizeBytes, this.sizeBytes), Math.max(sizeBytes, this.sizeBytes));
    this.sizeBytes = sizeBytes;
  }

  protected reserve(sizeBytes: number): void {
    this.bytes = withCapacity(this.bytes, this.sizeBytes, sizeBytes);
  }

  release(): void {
    this.references--;
  }

  sync(): void {
    this.#durable = withCapacity(this.#durable, this.#durableBytes, this.sizeBytes);
    const to = Math.min(this.#dirtyTo, this.sizeBytes);
    if (this.#dirtyFrom < to) this.#durable.set(this.bytes.subarray(this.#dirtyFrom, to), this.#dirtyFrom);
    if (this.sizeBytes < this.#durableBytes) this.#durable.fill(0, this.sizeBytes, this.#durableBytes);
    this.#durableBytes = this.sizeBytes;
    this.#dirtyFrom = 0;
    this.#dirtyTo = 0;
  }

  /** Returns a new inode with the durable contents of this one. */
  survivor(): Inode {
    const copy = new Inode();
    copy.bytes = this.#durable.slice(0, this.#durableBytes);
    copy.sizeBytes = this.#durableBytes;
    copy.touch(0, copy.sizeBytes);
    copy.sync();
    copy.badSectors.copyFrom(this.badSectors);
    return copy;
  }
}

/** A file can grow by this factor before it is copied. The reserve takes only address space. */
const VOLATILE_RESERVE = 16;

/**
 * A file without a durable copy. Shrinking a resizable buffer returns its pages to the system at once, whereas an ordinary
 * one waits for a garbage collection, which an idle process may never have.
 */
class VolatileInode extends Inode {
  protected override reserve(sizeBytes: number): void {
    const old = this.bytes;
    if (sizeBytes === old.length) return;
    if (sizeBytes <= old.buffer.maxByteLength) old.buffer.resize(sizeBytes);
    else {
      const maxByteLength = Math.min(VOLATILE_RESERVE * sizeBytes, sizeBytes + 2 ** 28);
      this.bytes = new Uint8Array(new ArrayBuffer(sizeBytes, { maxByteLength }));
      this.bytes.set(old);
      if (old.length > 0) old.buffer.resize(0);
    }
  }

  override release(): void {
    super.release();
    if (this.references === 0 && this.bytes.length > 0) this.bytes.buffer.resize(0);
  }

  override sync(): void {}
}

/** Returns `bytes` if it is large enough, and otherwise a larger array with a copy of the first `used` bytes. */
function withCapacity(bytes: Uint8Array<ArrayBuffer>, used: number, needed: number): Uint8Array<ArrayBuffer> {
  if (needed <= bytes.length) return bytes;
  const grown = new Uint8Array(Math.max(needed, bytes.length * 2));
  grown.set(bytes.subarray(0, used));
  return grown;
}

class Directory {
  entries = new Map<string, Inode | Directory>();
  durable = new Map<string, Inode | Directory>();
  locked = false;
}

export interface MemoryDiskOptions {
  /** For modification times; without it they are 0. */
  readonly clock?: Clock;
  /** Runs before every operation, with the names that {@link DiskError} uses; may throw one to inject a fault. */
  readonly before?: (operation: string, path: string) => void;
  /** Limits the total size of all files. An operation that would exceed it fails with ENOSPC. */
  readonly quota?: DiskQuota;
  /** Accepts Windows paths, and enforces {@link WindowsRules}. */
  readonly windows?: boolean;
  /** Keeps each file only once and frees it when it is removed. Nothing survives `afterCrash`. */
  readonly isVolatile?: boolean;
}

/** Shared by a disk and its `afterCrash` copies. It may change at any time, even to less than the space in use. */
export interface DiskQuota {
  totalBytes: number;
}

const TOTAL_BYTES = 2 ** 40;

/** Returns the total size of the files under `directory`. A file with several hard links counts once. */
function usedBytes(directory: Directory, seen = new Set<Inode>()): number {
  let sum = 0;
  for (const entry of directory.entries.values()) {
    if (entry instanceof Directory) sum += usedBytes(entry, seen);
    else if (!seen.has(entry)) {
      seen.add(entry);
      sum += entry.sizeBytes;
    }
  }
  return sum;
}

export class MemoryDisk implements Disk {
  readonly #options: MemoryDiskOptions;
  readonly #root: Directory;
  readonly #windows: WindowsRules | undefined;

  constructor(options: MemoryDiskOptions = {}, root = new Directory()) {
    this.#options = options;
    this.#root = root;
    this.#windows = options.windows === true ? new WindowsRules() : undefined;
  }

  /** The operations that the option `windows` has refused. */
  get windowsViolations(): readonly string[] {
    return this.#windows?.violations ?? [];
  }

  /** Returns a new disk, with the same options, in the state that a power loss would leave. Locks are released. */
  afterCrash(): MemoryDisk {
    // Hard links: one inode stays one inode.
    const copies = new Map<Inode, Inode>();
    const copyInode = (inode: Inode): Inode => {
      let copy = copies.get(inode);
      if (copy === undefined) {
        copy = inode.survivor();
        copies.set(inode, copy);
      }
      return copy;
    };
    const copyDirectory = (directory: Directory): Directory => {
      const copy = new Directory();
      for (const [name, entry] of directory.durable) {
        copy.entries.set(name, entry instanceof Directory ? copyDirectory(entry) : copyInode(entry));
      }
      copy.durable = new Map(copy.entries);
      return copy;
    };
    return new MemoryDisk(this.#options, copyDirectory(this.#root));
  }

  /** Returns the bad sectors of a file, to which a test can add. They follow the file through renames and crashes. */
  badSectorsOf(path: string): BadSectors {
    return this.#file('stat', path).badSectors;
  }

  #begin(operation: string, path: string): void {
    this.#options.before?.(operation, path);
  }

  /** On Windows, `join` produces backslashes even for an in-memory database. All drives share one root. */
  #namesOf(path: string): string[] {
    const isWindows = this.#windows !== undefined || sep === '\\';
    return posix
      .join('/', isWindows ? path.replace(/^[a-z]:/i, '').replaceAll('\\', '/') : path)
      .split('/')
      .filter((name) => name !== '');
  }

  #key(path: string): string {
    return this.#namesOf(path).join('/');
  }

  #baseName(path: string): string {
    return this.#namesOf(path).at(-1) ?? '';
  }

  /** Returns the name of an entry that is about to be created. */
  #newName(operation: string, path: string): string {
    const name = this.#baseName(path);
    this.#windows?.checkName(operation, path, name);
    return name;
  }

  #find(path: string): Inode | Directory | undefined {
    let current: Inode | Directory | undefined = this.#root;
    for (const name of this.#namesOf(path)) {
      if (!(current instanceof Directory)) return undefined;
      current = current.entries.get(name);
    }
    return current;
  }

  #existing(operation: string, path: string): Inode | Directory {
    const found = this.#find(path);
    if (found === undefined) throw new DiskError(operation, path, 'ENOENT');
    return found;
  }

  #directory(operation: string, path: string): Directory {
    const found = this.#existing(operation, path);
    if (!(found instanceof Directory)) throw new DiskError(operation, path, 'ENOTDIR');
    return found;
  }

  #file(operation: string, path: string): Inode {
    const found = this.#existing(operation, path);
    if (found instanceof Directory) throw new DiskError(operation, path, 'EISDIR');
    return found;
  }

  #parent(operation: string, path: string): Directory {
    const parent = this.#find(this.#namesOf(path).slice(0, -1).join('/'));
    if (parent === undefined) throw new DiskError(operation, path, 'ENOENT');
    if (!(parent instanceof Directory)) throw new DiskError(operation, path, 'ENOTDIR');
    return parent;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    this.#begin('open', path);
    const existing = this.#find(path);
    const needSpace = (operation: string, bytes: number): void => this.#needSpace(operation, path, bytes);
    const opened = (inode: Inode): DiskFile => {
      const onClose = this.#windows?.opened(this.#key(path));
      return new MemoryFile(path, inode, mode !== 'read', {
        ...this.#options,
        needSpace,
        onClose,
        rules: this.#windows,
      });
    };
    if (existing !== undefined && mode === 'create') throw new DiskError('open', path, 'EEXIST');
    if (existing === undefined && (mode === 'create' || mode === 'open-or-create')) {
      needSpace('open', 1);
      const inode = this.#options.isVolatile === true ? new VolatileInode() : new Inode();
      inode.references++;
      inode.modifiedMs = this.#options.clock?.wallMs() ?? 0;
      this.#parent('open', path).entries.set(this.#newName('open', path), inode);
      return opened(inode);
    }
    return opened(this.#file('open', path));
  }

  #needSpace(operation: string, path: string, bytes: number): void {
    const { quota } = this.#options;
    if (quota !== undefined && usedBytes(this.#root) + bytes > quota.totalBytes) {
      throw new DiskError(operation, path, 'ENOSPC');
    }
  }

  async readFile(path: string): Promise<Uint8Array> {
    this.#begin('read', path);
    const inode = this.#file('read', path);
    inode.badSectors.check(path, 0, inode.sizeBytes);
    return inode.bytes.slice(0, inode.sizeBytes);
  }

  async stat(path: string): Promise<FileStat | undefined> {
    this.#begin('stat', path);
    const found = this.#find(path);
    if (found === undefined) return undefined;
    if (found instanceof Directory) return { sizeBytes: 0, modifiedMs: 0, directory: true };
    return { sizeBytes: found.sizeBytes, modifiedMs: found.modifiedMs, directory: false };
  }

  async list(path: string): Promise<string[]> {
    this.#begin('list', path);
    const names = [...this.#directory('list', path).entries.keys()].map((name) => Buffer.from(name));
    return names.sort(compareBytes).map((name) => name.toString());
  }

  async makeDirectory(path: string): Promise<void> {
    this.#begin('make directory', path);
    let current = this.#root;
    const names = this.#namesOf(path);
    for (const [depth, name] of names.entries()) {
      this.#windows?.checkName('make directory', path, name);
      const next = current.entries.get(name) ?? new Directory();
      if (!(next instanceof Directory)) {
        throw new DiskError('make directory', path, depth === names.length - 1 ? 'EEXIST' : 'ENOTDIR');
      }
      current.entries.set(name, next);
      current = next;
    }
  }

  async remove(path: string): Promise<void> {
    this.#begin('remove', path);
    const found = this.#existing('remove', path);
    if (found instanceof Directory && found.entries.size > 0) throw new DiskError('remove', path, 'ENOTEMPTY');
    this.#windows?.checkClosed('remove', path, this.#key(path));
    this.#parent('remove', path).entries.delete(this.#baseName(path));
    if (found instanceof Inode) found.release();
  }

  async rename(from: string, to: string): Promise<void> {
    this.#begin('rename', from);
    const found = this.#existing('rename', from);
    const target = this.#find(to);
    if (target === found) return;
    if (target instanceof Directory) {
      if (!(found instanceof Directory)) throw new DiskError('rename', from, 'EISDIR');
      if (target.entries.size > 0) throw new DiskError('rename', from, 'ENOTEMPTY');
    } else if (target !== undefined && found instanceof Directory) throw new DiskError('rename', from, 'ENOTDIR');
    const parent = this.#parent('rename', to);
    const name = this.#newName('rename', to);
    this.#windows?.rename(from, this.#key(from), this.#key(to));
    this.#parent('rename', from).entries.delete(this.#baseName(from));
    parent.entries.set(name, found);
    if (target instanceof Inode) target.release();
  }

  async link(existing: string, path: string): Promise<void> {
    this.#begin('link', existing);
    const inode = this.#file('link', existing);
    if (this.#find(path) !== undefined) throw new DiskError('link', existing, 'EEXIST');
    this.#parent('link', path).entries.set(this.#newName('link', path), inode);
    inode.references++;
  }

  async syncDirectory(path: string): Promise<void> {
    this.#begin('sync directory', path);
    const directory = this.#directory('sync directory', path);
    if (this.#options.isVolatile !== true) directory.durable = new Map(directory.entries);
  }

  async lock(path: string): Promise<{ release(): Promise<void> }> {
    this.#begin('lock', path);
    const directory = this.#directory('lock', path);
    if (directory.locked) throw new DiskError('lock', path, 'ELOCKED');
    directory.locked = true;
    if (!directory.entries.has('LOCK')) directory.entries.set('LOCK', new Inode());
    let released = false;
    return {
      release: async () => {
        if (!released) directory.locked = false;
        released = true;
      },
    };
  }

  async space(path: string): Promise<{ totalBytes: number; freeBytes: number }> {
    this.#begin('statfs', path);
    this.#existing('statfs', path);
    const totalBytes = this.#options.quota?.totalBytes ?? TOTAL_BYTES;
    return { totalBytes, freeBytes: Math.max(0, totalBytes - usedBytes(this.#root)) };
  }
}

interface FileOptions extends MemoryDiskOptions {
  /** Throws ENOSPC if the disk cannot hold `bytes` more. */
  needSpace(operation: string, bytes: number): void;
  readonly onClose: (() => void) | undefined;
  readonly rules: WindowsRules | undefined;
}

class MemoryFile implements DiskFile {
  readonly path: string;
  readonly #inode: Inode;
  readonly #writable: boolean;
  readonly #options: FileOptions;
  #open = true;

  constructor(path: string, inode: Inode, writable: boolean, options: FileOptions) {
    this.path = path;
    this.#inode = inode;
    inode.references++;
    this.#writable = writable;
    this.#options = options;
  }

  #begin(operation: string, writes = false): void {
    this.#options.before?.(operation, this.path);
    if (!this.#open || (writes && !this.#writable)) throw new DiskError(operation, this.path, 'EBADF');
    if (writes) this.#inode.modifiedMs = this.#options.clock?.wallMs() ?? 0;
  }

  async read(target: Uint8Array, position: number): Promise<number> {
    this.#begin('read');
    const end = Math.min(this.#inode.sizeBytes, position + target.length);
    if (position >= end) return 0;
    this.#inode.badSectors.check(this.path, position, end);
    target.set(this.#inode.bytes.subarray(position, end));
    return end - position;
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    this.#begin('write', true);
    const end = position + bytes.length;
    if (end > this.#inode.sizeBytes) {
      this.#options.needSpace('write', end - this.#inode.sizeBytes);
      this.#inode.resize(end);
    }
    this.#inode.bytes.set(bytes, position);
    this.#inode.touch(position, end);
    this.#inode.badSectors.repair(position, end);
  }

  async sync(): Promise<void> {
    this.#begin('fdatasync');
    if (!this.#writable) this.#options.rules?.refuse('fdatasync', this.path, 'EPERM');
    this.#inode.sync();
  }

  async truncate(sizeBytes: number): Promise<void> {
    this.#begin('truncate', true);
    if (sizeBytes > this.#inode.sizeBytes) this.#options.needSpace('truncate', sizeBytes - this.#inode.sizeBytes);
    this.#inode.resize(sizeBytes);
  }

  async sizeBytes(): Promise<number> {
    this.#begin('stat');
    return this.#inode.sizeBytes;
  }

  async close(): Promise<void> {
    this.#begin('close');
    this.#open = false;
    this.#inode.release();
    this.#options.onClose?.();
  }
}
