/**
 * Decides when the attempts of one `client.transaction` call run. It holds all contention state of that call, and
 * escalates with its losses:
 *
 *   a conflict                    it queues behind the older transactions of its client (`conflict-queues.ts`)
 *   again, with another client    it takes turns with that client (`turns.ts`)
 *   again, on other keys          it reserves all its keys (`reservation.ts`)
 *
 * None of this affects correctness, so every wait for another transaction has a time limit. A transaction that a callback
 * starts never yields before it has lost, because the attempt that it would yield to may be waiting for that callback.
 */

import { equalBytes } from '@tessera/base';
import { backoffMs, sleep } from '@tessera/env';
import type { RunningCall } from '../common/call-order.ts';
import { isInCallbackOf, runCallback } from '../common/callback-context.ts';
import { AbortedError } from '../common/errors.ts';
import type { CallOptions } from '../routing/router.ts';
import type { CommitPlan } from './committer.ts';
import type { Claim, QueueMember } from './conflict-queues.ts';
import { Footprint, type Reservable } from './footprint.ts';
import { Heartbeat } from './heartbeat.ts';
import type { Operation } from './operation.ts';
import type { KeyReservation } from './reservation.ts';
import type { Supervisor, Transaction } from './transaction.ts';
import type { TurnShare } from './turn-share.ts';
import type { Line, Turn } from './turns.ts';
import type { TxnContext } from './txn-context.ts';
import { ReadConflictError, type TransactionError, WriteConflictError } from './txn-errors.ts';

/** See `RunOptions`. */
interface ContentionOptions extends CallOptions {
  readonly expectedKey?: Uint8Array | undefined;
  readonly sharesTurns?: boolean;
  readonly call?: Pick<RunningCall, 'noteBlocked'> | undefined;
}

/** Why an attempt did not commit. */
export type Obstacle =
  | { readonly kind: 'error'; readonly error: TransactionError }
  | { readonly kind: 'line'; readonly line: Line }
  | { readonly kind: 'queue'; readonly claim: Claim };

/** The backoff lets the winner finish, so that the losers do not all conflict with each other again. */
const PAUSE = { baseMs: 2, capMs: 500, jitter: 'equal' } as const;
/** A transaction that lost in its turn holds the next one for this long, so that the winner's sampling finds it. */
const PAUSE_IN_TURN = { baseMs: 4, capMs: 64, jitter: 'equal' } as const;
/** A transaction that has lost this many shared turns waits for one of its own. */
const LOST_SHARES_MAX = 5; // DRAWN: 1
/** Bounds the search for the key on which a large transaction keeps losing. */
const CANDIDATES_MAX = 256; // DRAWN: 2
/** A transaction reserves its keys after it has lost on this many of them. Attempts of a large one are more expensive. */
const LOST_KEYS = { large: 2, small: 3 } as const;
const LARGE_KEYS_MIN = 64; // DRAWN: 1, 3

export class Contender implements Supervisor {
  readonly #context: TxnContext;
  readonly #options: ContentionOptions;
  readonly #member: QueueMember;
  readonly #isNested: boolean;
  /** Whether the current attempt may be retried in favor of transactions that are waiting. */
  #mayGiveWay = false;
  /** The turn and the reservation of the next or current attempt. */
  #turn: Turn | undefined;
  #reservation: KeyReservation | undefined;
  /** Renews the locks of a commit that has a reservation. */
  #heartbeat: Heartbeat | undefined;
  #topic: Uint8Array | undefined;
  #previous: Footprint | undefined;
  /** The shortest attempt so far, which is the one that has waited least for other transactions. */
  #attemptMs = Number.POSITIVE_INFINITY;
  #lostTurns = 0;
  /** The distinct store keys on which attempts have lost, and which later attempts still involved. */
  #lostKeys: Uint8Array[] = [];
  /** What the next attempt reserves. Once it is set, all further attempts have a reservation. */
  #reservable: Reservable | undefined;

  constructor(context: TxnContext, options: ContentionOptions) {
    this.#context = context;
    this.#options = options;
    this.#member = context.conflicts.newMember();
    this.#isNested = isInCallbackOf(context);
  }

  get #mayShare(): boolean {
    return this.#options.sharesTurns === true && this.#lostTurns < LOST_SHARES_MAX;
  }

  noteBlocked(): void {
    this.#options.call?.noteBlocked();
  }

  /** Names what the transaction contends for, if its rivals lose on other keys each time. */
  contendFor(topic: Uint8Array): TurnShare | undefined {
    this.#topic ??= this.#context.keys.storeKey(topic);
    return this.#turn?.share;
  }

  /** HOT: returns undefined if the first attempt may run at once. The promise rejects with AbortedError only. */
  waitForFirstAttempt(): Promise<void> | undefined {
    const { turns, keys } = this.#context;
    const { expectedKey } = this.#options;
    if (expectedKey === undefined || turns.isEmpty || this.#isNested) return undefined;
    const storeKey = keys.storeKey(expectedKey);
    const line = turns.find((key) => equalBytes(key, storeKey));
    if (line === undefined) return undefined;
    this.noteBlocked();
    return line.waitForTurn(0, this.#options, this.#mayShare).then((turn) => void (this.#turn = turn), aborted);
  }

  /** Runs the callback of an attempt. If other transactions wait for it, those that it starts are recognized as nested. */
  runAttempt<T>(txn: Transaction, work: (txn: Transaction) => Promise<T>, isLast: boolean): T | Promise<T> {
    this.#mayGiveWay = !isLast && !txn.isPessimistic;
    const isAwaited = this.#previous !== undefined || this.#turn !== undefined;
    return isAwaited ? runCallback(this.#context, () => work(txn)) : work(txn);
  }

  /** HOT: returns the waiting transactions that `txn` must not overtake. */
  queueAhead(txn: Transaction): Obstacle | undefined {
    const { conflicts, turns } = this.#context;
    if (conflicts.isEmpty && turns.isEmpty) return undefined;
    if (!this.#mayGiveWay || this.#isNested || (this.#turn ?? this.#reservation) !== undefined) return undefined;
    const footprint = new Footprint(txn, this.#topic);
    const line = footprint.isReadOnly ? undefined : turns.find((key) => footprint.involves(key));
    if (line !== undefined) return { kind: 'line', line };
    // A transaction yields to the queue of its own client only on its first attempt.
    const claim = this.#previous === undefined ? conflicts.contended(footprint.writes()) : undefined;
    return claim && { kind: 'queue', claim };
  }

  /** With a reservation, this converts an optimistic commit to a pessimistic one of the reservation's transaction. */
  prepareCommit(plan: CommitPlan, operation: Operation): CommitPlan | Promise<CommitPlan> {
    const reservation = this.#reservation;
    this.#context.conflicts.noteCommit(reservation?.lockTs ?? plan.startTs);
    plan.rivalry = { turn: this.#turn, mayGiveWay: this.#mayGiveWay };
    if (reservation === undefined) return plan;
    const claimant = { ...plan, mayGiveWay: this.#mayGiveWay };
    return reservation.claim(plan.mutations, claimant, operation).then((mutations) => {
      const heartbeat = (this.#heartbeat = new Heartbeat(this.#context, reservation.lockTs));
      return { ...plan, startTs: reservation.lockTs, forUpdateTs: plan.startTs, mutations, heartbeat };
    });
  }

  /** HOT: the winner of a topic gets no conflicts, so it checks whether other clients take turns on it. */
  noteCommitted(txn: Transaction, beganMs: number): void {
    if (this.#turn !== undefined || (this.#topic === undefined && txn.accesses.reads?.hasRanges !== true)) return;
    const { turns, env } = this.#context;
    const footprint = new Footprint(txn, this.#topic);
    if (!footprint.isReadOnly) turns.sample(footprint, env.clock.monotonicMs() - beganMs);
  }

  /** Waits until the next attempt may run. Rejects with AbortedError only. */
  async waitAfter(attempted: Transaction, obstacle: Obstacle, attempt: number, attemptMs: number): Promise<void> {
    const [txn, turn] = [new Footprint(attempted, this.#topic), this.#turn];
    if (attempt > 1 || hasRival(obstacle)) this.noteBlocked();
    this.endAttempt();
    if (obstacle.kind === 'error' && obstacle.error instanceof WriteConflictError) this.#noteLoss(txn, obstacle.error);
    this.#attemptMs = Math.min(this.#attemptMs, attemptMs);
    this.#member.measure(attemptMs);
    await this.#wait(txn, obstacle, attempt, turn).catch(aborted);
    this.#previous = txn;
    if (this.#reservable === undefined) return;
    // Few applications need this module.
    const { KeyReservation } = await import('./reservation.ts');
    this.#reservation = await KeyReservation.take(this.#context, this.#reservable, attemptMs, this.#options).catch(
      aborted,
    );
  }

  /** Releases what the last attempt has held, and leaves the queues. */
  end(): void {
    this.endAttempt();
    this.#member.end();
  }

  endAttempt(): void {
    this.#heartbeat?.stop();
    this.#reservation?.release();
    this.#turn?.end();
    this.#reservation = undefined;
    this.#turn = undefined;
  }

  /** Decides whether the next attempt needs a reservation. It is of no use to one that involves other keys each time. */
  #noteLoss(txn: Footprint, error: WriteConflictError): void {
    if (txn.isPessimistic || txn.explicitTopic !== undefined || error.contendedKey !== undefined) return;
    const lostKey = this.#context.keys.storeKey(error.conflict.key);
    const isRead = error instanceof ReadConflictError;
    const earlier = this.#lostKeys.filter((key) => !equalBytes(key, lostKey) && (isRead || txn.involves(key)));
    this.#lostKeys = [...earlier, lostKey];
    if (earlier.length === 0 && this.#reservable === undefined) return;
    const reservable = txn.reservable();
    // The error can be that of another transaction, which the callback has passed on.
    if (reservable.keys.length === 0) return;
    const needed = reservable.keys.length >= LARGE_KEYS_MIN ? LOST_KEYS.large : LOST_KEYS.small;
    if (this.#reservable !== undefined || this.#lostKeys.length >= needed) this.#reservable = reservable;
  }

  #wait(txn: Footprint, obstacle: Obstacle, attempt: number, lostTurn: Turn | undefined): Promise<void> {
    if (obstacle.kind === 'line') return this.#waitInLine(obstacle.line);
    if (obstacle.kind === 'queue') return this.#waitInQueue(txn, obstacle.claim, this.#member.slices);
    const { error } = obstacle;
    if (!(error instanceof WriteConflictError)) return this.#waitInQueue(txn, undefined, attempt);
    lostTurn?.share?.noteConflict();
    const { conflicts, turns, keys } = this.#context;
    const lostKey = keys.storeKey(error.conflict.key);
    if (error.contendedKey !== undefined) {
      const line = turns.open(error.contendedKey, lostKey);
      return line === undefined ? this.#waitInQueue(txn, undefined, attempt) : this.#waitInLine(line);
    }
    const claim = this.#member.lose(error instanceof ReadConflictError ? error.queueKey : lostKey);
    // A single conflict is no reason to take turns. This transaction has lost before, and has waited.
    const hasWaited = lostTurn !== undefined || this.#member.slices > 0;
    const isForeign = hasWaited && !txn.isPessimistic && !conflicts.isOwn(error.conflict.conflictStartTs);
    const key = isForeign ? this.#contendedKey(txn, error, lostKey) : undefined;
    const line = key && turns.open(key);
    if (line === undefined) return this.#waitInQueue(txn, claim, this.#member.slices);
    if (lostTurn !== undefined) this.#lostTurns++;
    return this.#waitInLine(line, error instanceof ReadConflictError ? lostKey : key);
  }

  /** Returns the key or topic on which all rivals can agree, or undefined if the attempts had nothing in common. */
  #contendedKey(txn: Footprint, error: WriteConflictError, lostKey: Uint8Array): Uint8Array | undefined {
    if (error instanceof ReadConflictError) return error.queueKey;
    const previous = this.#previous;
    if (previous === undefined || previous.involves(lostKey)) return txn.explicitTopic ?? lostKey;
    const [topic] = txn.topics();
    if (topic !== undefined) return topic;
    // A store reports only one key of a conflict. A shared counter is among the keys that every attempt writes.
    const candidates: Uint8Array[] = [];
    for (const { key } of txn.writes()) {
      if (previous.involves(key) && candidates.push(key) === CANDIDATES_MAX) break;
    }
    return candidates[this.#lostTurns % candidates.length];
  }

  /** With `notice`, the transaction has lost to a client that may not take turns yet. */
  async #waitInLine(line: Line, notice?: Uint8Array): Promise<void> {
    const { env, router } = this.#context;
    // The line orders the transactions of this client too.
    this.#member.end();
    this.#turn = await line.waitForTurn(this.#attemptMs, this.#options, this.#mayShare);
    if (notice === undefined || this.#reservable !== undefined) return;
    await this.#turn.ticket?.postNotice(notice);
    if (this.#lostTurns === 0) return;
    await sleep(router.backoffs, backoffMs(PAUSE_IN_TURN, this.#lostTurns - 1, env.random), this.#options.signal);
  }

  async #waitInQueue(txn: Footprint, claim: Claim | undefined, losses: number): Promise<void> {
    const { env, router } = this.#context;
    const { signal } = this.#options;
    const member = this.#member;
    member.backoffMs = losses > 0 ? backoffMs(PAUSE, losses - 1, env.random) : 0;
    if (claim !== undefined) await member.waitForSlice(claim, signal, txn.writes());
    if (losses > 0) await sleep(router.backoffs, member.backoffMs, signal);
  }
}

/** An attempt that has failed by a fault alone, such as a lost response, runs again without waiting for anything. */
function hasRival(obstacle: Obstacle): boolean {
  if (obstacle.kind !== 'error') return true;
  return obstacle.error instanceof WriteConflictError && obstacle.error.conflict.reason !== 'SelfRolledBack';
}

function aborted(cause: unknown): never {
  throw new AbortedError('transaction was aborted', { cause });
}
