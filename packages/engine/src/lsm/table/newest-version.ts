/**
 * Tracks the newest version suffix of any key in an SST file of a versioned column family (see `KeySchema`). A read
 * that has already found a newer version of its key can skip the file, which is the common case for frequently written
 * keys. Tombstones are included, because skipping one could resurrect the key that it deletes.
 */
import { VERSION_BYTES } from '../common/key-schema.ts';

/** The SST file property, which holds an eight-byte suffix. A file without it may contain any version. */
export const NEWEST_VERSION = 'tessera.newest-version';

// HOT: runs for each key written to such a file, and for each file that a read considers.
export class NewestVersion {
  /** The smallest suffix so far, which is the newest because the encoding is descending. */
  #high = 0xffff_ffff;
  #low = 0xffff_ffff;

  /** Parses the property. If it is absent, the file is assumed to contain the newest possible version. */
  static of(property: Uint8Array | undefined): NewestVersion {
    const newest = new NewestVersion();
    newest.add(property ?? new Uint8Array(0), property?.length ?? 0);
    return newest;
  }

  /** Records the key `key[0, length)`. */
  add(key: Uint8Array, length: number): void {
    const at = length - VERSION_BYTES;
    const high = at < 0 ? 0 : wordAt(key, at);
    const low = at < 0 ? 0 : wordAt(key, at + 4);
    if (high > this.#high || (high === this.#high && low >= this.#low)) return;
    this.#high = high;
    this.#low = low;
  }

  /** Whether no version in the file is newer than the suffix at offset `at` of `key`. */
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
