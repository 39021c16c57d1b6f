/**
 * Named locks with a lease and a fencing token.
 *
 * A lock is an expiring record that holds its token, which is the start timestamp of the acquiring transaction. Two
 * acquisitions write the same key, so the later one starts after the earlier one committed, and has a larger token.
 *
 * Acquisitions and releases also write a fence key, which never has a value, and `check` locks that key. A transaction
 * that checked a lock therefore conflicts with a change of the owner, but not with a renewal.
 */

import { InvalidArgumentError } from '@tessera/client';
import { outsideCallbacks, trackWrites } from '@tessera/client/extension';
import { decodeValue, encodeValue, isLive, type Key, type KeyPart, leaseEndMs, partsOf } from '@tessera/kv-format';
import { Lease } from './lease.ts';
import { LockWaiters } from './lock-waiters.ts';
import { checkOptions, DURATION, FLAG, type Rules, show } from './options.ts';
import { type Attempt, AutoScope, attemptOf, checkNoArguments, type Scope, type TransactionHandle } from './scope.ts';

/** Options of `tryLock`. */
export interface TryLockOptions {
  /** How long the lock stays held after its last renewal, for example if its owner crashes. Default: 30 seconds. */
  readonly leaseMs?: number | undefined;
  /** Renews the lease in the background until the lock is released. Default: true. */
  readonly autoRenew?: boolean | undefined;
}

export const TRY_LOCK: Rules<TryLockOptions> = { leaseMs: DURATION, autoRenew: FLAG };
const DEFAULT_LEASE_MS = 30_000;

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

  static {
    trackWrites(Lock.prototype, ['check', 'renew', 'release'], (own) => own.#scope.affected);
  }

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
      undefined,
      // A prefetch would count as a read.
      async () => {},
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
        attempt.put(key, encodeValue(token), leaseEndMs(attempt, leaseMs), old);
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
    if (this.#scope instanceof AutoScope && this.#scope.affected === undefined) lease.end();
    return await this.#scope.write(
      { operation: 'lock.release', key: name },
      async (attempt) => {
        attempt.afterCommit.push(() => lease.end());
        const old = await this.#record(attempt);
        if (old === undefined) return false;
        attempt.delete(key, old);
        await attempt.source.delete(fence);
        attempt.afterCommit.push(() => attempt.context.lockLines.notify(key));
        return true;
      },
      [key],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#scope.context.services.closed.aborted) return;
    // If the database closes first, the lock expires with its lease.
    // A callback that has acquired the lock in `tx.outside` cannot wrap its disposal.
    await outsideCallbacks(() => this.release()).catch((error: unknown) => {
      if (!this.#scope.context.closing.aborted) throw error;
    });
  }

  /** Returns the stored record if it still belongs to this owner. */
  async #record({ source, nowMs }: Attempt): Promise<Uint8Array | undefined> {
    const { key, token } = this.#held;
    // A renewal must not conflict with a transaction that only checks the lock.
    const record = await source.peek(key);
    return isLive(record, nowMs) && decodeValue(key, record) === token ? record : undefined;
  }
}

/** The result of one attempt to acquire a lock. `position` is the number of waiters that are served first. */
type Acquisition =
  { readonly kind: 'acquired'; readonly lock: Lock } | { readonly kind: 'blocked'; readonly position: number };

/** A call that wants a lock, across all its attempts. */
export class LockRequest {
  readonly name: readonly KeyPart[];
  /** The stored key of the lock. */
  readonly key: Uint8Array;
  readonly #scope: Scope;
  readonly #waitersKey: Uint8Array;
  readonly #leaseMs: number;
  readonly #autoRenew: boolean;
  /** It is set as soon as the request may be in the list of waiters, and until it has the lock. */
  #ticket: bigint | undefined;

  constructor(scope: Scope, lockName: Key, options: TryLockOptions) {
    const name = [...partsOf(lockName)];
    if (name.length === 0)
      throw new InvalidArgumentError('the name of a lock must have at least one part, but it is []');
    this.name = name;
    this.key = scope.context.layout.locks.key(name);
    this.#scope = scope;
    this.#waitersKey = scope.context.layout.waiters.key(name);
    this.#leaseMs = Math.ceil(options.leaseMs ?? DEFAULT_LEASE_MS);
    this.#autoRenew = options.autoRenew !== false;
  }

  /** Acquires the lock if it is free and no earlier request waits for it. Otherwise, it joins the waiters if `waits`. */
  attempt(waits: boolean): Promise<Acquisition> {
    const { name, key } = this;
    return this.#scope.write<Acquisition>(
      { operation: 'lock.acquire', key: name },
      async (attempt) => {
        const lease = new Lease(attempt.context, `the lock ${show(name)}`, this.#leaseMs);
        const [old, list] = await attempt.source.batchGet([key, this.#waitersKey]);
        const waiters = new LockWaiters(attempt, this.#waitersKey, list);
        const ticket = this.#ticket ?? attempt.source.startTs;
        const position = waiters.countBefore(ticket);
        if (position === 0 && !isLive(old, attempt.nowMs)) {
          waiters.remove(ticket);
          return { kind: 'acquired', lock: await this.#acquire(attempt, old, lease) };
        }
        if (waits) {
          this.#ticket = ticket;
          waiters.keep(ticket, this.#leaseMs);
        }
        return { kind: 'blocked', position };
      },
      [key],
      undefined,
      (read) => read([key, this.#waitersKey]),
    );
  }

  async #acquire(attempt: Attempt, old: Uint8Array | undefined, lease: Lease): Promise<Lock> {
    const { name, key } = this;
    const { context } = attempt;
    const leaseMs = this.#leaseMs;
    const fence = context.layout.fences.key(name);
    const token = attempt.source.startTs;
    attempt.put(key, encodeValue(token), leaseEndMs(attempt, leaseMs), old);
    await attempt.source.delete(fence);
    const lock = new Lock(new AutoScope(context), { name, key, fence, token, leaseMs, lease });
    attempt.afterCommit.push(() => {
      this.#ticket = undefined;
      lease.start(this.#autoRenew ? () => lock.renew() : undefined);
    });
    return lock;
  }

  /** Leaves the list of waiters, after the attempts that are in flight. */
  async withdraw(): Promise<void> {
    await this.#scope.write(
      { operation: 'lock.withdraw', key: this.name },
      async (attempt) => {
        if (this.#ticket === undefined) return;
        const list = await attempt.source.get(this.#waitersKey);
        new LockWaiters(attempt, this.#waitersKey, list).remove(this.#ticket);
      },
      [this.key],
    );
  }
}

export async function tryLock(scope: Scope, name: Key, options: TryLockOptions): Promise<Lock | undefined> {
  checkOptions('tryLock', options, TRY_LOCK);
  const result = await new LockRequest(scope, name, options).attempt(false);
  return result.kind === 'acquired' ? result.lock : undefined;
}
