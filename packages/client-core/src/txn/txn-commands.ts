/**
 * The transactional store commands: how each is sent and how its response is interpreted. All are safe to retry,
 * because stores identify a transaction by its start timestamp. Locks of other transactions are returned as {@link
 * Locked} values, not thrown.
 */
import { compareBytes, copyBytes } from '@tessera/base';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Op } from '@tessera/proto/kvrpcpb';
import * as tesserapb from '@tessera/proto/tesserapb';
import * as tikvpb from '@tessera/proto/tikvpb';
import { type ClientError, RequestRejectedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import type { ValueSlab } from '../common/value-slab.ts';
import type { AnyCall, Command, Open } from '../routing/call.ts';
import type { BatchPage, StoreRange } from '../routing/fan-out.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import { BEYOND_KEYS } from '../routing/scan.ts';
import {
  CommitTsTooSmall,
  keyErrors,
  keyFailure,
  type Lock,
  Locked,
  parseTooOld,
  toLock,
  toLocks,
} from './key-errors.ts';
import { cutRanges } from './plan-ranges.ts';

/** The result of a batch read: the entries found, with store keys, and the locks that blocked other keys. */
export interface BatchRead extends BatchPage {
  readonly pairs: readonly KvPair[];
  readonly locks: readonly Lock[];
  /** Whether the whole request was rejected, rather than individual keys. */
  readonly all: boolean;
}

export interface ScanPage {
  /** The entries in scan order, with store keys. A locked key is represented by its lock. */
  readonly entries: readonly (KvPair | Lock)[];
  /** The lock that caused the whole request to be rejected. */
  readonly refusedFor: Lock | undefined;
  readonly region: CachedRegion;
  /** Whether the region stopped at the limit. */
  readonly full: boolean;
}

/** A scan request that keeps the caller's bounds, because it is clipped again for each region that it is sent to. */
export type ScanRequest = Open<kvrpcpb.ScanRequestInit> & {
  readonly lower: Uint8Array;
  readonly upper: Uint8Array;
  startKey: Uint8Array;
  endKey: Uint8Array;
};

/** A coprocessor request that keeps the caller's ranges. Each region receives only the parts that it contains. */
export type PlanRequest = Open<coprocessor.RequestInit> & {
  readonly wanted: readonly StoreRange[];
  ranges: readonly coprocessor.KeyRangeInit[];
};

export interface PlanPage {
  /** An encoded `tipb.SelectResponse`. */
  readonly data: Uint8Array;
  readonly region: CachedRegion;
  /** The range that this page covers, or undefined if it covers the whole region. */
  readonly covered: StoreRange | undefined;
}

export interface Prewritten {
  readonly minCommitTs: bigint;
  readonly onePcCommitTs: bigint;
  /** Whether nothing was written, because a key of the request's `readCheck` may have changed. */
  readonly readsChanged: boolean;
}

export interface PessimisticallyLocked {
  /** The values in request order, if they were requested, with undefined for each key that does not exist. */
  readonly values: readonly (Uint8Array | undefined)[];
  /** If not 0, the key was locked despite a commit at this timestamp, which is newer than that of the request. */
  readonly conflictTs: bigint;
  /** The number of requests that still wait for the first key. TiKV reports none. */
  readonly waiters: number;
  /** Whether only the keys with an entry in `values` were locked. */
  readonly hasMore: boolean;
}

export interface CheckedStatus {
  readonly ttlMs: number;
  readonly commitTs: bigint;
  readonly action: kvrpcpb.Action;
  readonly primary: Lock | undefined;
}

/** The two responses which indicate that the primary key does not match the lock. */
export const TXN_NOT_FOUND: unique symbol = Symbol('txn not found');
export const PRIMARY_MISMATCH: unique symbol = Symbol('primary mismatch');

export interface CheckedSecondaries {
  readonly locks: readonly Lock[];
  readonly commitTs: bigint;
}

export interface ScannedLocks {
  readonly locks: readonly Lock[];
  /** Whether the last key has a shared lock, in which case the limit may have omitted some of its holders. */
  readonly endsShared: boolean;
  readonly region: CachedRegion;
}

export function txnCommands(keys: KeySpace, slab: ValueSlab) {
  return { ...readCommands(keys, slab), ...writeCommands(keys, slab), ...endCommands(keys), ...lockCommands(keys) };
}

export type TxnCommands = ReturnType<typeof txnCommands>;

function readCommands(keys: KeySpace, slab: ValueSlab) {
  const get: Command<Open<kvrpcpb.GetRequestInit>, kvrpcpb.GetResponse, Uint8Array | undefined | Locked> = {
    name: 'KvGet',
    kind: 'get',
    method: tikvpb.Tikv.KvGet,
    effect: 'read',
    output: ({ error, notFound, value }) => {
      if (error !== undefined) return keyErrors('KvGet', keys, [error]);
      return notFound ? undefined : slab.copy(value);
    },
  };

  const batchGet: Command<Open<kvrpcpb.BatchGetRequestInit>, kvrpcpb.BatchGetResponse, BatchRead> = {
    name: 'KvBatchGet',
    kind: 'batchGet',
    method: tikvpb.Tikv.KvBatchGet,
    effect: 'read',
    output: ({ error, pairs, hasMore }) => {
      const failed = error === undefined ? pairs.flatMap((pair) => pair.error ?? []) : [error];
      const failure = keyErrors('KvBatchGet', keys, failed);
      if (failure !== undefined && !(failure instanceof Locked)) return failure;
      const last = hasMore ? pairs.at(-1) : undefined;
      const found = pairs.filter((pair) => pair.error === undefined);
      return {
        pairs:
          error === undefined ? found.map(({ key, value }) => ({ key: slab.copy(key), value: slab.copy(value) })) : [],
        locks: failure?.locks ?? [],
        all: error !== undefined,
        last: last && slab.copy(last.error?.locked?.key ?? last.key),
      };
    },
  };

  const scan: Command<ScanRequest, kvrpcpb.ScanResponse, ScanPage> = {
    name: 'KvScan',
    kind: 'scan',
    method: tikvpb.Tikv.KvScan,
    effect: 'read',
    fit: (request, region) => fitScan(keys, request, region),
    output: ({ error, pairs, hasMore }, call) => {
      const region = call.region as CachedRegion;
      if (error !== undefined) {
        if (error.locked === undefined) return keyFailure('KvScan', keys, error);
        return { entries: [], refusedFor: toLock(error.locked), region, full: false };
      }
      const entries: (KvPair | Lock)[] = [];
      for (const pair of pairs) {
        if (pair.error === undefined) entries.push({ key: slab.copy(pair.key), value: slab.copy(pair.value) });
        else if (pair.error.locked !== undefined) entries.push(toLock(pair.error.locked));
        else return keyFailure('KvScan', keys, pair.error);
      }
      return { entries, refusedFor: undefined, region, full: hasMore || pairs.length >= (call.request.limit ?? 0) };
    },
  };

  const plan: Command<PlanRequest, coprocessor.Response, PlanPage | Locked> = {
    name: 'Coprocessor',
    kind: 'coprocessor',
    method: tikvpb.Tikv.Coprocessor,
    effect: 'read',
    fit: (request, region) => {
      request.ranges = cutToRegion(keys, request.wanted, region);
    },
    output: ({ data, locked, otherError, range }, call) => {
      if (locked !== undefined) return new Locked([toLock(locked)]);
      if (otherError !== '') return parseTooOld(otherError) ?? new RequestRejectedError(`Coprocessor: ${otherError}`);
      const covered = range && { start: copyBytes(range.start), end: copyBytes(range.end) };
      return { data: copyBytes(data), region: call.region as CachedRegion, covered };
    },
  };

  /** Returns the keys that have changed, or undefined if any of them may have. */
  const checkReads: Command<
    Open<tesserapb.CheckReadsRequestInit>,
    tesserapb.CheckReadsResponse,
    Uint8Array[] | undefined
  > = {
    name: 'CheckReads',
    kind: undefined,
    method: tesserapb.Tessera.CheckReads,
    effect: 'read',
    output: ({ error, changedKeys, hasMore }) => {
      if (error !== undefined) return keyFailure('CheckReads', keys, error);
      return hasMore ? undefined : changedKeys.map(copyBytes);
    },
  };
  return { get, batchGet, scan, plan, checkReads } as const;
}

/** Clips ranges to the region, because stores reject ranges that extend beyond it. */
function cutToRegion(keys: KeySpace, ranges: readonly StoreRange[], region: CachedRegion): StoreRange[] {
  return cutRanges(ranges, { start: keys.startOf(region.start), end: keys.endOf(region.end) });
}

/** Clips a scan to the region, because stores reject a scan that starts or ends outside it. */
function fitScan(keys: KeySpace, request: ScanRequest, region: CachedRegion): void {
  const start = keys.startOf(region.start);
  const end = keys.endOf(region.end);
  const { lower, upper } = request;
  const first = compareBytes(start, lower) > 0 ? start : lower;
  const last = upper.length === 0 || (end.length > 0 && compareBytes(end, upper) < 0) ? end : upper;
  if (request.reverse === true) {
    // In a reverse scan, stores treat an empty start key as the smallest key, not as unbounded.
    request.startKey = last.length === 0 ? BEYOND_KEYS : last;
    request.endKey = first;
  } else {
    request.startKey = first;
    // If the region ends at a raw key, the encoded end exceeds it and TiKV rejects the scan. An open end stops there too.
    const endsAtRawKey = keys.end.length === 0 && last === end && keys.regionKey(end) !== region.end;
    request.endKey = endsAtRawKey && upper.length === 0 ? upper : last;
  }
}

function writeCommands(keys: KeySpace, slab: ValueSlab) {
  const prewrite: Command<Open<kvrpcpb.PrewriteRequestInit>, kvrpcpb.PrewriteResponse, Prewritten | Locked> = {
    name: 'KvPrewrite',
    kind: 'prewrite',
    method: tikvpb.Tikv.KvPrewrite,
    effect: 'write',
    marksRetries: true,
    output: ({ errors, minCommitTs, onePcCommitTs, readsChanged }) =>
      keyErrors('KvPrewrite', keys, errors) ?? { minCommitTs, onePcCommitTs, readsChanged },
  };

  const flush: Command<Open<kvrpcpb.FlushRequestInit>, kvrpcpb.FlushResponse, undefined | Locked> = {
    name: 'KvFlush',
    kind: 'flush',
    method: tikvpb.Tikv.KvFlush,
    effect: 'write',
    output: ({ errors }) => keyErrors('KvFlush', keys, errors),
  };

  /** Returns the commit timestamp. */
  const commit: Command<Open<kvrpcpb.CommitRequestInit>, kvrpcpb.CommitResponse, bigint | CommitTsTooSmall> = {
    name: 'KvCommit',
    kind: 'commit',
    method: tikvpb.Tikv.KvCommit,
    effect: 'write',
    output: ({ error, commitVersion }, call) => {
      if (error === undefined) return commitVersion === 0n ? (call.request.commitVersion ?? 0n) : commitVersion;
      if (error.commitTsExpired !== undefined) return new CommitTsTooSmall(error.commitTsExpired.minCommitTs);
      return keyFailure('KvCommit', keys, error);
    },
  };

  const pessimisticLock: Command<
    Open<kvrpcpb.PessimisticLockRequestInit>,
    kvrpcpb.PessimisticLockResponse,
    PessimisticallyLocked | Locked
  > = {
    name: 'KvPessimisticLock',
    kind: 'pessimisticLock',
    method: tikvpb.Tikv.KvPessimisticLock,
    effect: 'write',
    output: ({ errors, values, notFounds, results, waiters, hasMore }) => {
      const failure = keyErrors('KvPessimisticLock', keys, errors);
      if (failure !== undefined) return failure;
      const [fair] = results;
      if (fair !== undefined) {
        const value = fair.existence ? slab.copy(fair.value) : undefined;
        return { values: [value], conflictTs: fair.lockedWithConflictTs, waiters, hasMore };
      }
      return {
        values: values.map((value, i) => (notFounds[i] === true ? undefined : slab.copy(value))),
        conflictTs: 0n,
        waiters,
        hasMore,
      };
    },
  };

  /** A request with `waitOnly`. */
  const awaitLock: typeof pessimisticLock = { ...pessimisticLock, effect: 'read' };

  return { prewrite, flush, commit, pessimisticLock, awaitLock } as const;
}

function endCommands(keys: KeySpace) {
  const pessimisticRollback: Command<
    Open<kvrpcpb.PessimisticRollbackRequestInit>,
    kvrpcpb.PessimisticRollbackResponse,
    void
  > = {
    name: 'KVPessimisticRollback',
    kind: 'pessimisticRollback',
    method: tikvpb.Tikv.KVPessimisticRollback,
    effect: 'write',
    output: ({ errors }) => done('KVPessimisticRollback', keys, errors),
  };

  const batchRollback: Command<Open<kvrpcpb.BatchRollbackRequestInit>, kvrpcpb.BatchRollbackResponse, void> = {
    name: 'KvBatchRollback',
    kind: 'batchRollback',
    method: tikvpb.Tikv.KvBatchRollback,
    effect: 'write',
    output: ({ error }) => done('KvBatchRollback', keys, error === undefined ? [] : [error]),
  };

  /** Returns the current TTL, or undefined if the lock no longer exists. */
  const txnHeartBeat: Command<
    Open<kvrpcpb.TxnHeartBeatRequestInit>,
    kvrpcpb.TxnHeartBeatResponse,
    number | undefined
  > = {
    name: 'KvTxnHeartBeat',
    kind: 'txnHeartBeat',
    method: tikvpb.Tikv.KvTxnHeartBeat,
    effect: 'write',
    output: ({ error, lockTtl }) => (error === undefined ? lockTtl : undefined),
  };

  const deleteRange: Command<Open<kvrpcpb.DeleteRangeRequestInit>, kvrpcpb.DeleteRangeResponse, void> = {
    name: 'KvDeleteRange',
    kind: 'deleteRange',
    method: tikvpb.Tikv.KvDeleteRange,
    effect: 'write',
    output: ({ error }) => (error === '' ? undefined : new RequestRejectedError(`KvDeleteRange: ${error}`)),
  };

  return { pessimisticRollback, batchRollback, txnHeartBeat, deleteRange } as const;
}

function lockCommands(keys: KeySpace) {
  const checkTxnStatus: Command<
    Open<kvrpcpb.CheckTxnStatusRequestInit>,
    kvrpcpb.CheckTxnStatusResponse,
    CheckedStatus | typeof TXN_NOT_FOUND | typeof PRIMARY_MISMATCH | Locked
  > = {
    name: 'KvCheckTxnStatus',
    kind: 'checkTxnStatus',
    method: tikvpb.Tikv.KvCheckTxnStatus,
    effect: 'write',
    output: ({ error, lockTtl, commitVersion, action, lockInfo }) => {
      if (error?.txnNotFound !== undefined) return TXN_NOT_FOUND;
      if (error?.primaryMismatch !== undefined) return PRIMARY_MISMATCH;
      const failure = error && keyErrors('KvCheckTxnStatus', keys, [error]);
      const primary = lockInfo && toLock(lockInfo);
      return failure ?? { ttlMs: lockTtl, commitTs: commitVersion, action, primary };
    },
  };

  const checkSecondaryLocks: Command<
    Open<kvrpcpb.CheckSecondaryLocksRequestInit>,
    kvrpcpb.CheckSecondaryLocksResponse,
    (CheckedSecondaries & { readonly asked: number }) | Locked
  > = {
    name: 'KvCheckSecondaryLocks',
    kind: 'checkSecondaryLocks',
    method: tikvpb.Tikv.KvCheckSecondaryLocks,
    effect: 'write',
    output: ({ error, locks, commitTs }, { request }) => {
      const failure = error && keyErrors('KvCheckSecondaryLocks', keys, [error]);
      return failure ?? { locks: locks.map(toLock), commitTs, asked: request.keys?.length ?? 0 };
    },
  };

  const resolveLock: Command<Open<kvrpcpb.ResolveLockRequestInit>, kvrpcpb.ResolveLockResponse, void> = {
    name: 'KvResolveLock',
    kind: 'resolveLock',
    method: tikvpb.Tikv.KvResolveLock,
    effect: 'write',
    output: ({ error }) => done('KvResolveLock', keys, error === undefined ? [] : [error]),
  };

  const scanLock: Command<Open<kvrpcpb.ScanLockRequestInit>, kvrpcpb.ScanLockResponse, ScannedLocks | Locked> = {
    name: 'KvScanLock',
    kind: 'scanLock',
    method: tikvpb.Tikv.KvScanLock,
    effect: 'read',
    output: ({ error, locks }, call: Pick<AnyCall, 'region'>) => {
      const failure = error && keyErrors('KvScanLock', keys, [error]);
      const endsShared = locks.at(-1)?.lockType === Op.SharedLock;
      return failure ?? { locks: locks.flatMap(toLocks), endsShared, region: call.region as CachedRegion };
    },
  };

  return { checkTxnStatus, checkSecondaryLocks, resolveLock, scanLock } as const;
}

/** Converts the errors of a command that locks should not block. A reported lock is treated as an ordinary error. */
function done(name: string, keys: KeySpace, errors: readonly kvrpcpb.KeyError[]): ClientError | undefined {
  const failure = keyErrors(name, keys, errors);
  if (!(failure instanceof Locked)) return failure;
  return new RequestRejectedError(`${name}: locked by transaction ${failure.locks[0]?.startTs}`);
}
