/**
 * Runs a function in a transaction, and retries it after conflicts until it commits or the attempts are exhausted.
 * A retry waits for the other transactions of its client (`conflict-queues.ts`), or for those of all clients (`turns.ts`).
 * A transaction that loses on different keys also reserves them all (`reservation.ts`). In an embedded database, it also
 * runs again if its writes must wait for memory (`write-memory.ts`).
 */

import { equalBytes } from '@tessera/base';
import { backoffMs, sleep } from '@tessera/env';
import { AbortedError, InvalidArgumentError } from '../common/errors.ts';
import { checkArgument, FUNCTION } from '../common/option-check.ts';
import { BufferMemory } from '../common/write-memory.ts';
import type { Claim, Contender } from './conflict-queues.ts';
import type { Footprint, KeyReservation } from './reservation.ts';
import type { Transaction } from './transaction.ts';
import type { Line, Turn } from './turns.ts';
import type { TxnContext } from './txn-context.ts';
import { ReadConflictError, SnapshotTooOldError, TransactionError, WriteConflictError } from './txn-errors.ts';
import type { BeginOptions } from './txn-options.ts';

/** Options of `client.transaction`. */
export interface RunOptions extends BeginOptions {
  /** The maximum number of attempts, after which the last error is thrown. Default: 10. */
  readonly maxAttempts?: number;
  /** @internal A key or topic that the transaction will involve. If it is contended, even the first attempt waits. */
  readonly expectedKey?: Uint8Array | undefined;
  /** @internal Whether the transaction can avoid its rivals, and may thus run during their turns (`turn-share.ts`). */
  readonly sharesTurns?: boolean;
}

const DEFAULT_ATTEMPTS = 10;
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

export async function runTransaction<T>(
  context: TxnContext,
  begin: () => Promise<Transaction>,
  work: (txn: Transaction) => Promise<T>,
  options: RunOptions,
): Promise<T> {
  const { maxAttempts = DEFAULT_ATTEMPTS, expectedKey } = options;
  checkArgument('transaction', 'the first argument', work, FUNCTION);
  if (!(maxAttempts >= 1)) throw new InvalidArgumentError(`maxAttempts must be at least 1, not ${maxAttempts}`);
  const { conflicts, turns, env, router } = context;
  const contender = conflicts.contender();
  const memory = router.directStore && new BufferMemory(router.directStore);
  let retries: Retries | undefined;
  try {
    if (expectedKey !== undefined && !turns.isEmpty) {
      retries = new Retries(context, contender, options);
      await retries.waitIfContended(context.keys.storeKey(expectedKey));
    }
    for (let attempt = 1; ; attempt++) {
      const beganMs = env.clock.monotonicMs();
      const txn = await begin();
      const turn = retries?.turn;
      const mayGiveWay = attempt < maxAttempts && !txn.isPessimistic;
      const reservation = retries?.reservation;
      txn.takePart(turn, reservation, mayGiveWay);
      txn.reserveIn(memory);
      let obstacle: Obstacle | undefined;
      try {
        const result = await work(txn);
        if (memory?.isDenied === true && txn.state === 'active') throw memory.error();
        if (mayGiveWay && (turn ?? reservation) === undefined && txn.state === 'active')
          obstacle = queueAhead(context, txn, attempt);
        if (obstacle === undefined) {
          conflicts.noteCommit(reservation?.lockTs ?? txn.startTs);
          if (txn.state === 'active') await txn.commit();
          if (turn === undefined && txn.hasTopics) turns.sample(txn, env.clock.monotonicMs() - beganMs);
          return result;
        }
        await txn.rollback();
      } catch (error) {
        await txn.rollback();
        if (memory?.isDenied === true && txn.state === 'rolled back' && attempt < maxAttempts) {
          txn.discardWrites();
          retries?.endAttempt();
          await waitForMemory(context, memory, options);
          // Each wait doubles the reservation, so their number is limited without counting them.
          attempt--;
          continue;
        }
        const isRetryable = error instanceof TransactionError && (error.retryable || hasOutlivedHistory(txn, error));
        if (!isRetryable || attempt >= maxAttempts) throw error;
        obstacle = { kind: 'error', error };
      }
      retries ??= new Retries(context, contender, options);
      await retries.waitAfter(txn, obstacle, attempt, env.clock.monotonicMs() - beganMs);
    }
  } finally {
    retries?.endAttempt();
    contender.end();
    memory?.release();
  }
}

/** The error can also be that of an older snapshot which the callback reads, and which a retry would read again. */
function hasOutlivedHistory({ startTs, state }: Transaction, error: TransactionError): boolean {
  return (
    error instanceof SnapshotTooOldError && state === 'rolled back' && startTs < (error.details['safePoint'] as bigint)
  );
}

async function waitForMemory({ env, router, core }: TxnContext, memory: BufferMemory, options: RunOptions) {
  const { timeoutMs, signal } = router.limits(options);
  try {
    await memory.wait(env.clock, timeoutMs, AbortSignal.any(signal ? [signal, core.closed] : [core.closed]));
  } catch (error) {
    core.closed.throwIfAborted();
    throw error;
  }
}

/** Why an attempt did not commit. */
type Obstacle =
  | { readonly kind: 'error'; readonly error: TransactionError }
  | { readonly kind: 'line'; readonly line: Line }
  | { readonly kind: 'queue'; readonly claim: Claim };

/** HOT: returns the waiting transactions that `txn` must not overtake. */
function queueAhead({ conflicts, turns }: TxnContext, txn: Transaction, attempt: number): Obstacle | undefined {
  const line = turns.isEmpty || txn.isReadOnly ? undefined : turns.find((key) => txn.involves(key));
  if (line !== undefined) return { kind: 'line', line };
  // A transaction yields to the queue of its own client only on its first attempt.
  const claim = attempt > 1 || conflicts.isEmpty ? undefined : conflicts.contended(txn.bufferedWrites());
  return claim && { kind: 'queue', claim };
}

/** The waits between the attempts of one call. They reject with AbortedError only. */
class Retries {
  /** The turn of the next or current attempt. */
  turn: Turn | undefined;
  reservation: KeyReservation | undefined;
  readonly #context: TxnContext;
  readonly #contender: Contender;
  readonly #options: RunOptions;
  #previous: Transaction | undefined;
  /** The shortest attempt so far, which is the one that has waited least for other transactions. */
  #attemptMs = Number.POSITIVE_INFINITY;
  #lostTurns = 0;
  /** The distinct store keys on which attempts have lost, and which later attempts still involved. */
  #lostKeys: Uint8Array[] = [];
  /** What the next attempt reserves. Once it is set, all further attempts have a reservation. */
  #footprint: Footprint | undefined;

  constructor(context: TxnContext, contender: Contender, options: RunOptions) {
    this.#context = context;
    this.#contender = contender;
    this.#options = options;
  }

  get #mayShare(): boolean {
    return this.#options.sharesTurns === true && this.#lostTurns < LOST_SHARES_MAX;
  }

  async waitIfContended(storeKey: Uint8Array): Promise<void> {
    const line = this.#context.turns.find((key) => equalBytes(key, storeKey));
    this.turn = await line?.waitForTurn(0, this.#options, this.#mayShare).catch(aborted);
  }

  async waitAfter(txn: Transaction, obstacle: Obstacle, attempt: number, attemptMs: number): Promise<void> {
    const { turn } = this;
    this.endAttempt();
    if (obstacle.kind === 'error' && obstacle.error instanceof WriteConflictError) this.#noteLoss(txn, obstacle.error);
    this.#attemptMs = Math.min(this.#attemptMs, attemptMs);
    this.#contender.measure(attemptMs);
    await this.#wait(txn, obstacle, attempt, turn).catch(aborted);
    this.#previous = txn;
    if (this.#footprint === undefined) return;
    // Few applications need this module.
    const { KeyReservation } = await import('./reservation.ts');
    this.reservation = await KeyReservation.take(this.#context, this.#footprint, attemptMs, this.#options).catch(
      aborted,
    );
  }

  endAttempt(): void {
    this.reservation?.release();
    this.turn?.end();
    this.reservation = undefined;
    this.turn = undefined;
  }

  /** Decides whether the next attempt needs a reservation. It is of no use to one that involves other keys each time. */
  #noteLoss(txn: Transaction, error: WriteConflictError): void {
    if (txn.isPessimistic || txn.explicitTopic !== undefined || error.contendedKey !== undefined) return;
    const lostKey = this.#context.keys.storeKey(error.conflict.key);
    const isRead = error instanceof ReadConflictError;
    const earlier = this.#lostKeys.filter((key) => !equalBytes(key, lostKey) && (isRead || txn.involves(key)));
    this.#lostKeys = [...earlier, lostKey];
    if (earlier.length === 0 && this.#footprint === undefined) return;
    const footprint = txn.footprint();
    // The error can be that of another transaction, which the callback has passed on.
    if (footprint.keys.length === 0) return;
    const needed = footprint.keys.length >= LARGE_KEYS_MIN ? LOST_KEYS.large : LOST_KEYS.small;
    if (this.#footprint !== undefined || this.#lostKeys.length >= needed) this.#footprint = footprint;
  }

  #wait(txn: Transaction, obstacle: Obstacle, attempt: number, lostTurn: Turn | undefined): Promise<void> {
    if (obstacle.kind === 'line') return this.#waitInLine(obstacle.line);
    if (obstacle.kind === 'queue') return this.#waitInQueue(txn, obstacle.claim, this.#contender.slices);
    const { error } = obstacle;
    if (!(error instanceof WriteConflictError)) return this.#waitInQueue(txn, undefined, attempt);
    lostTurn?.share?.noteConflict();
    const { conflicts, turns, keys } = this.#context;
    const lostKey = keys.storeKey(error.conflict.key);
    if (error.contendedKey !== undefined) {
      const line = turns.open(error.contendedKey, lostKey);
      return line === undefined ? this.#waitInQueue(txn, undefined, attempt) : this.#waitInLine(line);
    }
    const claim = this.#contender.lose(error instanceof ReadConflictError ? error.queueKey : lostKey);
    // A single conflict is no reason to take turns. This transaction has lost before, and has waited.
    const hasWaited = lostTurn !== undefined || this.#contender.slices > 0;
    const hasRival = hasWaited && !txn.isPessimistic && !conflicts.isOwn(error.conflict.conflictStartTs);
    const key = hasRival ? this.#contendedKey(txn, error, lostKey) : undefined;
    const line = key && turns.open(key);
    if (line === undefined) return this.#waitInQueue(txn, claim, this.#contender.slices);
    if (lostTurn !== undefined) this.#lostTurns++;
    return this.#waitInLine(line, error instanceof ReadConflictError ? lostKey : key);
  }

  /** Returns the key or topic on which all rivals can agree, or undefined if the attempts had nothing in common. */
  #contendedKey(txn: Transaction, error: WriteConflictError, lostKey: Uint8Array): Uint8Array | undefined {
    if (error instanceof ReadConflictError) return error.queueKey;
    const previous = this.#previous;
    if (previous === undefined || previous.involves(lostKey)) return txn.explicitTopic ?? lostKey;
    const [topic] = txn.topics();
    if (topic !== undefined) return topic;
    // A store reports only one key of a conflict. A shared counter is among the keys that every attempt writes.
    const candidates: Uint8Array[] = [];
    for (const { key } of txn.bufferedWrites()) {
      if (previous.involves(key) && candidates.push(key) === CANDIDATES_MAX) break;
    }
    return candidates[this.#lostTurns % candidates.length];
  }

  /** With `notice`, the transaction has lost to a client that may not take turns yet. */
  async #waitInLine(line: Line, notice?: Uint8Array): Promise<void> {
    const { env, router } = this.#context;
    // The line orders the transactions of this client too.
    this.#contender.end();
    this.turn = await line.waitForTurn(this.#attemptMs, this.#options, this.#mayShare);
    if (notice === undefined || this.#footprint !== undefined) return;
    await this.turn.ticket?.postNotice(notice);
    if (this.#lostTurns === 0) return;
    await sleep(router.backoffs, backoffMs(PAUSE_IN_TURN, this.#lostTurns - 1, env.random), this.#options.signal);
  }

  async #waitInQueue(txn: Transaction, claim: Claim | undefined, losses: number): Promise<void> {
    const { env, router } = this.#context;
    const { signal } = this.#options;
    const contender = this.#contender;
    contender.backoffMs = losses > 0 ? backoffMs(PAUSE, losses - 1, env.random) : 0;
    if (claim !== undefined) await contender.waitForSlice(claim, signal, txn.bufferedWrites());
    if (losses > 0) await sleep(router.backoffs, contender.backoffMs, signal);
  }
}

function aborted(cause: unknown): never {
  throw new AbortedError('transaction was aborted', { cause });
}
