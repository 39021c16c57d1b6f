/**
 * The pessimistic locks of one transaction. Keys are locked individually or in batches, each at its newest committed
 * version, after waiting for the current holder. The first locked key is the transaction's primary key, and heartbeats
 * keep its lock alive.
 *
 * Invariants: no key is locked before the primary. A failed call leaves none of its own locks behind. The transaction
 * serializes the calls for one key, so a key is locked at only one version. Locks are released in the background. If such a
 * release removes the lock of a later call, that lock is treated as lost.
 */

import { equalBytes, latin1, quoteKey } from '@tessera/base';
import { laterTs } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { InvalidArgumentError } from '../common/errors.ts';
import type { CallTarget, ContextExtra, Moved } from '../routing/call.ts';
import { keyedFanOut, type Measure, type OperationLimits, runFirst, runPieces } from '../routing/fan-out.ts';
import { throwDetermined } from '../routing/outcome.ts';
import { PAGE_BYTES } from '../routing/scan.ts';
import type { Heartbeat } from './heartbeat.ts';
import { type Lock, Locked } from './key-errors.ts';
import { unlockKeys } from './lock-resolver.ts';
import { type HeldLock, MANAGED_TTL_MS } from './mutations.ts';
import type { Operation } from './operation.ts';
import type { TxnContext } from './txn-context.ts';
import { LockWaitTimeoutError, WriteConflictError } from './txn-errors.ts';

export interface LockRequest {
  /** The store key. */
  readonly key: Uint8Array;
  /** If true, locking fails with AlreadyExistsError when the key has a value. */
  readonly mustBeNew: boolean;
}

export interface LockWish {
  /** Whether readers may push the commit timestamp. The prewrite inherits this from the pessimistic lock. */
  readonly isPushable: boolean;
  /** Whether other transactions may hold these locks too. */
  readonly isShared: boolean;
  readonly returnValues: boolean;
  /** The lock wait timeout. 0 means no waiting, and undefined means until the deadline. */
  readonly lockWaitMs: number | undefined;
}

/** Values, indexed by the store key as a latin1 string. */
type Values = Map<string, Uint8Array>;

const REQUEST: Measure<LockRequest> = { key: ({ key }) => key, sizeBytes: ({ key }) => key.length };
/** The time reserved for the response to arrive before the deadline. */
const RESPONSE_TIMEOUT_MS = 20;
/** A store normally waits up to a second for a lock. If it responds faster than this, the client backs off. */
const QUICK_MS = 10;

/** What the requests of one attempt share. */
interface Progress {
  readonly values: Values;
  hasFailed: boolean;
}

export class PessimisticLocks {
  readonly #context: TxnContext;
  readonly #startTs: bigint;
  readonly #extra: ContextExtra | undefined;
  readonly #heartbeat: Heartbeat;
  readonly #ttlMs: number;
  readonly held = new Map<string, HeldLock>();
  primary: Uint8Array | undefined;
  /** The highest timestamp at which any key was locked. */
  forUpdateTs = 0n;
  /** The last for-update timestamp obtained from the timestamp oracle (TSO). */
  #requestedTs = 0n;
  /** Whether the next lock request uses the start timestamp instead of a new one. */
  #usesStartTs = false;
  /** For keys that were locked despite a newer commit by another transaction, the timestamp of that commit. */
  readonly #conflicts = new Map<string, bigint>();
  /** The pending call that locks the primary key. */
  #first: Promise<unknown> | undefined;

  constructor(
    context: TxnContext,
    startTs: bigint,
    extra: ContextExtra | undefined,
    heartbeat: Heartbeat,
    ttlMs = MANAGED_TTL_MS,
  ) {
    this.#ttlMs = ttlMs;
    this.#context = context;
    this.#startTs = startTs;
    this.#extra = extra;
    this.#heartbeat = heartbeat;
  }

  useStartTs(): void {
    this.#usesStartTs = true;
  }

  isHeld(storeKey: Uint8Array): boolean {
    return this.held.get(latin1(storeKey))?.isHeld === true;
  }

  /** Whether the key is already locked in a sufficient mode. An exclusive lock also satisfies a shared request. */
  holds(storeKey: Uint8Array, isShared: boolean): boolean {
    return this.isHeld(storeKey) && (isShared || !this.#isShared(storeKey));
  }

  #isShared(storeKey: Uint8Array): boolean {
    return this.held.get(latin1(storeKey))?.isShared === true;
  }

  /** Locks the keys, and returns their newest committed values if `wish.returnValues` is set. */
  async lock(requests: readonly LockRequest[], wish: LockWish, operation: Operation): Promise<Values> {
    while (this.#first !== undefined) await this.#first.catch(() => {});
    this.#check(requests, wish);
    const fresh = requests.filter(({ key }) => !this.isHeld(key));
    const work =
      fresh.length === requests.length
        ? this.#lockNewest(fresh, wish, operation)
        : this.#lockAgain(requests, fresh, wish, operation);
    const isFirst = this.primary === undefined;
    if (isFirst) {
      this.primary = fresh[0]?.key;
      this.#first = work;
    }
    try {
      return await work;
    } catch (error) {
      if (isFirst) {
        this.primary = undefined;
        this.#heartbeat.stop();
      }
      throw error;
    } finally {
      if (isFirst) this.#first = undefined;
    }
  }

  /** Rejects requests that the protocol does not support. */
  #check(requests: readonly LockRequest[], { isShared }: LockWish): void {
    if (isShared && this.primary === undefined) {
      throw new InvalidArgumentError(
        'a shared lock cannot be the first lock of a transaction; write or exclusively lock another key first',
      );
    }
    const shared = isShared ? undefined : requests.find(({ key }) => this.#isShared(key));
    if (shared === undefined) return;
    const key = quoteKey(this.#context.keys.userKey(shared.key));
    throw new InvalidArgumentError(
      `key ${key} is locked in share mode by this transaction, and the lock cannot be upgraded; use getForUpdate for keys that you write`,
    );
  }

  /**
   * Requests keys that are already locked again, only to read their values, and at their original lock timestamp. A
   * store may have lost a lock, and a newer timestamp would silently reacquire it above the commits of other
   * transactions. With the original timestamp, that case is a WriteConflictError.
   */
  async #lockAgain(
    requests: readonly LockRequest[],
    fresh: readonly LockRequest[],
    wish: LockWish,
    operation: Operation,
  ): Promise<Values> {
    const byVersion = Map.groupBy(requests, ({ key }) => this.held.get(latin1(key))?.lockedAt ?? 0n);
    byVersion.delete(0n);
    const again = await Promise.all(
      Array.from(byVersion, ([lockedAt, held]) => this.#attempt(held, lockedAt, wish, operation)),
    ).catch(throwDetermined);
    const values: Values = fresh.length === 0 ? new Map() : await this.#lockNewest(fresh, wish, operation);
    for (const found of again) for (const [name, value] of found) values.set(name, value);
    return values;
  }

  async #lockNewest(requests: readonly LockRequest[], wish: LockWish, operation: Operation): Promise<Values> {
    for (;;) {
      const forUpdateTs = this.#usesStartTs ? this.#startTs : await this.#context.timestamp(operation);
      this.#usesStartTs = false;
      this.#requestedTs = laterTs(this.#requestedTs, forUpdateTs);
      try {
        const values = await this.#attempt(requests, forUpdateTs, wish, operation);
        if (forUpdateTs > this.forUpdateTs) this.forUpdateTs = forUpdateTs;
        this.#hold(requests, forUpdateTs, wish.isShared);
        return values;
      } catch (error) {
        if (error instanceof WriteConflictError && error.conflict.reason === 'PessimisticRetry') {
          // Another transaction committed in between, so lock at a newer timestamp. There is no backoff, because the
          // store reserves the key only briefly for the transaction that waited.
          if (operation.leftMs > 0) continue;
        }
        await this.release(requests);
        throwDetermined(error);
      }
    }
  }

  /**
   * Whether a key was locked above a commit timestamp that a store chose and that the TSO may not have reached yet. If
   * this transaction committed above it without querying the TSO, the next transaction could miss the commit.
   */
  get isAheadOfOracle(): boolean {
    return this.forUpdateTs > this.#requestedTs;
  }

  #hold(requests: readonly LockRequest[], forUpdateTs: bigint, isShared: boolean): void {
    for (const { key } of requests) {
      const name = latin1(key);
      const lockedAt = laterTs(forUpdateTs, this.#conflicts.get(name) ?? 0n);
      this.held.set(name, { key, isHeld: true, lockedAt, isShared });
    }
  }

  async #attempt(
    requests: readonly LockRequest[],
    forUpdateTs: bigint,
    wish: LockWish,
    operation: Operation,
  ): Promise<Values> {
    const progress: Progress = { values: new Map(), hasFailed: false };
    const fanOut = keyedFanOut<LockRequest, undefined>(
      { ...this.#context.route, extra: this.#extra },
      'lock',
      REQUEST,
      (items, place, limits) =>
        this.#lockPiece(items, place, limits, forUpdateTs, wish, operation, progress).catch((error: unknown) => {
          progress.hasFailed = true;
          throw error;
        }),
    );
    const { limits } = operation;
    const pieces = await fanOut.cut(requests, limits);
    const { primary } = this;
    if (primary !== undefined && !this.isHeld(primary)) {
      await runFirst(fanOut, pieces, ({ key }) => equalBytes(key, primary), limits);
      this.#heartbeat.start(primary, this.#ttlMs);
    }
    await runPieces(fanOut, pieces, limits);
    return progress.values;
  }

  async #lockPiece(
    piece: readonly LockRequest[],
    place: CallTarget,
    limits: OperationLimits,
    forUpdateTs: bigint,
    wish: LockWish,
    operation: Operation,
    progress: Progress,
  ): Promise<undefined | Moved> {
    const { router, commands, resolver, env } = this.#context;
    const startedMs = env.clock.monotonicMs();
    const limitMs = Math.min(wish.lockWaitMs ?? Number.POSITIVE_INFINITY, operation.leftMs - RESPONSE_TIMEOUT_MS);
    let items = wish.returnValues ? this.#primaryFirst(piece) : piece;
    for (;;) {
      const requestedMs = env.clock.monotonicMs();
      const leftMs = limitMs - (requestedMs - startedMs);
      const request = this.#request(items, forUpdateTs, wish, leftMs);
      // A transaction that holds the locks of an earlier page can be part of a deadlock.
      if (items.length < piece.length) request.isFirstLock = false;
      const output = await router.run(commands.pessimisticLock, request, place, limits);
      if (typeof output === 'symbol') return output;
      if (!(output instanceof Locked)) {
        if (output.conflictTs > 0n) this.#conflicts.set(latin1((items[0] as LockRequest).key), output.conflictTs);
        if (output.conflictTs > this.forUpdateTs) this.forUpdateTs = output.conflictTs;
        for (const [i, value] of output.values.entries()) {
          if (value !== undefined) progress.values.set(latin1((items[i] as LockRequest).key), value);
        }
        if (!output.hasMore) return undefined;
        // The remaining pages may take longer than the TTL.
        this.#heartbeat.start(this.primary as Uint8Array, this.#ttlMs);
        items = items.slice(output.values.length);
        continue;
      }
      // The victim of a deadlock releases its locks only after all requests of its call have ended.
      if (progress.hasFailed) return undefined;
      const aliveMs = await resolver.resolve(output.locks, operation);
      if (aliveMs === 0) {
        await operation.pause('txnLockGone', 'blocked by a lock');
        continue;
      }
      const nowMs = env.clock.monotonicMs();
      if (nowMs - startedMs >= limitMs) throw this.#timedOut(output.locks, wish, nowMs - startedMs);
      if (nowMs - requestedMs < QUICK_MS) {
        const late = (): LockWaitTimeoutError => this.#timedOut(output.locks, wish, nowMs - startedMs);
        await operation.pause('txnLockFast', 'a key is locked', late, Math.min(aliveMs, limitMs - (nowMs - startedMs)));
      }
    }
  }

  /** A store may lock only the first keys of a request, and no lock may exist without its primary. */
  #primaryFirst(items: readonly LockRequest[]): readonly LockRequest[] {
    const at = items.findIndex(({ key }) => equalBytes(key, this.primary as Uint8Array));
    return at <= 0 ? items : [items[at] as LockRequest, ...items.slice(0, at), ...items.slice(at + 1)];
  }

  #timedOut(locks: readonly Lock[], { lockWaitMs }: LockWish, waitedMs: number): LockWaitTimeoutError {
    const { key, startTs } = locks[0] as Lock;
    const reportedMs = lockWaitMs === 0 ? 0 : Math.max(1, Math.round(waitedMs));
    return new LockWaitTimeoutError(this.#context.keys.userKey(key), startTs, reportedMs);
  }

  #request(items: readonly LockRequest[], forUpdateTs: bigint, wish: LockWish, leftMs: number) {
    const { PessimisticLock, SharedPessimisticLock } = kvrpcpb.Op;
    // A key that this transaction has locked exclusively remains exclusive.
    const isShared = (key: Uint8Array): boolean => wish.isShared && (!this.isHeld(key) || this.#isShared(key));
    const { NotExist, None } = kvrpcpb.Assertion;
    const { WakeUpModeForceLock, WakeUpModeNormal } = kvrpcpb.PessimisticLockWakeUpMode;
    // With fair locking, the response after a wait grants the lock instead of reporting a conflict that needs another
    // request. It works only for a single key.
    const isFair = items.length === 1 && !wish.isShared && !this.isHeld((items[0] as LockRequest).key);
    return {
      mutations: items.map(({ key, mustBeNew }) => ({
        op: isShared(key) ? SharedPessimisticLock : PessimisticLock,
        key,
        assertion: mustBeNew ? NotExist : None,
      })),
      primaryLock: this.primary as Uint8Array,
      startVersion: this.#startTs,
      lockTtl: this.#context.core.clock.ageMs(this.#startTs) + this.#ttlMs,
      forUpdateTs,
      // The store skips deadlock detection for a first lock. The other requests of a first call follow that of the primary.
      isFirstLock: this.held.size === 0 && items.some(({ key }) => equalBytes(key, this.primary as Uint8Array)),
      waitTimeout: wish.lockWaitMs === 0 ? -1 : Math.max(1, Math.floor(Math.min(leftMs, 0x7fff_ffff))),
      returnValues: wish.returnValues,
      checkExistence: wish.returnValues,
      pageBytes: wish.returnValues && items.length > 1 ? PAGE_BYTES : 0,
      minCommitTs: wish.isPushable ? forUpdateTs + 1n : 0n,
      wakeUpMode: isFair ? WakeUpModeForceLock : WakeUpModeNormal,
    };
  }

  /** Releases locks in the background. */
  async release(locks: readonly { readonly key: Uint8Array }[]): Promise<void> {
    if (locks.length === 0) return;
    const { limits } = this.#context.operation('unlock', {});
    const keys = locks.map(({ key }) => key);
    await this.#context.background.run('unlock', () => unlockKeys(this.#context, keys, this.#startTs, limits));
  }
}
