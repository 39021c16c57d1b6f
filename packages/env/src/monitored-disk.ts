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

  protected override async observe<T>(operation: string, path: string, work: () => Promise<T>): Promise<T> {
    const { health } = this.#options;
    const pending = health.begin(operation, path, operation === 'read' ? STALL_MS : BACKGROUND_STALL_MS);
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
