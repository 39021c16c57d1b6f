/**
 * The part of `turns.ts` that is kept in the stores. A ticket is a pessimistic transaction that never writes anything.
 *
 *   - Its primary lock is on the *turnstile* of a contended key: that key followed by a suffix. The store queues the
 *     tickets for it, oldest first, and hands the lock from one to the next.
 *   - It may also lock the contended key itself, as a *notice*. A writer that does not take turns yet is blocked by
 *     that lock, and finds the turnstile in it.
 *
 * Correctness depends on neither lock, so a waiter may remove a lock that has been held for too long. The TTL of the
 * primary lock states how long that is. It counts from the grant, and is measured by the waiter's own clock.
 */
import { BoundedMap, concatBytes, equalBytes, reportUnexpected, TesseraError, utf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { type Env, endsWithin, orAborted } from '@tessera/env';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { KeySpace } from '../common/key-space.ts';
import type { CallOptions, Router } from '../routing/router.ts';
import type { Background } from './background.ts';
import { type Lock, Locked } from './key-errors.ts';
import type { Operation } from './operation.ts';
import type { PessimisticallyLocked, TxnCommands } from './txn-commands.ts';

/** The turnstile sorts right after its key, so it has the same permissions and nearly always the same region. */
const SUFFIX = concatBytes(Uint8Array.of(0x00, 0xff), utf8('turn'));
/** A store normally waits for as long as it is asked to. If it responds faster than this, the client backs off. */
const QUICK_MS = 10;
/** Several times the number of keys for which a client can wait at once. */
const HOLDERS_MAX = 256; // DRAWN: 16

/** The parts of the client that turns need. */
export interface TurnContext {
  readonly env: Pick<Env, 'clock' | 'log' | 'random'>;
  readonly router: Router;
  readonly keys: KeySpace;
  readonly commands: TxnCommands;
  readonly background: Background;
  readonly holders: Holders;
  operation(name: string, options: CallOptions): Operation;
  timestamp(operation: Operation): Promise<bigint>;
}

/**
 * The times at which this client first saw other tickets hold their turnstiles. They outlive the waiting tickets, whose
 * timeouts can be shorter than the TTL of a holder that has crashed.
 */
export class Holders {
  readonly #seenMs = new BoundedMap<bigint, number>(HOLDERS_MAX);

  isOverdue({ startTs, ttlMs }: Lock, nowMs: number): boolean {
    const seenMs = this.#seenMs.get(startTs) ?? nowMs;
    this.#seenMs.set(startTs, seenMs);
    return nowMs - seenMs >= ttlMs;
  }
}

function turnstileOf(key: Uint8Array): Uint8Array {
  return concatBytes(key, SUFFIX);
}

/** Returns the contended key for which `lock` was taken, or undefined if it is not the lock of a ticket. */
export function contendedKeyOf({ isPessimistic, primary }: Lock): Uint8Array | undefined {
  const isTicket = isPessimistic && equalBytes(primary.subarray(-SUFFIX.length), SUFFIX);
  return isTicket ? primary.subarray(0, -SUFFIX.length) : undefined;
}

/** Returns the lock on the turnstile of `key`, if any. The request checks that a key is absent, and writes nothing. */
export async function turnstileHolder(
  context: TurnContext,
  key: Uint8Array,
  startTs: bigint,
): Promise<Lock | undefined> {
  const { router, commands, keys } = context;
  const turnstile = turnstileOf(key);
  const mutations = [{ op: kvrpcpb.Op.CheckNotExists, key: turnstile }];
  const request = { mutations, primaryLock: turnstile, startVersion: startTs };
  const { limits } = context.operation('turn', {});
  const output = await router.run(commands.prewrite, request, { key: keys.regionKey(turnstile) }, limits);
  return output instanceof Locked ? output.locks[0] : undefined;
}

/** Removes the lock of a ticket, or cancels its wait. The request is sent before this returns. */
export function removeTicketLock(context: TurnContext, key: Uint8Array, startTs: bigint): Promise<unknown> {
  const { router, commands, keys } = context;
  const request = { keys: [key], startVersion: startTs, forUpdateTs: TS_MAX };
  const { limits } = context.operation('unlock', {});
  return router.run(commands.pessimisticRollback, request, { key: keys.regionKey(key) }, limits);
}

export interface TicketTimes {
  /** How long the ticket may hold the turnstile. */
  readonly holdMs: number;
  /** How long one request waits in the store, after which the client checks on the holder. */
  readonly waitMs: number;
}

export class Ticket {
  /** Resolves with the number of tickets that are still waiting, or with undefined if this one failed. Never rejects. */
  readonly #granted: Promise<number | undefined>;
  readonly turnstile: Uint8Array;
  readonly #context: TurnContext;
  readonly #times: TicketTimes;
  /** It is 0 until PD has responded. */
  #startTs = 0n;
  #notice: Uint8Array | undefined;
  #isReleased = false;
  #isGranted = false;

  /** Joins the queue of the store key `key`. */
  constructor(context: TurnContext, key: Uint8Array, times: TicketTimes) {
    this.#context = context;
    this.turnstile = turnstileOf(key);
    this.#times = times;
    this.#granted = this.#waitForGrant().catch((error: unknown) => {
      reportUnexpected(context.env.log, error, TesseraError);
      this.release();
      return undefined;
    });
  }

  get isGranted(): boolean {
    return this.#isGranted;
  }

  get startTs(): bigint {
    return this.#startTs;
  }

  /**
   * Returns the number of tickets that are still waiting once this one holds the turnstile. If it fails or times out, it
   * is released and the result is undefined. Rejects only with the reason of the signal.
   */
  async grantedWithin(timeoutMs: number | undefined, signal: AbortSignal | undefined): Promise<number | undefined> {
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
    const operation = this.#context.operation('turn', {});
    this.#startTs = await this.#context.timestamp(operation);
    while (!this.#isReleased) {
      const requestedMs = clock.monotonicMs();
      const output = await this.#lock(this.turnstile, operation);
      this.#isGranted = !(output instanceof Locked);
      if (!(output instanceof Locked)) return output.waiters;
      const [lock] = output.locks as [Lock];
      if (this.#isReleased || contendedKeyOf(lock) === undefined) break;
      const nowMs = clock.monotonicMs();
      if (this.#context.holders.isOverdue(lock, nowMs)) await removeTicketLock(this.#context, lock.key, lock.startTs);
      else if (nowMs - requestedMs < QUICK_MS) await operation.pause('txnLockFast', 'a key is locked');
    }
    return undefined;
  }

  async #lock(key: Uint8Array, operation: Operation): Promise<PessimisticallyLocked | Locked> {
    const { router, commands, keys } = this.#context;
    const request = {
      mutations: [{ op: kvrpcpb.Op.PessimisticLock, key }],
      primaryLock: this.turnstile,
      startVersion: this.#startTs,
      forUpdateTs: this.#startTs,
      lockTtl: Math.ceil(this.#times.holdMs),
      // Every wait of a ticket is short or can be broken, so it needs no deadlock detection.
      isFirstLock: true,
      waitTimeout: Math.ceil(this.#times.waitMs),
      wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock,
    };
    const output = await router.run(commands.pessimisticLock, request, { key: keys.regionKey(key) }, operation.limits);
    // The release has overtaken this request.
    if (this.#isReleased && !(output instanceof Locked)) this.#unlock(key);
    // Only pinned calls settle with MOVED.
    return output as PessimisticallyLocked | Locked;
  }

  /** Tries to lock `key`, so that no other transaction can write it. Never rejects. */
  async postNotice(key: Uint8Array): Promise<void> {
    this.#notice = key;
    await this.#lock(key, this.#context.operation('turn', {})).catch((error: unknown) =>
      reportUnexpected(this.#context.env.log, error, TesseraError),
    );
  }

  /** The key that {@link postNotice} has locked. */
  get notice(): Uint8Array | undefined {
    return this.#notice;
  }

  withdrawNotice(): void {
    if (this.#notice !== undefined) this.#unlock(this.#notice);
    this.#notice = undefined;
  }

  /** Releases the locks in the background, or leaves the queue. It is idempotent. */
  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.withdrawNotice();
    if (this.#startTs > 0n) this.#unlock(this.turnstile);
  }

  #unlock(key: Uint8Array): void {
    void this.#context.background.run('unlock', () => removeTicketLock(this.#context, key, this.#startTs));
  }
}
