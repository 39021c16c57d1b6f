/**
 * Lets a transaction commit that keeps losing on different keys, as a large one does among many small writers. A turn
 * (`turns.ts`) cannot help it, because a turn stops only the writers of one key.
 *
 *   lockTs             startTs                                       commitTs
 *     |--- reserve ------|--- the callback runs ---|-- claim --|-- commit --|
 *
 *   1. Before the next attempt, a ticket posts a notice on every key that the last attempt involved. Other writers of
 *      those keys give way, and queue for the ticket's turnstile.
 *   2. The attempt takes its start timestamp afterward, so its snapshot has the last write of each reserved key.
 *   3. It *claims* the keys that it writes: the ticket locks them with `startTs` as the for-update timestamp.
 *   4. It commits as the ticket's pessimistic transaction, so the keys are never unlocked in between.
 *
 * Only the claim matters for correctness. A lock whose for-update timestamp is `startTs` proves that the key has no
 * later commit, which is what an optimistic prewrite checks. A reservation may therefore be partial, or be broken.
 */

import { assert, compareBytes, concatBytes, equalBytes, reportUnexpected, TesseraError } from '@tessera/base';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type ClientError, UndeterminedError } from '../common/errors.ts';
import { type CallTarget, type ContextExtra, MOVED, type Moved } from '../routing/call.ts';
import { KEY, keyedFanOut, runPieces, type StoreRange } from '../routing/fan-out.ts';
import { sortedDistinct } from '../routing/key-arguments.ts';
import type { CallOptions } from '../routing/router.ts';
import type { Reservable } from './footprint.ts';
import { type Lock, Locked, turnTaken } from './key-errors.ts';
import { unlockKeys } from './lock-resolver.ts';
import { MUTATION, type Mutation } from './mutations.ts';
import type { Operation } from './operation.ts';
import { Snapshot } from './snapshot.ts';
import { contendedKeyOf, Ticket } from './turn-ticket.ts';
import type { TxnContext } from './txn-context.ts';
import { KeyLockedError, WriteConflictError } from './txn-errors.ts';

const { Assertion, Op, PessimisticLockWakeUpMode } = kvrpcpb;

/** A reservation may last this many times as long as an attempt. The maximum is half of a writer's default timeout. */
const HOLD_FACTOR = 8;
const HOLD_MS_MIN = 1000;
const HOLD_MS_MAX = 10_000;
/** How long one request waits in the store for a lock, after which the client checks on its holder. */
const WAIT_MS = 100;
const NO_WAIT = -1;
/** Limits the keys that are reserved because a serializable transaction has scanned them. */
const SCANNED_KEYS_MAX = 100_000; // DRAWN: 3
/** Keeps the turnstile distinct from that of the first key, on which the same transaction may have a turn. */
const TOPIC_SUFFIX = Uint8Array.of(0x00, 0xfe);

/** What {@link KeyReservation.claim} needs to know about the attempt. */
export interface Claimant {
  readonly startTs: bigint;
  readonly primary: Uint8Array;
  readonly extra: ContextExtra | undefined;
  /** Whether the claim fails instead of waiting when another client has its turn on a key. */
  readonly mayGiveWay: boolean;
}

export class KeyReservation {
  readonly #context: TxnContext;
  readonly #ticket: Ticket;
  /** The TTL of the locks, counted from {@link lockTs}. */
  #ttlMs: number;
  /** Every key that may have been locked. */
  #keys: readonly Uint8Array[] = [];

  private constructor(context: TxnContext, firstKey: Uint8Array, holdMs: number) {
    this.#context = context;
    this.#ticket = new Ticket(context, concatBytes(firstKey, TOPIC_SUFFIX), { holdMs, waitMs: WAIT_MS });
    this.#ttlMs = holdMs;
  }

  /** Reserves as many keys as it can for an attempt of about `attemptMs`. Returns undefined if it has no ticket. */
  static async take(
    context: TxnContext,
    reservable: Reservable,
    attemptMs: number,
    { signal, timeoutMs }: CallOptions,
  ): Promise<KeyReservation | undefined> {
    const holdMs = Math.ceil(Math.min(Math.max(HOLD_MS_MIN, HOLD_FACTOR * attemptMs), HOLD_MS_MAX));
    const firstKey = reservable.keys.reduce((a, b) => (compareBytes(a, b) <= 0 ? a : b));
    const reservation = new KeyReservation(context, firstKey, holdMs);
    if ((await reservation.#ticket.grantedWithin(timeoutMs, signal)) === undefined) return undefined;
    reservation.#ttlMs += context.core.clock.ageMs(reservation.lockTs);
    const operation = context.operation('reserve', { timeoutMs: Math.ceil(holdMs / 2), ...(signal && { signal }) });
    await reservation
      .#reserve(reservable, operation)
      .catch((error: unknown) => reportUnexpected(context.env.log, error, TesseraError));
    return reservation;
  }

  /** The start timestamp in the locks and commit records of the attempt. */
  get lockTs(): bigint {
    return this.#ticket.startTs;
  }

  async #reserve({ keys, ranges }: Reservable, operation: Operation): Promise<void> {
    this.#keys = sortedDistinct([...keys, ...(await this.#keysIn(ranges, operation))]);
    const fanOut = keyedFanOut(this.#context.route, 'reserve', KEY, (items, place, limits) =>
      this.#reservePiece(items, place, operation.with(limits)),
    );
    await runPieces(fanOut, await fanOut.cut(this.#keys, operation.limits), operation.limits);
  }

  async #keysIn(ranges: readonly StoreRange[], { leftMs }: Operation): Promise<Uint8Array[]> {
    const snapshot = new Snapshot(this.#context, this.lockTs, undefined, undefined);
    const options = { keyOnly: true, timeoutMs: Math.ceil(leftMs) };
    const found: Uint8Array[] = [];
    for (const range of ranges) {
      for await (const { pairs } of snapshot.steps(range, options, SCANNED_KEYS_MAX)) {
        for (const { key } of pairs)
          if (found.push(this.#context.keys.storeKey(key)) === SCANNED_KEYS_MAX) return found;
      }
    }
    return found;
  }

  /**
   * A request for several keys fails if any of them is being written, so it is halved until it succeeds. A request for
   * one key waits in the store, and cannot be overtaken.
   */
  async #reservePiece(
    keys: readonly Uint8Array[],
    place: CallTarget,
    operation: Operation,
  ): Promise<Moved | undefined> {
    const { router, commands, resolver } = this.#context;
    const mutations = keys.map((key) => ({ op: Op.PessimisticLock, key }));
    const fair = { waitTimeout: WAIT_MS, wakeUpMode: PessimisticLockWakeUpMode.WakeUpModeForceLock };
    for (;;) {
      const forUpdateTs = await this.#context.timestamp(operation);
      const request = { ...this.#request(forUpdateTs), mutations, ...(keys.length === 1 && fair) };
      const output = await router.run(commands.pessimisticLock, request, place, operation.limits).catch((error) => {
        if (error instanceof WriteConflictError) return error;
        throw error;
      });
      if (output === MOVED) return MOVED;
      const [lock] = output instanceof Locked ? output.locks : [];
      if (lock === undefined && !(output instanceof WriteConflictError)) return undefined;
      if (lock !== undefined && contendedKeyOf(lock) !== undefined) {
        // Of two reservations, the younger one waits and the older one takes the keys, so they cannot deadlock.
        const isLeftOver = equalBytes(lock.primary, this.#ticket.turnstile);
        const waits = lock.startTs < this.lockTs && !isLeftOver && (await resolver.resolve([lock], operation)) > 0;
        if (waits) await operation.pause('txnLockFast', 'a key is reserved');
        else await unlockKeys(this.#context, keys, lock.startTs, operation.limits);
      } else if (keys.length > 1) {
        const halves = [keys.slice(0, keys.length >>> 1), keys.slice(keys.length >>> 1)];
        const outputs = await Promise.all(halves.map((half) => this.#reservePiece(half, place, operation)));
        return outputs.find((one) => one === MOVED);
      } else {
        if (lock !== undefined) await resolver.resolve([lock], operation);
        await operation.pause('txnLockFast', 'a key is locked');
      }
    }
  }

  /**
   * Locks the keys of an optimistic commit, and returns the mutations of the equivalent pessimistic one. Rejects as the
   * optimistic prewrite would, if a key has changed since `startTs` or a new key exists.
   */
  async claim(mutations: readonly Mutation[], claimant: Claimant, operation: Operation): Promise<Mutation[]> {
    const { startTs, primary, extra } = claimant;
    assert(this.lockTs < startTs, 'an attempt begins after its reservation');
    this.#keys = [...this.#keys, ...mutations.map(({ key }) => key)];
    const fanOut = keyedFanOut({ ...this.#context.route, extra }, 'commit', MUTATION, (items, place, limits) =>
      this.#claimPiece(items, place, claimant, operation.with(limits)),
    );
    try {
      // The primary key's lock stops being a notice, so a writer would wait for it instead of giving way.
      for (const isPrimary of [false, true]) {
        const part = mutations.filter(({ key }) => equalBytes(key, primary) === isPrimary);
        if (part.length > 0) await runPieces(fanOut, await fanOut.cut(part, operation.limits), operation.limits);
      }
    } catch (error) {
      // A lock request whose response was lost has committed nothing.
      throw error instanceof UndeterminedError ? error.cause : error;
    }
    // A delayed request of the reservation can lock a key above `startTs`. The prewrite rejects such a lock.
    return mutations.map((mutation) => ({
      ...mutation,
      op: mutation.op === Op.CheckNotExists ? Op.Lock : mutation.op,
      isLocked: true,
      lockedAt: startTs,
    }));
  }

  async #claimPiece(
    items: readonly Mutation[],
    place: CallTarget,
    { startTs, primary, mayGiveWay }: Claimant,
    operation: Operation,
  ): Promise<Moved | undefined> {
    const { router, commands, resolver, keys } = this.#context;
    const mutations = items.map(({ op, key }) => ({
      op: Op.PessimisticLock,
      key,
      assertion: op === Op.Insert || op === Op.CheckNotExists ? Assertion.NotExist : Assertion.None,
    }));
    // Readers of a prewritten key check the lock of the primary key, and expect it to name itself.
    const ownPrimary = items.some(({ key }) => equalBytes(key, primary)) && { primaryLock: primary };
    for (;;) {
      const request = { ...this.#request(startTs), mutations, ...ownPrimary };
      const output = await router.run(commands.pessimisticLock, request, place, operation.limits);
      if (!(output instanceof Locked)) return output === MOVED ? MOVED : undefined;
      const [lock] = output.locks as [Lock];
      const waitMs = await resolver.resolve(output.locks, operation);
      const contendedKey = waitMs > 0 && mayGiveWay ? contendedKeyOf(lock) : undefined;
      if (contendedKey !== undefined) throw turnTaken(keys.userKey(lock.key), startTs, lock.startTs, contendedKey);
      const late = (): ClientError => new KeyLockedError('commit', keys.userKey(lock.key), lock.startTs);
      await operation.pause('txnLockFast', 'a key is locked', late);
    }
  }

  #request(forUpdateTs: bigint): Omit<kvrpcpb.PessimisticLockRequestInit, 'context'> {
    return {
      primaryLock: this.#ticket.turnstile,
      startVersion: this.lockTs,
      forUpdateTs,
      lockTtl: this.#ttlMs,
      // Every wait is short, so it needs no deadlock detection.
      isFirstLock: true,
      waitTimeout: NO_WAIT,
    };
  }

  /** Releases the locks that the commit has not replaced, and then the turnstile, in the background. */
  release(): void {
    const { limits } = this.#context.operation('unlock', {});
    void this.#context.background.run('unlock', () =>
      unlockKeys(this.#context, this.#keys, this.lockTs, limits).finally(() => this.#ticket.release()),
    );
  }
}
