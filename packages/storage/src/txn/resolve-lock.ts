/**
 * KvResolveLock and KvScanLock: finding and resolving the locks that abandoned transactions left.
 *
 * A whole region is resolved in steps, because keys must be latched before they are resolved and proposals have a size
 * limit. `locksToResolve` finds keys, the caller latches them and takes a new snapshot, and `resolveKeys` fills one
 * write batch. The caller continues from `next` as long as it is set.
 */
import { successor } from '@tessera/base';
import { type LockRecord, txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ResponseSize } from '../common/response-limit.ts';
import { lockInfo, lockInfoBytes } from '../mvcc/lock-info.ts';
import { LOCKS_EXAMINED_PER_STEP, type LockedKey, locksOfTransactions, scanLocks } from '../mvcc/lock-scan.ts';
import { fail, keyErrorOf, type MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { cleanupKey, SCAN_STEP_LOCKS } from './cleanup.ts';
import { commitKey } from './commit.ts';
import { KeySteps, runSteps } from './key-steps.ts';
import type { MvccTxn, TxnEnv } from './mvcc-txn.ts';

/** Maps a start ts to its commit ts, or to 0 for a rollback. */
export type TxnStatuses = ReadonlyMap<bigint, bigint>;

/** The size limit for one proposal, which keeps Raft entries small. */
const STEP_BYTES = 32 * 1024; // DRAWN: 100, 1000

/** Returns the transaction statuses in a request without keys, or a failure if they are invalid. */
export function statusesOf(request: kvrpcpb.ResolveLockRequest): TxnStatuses | MvccFailure {
  const { startVersion, commitVersion, txnInfos } = request;
  const statuses = new Map<bigint, bigint>();
  // If the request names a single transaction, `txnInfos` is ignored.
  if (startVersion > 0n) statuses.set(startVersion, commitVersion);
  else for (const { txn, status } of txnInfos) statuses.set(txn, status);
  for (const [startTs, commitTs] of statuses) {
    if (commitTs !== 0n && commitTs <= startTs) return fail({ kind: 'InvalidTxnTso', startTs, commitTs });
  }
  return statuses;
}

/** Resolves the locks on the keys that the request lists. */
export function resolveLockLite(
  request: kvrpcpb.ResolveLockRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.ResolveLockResponseInit {
  return runSteps(openResolveLockLite(request, reader, txn), reader);
}

export function openResolveLockLite(
  request: kvrpcpb.ResolveLockRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): ResolveLockLite | kvrpcpb.ResolveLockResponseInit {
  const { startVersion: startTs, commitVersion: commitTs } = request;
  if (commitTs !== 0n && commitTs <= startTs) {
    return { error: keyErrorOf(fail({ kind: 'InvalidTxnTso', startTs, commitTs })) };
  }
  return new ResolveLockLite(request, txn);
}

class ResolveLockLite extends KeySteps<kvrpcpb.ResolveLockResponseInit> {
  readonly #request: kvrpcpb.ResolveLockRequest;
  readonly #txn: MvccTxn;

  constructor(request: kvrpcpb.ResolveLockRequest, txn: MvccTxn) {
    super(request.keys.length);
    this.#request = request;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): kvrpcpb.ResolveLockResponseInit | undefined {
    const { keys, commitVersion: commitTs } = this.#request;
    const key = txnDataKey(keys[index] as Uint8Array);
    const failure =
      commitTs === 0n
        ? cleanupKey(this.#txn, reader, key, 0n, false)
        : commitKey(this.#txn, reader, key, commitTs, kvrpcpb.CommitRole.Unknown);
    if (failure === undefined) return undefined;
    this.#txn.clear();
    return { error: keyErrorOf(failure) };
  }

  override end(): kvrpcpb.ResolveLockResponseInit {
    const { startVersion: startTs, commitVersion: commitTs } = this.#request;
    if (commitTs !== 0n) this.#txn.committed.push({ startTs, commitTs });
    return {};
  }
}

export interface LocksToResolve {
  /** One entry per transaction and key, so a key with a shared lock appears once per holder. */
  readonly locks: readonly LockedKey<LockRecord>[];
  /** The data key to continue from, or undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/**
 * Returns the transactions' next locks in the data key range `[from, end)`, possibly none before `next`. Covers only
 * persisted locks.
 */
export function locksToResolve(
  reader: MvccReader,
  statuses: TxnStatuses,
  from: Uint8Array | undefined,
  end: Uint8Array | undefined,
): LocksToResolve {
  const isWanted = (lock: LockRecord): boolean => statuses.has(lock.startTs);
  const { locks, hasMore, passed } = scanLocks(reader, from, end, SCAN_STEP_LOCKS, isWanted, LOCKS_EXAMINED_PER_STEP);
  return { locks: locksOfTransactions(locks), next: hasMore ? (passed ?? locks.at(-1)?.key) : undefined };
}

/**
 * Commits or rolls back `found.locks` in one write. Returns the key to continue from: `found.next`, or an earlier key
 * if the write batch is full.
 */
export function resolveKeys(
  found: LocksToResolve,
  statuses: TxnStatuses,
  reader: MvccReader,
  txn: MvccTxn,
): { readonly next: Uint8Array | undefined } | MvccFailure {
  for (const { key, lock } of found.locks) {
    const { startTs } = lock;
    const commitTs = statuses.get(startTs) ?? 0n;
    txn.startTs = startTs;
    const failure =
      commitTs === 0n
        ? cleanupKey(txn, reader, key, 0n, false)
        : commitKey(txn, reader, key, commitTs, kvrpcpb.CommitRole.Unknown);
    // It is not an error if a pessimistic lock has been removed in the meantime.
    if (failure !== undefined && !(failure.is('TxnLockNotFound') && lock.kind === 'pessimistic')) {
      txn.clear();
      return failure;
    }
    if (failure === undefined && commitTs !== 0n && txn.committed.at(-1)?.startTs !== startTs) {
      txn.committed.push({ startTs, commitTs });
    }
    if (txn.sizeBytes >= STEP_BYTES) return { next: key };
  }
  return { next: found.next };
}

/**
 * The part of KvScanLock that must precede the snapshot. Raises maxTs and fails if a prewrite in the range is in
 * flight.
 */
export function prepareScanLock(
  maxVersion: bigint,
  lower: Uint8Array | undefined,
  upper: Uint8Array | undefined,
  env: TxnEnv,
): kvrpcpb.KeyErrorInit | undefined {
  env.concurrency.updateMaxTs(maxVersion);
  const inFlight = env.concurrency.checkRangeForScanLock(lower, upper, maxVersion);
  return inFlight === undefined ? undefined : keyErrorOf(inFlight);
}

interface LockSelection extends Pick<kvrpcpb.ScanLockRequest, 'maxVersion' | 'limit'> {
  readonly accepts?: (lock: LockRecord) => boolean;
}

/**
 * Scans, in steps, the locks that started at or before the request's version. `[lower, upper)` are data keys within the
 * region.
 */
export class KvScanLock {
  readonly #request: LockSelection;
  readonly #upper: Uint8Array | undefined;
  readonly #locks: kvrpcpb.LockInfoInit[] = [];
  readonly #size: ResponseSize;
  /** The number of locks so far, counting each holder of a shared lock. */
  #count = 0;
  #lower: Uint8Array | undefined;

  constructor(
    request: LockSelection,
    lower: Uint8Array | undefined,
    upper: Uint8Array | undefined,
    size: ResponseSize,
  ) {
    this.#size = size;
    this.#request = request;
    this.#lower = lower;
    this.#upper = upper;
  }

  /** Returns true when the scan is complete. */
  step(reader: MvccReader): boolean {
    const { maxVersion, limit, accepts } = this.#request;
    let rest = limit === 0 ? Number.POSITIVE_INFINITY : limit - this.#count;
    const wanted = Math.min(rest, SCAN_STEP_LOCKS);
    const isWanted = (lock: LockRecord): boolean => lock.startTs <= maxVersion && accepts?.(lock) !== false;
    const { locks, hasMore, passed } = scanLocks(reader, this.#lower, this.#upper, wanted, isWanted, SCAN_STEP_LOCKS);
    for (const { key, lock } of locks) {
      const shown = lock.kind === 'shared' ? lock.filter(isWanted, rest) : lock;
      const count = shown.kind === 'shared' ? shown.size : 1;
      rest -= count;
      this.#count += count;
      const info = lockInfo(shown, userKeyOfDataKey(key));
      if (this.#size.add(lockInfoBytes(info)) !== undefined) return true;
      this.#locks.push(info);
    }
    const last = passed ?? locks.at(-1)?.key;
    if (last !== undefined) this.#lower = successor(last);
    return !hasMore || (limit > 0 && this.#count >= limit);
  }

  response(): kvrpcpb.ScanLockResponseInit {
    const abort = this.#size.error;
    return abort === undefined ? { locks: this.#locks } : { error: { abort } };
  }
}
