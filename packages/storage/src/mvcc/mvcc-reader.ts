/**
 * Reads the locks and versions of single keys from a snapshot. All transactional actions are built on it.
 *
 * Keys are data keys ('z' + memcomparable user key). Records are decoded from bytes that live as long as the snapshot,
 * so results stay valid until it is released. After a BlockMiss the reader is unusable, and the driver creates a new
 * one.
 */
import { assert, compareBytes } from '@tessera/base';
import {
  type AnyLock,
  decodeLock,
  decodeWriteRecord,
  isVersionOf,
  isVisibleThroughFence,
  type LastChange,
  type LockRecord,
  laterTs,
  plainShortValue,
  TIMESTAMP_BYTES,
  TS_MAX,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
  type WriteRecord,
  writeU64Desc,
} from '@tessera/codec';
import { CF, type EngineIterator, type EngineSnapshot, type NearRow } from '@tessera/engine';
import { DefaultNotFoundError } from './mvcc-error.ts';

export interface Version {
  readonly commitTs: bigint;
  readonly write: WriteRecord;
}

/** The outcome of a transaction on one key. */
export type CommitRecord =
  /** The transaction has its own record: a commit or a rollback, depending on `write.kind`. */
  | { readonly kind: 'single'; readonly commitTs: bigint; readonly write: WriteRecord }
  /**
   * The transaction was rolled back, as flagged in the record of another transaction that committed at its start ts.
   */
  | { readonly kind: 'overlapped' }
  /**
   * There is no record. `overlapped` is another transaction's record at the start ts, without the flag. A rollback must
   * be flagged in that record instead of overwriting it.
   */
  | { readonly kind: 'none'; readonly overlapped: OverlappedWrite | undefined };

export interface OverlappedWrite {
  readonly write: WriteRecord;
  /** Commit ts of the next newer PUT or DELETE, 0 when there is none. */
  readonly gcFence: bigint;
}

/** Read statistics, for scan details and for PD. */
export interface MvccStats {
  /** Versions examined. */
  totalVersions: number;
  /** Versions returned as results. */
  processedVersions: number;
  processedBytes: number;
}

export function newMvccStats(): MvccStats {
  return { totalVersions: 0, processedVersions: 0, processedBytes: 0 };
}

/** Pessimistic locks that exist only in the leader's memory. */
export interface MemoryPessimisticLocks {
  get(dataKey: Uint8Array): LockRecord | undefined;
  /** Returns the locks in `[start, end)` in key order. An absent bound is unbounded. */
  range(start: Uint8Array | undefined, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, LockRecord]>;
}

function versionIn(row: NearRow): Version {
  return { commitTs: timestampOfKey(row.key()), write: decodeWriteRecord(row.value()) };
}

/**
 * Builds a versioned key for a call that only borrows it. The buffer is reused, since most keys have the same length.
 */
export class KeyAt {
  #bytes = new Uint8Array(0);

  of(key: Uint8Array, ts: bigint): Uint8Array {
    if (this.#bytes.length !== key.length + TIMESTAMP_BYTES) this.#bytes = new Uint8Array(key.length + TIMESTAMP_BYTES);
    this.#bytes.set(key);
    writeU64Desc(this.#bytes, key.length, ts);
    return this.#bytes;
  }
}

const targets = new KeyAt();
const ends = new KeyAt();

/** The number of steps to try before a seek. As in TiKV, a step is assumed to cost an eighth of a seek. */
const SEEK_BOUND = 8; // DRAWN: 1, 2

export class MvccReader implements Disposable {
  readonly snapshot: EngineSnapshot;
  readonly stats: MvccStats;
  /** The in-memory locks visible to the current command. */
  memoryLocks: MemoryPessimisticLocks | undefined;
  /**
   * Whether a read encountered a lock or a version after its timestamp, in which case a later read may see different
   * data. Undefined disables the tracking.
   */
  metNewer: boolean | undefined;
  #writes: EngineIterator | undefined;
  /** The target of the last point lookup or move of `#writes`. */
  #targetKey: Uint8Array | undefined;
  #targetTs = 0n;
  /** Whether `#writes` was moved to the target. The first access to a key uses a point lookup instead. */
  #isSent = false;
  /** The version at `#targetTs`, if {@link plainValue} found that it has no plain short value. */
  #notPlain: Version | undefined;
  /** Set if {@link plainValue} has just found no version. Searching again would read a block of every level. */
  #isAbsent = false;

  constructor(
    snapshot: EngineSnapshot,
    stats: MvccStats = newMvccStats(),
    memoryLocks?: MemoryPessimisticLocks | undefined,
  ) {
    this.snapshot = snapshot;
    this.stats = stats;
    this.memoryLocks = memoryLocks;
  }

  loadLock(key: Uint8Array): AnyLock | undefined {
    const inMemory = this.memoryLocks?.get(key);
    if (inMemory !== undefined) return inMemory;
    const bytes = this.snapshot.get(CF.lock, key);
    if (bytes === undefined) return undefined;
    this.noteNewer();
    return decodeLock(bytes);
  }

  noteNewer(): void {
    if (this.metNewer === false) this.metNewer = true;
  }

  /** Updates `metNewer` for reads that seek directly to their timestamp and so never see newer versions. */
  findNewer(key: Uint8Array, ts: bigint): void {
    if (this.metNewer === false) this.metNewer = (this.seekWrite(key, TS_MAX)?.commitTs ?? 0n) > ts;
  }

  /** The newest version of `key` with commit ts <= `ts`, whatever its kind. */
  seekWrite(key: Uint8Array, ts: bigint): Version | undefined {
    const isRepeated = key === this.#targetKey && ts === this.#targetTs;
    if (isRepeated && this.#isAbsent) {
      this.#isAbsent = false;
      return undefined;
    }
    const known = isRepeated ? this.#notPlain : undefined;
    const found = known === undefined ? this.#find(key, ts) : undefined;
    if (known === undefined && found === undefined) return undefined;
    this.stats.totalVersions++;
    return known ?? versionIn(found as NearRow);
  }

  /**
   * Returns false if `key` has no version with commit ts >= `ts`. This is cheaper than {@link seekWrite}, because it
   * skips SST files that contain only older versions.
   */
  mayHaveVersionSince(key: Uint8Array, ts: bigint): boolean {
    const { snapshot } = this;
    if (snapshot.nearest === undefined || ts === 0n) return true;
    const end = ends.of(key, ts - 1n);
    return snapshot.nearest(CF.write, targets.of(key, TS_MAX), key.length, end) !== undefined;
  }

  // HOT: most point reads end here, without an object or a copy.
  /**
   * Returns the value at `ts` if the newest version there is a PUT with a plain short value. Undefined is inconclusive: call {@link getWrite}, which reuses this lookup.
   */
  plainValue(key: Uint8Array, ts: bigint): Uint8Array | undefined {
    const found = this.#find(key, ts);
    this.#isAbsent = found === undefined;
    if (found === undefined) return undefined;
    const value = plainShortValue(found.value());
    if (value === undefined) this.#notPlain = versionIn(found);
    else this.stats.totalVersions++;
    return value;
  }

  /**
   * Finds the version of `key` at `ts`. The first access to a key is a point lookup, and further accesses use an
   * iterator.
   */
  #find(key: Uint8Array, ts: bigint): NearRow | undefined {
    const { snapshot } = this;
    const isSameKey = this.#targetKey !== undefined && compareBytes(this.#targetKey, key) === 0;
    const mayStep = isSameKey && this.#isSent && ts <= this.#targetTs;
    if (!isSameKey) this.#targetKey = key;
    const target = targets.of(key, ts);
    this.#targetTs = ts;
    this.#notPlain = undefined;
    this.#isAbsent = false;
    this.#isSent = isSameKey || snapshot.nearest === undefined;
    const found = this.#isSent ? this.#move(target, mayStep) : snapshot.nearest?.(CF.write, target, key.length);
    return found !== undefined && isVersionOf(found.key(), key) ? found : undefined;
  }

  /** Moves the iterator to the target, by stepping if it is near and by seeking otherwise. */
  #move(target: Uint8Array, mayStep: boolean): EngineIterator | undefined {
    this.#writes ??= this.snapshot.iterator(CF.write);
    const iterator = this.#writes;
    for (let step = 0; mayStep && iterator.valid && step < SEEK_BOUND; step++) {
      if (compareBytes(iterator.key(), target) >= 0) return iterator;
      iterator.next();
    }
    if (!mayStep || iterator.valid) iterator.seek(target);
    return iterator.valid ? iterator : undefined;
  }

  /** The record at exactly `commitTs`. */
  writeAt(key: Uint8Array, commitTs: bigint): WriteRecord | undefined {
    const bytes = this.snapshot.get(CF.write, versionedKey(key, commitTs));
    if (bytes === undefined) return undefined;
    this.stats.totalVersions++;
    return decodeWriteRecord(bytes);
  }

  /**
   * Returns the PUT that a read at `ts` sees. LOCK and ROLLBACK records are skipped, using their last-change hint where
   * present. A record whose GC fence is at or below `fenceLimit` counts as collected. If `fenceLimit` is undefined,
   * fences are ignored.
   */
  getWrite(key: Uint8Array, ts: bigint, fenceLimit: bigint | undefined): Version | undefined {
    const found = this.seekWrite(key, ts);
    return found === undefined ? undefined : this.resolve(key, found, fenceLimit);
  }

  /** Like {@link getWrite}, but starts from a version that was already found. */
  resolve(key: Uint8Array, from: Version, fenceLimit: bigint | undefined): Version | undefined {
    let version: Version | undefined = from;
    while (version !== undefined) {
      const write: WriteRecord = version.write;
      const commitTs: bigint = version.commitTs;
      if (fenceLimit !== undefined && !isVisibleThroughFence(write, fenceLimit)) return undefined;
      if (write.kind === 'put') return version;
      if (write.kind === 'delete') return undefined;
      const change: LastChange | undefined = write.lastChange;
      if (change !== undefined && change.ts === 0n) return undefined;
      if (change !== undefined && change.versions >= SEEK_BOUND) {
        const target = this.writeAt(key, change.ts);
        if (target === undefined) return undefined;
        assert(target.kind === 'put' || target.kind === 'delete', 'a last change is a PUT or a DELETE');
        version = { commitTs: change.ts, write: target };
      } else {
        version = commitTs === 0n ? undefined : this.seekWrite(key, commitTs - 1n);
      }
    }
    return undefined;
  }

  /**
   * Returns whether a read at `ts` may see a PUT or DELETE that is newer than the commit of `lock`. Only an ingestion
   * adds a version to a locked key. The commit timestamp is unknown here, so the client must then resolve the lock.
   */
  mayBeOverwritten(key: Uint8Array, lock: LockRecord, ts: bigint): boolean {
    const lockedTs = laterTs(lock.startTs, lock.forUpdateTs);
    if (!this.mayHaveVersionSince(key, lockedTs + 1n)) return false;
    let version = this.seekWrite(key, ts);
    for (; version !== undefined && version.commitTs > lockedTs; version = this.seekWrite(key, version.commitTs - 1n)) {
      if (version.write.kind === 'put' || version.write.kind === 'delete') return true;
    }
    return false;
  }

  /** The value a PUT wrote. Throws {@link DefaultNotFoundError} when it is missing. */
  loadValue(key: Uint8Array, write: WriteRecord): Uint8Array {
    return write.shortValue ?? this.loadLongValue(key, write.startTs);
  }

  /** Loads a value from the default CF. Throws like {@link loadValue}. */
  loadLongValue(key: Uint8Array, startTs: bigint): Uint8Array {
    const value = this.snapshot.get(CF.default, targets.of(key, startTs));
    if (value === undefined) throw new DefaultNotFoundError(userKeyOfDataKey(key));
    return value;
  }

  get(key: Uint8Array, ts: bigint, fenceLimit: bigint | undefined): Uint8Array | undefined {
    const version = this.getWrite(key, ts, fenceLimit);
    return version === undefined ? undefined : this.loadValue(key, version.write);
  }

  /**
   * Returns the outcome of the transaction that started at `startTs`. It examines all versions from the newest down to
   * `startTs`, because a transaction may commit after one that started later.
   */
  commitRecord(key: Uint8Array, startTs: bigint): CommitRecord {
    let gcFence = 0n;
    for (let version = this.seekWrite(key, TS_MAX); version !== undefined;) {
      const { commitTs, write }: Version = version;
      if (write.startTs === startTs) return { kind: 'single', commitTs, write };
      if (commitTs === startTs) {
        return write.hasOverlappedRollback ? { kind: 'overlapped' } : { kind: 'none', overlapped: { write, gcFence } };
      }
      if (commitTs < startTs) break;
      if (write.kind === 'put' || write.kind === 'delete') gcFence = commitTs;
      version = this.seekWrite(key, commitTs - 1n);
    }
    return { kind: 'none', overlapped: undefined };
  }

  [Symbol.dispose](): void {
    this.#writes?.[Symbol.dispose]();
    this.#writes = undefined;
  }
}
