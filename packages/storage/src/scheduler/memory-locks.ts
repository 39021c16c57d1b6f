/**
 * In-memory pessimistic locks on the leader. They need not be replicated: if a lock is lost in a leader change, the
 * prewrite either amends it or fails.
 *
 * A write to the lock CF replaces the in-memory lock on that key. From the proposal until its completion, the in-memory
 * lock is *leaving*. Commands still see it, but it is no longer persisted before a leader transfer or merge, because it
 * would then overwrite its replacement.
 */
import { copyBytes, equalBytes, fromLatin1, latin1, TransientMap } from '@tessera/base';
import { encodeLockRecord, type LockRecord } from '@tessera/codec';
import { CF, type WriteBatch } from '@tessera/engine';
import type { MemoryShare } from '@tessera/env';
import type { LockedKey } from '../mvcc/lock-scan.ts';
import type { MemoryPessimisticLocks } from '../mvcc/mvcc-reader.ts';

interface MemoryPessimisticLock {
  readonly lock: LockRecord;
  readonly sizeBytes: number;
  /** The number of proposals in flight that replace the lock. */
  leaving: number;
  /** The region's epoch version at the last of these proposals. */
  leavingVersion: number;
}

/** What a lock counts against the configured size limits, in addition to its bytes. */
const OVERHEAD_BYTES = 160;
/** What it reserves beyond that: its objects are larger than TiKV's, and V8 lets a heap grow to twice its live size. */
const HEAP_BYTES = 800;

/** The total for all regions of a store. */
export class MemoryLockUse {
  readonly #memory: MemoryShare | undefined;
  #sizeBytes = 0;

  constructor(memory: MemoryShare | undefined) {
    this.#memory = memory;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  admits(count: number, sizeBytes: number, limitBytes: number): boolean {
    return this.#sizeBytes + sizeBytes <= limitBytes && this.#memory?.admits(sizeBytes + count * HEAP_BYTES) !== false;
  }

  /** Both arguments are negative for locks that were removed. */
  add(count: number, sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    this.#memory?.add(sizeBytes + count * HEAP_BYTES);
  }
}

export class MemoryLockTable implements MemoryPessimisticLocks {
  readonly #locks = new TransientMap<string, MemoryPessimisticLock>();
  readonly #use: MemoryLockUse;
  #sizeBytes = 0;

  constructor(use: MemoryLockUse) {
    this.#use = use;
  }

  get size(): number {
    return this.#locks.size;
  }

  get(dataKey: Uint8Array): LockRecord | undefined {
    return this.#locks.get(latin1(dataKey))?.lock;
  }

  *range(start: Uint8Array | undefined, end: Uint8Array | undefined): Iterable<readonly [Uint8Array, LockRecord]> {
    const from = start === undefined ? '' : latin1(start);
    const to = end === undefined ? undefined : latin1(end);
    const ids: string[] = [];
    for (const [id] of this.#locks) if (id >= from && (to === undefined || id < to)) ids.push(id);
    for (const id of ids.sort()) {
      const found = this.#locks.get(id);
      if (found !== undefined) yield [fromLatin1(id), found.lock];
    }
  }

  /** Adds or replaces locks, copying their bytes. Returns false, and changes nothing, if they would exceed a limit. */
  put(locks: readonly LockedKey<LockRecord>[], limitBytes: number, allLimitBytes: number): boolean {
    let more = 0;
    for (const { key, lock } of locks) more += OVERHEAD_BYTES + 2 * key.length + lock.primary.length;
    if (this.#sizeBytes + more > limitBytes || !this.#use.admits(locks.length, more, allLimitBytes)) return false;
    let primary: Uint8Array | undefined;
    for (const { key, lock } of locks) {
      const sizeBytes = OVERHEAD_BYTES + 2 * key.length + lock.primary.length;
      const id = latin1(key);
      this.#delete(id);
      if (primary === undefined || !equalBytes(primary, lock.primary)) primary = copyBytes(lock.primary);
      this.#insert(id, { lock: { ...lock, primary }, sizeBytes, leaving: 0, leavingVersion: 0 });
    }
    return true;
  }

  #insert(id: string, lock: MemoryPessimisticLock): void {
    this.#locks.set(id, lock);
    this.#sizeBytes += lock.sizeBytes;
    this.#use.add(1, lock.sizeBytes);
  }

  #delete(id: string): boolean {
    const found = this.#locks.get(id);
    if (found === undefined) return false;
    this.#locks.delete(id);
    this.#sizeBytes -= found.sizeBytes;
    this.#use.add(-1, -found.sizeBytes);
    return true;
  }

  /** Returns the ids of the locks that `batch` replaces. */
  replacedBy(batch: WriteBatch): readonly string[] {
    if (this.#locks.size === 0) return NONE;
    let ids: string[] | undefined;
    const cursor = batch.cursor();
    while (cursor.next()) {
      if (cursor.cf !== CF.lock) continue;
      const id = latin1(cursor.bytes, cursor.keyStart, cursor.keyEnd);
      if (this.#locks.get(id) === undefined) continue;
      ids ??= [];
      ids.push(id);
    }
    return ids ?? NONE;
  }

  /**
   * Marks locks as leaving, because their replacement is being proposed at this epoch version. Returns the ids that
   * still exist.
   */
  leave(ids: readonly string[], version: number): readonly string[] {
    if (ids.length === 0) return NONE;
    const here: string[] = [];
    for (const id of ids) {
      const found = this.#locks.get(id);
      if (found === undefined) continue;
      found.leaving++;
      found.leavingVersion = version;
      here.push(id);
    }
    return here;
  }

  /**
   * Called when the proposal was applied or failed. Returns the ids that were not found because they moved to another
   * region.
   */
  left(ids: readonly string[], applied: boolean): readonly string[] {
    let missing: string[] | undefined;
    for (const id of ids) {
      const found = this.#locks.get(id);
      if (found === undefined) {
        missing ??= [];
        missing.push(id);
      } else if (applied) {
        this.#delete(id);
      } else {
        found.leaving--;
      }
    }
    return missing ?? NONE;
  }

  /**
   * Adds all locks that are not leaving to `batch`. A proposal for an older epoch version will be rejected, so it does
   * not count as a replacement.
   */
  writeTo(batch: WriteBatch, version: number): void {
    for (const [id, { lock, leaving, leavingVersion }] of this.#locks) {
      if (leaving === 0 || leavingVersion < version) batch.put(CF.lock, fromLatin1(id), encodeLockRecord(lock));
    }
  }

  /** Moves the locks in the data key range `[start, end)` to `target`. */
  moveRange(start: Uint8Array, end: Uint8Array, target: MemoryLockTable): void {
    const [from, to] = [latin1(start), latin1(end)];
    for (const [id, lock] of this.#locks) {
      if (id < from || id >= to) continue;
      this.#delete(id);
      target.#delete(id);
      target.#insert(id, lock);
    }
  }

  clear(): void {
    this.#use.add(-this.#locks.size, -this.#sizeBytes);
    this.#sizeBytes = 0;
    this.#locks.clear();
  }
}

const NONE: readonly string[] = [];
