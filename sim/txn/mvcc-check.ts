/** Structural invariants of MVCC versions and locks, which hold in any converged cluster regardless of the workload. */
import { fromUtf8 } from '@tessera/base';
import { isProtectedRollback, type LockRecord, SHORT_VALUE_BYTES_MAX } from '@tessera/codec';
import type { KeyDump, MvccDump } from './mvcc-dump.ts';

export interface Allowances {
  /** The compaction filter deletes values and write records in two steps, and a crash may occur between them. */
  readonly valuesWithoutRecord: boolean;
  /** The compaction filter deletes the value of a put that is hidden at this safe point before the put's record. */
  readonly filterSafePoint?: bigint;
}

/** Keys that are locked. */
export function lockedKeys(dump: MvccDump): readonly string[] {
  return [...dump].flatMap(([key, { locks }]) => locks.map(({ startTs }) => `${key} by ${startTs}`));
}

/** Returns a description of the first violation, or undefined. */
export function findMvccFlaw(dump: MvccDump, allowances: Allowances): string | undefined {
  for (const [key, found] of dump) {
    const flaw = flawOfRecords(found, allowances) ?? flawOfValues(found, allowances) ?? flawOfLocks(key, found, dump);
    if (flaw !== undefined) return `key ${key}: ${flaw}`;
  }
  return undefined;
}

function flawOfRecords({ writes, values }: KeyDump, { filterSafePoint = 0n }: Allowances): string | undefined {
  const isHidden = (ts: bigint): boolean =>
    writes.some(
      ({ commitTs, write }) => ts < commitTs && commitTs <= filterSafePoint && ['put', 'delete'].includes(write.kind),
    );
  const starts = new Set<bigint>();
  for (const { commitTs, write } of writes) {
    const { kind, startTs, shortValue, hasOverlappedRollback, gcFence } = write;
    if (kind === 'rollback') {
      if (commitTs !== startTs) return `a rollback of ${startTs} is stored at ${commitTs}`;
      if (shortValue !== undefined && !isProtectedRollback(write)) return `the rollback of ${startTs} has a value`;
      if (hasOverlappedRollback) return `a rollback overlaps the rollback of ${startTs}`;
    } else {
      if (commitTs <= startTs) return `${startTs} is committed at ${commitTs}`;
      if (kind !== 'put' && shortValue !== undefined) return `the ${kind} of ${startTs} has a value`;
    }
    if (kind === 'put' && shortValue === undefined && !values.has(startTs) && !isHidden(commitTs))
      return `the put of ${startTs} has no value`;
    if (kind === 'put' && shortValue !== undefined && values.has(startTs))
      return `the put of ${startTs} has two values`;
    if (gcFence !== undefined && !hasOverlappedRollback) return `${startTs} has a fence and nothing that overlaps`;
    // A transaction has at most one write record per key.
    if (starts.has(startTs)) return `${startTs} has two records`;
    starts.add(startTs);
  }
  return undefined;
}

function flawOfValues({ writes, values, locks }: KeyDump, { valuesWithoutRecord }: Allowances): string | undefined {
  for (const [startTs, value] of values) {
    if (value.length <= SHORT_VALUE_BYTES_MAX) return `the value of ${startTs} is short, but is stored separately`;
    const isOfLock = locks.some((lock) => lock.startTs === startTs && lock.kind === 'put');
    const isOfRecord = writes.some(({ write }) => write.kind === 'put' && write.startTs === startTs);
    if (!isOfLock && !isOfRecord && !valuesWithoutRecord) return `the value of ${startTs} has neither lock nor record`;
  }
  return undefined;
}

function flawOfLocks(key: string, found: KeyDump, dump: MvccDump): string | undefined {
  for (const lock of found.locks) {
    const flaw = flawOfLock(key, lock, found, dump);
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}

function flawOfLock(key: string, lock: LockRecord, { writes }: KeyDump, dump: MvccDump): string | undefined {
  const { startTs, kind, minCommitTs, primary } = lock;
  const own = writes.find(({ write }) => write.startTs === startTs);
  if (own !== undefined && kind !== 'pessimistic') return `is locked by ${startTs}, which has a record here`;
  const newer = writes.find(({ commitTs, write }) => write.kind !== 'rollback' && commitTs > startTs);
  if (newer !== undefined && lock.forUpdateTs === 0n) {
    return `is locked by ${startTs}, below a commit at ${newer.commitTs}`;
  }
  const ofPrimary = dump.get(fromUtf8(primary));
  const fate = ofPrimary?.writes.find(({ write }) => write.startTs === startTs);
  if (
    fate !== undefined &&
    fate.write.kind !== 'rollback' &&
    fate.commitTs < minCommitTs &&
    key !== fromUtf8(primary)
  ) {
    return `is locked by ${startTs} not to be committed before ${minCommitTs}, and its primary was at ${fate.commitTs}`;
  }
  return undefined;
}

/**
 * If another transaction rolled this one back, the rollback must be protected on the primary key, or flagged in the
 * write record at its start timestamp. Otherwise a late prewrite could revive the transaction.
 */
export function isProtected({ writes }: KeyDump, startTs: bigint): boolean {
  return writes.some(
    ({ commitTs, write }) =>
      commitTs === startTs &&
      (isProtectedRollback(write) || (write.kind !== 'rollback' && write.hasOverlappedRollback)),
  );
}
