/**
 * Reports the pending operations of a disk to {@link DiskHealth}, including those of helper threads. A blocked thread
 * can send no message, so it marks each call in shared memory (`monitored-remote-disk.ts`), which every check reads.
 */
import { BACKGROUND_STALL_MS, type DiskHealth, type PendingOperation, STALL_MS } from './disk-health.ts';
import type { MonitoredSettings } from './monitored-remote-disk.ts';
import { ObservedDisk } from './observed-disk.ts';
import type { Clock, Disk, DiskFile, RemoteDisk } from './ports.ts';

/** More than the helper threads of a store. A call that finds no free slot is not monitored. */
const SLOTS = 32;
/** A store has this many threads for reads. Further reads are queued, which says nothing about the disk. */
const TIMED_READS_MAX = 10;

interface Read {
  readonly path: string;
  /** Undefined while the read is queued. */
  pending: PendingOperation | undefined;
}

export interface MonitoredDiskOptions {
  readonly clock: Clock;
  readonly health: DiskHealth;
  /** The directory in which helper threads work. */
  readonly helperDirectory: string;
  /** Whether reads may run on the event loop while the disk is healthy. */
  readonly inlineReads: boolean;
}

export class MonitoredDisk extends ObservedDisk {
  readonly memory: Disk['memory'];
  readonly #options: MonitoredDiskOptions;
  readonly #calls = new Int32Array(new SharedArrayBuffer(4 * (1 + SLOTS)));
  /** The calls that the last check found, by slot. */
  readonly #seen = new Map<number, { readonly call: number; readonly pending: PendingOperation }>();
  readonly #queuedReads = new Set<Read>();
  #timedReads = 0;

  constructor(below: Disk, options: MonitoredDiskOptions) {
    super(below);
    this.memory = below.memory;
    this.#options = options;
    options.health.beforeCheck(() => this.#pollHelpers());
  }

  get remote(): RemoteDisk | undefined {
    const below = this.below.remote;
    if (below === undefined) return undefined;
    const settings: MonitoredSettings = { below, calls: this.#calls };
    return { module: new URL('./monitored-remote-disk.ts', import.meta.url).href, settings };
  }

  protected override observe<T>(operation: string, path: string, work: () => Promise<T>): Promise<T> {
    return operation === 'read' ? this.#observeRead(path, work) : this.#observeOther(operation, path, work);
  }

  async #observeRead<T>(path: string, work: () => Promise<T>): Promise<T> {
    const read: Read = { path, pending: undefined };
    this.#queuedReads.add(read);
    this.#timeNextRead();
    try {
      return await work();
    } finally {
      if (read.pending === undefined) this.#queuedReads.delete(read);
      else {
        this.#options.health.end(read.pending);
        this.#timedReads--;
        this.#timeNextRead();
      }
    }
  }

  #timeNextRead(): void {
    const [read] = this.#queuedReads;
    if (read === undefined || this.#timedReads >= TIMED_READS_MAX) return;
    this.#queuedReads.delete(read);
    this.#timedReads++;
    read.pending = this.#options.health.begin('read', read.path, STALL_MS);
  }

  async #observeOther<T>(operation: string, path: string, work: () => Promise<T>): Promise<T> {
    const { health } = this.#options;
    const pending = health.begin(operation, path, BACKGROUND_STALL_MS);
    try {
      return await work();
    } finally {
      health.end(pending);
    }
  }

  protected override wroteDurably(path: string): void {
    this.#options.health.wroteDurably(path);
  }

  // HOT
  protected override readNow(file: DiskFile, target: Uint8Array, position: number): boolean {
    const { health, clock, inlineReads } = this.#options;
    // A read that hangs here stops the whole server, so the first sign of trouble sends reads to the thread pool.
    if (!inlineReads || health.condition !== 'healthy' || !health.isLogFast) return false;
    const startMs = clock.monotonicMs();
    const isRead = file.readNow?.(target, position) ?? false;
    const waitedMs = clock.monotonicMs() - startMs;
    if (waitedMs >= STALL_MS) health.blocked(file.path, Math.round(waitedMs));
    return isRead;
  }

  #pollHelpers(): void {
    const { health, helperDirectory } = this.#options;
    for (let slot = 1; slot <= SLOTS; slot++) {
      const call = Atomics.load(this.#calls, slot);
      const seen = this.#seen.get(slot);
      if (call === (seen?.call ?? 0)) continue;
      if (seen !== undefined) health.end(seen.pending);
      if (call === 0) this.#seen.delete(slot);
      else {
        const pending = health.begin('background job', `${helperDirectory}/.`, BACKGROUND_STALL_MS);
        this.#seen.set(slot, { call, pending });
      }
    }
  }
}
