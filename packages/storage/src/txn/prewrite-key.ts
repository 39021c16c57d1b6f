/**
 * Prewrites one key: runs the checks in the order of TiKV's `src/storage/txn/actions/prewrite.rs` and then writes the
 * lock. The command is in `prewrite.ts`, and pipelined DML is in `flush.ts`.
 */
import {
  type AnyLock,
  type LastChange,
  LOCK_DEFAULTS,
  type LockKind,
  type LockRecord,
  laterTs,
  SHORT_VALUE_BYTES_MAX,
  type SharedLocks,
  TS_MAX,
} from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { lockInfo } from '../mvcc/lock-info.ts';
import { fail, MvccFailure, type PessimisticLockNotFoundReason } from '../mvcc/mvcc-error.ts';
import type { MvccReader, Version } from '../mvcc/mvcc-reader.ts';
import { checkNotExists, NOTHING_BELOW, nextLastChange } from './data-constraint.ts';
import type { MvccTxn } from './mvcc-txn.ts';
import { lockKindOf, type PrewriteKey, type PrewriteProps, refusalOfShared } from './prewrite-props.ts';

const { SKIP_PESSIMISTIC_CHECK, DO_PESSIMISTIC_CHECK, DO_CONSTRAINT_CHECK } = kvrpcpb.PrewriteRequest_PessimisticAction;

/** `locked`: already prewritten. `pessimistic`: has a pessimistic lock. `none`: not locked, or amended. */
type OwnLock =
  | { readonly kind: 'locked'; readonly minCommitTs: bigint; readonly hasLongValue: boolean }
  | { readonly kind: 'pessimistic'; readonly forUpdateTs: bigint }
  | { readonly kind: 'none' };

const NOT_LOCKED: OwnLock = { kind: 'none' };

/**
 * Adds the lock to `txn` and returns the key's minimum commit ts, or 0 if none is needed or available. On
 * CommitTsTooLarge, the lock has been added as a two-phase commit lock. On any other failure, nothing is added.
 */
export function prewriteKey(
  txn: MvccTxn,
  reader: MvccReader,
  props: PrewriteProps,
  item: PrewriteKey,
): bigint | MvccFailure {
  const kind = lockKindOf(item.mutation.op);
  if (kind instanceof MvccFailure) return kind;
  if (kind === undefined && props.pessimistic) {
    return fail({ kind: 'Other', text: 'cannot handle checkNotExists in pessimistic prewrite' });
  }
  return new KeyPrewrite(txn, reader, props, item, kind).run();
}

class KeyPrewrite {
  readonly #txn: MvccTxn;
  readonly #reader: MvccReader;
  readonly #props: PrewriteProps;
  readonly #item: PrewriteKey;
  readonly #key: Uint8Array;
  readonly #kind: LockKind | undefined;
  readonly #mustNotExist: boolean;
  readonly #shared: boolean;
  /** The transactions that share the key, including this one. */
  #holders: SharedLocks | undefined;
  #ttlMs: number;
  #minCommitTs: bigint;
  #lastChange: LastChange | undefined;

  constructor(txn: MvccTxn, reader: MvccReader, props: PrewriteProps, item: PrewriteKey, kind: LockKind | undefined) {
    this.#txn = txn;
    this.#reader = reader;
    this.#props = props;
    this.#item = item;
    this.#key = item.key;
    this.#kind = kind;
    this.#mustNotExist = kind === undefined || item.mutation.op === kvrpcpb.Op.Insert;
    this.#shared = item.mutation.op === kvrpcpb.Op.SharedLock;
    this.#ttlMs = props.lockTtlMs;
    this.#minCommitTs = props.minCommitTs;
  }

  run(): bigint | MvccFailure {
    const { generation, startTs } = this.#props;
    const { concurrency } = this.#txn.env;
    // An existence check counts as a read.
    if (this.#mustNotExist) concurrency.updateMaxTs(startTs);
    const mustBeLocked = this.#item.pessimisticAction === DO_PESSIMISTIC_CHECK;
    const lock = this.#txn.loadLock(this.#reader, this.#key);
    let own: OwnLock | MvccFailure = NOT_LOCKED;
    let amended = false;
    if (lock?.kind === 'shared' || (this.#shared && (lock !== undefined || mustBeLocked))) {
      own = this.#checkShared(lock);
    } else if (lock !== undefined) {
      own = this.#checkLock(lock);
    } else if (mustBeLocked) {
      own = this.#amendPessimisticLock() ?? NOT_LOCKED;
      amended = true;
    }
    if (own instanceof MvccFailure) return own;
    if (own.kind === 'locked' && generation === 0) return own.minCommitTs;

    let newest: Version | undefined;
    const checked = !this.#skipsConstraintCheck();
    if (checked && this.#needsNewest()) {
      const found = this.#checkNewerVersion();
      if (found instanceof MvccFailure) return found;
      newest = found;
    }
    // Pipelined DML checks assertions only in a key's first flush.
    if (!amended && own.kind !== 'locked') {
      const failure = this.#checkAssertion(newest, checked);
      if (failure !== undefined) return failure;
    }
    if (this.#kind === undefined) return this.#checkedOnly();
    return this.#writeLock(this.#kind, own, !mustBeLocked || amended);
  }

  #checkedOnly(): bigint {
    const { startTs, minCommitTs } = this.#props;
    if (this.#item.commitKind === 'twoPhase') return 0n;
    return laterTs(minCommitTs, startTs + 1n);
  }

  /**
   * The key has a shared lock, or should have one. A lost shared lock is not amended, because another transaction may
   * have changed the key in the meantime.
   */
  #checkShared(lock: AnyLock | undefined): OwnLock | MvccFailure {
    const userKey = this.#item.mutation.key;
    if (lock !== undefined && lock.kind !== 'shared') {
      return fail({ kind: 'KeyIsLocked', lock: lockInfo(lock, userKey) });
    }
    const own = lock?.get(this.#props.startTs);
    if (lock === undefined || own === undefined) {
      if (this.#shared || lock === undefined) return this.#lockNotFound('LockMissingAmendFail');
      return fail({ kind: 'KeyIsLocked', lock: lockInfo(lock, userKey) });
    }
    if (!this.#shared) return fail({ kind: 'Other', text: 'use Op::SharedLock to prewrite on a shared lock' });
    this.#holders = lock;
    return this.#checkLock(own);
  }

  #checkLock(lock: LockRecord): OwnLock | MvccFailure {
    const { startTs, pessimistic, generation } = this.#props;
    const userKey = this.#item.mutation.key;
    if (lock.startTs !== startTs) {
      if (this.#item.pessimisticAction === DO_PESSIMISTIC_CHECK) return this.#lockNotFound('LockTsMismatch');
      const info = lockInfo(lock, userKey);
      // Keys without pessimistic locks are protected by the keys that have them, so the client may resolve this lock
      // immediately.
      return fail({ kind: 'KeyIsLocked', lock: pessimistic ? { ...info, lockTtl: 0 } : info });
    }
    this.#lastChange = lock.lastChange;
    if (lock.kind === 'pessimistic') {
      if (!pessimistic) return fail({ kind: 'LockTypeNotMatch', startTs, key: userKey, pessimistic: true });
      const expected = this.#item.expectedForUpdateTs;
      // A different for-update ts means that the client's lock was lost and this one came from a stale request.
      if (expected !== undefined && expected !== lock.forUpdateTs) {
        return this.#lockNotFound('LockForUpdateTsMismatch');
      }
      this.#ttlMs = Math.max(this.#ttlMs, lock.ttlMs);
      this.#minCommitTs = laterTs(this.#minCommitTs, lock.minCommitTs);
      return { kind: 'pessimistic', forUpdateTs: lock.forUpdateTs };
    }
    if (generation > 0 && lock.generation >= generation) {
      return fail({ kind: 'GenerationOutOfOrder', generation, key: userKey });
    }
    if (lock.generation > 0 && this.#mustNotExist && lock.kind === 'put') {
      return fail({ kind: 'AlreadyExist', key: userKey, existingStartTs: lock.startTs });
    }
    const hasLongValue = lock.kind === 'put' && lock.shortValue === undefined;
    return { kind: 'locked', minCommitTs: lock.useAsyncCommit ? lock.minCommitTs : 0n, hasLongValue };
  }

  /**
   * Handles a pessimistic lock that was lost, because it was in memory or pipelined. If nothing was committed to the
   * key since the transaction started, the lock was not needed and the prewrite can proceed.
   */
  #amendPessimisticLock(): MvccFailure | undefined {
    const newest = this.#reader.seekWrite(this.#key, TS_MAX);
    if (newest === undefined) {
      this.#lastChange = NOTHING_BELOW;
    } else {
      if (newest.commitTs >= this.#props.startTs) return this.#lockNotFound('LockMissingAmendFail');
      this.#lastChange = nextLastChange(this.#reader, this.#key, newest, this.#props.startTs);
    }
    return this.#checkAssertion(newest, true);
  }

  #skipsConstraintCheck(): boolean {
    const { pessimistic, skipConstraintCheck, isRetry } = this.#props;
    if (!pessimistic) return skipConstraintCheck;
    // A retry must run the check. Otherwise it would not notice that the transaction has already committed this key.
    if (this.#item.pessimisticAction === SKIP_PESSIMISTIC_CHECK) return !isRetry;
    return this.#item.pessimisticAction !== DO_CONSTRAINT_CHECK;
  }

  /**
   * A plain optimistic put or delete needs to know only whether the key was written since its start ts, which rarely
   * requires reading SST blocks.
   */
  #needsNewest(): boolean {
    const isPlain = !this.#props.pessimistic && !this.#mustNotExist && this.#kind !== 'lock' && !this.#asserts;
    return !isPlain || this.#reader.mayHaveVersionSince(this.#key, this.#props.startTs);
  }

  get #asserts(): boolean {
    const { assertion } = this.#item.mutation;
    return assertion !== kvrpcpb.Assertion.None && this.#props.assertionLevel !== kvrpcpb.AssertionLevel.Off;
  }

  /** Returns the newest version, or a failure if it conflicts with the transaction. */
  #checkNewerVersion(): Version | undefined | MvccFailure {
    const { startTs, pessimistic, forUpdateTs } = this.#props;
    let version = this.#reader.seekWrite(this.#key, TS_MAX);
    if (version === undefined) {
      this.#lastChange = NOTHING_BELOW;
      return undefined;
    }
    const newest = version;
    while (version !== undefined) {
      const { commitTs, write }: Version = version;
      if (commitTs === startTs && (write.kind === 'rollback' || write.hasOverlappedRollback)) {
        return this.#conflict(version, 'SelfRolledBack');
      }
      if (version === newest) this.#lastChange = nextLastChange(this.#reader, this.#key, version, startTs);
      if (!pessimistic && commitTs > startTs) return this.#conflict(version, 'Optimistic');
      if (pessimistic && this.#item.pessimisticAction === DO_CONSTRAINT_CHECK && commitTs > startTs) {
        return this.#conflict(version, 'LazyUniquenessCheck');
      }
      if (pessimistic && commitTs > forUpdateTs) {
        // Other transactions' rollbacks can appear even under our pessimistic lock, and are not conflicts.
        if (write.kind !== 'rollback') return this.#lockNotFound('NonLockKeyConflict');
        version = this.#reader.seekWrite(this.#key, commitTs - 1n);
        continue;
      }
      if (!this.#mustNotExist) return version;
      return checkNotExists(this.#reader, this.#key, version, startTs) ?? version;
    }
    return undefined;
  }

  /** `newest` is valid only if `loaded` is true. */
  #checkAssertion(newest: Version | undefined, loaded: boolean): MvccFailure | undefined {
    const { assertionLevel, startTs } = this.#props;
    const { assertion, key } = this.#item.mutation;
    if (!this.#asserts) return undefined;
    if (assertionLevel !== kvrpcpb.AssertionLevel.Strict && !loaded) return undefined;
    let version = newest;
    // A GC fence on the newest version means that a newer version was garbage-collected.
    if (version?.write.gcFence !== undefined && version.write.gcFence !== 0n) version = undefined;
    const isData = version?.write.kind === 'put' || version?.write.kind === 'delete';
    if (!loaded || (version !== undefined && !isData)) {
      version = this.#reader.getWrite(this.#key, version?.commitTs ?? TS_MAX, startTs);
    }
    const exists = version !== undefined && version.write.kind !== 'delete';
    if (exists === (assertion === kvrpcpb.Assertion.Exist)) return undefined;
    // The apparent assertion failure may be caused by a rollback or a conflict, which is the more accurate error.
    if (this.#skipsConstraintCheck()) {
      const conflict = this.#checkNewerVersion();
      if (conflict instanceof MvccFailure) return conflict;
    }
    return fail({
      kind: 'AssertionFailed',
      startTs,
      key,
      assertion,
      existingStartTs: version?.write.startTs ?? 0n,
      existingCommitTs: version?.commitTs ?? 0n,
    });
  }

  #writeLock(kind: LockKind, own: OwnLock, isNew: boolean): bigint | MvccFailure {
    const { startTs, primary, forUpdateTs, txnSize, txnSource, generation } = this.#props;
    const { mutation, secondaries, commitKind } = this.#item;
    const holders = this.#holders;
    const refusal = holders === undefined ? undefined : refusalOfShared(generation, commitKind);
    if (refusal !== undefined) return refusal;
    const onPessimisticLock = own.kind === 'pessimistic';
    const isLong = kind === 'put' && mutation.value.length > SHORT_VALUE_BYTES_MAX;
    const asTwoPhases = commitKind === 'twoPhase';
    const minCommitTs = asTwoPhases ? 0n : this.#computeMinCommitTs();
    // Without a valid commit timestamp, the lock falls back to two-phase commit.
    const isTimed = !asTwoPhases && !(minCommitTs instanceof MvccFailure);
    // HOT: written as one literal, so that every lock has the same object shape.
    const lock: LockRecord = {
      kind,
      primary,
      startTs,
      ttlMs: this.#ttlMs,
      shortValue: kind === 'put' && !isLong ? mutation.value : undefined,
      forUpdateTs: onPessimisticLock ? laterTs(forUpdateTs, own.forUpdateTs) : forUpdateTs,
      txnSize,
      minCommitTs: isTimed ? minCommitTs : this.#minCommitTs,
      useAsyncCommit: isTimed && secondaries !== undefined,
      secondaries: (isTimed ? secondaries : undefined) ?? LOCK_DEFAULTS.secondaries,
      rollbackTs: LOCK_DEFAULTS.rollbackTs,
      // A PUT or DELETE is the last change itself.
      lastChange: kind === 'lock' && this.#txn.writesHints ? this.#lastChange : undefined,
      txnSource,
      lockedWithConflict: false,
      generation,
    };
    if (holders !== undefined) {
      this.#txn.putSharedLocks(this.#key, holders.with(lock));
      return minCommitTs;
    }
    if (isLong) this.#txn.putValue(this.#key, mutation.value);
    // An earlier flush left a value that nothing would refer to any more.
    else if (own.kind === 'locked' && own.hasLongValue) this.#txn.deleteValue(this.#key, startTs);
    if (isTimed) this.#txn.holdInMemory(this.#key, lock, commitKind === 'onePc', onPessimisticLock);
    if (!isTimed || commitKind === 'async') this.#txn.putLock(this.#key, lock, isNew);
    return minCommitTs;
  }

  /**
   * Returns a timestamp above every read on this store, so that no reader can have missed the commit. It fails if that
   * timestamp is ahead of the TSO, because later readers would miss the commit instead.
   */
  #computeMinCommitTs(): bigint | MvccFailure {
    const { startTs, forUpdateTs, maxCommitTs } = this.#props;
    const { maxTs, limit } = this.#txn.env.concurrency;
    const ownTs = laterTs(laterTs(startTs, forUpdateTs), this.#minCommitTs - 1n);
    const minCommitTs = laterTs(maxTs, ownTs) + 1n;
    const isAllowed = maxCommitTs === 0n || minCommitTs <= maxCommitTs;
    if (isAllowed && limit?.admitsCommit(minCommitTs, ownTs) !== false) return minCommitTs;
    return fail({ kind: 'CommitTsTooLarge', startTs, minCommitTs, maxCommitTs });
  }

  #conflict(version: Version, reason: 'Optimistic' | 'SelfRolledBack' | 'LazyUniquenessCheck'): MvccFailure {
    return fail({
      kind: 'WriteConflict',
      startTs: this.#props.startTs,
      conflictStartTs: version.write.startTs,
      conflictCommitTs: version.commitTs,
      key: this.#item.mutation.key,
      primary: this.#props.primary,
      reason,
    });
  }

  #lockNotFound(reason: PessimisticLockNotFoundReason): MvccFailure {
    return fail({
      kind: 'PessimisticLockNotFound',
      startTs: this.#props.startTs,
      key: this.#item.mutation.key,
      reason,
    });
  }
}
