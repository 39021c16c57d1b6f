/**
 * The contention manager of one `client.transaction` call. It decides when the attempts run, and escalates with their losses:
 *
 *   a conflict                    it waits for latches on its keys, behind the older transactions of its client
 *   again, with another client    it also waits for the advisory lock of the key (`hot-keys.ts`)
 *   again, on other keys          it locks all its keys in the stores (`pessimistic-retry.ts`)
 *   again, on a new key in a range  it also fences the ranges that it reads
 *
 * A new transaction gives way to the holders of those latches and locks instead of committing. None of this affects
 * correctness, so each is held only for a lease. A transaction that a callback starts does not give way to its own client,
 * because the holder may be waiting for that callback.
 */

import { compareBytes, equalBytes, fromLatin1, type KeySpan, prefixEnd } from '@tessera/base';
import { backoffMs, sleep } from '@tessera/env';
import { isInCallbackOf, runCallback } from '../common/callback-context.ts';
import { AbortedError } from '../common/errors.ts';
import { AdvisoryLock, advisoryKeyOf, removeLock } from './advisory-lock.ts';
import type { CommitPlan, Supervisor } from './committer.ts';
import { Footprint } from './footprint.ts';
import type { HotKey } from './hot-keys.ts';
import { advisoryConflict, type Lock, lockConflict } from './key-errors.ts';
import type { Mutation } from './mutations.ts';
import type { Operation } from './operation.ts';
import type { PessimisticRetry } from './pessimistic-retry.ts';
import type { Transaction } from './transaction.ts';
import type { TxnContext } from './txn-context.ts';
import { ReadConflictError, type TransactionError, WriteConflictError } from './txn-errors.ts';
import type { RunOptions } from './txn-options.ts';
import { WorkSpreader } from './work-spreader.ts';

/** The backoff lets the winner finish, so that the losers do not all conflict with each other again. */
const BACKOFF = { baseMs: 2, capMs: 500, jitter: 'equal' } as const;
/** A transaction that lost under an advisory lock holds the next one for this long, so that the winner's sampling finds it. */
const BACKOFF_UNDER_LOCK = { baseMs: 4, capMs: 64, jitter: 'equal' } as const;
/** The lease of latches is twice the last attempt, within these limits. The minimum covers a transaction of a few calls. */
const LATCH_LEASE_MS_MIN = 50; // DRAWN: 2
const LATCH_LEASE_MS_MAX = 2000;
/** Bounds the cost of latching a large transaction, and of the search for the key on which it keeps losing. */
const LATCHED_KEYS_MAX = 256; // DRAWN: 2
/** Fewer conflicts than this may be chance, and do not justify a latch on the common prefix of their keys. */
const PREFIX_LOSSES = 3; // DRAWN: 1
/** A transaction that has lost this often concurrently with a peer waits for the lock. */
const SPREAD_LOSSES_MAX = 5; // DRAWN: 1
/** A transaction locks all its keys after it has lost on this many of them. Attempts of a large one are more expensive. */
const LOST_KEYS = { large: 2, small: 3 } as const;
/** It also does so after this many losses under the advisory lock, which pessimistic transactions and TiKV's clients ignore. */
const LOSSES_UNDER_LOCK_MAX = 3;
const LARGE_KEYS_MIN = 64; // DRAWN: 1, 3

export class ContentionManager implements Supervisor {
  /** Whether the attempt is optimistic and may be retried in favor of other transactions. */
  mayGiveWay = false;
  readonly #context: TxnContext;
  readonly #options: RunOptions;
  /** The position among the latches, which is that of the first attempt. */
  readonly #position: number;
  readonly #isNested: boolean;
  /** What the next or current attempt holds, and the functions that release its latch and its advisory lock. */
  #hot: { readonly key: HotKey; readonly grant: AdvisoryLock | WorkSpreader | undefined; sinceMs: number } | undefined;
  #retry: PessimisticRetry | undefined;
  readonly #releases: (() => void)[] = [];
  #namedKey: Uint8Array | undefined;
  #previous: Footprint | undefined;
  /** The shortest attempt so far, which is the one that has waited least for other transactions. */
  #attemptMs = Number.POSITIVE_INFINITY;
  #latchWaits = 0;
  #lossesUnderLock = 0;
  /** The store key of each conflict, and the distinct ones among them that later attempts still involved. */
  readonly #losses: Uint8Array[] = [];
  #lostKeys: Uint8Array[] = [];
  /** What the next attempt locks. Once it is set, all further attempts are pessimistic. */
  #toLock: Footprint | undefined;
  /** Set when an attempt has lost although it had locked the keys that existed. */
  #fencesRanges = false;
  /** The lock that has last blocked a prewrite. */
  #blockingLock: Lock | undefined;

  constructor(context: TxnContext, options: RunOptions) {
    this.#context = context;
    this.#options = options;
    this.#position = ++context.contention.lastPosition;
    this.#isNested = isInCallbackOf(context);
  }

  get #lock(): AdvisoryLock | undefined {
    return this.#hot?.grant instanceof AdvisoryLock ? this.#hot.grant : undefined;
  }

  noteBlocked(): void {
    this.#options.call?.noteBlocked();
  }

  /** Names the key that the transaction contends for, if it conflicts on another one each time. */
  contendFor(key: Uint8Array): WorkSpreader | undefined {
    this.#namedKey ??= this.#context.keys.storeKey(key);
    return this.#hot?.grant instanceof WorkSpreader ? this.#hot.grant : undefined;
  }

  // An attempt

  /** HOT: returns undefined if the first attempt may run at once. The promise rejects with AbortedError only. */
  waitForFirstAttempt(): Promise<void> | undefined {
    const { contention, keys } = this.#context;
    const { expectedKey } = this.#options;
    if (expectedKey === undefined || !contention.hasHotKeys || this.#isNested) return undefined;
    const hot = contention.findHot((key) => equalBytes(key, keys.storeKey(expectedKey)));
    if (hot === undefined) return undefined;
    this.noteBlocked();
    return this.#waitForLock(hot, 0).catch(aborted);
  }

  /** Runs the callback of an attempt. If other transactions wait for it, those that it starts are recognized as nested. */
  runAttempt<T>(txn: Transaction, work: (txn: Transaction) => Promise<T>, isLast: boolean): T | Promise<T> {
    this.mayGiveWay = !isLast && !txn.isPessimistic;
    const isAwaited = this.#previous !== undefined || this.#hot !== undefined;
    return isAwaited ? runCallback(this.#context, () => work(txn)) : work(txn);
  }

  /** HOT: whether the commit of `txn` would overtake waiting transactions. It gives way to latches only once. */
  mustGiveWay(txn: Transaction): boolean {
    const { contention } = this.#context;
    if (!contention.latches.hasWrites && !contention.hasHotKeys) return false;
    if (!this.mayGiveWay || this.#isNested || (this.#hot ?? this.#retry) !== undefined) return false;
    const footprint = new Footprint(txn, this.#namedKey);
    if (footprint.isReadOnly) return false;
    if (contention.findHot((key) => footprint.involves(key)) !== undefined) return true;
    return this.#previous === undefined && contention.latches.writeOf(footprint.writtenKeys(), 0) !== undefined;
  }

  prepareCommit(plan: CommitPlan, operation: Operation): CommitPlan | Promise<CommitPlan> {
    this.#context.contention.noteCommit(this.#retry?.lockTs ?? plan.startTs);
    return this.#retry?.convert(plan, this.mayGiveWay, operation) ?? plan;
  }

  /** The prewrite directly follows the release, so that hardly any other writer can come between them. */
  beforePrewrite(mutations: readonly Mutation[]): void {
    this.#lock?.releaseIntent(mutations);
  }

  /** An intent lock of the advisory lock that this attempt holds is left over from an earlier holder. */
  async resolveAdvisory(locks: readonly Lock[], startTs: bigint): Promise<boolean> {
    for (const lock of locks) {
      const key = advisoryKeyOf(lock);
      if (key !== undefined && this.#lock !== undefined && equalBytes(lock.primary, this.#lock.primary)) {
        await removeLock(this.#context, lock);
        return true;
      }
      if (key !== undefined && this.mayGiveWay) throw advisoryConflict(this.#context.keys, lock, startTs, key);
    }
    // Pessimistic transactions hand a key on in the store's queue, where a prewrite has no place.
    const [earlier, [lock]] = [this.#blockingLock, locks];
    this.#blockingLock = lock;
    const isHandedOn = lock?.isPessimistic && earlier?.isPessimistic && earlier.startTs !== lock.startTs;
    if (isHandedOn && this.mayGiveWay && equalBytes(earlier.key, lock.key))
      throw lockConflict(this.#context.keys, lock, startTs);
    return false;
  }

  /** HOT: no intent lock stops a winner that writes another key each time, so it checks for the advisory lock. */
  noteCommitted(txn: Transaction, beganMs: number): void {
    if (this.#hot !== undefined || (this.#namedKey === undefined && !txn.accesses.reads?.ranges.length)) return;
    const { contention, env } = this.#context;
    const { isReadOnly, rangeKeys } = new Footprint(txn, this.#namedKey);
    if (!isReadOnly) contention.sample(rangeKeys, txn.startTs, env.clock.monotonicMs() - beganMs);
  }

  /** Releases what the attempt holds. */
  endAttempt(): void {
    const hot = this.#hot;
    if (hot !== undefined && this.#releases.length > 0)
      hot.key.noteAttempt(this.#context.env.clock.monotonicMs() - hot.sinceMs, true);
    this.#retry?.release();
    this.#endLease();
    this.#hot = this.#retry = undefined;
  }

  #endLease(): void {
    while (this.#releases.length > 0) this.#releases.pop()?.();
  }

  // Between attempts

  /** Waits until the next attempt may run. Without an `error`, the last one has given way. Rejects with AbortedError only. */
  async waitAfter(txn: Transaction, error: TransactionError | undefined, attempt: number, ms: number): Promise<void> {
    const footprint = new Footprint(txn, this.#namedKey);
    const conflict = error instanceof WriteConflictError ? error : undefined;
    // An attempt that has failed by a fault alone, such as a lost response, runs again without waiting for anything.
    const isFault = error !== undefined && (conflict === undefined || conflict.conflict.reason === 'SelfRolledBack');
    if (attempt > 1 || !isFault) this.noteBlocked();
    const held = this.#hot;
    this.#fencesRanges ||= this.#retry !== undefined && error instanceof ReadConflictError;
    this.endAttempt();
    this.#attemptMs = Math.min(this.#attemptMs, ms);
    if (conflict !== undefined && held?.grant instanceof WorkSpreader) held.grant.noteConflict();
    const { contention, keys, env, router } = this.#context;
    try {
      const lostKey = conflict && keys.storeKey(conflict.conflict.key);
      const hot =
        error === undefined
          ? contention.findHot((key) => footprint.involves(key))
          : conflict?.advisoryKey && contention.markHot(conflict.advisoryKey, lostKey);
      if (hot !== undefined) await this.#waitForLock(hot, this.#attemptMs);
      else if (error === undefined) await this.#waitForLatch(footprint, [], ms);
      else if (conflict !== undefined && lostKey !== undefined && conflict.advisoryKey === undefined)
        await this.#waitAfterLoss(footprint, conflict, lostKey, held?.key.key, ms);
      else await sleep(router.backoffs, backoffMs(BACKOFF, attempt - 1, env.random), this.#options.signal);
      this.#previous = footprint;
      if (this.#toLock === undefined) return;
      // Few applications need this module.
      const { PessimisticRetry } = await import('./pessimistic-retry.ts');
      this.#retry = await PessimisticRetry.lock(this.#context, this.#toLock, ms, this.#options);
      if (this.#fencesRanges) await this.#retry?.fence(this.#toLock.ranges, this.#options);
    } catch (cause) {
      aborted(cause);
    }
  }

  async #waitAfterLoss(
    txn: Footprint,
    error: WriteConflictError,
    lostKey: Uint8Array,
    heldKey: Uint8Array | undefined,
    ms: number,
  ): Promise<void> {
    const { contention, env, router } = this.#context;
    const wasHot = heldKey !== undefined;
    const readKey = error instanceof ReadConflictError ? error.queueKey : undefined;
    this.#losses.push(readKey ?? lostKey);
    if (!txn.isPessimistic && this.#namedKey === undefined) this.#noteLostKey(txn, lostKey, readKey !== undefined);
    // A single conflict is no reason for an advisory lock. This transaction has lost before, and has waited.
    const hasWaited = wasHot || this.#latchWaits > 0;
    const isForeign = hasWaited && !txn.isPessimistic && !contention.isOwn(error.conflict.conflictStartTs);
    // Rivals that read what the others write may hold the locks of different keys. They agree on the smallest one.
    const keepsKey = wasHot && readKey !== undefined && compareBytes(heldKey, readKey) < 0 && txn.involves(heldKey);
    const key = isForeign ? (keepsKey ? heldKey : (readKey ?? this.#commonKey(txn, lostKey))) : undefined;
    const hot = key && contention.markHot(key);
    if (hot === undefined) return await this.#waitForLatch(txn, [this.#lostSpan()], ms);
    if (wasHot) this.#lossesUnderLock++;
    if (this.#lossesUnderLock >= LOSSES_UNDER_LOCK_MAX && this.#namedKey === undefined) this.#toLock = txn;
    await this.#waitForLock(hot, this.#attemptMs);
    if (this.#toLock !== undefined) return;
    // The winner may not know of the advisory lock yet.
    await this.#lock?.lockIntent(readKey === undefined ? hot.key : lostKey);
    if (this.#lossesUnderLock === 0) return;
    const pauseMs = backoffMs(BACKOFF_UNDER_LOCK, this.#lossesUnderLock - 1, env.random);
    await sleep(router.backoffs, pauseMs, this.#options.signal);
  }

  /** Decides whether the next attempt is pessimistic. That is of no use to one that involves other keys each time. */
  #noteLostKey(txn: Footprint, lostKey: Uint8Array, isRead: boolean): void {
    const earlier = this.#lostKeys.filter((key) => !equalBytes(key, lostKey) && (isRead || txn.involves(key)));
    this.#lostKeys = [...earlier, lostKey];
    if (earlier.length === 0 && this.#toLock === undefined) return;
    const count = txn.keys().length;
    const needed = count >= LARGE_KEYS_MIN ? LOST_KEYS.large : LOST_KEYS.small;
    // Without keys, the error is that of another transaction, which the callback has passed on.
    if (count > 0 && (this.#toLock !== undefined || this.#lostKeys.length >= needed)) this.#toLock = txn;
  }

  /** Returns the key on which all rivals can agree, or undefined if the attempts had nothing in common. */
  #commonKey(txn: Footprint, lostKey: Uint8Array): Uint8Array | undefined {
    const previous = this.#previous;
    if (previous === undefined || previous.involves(lostKey)) return this.#namedKey ?? lostKey;
    // A store reports only one key of a conflict. A shared counter is among the keys that every attempt writes.
    const candidates = txn.writtenKeys().filter((key) => previous.involves(key));
    return txn.rangeKeys[0] ?? candidates[this.#lossesUnderLock % Math.min(candidates.length, LATCHED_KEYS_MAX)];
  }

  /** The last lost key. Workers that take the first key of a range lose on a different one each time, and get their prefix. */
  #lostSpan(): Uint8Array | KeySpan {
    const key = this.#losses.at(-1) as Uint8Array;
    if (this.#losses.length < PREFIX_LOSSES || this.#losses.every((one) => equalBytes(one, key))) return key;
    const differsAt = key.findIndex((byte, i) => this.#losses.some((one) => one[i] !== byte));
    const start = differsAt < 0 ? key : key.subarray(0, differsAt);
    return { start, end: prefixEnd(start) };
  }

  /** The lost key need not be the shared one, so the latch covers all written keys, and the prefix of their holder. */
  async #waitForLatch(txn: Footprint, lost: readonly (Uint8Array | KeySpan)[], attemptMs: number): Promise<void> {
    const { contention, env, router } = this.#context;
    const written = txn.writtenKeys();
    const ranges = contention.latches.writeOf(written, 0)?.set.ranges ?? [];
    const prefixes = ranges.map(({ start }) => ({ start: fromLatin1(start), end: prefixEnd(fromLatin1(start)) }));
    await this.#latch([...lost, ...prefixes, ...written.slice(0, LATCHED_KEYS_MAX)]);
    const pauseMs = this.#latchWaits++ === 0 ? 0 : backoffMs(BACKOFF, this.#latchWaits - 2, env.random);
    this.#beginLease(pauseMs + Math.min(Math.max(LATCH_LEASE_MS_MIN, 2 * attemptMs), LATCH_LEASE_MS_MAX));
    if (pauseMs > 0) await sleep(router.backoffs, pauseMs, this.#options.signal);
  }

  async #waitForLock(key: HotKey, attemptMs: number): Promise<void> {
    this.#releases.push(key.enter());
    await this.#latch([key.key]);
    key.noteAttempt(attemptMs);
    const canSpread = this.#options.canSpread === true && this.#lossesUnderLock < SPREAD_LOSSES_MAX;
    const grant = await key.lock(this.#options, canSpread);
    if (grant instanceof AdvisoryLock) this.#releases.push(() => grant.release());
    this.#hot = { key, grant, sinceMs: this.#context.env.clock.monotonicMs() };
    this.#beginLease(key.leaseMs);
  }

  async #latch(keys: readonly (Uint8Array | KeySpan)[]): Promise<void> {
    const { latches } = this.#context.contention;
    const latch = await latches.acquire(() => keys, this.#position, this.#options.signal);
    this.#releases.push(() => latches.release(latch));
  }

  #beginLease(leaseMs: number): void {
    const timer = this.#context.env.clock.setTimer(leaseMs, () => this.#endLease());
    this.#releases.push(() => timer.cancel());
  }
}

function aborted(error: unknown): never {
  throw new AbortedError('transaction was aborted', { cause: error instanceof AbortedError ? error.cause : error });
}
