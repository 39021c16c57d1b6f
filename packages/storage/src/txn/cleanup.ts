/** KvCleanup, KvBatchRollback and KVPessimisticRollback: commands that roll back locks. */
import { physicalMsOf, txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { keyIsLocked } from '../mvcc/lock-info.ts';
import { LOCKS_EXAMINED_PER_STEP, scanLocks } from '../mvcc/lock-scan.ts';
import { fail, keyErrorOf, MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps } from './key-steps.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { rollbackLock, statusWithoutLock } from './rollback.ts';

/** The number of keys per step of a command that scans for its locks: about 32 KiB to write. */
export const SCAN_STEP_LOCKS = 256; // DRAWN: 2, 5

/** Rolls back one key with a protected record, unless `currentTs` is given and the lock has not expired. */
export function cleanup(
  request: kvrpcpb.CleanupRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.CleanupResponseInit {
  // No commit may get a timestamp that a protected rollback has.
  txn.env.concurrency.updateMaxTs(request.startVersion);
  const failure = cleanupKey(txn, reader, txnDataKey(request.key), request.currentTs, true);
  if (failure === undefined) return {};
  txn.clear();
  if (failure.error.kind === 'Committed') return { commitVersion: failure.error.commitTs };
  return { error: keyErrorOf(failure) };
}

export function batchRollback(
  request: kvrpcpb.BatchRollbackRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.BatchRollbackResponseInit {
  return openBatchRollback(request, reader, txn).run(reader);
}

export function openBatchRollback(
  { keys }: kvrpcpb.BatchRollbackRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): KeySteps<kvrpcpb.BatchRollbackResponseInit> {
  return new BatchRollback(keys, txn);
}

class BatchRollback extends KeySteps<kvrpcpb.BatchRollbackResponseInit> {
  readonly #keys: readonly Uint8Array[];
  readonly #txn: MvccTxn;

  constructor(keys: readonly Uint8Array[], txn: MvccTxn) {
    super(keys.length);
    this.#keys = keys;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): kvrpcpb.BatchRollbackResponseInit | undefined {
    const failure = cleanupKey(this.#txn, reader, txnDataKey(this.#keys[index] as Uint8Array), 0n, false);
    if (failure === undefined) return undefined;
    this.#txn.clear();
    return { error: keyErrorOf(failure) };
  }

  override end(): kvrpcpb.BatchRollbackResponseInit {
    return {};
  }
}

/** A `currentTs` of 0 rolls back the lock regardless of its TTL. */
export function cleanupKey(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  currentTs: bigint,
  protect: boolean,
): MvccFailure | undefined {
  const { startTs } = txn;
  const found = txn.loadLock(reader, key);
  const lock = found?.kind === 'shared' ? found.get(startTs) : found;
  if (found !== undefined && lock?.startTs === startTs) {
    if (currentTs !== 0n && physicalMsOf(startTs) + lock.ttlMs >= physicalMsOf(currentTs))
      return keyIsLocked(found, key);
    const holders = found.kind === 'shared' ? found : undefined;
    return rollbackLock(txn, reader, key, lock, !protect, holders);
  }
  const status = statusWithoutLock(txn, reader, key, lock, protect ? 'protectedRollback' : 'rollback', false);
  if (status instanceof MvccFailure) return status;
  if (status.kind !== 'committed') return undefined;
  return fail({ kind: 'Committed', startTs, commitTs: status.commitTs, key: userKeyOfDataKey(key) });
}

/**
 * Removes pessimistic locks without writing rollback records. For a request without keys, see {@link
 * pessimisticLocksOf}.
 */
export function pessimisticRollback(
  request: kvrpcpb.PessimisticRollbackRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.PessimisticRollbackResponseInit {
  return openPessimisticRollback(request, reader, txn).run(reader);
}

export function openPessimisticRollback(
  request: kvrpcpb.PessimisticRollbackRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): KeySteps<kvrpcpb.PessimisticRollbackResponseInit> {
  return new PessimisticRollback(request, txn);
}

class PessimisticRollback extends KeySteps<kvrpcpb.PessimisticRollbackResponseInit> {
  readonly #request: kvrpcpb.PessimisticRollbackRequest;
  readonly #txn: MvccTxn;

  constructor(request: kvrpcpb.PessimisticRollbackRequest, txn: MvccTxn) {
    super(request.keys.length);
    this.#request = request;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): undefined {
    const { keys, startVersion: startTs, forUpdateTs } = this.#request;
    const key = txnDataKey(keys[index] as Uint8Array);
    pessimisticRollbackKey(this.#txn, reader, key, forUpdateTs);
    this.#txn.givenUp.push({ key, startTs, forUpdateTs });
  }

  override end(): kvrpcpb.PessimisticRollbackResponseInit {
    return {};
  }
}

export function pessimisticRollbackKey(txn: MvccTxn, reader: MvccReader, key: Uint8Array, forUpdateTs: bigint): void {
  const found = txn.loadLock(reader, key);
  const lock = found?.kind === 'shared' ? found.get(txn.startTs) : found;
  if (lock?.kind !== 'pessimistic' || lock.startTs !== txn.startTs || lock.forUpdateTs > forUpdateTs) return;
  txn.release(key, found?.kind === 'shared' ? found : undefined, true, 0n);
}

/**
 * A request without keys covers its whole region. Returns the transaction's next locks in the data key range `[from,
 * end)`, possibly none before `next`. The caller latches them, calls {@link pessimisticRollbackKey} on each, and
 * continues from `next` if it is set.
 */
export function pessimisticLocksOf(
  reader: MvccReader,
  startTs: bigint,
  forUpdateTs: bigint,
  from: Uint8Array | undefined,
  end: Uint8Array | undefined,
): { readonly keys: readonly Uint8Array[]; readonly next: Uint8Array | undefined } {
  const { locks, hasMore, passed } = scanLocks(
    reader,
    from,
    end,
    SCAN_STEP_LOCKS,
    (lock) => lock.kind === 'pessimistic' && lock.startTs === startTs && lock.forUpdateTs <= forUpdateTs,
    LOCKS_EXAMINED_PER_STEP,
  );
  const keys = locks.map(({ key }) => key);
  return { keys, next: hasMore ? (passed ?? keys.at(-1)) : undefined };
}
