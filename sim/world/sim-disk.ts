/**
 * A disk with realistic failure modes. Writes stay in a volatile cache until the file is synced. A power loss keeps any
 * subset of them, in any order, torn at sector boundaries. Directory entries are also cached until their directory is
 * synced, and a power loss keeps a prefix of those changes, as a journalling file system does. The disk can also fill
 * up, fail a sync, and suffer bit rot.
 *
 * It is deterministic: the same operations and seed produce the same disk after a power loss.
 */
import { compareBytes, copyBytes, Prng } from '@tessera/base';
import { type Disk, DiskError, type DiskFile, type FileStat, type OpenMode } from '@tessera/env';
import { Inode } from './sim-inode.ts';

const TOTAL_BYTES = 2 ** 40;

/** One atomic record of the file system's journal. An undefined inode removes the name. */
type NameChange = readonly { readonly name: string; readonly inode: Inode | undefined }[];

function applyNames(names: Map<string, Inode>, change: NameChange): void {
  for (const { name, inode } of change) {
    if (inode === undefined) names.delete(name);
    else names.set(name, inode);
  }
}

/** Removes a directory that a power loss discards, with all its contents. */
function removeTree(directory: string, directories: Set<string>, names: Map<string, Inode>): void {
  for (const one of [...directories]) if (one === directory || one.startsWith(`${directory}/`)) directories.delete(one);
  for (const name of [...names.keys()]) if (name.startsWith(`${directory}/`)) names.delete(name);
}

export interface SimDiskFaults {
  /** Power is lost before this operation (counted from 1 over all writes, syncs and name changes). */
  powerCutAt?: number;
  /** This operation fails with `code`. */
  failAt?: { readonly operation: number; readonly code: 'ENOSPC' | 'EIO' | 'EMFILE' | 'EROFS' };
  /** The disk is full, so files can be neither created nor extended. */
  full?: boolean;
  /** Limits the total size of all files, as if another process had used the remaining space. */
  limitBytes?: number;
  /** Every call that needs a new file descriptor fails with EMFILE. */
  outOfDescriptors?: boolean;
  /** The next sync fails. */
  syncFails?: boolean;
  /** For mutants: a sync of a file whose path contains this string succeeds without doing anything. */
  syncLies?: string;
  /** For mutants: likewise for the sync of a directory, which affects its direct entries. */
  namesLie?: string;
}

export class SimDisk implements Disk {
  readonly #names: Map<string, Inode>;
  readonly #durableNames: Map<string, Inode>;
  /** The unsynced name changes, in order. */
  #unsyncedNames: NameChange[] = [];
  readonly #directories: Set<string>;
  /** Directories whose own entries are not synced. */
  #unsyncedDirectories = new Set<string>();
  readonly #locks = new Set<string>();
  faults: SimDiskFaults = {};
  /** Writes, syncs and name changes so far. */
  operations = 0;
  /** True after a power loss. Every operation then rejects. */
  off = false;
  /** The open files, with one entry per handle. */
  readonly openFiles: string[] = [];
  /** True if bit rot has been repaired. Corrupt data that was read earlier may still be in flight. */
  repaired = false;
  /** One undo function for each flipped bit. */
  #corruptions: (() => void)[] = [];

  constructor(
    names: Map<string, Inode> = new Map(),
    directories: Set<string> = new Set(['/', '.']),
    durableNames: Map<string, Inode> = names,
  ) {
    this.#names = names;
    this.#durableNames = new Map(durableNames);
    this.#directories = directories;
  }

  /** Returns an independent disk with the same files, all of them synced. */
  copy(): SimDisk {
    const names = new Map<string, Inode>();
    for (const [name, { cached }] of this.#names) {
      const inode = new Inode();
      inode.write({ position: 0, bytes: cached.slice() });
      inode.sync();
      names.set(name, inode);
    }
    return new SimDisk(names, new Set(this.#directories));
  }

  /** Returns the disk that the next process sees after a kill. It has all writes, synced or not. */
  kill(): SimDisk {
    this.off = true;
    const disk = new SimDisk(this.#names, this.#directories, this.#durableNames);
    disk.#unsyncedNames = this.#unsyncedNames;
    disk.#unsyncedDirectories = this.#unsyncedDirectories;
    disk.#corruptions = this.#corruptions;
    return disk;
  }

  /**
   * Returns a new disk in the state after a power loss. If `namesInOrder` is false, any subset of the name changes may
   * survive, not only a prefix.
   */
  cutPower(seed: number, namesInOrder = true): SimDisk {
    this.off = true;
    const prng = new Prng(seed);
    const names = new Map(this.#durableNames);
    const first = namesInOrder ? prng.int(0, this.#unsyncedNames.length + 1) : 0;
    this.#unsyncedNames.forEach((change, i) => {
      if (namesInOrder ? i < first : prng.chance(0.5)) applyNames(names, change);
    });
    const directories = new Set(this.#directories);
    for (const directory of this.#unsyncedDirectories) {
      if (prng.chance(0.5)) removeTree(directory, directories, names);
    }
    for (const inode of new Set(names.values())) inode.cutPower(prng);
    const disk = new SimDisk(names, directories);
    disk.#corruptions = this.#corruptions;
    return disk;
  }

  /** Simulates bit rot by flipping one bit of a file, in both the cache and the durable data. */
  flipBit(path: string, offset: number, bit = 0): void {
    this.#corruptions.push(this.#inode('rot', path).flip(offset, bit));
  }

  /** Returns a copy of the contents of a file, regardless of faults. */
  contents(path: string): Uint8Array {
    return copyBytes(this.#inode('read', path).cached);
  }

  /** Makes reads of the sector at `offset` fail with EIO until it is overwritten. */
  addBadSector(path: string, offset: number): void {
    this.#inode('corrupt', path).badSectors.add(offset);
  }

  /** Returns the contents of a file that would survive a power loss and has no other name, or else undefined. */
  durableContents(path: string): Uint8Array | undefined {
    const inode = this.#names.get(path);
    if (inode === undefined || !inode.clean || this.#durableNames.get(path) !== inode) return undefined;
    return [...this.#names.values()].filter((one) => one === inode).length === 1 ? inode.cached : undefined;
  }

  /** Replaces the contents of a file, or removes it. Unlike bit rot, this is never undone. */
  corrupt(path: string, bytes: Uint8Array | undefined): void {
    const inode = this.#inode('corrupt', path);
    if (bytes === undefined) {
      this.#names.delete(path);
      this.#durableNames.delete(path);
      return;
    }
    inode.write({ position: 0, bytes, truncateTo: 0 });
    inode.write({ position: 0, bytes });
    inode.sync();
  }

  /** Undoes all bit rot in reverse order, except where the file has changed since. */
  repair(): void {
    this.repaired ||= this.isCorrupt;
    for (const restore of this.#corruptions.splice(0).reverse()) restore();
  }

  get isCorrupt(): boolean {
    return this.#corruptions.length > 0;
  }

  /** Returns the durable size of a file, for choosing an offset to corrupt. Returns 0 if the file has unsynced data. */
  safeBytes(path: string): number {
    const inode = this.#inode('rot', path);
    return inode.clean ? inode.cached.length : 0;
  }

  paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  #inode(operation: string, path: string): Inode {
    const inode = this.#names.get(path);
    if (inode === undefined) throw new DiskError(operation, path, 'ENOENT');
    return inode;
  }

  /** Counts an operation that changes the disk, and fails it if a fault is scheduled for it. */
  #change(operation: string, path: string): void {
    this.#alive(operation, path);
    this.operations++;
    const { powerCutAt, failAt } = this.faults;
    if (powerCutAt !== undefined && this.operations >= powerCutAt) {
      this.off = true;
      throw new DiskError(operation, path, 'POWER');
    }
    if (failAt?.operation === this.operations) throw new DiskError(operation, path, failAt.code);
  }

  #alive(operation: string, path: string): void {
    if (this.off) throw new DiskError(operation, path, 'POWER');
  }

  #needDescriptor(operation: string, path: string): void {
    this.#alive(operation, path);
    if (this.faults.outOfDescriptors === true) throw new DiskError(operation, path, 'EMFILE');
  }

  #needSpace(operation: string, path: string, bytes: number): void {
    const { full, limitBytes = Number.POSITIVE_INFINITY } = this.faults;
    if (full === true || (limitBytes < Number.POSITIVE_INFINITY && this.usedBytes + bytes > limitBytes)) {
      throw new DiskError(operation, path, 'ENOSPC');
    }
  }

  /** The total size of all files. A file with several hard links counts once. */
  get usedBytes(): number {
    let sum = 0;
    for (const inode of new Set(this.#names.values())) sum += inode.cached.length;
    return sum;
  }

  #changeNames(change: NameChange): void {
    applyNames(this.#names, change);
    this.#unsyncedNames.push(change);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    this.#needDescriptor('open', path);
    let inode = this.#names.get(path);
    if (mode === 'create' && inode !== undefined) throw new DiskError('open', path, 'EEXIST');
    if (inode === undefined) {
      if (mode !== 'create' && mode !== 'open-or-create') throw new DiskError('open', path, 'ENOENT');
      this.#change('open', path);
      this.#needSpace('open', path, 1);
      inode = new Inode();
      this.#changeNames([{ name: path, inode }]);
    }
    this.openFiles.push(path);
    return this.#file(path, inode);
  }

  #file(path: string, inode: Inode): DiskFile {
    let closed = false;
    const check = (operation: string): void => {
      this.#alive(operation, path);
      if (closed) throw new DiskError(operation, path, 'EBADF');
    };
    return {
      path,
      read: async (target, position) => {
        check('read');
        inode.badSectors.check(path, position, position + target.length);
        const bytes = inode.cached.subarray(position, position + target.length);
        target.set(bytes);
        return bytes.length;
      },
      // Only every second page counts as being in the page cache.
      readNow: (target, position) => {
        if (this.off || closed || ((position >>> 12) & 1) === 1) return false;
        if (inode.badSectors.overlaps(position, position + target.length)) return false;
        const bytes = inode.cached.subarray(position, position + target.length);
        target.set(bytes);
        return bytes.length === target.length;
      },
      write: async (bytes, position) => {
        check('write');
        this.#change('write', path);
        const growth = position + bytes.length - inode.cached.length;
        if (growth > 0) this.#needSpace('write', path, growth);
        inode.write({ position, bytes: copyBytes(bytes) });
      },
      sync: async () => {
        check('fdatasync');
        this.#change('fdatasync', path);
        if (this.faults.syncFails === true) {
          this.faults.syncFails = false;
          throw new DiskError('fdatasync', path, 'EIO');
        }
        if (this.faults.syncLies === undefined || !path.includes(this.faults.syncLies)) inode.sync();
      },
      truncate: async (sizeBytes) => {
        check('truncate');
        this.#change('truncate', path);
        inode.write({ position: 0, bytes: new Uint8Array(0), truncateTo: sizeBytes });
      },
      sizeBytes: async () => {
        check('stat');
        return inode.cached.length;
      },
      close: async () => {
        if (!closed) this.openFiles.splice(this.openFiles.indexOf(path), 1);
        closed = true;
      },
    };
  }

  async readFile(path: string): Promise<Uint8Array> {
    this.#needDescriptor('read', path);
    this.#inode('read', path).badSectors.check(path, 0, Number.POSITIVE_INFINITY);
    return copyBytes(this.#inode('read', path).cached);
  }

  async stat(path: string): Promise<FileStat | undefined> {
    this.#alive('stat', path);
    const inode = this.#names.get(path);
    if (inode !== undefined) return { sizeBytes: inode.cached.length, modifiedMs: 0, directory: false };
    return this.#directories.has(path) ? { sizeBytes: 0, modifiedMs: 0, directory: true } : undefined;
  }

  async list(path: string): Promise<string[]> {
    this.#needDescriptor('list', path);
    const prefix = path.endsWith('/') ? path : `${path}/`;
    const names = new Set<string>();
    for (const name of [...this.#names.keys(), ...this.#directories]) {
      if (name.startsWith(prefix) && name.length > prefix.length)
        names.add(name.slice(prefix.length).split('/')[0] ?? '');
    }
    return [...names].sort((a, b) => compareBytes(Buffer.from(a), Buffer.from(b)));
  }

  async makeDirectory(path: string): Promise<void> {
    this.#change('mkdir', path);
    const parts = path.split('/');
    for (let i = 1; i <= parts.length; i++) {
      const directory = parts.slice(0, i).join('/') || '/';
      if (!this.#directories.has(directory)) this.#unsyncedDirectories.add(directory);
      this.#directories.add(directory);
    }
  }

  async remove(path: string): Promise<void> {
    this.#change('remove', path);
    this.#unsyncedDirectories.delete(path);
    if (this.#directories.delete(path)) return;
    this.#inode('remove', path);
    this.#changeNames([{ name: path, inode: undefined }]);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#change('rename', from);
    const inode = this.#inode('rename', from);
    this.#changeNames([
      { name: from, inode: undefined },
      { name: to, inode },
    ]);
  }

  async link(existing: string, path: string): Promise<void> {
    this.#change('link', path);
    if (this.#names.has(path)) throw new DiskError('link', path, 'EEXIST');
    this.#changeNames([{ name: path, inode: this.#inode('link', existing) }]);
  }

  async syncDirectory(path: string): Promise<void> {
    this.#needDescriptor('fsync', path);
    this.#change('fsync', path);
    const { syncLies, namesLie } = this.faults;
    if (syncLies !== undefined && `${path}/`.includes(syncLies)) return;
    if (path === namesLie) return;
    const prefix = path.endsWith('/') ? path : `${path}/`;
    const within = (name: string): boolean => name.startsWith(prefix) && !name.slice(prefix.length).includes('/');
    const rest: NameChange[] = [];
    for (const change of this.#unsyncedNames) {
      if (change.some(({ name }) => within(name))) applyNames(this.#durableNames, change);
      else rest.push(change);
    }
    this.#unsyncedNames = rest;
    for (const directory of this.#unsyncedDirectories)
      if (within(directory)) this.#unsyncedDirectories.delete(directory);
  }

  async lock(path: string): Promise<{ release(): Promise<void> }> {
    this.#alive('lock', path);
    if (this.#locks.has(path)) throw new DiskError('lock', path, 'ELOCKED');
    this.#locks.add(path);
    return {
      release: async () => {
        this.#locks.delete(path);
      },
    };
  }

  async space(): Promise<{ totalBytes: number; freeBytes: number }> {
    const { full, limitBytes } = this.faults;
    if (full === true) return { totalBytes: TOTAL_BYTES, freeBytes: 0 };
    const freeBytes = limitBytes === undefined ? TOTAL_BYTES / 2 : Math.max(0, limitBytes - this.usedBytes);
    return { totalBytes: TOTAL_BYTES, freeBytes };
  }
}
