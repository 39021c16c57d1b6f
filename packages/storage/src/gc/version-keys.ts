/**
 * Helpers for compaction filters of versioned keys: detects key boundaries, compares a version with the safe point and
 * checks whether it hides older versions. HOT.
 */
import { type GcSafePoints, keyspaceIdAt, safePointOf, TIMESTAMP_BYTES, writeU64Desc } from '@tessera/codec';
import type { FilterJob } from '@tessera/engine';

export class VersionKeys {
  readonly #job: FilterJob;
  /** The safe point encoded as a key suffix. A version at or below the safe point has an equal or larger suffix. */
  readonly #safeSuffix = new Uint8Array(TIMESTAMP_BYTES);
  /** The key of the last version, without its timestamp. */
  #key = new Uint8Array(64);
  #keyLength = -1;

  readonly #safePoints: GcSafePoints;
  #keyspaceId = -1;

  constructor(job: FilterJob, safePoints: GcSafePoints) {
    this.#job = job;
    this.#safePoints = safePoints;
    writeU64Desc(this.#safeSuffix, 0, this.safePoint);
  }

  /** The safe point that applies to the current key. */
  get safePoint(): bigint {
    return safePointOf(this.#safePoints, this.#keyspaceId);
  }

  /** Returns whether the key differs from the previous one, and remembers it for the next call. */
  meets(bytes: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    const key = this.#key;
    if (length === this.#keyLength) {
      let i = length - 1;
      while (i >= 0 && key[i] === bytes[start + i]) i--;
      if (i < 0) return false;
    }
    if (length > key.length) this.#key = new Uint8Array(length * 2);
    for (let i = 0; i < length; i++) this.#key[i] = bytes[start + i] as number;
    this.#keyLength = length;
    if (this.#safePoints.keyspaces !== undefined && keyspaceIdAt(bytes, start + 1) !== this.#keyspaceId) {
      this.#keyspaceId = keyspaceIdAt(bytes, start + 1);
      writeU64Desc(this.#safeSuffix, 0, this.safePoint);
    }
    return true;
  }

  /** `suffix` is the offset of the version's timestamp. */
  isAboveSafePoint(bytes: Uint8Array, suffix: number): boolean {
    const safe = this.#safeSuffix;
    for (let i = 0; i < TIMESTAMP_BYTES; i++) {
      const diff = (bytes[suffix + i] as number) - (safe[i] as number);
      if (diff !== 0) return diff < 0;
    }
    return false;
  }

  /**
   * Returns whether no older version of the key exists outside this compaction. Older versions within it follow and are
   * dropped.
   */
  hidesNothing(bytes: Uint8Array, start: number, end: number): boolean {
    const after = new Uint8Array(end - start + 1);
    after.set(bytes.subarray(start, end));
    const last = after.slice().fill(0xff, end - start - TIMESTAMP_BYTES, end - start);
    return !this.#job.heldElsewhere(after, last);
  }
}
