/**
 * A fair lock on a key across clients, which only decides when a transaction runs. It is a pessimistic transaction that
 * never writes.
 *
 *   - Its primary lock is on the key followed by a suffix. The store queues the requests for it, oldest first.
 *   - It may also take *intent locks* on data keys. A writer that does not know of the advisory lock yet is blocked by an
 *     intent lock, and finds the advisory lock as its primary.
 *
 * Correctness depends on neither, so a waiter may remove a lock that has been held for too long. The TTL of the primary lock
 * states how long that is. It counts from the grant, and is measured by the waiter's own clock.
 */
import { type BoundedMap, concatBytes, equalBytes, reportUnexpected, TesseraError, utf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { type Env, endsWithin, orAborted } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { CallOptions } from '../routing/router.ts';
import { type Lock, Locked } from './key-errors.ts';
import type { LockContext } from './lock-resolver.ts';
import type { Operation } from './operation.ts';
import type { PessimisticallyLocked } from './txn-commands.ts';

/** Clients of all releases use this suffix. It keeps the permissions of the key, and nearly always its region. */
const SUFFIX = concatBytes(Uint8Array.of(0x00, 0xff), utf8('turn'));
/** A store normally waits for as long as it is asked to. If it responds faster than this, the client backs off. */
const QUICK_MS = 10;

/** The parts of the client that advisory locks need. */
export interface AdvisoryContext extends LockContext {
  readonly env: Pick<Env, 'clock' | 'log' | 'random'>;
  readonly contention: { readonly holdersSeenMs: BoundedMap<bigint, number> };
}

/** Returns the key of the advisory lock that `lock` belongs to, or undefined for the lock of an ordinary transaction. */
export function advisoryKeyOf({ isPessimistic, primary }: Lock): Uint8Array | undefined {
  const isAdvisory = isPessimistic && equalBytes(primary.subarray(-SUFFIX.length), SUFFIX);
  return isAdvisory ? primary.subarray(0, -SUFFIX.length) : undefined;
}

/** Returns the holder of the advisory lock on `key`, if any. The request checks that a key is absent, and writes nothing. */
export async function holderOf(context: AdvisoryContext, key: Uint8Array, startTs: bigint): Promise<Lock | undefined> {
  const { router, commands, keys } = context;
  const primaryLock = concatBytes(key, SUFFIX);
  const mutations = [{ op: kvrpcpb.Op.CheckNotExists, key: primaryLock }];
  const request = { mutations, primaryLock, startVersion: startTs };
  const { limits } = context.operation('advisory lock', {});
  const output = await router.run(commands.prewrite, request, { key: keys.regionKey(primaryLock) }, limits);
  return output instanceof Locked ? output.locks[0] : undefined;
}

/** The client remembers when it first saw a holder, because the TTL of one that has crashed can exceed a waiter's timeout. */
export function isOverdue({ contention: { holdersSeenMs }, env }: AdvisoryContext, { startTs, ttlMs }: Lock): boolean {
  const nowMs = env.clock.monotonicMs();
  const seenMs = holdersSeenMs.get(startTs) ?? nowMs;
  holdersSeenMs.set(startTs, seenMs);
  return nowMs - seenMs >= ttlMs;
}

/** Removes a primary or an intent lock, or cancels the wait for it. The request is sent before this returns. */
export function removeLock(
  context: AdvisoryContext,
  { key, startTs }: Pick<Lock, 'key' | 'startTs'>,
): Promise<unknown> {
  const { router, commands, keys } = context;
  const request = { keys: [key], startVersion: startTs, forUpdateTs: TS_MAX };
  const { limits } = context.operation('unlock', {});
  return router.run(commands.pessimisticRollback, request, { key: keys.regionKey(key) }, limits);
}

export class AdvisoryLock {
  readonly primary: Uint8Array;
  /** It is 0 until PD has responded. */
  startTs = 0n;
  isGranted = false;
  readonly #context: AdvisoryContext;
  readonly #ttlMs: number;
  readonly #waitMs: number;
  /** Resolves with the number of requests that are still waiting, or with undefined if this one failed. Never rejects. */
  readonly #granted: Promise<number | undefined>;
  #intent: Uint8Array | undefined;
  #isReleased = false;

  /** Requests the lock on a store key. One request waits for `waitMs` in the store, after which the holder is checked. */
  constructor(context: AdvisoryContext, key: Uint8Array, ttlMs: number, waitMs: number) {
    this.#context = context;
    this.primary = concatBytes(key, SUFFIX);
    this.#ttlMs = Math.ceil(ttlMs);
    this.#waitMs = Math.ceil(waitMs);
    this.#granted = this.#waitForGrant().catch((error: unknown) => {
      reportUnexpected(context.env.log, error, TesseraError);
      this.release();
      return undefined;
    });
  }

  /**
   * Returns the number of requests that are still waiting once the lock is granted. If it fails or times out, it is released
   * and the result is undefined. Rejects only with the reason of the signal.
   */
  async granted({ timeoutMs, signal }: CallOptions): Promise<number | undefined> {
    let waiters: number | undefined;
    try {
      const granted = orAborted(this.#granted, signal);
      if (timeoutMs === undefined || (await endsWithin(this.#context.env.clock, timeoutMs, granted)))
        waiters = await granted;
    } finally {
      if (waiters === undefined) this.release();
    }
    return waiters;
  }

  async #waitForGrant(): Promise<number | undefined> {
    const { clock } = this.#context.env;
    const operation = this.#context.operation('advisory lock', {});
    this.startTs = await this.#context.timestamp(operation);
    while (!this.#isReleased) {
      const requestedMs = clock.monotonicMs();
      const output = await this.#lock(this.primary, operation);
      this.isGranted = !(output instanceof Locked);
      if (!(output instanceof Locked)) return output.waiters;
      const [lock] = output.locks as [Lock];
      if (this.#isReleased || advisoryKeyOf(lock) === undefined) break;
      if (isOverdue(this.#context, lock)) await removeLock(this.#context, lock);
      else if (clock.monotonicMs() - requestedMs < QUICK_MS) await operation.pause('txnLockFast', 'a key is locked');
    }
    return undefined;
  }

  /** Returns the fields of a request for the primary lock or for intent locks. */
  request(forUpdateTs: bigint, lockTtl: number): Omit<kvrpcpb.PessimisticLockRequestInit, 'context'> {
    // Every wait is short or can be broken, so it needs no deadlock detection.
    return { primaryLock: this.primary, startVersion: this.startTs, forUpdateTs, lockTtl, isFirstLock: true };
  }

  async #lock(key: Uint8Array, operation: Operation): Promise<PessimisticallyLocked | Locked> {
    const { router, commands, keys } = this.#context;
    const request = {
      ...this.request(this.startTs, this.#ttlMs),
      mutations: [{ op: kvrpcpb.Op.PessimisticLock, key }],
      waitTimeout: this.#waitMs,
      wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock,
    };
    const output = await router.run(commands.pessimisticLock, request, { key: keys.regionKey(key) }, operation.limits);
    // The release has overtaken this request.
    if (this.#isReleased && !(output instanceof Locked)) this.#unlock(key);
    // Only pinned calls settle with MOVED.
    return output as PessimisticallyLocked | Locked;
  }

  /** Tries to take an intent lock on `key`. Never rejects. */
  async lockIntent(key: Uint8Array): Promise<void> {
    this.#intent = key;
    await this.#lock(key, this.#context.operation('advisory lock', {})).catch((error: unknown) =>
      reportUnexpected(this.#context.env.log, error, TesseraError),
    );
  }

  /** Releases the intent lock, or with `among` only if it is on one of those keys. */
  releaseIntent(among?: readonly { readonly key: Uint8Array }[]): void {
    const intent = this.#intent;
    if (intent === undefined || among?.some(({ key }) => equalBytes(key, intent)) === false) return;
    this.#unlock(intent);
    this.#intent = undefined;
  }

  /** Releases the locks in the background, or leaves the queue. It is idempotent. */
  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.releaseIntent();
    if (this.startTs > 0n) this.#unlock(this.primary);
  }

  #unlock(key: Uint8Array): void {
    void this.#context.background.run('unlock', () => removeLock(this.#context, { key, startTs: this.startTs }));
  }
}
