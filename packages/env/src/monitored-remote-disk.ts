/** The side of `MonitoredDisk` that runs in a helper thread, where each operation blocks until it is complete. */
import { openRemoteDisk } from './helpers.ts';
import { ObservedDisk } from './observed-disk.ts';
import type { Disk, DiskFile, RemoteDisk } from './ports.ts';

export interface MonitoredSettings {
  readonly below: RemoteDisk;
  /** Shared memory. Element 0 numbers the calls. Each other element holds the number of a running call, or 0. */
  readonly calls: Int32Array;
}

class MarkingDisk extends ObservedDisk {
  readonly #calls: Int32Array;

  constructor(below: Disk, calls: Int32Array) {
    super(below);
    this.#calls = calls;
  }

  #marked<T>(work: () => T): T {
    const calls = this.#calls;
    // An odd number is never 0, even after the counter has wrapped around.
    const call = Atomics.add(calls, 0, 2) | 1;
    let slot = 1;
    while (slot < calls.length && Atomics.compareExchange(calls, slot, 0, call) !== 0) slot++;
    try {
      return work();
    } finally {
      if (slot < calls.length) Atomics.store(calls, slot, 0);
    }
  }

  protected override observe<T>(_operation: string, _path: string, work: () => Promise<T>): Promise<T> {
    return this.#marked(work);
  }

  protected override readNow(file: DiskFile, target: Uint8Array, position: number): boolean {
    return this.#marked(() => file.readNow?.(target, position) ?? false);
  }
}

export async function openDisk({ below, calls }: MonitoredSettings): Promise<Disk> {
  return new MarkingDisk(await openRemoteDisk(below), calls);
}
