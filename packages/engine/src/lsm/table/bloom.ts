/**
 * A bloom filter over user keys. It is split into 64-byte lines, so that a lookup touches one cache line.
 *    +--------------------+----------------+
 *    | lines, 64 B each   | probes, 1 byte |
 *    +--------------------+----------------+
 * The high bits of a key's hash select the line, and a remix of the hash selects the bits within it. At 10 bits per
 * key, the false positive rate is about 1%.
 */
import { VERSION_BYTES } from '../common/key-schema.ts';

/**
 * The prefix marks the block as a filter, because sst_dump aborts on unknown meta blocks. RocksDB ignores a filter with
 * an unknown name.
 */
export const FILTER_NAME = 'fullfilter.tessera.Bloom';
/**
 * The filter of a versioned column family. It hashes keys without their timestamps, so it reports whether any version
 * of a key may exist.
 */
export const VERSIONED_FILTER_NAME = 'fullfilter.tessera.VersionedBloom';
const LINE_BYTES = 64;

/** Returns the length of the key prefix that the filter hashes. */
export function filteredBytes(length: number, versioned: boolean): number {
  return versioned ? Math.max(0, length - VERSION_BYTES) : length;
}

/** Returns a 32-bit hash of `bytes[start, end)`. Stored filters depend on it, so it must never change. */
export function hashKey(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x9747b28c ^ (end - start);
  let i = start;
  for (; i + 4 <= end; i += 4) {
    const word =
      (bytes[i] as number) |
      ((bytes[i + 1] as number) << 8) |
      ((bytes[i + 2] as number) << 16) |
      ((bytes[i + 3] as number) << 24);
    hash = mixWord(hash, word);
  }
  for (; i < end; i++) hash = mixByte(hash, bytes[i] as number);
  return finish(hash);
}

/** Like {@link hashKey}, for `view[0, length)`. */
function hashView(view: DataView, length: number): number {
  let hash = 0x9747b28c ^ length;
  let i = 0;
  for (; i + 4 <= length; i += 4) hash = mixWord(hash, view.getInt32(i, true));
  for (; i < length; i++) hash = mixByte(hash, view.getUint8(i));
  return finish(hash);
}

function mixWord(hash: number, word: number): number {
  const mixed = Math.imul(hash ^ Math.imul(word, 0xcc9e2d51), 0x1b873593);
  return (mixed << 13) | (mixed >>> 19);
}

function mixByte(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x01000193);
}

function finish(mixed: number): number {
  let hash = mixed;
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** Collects key hashes while an SST file is written. */
export class FilterBuilder {
  #hashes = new Uint32Array(1024);
  #count = 0;

  /** HOT. Adds `key[0, length)`. */
  add(key: DataView, length: number): void {
    const hash = hashView(key, length);
    if (this.#count > 0 && this.#hashes[this.#count - 1] === hash) return;
    if (this.#count === this.#hashes.length) {
      const grown = new Uint32Array(this.#hashes.length * 2);
      grown.set(this.#hashes);
      this.#hashes = grown;
    }
    this.#hashes[this.#count++] = hash;
  }

  /** Returns undefined if no key was added. */
  build(bitsPerKey: number): Uint8Array | undefined {
    return this.#count === 0 ? undefined : buildFilter(this.#hashes.subarray(0, this.#count), bitsPerKey);
  }
}

export function buildFilter(hashes: Uint32Array, bitsPerKey: number): Uint8Array {
  const lines = Math.max(1, Math.ceil((hashes.length * bitsPerKey) / (LINE_BYTES * 8)));
  const probes = Math.max(1, Math.min(12, Math.round(bitsPerKey * 0.69)));
  const filter = new Uint8Array(lines * LINE_BYTES + 1);
  for (let i = 0; i < hashes.length; i++) {
    const hash = hashes[i] as number;
    const base = lineOf(hash, lines) * LINE_BYTES;
    let mixed = Math.imul(hash, 0x9e3779b1);
    for (let probe = 0; probe < probes; probe++) {
      const bit = mixed >>> 23;
      const at = base + (bit >>> 3);
      filter[at] = (filter[at] as number) | (1 << (bit & 7));
      mixed = Math.imul(mixed, 0x9e3779b1);
    }
  }
  filter[filter.length - 1] = probes;
  return filter;
}

/** Returns false only if no key with this hash was added. A malformed filter matches every key. */
export function mayContain(filter: Uint8Array, hash: number): boolean {
  const lines = (filter.length - 1) / LINE_BYTES;
  if (lines < 1 || !Number.isInteger(lines)) return true;
  const probes = filter[filter.length - 1] as number;
  const base = lineOf(hash, lines) * LINE_BYTES;
  let mixed = Math.imul(hash, 0x9e3779b1);
  for (let probe = 0; probe < probes; probe++) {
    const bit = mixed >>> 23;
    if (((filter[base + (bit >>> 3)] as number) & (1 << (bit & 7))) === 0) return false;
    mixed = Math.imul(mixed, 0x9e3779b1);
  }
  return true;
}

function lineOf(hash: number, lines: number): number {
  return ((hash * lines) / 4_294_967_296) | 0;
}
