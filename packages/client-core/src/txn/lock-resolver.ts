/**
 * Resolves the locks of other transactions. It checks the transaction's status at its primary key, and then commits or
 * rolls back the secondary locks accordingly. It never aborts a live transaction.
 *
 *   lock -> CheckTxnStatus(primary) -> alive: wait, or (readers) push the commit timestamp and read below it
 *                                   -> committed / rolled back: ResolveLock
 *                                   -> expired async commit: CheckSecondaryLocks decides
 */

import { BoundedMap, latin1 } from '@tessera/base';
import { physicalMsOf, TS_MAX } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { RequestRejectedError } from '../common/errors.ts';
import type { KeySpace } from '../common/key-space.ts';
import type { CallLimits } from '../routing/call.ts';
import { fanOutKeys, KEY, type Route } from '../routing/fan-out.ts';
import { throwDetermined } from '../routing/outcome.ts';
import type { CallOptions, Router } from '../routing/router.ts';
import type { Background } from './background.ts';
import { type Lock, Locked } from './key-errors.ts';
import type { Operation } from './operation.ts';
import { type CheckedStatus, PRIMARY_MISMATCH, TXN_NOT_FOUND, type TxnCommands } from './txn-commands.ts';

export type TxnStatus =
  /** `pushed` means that the transaction can no longer commit at or before the reader's timestamp. */
  | { readonly kind: 'alive'; readonly ttlMs: number; readonly pushed: boolean }
  | {
      readonly kind: 'ended';
      /** The commit timestamp, or 0 if the transaction was rolled back. */
      readonly commitTs: bigint;
      /** All keys of an async commit whose outcome was decided here. They are resolved together. */
      readonly allKeys: readonly Uint8Array[] | undefined;
    };

/** Records transactions whose locks a reader may ignore (`resolved`) or read through (`committed`). */
export interface ReadMarks {
  resolved(startTs: bigint): void;
  committed(startTs: bigint): void;
}

/** From this many keys, a transaction's locks are resolved per region instead of per key, as in client-go. */
const BIG_TXN_KEYS = 16; // DRAWN: 1, 3
/** The size of the cache of finished transactions. Readers tend to encounter many locks of the same transaction. */
const MAX_REMEMBERED = 2048; // DRAWN: 1, 8

/** The parts of the client that lock resolution needs. */
export interface LockContext {
  readonly router: Router;
  readonly keys: KeySpace;
  readonly route: Route;
  readonly commands: TxnCommands;
  readonly background: Background;
  readonly aloneSince: bigint;
  operation(name: string, options: CallOptions): Operation;
  timestamp(operation: Operation): Promise<bigint>;
}

export class LockResolver {
  readonly #context: LockContext;
  readonly #ended = new BoundedMap<string, TxnStatus & { kind: 'ended' }>(MAX_REMEMBERED);
  /** The transactions that are being resolved in the background in a whole region, as `startTs/regionId`. */
  readonly #resolvingRegions = new Set<string>();

  constructor(context: LockContext) {
    this.#context = context;
  }

  /**
   * Resolves locks for a writer. Returns the longest remaining TTL of the live ones, or 0 if none is left.
   * Without `awaitsPrimary`, a transaction whose primary lock is not written yet is reported as alive at once.
   */
  async resolve(locks: readonly Lock[], operation: Operation, awaitsPrimary = true): Promise<number> {
    let waitMs = 0;
    for (const group of byTxn(locks)) {
      const { status, leftMs } = await this.#look(group[0] as Lock, 0n, operation, awaitsPrimary);
      if (status.kind === 'alive') waitMs = Math.max(waitMs, leftMs, 1);
      else await this.#clear(group, status, operation);
    }
    return waitMs;
  }

  /**
   * Resolves the locks that GC has scanned, and returns those of live transactions. It names every key, because a
   * request for a whole region would also resolve locks that have the same start timestamp and another primary key.
   */
  async end(locks: readonly Lock[], operation: Operation): Promise<Lock[]> {
    const alive: Lock[] = [];
    for (const group of byTxn(locks)) {
      const { status } = await this.#look(group[0] as Lock, 0n, operation);
      if (status.kind === 'alive') alive.push(...group);
      else await this.#clear(group, status, operation, false);
    }
    return alive;
  }

  /**
   * Like {@link resolve}, for a reader at `readTs`. Marks the locks it may bypass, and resolves them in the background.
   */
  async makeWay(
    locks: readonly Lock[],
    readTs: bigint,
    marks: ReadMarks,
    operation: Operation,
    awaitsPrimary = true,
  ): Promise<number> {
    let waitMs = 0;
    for (const group of byTxn(locks)) {
      const lock = group[0] as Lock;
      // The check may write, but only to the records of another transaction.
      const { status, leftMs } = await this.#look(lock, readTs, operation, awaitsPrimary).catch(throwDetermined);
      if (status.kind === 'alive') {
        if (status.pushed) marks.resolved(lock.startTs);
        else waitMs = Math.max(waitMs, leftMs, 1);
        continue;
      }
      if (status.commitTs > 0n && status.commitTs <= readTs) marks.committed(lock.startTs);
      else marks.resolved(lock.startTs);
      await this.#context.background.run('resolve lock', () => this.#clearOnce(group, status));
    }
    return waitMs;
  }

  /** Many readers meet the same transaction, and each request for a region makes its store scan all locks there. */
  async #clearOnce(locks: readonly Lock[], status: TxnStatus & { kind: 'ended' }): Promise<void> {
    const { router, keys } = this.#context;
    const { key, startTs, txnSize, isPessimistic } = locks[0] as Lock;
    const isWholeRegion = txnSize >= BIG_TXN_KEYS && !isPessimistic;
    const region = isWholeRegion ? router.map.region({ key: keys.regionKey(key) }) : undefined;
    const id = `${startTs}/${region?.id}`;
    if (this.#resolvingRegions.has(id)) return;
    if (region !== undefined) this.#resolvingRegions.add(id);
    try {
      await this.#clear(locks, status, this.#context.operation('resolve lock', {}));
    } finally {
      this.#resolvingRegions.delete(id);
    }
  }

  /** Determines the outcome of one of this client's own commits. If it is still undecided, this call decides it. */
  async conclude(startTs: bigint, primary: Uint8Array, operation: Operation): Promise<TxnStatus & { kind: 'ended' }> {
    const status = await this.status(primaryLock(startTs, primary), 0n, TS_MAX, operation);
    if (status.kind === 'alive')
      throw new RequestRejectedError(`cannot determine the outcome of transaction ${startTs}: it is still alive`);
    return status;
  }

  /** Returns the commit timestamp of one of this client's own transactions, or 0. It leaves the primary lock alone. */
  async committedAt(startTs: bigint, primary: Uint8Array, operation: Operation): Promise<bigint> {
    const status = await this.status(primaryLock(startTs, primary), 0n, startTs, operation);
    return status.kind === 'ended' ? status.commitTs : 0n;
  }

  async #look(
    lock: Lock,
    callerTs: bigint,
    operation: Operation,
    awaitsPrimary = true,
  ): Promise<{ status: TxnStatus; leftMs: number }> {
    const known = this.#ended.get(txnId(lock));
    if (known !== undefined) return { status: known, leftMs: 0 };
    const isOver = lock.ttlMs === 0 || lock.startTs < this.#context.aloneSince;
    const now = isOver ? TS_MAX : await this.#context.timestamp(operation);
    const status = await this.status(lock, callerTs, now, operation, awaitsPrimary);
    const ttlMs = status.kind === 'alive' ? status.ttlMs : 0;
    return { status, leftMs: physicalMsOf(lock.startTs) + ttlMs - physicalMsOf(now) };
  }

  /** Returns the status of the lock's transaction, and finishes the transaction if it has expired by `now`. */
  async status(
    lock: Lock,
    callerTs: bigint,
    now: bigint,
    operation: Operation,
    awaitsPrimary = true,
  ): Promise<TxnStatus> {
    let currentTs = now;
    let rollbackIfNotExist = false;
    let forceSyncCommit = false;
    for (;;) {
      const answer = await this.#check(lock, callerTs, currentTs, rollbackIfNotExist, forceSyncCommit, operation);
      if (answer === PRIMARY_MISMATCH) {
        // The transaction chose another primary after it took this lock. Only pessimistic transactions can do that.
        if (lock.isPessimistic) return { kind: 'ended', commitTs: 0n, allKeys: undefined };
        throw new RequestRejectedError(
          `transaction ${lock.startTs}: a lock refers to a key that is not the primary key`,
        );
      }
      if (answer === TXN_NOT_FOUND) {
        // The primary's prewrite may still be in flight, so the transaction is rolled back only after its TTL.
        if (isExpired(lock, lock.ttlMs, currentTs)) rollbackIfNotExist = true;
        else if (lock.isPessimistic || !awaitsPrimary) return { kind: 'alive', ttlMs: lock.ttlMs, pushed: false };
        else await operation.pause('txnNotFound', 'the primary lock was not found');
        currentTs = now === TS_MAX ? now : await this.#context.timestamp(operation);
        continue;
      }
      const { primary, ttlMs } = answer;
      if (ttlMs === 0 && isFinal(answer)) return this.#remember(lock, answer.commitTs, undefined);
      if (ttlMs === 0) return { kind: 'ended', commitTs: 0n, allKeys: undefined };
      if (primary?.useAsyncCommit !== true || !isExpired(lock, primary.ttlMs, currentTs)) {
        const pushed = answer.action === kvrpcpb.Action.MinCommitTSPushed;
        return { kind: 'alive', ttlMs, pushed };
      }
      const decided = await this.#decideAsyncCommit(primary, operation);
      if (decided !== undefined) return decided;
      forceSyncCommit = true;
    }
  }

  async #check(
    lock: Lock,
    callerStartTs: bigint,
    currentTs: bigint,
    rollbackIfNotExist: boolean,
    forceSyncCommit: boolean,
    operation: Operation,
  ): Promise<CheckedStatus | typeof TXN_NOT_FOUND | typeof PRIMARY_MISMATCH> {
    const { router, keys, commands } = this.#context;
    const request = {
      primaryKey: lock.primary,
      lockTs: lock.startTs,
      callerStartTs,
      currentTs,
      rollbackIfNotExist,
      forceSyncCommit,
      resolvingPessimisticLock: lock.isPessimistic,
      verifyIsPrimary: true,
    };
    for (;;) {
      const place = { key: keys.regionKey(lock.primary) };
      // Only pinned calls settle with MOVED.
      const answer = await router.run(commands.checkTxnStatus, { ...request }, place, operation.limits);
      if (typeof answer !== 'symbol' && answer instanceof Locked) {
        // An in-memory lock exists only while the lock is being written, so a short backoff is enough.
        await operation.pause('txnLockFast', 'the primary is locked in memory');
      } else {
        return answer as CheckedStatus | typeof TXN_NOT_FOUND | typeof PRIMARY_MISMATCH;
      }
    }
  }

  /**
   * Decides an async commit. It is committed if all keys are prewritten, and rolled back if one is not and never can
   * be. Returns undefined if the transaction fell back to two-phase commit.
   */
  async #decideAsyncCommit(primary: Lock, operation: Operation): Promise<TxnStatus | undefined> {
    const { route, commands } = this.#context;
    const startVersion = primary.startTs;
    const allKeys = [primary.primary, ...primary.secondaries];
    let commitTs = primary.minCommitTs;
    const request = (keys: readonly Uint8Array[]) => ({ keys, startVersion });
    const { checkSecondaryLocks } = commands;
    const answers = await fanOutKeys(route, checkSecondaryLocks, KEY, request, primary.secondaries, operation.limits);
    let missing = false;
    for (const answer of answers) {
      if (answer instanceof Locked) return undefined;
      if (answer.commitTs > 0n) return this.#remember(primary, answer.commitTs, allKeys);
      missing ||= answer.locks.length < answer.asked;
      for (const { useAsyncCommit, minCommitTs } of answer.locks) {
        if (!useAsyncCommit) return undefined;
        if (minCommitTs > commitTs) commitTs = minCommitTs;
      }
    }
    return this.#remember(primary, missing ? 0n : commitTs, allKeys);
  }

  #remember(lock: Lock, commitTs: bigint, allKeys: readonly Uint8Array[] | undefined): TxnStatus {
    const status = { kind: 'ended', commitTs, allKeys } as const;
    this.#ended.set(txnId(lock), status);
    return status;
  }

  /** Resolves `locks`, which all belong to one finished transaction. */
  async #clear(
    locks: readonly Lock[],
    status: TxnStatus & { kind: 'ended' },
    operation: Operation,
    mayResolveRegion = true,
  ): Promise<void> {
    const { route, router, keys, commands } = this.#context;
    const startVersion = (locks[0] as Lock).startTs;
    const pessimistic = locks.filter(({ isPessimistic }) => isPessimistic);
    if (pessimistic.length > 0) {
      const lockedKeys = pessimistic.map(({ key }) => key);
      await unlockKeys(this.#context, lockedKeys, startVersion, operation.limits);
    }
    const written = locks.filter(({ isPessimistic }) => !isPessimistic);
    const [first] = written;
    if (first === undefined) return;
    const { commitTs: commitVersion } = status;
    if (mayResolveRegion && status.allKeys === undefined && first.txnSize >= BIG_TXN_KEYS) {
      const place = { key: keys.regionKey(first.key) };
      await router.run(commands.resolveLock, { startVersion, commitVersion }, place, operation.limits);
      return;
    }
    const request = (part: readonly Uint8Array[]) => ({ keys: part, startVersion, commitVersion });
    const toResolve = status.allKeys ?? written.map(({ key }) => key);
    await fanOutKeys(route, commands.resolveLock, KEY, request, toResolve, operation.limits);
  }
}

/** Releases the pessimistic locks that the transaction `startVersion` holds on `keys`. */
export async function unlockKeys(
  { route, commands }: LockContext,
  keys: readonly Uint8Array[],
  startVersion: bigint,
  limits: CallLimits,
): Promise<void> {
  const request = (part: readonly Uint8Array[]) => ({ keys: part, startVersion, forUpdateTs: TS_MAX });
  await fanOutKeys(route, commands.pessimisticRollback, KEY, request, keys, limits);
}

function primaryLock(startTs: bigint, primary: Uint8Array): Lock {
  return {
    key: primary,
    primary,
    startTs,
    ttlMs: 0,
    txnSize: 0,
    isPessimistic: false,
    minCommitTs: 0n,
    useAsyncCommit: false,
    secondaries: [],
  };
}

/** Returns false if the check only concerned a pessimistic lock, in which case the transaction may still continue. */
function isFinal({ commitTs, action }: CheckedStatus): boolean {
  const { TTLExpirePessimisticRollback, LockNotExistDoNothing } = kvrpcpb.Action;
  return commitTs > 0n || (action !== TTLExpirePessimisticRollback && action !== LockNotExistDoNothing);
}

function isExpired({ startTs }: Lock, ttlMs: number, now: bigint): boolean {
  return physicalMsOf(startTs) + ttlMs < physicalMsOf(now);
}

/**
 * Any writer can create a lock with any start timestamp, so an outcome holds only for locks with the same primary key.
 */
function txnId({ startTs, primary }: Lock): string {
  return `${startTs} ${latin1(primary)}`;
}

/** Groups locks by transaction. A prewrite lock comes first, because its status also applies to pessimistic locks. */
function byTxn(locks: readonly Lock[]): Iterable<readonly Lock[]> {
  const groups = new Map<string, Lock[]>();
  for (const lock of locks) {
    const id = txnId(lock);
    const group = groups.get(id);
    if (group === undefined) groups.set(id, [lock]);
    else if (lock.isPessimistic) group.push(lock);
    else group.unshift(lock);
  }
  return groups.values();
}
