/** KvCommit: replaces the locks of a transaction with write records. */
import { compareBytes } from '@tessera/base';
import { txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { ResponseSize } from '../common/response-limit.ts';
import { fail, keyErrorOf, type MvccFailure } from '../mvcc/mvcc-error.ts';
import { mvccInfo } from '../mvcc/mvcc-info.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps, runSteps } from './key-steps.ts';
import { commitRecordOf, type MvccTxn } from './mvcc-txn.ts';

/** An error includes only the newest versions of its key, because no memory is reserved for it. */
const DETAILS_BYTES_MAX = 256 * 1024;

export function commit(request: kvrpcpb.CommitRequest, reader: MvccReader, txn: MvccTxn): kvrpcpb.CommitResponseInit {
  return runSteps(openCommit(request, reader, txn), reader);
}

export function openCommit(
  request: kvrpcpb.CommitRequest,
  _reader: MvccReader,
  txn: MvccTxn,
): Commit | kvrpcpb.CommitResponseInit {
  const { startVersion: startTs, commitVersion: commitTs } = request;
  if (commitTs <= startTs) return { error: keyErrorOf(fail({ kind: 'InvalidTxnTso', startTs, commitTs })) };
  return new Commit(request, txn);
}

class Commit extends KeySteps<kvrpcpb.CommitResponseInit> {
  readonly #request: kvrpcpb.CommitRequest;
  readonly #txn: MvccTxn;

  constructor(request: kvrpcpb.CommitRequest, txn: MvccTxn) {
    super(request.keys.length);
    this.#request = request;
    this.#txn = txn;
  }

  override key(index: number, reader: MvccReader): kvrpcpb.CommitResponseInit | undefined {
    const { keys, commitVersion, commitRole } = this.#request;
    const failure = commitKey(this.#txn, reader, txnDataKey(keys[index] as Uint8Array), commitVersion, commitRole);
    if (failure === undefined) return undefined;
    this.#txn.clear();
    return { error: keyErrorOf(failure) };
  }

  override end(): kvrpcpb.CommitResponseInit {
    const { startVersion: startTs, commitVersion: commitTs } = this.#request;
    this.#txn.committed.push({ startTs, commitTs });
    return { commitVersion: commitTs };
  }
}

/** Commits the lock of `txn.startTs` on one key. Succeeds if the key is already committed. */
export function commitKey(
  txn: MvccTxn,
  reader: MvccReader,
  key: Uint8Array,
  commitTs: bigint,
  role: kvrpcpb.CommitRole,
): MvccFailure | undefined {
  const { startTs } = txn;
  const found = txn.loadLock(reader, key);
  const holders = found?.kind === 'shared' ? found : undefined;
  const lock = found?.kind === 'shared' ? found.get(startTs) : found;
  if (lock?.startTs !== startTs) return checkCommitted(reader, key, startTs, commitTs, role);
  if (commitTs < lock.minCommitTs) {
    const userKey = userKeyOfDataKey(key);
    // This is normal for a primary, whose `minCommitTs` a reader may push. It is unexpected for a secondary, so include
    // the MVCC details.
    const unexpected = compareBytes(userKey, lock.primary) !== 0;
    return fail({
      kind: 'CommitTsExpired',
      startTs,
      commitTs,
      key: userKey,
      minCommitTs: lock.minCommitTs,
      mvccInfo: unexpected ? mvccInfo(reader, key, new ResponseSize(undefined, DETAILS_BYTES_MAX)) : undefined,
    });
  }
  const isPessimistic = lock.forUpdateTs !== 0n;
  if (lock.kind === 'pessimistic') {
    // The lock is left over from a retried statement, and the transaction never wrote this key.
    txn.release(key, holders, true, 0n);
    return undefined;
  }
  txn.putWrite(key, commitTs, commitRecordOf(lock, lock.rollbackTs.includes(commitTs)));
  txn.release(key, holders, isPessimistic, commitTs);
  return undefined;
}

function checkCommitted(
  reader: MvccReader,
  key: Uint8Array,
  startTs: bigint,
  commitTs: bigint,
  role: kvrpcpb.CommitRole,
): MvccFailure | undefined {
  const record = reader.commitRecord(key, startTs);
  if (record.kind === 'single' && record.write.kind !== 'rollback') return undefined;
  const unexpected = role === kvrpcpb.CommitRole.Secondary;
  return fail({
    kind: 'TxnLockNotFound',
    startTs,
    commitTs,
    key: userKeyOfDataKey(key),
    mvccInfo: unexpected ? mvccInfo(reader, key, new ResponseSize(undefined, DETAILS_BYTES_MAX)) : undefined,
  });
}
