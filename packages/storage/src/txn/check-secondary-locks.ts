/**
 * KvCheckSecondaryLocks: checks whether an async commit transaction has prewritten all its keys. A secondary that is
 * neither locked nor committed aborts the transaction, and a protected rollback permanently blocks the missing
 * prewrite.
 */
import { type LockRecord, txnDataKey } from '@tessera/codec';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { ResponseSize } from '../common/response-limit.ts';
import { lockInfo, lockInfoBytes } from '../mvcc/lock-info.ts';
import type { MvccReader, OverlappedWrite } from '../mvcc/mvcc-reader.ts';
import { KeySteps } from './key-steps.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { collapsePreviousRollback, noteRollbackInLock, rollbackWrite, statusFromRecords } from './rollback.ts';

type SecondaryStatus =
  | { readonly kind: 'locked'; readonly lock: LockRecord }
  | { readonly kind: 'committed'; readonly commitTs: bigint }
  | { readonly kind: 'rolledBack' };

export function checkSecondaryLocks(
  request: kvrpcpb.CheckSecondaryLocksRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.CheckSecondaryLocksResponseInit {
  return openCheckSecondaryLocks(request, reader, txn).run(reader);
}

export function openCheckSecondaryLocks(
  request: kvrpcpb.CheckSecondaryLocksRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): KeySteps<kvrpcpb.CheckSecondaryLocksResponseInit> {
  // No commit may get the timestamp of a protected rollback.
  txn.env.concurrency.updateMaxTs(request.startVersion);
  return new CheckSecondaryLocks(request, txn);
}

class CheckSecondaryLocks extends KeySteps<kvrpcpb.CheckSecondaryLocksResponseInit> {
  readonly #request: kvrpcpb.CheckSecondaryLocksRequest;
  readonly #txn: MvccTxn;
  readonly #locks: kvrpcpb.LockInfoInit[] = [];
  readonly #size = new ResponseSize();

  constructor(request: kvrpcpb.CheckSecondaryLocksRequest, txn: MvccTxn) {
    super(request.keys.length);
    this.#request = request;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): kvrpcpb.CheckSecondaryLocksResponseInit | undefined {
    const txn = this.#txn;
    const userKey = this.#request.keys[index] as Uint8Array;
    const status = checkKey(txn, reader, txnDataKey(userKey));
    if (status.kind === 'rolledBack') return {};
    if (status.kind === 'committed') {
      txn.committed.push({ startTs: txn.startTs, commitTs: status.commitTs });
      return { commitTs: status.commitTs };
    }
    const info = lockInfo(status.lock, userKey);
    this.#locks.push(info);
    const abort = this.#size.add(lockInfoBytes(info));
    if (abort === undefined) return undefined;
    txn.clear();
    return { error: { abort } };
  }

  override end(): kvrpcpb.CheckSecondaryLocksResponseInit {
    return { locks: this.#locks };
  }
}

function checkKey(txn: MvccTxn, reader: MvccReader, key: Uint8Array): SecondaryStatus {
  const found = reader.loadLock(key);
  // Async commit never uses shared locks, so in that case only the write records matter.
  const lock = found?.kind === 'shared' ? undefined : found;
  const isOwn = lock?.startTs === txn.startTs;
  if (isOwn && lock.kind !== 'pessimistic') return { kind: 'locked', lock };
  const { status, overlapped } = statusFromRecords(reader, key, txn.startTs);
  // A pessimistic lock means that the key was not prewritten. If there is also a write record, the lock is a leftover.
  if (isOwn) txn.unlock(key, true, 0n);
  if (status?.kind === 'committed') return { kind: 'committed', commitTs: status.commitTs };
  if (status === undefined) writeProtectedRollback(txn, reader, key, isOwn ? undefined : lock, overlapped);
  return { kind: 'rolledBack' };
}

function writeProtectedRollback(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  mismatching: LockRecord | undefined,
  overlapped: OverlappedWrite | undefined,
): void {
  if (mismatching !== undefined) noteRollbackInLock(txn, key, mismatching);
  const write = rollbackWrite(txn.startTs, true, overlapped);
  if (write === undefined) return;
  txn.putWrite(key, txn.startTs, write);
  collapsePreviousRollback(txn, reader, key);
}
