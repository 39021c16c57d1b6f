/** Describes the transactional write commands for the scheduler. Their logic is in `txn/`. */
import { laterTs, TS_MAX } from '@tessera/codec';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { checkSecondaryLocks, openCheckSecondaryLocks } from '../txn/check-secondary-locks.ts';
import { checkTxnStatus, txnHeartBeat } from '../txn/check-txn-status.ts';
import {
  batchRollback,
  cleanup,
  openBatchRollback,
  openPessimisticRollback,
  pessimisticRollback,
} from '../txn/cleanup.ts';
import { commit, openCommit } from '../txn/commit.ts';
import { flush, openFlush } from '../txn/flush.ts';
import type { KeySteps } from '../txn/key-steps.ts';
import { isStrictFor } from '../txn/max-ts-limit.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import { mustNotExist, openPrewrite, prewrite, repeatPrewrite } from '../txn/prewrite.ts';
import { openResolveLockLite, resolveLockLite } from '../txn/resolve-lock.ts';
import type { TxnCommandKind, TxnRequest } from './txn-command.ts';

export interface WriteCommand<Request extends TxnRequest, Response extends object> {
  readonly kind: TxnCommandKind;
  startTs(request: Request): bigint;
  /** Returns the highest timestamp of the request that may raise maxTs or a commit timestamp. */
  raises?(request: Request): bigint;
  /** Returns whether that timestamp is allowed no drift. */
  isStrict?(context: kvrpcpb.Context | undefined): boolean;
  /** Returns the timestamp at which the response may commit the transaction, or 0. Such a response must not borrow. */
  commitTs?(request: Request, response: Response): bigint;
  /** User keys to latch. */
  keys(request: Request): readonly Uint8Array[];
  /** Absent if the request has no values. */
  sizeBytes?(request: Request): number;
  /**
   * Whether the command is rejected under write pressure. Commands that finish transactions are not, since they relieve
   * it.
   */
  readonly mayBeRejected: boolean;
  /** Whether the response may borrow from the snapshot, which must then be retained until the write completes. */
  readonly borrows: boolean;
  /** `current` is the reader's snapshot, unless the region may have applied writes since it was taken. */
  run(request: Request, reader: MvccReader, txn: MvccTxn, current?: RegionSnapshot): Response;
  /** The stepwise form of `run`, for requests with many keys. May return the response directly. */
  open?(request: Request, reader: MvccReader, txn: MvccTxn): KeySteps<Response> | Response;
  /** Returns false if this request must run in a single step. */
  isStepwise?(request: Request): boolean;
  /** Returns the earlier response if the data proves that this request has already taken effect. */
  repeat?(request: Request, reader: MvccReader): Response | undefined;
  failed(error: KeyErrorInit): Response;
}

const failed = (error: KeyErrorInit): { error: KeyErrorInit } => ({ error });
const failedMany = (error: KeyErrorInit): { errors: KeyErrorInit[] } => ({ errors: [error] });
const raisedByInserts = (mutations: readonly kvrpcpb.Mutation[], startTs: bigint): bigint =>
  mutations.some(mustNotExist) ? startTs : 0n;
const keyOf = ({ key }: kvrpcpb.Mutation): Uint8Array => key;
const sizeBytes = ({ mutations }: { readonly mutations: readonly kvrpcpb.Mutation[] }): number =>
  mutations.reduce((sum, { key, value }) => sum + key.length + value.length, 0);

export const kvPrewrite: WriteCommand<kvrpcpb.PrewriteRequest, kvrpcpb.PrewriteResponseInit> = {
  kind: 'prewrite',
  startTs: (request) => request.startVersion,
  raises: ({ startVersion, forUpdateTs, minCommitTs }) => laterTs(laterTs(startVersion, forUpdateTs), minCommitTs - 1n),
  commitTs: (_, { errors, onePcCommitTs = 0n, minCommitTs = 0n }) =>
    errors === undefined ? laterTs(onePcCommitTs, minCommitTs) : 0n,
  keys: (request) => request.mutations.map(keyOf),
  mayBeRejected: true,
  borrows: false,
  sizeBytes,
  run: prewrite,
  open: openPrewrite,
  repeat: repeatPrewrite,
  isStepwise: ({ tryOnePc, useAsyncCommit }) => !tryOnePc && !useAsyncCommit,
  failed: failedMany,
};

export const kvCommit: WriteCommand<kvrpcpb.CommitRequest, kvrpcpb.CommitResponseInit> = {
  kind: 'commit',
  // The timestamp of an async commit is one above a timestamp from the TSO.
  raises: ({ startVersion, commitVersion }) => (commitVersion > startVersion ? commitVersion - 1n : 0n),
  isStrict: () => true,
  commitTs: ({ commitVersion }, { error }) => (error === undefined ? commitVersion : 0n),
  startTs: (request) => request.startVersion,
  keys: (request) => request.keys,
  mayBeRejected: false,
  borrows: false,
  run: commit,
  open: openCommit,
  failed,
};

export const kvCleanup: WriteCommand<kvrpcpb.CleanupRequest, kvrpcpb.CleanupResponseInit> = {
  kind: 'cleanup',
  startTs: (request) => request.startVersion,
  raises: (request) => request.startVersion,
  isStrict: isStrictFor,
  keys: (request) => [request.key],
  mayBeRejected: false,
  borrows: false,
  run: cleanup,
  failed,
};

export const kvBatchRollback: WriteCommand<kvrpcpb.BatchRollbackRequest, kvrpcpb.BatchRollbackResponseInit> = {
  kind: 'rollback',
  startTs: (request) => request.startVersion,
  keys: (request) => request.keys,
  mayBeRejected: false,
  borrows: false,
  run: batchRollback,
  open: openBatchRollback,
  failed,
};

export const kvPessimisticRollback: WriteCommand<
  kvrpcpb.PessimisticRollbackRequest,
  kvrpcpb.PessimisticRollbackResponseInit
> = {
  kind: 'pessimistic_rollback',
  startTs: (request) => request.startVersion,
  keys: (request) => request.keys,
  mayBeRejected: false,
  borrows: false,
  run: pessimisticRollback,
  open: openPessimisticRollback,
  failed: failedMany,
};

export const kvCheckTxnStatus: WriteCommand<kvrpcpb.CheckTxnStatusRequest, kvrpcpb.CheckTxnStatusResponseInit> = {
  kind: 'check_txn_status',
  startTs: (request) => request.lockTs,
  raises: ({ lockTs, currentTs, callerStartTs }) =>
    [lockTs, currentTs, callerStartTs].filter((ts) => ts !== TS_MAX).reduce(laterTs, 0n),
  isStrict: isStrictFor,
  keys: (request) => [request.primaryKey],
  mayBeRejected: false,
  borrows: true,
  run: checkTxnStatus,
  failed,
};

export const kvCheckSecondaryLocks: WriteCommand<
  kvrpcpb.CheckSecondaryLocksRequest,
  kvrpcpb.CheckSecondaryLocksResponseInit
> = {
  kind: 'check_secondary_locks',
  startTs: (request) => request.startVersion,
  raises: (request) => request.startVersion,
  isStrict: isStrictFor,
  keys: (request) => request.keys,
  mayBeRejected: false,
  borrows: true,
  run: checkSecondaryLocks,
  open: openCheckSecondaryLocks,
  failed,
};

export const kvTxnHeartBeat: WriteCommand<kvrpcpb.TxnHeartBeatRequest, kvrpcpb.TxnHeartBeatResponseInit> = {
  kind: 'txn_heart_beat',
  startTs: (request) => request.startVersion,
  keys: (request) => [request.primaryLock],
  mayBeRejected: false,
  borrows: false,
  run: txnHeartBeat,
  failed,
};

export const kvResolveLockLite: WriteCommand<kvrpcpb.ResolveLockRequest, kvrpcpb.ResolveLockResponseInit> = {
  kind: 'resolve_lock_lite',
  startTs: (request) => request.startVersion,
  keys: (request) => request.keys,
  mayBeRejected: false,
  borrows: false,
  run: resolveLockLite,
  open: openResolveLockLite,
  failed,
};

export const kvFlush: WriteCommand<kvrpcpb.FlushRequest, kvrpcpb.FlushResponseInit> = {
  kind: 'flush',
  startTs: (request) => request.startTs,
  raises: ({ mutations, startTs }) => raisedByInserts(mutations, startTs),
  keys: (request) => request.mutations.map(keyOf),
  mayBeRejected: true,
  borrows: false,
  sizeBytes,
  run: flush,
  open: openFlush,
  failed: failedMany,
};
