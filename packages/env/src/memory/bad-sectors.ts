/** The sectors of an in-memory file whose reads fail with EIO. As on a drive, overwriting a sector repairs it. */
import { DiskError } from '../faults.ts';

const SECTOR_BYTES = 512;

export class BadSectors {
  #offsets: readonly number[] = [];

  add(offset: number): void {
    this.#offsets = [...this.#offsets, offset - (offset % SECTOR_BYTES)];
  }

  copyFrom(other: BadSectors): void {
    this.#offsets = other.#offsets;
  }

  overlaps(from: number, to: number): boolean {
    return this.#offsets.length > 0 && this.#offsets.some((at) => at < to && from < at + SECTOR_BYTES);
  }

  /** Throws if a read of `[from, to)` fails. */
  check(path: string, from: number, to: number): void {
    if (this.overlaps(from, to)) throw new DiskError('read', path, 'EIO');
  }

  /** Repairs the sectors that are entirely within `[from, to)`. */
  repair(from: number, to = Number.POSITIVE_INFINITY): void {
    if (this.#offsets.length > 0) this.#offsets = this.#offsets.filter((at) => at < from || at + SECTOR_BYTES > to);
  }
}
