/**
 * A disk layer that limits the number of open files, so that thousands of SST files do not need thousands of file
 * descriptors. A file that is opened for reading gets a descriptor on demand, and the least recently used file loses
 * its descriptor first. If the process runs out of descriptors (EMFILE), the cache closes half of its files, lowers its
 * limit, and retries once. The limit then grows back slowly, because the shortage may have had another cause.
 *
 * Files opened for writing are not cached. Unlike with the underlying disk, a file opened for reading must not be
 * removed or replaced before it is closed.
 */
import { ignoreFault, type Logger } from '@tessera/base';
import { type Disk, DiskError, type DiskFile, DiskLayer, isOutOfDescriptors, type OpenMode } from '@tessera/env';

/** With fewer open files, a compaction would keep reopening its inputs. */
const OPEN_FILES_MIN = 8;
/** A lowered limit rises by one after this many opens, so a cache that is too small recovers fastest. */
const OPENS_PER_RAISE = 64;

export class FileCache extends DiskLayer {
  readonly #log: Logger | undefined;
  #filesMax: number;
  readonly #configuredMax: number;
  /** The files that have a descriptor, least recently used first. Synchronous reads only set `touched`. */
  readonly #open = new Set<CachedFile>();
  #isClosed = false;
  /** The total number of descriptors opened. */
  opens = 0;
  /** The total number of reads from its files. */
  reads = 0;

  constructor(disk: Disk, filesMax: number, log?: Logger) {
    super(disk);
    this.#filesMax = Math.max(OPEN_FILES_MIN, filesMax);
    this.#configuredMax = this.#filesMax;
    this.#log = log;
  }

  get remote(): Disk['remote'] {
    return this.below.remote;
  }

  /** Files that have a descriptor now. */
  get openFiles(): number {
    return this.#open.size;
  }

  get filesMax(): number {
    return this.#filesMax;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    if (mode !== 'read') return await this.#tryTwice(() => this.below.open(path, mode));
    const file = new CachedFile(this, path);
    // Fail now if the file does not exist.
    await file.sizeBytes();
    return file;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Closes all files that were opened for reading, each when its reads in progress have finished. Later reads fail, so
   * work that outlives the cache's owner leaves no descriptor behind.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#open, (file) => file.close().catch(ignoreFault)));
  }

  /** @internal Opens a descriptor for `file`. */
  async descriptor(file: CachedFile): Promise<DiskFile> {
    if (++this.opens % OPENS_PER_RAISE === 0 && this.#filesMax < this.#configuredMax) this.#filesMax++;
    return await this.#tryTwice(() => this.below.open(file.path, 'read'));
  }

  /** @internal Marks `file`, which has a descriptor, as most recently used. */
  used(file: CachedFile): void {
    this.#open.delete(file);
    this.#open.add(file);
  }

  /** @internal Called after a read. Closes the descriptors that exceed the limit. */
  unused(): void {
    if (this.#open.size > this.#filesMax) void this.#shrinkTo(this.#filesMax);
  }

  /** @internal Called when `file` loses its descriptor. */
  forget(file: CachedFile): void {
    this.#open.delete(file);
  }

  /** Closes half of the cache's descriptors and lowers its limit. Called when the process has run out. */
  async giveBack(): Promise<void> {
    const filesMax = Math.max(OPEN_FILES_MIN, Math.floor(this.#open.size / 2));
    if (filesMax < this.#filesMax) {
      this.#filesMax = filesMax;
      this.#log?.warn?.('too many open files: keeping fewer SST files open; raise ulimit -n', { filesMax });
    }
    await this.#shrinkTo(filesMax);
  }

  async #tryTwice<T>(open: () => Promise<T>): Promise<T> {
    try {
      return await open();
    } catch (error) {
      if (!isOutOfDescriptors(error)) throw error;
      await this.giveBack();
      return await open();
    }
  }

  async #shrinkTo(filesMax: number): Promise<void> {
    const closing: Promise<void>[] = [];
    for (const file of this.#open) {
      if (this.#open.size <= filesMax) break;
      if (file.touched) {
        file.touched = false;
        this.used(file);
        continue;
      }
      // The file is read-only, so a failed close loses nothing.
      if (file.idle) closing.push(file.rest().catch(ignoreFault));
    }
    await Promise.all(closing);
  }

  override readFile(path: string): Promise<Uint8Array> {
    return this.#tryTwice(() => this.below.readFile(path));
  }

  override list(path: string): Promise<string[]> {
    return this.#tryTwice(() => this.below.list(path));
  }
}

class CachedFile implements DiskFile {
  readonly path: string;
  readonly #cache: FileCache;
  /** Set while the file has a descriptor or is being opened. */
  #file: Promise<DiskFile> | undefined;
  /** The resolved value of `#file`. */
  #ready: DiskFile | undefined;
  #users = 0;
  #closed = false;
  /** Whether the file was read synchronously since the last eviction pass. */
  touched = false;

  constructor(cache: FileCache, path: string) {
    this.#cache = cache;
    this.path = path;
  }

  get #isClosed(): boolean {
    return this.#closed || this.#cache.isClosed;
  }

  get idle(): boolean {
    return this.#users === 0;
  }

  read(target: Uint8Array, position: number): Promise<number> {
    this.#cache.reads++;
    return this.#use((file) => file.read(target, position));
  }

  /** Succeeds only if the file has a descriptor, because opening one is asynchronous. */
  readNow(target: Uint8Array, position: number): boolean {
    if (this.#ready?.readNow?.(target, position) !== true) return false;
    this.#cache.reads++;
    this.touched = true;
    return true;
  }

  sizeBytes(): Promise<number> {
    return this.#use((file) => file.sizeBytes());
  }

  write(): Promise<void> {
    return this.#refuse('write');
  }

  sync(): Promise<void> {
    return this.#refuse('fdatasync');
  }

  truncate(): Promise<void> {
    return this.#refuse('truncate');
  }

  /** The descriptor is closed when the reads in progress have finished. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cache.forget(this);
    if (this.#users === 0) await this.rest();
  }

  /** Closes the descriptor, which must not be in use. The next read opens a new one. */
  async rest(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    this.#ready = undefined;
    this.#cache.forget(this);
    await (await file)?.close();
  }

  async #use<T>(work: (file: DiskFile) => Promise<T>): Promise<T> {
    if (this.#isClosed) return await this.#refuse('read');
    this.#users++;
    try {
      this.#file ??= this.#open();
      const file = await this.#file;
      this.#ready = file;
      this.#cache.used(this);
      return await work(file);
    } finally {
      if (--this.#users === 0 && this.#isClosed) await this.rest();
      else this.#cache.unused();
    }
  }

  #open(): Promise<DiskFile> {
    return this.#cache.descriptor(this).catch((error) => {
      this.#file = undefined;
      throw error;
    });
  }

  async #refuse(operation: string): Promise<never> {
    throw new DiskError(operation, this.path, 'EBADF');
  }
}
