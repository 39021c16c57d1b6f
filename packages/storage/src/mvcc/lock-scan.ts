/** Locks of a range in key order, those in the engine merged with pessimistic ones in the leader's memory. */
import { compareBytes, copyBytes } from '@tessera/base';
import { type AnyLock, decodeLock, type LockRecord } from '@tessera/codec';
import { CF, type EngineIterator } from '@tessera/engine';
import type { MvccReader } from './mvcc-reader.ts';
import { txnIterator } from './txn-iterator.ts';

export interface LockedKey<Lock extends AnyLock = AnyLock> {
  /** Data key; owned. */
  readonly key: Uint8Array;
  readonly lock: Lock;
}

/** Locks of others that a command passes in one turn on its way to its own: a millisecond or two. */
export const LOOKS_OF_TURN = 2048;

export interface LockScan {
  /** Of a shared lock, those holders that were asked for. */
  readonly locks: readonly LockedKey[];
  /** There may be more: a limit was reached. */
  readonly hasMore: boolean;
  /** The last key that was looked at, when that was a limit. */
  readonly passed?: Uint8Array;
}

/**
 * `limit` 0 means all. Holders of a shared lock count as locks, and are not torn apart: the last key may go beyond the limit. A key in both
 * places counts once, as it is in the engine. No more than `lookMost` keys are looked at, whether the filter wants them or not.
 */
export function scanLocks(
  reader: MvccReader,
  start: Uint8Array | undefined,
  end: Uint8Array | undefined,
  limit: number,
  filter: (lock: LockRecord) => boolean,
  lookMost = Number.POSITIVE_INFINITY,
): LockScan {
  using stored = txnIterator(reader.snapshot, CF.lock, { lower: start, upper: end });
  stored.seekToFirst();
  const memory = reader.memoryLocks?.range(start, end)[Symbol.iterator]();
  let inMemory = nextOf(memory);
  const locks: LockedKey[] = [];
  let count = 0;
  let passed: Uint8Array | undefined;
  for (let looks = 0; stored.valid || inMemory !== undefined; looks++) {
    if (passed !== undefined && looks >= lookMost) return { locks, hasMore: true, passed };
    const order = inMemory === undefined ? -1 : stored.valid ? compareBytes(stored.key(), inMemory.key) : 1;
    const candidate = order > 0 && inMemory !== undefined ? inMemory : storedLock(stored);
    if (order <= 0) {
      stored.next();
      reader.stats.locks++;
    }
    if (order >= 0) inMemory = nextOf(memory);
    const { key, lock } = candidate;
    passed = key;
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

function storedLock(cursor: EngineIterator): LockedKey {
  return { key: copyBytes(cursor.key()), lock: decodeLock(copyBytes(cursor.value())) };
}

/** One entry a transaction: a shared key comes once for each of its holders. */
export function locksOfTransactions(locks: readonly LockedKey[]): LockedKey<LockRecord>[] {
  return locks.flatMap(({ key, lock }) =>
    lock.kind === 'shared' ? lock.locks().map((one) => ({ key, lock: one })) : [{ key, lock }],
  );
}
