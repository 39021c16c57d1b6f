/** Adds virtual latency to the reads and writes of a simulated disk. A crash interrupts the operations in flight. */
import type { Prng } from '@tessera/base';
import { type Disk, type DiskFile, DiskLayer, type OpenMode } from '@tessera/env';
import type { SimProcess } from './sim-process.ts';

export interface DiskSpeed {
  /** The latency of most operations. */
  latencyMs: number;
  /** The probability that an operation takes fifty times as long. */
  hiccup: number;
  /** Extra latency for reads only, as for cold blocks during compactions. */
  readMs?: number;
  /** Operations that hang or are slow. Removing the fault releases those that hang. */
  fault?: DiskDelay | undefined;
}

export interface DiskDelay {
  readonly operations: 'syncs' | 'reads' | 'all';
  /** The fault affects the paths that contain this string. */
  readonly path: string;
  /** The extra latency. Operations hang if it is infinite. */
  readonly delayMs: number;
  /** Called for each operation that is delayed. */
  readonly onDelay?: () => void;
}

type Operation = 'syncs' | 'reads' | 'other';

/** How often an operation that hangs checks whether the fault has ended. */
const HANG_POLL_MS = 50;

export class SlowDisk extends DiskLayer {
  readonly #process: SimProcess;
  readonly #prng: Prng;
  readonly #speed: Readonly<DiskSpeed>;

  /** `speed` may change while it runs. */
  constructor(disk: Disk, process: SimProcess, prng: Prng, speed: Readonly<DiskSpeed>) {
    super(disk);
    this.#process = process;
    this.#prng = prng;
    this.#speed = speed;
  }

  #wait(): Promise<void> {
    const { latencyMs, hiccup } = this.#speed;
    const factor = this.#prng.chance(hiccup) ? 50 : 2 * this.#prng.float();
    return this.#process.sleep(latencyMs * factor, 'disk');
  }

  #faultOf(operation: Operation, path: string): DiskDelay | undefined {
    const { fault } = this.#speed;
    if (fault === undefined || !path.includes(fault.path)) return undefined;
    return fault.operations === 'all' || fault.operations === operation ? fault : undefined;
  }

  #delayed<T>(operation: Operation, path: string, work: () => Promise<T>): Promise<T> {
    const fault = this.#faultOf(operation, path);
    return fault === undefined ? work() : this.#suffer(fault).then(work);
  }

  async #suffer(fault: DiskDelay): Promise<void> {
    fault.onDelay?.();
    if (Number.isFinite(fault.delayMs)) await this.#process.sleep(fault.delayMs, 'disk');
    else while (this.#speed.fault === fault) await this.#process.sleep(HANG_POLL_MS, 'disk');
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.#delayed('other', path, () => this.below.open(path, mode));
    return {
      path,
      read: async (target, position) => {
        await this.#wait();
        const { readMs } = this.#speed;
        if (readMs !== undefined) await this.#process.sleep(readMs, 'disk');
        return this.#delayed('reads', path, () => file.read(target, position));
      },
      // A read that hangs on the event loop stops the whole process, which the faults `pause` and `stall` simulate.
      readNow: (target, position) =>
        this.#faultOf('reads', path) === undefined && (file.readNow?.(target, position) ?? false),
      write: (bytes, position) => this.#delayed('other', path, () => file.write(bytes, position)),
      sync: async () => {
        await this.#wait();
        await this.#delayed('syncs', path, () => file.sync());
      },
      truncate: (sizeBytes) => this.#delayed('other', path, () => file.truncate(sizeBytes)),
      sizeBytes: () => file.sizeBytes(),
      close: () => file.close(),
    };
  }

  override readFile(path: string): Promise<Uint8Array> {
    return this.#delayed('reads', path, () => this.below.readFile(path));
  }

  override remove(path: string): Promise<void> {
    return this.#delayed('other', path, () => this.below.remove(path));
  }

  override rename(from: string, to: string): Promise<void> {
    return this.#delayed('other', from, () => this.below.rename(from, to));
  }

  override space(path: string): ReturnType<Disk['space']> {
    return this.#delayed('other', path, () => this.below.space(path));
  }

  override async syncDirectory(path: string): Promise<void> {
    await this.#wait();
    await this.#delayed('syncs', path, () => this.below.syncDirectory(path));
  }
}
