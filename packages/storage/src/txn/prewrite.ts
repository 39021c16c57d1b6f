/** KvPrewrite: the first phase of two-phase and async commit, and the whole of a one-phase commit. */
import { compareBytes, equalBytes, probe } from '@tessera/base';
import { laterTs, TS_MAX, txnDataKey, versionedKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { lockInfoBytes } from '../mvcc/lock-info.ts';
import { fail, keyErrorOf, MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { KeySteps, runSteps } from './key-steps.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { prewriteKey } from './prewrite-key.ts';
import type { CommitKind, PrewriteKey, PrewriteProps } from './prewrite-props.ts';

/** As in TiKV, from this many mutations on, one range check is cheaper than checking each key. */
const RANGE_CHECK_MUTATIONS_MIN = 13; // DRAWN: 1, 3

/** Limits the locks reported in one response. The client learns of the rest when it has resolved these and retries. */
export const LOCKED_BYTES_MAX: number = 64 * 1024 * 1024; // DRAWN: 200

/** Prewriting such a mutation also counts as a read. */
export function mustNotExist({ op }: kvrpcpb.Mutation): boolean {
  return op === kvrpcpb.Op.Insert || op === kvrpcpb.Op.CheckNotExists;
}

/** The parameters that vary per key or change when the request falls back. */
interface Item extends PrewriteKey {
  expectedForUpdateTs: bigint | undefined;
  secondaries: readonly Uint8Array[] | undefined;
  commitKind: CommitKind;
}

const NO_SECONDARIES: readonly Uint8Array[] = [];

/**
 * Returns the response and adds the writes to `txn`, which stays empty if there are errors. Other transactions' locks
 * are reported for all keys, while any other error ends the command.
 */
export function prewrite(
  request: kvrpcpb.PrewriteRequest,
  reader: MvccReader,
  txn: MvccTxn,
): kvrpcpb.PrewriteResponseInit {
  return runSteps(openPrewrite(request, reader, txn), reader);
}

export function openPrewrite(
  request: kvrpcpb.PrewriteRequest,
  reader: MvccReader,
  txn: MvccTxn,
): Prewrite | kvrpcpb.PrewriteResponseInit {
  const { startVersion: startTs, tryOnePc, useAsyncCommit, maxCommitTs } = request;
  if ((tryOnePc || useAsyncCommit) && !txn.env.maxTsSynced) return { regionError: { maxTimestampNotSynced: {} } };
  if (startTs === TS_MAX) {
    return failed(txn, [fail({ kind: 'InvalidTxnTso', startTs, commitTs: maxCommitTs })]);
  }
  const items = itemsOf(request);
  if (items instanceof MvccFailure) return failed(txn, [items]);
  const isPessimistic = request.forUpdateTs !== 0n;
  let { skipConstraintCheck } = request;
  if (!isPessimistic && items.length >= RANGE_CHECK_MUTATIONS_MIN) {
    items.sort((a, b) => compareBytes(a.key, b.key));
    skipConstraintCheck ||= !hasVersions(reader, (items[0] as Item).key, (items.at(-1) as Item).key);
  }
  const props: PrewriteProps = {
    startTs,
    primary: request.primaryLock,
    pessimistic: isPessimistic,
    forUpdateTs: request.forUpdateTs,
    skipConstraintCheck,
    lockTtlMs: Math.max(request.lockTtl, txn.env.concurrency.expectedLocks.ttlMsOf(startTs, request.primaryLock)),
    txnSize: request.txnSize,
    minCommitTs: request.minCommitTs,
    maxCommitTs,
    assertionLevel: request.assertionLevel,
    txnSource: request.context?.txnSource ?? 0,
    isRetry: (request.context?.isRetryRequest ?? false) || (isPessimistic && txn.env.isKnownCommitted(startTs)),
    generation: 0,
  };
  return new Prewrite(request, props, txn, items);
}

/**
 * Returns the response to a prewrite that is already committed, or whose locks all exist. It may have decided its
 * transaction, so its retry must succeed even below the GC threshold. Nothing is concluded from an absent record.
 */
export function repeatPrewrite(
  { mutations, startVersion, useAsyncCommit, tryOnePc }: kvrpcpb.PrewriteRequest,
  reader: MvccReader,
): kvrpcpb.PrewriteResponseInit | undefined {
  const locking = mutations.filter(({ op }) => op !== kvrpcpb.Op.CheckNotExists);
  const minCommitTimestamps: bigint[] = [];
  for (const mutation of locking) {
    const key = txnDataKey(mutation.key);
    const commitTs = committedAt(reader, key, startVersion);
    if (commitTs !== undefined)
      return { minCommitTs: useAsyncCommit ? commitTs : 0n, onePcCommitTs: tryOnePc ? commitTs : 0n };
    const found = reader.loadLock(key);
    const lock = found?.kind === 'shared' ? found.get(startVersion) : found;
    if (lock?.startTs === startVersion && lock.kind !== 'pessimistic')
      minCommitTimestamps.push(lock.useAsyncCommit ? lock.minCommitTs : 0n);
  }
  if (locking.length === 0 || minCommitTimestamps.length < locking.length) return undefined;
  return { minCommitTs: minCommitTimestamps.includes(0n) ? 0n : minCommitTimestamps.reduce(laterTs) };
}

/** One pass over the keys. Falls back from 1PC or async commit if a key does not allow it. */
class Prewrite extends KeySteps<kvrpcpb.PrewriteResponseInit> {
  readonly #request: kvrpcpb.PrewriteRequest;
  readonly #props: PrewriteProps;
  readonly #txn: MvccTxn;
  readonly #items: readonly Item[];
  #kind: CommitKind;
  #async: boolean;
  #minCommitTs = 0n;
  readonly #locked: MvccFailure[] = [];
  #lockedBytes = 0;
  #assertionFailure: MvccFailure | undefined;

  constructor(request: kvrpcpb.PrewriteRequest, props: PrewriteProps, txn: MvccTxn, items: readonly Item[]) {
    super(items.length);
    this.#request = request;
    this.#props = props;
    this.#txn = txn;
    this.#items = items;
    this.#async = request.useAsyncCommit;
    this.#kind = request.tryOnePc ? 'onePc' : request.useAsyncCommit ? 'async' : 'twoPhase';
  }

  override key(index: number, reader: MvccReader): kvrpcpb.PrewriteResponseInit | undefined {
    const item = this.#items[index] as Item;
    const result = this.#prewriteItem(item, reader);
    if (!(result instanceof MvccFailure)) {
      // A result of 0 means that the key's existing lock had already fallen back.
      if (this.#kind !== 'twoPhase' && result === 0n) this.#fallBack();
      else if (this.#kind !== 'twoPhase' && result > this.#minCommitTs) this.#minCommitTs = result;
      return undefined;
    }
    if (mayBeLateRetry(result)) {
      const commitTs = committedAt(reader, item.key, this.#props.startTs);
      if (commitTs !== undefined) return this.#alreadyCommitted(commitTs);
    }
    probe(
      'a large prewrite met a conflict in a later key',
      index > 0 && this.count >= 16 && result.is('WriteConflict'),
    );
    if (result.is('CommitTsTooLarge')) this.#fallBack();
    else if (result.error.kind === 'KeyIsLocked') {
      this.#locked.push(result);
      this.#lockedBytes += lockInfoBytes(result.error.lock);
      if (this.#lockedBytes > LOCKED_BYTES_MAX) return this.end();
    }
    // Report an assertion failure last, because any other error is more informative.
    else if (result.is('AssertionFailed')) this.#assertionFailure ??= result;
    else return failed(this.#txn, [result]);
    return undefined;
  }

  override end(): kvrpcpb.PrewriteResponseInit {
    const txn = this.#txn;
    const locked = this.#locked;
    const assertionFailure = this.#assertionFailure;
    if (assertionFailure !== undefined) return failed(txn, [assertionFailure]);
    if (locked.length > 0) {
      const response = failed(txn, locked);
      return this.#async ? { ...response, minCommitTs: this.#minCommitTs } : response;
    }
    // There is no commit timestamp if the request had no mutations.
    if (this.#kind === 'onePc' && this.#minCommitTs !== 0n) txn.commitOnePc(this.#minCommitTs);
    return this.#response(this.#minCommitTs);
  }

  #prewriteItem(item: Item, reader: MvccReader): bigint | MvccFailure {
    const { primaryLock, secondaries } = this.#request;
    item.commitKind = this.#kind;
    item.secondaries = undefined;
    if (this.#async) item.secondaries = equalBytes(item.mutation.key, primaryLock) ? secondaries : NO_SECONDARIES;
    return prewriteKey(this.#txn, reader, this.#props, item);
  }

  #fallBack(): void {
    this.#kind = 'twoPhase';
    this.#async = false;
    this.#minCommitTs = 0n;
    this.#txn.fallBackToTwoPhases();
  }

  #alreadyCommitted(commitTs: bigint): kvrpcpb.PrewriteResponseInit {
    this.#txn.clear();
    return this.#response(commitTs);
  }

  #response(minCommitTs: bigint): kvrpcpb.PrewriteResponseInit {
    return {
      minCommitTs: this.#async ? minCommitTs : 0n,
      onePcCommitTs: this.#kind === 'onePc' ? minCommitTs : 0n,
    };
  }
}

function itemsOf(request: kvrpcpb.PrewriteRequest): Item[] | MvccFailure {
  const { SKIP_PESSIMISTIC_CHECK } = kvrpcpb.PrewriteRequest_PessimisticAction;
  const isPessimistic = request.forUpdateTs !== 0n;
  const items = request.mutations.map(
    (mutation, index): Item => ({
      mutation,
      key: txnDataKey(mutation.key),
      pessimisticAction: isPessimistic
        ? (request.pessimisticActions[index] ?? SKIP_PESSIMISTIC_CHECK)
        : SKIP_PESSIMISTIC_CHECK,
      expectedForUpdateTs: undefined,
      secondaries: undefined,
      commitKind: 'twoPhase',
    }),
  );
  for (const { index, expectedForUpdateTs } of request.forUpdateTsConstraints) {
    const item = items[index];
    if (item === undefined && request.forUpdateTs !== 0n) return strayConstraint(index, items.length);
    if (item !== undefined) item.expectedForUpdateTs = expectedForUpdateTs;
  }
  return items;
}

function strayConstraint(index: number, mutations: number): MvccFailure {
  const what = `for_update_ts constraint set for index ${index} while ${mutations} mutations were given`;
  return fail({ kind: 'Other', text: `prewrite request invalid: ${what}` });
}

function hasVersions(reader: MvccReader, first: Uint8Array, last: Uint8Array): boolean {
  using cursor = reader.snapshot.iterator(CF.write, { lower: first, upper: versionedKey(last, 0n) });
  cursor.seekToFirst();
  return cursor.valid;
}

/** Returns whether the failure could mean that this is a late retry of a prewrite that has already been committed. */
export function mayBeLateRetry({ error }: MvccFailure): boolean {
  switch (error.kind) {
    case 'WriteConflict':
      return error.conflictCommitTs > error.startTs;
    case 'PessimisticLockNotFound':
    case 'CommitTsTooLarge':
    case 'KeyIsLocked':
      return true;
    default:
      return false;
  }
}

export function committedAt(reader: MvccReader, key: Uint8Array, startTs: bigint): bigint | undefined {
  const record = reader.commitRecord(key, startTs);
  return record.kind === 'single' && record.write.kind !== 'rollback' ? record.commitTs : undefined;
}

export function failed(txn: MvccTxn, failures: readonly MvccFailure[]): { errors: kvrpcpb.KeyErrorInit[] } {
  txn.clear();
  return { errors: failures.map(keyErrorOf) };
}
