/**
 * Scans the locks of a range in key order, merging those in the engine with the leader's in-memory pessimistic locks.
 */
import { compareBytes, copyBytes } from '@tessera/base';
import { type AnyLock, decodeLock, type LockRecord } from '@tessera/codec';
import { CF, type EngineIterator } from '@tessera/engine';
import type { MvccReader } from './mvcc-reader.ts';
import { txnIterator } from './txn-iterator.ts';

export interface LockedKey<Lock extends AnyLock = AnyLock> {
  /** The data key, as an owned copy. */
  readonly key: Uint8Array;
  readonly lock: Lock;
}

/** The maximum number of locks that a command examines in one step. Hundreds of first steps can share an iteration. */
export const LOCKS_EXAMINED_PER_STEP = 256; // DRAWN: 2, 5

export interface LockScan {
  /** A shared lock includes only the holders that match the filter. */
  readonly locks: readonly LockedKey[];
  /** A limit was reached, so there may be more locks. */
  readonly hasMore: boolean;
  /** The last key examined, if the scan stopped at `examinedMax`. */
  readonly passed?: Uint8Array;
}

/**
 * A `limit` of 0 means no limit. Each holder of a shared lock counts as a lock, but a key's holders are never split, so
 * the last key may exceed the limit. If a key has both a stored and an in-memory lock, the stored one is used. At most
 * `examinedMax` keys are examined, whether or not they match the filter.
 */
export function scanLocks(
  reader: MvccReader,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  limit: number,
  filter: (lock: LockRecord) => boolean,
  examinedMax = Number.POSITIVE_INFINITY,
): LockScan {
  using stored = txnIterator(reader.snapshot, CF.lock, { lower: start, upper: end });
  stored.seekToFirst();
  const memory = reader.memoryLocks?.range(start, end)[Symbol.iterator]();
  let inMemory = nextOf(memory);
  const locks: LockedKey[] = [];
  let count = 0;
  let passed: Uint8Array | undefined;
  for (let looks = 0; stored.valid || inMemory !== undefined; looks++) {
    if (passed !== undefined) return { locks, hasMore: true, passed };
    const order = inMemory === undefined ? -1 : stored.valid ? compareBytes(stored.key(), inMemory.key) : 1;
    const candidate = order > 0 ? inMemory : storedLock(stored, filter);
    if (looks + 1 >= examinedMax) passed = candidate?.key ?? copyBytes(stored.key());
    if (order <= 0) stored.next();
    if (order >= 0) inMemory = nextOf(memory);
    if (candidate === undefined) continue;
    const { key, lock } = candidate;
    if (lock.kind === 'shared') {
      const wanted = lock.filter(filter);
      if (wanted.size === 0) continue;
      locks.push({ key, lock: wanted });
      count += wanted.size;
    } else {
      if (!filter(lock)) continue;
      locks.push(candidate);
      count++;
    }
    if (limit > 0 && count >= limit) return { locks, hasMore: true };
  }
  return { locks, hasMore: false };
}

function nextOf(memory: Iterator<readonly [Uint8Array, LockRecord]> | undefined): LockedKey | undefined {
  const next = memory?.next();
  return next === undefined || next.done === true ? undefined : { key: next.value[0], lock: next.value[1] };
}

/** Returns undefined for a lock that the filter rejects. Copying costs several times as much as decoding. */
function storedLock(cursor: EngineIterator, filter: (lock: LockRecord) => boolean): LockedKey | undefined {
  const borrowed = decodeLock(cursor.value());
  if (borrowed.kind !== 'shared' && !filter(borrowed)) return undefined;
  return { key: copyBytes(cursor.key()), lock: decodeLock(copyBytes(cursor.value())) };
}

/** Returns one entry per transaction and key, so a key with a shared lock appears once per holder. */
export function locksOfTransactions(locks: readonly LockedKey[]): LockedKey<LockRecord>[] {
  return locks.flatMap(({ key, lock }) =>
    lock.kind === 'shared' ? lock.locks().map((one) => ({ key, lock: one })) : [{ key, lock }],
  );
}
