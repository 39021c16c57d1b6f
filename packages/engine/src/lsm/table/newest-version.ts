/**
 * The newest version of any key in a table whose keys end in a timestamp, larger ones first (a descending encoding). A read that has a newer version of its
 * key already need not look into the table: the usual case for keys that are written often. Deletions count: one that is passed over could bring back
 * what it deletes.
 */
import { VERSION_BYTES } from '../key-schema.ts';

/** In the table's properties: eight bytes as in the keys. A table without it may hold anything. */
export const NEWEST_VERSION = 'tessera.newest-version';

// HOT: each key that is written to such a table, and each table that a read meets.
export class NewestVersion {
  /** Of the encoding, whose smallest value is the newest. */
  #high = 0xffff_ffff;
  #low = 0xffff_ffff;

  /** Undefined: nothing is known. */
  static of(property: Uint8Array | undefined): NewestVersion {
    const newest = new NewestVersion();
    newest.add(property ?? new Uint8Array(0), property?.length ?? 0);
    return newest;
  }

  /** The key is the first `length` bytes. */
  add(key: Uint8Array, length: number): void {
    const at = length - VERSION_BYTES;
    const high = at < 0 ? 0 : wordAt(key, at);
    const low = at < 0 ? 0 : wordAt(key, at + 4);
    if (high > this.#high || (high === this.#high && low >= this.#low)) return;
    this.#high = high;
    this.#low = low;
  }

  /** Whether no version in the table is newer than the one at `at`. */
  isAtMost(key: Uint8Array, at: number): boolean {
    const high = wordAt(key, at);
    return high < this.#high || (high === this.#high && wordAt(key, at + 4) <= this.#low);
  }

  property(): Uint8Array {
    const bytes = new Uint8Array(VERSION_BYTES);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, this.#high);
    view.setUint32(4, this.#low);
    return bytes;
  }
}

function wordAt(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16);
  return (high | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0;
}
