/**
 * KvPessimisticLock: locks the keys that a transaction will write, and optionally reads them. The action only reports a
 * conflicting lock, and the caller does the waiting.
 */
import { txnDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ReadMemory } from '../common/reply.ts';
import { ResponseSize } from '../common/response-limit.ts';
import { keyIsLocked } from '../mvcc/lock-info.ts';
import { fail, keyErrorOf, MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps, runSteps } from './key-steps.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { lockKey, type PessimisticLockProps, type PessimisticLockResult } from './pessimistic-lock-key.ts';

export type PessimisticLockOutcome =
  | { readonly kind: 'done'; readonly response: kvrpcpb.PessimisticLockResponseInit }
  /** Another transaction's lock blocks the request, which is willing to wait. Nothing is written. */
  | {
      readonly kind: 'wait';
      /** Data key. */
      readonly key: Uint8Array;
      readonly lock: kvrpcpb.LockInfoInit;
      readonly mustNotExist: boolean;
    };

/** Returns the timestamp at which the request reads and to which it must raise maxTs, or 0 if it only locks. */
export function lockRaises(request: kvrpcpb.PessimisticLockRequest): bigint {
  const { returnValues, checkExistence, forUpdateTs, mutations } = request;
  return returnValues || checkExistence || mutations.some(mustNotExist) ? forUpdateTs : 0n;
}

/** Locks all keys or none. With `page_bytes`, it may lock only the first ones, and then sets `has_more`. */
export function pessimisticLock(
  request: kvrpcpb.PessimisticLockRequest,
  reader: MvccReader,
  txn: MvccTxn,
): PessimisticLockOutcome {
  return runSteps(openPessimisticLock(request, txn), reader);
}

export function openPessimisticLock(
  request: kvrpcpb.PessimisticLockRequest,
  txn: MvccTxn,
  memory?: ReadMemory,
): PessimisticLocks | PessimisticLockOutcome {
  const props = pessimisticLockProps(request);
  if (props.allowLockWithConflict && request.mutations.length > 1) {
    const text = 'multiple keys in a single request with allowed_lock_with_conflict set is not allowed';
    return failed(txn, fail({ kind: 'Other', text }));
  }
  return new PessimisticLocks(request, props, txn, new ResponseSize(memory));
}

class PessimisticLocks extends KeySteps<PessimisticLockOutcome> {
  readonly #request: kvrpcpb.PessimisticLockRequest;
  readonly #props: PessimisticLockProps;
  readonly #txn: MvccTxn;
  readonly #results: PessimisticLockResult[] = [];
  readonly #size: ResponseSize;

  constructor(request: kvrpcpb.PessimisticLockRequest, props: PessimisticLockProps, txn: MvccTxn, size: ResponseSize) {
    super(request.mutations.length);
    this.#request = request;
    this.#props = props;
    this.#txn = txn;
    this.#size = size;
  }

  override key(index: number, reader: MvccReader): PessimisticLockOutcome | undefined {
    const { mutations, waitTimeout, pageBytes } = this.#request;
    const [props, txn] = [this.#props, this.#txn];
    const { op, key: userKey, assertion } = mutations[index] as kvrpcpb.Mutation;
    const shared = op === kvrpcpb.Op.SharedPessimisticLock;
    if (op !== kvrpcpb.Op.PessimisticLock && !shared) {
      return failed(txn, fail({ kind: 'Other', text: `mismatch Op in pessimistic lock mutations: ${op}` }));
    }
    if (shared && props.allowLockWithConflict) {
      return failed(txn, fail({ kind: 'Other', text: 'a shared lock cannot be taken with allow_lock_with_conflict' }));
    }
    const key = txnDataKey(userKey);
    const mustNotExist = assertion === kvrpcpb.Assertion.NotExist;
    const result = this.#request.waitOnly
      ? lockOfRival(reader, key, props.startTs)
      : lockKey(txn, reader, props, { key, userKey, mustNotExist, shared });
    if (result === undefined) return { kind: 'done', response: { hasMore: true } };
    if (!(result instanceof MvccFailure)) {
      this.#results.push(result);
      const error = result.value && this.#size.add(result.value.length);
      if (error !== undefined) return failed(txn, fail({ kind: 'Other', text: error }));
      if (pageBytes > 0 && this.#size.bytes >= pageBytes && index + 1 < this.count)
        return { kind: 'done', response: { ...responseOf(this.#results, props), hasMore: true } };
    } else if (result.error.kind !== 'KeyIsLocked') {
      return failed(txn, result);
    } else {
      txn.clear();
      const { lock } = result.error;
      // Report the holders of the shared lock before waiting, so that the client can resolve any that are dead.
      const isExclusive = !shared && !this.#request.waitOnly;
      if (isExclusive && lock.lockType === kvrpcpb.Op.SharedLock && closeSharedLock(txn, reader, key)) {
        return { kind: 'done', response: { errors: [keyErrorOf(result)] } };
      }
      if (waitTimeout < 0) return { kind: 'done', response: failedLock(keyErrorOf(result), props) };
      return { kind: 'wait', key, lock, mustNotExist };
    }
    return undefined;
  }

  override end(): PessimisticLockOutcome {
    return { kind: 'done', response: responseOf(this.#results, this.#props) };
  }
}

function lockOfRival(reader: MvccReader, key: Uint8Array, startTs: bigint): MvccFailure | undefined {
  const lock = reader.loadLock(key);
  return lock === undefined || (lock.kind !== 'shared' && lock.startTs === startTs)
    ? undefined
    : keyIsLocked(lock, key);
}

/**
 * Marks a shared lock as shrink-only, so that new holders cannot starve a transaction that wants an exclusive lock.
 * Returns false if it was already marked, in which case the request can only wait.
 */
function closeSharedLock(txn: MvccTxn, reader: MvccReader, key: Uint8Array): boolean {
  const lock = reader.loadLock(key);
  // The shared lock exists only in this request's own changes.
  if (lock?.kind !== 'shared') return true;
  if (lock.shrinkOnly) return false;
  txn.putSharedLocks(key, lock.closed());
  return true;
}

function mustNotExist({ assertion }: kvrpcpb.Mutation): boolean {
  return assertion === kvrpcpb.Assertion.NotExist;
}

export function pessimisticLockProps(request: kvrpcpb.PessimisticLockRequest): PessimisticLockProps {
  return {
    startTs: request.startVersion,
    primary: request.primaryLock,
    forUpdateTs: request.forUpdateTs,
    lockTtlMs: request.lockTtl,
    minCommitTs: request.minCommitTs,
    returnValues: request.returnValues,
    checkExistence: request.checkExistence,
    lockOnlyIfExists: request.lockOnlyIfExists,
    allowLockWithConflict: request.wakeUpMode === kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock,
  };
}

/** Builds the response for a request that did not acquire its locks, whether or not it waited. */
export function failedLock(
  error: kvrpcpb.KeyErrorInit,
  { allowLockWithConflict }: PessimisticLockProps,
): kvrpcpb.PessimisticLockResponseInit {
  if (!allowLockWithConflict) return { errors: [error] };
  const results = [{ type: kvrpcpb.PessimisticLockKeyResultType.LockResultFailed }];
  return { errors: [error], results };
}

function failed(txn: MvccTxn, failure: MvccFailure): Extract<PessimisticLockOutcome, { kind: 'done' }> {
  txn.clear();
  return { kind: 'done', response: { errors: [keyErrorOf(failure)] } };
}

function responseOf(
  results: readonly PessimisticLockResult[],
  props: PessimisticLockProps,
): kvrpcpb.PessimisticLockResponseInit {
  const { returnValues, checkExistence } = props;
  if (props.allowLockWithConflict) return { results: results.map((result) => resultOf(result, props)) };
  const notFounds = returnValues || checkExistence ? results.map(({ value }) => value === undefined) : [];
  const values = returnValues ? results.map(({ value }) => value ?? new Uint8Array(0)) : [];
  return { values, notFounds };
}

function resultOf(
  { value, lockedWithConflictTs }: PessimisticLockResult,
  { returnValues, checkExistence }: PessimisticLockProps,
): kvrpcpb.PessimisticLockKeyResultInit {
  const { LockResultNormal, LockResultLockedWithConflict } = kvrpcpb.PessimisticLockKeyResultType;
  const existence = value !== undefined;
  if (lockedWithConflictTs !== 0n)
    return { type: LockResultLockedWithConflict, existence, value, lockedWithConflictTs };
  if (returnValues) return { type: LockResultNormal, existence, value };
  return checkExistence ? { type: LockResultNormal, existence } : { type: LockResultNormal };
}
