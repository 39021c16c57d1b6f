/**
 * Computes a region's resolved timestamp. It is below every lock of a transaction that may still commit, and not above
 * a timestamp that was obtained from the TSO earlier. The caller must know that this store led the region after that
 * timestamp was allocated.
 *
 * Any commit that is not seen here gets a later timestamp, either from the TSO or from maxTs, which is raised first.
 */
import { copyBytes } from '@tessera/base';
import { type AnyLock, decodeLock, type LockRecord } from '@tessera/codec';
import { CF, type DataRange, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';
import type { WorkClass } from '@tessera/env';
import { MvccReader } from '../mvcc/mvcc-reader.ts';
import { txnIterator } from '../mvcc/txn-iterator.ts';

/** The number of locks examined per step. */
const STEP_LOCKS = 512; // DRAWN: 1, 3

interface LocksStep {
  /** The oldest start timestamp among the locks that will write data, if any. */
  readonly oldest: bigint | undefined;
  /** The data key to continue from, or undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/** Pessimistic, shared and lock-only locks do not change data. */
function changesData(lock: AnyLock): lock is LockRecord {
  return lock.kind === 'put' || lock.kind === 'delete';
}

function oldestLock(reader: MvccReader, lower: Uint8Array, upper: Uint8Array): LocksStep {
  using cursor = txnIterator(reader.snapshot, CF.lock, { lower, upper });
  let oldest: bigint | undefined;
  cursor.seekToFirst();
  for (let locks = 0; cursor.valid; cursor.next()) {
    if (locks++ >= STEP_LOCKS) return { oldest, next: copyBytes(cursor.key()) };
    const lock = decodeLock(cursor.value());
    if (changesData(lock) && (oldest === undefined || lock.startTs < oldest)) oldest = lock.startTs;
  }
  return { oldest, next: undefined };
}

/** Returns the minimum of `bound` and the start of the oldest lock in the range that will write data. */
export async function unlockedUntil(
  engine: KvEngine,
  snapshot: EngineSnapshot,
  { lower, upper }: DataRange,
  bound: bigint,
  work: WorkClass,
): Promise<bigint> {
  let settled = bound;
  for (let from: Uint8Array | undefined = lower; from !== undefined;) {
    const start: Uint8Array = from;
    const { oldest, next } = await runRead(engine, snapshot, () => {
      using reader = new MvccReader(snapshot);
      return oldestLock(reader, start, upper);
    });
    if (oldest !== undefined && oldest < settled) settled = oldest;
    from = next;
    if (from !== undefined) await work.yield();
  }
  return settled;
}
