/**
 * Commits the mutations of one transaction with the first protocol that applies:
 *
 *   one-phase commit  one request and no locks; the prewrite response has the commit timestamp
 *   async commit      few keys; committed once all are prewritten, and the commit requests follow in the background
 *   two-phase commit  prewrite all keys, then commit the primary; the secondaries follow in the background
 *
 * A serializable transaction whose reads need a validation has no async commit. In one phase, the store checks its reads.
 * If they may have changed, the client validates them without holding locks, and tries again. In two phases, it validates
 * them at the commit timestamp.
 *
 * If a store declines one of the first two, the commit falls back to the next. Until the commit point, a failure rolls
 * everything back. If the outcome cannot be determined, the error is UndeterminedError and nothing is rolled back.
 * Other clients then resolve the locks.
 */

import { assert, describeError, equalBytes, probe, reportUnexpected, TesseraError } from '@tessera/base';
import { composeTimestamp, earlierTs, laterTs } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type ClientError, UndeterminedError } from '../common/errors.ts';
import type { Latch, WaitObserver } from '../common/latches.ts';
import { type CallTarget, type ContextExtra, MOVED, type Moved } from '../routing/call.ts';
import {
  BATCH_BYTES,
  BATCH_KEYS,
  CONCURRENCY,
  type FanOut,
  fanOutKeys,
  KEY,
  keyedFanOut,
  type OperationLimits,
  type Piece,
  type Route,
  runFirst,
  runPieces,
} from '../routing/fan-out.ts';
import type { CallOptions } from '../routing/router.ts';
import { awaitLock } from './await-lock.ts';
import type { Heartbeat } from './heartbeat.ts';
import { type CommitTsTooSmall, type Lock, Locked, lockConflict } from './key-errors.ts';
import {
  leavesLock,
  lockTtlMs,
  MANAGED_TTL_MS,
  MUTATION,
  type Mutation,
  RENEWED_FROM_BYTES,
  SHORTEST_TTL_MS,
} from './mutations.ts';
import type { Operation } from './operation.ts';
import type { ReadValidator } from './read-validator.ts';
import { spareRequests } from './step-queue.ts';
import type { Prewritten } from './txn-commands.ts';
import type { TxnContext } from './txn-context.ts';
import { DeadlockError, KeyLockedError, TransactionAbortedError } from './txn-errors.ts';

/** client-go's limits. Above them, resolving an async commit costs more than the second round trip that it saves. */
const ASYNC_COMMIT_KEYS = 256; // DRAWN: 1, 3
const ASYNC_COMMIT_BYTES = 4096; // DRAWN: 30
/** As in client-go, a store that would choose a commit timestamp further ahead than this falls back to two phases. */
const COMMIT_WINDOW_MS = 2000;
/** The maximum number of prewrite requests of one commit in flight. They carry 2 MiB in each round trip. */
const PREWRITES_MAX = 128; // DRAWN: 2
/** A stream of writers can overtake every one-phase commit, but not a validation at a fixed commit timestamp. */
const CHECKED_PREWRITES_MAX = 3; // DRAWN: 1
/** An upper bound for the timestamps and flags of a lock. */
const LOCK_OVERHEAD_BYTES = 64;

const NOT_PREWRITTEN: Prewritten = { minCommitTs: 0n, onePcCommitTs: 0n, readsChanged: false };

export interface CommitPlan {
  readonly startTs: bigint;
  /** At least one mutation, in key order. */
  readonly mutations: readonly Mutation[];
  readonly primary: Uint8Array;
  /** The for-update timestamp, or 0 for an optimistic transaction. */
  readonly forUpdateTs: bigint;
  readonly asyncCommit: boolean;
  readonly onePc: boolean;
  readonly causalConsistency: boolean;
  /** Returns the maximum commit timestamp that is currently allowed, or 0 if there is no limit. */
  readonly commitLimit: (() => Promise<bigint>) | undefined;
  /** Present if a serializable transaction has read more than the prewrite checks. */
  readonly validator: ReadValidator | undefined;
  /** The owner of the range fence that the transaction holds. */
  readonly fenceOwnerTs?: bigint | undefined;
  readonly extra: ContextExtra | undefined;
  readonly heartbeat: Heartbeat;
  /** Without it, the commit waits for every lock. */
  readonly supervisor: Supervisor | undefined;
}

/** Observes the waits of a transaction, and may change how it commits (`contention.ts`). */
export interface Supervisor extends WaitObserver {
  /** Releases what the attempt holds to keep rivals away. */
  endAttempt(): void;
  prepareCommit(plan: CommitPlan, operation: Operation): CommitPlan | Promise<CommitPlan>;
  beforePrewrite(mutations: readonly Mutation[]): void;
  /** Returns true if it has removed one of the `locks` that block a prewrite. Rejects if the transaction gives way. */
  resolveAdvisory(locks: readonly Lock[], startTs: bigint): Promise<boolean>;
}

export class Committer implements WaitObserver {
  readonly #context: TxnContext;
  readonly #route: Route;
  readonly #plan: CommitPlan;
  #operation: Operation;
  readonly #sizeBytes: number;
  #asyncCommit: boolean;
  #onePc: boolean;
  #minCommitTs: bigint;
  #maxCommitTs = 0n;
  /** The prewrite requests that carry a commit limit. They are encoded again for each retry. */
  #limitedRequests: { maxCommitTs?: bigint | undefined }[] | undefined;
  #isCommitted = false;
  /** Whether a request may have been sent that commits the transaction without further requests. */
  #mayBeCommitted = false;
  /** The reads that the next prewrite makes the store check. */
  #readCheck: kvrpcpb.ReadCheckInit | undefined;
  /** Whether the commit can hold some locks while it waits for others. */
  #hasPieces = false;
  #hasFailed = false;
  /** Lets the next commit of this client in the same ranges begin. */
  #endTurn: (() => void) | undefined;

  constructor(context: TxnContext, plan: CommitPlan, operation: Operation) {
    this.#context = context;
    this.#plan = plan;
    this.#operation = operation;
    this.#route = plan.extra === undefined ? context.route : { ...context.route, extra: plan.extra };
    const { mutations, startTs, forUpdateTs } = plan;
    let keyBytes = 0;
    let valueBytes = 0;
    for (const { key, value } of mutations) {
      keyBytes += key.length;
      valueBytes += value?.length ?? 0;
    }
    this.#sizeBytes = keyBytes + valueBytes;
    const fitsAsync = mutations.length <= ASYNC_COMMIT_KEYS && keyBytes <= ASYNC_COMMIT_BYTES;
    // Stores do not choose a commit timestamp for shared keys, which other transactions may commit concurrently.
    const mayBeShort = mutations.some(leavesLock) && !mutations.some(({ op }) => op === kvrpcpb.Op.SharedLock);
    this.#asyncCommit = plan.asyncCommit && fitsAsync && mayBeShort && plan.validator === undefined;
    this.#onePc = plan.onePc && mayBeShort;
    this.#minCommitTs = laterTs(forUpdateTs, startTs) + 1n;
  }

  /**
   * Returns the commit timestamp, or 0 if the transaction contained only existence checks. The commits of this client that
   * write into a range which they have scanned run one after another, because each would disturb the validation of the
   * others. One that already holds locks does not wait.
   */
  run(options: CallOptions): Promise<bigint> {
    const { validator, mutations, forUpdateTs } = this.#plan;
    if (validator?.hasRanges !== true || forUpdateTs > 0n) return this.#run();
    const { commits } = this.#context.contention;
    const run = (turn: Latch): Promise<bigint> => {
      this.#endTurn = () => commits.release(turn);
      // The wait for earlier commits that make progress is not limited by the default timeout.
      if (turn.creditMs > 0) this.#operation = this.#context.operation('commit', options);
      return this.#run();
    };
    return commits.run('write', () => validator.rangesAround(mutations), run, options);
  }

  /** Called when the commit waits for a lock that may last. */
  noteBlocked(): void {
    this.#endTurn?.();
    this.#plan.supervisor?.noteBlocked();
  }

  async #run(): Promise<bigint> {
    try {
      return await this.#commit();
    } catch (error) {
      assert(!this.#isCommitted, 'a committed transaction is neither rolled back nor reported as failed');
      const isLost = error instanceof UndeterminedError;
      const { maybeApplied } = this.#operation.limits.budget;
      const isUndetermined = this.#mayBeCommitted && (isLost || maybeApplied);
      const commitTs = isUndetermined ? await this.#determineOutcome(error as ClientError) : 0n;
      if (commitTs > 0n) return commitTs;
      if (isUndetermined || !this.#onePc || this.#plan.forUpdateTs > 0n) {
        await rollBack(this.#context, this.#plan.startTs, this.#lockedKeys());
      }
      throw isLost ? error.cause : error;
    } finally {
      if (this.#limitedRequests !== undefined) this.#context.core.schemaLeases.end(this);
    }
  }

  /** No timestamp is within the new limit, so the stores fall back to two phases, which request the limit again. */
  revokeLimit(): void {
    this.#maxCommitTs = 1n;
    for (const request of this.#limitedRequests ?? []) request.maxCommitTs = 1n;
  }

  async #commit(): Promise<bigint> {
    const { startTs, commitLimit } = this.#plan;
    if (commitLimit !== undefined) {
      const { schemaLeases } = this.#context.core;
      const { generation } = schemaLeases;
      this.#limitedRequests = [];
      schemaLeases.begin(this);
      this.#maxCommitTs = await commitLimit();
      if (generation !== schemaLeases.generation) this.revokeLimit();
    }
    this.#plan.heartbeat.expectsLock = true;
    const answers =
      (this.#plan.validator && (await this.#prewriteChecked(this.#plan.validator))) ?? (await this.#prewrite());
    this.#plan.heartbeat.expectsLock = false;
    const onePcTs = answers.find(({ onePcCommitTs }) => onePcCommitTs > 0n)?.onePcCommitTs;
    if (onePcTs !== undefined) return onePcTs;
    this.#onePc = false;
    if (!this.#plan.mutations.some(leavesLock)) return 0n;
    if (this.#asyncCommit && answers.every(({ minCommitTs }) => minCommitTs > 0n)) {
      const commitTs = answers.map(({ minCommitTs }) => minCommitTs).reduce(laterTs, 0n);
      await this.#finish(commitTs);
      return commitTs;
    }
    this.#asyncCommit = false;
    if (this.#mayBeCommitted && this.#operation.limits.budget.maybeApplied) {
      // An unanswered one-phase commit may have succeeded. Both phases would then succeed too, but hide its timestamp.
      const committedTs = await this.#context.resolver.committedAt(startTs, this.#plan.primary, this.#operation);
      if (committedTs > 0n) return committedTs;
    }
    const commitTs = await this.#context.timestamp(this.#operation);
    if (commitTs <= startTs)
      throw new TransactionAbortedError(
        `commit timestamp ${commitTs} from PD is not after the start timestamp ${startTs}`,
        true,
      );
    await this.#admit(commitTs);
    return await this.#commitPrimary(commitTs);
  }

  /** Rejects unless the prewritten transaction may commit at `commitTs`. */
  async #admit(commitTs: bigint): Promise<void> {
    const { validator, startTs, primary } = this.#plan;
    await this.#checkLimit(commitTs);
    if (validator === undefined) return;
    this.#keepAlive();
    await validator.validate(commitTs, { startTs, primary, holdsLocks: true, observer: this });
  }

  /** Enforces the commit limit in a two-phase commit. When the stores choose the timestamp, they enforce it. */
  async #checkLimit(commitTs: bigint): Promise<void> {
    if (this.#maxCommitTs === 0n || commitTs <= this.#maxCommitTs) return;
    const { schemaLeases } = this.#context.core;
    const { generation } = schemaLeases;
    const limit = (await this.#plan.commitLimit?.()) ?? 0n;
    // A revocation during the call concerns only later timestamps than this one.
    if (generation === schemaLeases.generation) this.#maxCommitTs = limit;
    if (commitTs <= limit) return;
    throw new TransactionAbortedError(
      `the commit took too long: timestamp ${commitTs} exceeds the limit ${limit}; retry the transaction`,
      true,
    );
  }

  // First phase

  /** Tries to commit a serializable transaction in one phase. Returns undefined if nothing has been written. */
  async #prewriteChecked(validator: ReadValidator): Promise<Prewritten[] | undefined> {
    const { router, keys } = this.#context;
    const { mutations, startTs, primary, forUpdateTs } = this.#plan;
    const { limits } = this.#operation;
    for (let round = 1; this.#onePc; round++) {
      const first = { key: keys.regionKey(primary) };
      if (router.map.region(first) === undefined) await router.locate(first, 'prewrite', limits, limits.budget);
      const whole = this.#singleRequestTarget();
      const check = whole?.pinned && validator.checkIn(whole.pinned);
      if (whole === undefined || check === undefined) break;
      await this.#raiseMinCommitTs();
      this.#readCheck = { ...check, commitTs: laterTs(this.#minCommitTs, check.readTs + 1n) };
      const output = await this.#prewritePiece(mutations, whole, limits);
      if (output !== MOVED && !output.readsChanged) return [output];
      if (round === CHECKED_PREWRITES_MAX) break;
      if (output === MOVED) continue;
      probe('a serializable transaction refreshed its reads');
      const ts = await this.#context.timestamp(this.#operation);
      await validator.validate(ts, { startTs, primary, holdsLocks: forUpdateTs > 0n, observer: this }, true);
    }
    this.#onePc = false;
    this.#readCheck = undefined;
    return undefined;
  }

  async #prewrite(): Promise<Prewritten[]> {
    const { mutations } = this.#plan;
    const { limits } = this.#operation;
    const whole = this.#singleRequestTarget();
    if (whole !== undefined) {
      await this.#raiseMinCommitTs();
      if (!this.#onePc) this.#keepAlive();
      const output = await this.#prewritePiece(mutations, whole, limits);
      if (output !== MOVED) return [output];
    }
    const operation = keyedFanOut<Mutation, Prewritten>(this.#route, 'prewrite', MUTATION, (items, place, within) =>
      this.#prewritePiece(items, place, within).catch((error: unknown) => {
        this.#hasFailed = true;
        throw error;
      }),
    );
    // One-phase commit needs a single request. It is disabled as soon as there are two, even after a region split.
    const counted: FanOut<Mutation, Prewritten> = {
      ...operation,
      cut: async (items, within) => {
        const pieces = await operation.cut(items, within);
        if (pieces.length > 1) [this.#onePc, this.#hasPieces] = [false, true];
        return pieces;
      },
    };
    const pieces = await counted.cut(mutations, limits);
    if (whole === undefined) await this.#raiseMinCommitTs();
    this.#keepAlive();
    const concurrency = Math.min(PREWRITES_MAX, spareRequests(this.#context.router));
    return await runPieces(counted, pieces, limits, Math.max(CONCURRENCY, concurrency));
  }

  /** If the stores choose the commit timestamp, it must follow every timestamp that PD has granted so far. */
  async #raiseMinCommitTs(): Promise<void> {
    if (!(this.#asyncCommit || this.#onePc) || this.#plan.causalConsistency) return;
    const now = this.#context.tryTimestamp(this.#operation.limits) ?? (await this.#context.timestamp(this.#operation));
    if (now >= this.#minCommitTs) this.#minCommitTs = now + 1n;
  }

  /** On an overloaded store, even a small commit outlasts its TTL, and readers would roll back every attempt. */
  #keepAlive(): void {
    const { heartbeat, primary } = this.#plan;
    if (this.#sizeBytes >= RENEWED_FROM_BYTES) heartbeat.start(primary);
    else heartbeat.start(primary, MANAGED_TTL_MS, SHORTEST_TTL_MS);
  }

  /** Returns the location of a single request for all mutations, if one cached region has them and they fit. */
  #singleRequestTarget(): CallTarget | undefined {
    const { router, keys } = this.#context;
    const { mutations, primary, extra } = this.#plan;
    const sizeBytes = this.#sizeBytes;
    if (sizeBytes > BATCH_BYTES || mutations.length > BATCH_KEYS) {
      // If the store declines the one-phase commit, it writes a lock for each key, which contains the primary key.
      const lockBytes = mutations.length * (primary.length + LOCK_OVERHEAD_BYTES);
      if (!this.#onePc || sizeBytes + lockBytes > router.onePcBytesMax) return undefined;
    }
    const key = keys.regionKey((mutations[0] as Mutation).key);
    const pinned = router.map.region({ key });
    if (pinned === undefined) return undefined;
    if (mutations.length > 1 && !pinned.contains(keys.regionKey((mutations.at(-1) as Mutation).key))) return undefined;
    return { key, pinned, sizeBytes, extra };
  }

  async #prewritePiece(
    items: readonly Mutation[],
    place: CallTarget,
    limits: OperationLimits,
  ): Promise<Prewritten | Moved> {
    const { router, commands } = this.#context;
    const { supervisor, startTs } = this.#plan;
    supervisor?.beforePrewrite(items);
    for (;;) {
      const request = this.#prewriteRequest(items);
      this.#mayBeCommitted ||= this.#asyncCommit || this.#onePc;
      this.#limitedRequests?.push(request);
      const output = await router.run(commands.prewrite, request, place, limits);
      if (!(output instanceof Locked)) return output;
      if (!(await supervisor?.resolveAdvisory(output.locks, startTs))) await this.#waitFor(output.locks);
      // Another request has failed, and the locks are rolled back only when all have ended.
      if (this.#hasFailed) return NOT_PREWRITTEN;
    }
  }

  /** Returns when the prewrite that these locks have blocked should be sent again. */
  async #waitFor(blocking: readonly Lock[]): Promise<void> {
    const { resolver, keys } = this.#context;
    const { startTs, forUpdateTs } = this.#plan;
    const operation = this.#operation;
    for (let locks = blocking; locks[0] !== undefined && !this.#hasFailed;) {
      const [lock] = locks;
      // Whether a younger transaction commits or rolls back, its record will conflict. Waiting for it could deadlock.
      const younger =
        this.#hasPieces && forUpdateTs === 0n && locks.find((one) => one.startTs > startTs && !one.isPessimistic);
      if (younger) throw lockConflict(keys, younger, startTs);
      // The owner's primary key may be waiting for a lock of this commit.
      const waitMs = await resolver.resolve(locks, operation, !this.#hasPieces);
      const late = (): ClientError => new KeyLockedError('commit', keys.userKey(lock.key), lock.startTs);
      if (waitMs <= 0) return await operation.pause('txnLockGone', 'blocked by a lock', late);
      if (operation.isBlockedBy(locks)) this.noteBlocked();
      if (!this.#hasPieces) return await operation.pause('txnLock', 'a key is locked', late, waitMs);
      await operation.pause('txnLockFast', 'a key is locked', late, 1);
      locks = await awaitLock(this.#context, lock, this.#plan, operation).catch((error: unknown) => {
        throw error instanceof DeadlockError ? lockConflict(keys, lock, startTs) : error;
      });
    }
  }

  #prewriteRequest(items: readonly Mutation[]): kvrpcpb.PrewriteRequestInit & { context?: kvrpcpb.ContextInit } {
    const { startTs, mutations, primary, forUpdateTs, validator, fenceOwnerTs } = this.#plan;
    const { DO_PESSIMISTIC_CHECK, SKIP_PESSIMISTIC_CHECK } = kvrpcpb.PrewriteRequest_PessimisticAction;
    const isPrimary = ({ key }: Mutation): boolean => equalBytes(key, primary);
    const listsOthers = this.#asyncCommit && items.some(isPrimary);
    const ageMs = this.#context.core.clock.ageMs(startTs);
    const windowEndTs = startTs + composeTimestamp(ageMs + COMMIT_WINDOW_MS, 0);
    return {
      mutations: items,
      primaryLock: primary,
      startVersion: startTs,
      lockTtl: lockTtlMs(ageMs, this.#sizeBytes),
      txnSize: mutations.length,
      forUpdateTs,
      // Readers wait for a lock without a minimum instead of pushing it. Each push would force another validation.
      minCommitTs: validator === undefined ? this.#minCommitTs : 0n,
      maxCommitTs: this.#maxCommitTs === 0n ? windowEndTs : earlierTs(this.#maxCommitTs, windowEndTs),
      useAsyncCommit: this.#asyncCommit,
      // A store that ignores the check must not commit.
      tryOnePc: this.#onePc && validator === undefined,
      readCheck: this.#readCheck,
      fenceOwnerTs,
      secondaries: listsOthers
        ? mutations.filter((mutation) => leavesLock(mutation) && !isPrimary(mutation)).map(({ key }) => key)
        : [],
      pessimisticActions:
        forUpdateTs === 0n
          ? []
          : items.map(({ isLocked }) => (isLocked ? DO_PESSIMISTIC_CHECK : SKIP_PESSIMISTIC_CHECK)),
      // A lost lock may have been acquired again by a delayed request, after other transactions committed the key.
      forUpdateTsConstraints:
        forUpdateTs === 0n
          ? []
          : items.flatMap(({ lockedAt }, index) => (lockedAt === 0n ? [] : [{ index, expectedForUpdateTs: lockedAt }])),
    };
  }

  // Second phase

  async #commitPrimary(firstTs: bigint): Promise<bigint> {
    const { primary } = this.#plan;
    const { limits } = this.#operation;
    let commitTs = firstTs;
    const operation = this.#commitOperation(() => commitTs);
    const pieces = await operation.cut(this.#lockedKeys(), limits);
    const isPrimary = (key: Uint8Array): boolean => equalBytes(key, primary);
    this.#mayBeCommitted = true;
    for (;;) {
      const all = [...pieces];
      const output = await runFirst(operation, pieces, isPrimary, limits);
      if (typeof output === 'bigint') {
        this.#isCommitted = true;
        await this.#inBackground(operation, pieces);
        return output;
      }
      // A reader has pushed the minimum commit timestamp, so retry with a newer one.
      pieces.splice(0, pieces.length, ...all);
      commitTs = await this.#context.timestampFrom(output.minCommitTs, this.#operation);
      await this.#admit(commitTs);
    }
  }

  /** Commits the remaining locks in the background. The transaction is already committed. */
  async #finish(commitTs: bigint): Promise<void> {
    this.#isCommitted = true;
    const operation = this.#commitOperation(() => commitTs);
    await this.#inBackground(operation, undefined);
  }

  async #inBackground(
    operation: FanOut<Uint8Array, bigint | CommitTsTooSmall>,
    pieces: Piece<Uint8Array>[] | undefined,
  ): Promise<void> {
    if (pieces?.length === 0) return;
    const { background } = this.#context;
    const { limits } = this.#context.operation('commit', {});
    await background.run('commit', async () => {
      await runPieces(operation, pieces ?? (await operation.cut(this.#lockedKeys(), limits)), limits);
    });
  }

  #commitOperation(commitTs: () => bigint): FanOut<Uint8Array, bigint | CommitTsTooSmall> {
    const { router, commands } = this.#context;
    const { startTs } = this.#plan;
    return keyedFanOut(this.#route, 'commit', KEY, (keys, place, limits) => {
      const request = { keys, startVersion: startTs, commitVersion: commitTs() };
      return router.run(commands.commit, request, place, limits);
    });
  }

  #lockedKeys(): Uint8Array[] {
    return this.#plan.mutations.filter(leavesLock).map(({ key }) => key);
  }

  /**
   * Determines the outcome after a lost response, by checking the primary key as any other client would. Returns the
   * commit timestamp, or 0 if the transaction certainly did not commit. Throws UndeterminedError if the deadline passes
   * first.
   */
  async #determineOutcome(error: ClientError): Promise<bigint> {
    const { startTs, primary } = this.#plan;
    try {
      const { commitTs } = await this.#context.resolver.conclude(startTs, primary, this.#operation);
      if (commitTs > 0n) await this.#finish(commitTs);
      else await this.#checkHistory();
      return commitTs;
    } catch (failure) {
      reportUnexpected(this.#context.env.log, failure, TesseraError);
      if (error instanceof UndeterminedError) throw error;
      // The message of `error` may recommend a retry, which is unsafe here.
      throw new UndeterminedError(`commit: outcome unknown (${describeError(failure)})`, { cause: error });
    }
  }

  /** Rejects if GC may have removed the commit record, whose absence then proves nothing. The store checks every read. */
  async #checkHistory(): Promise<void> {
    const { router, commands, keys } = this.#context;
    const { startTs: version, primary: key } = this.#plan;
    await router.run(commands.get, { key, version }, { key: keys.regionKey(key) }, this.#operation.limits);
  }
}

/** Rolls back both prewrite locks and pessimistic locks, in the background. */
async function rollBack(context: TxnContext, startTs: bigint, keys: readonly Uint8Array[]): Promise<void> {
  const { route, commands } = context;
  const { limits } = context.operation('rollback', {});
  const request = (part: readonly Uint8Array[]) => ({ keys: part, startVersion: startTs });
  await context.background.run('rollback', () => fanOutKeys(route, commands.batchRollback, KEY, request, keys, limits));
}
