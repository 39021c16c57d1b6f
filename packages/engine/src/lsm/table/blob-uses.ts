/** Sums up the blob references of one SST file. The manifest stores the totals, from which blob garbage is computed. */
import type { BlobUse } from '../../table-summary.ts';
import { decodeBlobIndex } from './blob-format.ts';

export class BlobUses {
  readonly #uses = new Map<number, { number: number; entries: number; bytes: number }>();
  bytes = 0;

  /** HOT. Records the blob index in `bytes[start, end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    const { number, size } = decodeBlobIndex(bytes, start, end, 'a blob index');
    const use = this.#uses.get(number);
    if (use === undefined) this.#uses.set(number, { number, entries: 1, bytes: size });
    else {
      use.entries++;
      use.bytes += size;
    }
    this.bytes += size;
  }

  list(): BlobUse[] {
    return [...this.#uses.values()];
  }
}
