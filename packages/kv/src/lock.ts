/**
 * Named locks with a lease and a fencing token.
 *
 * A lock is an expiring record that holds its token, which is the start timestamp of the acquiring transaction. Two
 * acquisitions write the same key, so the later one starts after the earlier one committed, and has a larger token.
 *
 * Acquisitions and releases also write a fence key, which never has a value, and `check` locks that key. A transaction
 * that checked a lock therefore conflicts with a change of the owner, but not with a renewal.
 */

import { AbortedError, InvalidArgumentError } from '@tessera/client';
import { coreOf } from '@tessera/client/extension';
import { backoffMs, sleep } from '@tessera/env';
import { decodeValue, encodeValue, isLive, type Key, type KeyPart, leaseEndMs, partsOf } from '@tessera/kv-format';
import { LockTimeoutError } from './errors.ts';
import { Lease } from './lease.ts';
import { checkOptions, DELAY, DURATION, FLAG, type Rules, SIGNAL, show } from './options.ts';
import { type Attempt, AutoScope, attemptOf, checkNoArguments, type Scope, type TransactionHandle } from './scope.ts';

/** Options of `tryLock`. */
export interface TryLockOptions {
  /** How long the lock stays held after its last renewal, for example if its owner crashes. Default: 30 seconds. */
  readonly leaseMs?: number | undefined;
  /** Renews the lease in the background until the lock is released. Default: true. */
  readonly autoRenew?: boolean | undefined;
}

/** Options of `db.lock`. */
export interface WaitLockOptions extends TryLockOptions {
  /** How long to wait before rejecting with {@link LockTimeoutError}. Default: no limit. */
  readonly waitMs?: number | undefined;
  /** Cancels the wait. */
  readonly signal?: AbortSignal | undefined;
}

const TRY_LOCK: Rules<TryLockOptions> = { leaseMs: DURATION, autoRenew: FLAG };
const LOCK: Rules<WaitLockOptions> = { ...TRY_LOCK, waitMs: DELAY, signal: SIGNAL };
const DEFAULT_LEASE_MS = 30_000;
const POLL = { baseMs: 5, capMs: 250, jitter: 'equal' } as const;

interface Held {
  readonly name: readonly KeyPart[];
  readonly key: Uint8Array;
  readonly fence: Uint8Array;
  readonly token: bigint;
  readonly leaseMs: number;
  readonly lease: Lease;
}

/** An acquired lock. Release it with `release` or `await using`. */
export class Lock implements AsyncDisposable {
  /** The fencing token. It is larger than the token of every earlier owner of this lock. */
  readonly token: bigint;
  /** Aborted when the lease is lost or the database closes. Pass it to the work that the lock protects. */
  readonly signal: AbortSignal;
  readonly #scope: Scope;
  readonly #held: Held;

  /** @internal */
  constructor(scope: Scope, held: Held) {
    this.#scope = scope;
    this.#held = held;
    this.token = held.token;
    this.signal = held.lease.signal;
  }

  /** Returns a view of this lock whose calls are part of `tx`. */
  within(tx: TransactionHandle): Lock {
    return new Lock(attemptOf(tx, this.#scope.context), this.#held);
  }

  /**
   * Rejects with {@link LeaseLostError} unless the lock is still held. Within a transaction, it also ensures that the
   * transaction commits before any other owner acquires the lock, or not at all.
   */
  async check(): Promise<void> {
    checkNoArguments('check', arguments);
    await this.#scope.write(
      { operation: 'lock.check', key: this.#held.name },
      async (attempt) => {
        if ((await this.#record(attempt)) === undefined) throw this.#held.lease.lost();
        await attempt.source.lockKeys([this.#held.fence]);
      },
      [this.#held.key],
    );
  }

  /** Extends the lease to `leaseMs` from now. Rejects with {@link LeaseLostError} if it has already expired. */
  async renew(): Promise<void> {
    checkNoArguments('renew', arguments);
    const { name, key, token, leaseMs, lease } = this.#held;
    const sinceMs = this.#scope.context.clock.monotonicMs();
    await this.#scope.write(
      { operation: 'lock.renew', key: name },
      async (attempt) => {
        const old = await this.#record(attempt);
        if (old === undefined) throw lease.lost();
        await attempt.put(key, encodeValue(token), leaseEndMs(attempt, leaseMs), old);
        attempt.afterCommit.push(() => lease.renewed(sinceMs));
      },
      [key],
    );
  }

  /** Releases the lock. Returns false if it was no longer held. */
  async release(): Promise<boolean> {
    checkNoArguments('release', arguments);
    const { name, key, fence, lease } = this.#held;
    // If the release fails, the lease must expire rather than be renewed indefinitely.
    if (this.#scope instanceof AutoScope) lease.end();
    return await this.#scope.write(
      { operation: 'lock.release', key: name },
      async (attempt) => {
        attempt.afterCommit.push(() => lease.end());
        const old = await this.#record(attempt);
        if (old === undefined) return false;
        await attempt.delete(key, old);
        await attempt.source.delete(fence);
        return true;
      },
      [key],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (coreOf(this.#scope.context.client).closed.aborted) return;
    // If the database closes first, the lock expires with its lease.
    await this.release().catch((error: unknown) => {
      if (!this.#scope.context.closing.aborted) throw error;
    });
  }

  /** Returns the stored record if it still belongs to this owner. */
  async #record({ source, nowMs }: Attempt): Promise<Uint8Array | undefined> {
    const { key, token } = this.#held;
    const record = await source.get(key);
    return isLive(record, nowMs) && decodeValue(key, record) === token ? record : undefined;
  }
}

export async function tryLock(scope: Scope, lockName: Key, options: TryLockOptions): Promise<Lock | undefined> {
  checkOptions('tryLock', options, TRY_LOCK);
  const { context } = scope;
  const name = [...partsOf(lockName)];
  if (name.length === 0) throw new InvalidArgumentError('the name of a lock must have at least one part, but it is []');
  const key = context.layout.locks.key(name);
  const fence = context.layout.fences.key(name);
  const leaseMs = Math.ceil(options.leaseMs ?? DEFAULT_LEASE_MS);
  return await scope.write(
    { operation: 'lock.acquire', key: name },
    async (attempt) => {
      const lease = new Lease(context, `the lock ${show(name)}`, leaseMs);
      const old = await attempt.source.get(key);
      if (isLive(old, attempt.nowMs)) return undefined;
      const token = attempt.source.startTs;
      await attempt.put(key, encodeValue(token), leaseEndMs(attempt, leaseMs), old);
      await attempt.source.delete(fence);
      const lock = new Lock(new AutoScope(context), { name, key, fence, token, leaseMs, lease });
      attempt.afterCommit.push(() => lease.start(options.autoRenew === false ? undefined : () => lock.renew()));
      return lock;
    },
    [key],
  );
}

export async function waitForLock(scope: AutoScope, name: Key, options: WaitLockOptions): Promise<Lock> {
  checkOptions('lock', options, LOCK);
  const { clock, random, closing } = scope.context;
  const { waitMs = Infinity, signal, ...rest } = options;
  const deadlineMs = clock.monotonicMs() + waitMs;
  for (let attempt = 0; ; attempt++) {
    closing.throwIfAborted();
    if (signal?.aborted)
      throw new AbortedError(`the wait for the lock ${show(name)} was aborted`, { cause: signal.reason });
    const lock = await tryLock(scope, name, rest);
    if (lock !== undefined) return lock;
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs <= 0) throw new LockTimeoutError(partsOf(name), waitMs);

    await sleep(clock, Math.min(backoffMs(POLL, attempt, random), leftMs), signal).catch(() => {});
  }
}
