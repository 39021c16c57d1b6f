/**
 * The ports. All access to the outside world goes through these interfaces, so that the simulator can replace them with
 * seeded, deterministic implementations. Only `env/src/node` may use Date, timers, Math.random, process, fs, net and
 * workers.
 */

export interface Timer {
  /** Idempotent; the callback will not run after this returns. */
  cancel(): void;
}

export interface Clock {
  /** Set only on the machine's own clock. Libraries that open sockets themselves, such as cloud SDKs, require it. */
  readonly isRealTime?: boolean;
  /**
   * Unix time in milliseconds, which may jump in either direction. Use it for display, TTLs and TSO, never for
   * durations.
   */
  wallMs(): number;
  /** What the application's `Date` showed minus the last result of `wallMs`. They differ under fake timers. */
  readonly calendarOffsetMs?: () => number;
  /** Whether `wallMs` follows the fake timers of the application's test. */
  readonly isFaked?: () => boolean;
  /** Milliseconds (with fractions) since an arbitrary start; never goes back. Leases and deadlines use it. */
  monotonicMs(): number;
  /** Runs `callback` once, not before `delayMs`. Timers are too expensive to set one per request. */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Only the clock of an embedded database has this. */
  readonly idle?: Idle;
}

/** The mode in which an embedded database runs no periodic work (`idle-mode.ts`). */
export interface Idle {
  readonly isIdle: boolean;
  /** The number of changes so far. A deadline stays valid while this is constant. */
  readonly changes: number;
  /** HOT: reports a request. */
  wake(): void;
  /** HOT: reports a write, or anything else that can create work. */
  changed(): void;
  /**
   * `deadline` is called before the database becomes idle. It returns the milliseconds until there is work if the data
   * does not change, which is 0 for work in progress and Infinity for none.
   */
  addDeadline(deadline: () => number | Promise<number>): Disposable;
  /** Calls `listener` whenever `isIdle` has changed. */
  subscribe(listener: () => void): Disposable;
  /** Implements the function `setTick`. */
  setTick(delayMs: number, tick: (wasParked: boolean) => void, isNeeded?: () => boolean): Timer;
}

export interface Random {
  /** Uniform in [0, 2^32). */
  u32(): number;
  /** Fills with bytes fit for ids and keys; returns its argument. */
  fill(bytes: Uint8Array): Uint8Array;
}

export interface FileStat {
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly directory: boolean;
}

/**
 * An open file with positional reads and writes. Nothing is durable until `sync` resolves. If `sync` rejects, the
 * file's owner must stop: the kernel may have dropped the pages that it could not write, so a retry would prove
 * nothing.
 */
export interface DiskFile {
  readonly path: string;
  /** If true, overwriting bytes would repeat the cipher's key stream. Open the file again with `reuse` first. */
  readonly isEncrypted?: boolean;
  /** Fills `target` from `position`; resolves with the bytes read, fewer only at the end of the file. */
  read(target: Uint8Array, position: number): Promise<number>;
  /**
   * Fills `target` synchronously if that is unlikely to block on a device. If it returns false, the contents of
   * `target` are undefined and the caller must use `read`, which also reports errors. If it is absent, all reads are
   * asynchronous.
   */
  readNow?(target: Uint8Array, position: number): boolean;
  /** Writes all of `bytes`; they are borrowed until it resolves. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Writes and syncs these bytes in one system call, where that is cheaper. Treat a rejection as a failed `sync`.
   * Earlier writes are not made durable. Calls for different ranges may be concurrent, and each reports its own errors.
   * With `mayBlock`, the write may run on the calling thread. The default depends on the disk.
   */
  writeDurably?(bytes: Uint8Array, position: number, mayBlock?: boolean): Promise<void>;
  /** fdatasync: data and the size needed to read it back. */
  sync(): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  sizeBytes(): Promise<number>;
  close(): Promise<void>;
}

/** How `open` treats existing and missing files. */
export type OpenMode =
  /** Must exist; no writes. */
  | 'read'
  /** Must exist; reads and writes. */
  | 'read-write'
  /** Must not exist; reads and writes. */
  | 'create'
  /** Created when missing; reads and writes. */
  | 'open-or-create'
  /** Must exist; reads and writes. The file is recycled for its space, and its old contents may read as anything. */
  | 'reuse';

/** How another thread opens the same disk: the module exports `openDisk(settings)`. Settings are plain data. */
export interface RemoteDisk {
  readonly module: string;
  readonly settings: unknown;
}

/** A file system. Paths are absolute or relative to the process; errors are {@link DiskError}. */
export interface Disk {
  /**
   * Describes how a helper thread opens the same disk. It is absent if that is impossible. A wrapping layer names its
   * own module, which opens the underlying disk through that disk's `remote`.
   */
  readonly remote?: RemoteDisk | undefined;
  /**
   * Allocates at least `bytes` of aligned memory, from which `writeDurably` can write whole sectors without a copy (512
   * bytes, aligned in memory and in the file). Use it for a few long-lived buffers. If it is absent, alignment does not
   * matter.
   */
  readonly memory?: ((bytes: number) => Uint8Array) | undefined;
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  readFile(path: string): Promise<Uint8Array>;
  /** Resolves with undefined if the path does not exist. */
  stat(path: string): Promise<FileStat | undefined>;
  /** Names in the directory, sorted by bytes. */
  list(path: string): Promise<string[]>;
  /** Creates the directory and any missing parents. Does nothing if it exists. */
  makeDirectory(path: string): Promise<void>;
  /**
   * Removes a file or an empty directory. On POSIX systems, an open file remains usable until it is closed. On Windows,
   * removing it may fail, so close it first.
   */
  remove(path: string): Promise<void>;
  /**
   * Replaces `to`, which must not be open on Windows. Atomic within one file system; durable after `syncDirectory` of
   * both parents.
   */
  rename(from: string, to: string): Promise<void>;
  /** Creates a hard link. */
  link(existing: string, path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** Locks the directory until it is released or the process exits. Rejects with `ELOCKED` if it is already locked. */
  lock(path: string): Promise<{ release(): Promise<void> }>;
  /** Free and total bytes of the file system that holds `path`. */
  space(path: string): Promise<{ totalBytes: number; freeBytes: number }>;
}

/** A class of work, which gets a share of the event loop's time from the scheduler (`scheduler.ts`). */
export interface WorkClass {
  /** Lets a `WorkQueue` divide the time of another thread by the same weights. */
  readonly rank: Rank;
  /** Resolves when the caller may continue, which is at once while the time slice lasts. */
  yield(): Promise<void>;
  /** Returns whether the caller may run a step now. If not, it passes the step to {@link WorkClass.enqueue}. */
  mayRun(): boolean;
  /** Runs `step` when the class is scheduled, in FIFO order unless it goes `first`. It must not throw. */
  enqueue(step: () => void, position?: 'first'): void;
  /** Like `items.map(each)`, but yields between the items. */
  map<T, U>(items: Iterable<T>, each: (item: T) => U): Promise<U[]>;
  /** Counts an expensive step as this many. It matters only on a virtual clock, where steps take no time. */
  countSteps(steps: number): void;
  /**
   * Creates a class that shares the time of this one, whose own steps have the weight 1 and the priority 0. A higher
   * priority goes first, and weights divide the time within a priority. No class starves.
   */
  subclass(weight: number, priority?: number): WorkClass;
  setWeight(weight: number): void;
  /** The queued steps of a suspended class do not run. */
  setSuspended(isSuspended: boolean): void;
  /** Counts a cost that the class has caused elsewhere against its share. */
  charge(ms: number): void;
}

export interface Tasks {
  /**
   * Runs `task` after the I/O events of this event-loop iteration, before the loop waits again. Tasks run in FIFO
   * order. It is for batching. Long work yields to one of the classes instead.
   */
  defer(task: () => void): void;
  /** Replication, applying entries and heartbeats. */
  readonly raft: WorkClass;
  /** Requests that take microseconds, and the start of every other request. */
  readonly short: WorkClass;
  /** Requests that take many steps, such as scans, large writes and listings. */
  readonly long: WorkClass;
  /** Jobs, such as backups, snapshots and garbage collection. */
  readonly background: WorkClass;
}

/** The memory limit and usage of this process, or of one store's share of it. */
export interface Memory {
  /** The machine's memory, or the cgroup limit if that is lower. */
  readonly totalBytes: number;
  /** The size at which the JavaScript heap is full, or `totalBytes` if that is lower. */
  readonly heapLimitBytes?: number;
  /** Returns how much the heap can grow before it or the machine is full. Garbage counts as used. */
  heapFreeBytes?(): number;
  /** Returns the resident set size. Costs a system call. */
  usedBytes(): number;
  /** Forces a full garbage collection, which takes tens of milliseconds, or a cheap one of the young generation. */
  collect(generation?: 'young'): void;
  /** Requests a garbage collection in the background, unless the heap is large. It sets no V8 flag. */
  requestCollection?(): void;
  /** False in an application whose user has limited neither its container, its heap nor its database. Do not call `collect` there. */
  readonly isLimited?: boolean;
  /** Enables routine collections of buffers, also in helper threads. Only a store that guards the whole process calls it. */
  allowCollections?(): Disposable;
  /** Reports an allocation that brings the next minor collection closer. Real sockets report their received bytes automatically. */
  received?(bytes: number): void;
}

/** The position of a class of work among its siblings. */
export interface Rank {
  readonly parent: Rank | undefined;
  readonly weight: number;
  readonly priority: number;
  /** Whether the class or one above it is suspended. */
  readonly isSuspended: boolean;
}
