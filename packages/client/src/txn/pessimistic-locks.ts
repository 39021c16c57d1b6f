/**
 * The pessimistic locks of one transaction: taken key by key or many at a time, each at the newest committed version,
 * waiting for the transactions that hold them. The first locked key is the transaction's primary; from then on a heartbeat keeps the
 * locks alive.
 *
 * Invariants: nothing is locked before the primary is; a call that fails leaves none of its own locks behind; calls that name the same key
 * take turns, so a key is locked at one version. Locks are given back in the background: one that this takes from a later call counts as lost.
 */
import { equalBytes, latin1, toHex } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { CallPlace, ContextExtra, Moved } from '../call.ts';
import { InvalidArgumentError, UndeterminedError } from '../errors.ts';
import { fanOutKeys, KEY, keyedFanOut, type Measure, type OperationLimits, runFirst, runPieces } from '../fan-out.ts';
import type { Heartbeat } from './heartbeat.ts';
import { type Lock, Locked } from './key-errors.ts';
import { elapsedMs, type HeldLock, MANAGED_TTL_MS } from './mutations.ts';
import type { Operation } from './operation.ts';
import { LockWaitTimeoutError, WriteConflictError } from './txn-errors.ts';
import type { TxnWorld } from './txn-world.ts';

export interface LockRequest {
  /** Store key. */
  readonly key: Uint8Array;
  /** Fails with AlreadyExistsError when it has a value. */
  readonly mustBeNew: boolean;
}

export interface LockWish {
  /** Others may hold these locks too. */
  readonly isShared: boolean;
  readonly returnValues: boolean;
  /** 0: not at all; undefined: until the deadline. */
  readonly lockWaitMs: number | undefined;
}

/** Values by latin1 name of the store key. */
type Values = Map<string, Uint8Array>;

const REQUEST: Measure<LockRequest> = { key: ({ key }) => key, sizeBytes: ({ key }) => key.length };
/** The answer must be here before the deadline. */
const ANSWER_MS = 20;
/** A store that waits says no after up to a second; one that says no at once is not asked again at once. */
const QUICK_MS = 10;

export class PessimisticLocks {
  readonly #world: TxnWorld;
  readonly #startTs: bigint;
  readonly #extra: ContextExtra | undefined;
  readonly #heartbeat: Heartbeat;
  readonly held = new Map<string, HeldLock>();
  primary: Uint8Array | undefined;
  /** The newest version anything was locked at. */
  forUpdateTs = 0n;
  /** The last one that the oracle gave. */
  #askedTs = 0n;
  /** Commits of others, after the request's timestamp, above which keys were locked. */
  readonly #conflicts = new Map<string, bigint>();
  /** The call that locks the primary is under way. */
  #first: Promise<unknown> | undefined;
  /** The call under way for each key. */
  readonly #locking = new Map<string, Promise<unknown>>();

  constructor(world: TxnWorld, startTs: bigint, extra: ContextExtra | undefined, heartbeat: Heartbeat) {
    this.#world = world;
    this.#startTs = startTs;
    this.#extra = extra;
    this.#heartbeat = heartbeat;
  }

  isHeld(storeKey: Uint8Array): boolean {
    return this.held.get(latin1(storeKey))?.isHeld === true;
  }

  /** Nothing has to be asked for: a lock of the transaction alone is good for all. */
  holds(storeKey: Uint8Array, isShared: boolean): boolean {
    return this.isHeld(storeKey) && (isShared || !this.#isShared(storeKey));
  }

  #isShared(storeKey: Uint8Array): boolean {
    return this.held.get(latin1(storeKey))?.isShared === true;
  }

  /** The newest committed values, when asked for. */
  async lock(requests: readonly LockRequest[], wish: LockWish, operation: Operation): Promise<Values> {
    const names = requests.map(({ key }) => latin1(key));
    for (let other = this.#awaited(names); other !== undefined; other = this.#awaited(names)) {
      await other.catch(() => {});
    }
    this.#check(requests, wish);
    const fresh = requests.filter(({ key }) => !this.isHeld(key));
    const work =
      fresh.length === requests.length
        ? this.#lockNewest(fresh, wish, operation)
        : this.#lockAgain(requests, fresh, wish, operation);
    for (const name of names) this.#locking.set(name, work);
    const isFirst = this.primary === undefined;
    if (isFirst) {
      this.primary = fresh[0]?.key;
      this.#first = work;
    }
    try {
      return await work;
    } catch (error) {
      if (isFirst) this.primary = undefined;
      throw error;
    } finally {
      if (isFirst) this.#first = undefined;
      for (const name of names) this.#locking.delete(name);
    }
  }

  /** A call under way that one for these keys must wait for. */
  #awaited(names: readonly string[]): Promise<unknown> | undefined {
    if (this.#first !== undefined) return this.#first;
    const name = names.find((one) => this.#locking.has(one));
    return name === undefined ? undefined : this.#locking.get(name);
  }

  /** What the protocol cannot do. */
  #check(requests: readonly LockRequest[], { isShared }: LockWish): void {
    if (isShared && this.primary === undefined) {
      throw new InvalidArgumentError(
        'a shared lock cannot be the first of a transaction: write or lock another key before',
      );
    }
    const shared = isShared ? undefined : requests.find(({ key }) => this.#isShared(key));
    if (shared === undefined) return;
    const key = toHex(this.#world.keys.userKey(shared.key));
    throw new InvalidArgumentError(
      `key ${key} is locked in share mode by this transaction, which cannot write it any more`,
    );
  }

  /**
   * Keys that are held are asked for again only for their values, and at the version that they were locked at. A store may have lost the lock, and
   * at a newer version it would be taken anew above what others have committed since. So that is a WriteConflictError.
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
    ).catch((error) => {
      throw error instanceof UndeterminedError ? error.cause : error;
    });
    const values: Values = fresh.length === 0 ? new Map() : await this.#lockNewest(fresh, wish, operation);
    for (const found of again) for (const [name, value] of found) values.set(name, value);
    return values;
  }

  async #lockNewest(requests: readonly LockRequest[], wish: LockWish, operation: Operation): Promise<Values> {
    for (;;) {
      const forUpdateTs = await this.#world.timestamp(operation);
      this.#askedTs = largest(this.#askedTs, forUpdateTs);
      try {
        const values = await this.#attempt(requests, forUpdateTs, wish, operation);
        if (forUpdateTs > this.forUpdateTs) this.forUpdateTs = forUpdateTs;
        this.#hold(requests, forUpdateTs, wish.isShared);
        return values;
      } catch (error) {
        if (error instanceof WriteConflictError && error.conflict.reason === 'PessimisticRetry') {
          // Somebody committed in between: lock at a newer version. At once, as stores keep the key for a moment for whoever has waited for it.
          if (operation.leftMs > 0) continue;
        }
        await this.release(requests);
        throw error instanceof UndeterminedError ? error.cause : error;
      }
    }
  }

  /**
   * Something was locked above a commit whose timestamp a store has chosen: the oracle may not have reached it. One that is committed above that
   * without asking would be missed by who begins next.
   */
  get isAheadOfOracle(): boolean {
    return this.forUpdateTs > this.#askedTs;
  }

  #hold(requests: readonly LockRequest[], forUpdateTs: bigint, isShared: boolean): void {
    for (const { key } of requests) {
      const name = latin1(key);
      const lockedAt = largest(forUpdateTs, this.#conflicts.get(name) ?? 0n);
      this.held.set(name, { key, isHeld: true, lockedAt, isShared });
    }
  }

  async #attempt(
    requests: readonly LockRequest[],
    forUpdateTs: bigint,
    wish: LockWish,
    operation: Operation,
  ): Promise<Values> {
    const values: Values = new Map();
    const fanOut = keyedFanOut<LockRequest, undefined>(
      { ...this.#world.route, extra: this.#extra },
      'lock',
      REQUEST,
      (items, place, limits) => this.#lockPiece(items, place, limits, forUpdateTs, wish, operation, values),
    );
    const { limits } = operation;
    const pieces = await fanOut.cut(requests, limits);
    const { primary } = this;
    if (primary !== undefined && !this.isHeld(primary)) {
      await runFirst(fanOut, pieces, ({ key }) => equalBytes(key, primary), limits);
      this.#heartbeat.start(primary);
    }
    await runPieces(fanOut, pieces, limits);
    return values;
  }

  async #lockPiece(
    items: readonly LockRequest[],
    place: CallPlace,
    limits: OperationLimits,
    forUpdateTs: bigint,
    wish: LockWish,
    operation: Operation,
    values: Values,
  ): Promise<undefined | Moved> {
    const { router, commands, resolver, env } = this.#world;
    const startedMs = env.clock.monotonicMs();
    const limitMs = Math.min(wish.lockWaitMs ?? Number.POSITIVE_INFINITY, operation.leftMs - ANSWER_MS);
    for (;;) {
      const askedMs = env.clock.monotonicMs();
      const leftMs = limitMs - (askedMs - startedMs);
      const request = this.#request(items, forUpdateTs, wish, leftMs);
      const output = await router.run(commands.pessimisticLock, request, place, limits);
      if (typeof output === 'symbol') return output;
      if (!(output instanceof Locked)) {
        if (output.conflictTs > 0n) this.#conflicts.set(latin1((items[0] as LockRequest).key), output.conflictTs);
        if (output.conflictTs > this.forUpdateTs) this.forUpdateTs = output.conflictTs;
        for (const [i, value] of output.values.entries()) {
          if (value !== undefined) values.set(latin1((items[i] as LockRequest).key), value);
        }
        return undefined;
      }
      const aliveMs = await resolver.resolve(output.locks, operation);
      if (aliveMs === 0) {
        await operation.pause('txnLockGone', 'a lock was in the way');
        continue;
      }
      const nowMs = env.clock.monotonicMs();
      if (nowMs - startedMs >= limitMs) throw this.#timedOut(output.locks, wish, nowMs - startedMs);
      if (nowMs - askedMs < QUICK_MS) {
        const late = (): LockWaitTimeoutError => this.#timedOut(output.locks, wish, nowMs - startedMs);
        await operation.pause('txnLockFast', 'a key is locked', late, Math.min(aliveMs, limitMs - (nowMs - startedMs)));
      }
    }
  }

  #timedOut(locks: readonly Lock[], { lockWaitMs }: LockWish, waitedMs: number): LockWaitTimeoutError {
    const { key, startTs } = locks[0] as Lock;
    const toldMs = lockWaitMs === 0 ? 0 : Math.max(1, Math.round(waitedMs));
    return new LockWaitTimeoutError(this.#world.keys.userKey(key), startTs, toldMs);
  }

  #request(items: readonly LockRequest[], forUpdateTs: bigint, wish: LockWish, leftMs: number) {
    const { PessimisticLock, SharedPessimisticLock } = kvrpcpb.Op;
    // A key that is locked for this transaction alone stays so.
    const isShared = (key: Uint8Array): boolean => wish.isShared && (!this.isHeld(key) || this.#isShared(key));
    const { NotExist, None } = kvrpcpb.Assertion;
    const { WakeUpModeForceLock, WakeUpModeNormal } = kvrpcpb.PessimisticLockWakeUpMode;
    // Fair locking: the answer after a wait brings the lock, instead of a conflict after which the client must ask again. For one key only.
    const isFair = items.length === 1 && !wish.isShared && !this.isHeld((items[0] as LockRequest).key);
    return {
      mutations: items.map(({ key, mustBeNew }) => ({
        op: isShared(key) ? SharedPessimisticLock : PessimisticLock,
        key,
        assertion: mustBeNew ? NotExist : None,
      })),
      primaryLock: this.primary as Uint8Array,
      startVersion: this.#startTs,
      lockTtl: elapsedMs(this.#startTs, this.#world.env.clock.wallMs()) + MANAGED_TTL_MS,
      forUpdateTs,
      isFirstLock: this.held.size === 0,
      waitTimeout: wish.lockWaitMs === 0 ? -1 : Math.max(1, Math.floor(Math.min(leftMs, 0x7fff_ffff))),
      returnValues: wish.returnValues,
      checkExistence: wish.returnValues,
      minCommitTs: forUpdateTs + 1n,
      wakeUpMode: isFair ? WakeUpModeForceLock : WakeUpModeNormal,
    };
  }

  /** Gives locks back in the background. */
  async release(locks: readonly { readonly key: Uint8Array }[]): Promise<void> {
    if (locks.length === 0) return;
    const { route, commands, background } = this.#world;
    const { limits } = this.#world.operation('unlock', {});
    const keys = locks.map(({ key }) => key);
    const request = (part: readonly Uint8Array[]) => ({
      keys: part,
      startVersion: this.#startTs,
      forUpdateTs: TS_MAX,
    });
    await background.run('unlock', () => fanOutKeys(route, commands.pessimisticRollback, KEY, request, keys, limits));
  }
}

function largest(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
