/**
 * Estimates the sizes of key ranges, which LMDB does not know, from a sample of the entries. As in FoundationDB's byte
 * sample, the hash of its key selects an entry with a probability that is proportional to its size. A small database is
 * sampled completely, and the probability halves whenever the sample is full.
 */
import { crc32c, latin1, partitionPoint } from '@tessera/base';
import type { RangeStats } from '../kv-engine.ts';

/** About 30,000 entries, which estimate a thousandth of the database to within a quarter. */
const SAMPLE_BYTES_MAX = 4 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 100;

interface Sampled {
  readonly key: string;
  readonly sizeBytes: number;
  /** The entry is in the sample while the interval is at most this. */
  readonly rank: number;
}

const memoryOf = (entries: readonly Sampled[]): number =>
  entries.reduce((sum, { key }) => sum + key.length + ENTRY_OVERHEAD_BYTES, 0);

/** Returns a number in (0, 1]. The CRCs of similar keys are correlated, so the bits are mixed again. */
function fractionOf(key: Uint8Array): number {
  const hash = Math.imul(crc32c(key), 0x9e37_79b1);
  return ((Math.imul(hash ^ (hash >>> 15), 0x85eb_ca6b) >>> 0) + 1) / 2 ** 32;
}

export class SizeSample {
  /** In key order. */
  #entries: Sampled[] = [];
  /** The bytes of data that one small entry of the sample stands for. */
  #intervalBytes = 1;
  #memoryBytes = 0;

  /** Records the size of a key with its value, or 0 if the key was deleted. */
  set(bytes: Uint8Array, sizeBytes: number): void {
    const key = latin1(bytes);
    const at = this.#indexOf(key);
    const rank = sizeBytes / fractionOf(bytes);
    const added = rank >= this.#intervalBytes ? [{ key, sizeBytes, rank }] : [];
    const removed = this.#entries.splice(at, this.#entries[at]?.key === key ? 1 : 0, ...added);
    this.#memoryBytes += memoryOf(added) - memoryOf(removed);
    while (this.#memoryBytes > SAMPLE_BYTES_MAX) {
      this.#intervalBytes *= 2;
      this.#entries = this.#entries.filter((entry) => entry.rank >= this.#intervalBytes);
      this.#memoryBytes = memoryOf(this.#entries);
    }
  }

  stats(start: Uint8Array, end: Uint8Array): RangeStats {
    let [sizeBytes, keys] = [0, 0];
    for (const entry of this.#between(start, end)) {
      const bytes = Math.max(entry.sizeBytes, this.#intervalBytes);
      sizeBytes += bytes;
      keys += bytes / entry.sizeBytes;
    }
    return { sizeBytes, rawBytes: sizeBytes, keys: Math.round(keys) };
  }

  /** Returns keys, as latin1 strings, that divide the range into parts of about `pieceBytes`. */
  splitKeys(start: Uint8Array, end: Uint8Array, pieceBytes: number): string[] {
    const keys: string[] = [];
    let bytes = 0;
    for (const entry of this.#between(start, end)) {
      bytes += Math.max(entry.sizeBytes, this.#intervalBytes);
      if (bytes < pieceBytes) continue;
      bytes = 0;
      keys.push(entry.key);
    }
    return keys;
  }

  #between(start: Uint8Array, end: Uint8Array): readonly Sampled[] {
    return this.#entries.slice(this.#indexOf(latin1(start)), this.#indexOf(latin1(end)));
  }

  #indexOf(key: string): number {
    return partitionPoint(this.#entries.length, (i) => (this.#entries[i] as Sampled).key < key);
  }
}
