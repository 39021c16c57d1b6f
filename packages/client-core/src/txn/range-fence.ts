/**
 * Orders a command that deletes, replaces or reverts key ranges with every transaction that touches them
 * (docs/internals/adr/0012-range-fences.md):
 *
 *   1. Hold      The regions of the ranges reject prewrites.
 *   2. Drain     The transactions that have locks there end. Before a deletion, so do those that depend on its records.
 *   3. Seal      Later reads wait, and the command takes its timestamp.
 *   4. Change    Each request carries the fence, and the store checks that it has never lapsed.
 *   5. Complete  Transactions that began before the timestamp can no longer write the ranges.
 *
 * The fence has a lease until the command has changed something. If it lapses, the command begins again.
 */
import { describeError, ignoreFault, type KeyRange, SerialQueue } from '@tessera/base';
import { composeTimestamp, FENCE_LEASE_MS_MAX, laterTs, TS_MAX } from '@tessera/codec';
import { FENCE_LOST, RANGE_FENCED } from '@tessera/codec/error-texts';
import type { Timer } from '@tessera/env';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { RangeCommand, RangeFenceStep_Kind, type RangeFenceStepInit, type Store } from '@tessera/proto/metapb';
import * as tesserapb from '@tessera/proto/tesserapb';
import { AbortedError, DeadlineExceededError, RequestRejectedError } from '../common/errors.ts';
import { type CallTarget, type Command, MOVED, type Moved, type Open } from '../routing/call.ts';
import { visitRange } from '../routing/fan-out.ts';
import { fatalPdError } from '../routing/locate.ts';
import { throwDetermined } from '../routing/outcome.ts';
import type { CachedRegion } from '../routing/region-cache.ts';
import { keyFailure, type Lock, Locked, toLocks } from './key-errors.ts';
import type { Operation } from './operation.ts';
import type { TxnContext } from './txn-context.ts';

const { Hold, Renew, Seal, Persist, Abandon, Complete } = RangeFenceStep_Kind;

/** The writers that a killed command has stopped then continue within the default timeout of a call. */
const LEASE_MS_MIN = 10_000; // DRAWN: 3000
/** A renewal begins when the last one has ended, and must end within that one's lease. This leaves a margin of two. */
const LEASE_PASSES = 4;
/** A long command renews less often, down to this lease, because each renewal is a raft entry in all its regions. */
const LONG_LEASE_MS = 60_000;
/** The passes of an overloaded cluster vary widely, so a fast one lowers the estimate only to this part. */
const PASS_DECAY = 7 / 8;
/** Healthy commits end within this time. For slower ones, the command waits without stopping any other writer. */
const DRAIN_MS = 1000; // DRAWN: 20
/** The lease ends the fence anyway. */
const ABANDON_TIMEOUT_MS = 3000;
/** How often a command begins again after it has lost its fence. */
const LAPSES_MAX = 4;
/** The first minor release whose stores have range fences. */
const FIRST_RELEASE = 11;

export interface FenceRequest {
  readonly command: RangeCommand;
  /** Ranges of store keys, none of which is empty. */
  readonly ranges: readonly KeyRange[];
  /** Whether no application can reach the keys when they are changed, so that an interruption needs no repetition. */
  readonly isGarbage?: boolean | undefined;
  /** Returns the limits of one step, or of one wait for transactions and other commands. */
  operation(): Operation;
}

/** What the attempts of a command know about its speed. */
interface Pace {
  readonly beganMs: number;
  /** The time that a step may take to reach all regions. It is long if they are many, distant or overloaded. */
  passMs: number;
}

/** The store cannot order a range command with transactions. */
export class FenceUnsupportedError extends RequestRejectedError {}

const FENCE_RANGE: Command<Open<tesserapb.FenceRangeRequestInit>, tesserapb.FenceRangeResponse, void> = {
  name: 'FenceRange',
  kind: undefined,
  method: tesserapb.Tessera.FenceRange,
  effect: 'write',
  output: ({ error }) => (error === '' ? undefined : new RequestRejectedError(`FenceRange: ${error}`)),
};

/**
 * Runs `work` when the ranges have no writers. It must call {@link RangeFence.seal} before it changes them, and runs again
 * if the fence lapses. Rejects with {@link FenceUnsupportedError} if a store has no fences.
 */
export async function withRangeFence<T>(
  context: TxnContext,
  request: FenceRequest,
  work: (fence: RangeFence) => Promise<T>,
): Promise<T> {
  const pace = { beganMs: context.env.clock.monotonicMs(), passMs: 0 };
  let waiting = request.operation();
  let [ownerTs] = await Promise.all([context.timestamp(waiting), checkStores(context, waiting)]);
  for (let lapses = 0; ; ownerTs = await context.timestamp(waiting)) {
    const fence = new RangeFence(context, request, ownerTs, pace);
    try {
      if (!(await fence.hold(waiting))) continue;
      const result = await work(fence);
      await fence.complete();
      return result;
    } catch (error) {
      await fence.abandon();
      const text = describeError(error);
      if (FENCE_LOST.isIn(text) && ++lapses <= LAPSES_MAX) waiting = request.operation();
      else if (!RANGE_FENCED.isIn(text) || fence.isSealed) throw error;
      await waiting.pause('txnLock', text);
    }
  }
}

export interface HeldRanges {
  /** The prewrites that name this timestamp pass the fence. */
  readonly ownerTs: bigint;
  release(): void;
}

/** Stops the writers of the ranges for a transaction, for at most `holdMs`. Returns undefined if a commit there is slow. */
export async function holdRanges(
  context: TxnContext,
  ranges: readonly KeyRange[],
  holdMs: number,
  operation: Operation,
): Promise<HeldRanges | undefined> {
  const { env, router, background } = context;
  const [ownerTs] = await Promise.all([context.timestamp(operation), checkStores(context, operation)]);
  const request = { command: RangeCommand.Transaction, ranges, operation: () => operation };
  const fence = new RangeFence(context, request, ownerTs, { beganMs: env.clock.monotonicMs(), passMs: 0 });
  const release = (): void => {
    timer.cancel();
    void background.run('release a fence', () => fence.abandon());
  };
  const timer = router.backoffs.setTimer(holdMs, release);
  let isHeld = false;
  try {
    isHeld = await fence.hold(operation);
  } finally {
    if (!isHeld) release();
  }
  return isHeld ? { ownerTs, release } : undefined;
}

async function checkStores({ pd }: TxnContext, operation: Operation): Promise<void> {
  const { name, limits } = operation;
  const options = { excludeTombstoneStores: true, timeoutMs: Math.max(1, operation.leftMs), signal: limits.signal };
  const stores = await pd.getAllStores(options).catch((cause: unknown) => {
    if (limits.signal?.aborted === true) throw new AbortedError(`${name} was aborted`, { cause: limits.signal.reason });
    const text = `${name}: cannot list the stores (${describeError(cause)})`;
    throw fatalPdError(cause, name) ?? new DeadlineExceededError(text, { cause });
  });
  const other = stores.find((store) => !hasFences(store));
  if (other === undefined) return;
  const text = `${name}: store ${other.id} (${other.address}) cannot order it with transactions`;
  throw new FenceUnsupportedError(`${text}, which needs Tessera 0.${FIRST_RELEASE}.0 or later on all stores`);
}

/** TiFlash has only learners, and serves no transactions. */
function hasFences({ gitHash, labels }: Store): boolean {
  const [, major, minor] = /^tessera-(\d+)\.(\d+)/.exec(gitHash) ?? [];
  if (Number(major) > 0 || Number(minor) >= FIRST_RELEASE) return true;
  return labels.some(({ key, value }) => key === 'engine' && value.startsWith('tiflash'));
}

export class RangeFence {
  readonly ownerTs: bigint;
  readonly #context: TxnContext;
  readonly #request: FenceRequest;
  readonly #pace: Pace;
  readonly #extensions = new SerialQueue();
  /** All regions have held the fence without a gap, and will until this timestamp. */
  #confirmedTs = 0n;
  /** The length of the last lease. */
  #leaseMs = 0;
  #changeTs = 0n;
  #hasChanged = false;
  #isReleased = false;
  #timer: Timer | undefined;
  /** Set by a flashback that changes definitions of tables. The reads that it has overtaken then fail. */
  revertsTables = false;

  constructor(context: TxnContext, request: FenceRequest, ownerTs: bigint, pace: Pace) {
    this.#context = context;
    this.#request = request;
    this.ownerTs = ownerTs;
    this.#pace = pace;
  }

  get isSealed(): boolean {
    return this.#changeTs > 0n;
  }

  /** The `Context.range_fence` of a request that changes keys. Read it for each attempt, because it has the lease. */
  get token(): RangeFenceStepInit {
    return this.#step(Renew, this.#confirmedTs);
  }

  /** Whether {@link noteChange} was called. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /** Call it when a request has changed keys. The next renewal then keeps the fence from lapsing. */
  noteChange(): void {
    this.#hasChanged = true;
  }

  /** Stops the readers, and returns the timestamp of the change. It is above all their reads and all commits. A further call returns a later one. */
  async seal(): Promise<bigint> {
    await this.#extend(Seal);
    return this.#changeTs;
  }

  /** Returns false if slow transactions have kept their locks. It has then released the fence and waited for them. */
  async hold(operation: Operation): Promise<boolean> {
    const { clock } = this.#context.env;
    this.#confirmedTs = this.#leaseAfter(this.ownerTs);
    await this.#send(this.#step(Hold, this.#confirmedTs), operation);
    const maxTs = await this.#context.timestamp(operation);
    if (this.#request.command !== RangeCommand.Transaction) {
      this.#checkLease(maxTs, operation);
      this.#renewLater();
    }
    // The patience grows, so that overlapping slow commits cannot starve the command. The scan for locks takes a further pass.
    const patienceMs = Math.max(DRAIN_MS, this.#elapsedMs / 4) + this.#pace.passMs;
    if (await this.#drain(maxTs, clock.monotonicMs() + patienceMs, operation)) return true;
    await this.abandon();
    await this.#drain(maxTs, Number.POSITIVE_INFINITY, operation);
    return false;
  }

  /** The change has been made, so neither a signal nor an earlier deadline cancels this step. */
  async complete(): Promise<void> {
    this.#timer?.cancel();
    this.#hasChanged = true;
    const { name, limits } = this.#request.operation();
    const timeoutMs = Math.max(limits.timeoutMs, LEASE_MS_MIN, LEASE_PASSES * this.#pace.passMs);
    await this.#send(this.#step(Complete, 0n), this.#context.operation(name, { timeoutMs }));
    this.#isReleased = true;
  }

  /** Never rejects with a fault. */
  async abandon(): Promise<void> {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#timer?.cancel();
    const timeoutMs = Math.max(ABANDON_TIMEOUT_MS, 2 * this.#pace.passMs);
    const operation = this.#context.operation('release a fence', { timeoutMs });
    await this.#send(this.#step(Abandon, 0n), operation).catch(ignoreFault);
  }

  get #elapsedMs(): number {
    return this.#context.env.clock.monotonicMs() - this.#pace.beganMs;
  }

  #leaseAfter(ts: bigint): bigint {
    const longMs = Math.min(this.#elapsedMs / 4, LONG_LEASE_MS);
    this.#leaseMs = Math.ceil(Math.max(LEASE_MS_MIN, longMs, LEASE_PASSES * this.#pace.passMs));
    return ts + composeTimestamp(this.#leaseMs, 0);
  }

  #checkLease(now: bigint, { name }: Operation): void {
    if (now > this.#confirmedTs) throw new RequestRejectedError(`${name}: ${FENCE_LOST.text}`);
  }

  #step(kind: RangeFenceStep_Kind, leaseTs: bigint): RangeFenceStepInit {
    const { command, ranges, isGarbage } = this.#request;
    const { ownerTs, revertsTables } = this;
    return { kind, ownerTs, command, ranges, isGarbage, revertsTables, leaseTs, changeTs: this.#changeTs };
  }

  #renewLater(): void {
    const { background, router } = this.#context;
    if (this.#isReleased || background.closed) return;
    const renew = async (): Promise<void> => {
      const { command, isGarbage = false } = this.#request;
      const kind = this.#hasChanged && command !== RangeCommand.Import && !isGarbage ? Persist : Renew;
      await this.#extend(kind).finally(() => this.#renewLater());
    };
    const spareMs = Math.max(0, this.#leaseMs - (LEASE_PASSES - 1) * this.#pace.passMs);
    this.#timer = router.backoffs.setTimer(
      Math.min(this.#leaseMs / 4, spareMs),
      () => void background.run('renew a fence', renew),
    );
  }

  #extend(kind: RangeFenceStep_Kind): Promise<void> {
    return this.#extensions.run(async () => {
      const operation = this.#request.operation();
      const leaseTs = this.#leaseAfter(await this.#context.timestamp(operation));
      await this.#send(this.#step(kind, leaseTs), operation);
      // An async commit may have used the next timestamp, and two versions of a key must not share one.
      const [one, other] = await Promise.all([this.#context.timestamp(operation), this.#context.timestamp(operation)]);
      const now = laterTs(one, other);
      this.#checkLease(now, operation);
      if (this.#confirmedTs !== TS_MAX) this.#confirmedTs = kind === Persist ? TS_MAX : leaseTs;
      if (kind === Seal) this.#changeTs = now;
    });
  }

  async #send(step: RangeFenceStepInit, operation: Operation): Promise<void> {
    const { router, env } = this.#context;
    const beganMs = env.clock.monotonicMs();
    const send = (place: CallTarget): Promise<unknown> => router.run(FENCE_RANGE, { step }, place, operation.limits);
    await this.#inRegions(this.#request.ranges, operation, send).catch(throwDetermined);
    // The process may have been paused for any time.
    const tookMs = Math.min(env.clock.monotonicMs() - beganMs, FENCE_LEASE_MS_MAX / LEASE_PASSES);
    if (step.kind !== Abandon) this.#pace.passMs = Math.ceil(Math.max(tookMs, PASS_DECAY * this.#pace.passMs));
  }

  /** Calls `send` once for each region of the ranges. */
  async #inRegions<T>(
    ranges: readonly KeyRange[],
    { name, limits }: Operation,
    send: (place: CallTarget) => Promise<T | Moved>,
  ): Promise<T[]> {
    const { route, keys } = this.#context;
    const calls = new Map<CachedRegion, Promise<T | Moved>>();
    const visit = ({ startKey: start, endKey: end }: KeyRange): Promise<T[]> =>
      visitRange<T>(route, name, { start, end }, limits, async (part, pinned) => {
        const output = await calls.getOrInsertComputed(pinned, () => send({ key: keys.regionKey(part.start), pinned }));
        if (output === MOVED) calls.delete(pinned);
        return output;
      });
    return (await Promise.all(ranges.map(visit))).flat();
  }

  /**
   * Resolves the locks of the transactions that began up to `maxTs`. Returns false if one is still running at `untilMs`.
   * The dependents come second: only when the ranges have no locks is every such transaction decided.
   */
  async #drain(maxTs: bigint, untilMs: number, operation: Operation): Promise<boolean> {
    const { command, ranges } = this.#request;
    const { keys } = this.#context;
    const drain = async (where: readonly KeyRange[], dependents: boolean): Promise<boolean> => {
      const resolve = (place: CallTarget) => this.#resolveIn(place, { maxTs, ranges, dependents }, untilMs, operation);
      return !(await this.#inRegions(where, operation, resolve).catch(throwDetermined)).includes(false);
    };
    if (!(await drain(ranges, false))) return false;
    const destroysRecords = command === RangeCommand.Deletion || command === RangeCommand.Restore;
    return !destroysRecords || (await drain([{ startKey: keys.start, endKey: keys.end }], true));
  }

  async #resolveIn(
    place: CallTarget,
    request: Open<tesserapb.ScanRangeLocksRequestInit>,
    untilMs: number,
    operation: Operation,
  ): Promise<boolean | Moved> {
    const { router, resolver, keys, env } = this.#context;
    const scan: Command<typeof request, kvrpcpb.ScanLockResponse, readonly Lock[] | Locked> = {
      name: 'ScanRangeLocks',
      kind: undefined,
      method: tesserapb.Tessera.ScanRangeLocks,
      effect: 'read',
      output({ error, locks }) {
        if (error === undefined) return locks.flatMap(toLocks);
        return error.locked === undefined ? keyFailure(this.name, keys, error) : new Locked(toLocks(error.locked));
      },
    };
    for (;;) {
      const found = await router.run(scan, { ...request }, place, operation.limits);
      if (found === MOVED) return MOVED;
      if (!(found instanceof Locked) && found.length === 0) return true;
      const [alive] = found instanceof Locked ? found.locks : await resolver.end(found, operation);
      if (alive === undefined) continue;
      const leftMs = untilMs - env.clock.monotonicMs();
      if (leftMs <= 0) return false;
      const text = `the transaction that began at ${alive.startTs} is still committing`;
      const late = () => new DeadlineExceededError(`${operation.name}: ${text}. Let it finish, and try again`);
      await operation.pause('txnLockGone', text, late, leftMs);
    }
  }
}
