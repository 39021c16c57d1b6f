/**
 * Lets a transaction commit that keeps losing on different keys, as a large one does among many small writers.
 *
 *   lockTs             startTs                                        commitTs
 *     |--- lock ---------|--- the callback runs ---|-- convert --|-- commit --|
 *
 *   1. Before the next attempt, it takes an advisory lock, and intent locks on every key that the last attempt involved
 *      (`advisory-lock.ts`). Other writers of those keys give way, and queue for the advisory lock.
 *   2. The attempt takes its start timestamp afterward, so its snapshot has the last write of each locked key.
 *   3. It locks the keys that it writes again, with `startTs` as the for-update timestamp.
 *   4. It commits as the pessimistic transaction of those locks, so the keys are never unlocked in between.
 *
 * No lock can cover a key that does not exist yet. An attempt that has lost to one also holds a range fence on what it scans.
 *
 * Only step 3 matters for correctness. A lock whose for-update timestamp is `startTs` proves that the key has no later
 * commit, which is what an optimistic prewrite checks. The intent locks may therefore be incomplete, or be broken.
 */

import { assert, concatBytes, equalBytes, reportUnexpected, TesseraError, unionOf, widened } from '@tessera/base';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ClientError } from '../common/errors.ts';
import { type CallTarget, MOVED, type Moved } from '../routing/call.ts';
import { KEY, keyedFanOut, runPieces, type StoreRange } from '../routing/fan-out.ts';
import { sortedDistinct } from '../routing/key-arguments.ts';
import { throwDetermined } from '../routing/outcome.ts';
import type { CallOptions } from '../routing/router.ts';
import { AdvisoryLock, advisoryKeyOf } from './advisory-lock.ts';
import { awaitLock } from './await-lock.ts';
import type { CommitPlan } from './committer.ts';
import type { Footprint } from './footprint.ts';
import { Heartbeat } from './heartbeat.ts';
import { advisoryConflict, type Lock, Locked } from './key-errors.ts';
import { unlockKeys } from './lock-resolver.ts';
import { MUTATION, type Mutation } from './mutations.ts';
import type { Operation } from './operation.ts';
import { type HeldRanges, holdRanges } from './range-fence.ts';
import { Snapshot } from './snapshot.ts';
import type { TxnContext } from './txn-context.ts';
import { KeyLockedError, WriteConflictError } from './txn-errors.ts';

const { Assertion, Op, PessimisticLockWakeUpMode } = kvrpcpb;

/** The locks may last eight times as long as an attempt. The maximum is half of a writer's default timeout. */
const holdMsOf = (attemptMs: number): number => Math.ceil(Math.min(Math.max(1000, 8 * attemptMs), 10_000));
/** How long one request waits in the store for a lock, after which the client checks on its holder. */
const WAIT_MS = 100;
const FAIR_WAIT = { waitTimeout: WAIT_MS, wakeUpMode: PessimisticLockWakeUpMode.WakeUpModeForceLock };
const NO_WAIT = { waitTimeout: -1 };
/** Limits the keys that are locked because a serializable transaction has scanned them. */
const SCANNED_KEYS_MAX = 100_000; // DRAWN: 3
/** Each range becomes a fence in the metadata of its regions. */
const FENCES_MAX = 16; // DRAWN: 1
/** Keeps the advisory lock distinct from that of the first key, which the same transaction may hold. */
const KEY_SUFFIX = Uint8Array.of(0x00, 0xfe);

export class PessimisticRetry {
  readonly #context: TxnContext;
  readonly #lock: AdvisoryLock;
  /** The TTL of the locks, counted from {@link lockTs}. */
  readonly #ttlMs: number;
  readonly #heartbeat: Heartbeat;
  /** Every key that may have been locked. */
  #keys: readonly Uint8Array[] = [];
  readonly #holdMs: number;
  #fence: HeldRanges | undefined;

  private constructor(context: TxnContext, lock: AdvisoryLock, holdMs: number) {
    this.#context = context;
    this.#lock = lock;
    this.#holdMs = holdMs;
    this.#ttlMs = holdMs + context.core.clock.ageMs(lock.startTs);
    this.#heartbeat = new Heartbeat(context, lock.startTs);
  }

  /** Locks as many keys of the `last` attempt as it can. Returns undefined if the advisory lock was not granted. */
  static async lock(
    context: TxnContext,
    last: Footprint,
    attemptMs: number,
    options: CallOptions,
  ): Promise<PessimisticRetry | undefined> {
    const [holdMs, keys, { signal }] = [holdMsOf(attemptMs), sortedDistinct(last.keys()), options];
    const lock = new AdvisoryLock(context, concatBytes(keys[0] as Uint8Array, KEY_SUFFIX), holdMs, WAIT_MS);
    if ((await lock.granted(options)) === undefined) return undefined;
    const retry = new PessimisticRetry(context, lock, holdMs);
    const operation = context.operation('lock', { timeoutMs: Math.ceil(holdMs / 2), ...(signal && { signal }) });
    await retry
      .#lockIntents(keys, last.ranges, operation)
      .catch((error: unknown) => reportUnexpected(context.env.log, error, TesseraError));
    return retry;
  }

  /** Keeps other transactions from writing the ranges for as long as the locks last, if the stores and the user's grants allow it. */
  async fence(ranges: readonly StoreRange[], { signal }: CallOptions): Promise<void> {
    if (ranges.length === 0) return;
    const context = this.#context;
    const operation = context.operation('lock', { timeoutMs: Math.ceil(this.#holdMs / 2), ...(signal && { signal }) });
    const covering = widened(unionOf(ranges.map(({ start, end }) => ({ startKey: start, endKey: end }))), FENCES_MAX);
    try {
      this.#fence = await holdRanges(context, covering, this.#holdMs, operation);
    } catch (error) {
      reportUnexpected(context.env.log, error, TesseraError);
    }
  }

  /** The start timestamp in the locks and commit records of the attempt. */
  get lockTs(): bigint {
    return this.#lock.startTs;
  }

  async #lockIntents(keys: readonly Uint8Array[], ranges: readonly StoreRange[], operation: Operation): Promise<void> {
    this.#keys = sortedDistinct([...keys, ...(await this.#keysIn(ranges, operation))]);
    const fanOut = keyedFanOut(this.#context.route, 'lock', KEY, (items, place, limits) =>
      this.#lockPiece(items, place, operation.with(limits)),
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
  async #lockPiece(keys: readonly Uint8Array[], place: CallTarget, operation: Operation): Promise<Moved | undefined> {
    const { router, commands, resolver } = this.#context;
    const mutations = keys.map((key) => ({ op: Op.PessimisticLock, key }));
    const wait = keys.length === 1 ? FAIR_WAIT : NO_WAIT;
    for (;;) {
      const forUpdateTs = await this.#context.timestamp(operation);
      const request = { ...this.#lock.request(forUpdateTs, this.#ttlMs), mutations, ...wait };
      const output = await router.run(commands.pessimisticLock, request, place, operation.limits).catch((error) => {
        if (error instanceof WriteConflictError) return error;
        throw error;
      });
      if (output === MOVED) return MOVED;
      const [lock] = output instanceof Locked ? output.locks : [];
      if (lock === undefined && !(output instanceof WriteConflictError)) return undefined;
      if (lock !== undefined && advisoryKeyOf(lock) !== undefined) {
        // Of two such retries, the younger one waits and the older one takes the keys, so they cannot deadlock.
        const isLeftOver = equalBytes(lock.primary, this.#lock.primary);
        const waits = lock.startTs < this.lockTs && !isLeftOver && (await resolver.resolve([lock], operation)) > 0;
        if (waits) await operation.pause('txnLockFast', 'a key is locked');
        else await unlockKeys(this.#context, keys, lock.startTs, operation.limits);
      } else if (keys.length > 1) {
        const halves = [keys.slice(0, keys.length >>> 1), keys.slice(keys.length >>> 1)];
        const outputs = await Promise.all(halves.map((half) => this.#lockPiece(half, place, operation)));
        return outputs.find((one) => one === MOVED);
      } else {
        if (lock !== undefined) await resolver.resolve([lock], operation);
        await operation.pause('txnLockFast', 'a key is locked');
      }
    }
  }

  /**
   * Locks the keys of an optimistic commit, and returns the equivalent pessimistic one. Rejects as the optimistic prewrite
   * would, if a key has changed since `startTs` or a new key exists.
   */
  async convert(plan: CommitPlan, mayGiveWay: boolean, operation: Operation): Promise<CommitPlan> {
    const { startTs, mutations, primary, extra } = plan;
    assert(this.lockTs < startTs, 'an attempt begins after its locks were taken');
    this.#keys = [...this.#keys, ...mutations.map(({ key }) => key)];
    const fanOut = keyedFanOut({ ...this.#context.route, extra }, 'commit', MUTATION, (items, place, limits) =>
      this.#convertPiece(items, place, plan, mayGiveWay, operation.with(limits)),
    );
    try {
      // The primary key's lock stops being an intent lock, so a writer would wait for it instead of giving way.
      for (const isPrimary of [false, true]) {
        const part = mutations.filter(({ key }) => equalBytes(key, primary) === isPrimary);
        if (part.length > 0) await runPieces(fanOut, await fanOut.cut(part, operation.limits), operation.limits);
      }
    } catch (error) {
      // A lock request whose response was lost has committed nothing.
      throwDetermined(error);
    }
    // A delayed request for an intent lock can lock a key above `startTs`. The prewrite rejects such a lock.
    const locked = mutations.map((mutation) => ({
      ...mutation,
      op: mutation.op === Op.CheckNotExists ? Op.Lock : mutation.op,
      isLocked: true,
      lockedAt: startTs,
    }));
    const own = { mutations: locked, heartbeat: this.#heartbeat, fenceOwnerTs: this.#fence?.ownerTs };
    return { ...plan, ...own, startTs: this.lockTs, forUpdateTs: startTs };
  }

  async #convertPiece(
    items: readonly Mutation[],
    place: CallTarget,
    { startTs, primary }: CommitPlan,
    mayGiveWay: boolean,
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
      const request = { ...this.#lock.request(startTs, this.#ttlMs), mutations, ...NO_WAIT, ...ownPrimary };
      const output = await router.run(commands.pessimisticLock, request, place, operation.limits);
      if (!(output instanceof Locked)) return output === MOVED ? MOVED : undefined;
      const [lock] = output.locks as [Lock];
      const waitMs = await resolver.resolve(output.locks, operation, false);
      const advisoryKey = waitMs > 0 && mayGiveWay ? advisoryKeyOf(lock) : undefined;
      if (advisoryKey !== undefined) throw advisoryConflict(keys, lock, startTs, advisoryKey);
      const late = (): ClientError => new KeyLockedError('commit', keys.userKey(lock.key), lock.startTs);
      if (waitMs > 0) await awaitLock(this.#context, lock, { startTs: this.lockTs, primary }, operation);
      await operation.pause('txnLockFast', 'a key is locked', late, waitMs > 0 ? 1 : undefined);
    }
  }

  /** Releases the locks that the commit has not replaced, and then the advisory lock, in the background. */
  release(): void {
    this.#heartbeat.stop();
    this.#fence?.release();
    const { limits } = this.#context.operation('unlock', {});
    void this.#context.background.run('unlock', () =>
      unlockKeys(this.#context, this.#keys, this.lockTs, limits).finally(() => this.#lock.release()),
    );
  }
}
