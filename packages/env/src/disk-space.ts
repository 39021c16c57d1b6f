/**
 * Disk usage levels and reserved space, modelled on TiKV (`init_storage_stats_task`, `reserve_space_for_recover`):
 *
 *    available   > reserve       Normal
 *               <= reserve       AlmostFull    only writes that are explicitly allowed
 *               <= reserve / 2   AlreadyFull   only writes that remove data
 *
 * In addition, a placeholder file occupies some space. A process that runs out of space releases half of the file, so
 * that it can start and delete data.
 */

import { hasCause } from '@tessera/base';
import { DiskError } from './faults.ts';
import type { Disk, Random } from './ports.ts';

const NO_SPACE: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT']);

/** Returns true if `error` or one of its causes indicates a full disk or an exceeded quota. */
export function isNoSpace(error: unknown): boolean {
  return hasCause(error, DiskError, ({ errno }) => NO_SPACE.has(errno));
}

/** The numbers of `disk_usage.DiskUsage`. */
export type SpaceUsage = 0 | 1 | 2;

export function usageOfSpace(availableBytes: number, reserveBytes: number): SpaceUsage {
  if (reserveBytes === 0 || availableBytes > reserveBytes) return 0;
  return availableBytes > reserveBytes / 2 ? 1 : 2;
}

/** The fraction of the capacity that TiKV reserves. */
const RESERVE_SHARE = 0.05;
/** The maximum default reserve as a fraction of `spaceBytes`, so that a small or crowded disk remains usable. */
const SPACE_SHARE = 0.25;

export interface ReserveOptions {
  /** The reserve for a large disk. 0 disables the reserve. */
  readonly wantedBytes: number;
  /**
   * True if the operator set `wantedBytes`. The reserve is then at least that and 5 percent of the disk, as in TiKV.
   */
  readonly isConfigured: boolean;
  /** The most that the owner allocates at once. The reserve covers this if the disk is large enough. */
  readonly leastBytes: number;
  readonly capacityBytes: number;
  /** The free space plus the space that the owner uses. */
  readonly spaceBytes: number;
}

export function reserveOf(options: ReserveOptions): number {
  const { wantedBytes, isConfigured, leastBytes, capacityBytes, spaceBytes } = options;
  if (wantedBytes === 0) return 0;
  const share = capacityBytes * RESERVE_SHARE;
  if (isConfigured) return Math.max(wantedBytes, share);
  return Math.min(wantedBytes, Math.max(share, leastBytes), spaceBytes * SPACE_SHARE);
}

/** The same file name as in TiKV. */
export const SPACE_PLACEHOLDER_FILE = 'space_placeholder_file';
/** The size for an empty database, which is enough to reopen its files. */
const PLACEHOLDER_BYTES_MIN = 64 * 1024;
/** TiKV's size for its default reserve of 5 GiB. Starting up and the first deletions need less. */
const PLACEHOLDER_BYTES_MAX = 1024 ** 3;
/** The placeholder's fraction of the reserve, as in TiKV. */
const PLACEHOLDER_SHARE = 0.2;
/** The placeholder grows with the data, so that a new database stays small. */
const DATA_SHARE = 0.25;
/** The maximum growth in one step, which limits the impact on other I/O. */
const STEP_BYTES = 16 * 1024 * 1024;
const PIECE_BYTES = 64 * 1024;

/** Returns the target size of the placeholder for `dataBytes` of data. */
export function placeholderBytesFor(dataBytes: number, reserveBytes: number): number {
  if (reserveBytes === 0) return 0;
  const most = Math.min(reserveBytes * PLACEHOLDER_SHARE, PLACEHOLDER_BYTES_MAX);
  return Math.floor(Math.min(Math.max(dataBytes * DATA_SHARE, PLACEHOLDER_BYTES_MIN), most));
}

export class SpacePlaceholder {
  sizeBytes: number;
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #directory: string;

  private constructor(disk: Disk, random: Random, directory: string, sizeBytes: number) {
    this.#disk = disk;
    this.#random = random;
    this.#directory = directory;
    this.sizeBytes = sizeBytes;
  }

  /**
   * Call this at startup, before any write. If less space is free than the placeholder occupies, it is shrunk, and
   * `gaveBytes` is the number of bytes released.
   */
  static async open(
    { disk, random }: { readonly disk: Disk; readonly random: Random },
    directory: string,
  ): Promise<{ placeholder: SpacePlaceholder; gaveBytes: number }> {
    const sizeBytes = (await disk.stat(`${directory}/${SPACE_PLACEHOLDER_FILE}`))?.sizeBytes ?? 0;
    const placeholder = new SpacePlaceholder(disk, random, directory, sizeBytes);
    const { freeBytes } = await disk.space(directory);
    return { placeholder, gaveBytes: freeBytes < sizeBytes ? await placeholder.give() : 0 };
  }

  /**
   * Releases half of the placeholder and keeps the rest for the next time. Returns the bytes released, or 0 if none
   * remain.
   */
  async give(): Promise<number> {
    const before = this.sizeBytes;
    if (before > 0) await this.#shrink(before < 2 * PIECE_BYTES ? 0 : Math.floor(before / 2));
    return before - this.sizeBytes;
  }

  /** Moves the size one step toward `wantedBytes`. Small differences are ignored. */
  async settle(wantedBytes: number): Promise<void> {
    if (wantedBytes < this.sizeBytes / 2) await this.#shrink(wantedBytes);
    else if (wantedBytes > this.sizeBytes * 1.25) await this.#grow(Math.min(wantedBytes, this.sizeBytes + STEP_BYTES));
  }

  get #path(): string {
    return `${this.#directory}/${SPACE_PLACEHOLDER_FILE}`;
  }

  async #shrink(sizeBytes: number): Promise<void> {
    if (sizeBytes === 0) await this.#disk.remove(this.#path);
    else {
      const file = await this.#disk.open(this.#path, 'read-write');
      await file.truncate(sizeBytes).finally(() => file.close());
    }
    this.sizeBytes = sizeBytes;
  }

  /** Writes random bytes, so that the file system cannot compress them. */
  async #grow(sizeBytes: number): Promise<void> {
    const piece = this.#random.fill(new Uint8Array(PIECE_BYTES));
    const file = await this.#disk.open(this.#path, 'open-or-create');
    try {
      for (let at = this.sizeBytes; at < sizeBytes; at += piece.length) {
        await file.write(piece.subarray(0, Math.min(piece.length, sizeBytes - at)), at);
      }
      await file.sync();
      this.sizeBytes = sizeBytes;
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      await file.truncate(this.sizeBytes);
    } finally {
      await file.close();
    }
  }
}
