/**
 * A minimal transactional client that relies only on the protocol. It supports reads that resolve the locks of crashed
 * coordinators, pessimistic locks (including fair locking), and two-phase, async and one-phase commit.
 */
import { EMPTY_BYTES, equalBytes, quoteKey, utf8 } from '@tessera/base';
import { DeadlockError, RequestRejectedError } from '@tessera/client';
import { physicalMsOf, TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { type RegionCalls, TxnAborted, TxnDeadlock, WAIT_MS } from './region-calls.ts';

/** The short TTL lets other clients detect a crashed coordinator within a run. The long TTL never expires. */
const LOCK_TTL_MS = 1500;
const LONG_TTL_MS = 600_000;
export const RESOLVE_ROUNDS_MAX = 30;
/** Short enough that the store responds to a waiting request before the attempt times out. */
const LOCK_WAIT_MS = 300;

export interface Locked {
  /** The newest value. */
  readonly value: Uint8Array | undefined;
  /** The for-update timestamp of the stored lock. */
  readonly forUpdateTs: bigint;
  /** True for a shared lock. */
  readonly shared: boolean;
}

interface LockTerms {
  readonly startTs: bigint;
  readonly primary: string;
  /** Acquires the lock even if the key has changed since the request's timestamp. */
  readonly fair: boolean;
  readonly shared: boolean;
}

export class TxnClient {
  readonly calls: RegionCalls;
  readonly calm: boolean;
  readonly mishaps: number;
  readonly lockTtlMs: number;
  readonly #eager: boolean;

  /**
   * `eager` immediately rolls back a transaction whose primary lock is missing. `calm` uses locks that do not expire.
   */
  constructor(
    calls: RegionCalls,
    { eager, calm, mishaps }: { readonly eager: boolean; readonly calm: boolean; readonly mishaps: number },
  ) {
    this.calls = calls;
    this.calm = calm;
    this.mishaps = mishaps;
    this.lockTtlMs = calm ? LONG_TTL_MS : LOCK_TTL_MS;
    this.#eager = eager;
  }

  close(): void {
    this.calls.close();
  }

  timestamp(): Promise<bigint> {
    return this.calls.timestamp();
  }

  /** The value at `ts`; resolves locks of dead transactions, waits for live ones. */
  async get(key: Uint8Array, ts: bigint): Promise<Uint8Array | undefined> {
    if (this.calls.chance(0.2)) {
      // TiDB tries this first under read committed. It fails unless the newest version is the one at `ts`.
      const checked = { isolationLevel: kvrpcpb.IsolationLevel.RCCheckTS };
      const { error, value, notFound } = await this.calls.call(Tikv.KvGet, key, { key, version: ts }, checked);
      if (error === undefined) return notFound ? undefined : value;
    }
    for (let round = 0; round < RESOLVE_ROUNDS_MAX; round++) {
      const { error, value, notFound } = await this.calls.call(Tikv.KvGet, key, { key, version: ts });
      if (error === undefined) return notFound ? undefined : value;
      if (error.locked === undefined)
        throw new TxnAborted('a read failed', { cause: new RequestRejectedError(`KvGet: ${error.abort}`) });
      await this.resolve(error.locked, ts);
    }
    throw new TxnAborted('a lock stays');
  }

  /** Like {@link get}, but also requires that the debugging view of the key shows that value. */
  async getAndInspect(key: Uint8Array, ts: bigint): Promise<Uint8Array | undefined> {
    await this.get(key, ts);
    const { info, error } = await this.calls.call(Tikv.MvccGetByKey, key, { key });
    const write = info?.writes.find(
      ({ type, commitTs }) => commitTs <= ts && (type === kvrpcpb.Op.Put || type === kvrpcpb.Op.Del),
    );
    const byStartTs = write && (await this.calls.call(Tikv.MvccGetByStartTs, key, { startTs: write.startTs }));
    // This read fails if GC may have removed the version in between.
    const value = await this.get(key, ts);
    // GC may remove a deletion at any time.
    if (write?.type === kvrpcpb.Op.Put && byStartTs?.error === '' && byStartTs.key.length === 0)
      throw new Error(`MvccGetByStartTs finds no key of transaction ${write.startTs}, which wrote ${quoteKey(key)}`);
    const shown = info?.values.find(({ startTs }) => startTs === write?.startTs)?.value ?? write?.shortValue;
    if (error === '' && !equalBytes(shown ?? EMPTY_BYTES, value ?? EMPTY_BYTES))
      throw new Error(`MvccGetByKey contradicts a read of ${quoteKey(key)} at ${ts}`);
    return value;
  }

  /**
   * Determines the outcome of a lock's transaction and resolves the lock. A `callerStartTs` of 0 does not push its
   * commit.
   */
  async resolve(lock: kvrpcpb.LockInfo, callerStartTs: bigint): Promise<void> {
    if (lock.lockType === kvrpcpb.Op.SharedLock) {
      for (const one of lock.sharedLockInfos) await this.resolve(one, callerStartTs);
      return;
    }
    const { primaryLock, lockVersion: lockTs, key } = lock;
    const currentTs = await this.timestamp();
    const isExpired = (ttlMs: number): boolean => physicalMsOf(lockTs) + ttlMs < physicalMsOf(currentTs);
    const pessimistic = lock.lockType === kvrpcpb.Op.PessimisticLock;
    const status = await this.calls.call(Tikv.KvCheckTxnStatus, primaryLock, {
      primaryKey: primaryLock,
      lockTs,
      callerStartTs,
      currentTs,
      rollbackIfNotExist: this.#eager || isExpired(lock.lockTtl),
      resolvingPessimisticLock: pessimistic,
    });
    if (status.error?.txnNotFound !== undefined) {
      await sleep(this.calls.env.clock, WAIT_MS);
      return;
    }
    if (status.error !== undefined) throw new TxnAborted('the status of a lock is not known');
    let commitTs = status.commitVersion;
    if (status.lockTtl > 0) {
      const primary = status.lockInfo;
      if (primary?.useAsyncCommit !== true || !isExpired(status.lockTtl)) {
        await sleep(this.calls.env.clock, WAIT_MS);
        return;
      }
      commitTs = await this.#checkSecondaries(primary);
    }
    if (pessimistic) {
      const request = { keys: [key], startVersion: lockTs, forUpdateTs: TS_MAX };
      await this.calls.call(Tikv.KVPessimisticRollback, key, request);
      return;
    }
    await this.#end(key, lockTs, commitTs);
    if (lock.useAsyncCommit) await this.#end(primaryLock, lockTs, commitTs);
  }

  async #end(key: Uint8Array, startVersion: bigint, commitVersion: bigint): Promise<void> {
    await this.calls.call(Tikv.KvResolveLock, key, { startVersion, commitVersion, keys: [key] });
  }

  /** An abandoned async commit is committed if and only if all its locks exist. Returns 0 if it was rolled back. */
  async #checkSecondaries({ secondaries, lockVersion, minCommitTs }: kvrpcpb.LockInfo): Promise<bigint> {
    let commitTs = minCommitTs;
    for (const key of secondaries) {
      const request = { keys: [key], startVersion: lockVersion };
      const found = await this.calls.call(Tikv.KvCheckSecondaryLocks, key, request);
      if (found.error !== undefined) throw new TxnAborted('secondary locks are not known');
      const [lock] = found.locks;
      if (lock === undefined) return found.commitTs;
      if (lock.minCommitTs > commitTs) commitTs = lock.minCommitTs;
    }
    return commitTs;
  }

  async lock(text: string, { startTs, primary, fair, shared }: LockTerms): Promise<Locked> {
    const key = utf8(text);
    const { WakeUpModeForceLock, WakeUpModeNormal } = kvrpcpb.PessimisticLockWakeUpMode;
    for (let round = 0; round < RESOLVE_ROUNDS_MAX; round++) {
      const forUpdateTs = await this.timestamp();
      const { errors, results, values, notFounds } = await this.calls.call(Tikv.KvPessimisticLock, key, {
        mutations: [{ op: shared ? kvrpcpb.Op.SharedPessimisticLock : kvrpcpb.Op.PessimisticLock, key }],
        primaryLock: utf8(primary),
        startVersion: startTs,
        lockTtl: physicalMsOf(forUpdateTs) - physicalMsOf(startTs) + this.lockTtlMs,
        forUpdateTs,
        minCommitTs: forUpdateTs + 1n,
        isFirstLock: text === primary,
        waitTimeout: LOCK_WAIT_MS,
        returnValues: true,
        checkExistence: true,
        wakeUpMode: fair ? WakeUpModeForceLock : WakeUpModeNormal,
      });
      const [error] = errors;
      if (error === undefined && fair) {
        const [result] = results;
        const conflictTs = result?.lockedWithConflictTs ?? 0n;
        const value = result?.existence === true ? result.value : undefined;
        return { value, forUpdateTs: conflictTs > forUpdateTs ? conflictTs : forUpdateTs, shared };
      }
      if (error === undefined) {
        return { value: notFounds[0] === false ? values[0] : undefined, forUpdateTs, shared };
      }
      await this.#makeWay(key, error);
    }
    throw new TxnAborted('a lock stays');
  }

  /** Returns when the request should be retried. */
  async #makeWay(key: Uint8Array, error: kvrpcpb.KeyError): Promise<void> {
    const { locked, conflict, deadlock } = error;
    if (deadlock !== undefined) {
      const chain = deadlock.waitChain.map(({ txn, waitForTxn: waitsFor, key: on }) => ({ txn, waitsFor, key: on }));
      throw new TxnDeadlock(new DeadlockError(key, deadlock.lockTs, chain, deadlock.deadlockKeyHash));
    }
    if (locked !== undefined) await this.resolve(locked, 0n);
    else if (conflict?.reason !== kvrpcpb.WriteConflict_Reason.PessimisticRetry) {
      throw new TxnAborted(`lock: ${error.abort || error.retryable || conflict?.reason}`);
    }
  }

  /** Releases pessimistic locks. A request without keys releases all that the transaction has in the region. */
  async unlock(keys: readonly string[], startVersion: bigint): Promise<void> {
    for (const text of keys) {
      const key = utf8(text);
      const request = { keys: this.calls.chance(0.5) ? [] : [key], startVersion, forUpdateTs: TS_MAX };
      await this.calls.call(Tikv.KVPessimisticRollback, key, request);
    }
  }
}
