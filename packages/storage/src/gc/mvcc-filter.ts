/**
 * The compaction filter for the write CF. It keeps every version above the safe point and the newest PUT at or below
 * it. All other versions at or below the safe point are dropped, along with their values in the default CF. If the
 * newest such version is a DELETE, it is dropped once it no longer hides anything.
 *
 * This is safe for readers, which are all at or above the safe point, and for engine snapshots, which keep reading the
 * old files. It relies on the versions of a key reaching the engine oldest first, or all in one batch (a Raft snapshot).
 * If an SST file holds a DELETE, no memtable can therefore hold only older versions of that key.
 */
import {
  decodeWriteRecord,
  type GcSafePoints,
  isTxnKey,
  isVisibleThroughFence,
  TIMESTAMP_BYTES,
  writeU64Desc,
} from '@tessera/codec';
import { CF, type CompactionFilter, type FilterJob } from '@tessera/engine';
import { VersionKeys } from './version-keys.ts';

const PUT = 0x50;
const DELETE = 0x44;
const LOCK = 0x4c;
const ROLLBACK = 0x52;
const SHORT_VALUE = 0x76;

// HOT: every version that is compacted passes here.
export class MvccFilter implements CompactionFilter {
  readonly #job: FilterJob;
  readonly #keys: VersionKeys;
  /**
   * The current key's newest PUT or DELETE at or below the safe point has been seen, so all older versions are garbage.
   */
  #settled = false;
  #versions = 0;
  #marks = 0;
  #deletes = 0;
  #values = 0;
  #errors = 0;

  constructor(job: FilterJob, safePoints: GcSafePoints) {
    this.#job = job;
    this.#keys = new VersionKeys(job, safePoints);
  }

  remove(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): boolean {
    const suffix = keyEnd - TIMESTAMP_BYTES;
    // A raw client may have stored the key in the write CF. It has no versions and is never garbage.
    if (!isTxnKey(keyBytes, keyStart, suffix)) return false;
    if (valueEnd <= valueStart) return this.#strange();
    if (this.#keys.meets(keyBytes, keyStart, suffix)) this.#settled = false;
    if (this.#keys.isAboveSafePoint(keyBytes, suffix)) return false;
    const kind = valueBytes[valueStart];
    if (!this.#settled) {
      if (kind === LOCK || kind === ROLLBACK) {
        this.#marks++;
        return true;
      }
      if (kind !== PUT && kind !== DELETE) return this.#strange();
      this.#settled = true;
      if (kind === PUT && this.#isReadable(valueBytes, valueStart, valueEnd)) return false;
      if (!this.#keys.hidesNothing(keyBytes, keyStart, keyEnd)) return false;
      this.#deletes++;
    }
    this.#versions++;
    if (kind === PUT) this.#deleteValue(keyBytes, keyStart, suffix, valueBytes, valueStart, valueEnd);
    return true;
  }

  counts(): Readonly<Record<string, number>> {
    return {
      mvccRuns: 1,
      versions: this.#versions,
      rollbacksAndLocks: this.#marks,
      mvccDeletes: this.#deletes,
      values: this.#values,
      errors: this.#errors,
    };
  }

  /** Counts and keeps a record that cannot be parsed. */
  #strange(): boolean {
    this.#errors++;
    return false;
  }

  /**
   * Returns false for a PUT that its GC fence invalidates. Such a record was rewritten after a newer version had hidden
   * it, and readers treat it as a DELETE.
   */
  #isReadable(bytes: Uint8Array, start: number, end: number): boolean {
    let at = endOfStartTs(bytes, start);
    if (at < end && bytes[at] === SHORT_VALUE) at += 2 + (bytes[at + 1] as number);
    // Nearly all records end here.
    if (at >= end) return true;
    return isVisibleThroughFence(decodeWriteRecord(bytes.slice(start, end)), this.#keys.safePoint);
  }

  #deleteValue(
    keyBytes: Uint8Array,
    keyStart: number,
    suffix: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const at = endOfStartTs(bytes, start);
    if (at < end && bytes[at] === SHORT_VALUE) return;
    const key = new Uint8Array(suffix - keyStart + TIMESTAMP_BYTES);
    key.set(keyBytes.subarray(keyStart, suffix));
    writeU64Desc(key, suffix - keyStart, startTsOf(bytes, start));
    this.#job.delete(CF.default, key);
    this.#values++;
  }
}

/** Returns the offset after the start timestamp, which is a varint that follows the record's kind. */
function endOfStartTs(bytes: Uint8Array, start: number): number {
  let at = start + 1;
  while ((bytes[at] as number) >= 0x80) at++;
  return at + 1;
}

function startTsOf(bytes: Uint8Array, start: number): bigint {
  let value = 0n;
  for (let at = start + 1, shift = 0n; ; at++, shift += 7n) {
    const byte = bytes[at] as number;
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
}
