/**
 * The life cycle of one transactional write command:
 *
 *   latches -> snapshot -> action (retried after a block miss) -> publish locks -> propose -> applied -> respond,
 *   unlatch
 *
 * Nothing else runs between the action and the proposal. No read can therefore come between choosing a commit timestamp
 * and publishing the lock, and all jobs can share one write batch.
 *
 * HOT: allocates no promise and no closure while the data is in memory and leadership is confirmed.
 */

import { assert, isLargeRequest, probe } from '@tessera/base';
import { BlockMiss, retryRead, WriteBatch } from '@tessera/engine';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { Latched, LatchJob } from '../common/latches.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type {
  ReadWait,
  RegionError,
  RegionRejection,
  RegionSnapshot,
  WriteListener,
  WriteStages,
} from '../common/raft-kv.ts';
import { startCountingReads } from '../common/read-counting.ts';
import { deadlineExceeded, staleCommand, unavailableReplica } from '../common/region-errors.ts';
import { noteSnapshot, noteWrite, type RequestWork, WorkTimes } from '../common/reply.ts';
import type { Admission } from '../fence/admissions.ts';
import type { FenceRejection } from '../fence/fence-guard.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { isLate } from '../read-pool/driver.ts';
import type { Steps } from '../resource-control/steps.ts';
import type { KeySteps } from '../txn/key-steps.ts';
import { MvccTxn } from '../txn/mvcc-txn.ts';
import { LongAction, STEP_KEYS } from './long-action.ts';
import type { RegionTxn } from './region-txn.ts';
import { CREATES_LOCKS, type TxnCommandKind } from './txn-command.ts';
import { checkKeysInRegion } from './txn-range.ts';
import type { TxnScheduler } from './txn-scheduler.ts';
import { KIND_INDEX } from './txn-stats.ts';

/** For fewer keys, emptying a list costs more than keeping it. */
const MANY_KEYS = 16; // DRAWN: 2

/** The request that a job belongs to. */
export interface JobOrigin {
  readonly kind: TxnCommandKind;
  readonly context: kvrpcpb.Context | undefined;
  readonly receivedMs: number;
}

export abstract class TxnJob implements LatchJob, WriteListener {
  protected readonly scheduler: TxnScheduler;
  readonly kind: TxnCommandKind;
  readonly context: kvrpcpb.Context;
  readonly receivedMs: number;
  /** The user keys that the job latches. */
  readonly keys: readonly Uint8Array[];
  latched: Latched | undefined;
  /** Whether flow control applies. */
  mayBeRejected = true;
  endsLocks = false;
  /** The size of the mutations in the request. */
  protected sizeBytes = 0;
  readonly #startTs: bigint;
  readonly #borrows: boolean;
  #txn: MvccTxn | undefined;
  /** The snapshot, retained because the response borrows from it. */
  #retained: RegionSnapshot | undefined;
  #writtenBytes = 0;
  /** The ids of the in-memory pessimistic locks that the proposal replaces. */
  #leaving: readonly string[] = [];
  /** The same ids while flow control delays the write. */
  #held: readonly string[] | undefined;
  #region: RegionTxn | undefined;
  #regionTerm = 0;
  #writesHints = false;
  /** The monotonic time at which the write was submitted to its region. */
  #handedMs = 0;
  /** Set if the command needs history from before the GC threshold, or if a range fence rejects it. */
  #rejection: kvrpcpb.KeyErrorInit | undefined;
  /** Set from the check of the range fences until the job ends. */
  #admission: Admission | undefined;
  #answered = false;
  #ended = false;

  constructor(
    scheduler: TxnScheduler,
    { kind, context, receivedMs }: JobOrigin,
    keys: readonly Uint8Array[],
    startTs: bigint,
    borrows: boolean,
  ) {
    this.scheduler = scheduler;
    this.kind = kind;
    this.context = contextOfWrite(context);
    this.receivedMs = receivedMs;
    this.keys = keys;
    this.#startTs = startTs;
    this.#borrows = borrows;
  }

  /**
   * Reads and collects the changes to write. May be run more than once. `current` is the reader's snapshot, unless the
   * job has waited since it was taken.
   */
  protected abstract act(reader: MvccReader, txn: MvccTxn, current: RegionSnapshot | undefined): void;
  /**
   * Like {@link act}, for an action that can process its keys in steps. Returns undefined if no key needs processing.
   */
  protected open?(reader: MvccReader, txn: MvccTxn): KeySteps<object> | undefined;
  /** Receives the result of the steps. */
  protected opened?(response: object | undefined): void;
  protected get isStepwise(): boolean {
    return false;
  }

  /** Replaces the action of a rejected command. Returns true if it has taken effect before, and has its response. */
  protected repeat?(reader: MvccReader): boolean;

  /** Called for a command that creates locks, if a range fence of the region may affect it. */
  protected rejectionByFence(region: RegionSnapshot): FenceRejection | undefined {
    const error = this.scheduler.fences.rejectionOfWrite(region, this.#startTs, this.keys, this.fenceOwnerTs);
    return error && { error };
  }

  /** The owner of the fence that the command's own transaction holds, or 0. */
  protected get fenceOwnerTs(): bigint {
    return 0n;
  }

  /** Called when the action's changes have been written, or if there were none. */
  protected abstract done(): void;
  protected abstract refused(error: RegionError): void;
  /** Called with the error for an exception. */
  protected abstract failed(error: kvrpcpb.KeyErrorInit): void;

  /** The request's cost, if its response reports one. */
  protected get work(): RequestWork | undefined {
    return undefined;
  }

  get #isLong(): boolean {
    return isLargeRequest(this.sizeBytes, this.keys.length);
  }

  run(): void {
    if (this.#isLong) this.#startWhenScheduled();
    else this.#start();
  }

  #startWhenScheduled(): void {
    const steps = this.#stepsOf(() => {
      try {
        this.#start();
      } catch (thrown) {
        this.fault(thrown);
      }
    });
    steps.runOrEnqueue();
  }

  #stepsOf(step: () => void): Steps {
    return this.scheduler.pool.stepsOf(step, this.context, this.#startTs, this.endsLocks);
  }

  #start(): void {
    const { stats, options } = this.scheduler;
    const { clock, kv } = options;
    const latchWaitMs = clock.monotonicMs() - this.receivedMs;
    stats.times.current?.latchWait(KIND_INDEX[this.kind], latchWaitMs / 1000);
    const { work } = this;
    if (work !== undefined && work.times === undefined) {
      work.times = new WorkTimes();
      work.times.latchWaitMs = latchWaitMs;
    }
    if (isLate(this.context, this.receivedMs, clock)) {
      this.#end(deadlineExceeded());
      return;
    }
    const grant = kv.read(this.context);
    if (grant.kind === 'wait') this.#runWhenReady(grant);
    else this.#runOn(grant);
  }

  #runWhenReady(wait: ReadWait): void {
    const { clock } = this.scheduler.options;
    const beganMs = clock.monotonicMs();
    wait.onReady((ready) => {
      const { work } = this;
      noteSnapshot(work, wait, beganMs, clock.monotonicMs());
      // A write's processing time is accumulated separately, in `#propose`.
      if (work?.times !== undefined) work.times.startedMs = -1;
      try {
        this.#runOn(ready, true);
      } catch (thrown) {
        this.fault(thrown);
      }
    });
  }

  #runOn(region: RegionSnapshot | RegionRejection, hasWaited = false): void {
    if (region.kind === 'refused') {
      this.#end(region.error);
      return;
    }
    const regionError = checkKeysInRegion(this.keys, region.region);
    if (regionError !== undefined) {
      this.#end(regionError);
      return;
    }
    const createsLocks = CREATES_LOCKS.has(this.kind);
    const isFenced = createsLocks && this.scheduler.fences.concerns(region.region, this.#startTs, this.context);
    const fenced = isFenced ? this.rejectionByFence(region) : undefined;
    if (fenced !== undefined && 'regionError' in fenced) {
      this.#end(fenced.regionError);
      return;
    }
    this.#region = this.scheduler.regions.of(region.region.id);
    this.#regionTerm = this.#region.term;
    this.#writesHints = createsLocks && this.#region.hints.enter();
    if (createsLocks) this.#admission = this.#region.admissions.enter();
    const tooOld = this.scheduler.options.gcThreshold.rejectionOfLocks(this.#startTs, this.keys);
    probe('a transaction came back after GC had passed it', tooOld !== undefined);
    probe('a range fence rejected a transaction', fenced !== undefined);
    if (createsLocks && (tooOld ?? fenced) !== undefined) this.#rejection = tooOld ?? fenced?.error;
    else if (this.keys.length >= (this.scheduler.options.longKeys ?? 2 * STEP_KEYS) && this.isStepwise) {
      this.#actInSteps(region);
      return;
    }
    this.#txn = new MvccTxn(this.#startTs, this.#region, this.scheduler.batch, this.#writesHints);
    if (hasWaited && this.#isLong) {
      this.#attemptLater(region);
      return;
    }
    this.#attemptNow(region, true);
  }

  /** All commands that have waited for a region get their snapshots at the same time. */
  #attemptLater(region: RegionSnapshot): void {
    region.retain();
    this.#stepsOf(() => {
      this.#attemptNow(region, false);
      region.release();
    }).enqueue();
  }

  #attemptNow(region: RegionSnapshot, isCurrent: boolean): void {
    try {
      this.#attempt(region, this.scheduler.sharedReaderOf(region), isCurrent);
    } catch (thrown) {
      this.scheduler.dropReader();
      if (thrown instanceof BlockMiss) void this.#attemptAgain(region, thrown);
      else this.fault(thrown);
    }
  }

  #actInSteps(region: RegionSnapshot): void {
    const { clock } = this.scheduler.options;
    const txn = new MvccTxn(this.#startTs, this.#region as RegionTxn, new WriteBatch(), this.#writesHints);
    this.#txn = txn;
    const startedMs = clock.monotonicMs();
    new LongAction(this.scheduler, region, {
      txn,
      stepsOf: (step) => this.#stepsOf(step),
      work: this.work,
      isActive: () => {
        if (!this.#knowsLocks()) this.#end(staleCommand());
        else if (isLate(this.context, this.receivedMs, clock)) this.#end(deadlineExceeded());
        return !this.#ended;
      },
      open: (reader) => this.open?.(reader, txn),
      finish: (response, reader) => {
        this.opened?.(response);
        this.#propose(region, reader, startedMs);
      },
      fault: (thrown) => this.fault(thrown),
    }).start();
  }

  /** The slow path, which loads missing blocks and retries. */
  async #attemptAgain(region: RegionSnapshot, miss: BlockMiss): Promise<void> {
    region.retain();
    const { clock } = this.scheduler.options;
    const missedMs = clock.monotonicMs();
    const times = this.work?.times;
    const operation = (): void => {
      const blockedMs = clock.monotonicMs() - missedMs;
      this.scheduler.stats.times.current?.blocked(KIND_INDEX[this.kind], blockedMs / 1000);
      if (times !== undefined) times.blockReadMs = blockedMs;
      startCountingReads();
      using reader = this.scheduler.readerOf(region);
      this.#attempt(region, reader, false);
    };
    // Many commands may wait for the same block.
    const work = this.#isLong ? this.#stepsOf(operation).work : undefined;
    const engine = work && { load: (missed: BlockMiss) => region.engine.load(missed).then(() => work.yield()) };
    try {
      await retryRead(engine ?? region.engine, region.data, operation, miss, this.work);
    } catch (error) {
      this.fault(error);
    } finally {
      region.release();
    }
  }

  #attempt(region: RegionSnapshot, reader: MvccReader, isCurrent: boolean): void {
    const { scheduler } = this;
    const txn = this.#txn as MvccTxn;
    txn.clear();
    if (!this.#knowsLocks()) {
      this.#end(staleCommand());
      return;
    }
    const startedMs = scheduler.options.clock.monotonicMs();
    if (this.#rejection === undefined) this.act(reader, txn, isCurrent ? region : undefined);
    else if (this.repeat?.(reader) !== true) {
      this.#fail(this.#rejection);
      return;
    }
    this.#propose(region, reader, startedMs);
  }

  /** Must be called synchronously after the action. */
  #propose(region: RegionSnapshot, reader: MvccReader, startedMs: number): void {
    const { scheduler } = this;
    const { regions, options } = scheduler;
    const txn = this.#txn as MvccTxn;
    txn.writeSharedLocks();
    this.#handedMs = options.clock.monotonicMs();
    const { work } = this;
    const { totalVersions, processedVersions } = reader.stats;
    const keysWritten = txn.batch.count === 0 ? 0 : this.keys.length;
    const done = { totalVersions, processedVersions, keysWritten };
    scheduler.stats.times.current?.worked(KIND_INDEX[this.kind], (this.#handedMs - startedMs) / 1000, done);
    scheduler.count(reader, region, work);
    if (work?.times !== undefined) work.times.processMs += this.#handedMs - startedMs;
    let pipelined = false;
    if (
      txn.sharesLocks ||
      (txn.pessimisticLocks.length > 0 && !regions.keep(this.#region as RegionTxn, txn.pessimisticLocks, region))
    ) {
      txn.persistPessimisticLocks();
      pipelined = options.pessimistic.pipelined && !regions.isLeaving(this.#region as RegionTxn);
      if (options.kv.changesRange(this.context.regionId)) pipelined = false;
    }
    if (txn.batch.count === 0) {
      this.#end(undefined);
      return;
    }
    const { concurrency } = txn.env;
    assert(this.latched?.blockedBy === 0, 'a job writes only while it holds its latches');
    assert(
      txn.memoryLocks.length === 0 || txn.batch === scheduler.batch,
      'a one-phase or async commit never runs in steps',
    );
    for (const { lock } of txn.memoryLocks) {
      assert(lock.minCommitTs > concurrency.maxTs, 'a prewrite commits above every earlier read');
    }
    if (txn.memoryLocks.length > 0) concurrency.publish(txn.memoryLocks);
    if (this.#borrows) {
      region.retain();
      this.#retained = region;
    }
    this.#leave((this.#region as RegionTxn).locks.replacedBy(txn.batch));
    // No request can start to wait for a key while this job holds its latch. Kept until the write is applied, the locks
    // of a large transaction would be promoted to V8's old generation.
    if (this.keys.length >= MANY_KEYS && scheduler.waits.isIdle) txn.dropWaiterNotifications();
    this.#writtenBytes = txn.batch.sizeBytes;
    if (work !== undefined) work.writtenBytes += this.#writtenBytes;
    scheduler.writingBytes += this.#writtenBytes;
    const kv = this.mayBeRejected ? options.kv : (options.direct ?? options.kv);
    kv.write(this.context, txn.batch, this, region.term);
    // A large batch frees its buffer.
    txn.batch.clear();
    // Pipelined locking: if the lock is lost, the prewrite either amends it or fails.
    if (pipelined && !this.#ended && this.#held === undefined) {
      this.#answered = true;
      this.done();
    }
  }

  /**
   * Returns whether the in-memory locks still match the snapshot. During a block load, a leader change may have moved
   * them into a proposal that the snapshot does not include. A missing lock then proves nothing, even if the command
   * writes nothing.
   */
  #knowsLocks(): boolean {
    return (this.#region as RegionTxn).term === this.#regionTerm;
  }

  #leave(locks: readonly string[]): void {
    // The region accepts the write only at this epoch version.
    this.#leaving = (this.#region as RegionTxn).locks.leave(locks, this.context.regionEpoch?.version ?? 0);
  }

  /**
   * The locks are not leaving until the write is proposed. A merge or a new leader must still get them, and the write
   * is likely to be rejected after that.
   */
  held(): void {
    this.#held = this.#leaving;
    this.#leaving = [];
    this.scheduler.regions.left(this.#region as RegionTxn, this.#held, false);
  }

  throttled(waitedMs: number): void {
    this.#leave(this.#held ?? []);
    this.scheduler.stats.times.current?.throttled(waitedMs / 1000);
    const { work } = this;
    if (work?.times !== undefined) work.times.throttleMs = waitedMs;
  }

  written(error: RegionError | undefined, stages?: WriteStages): void {
    assert(!this.#ended, 'a write ends once');
    this.scheduler.writingBytes -= this.#writtenBytes;
    assert(this.scheduler.writingBytes >= 0, 'the size of a write is released once');
    const { work } = this;
    if (work?.times !== undefined && !this.#answered) noteWrite(work.times, this.#handedMs, stages);
    this.#end(error);
  }

  /** Fails the command with an exception from its action, and releases what it holds. */
  fault(thrown: unknown): void {
    if (this.#ended) throw thrown;
    const regionError = unavailableReplica(thrown, this.context.regionId);
    if (regionError === undefined) this.#fail(this.scheduler.fault(thrown));
    else this.#end(regionError);
  }

  #fail(error: kvrpcpb.KeyErrorInit): void {
    this.#ended = true;
    this.#cleanUp(false);
    this.failed(error);
    this.scheduler.latches.release(this);
  }

  #end(error: RegionError | undefined): void {
    assert(!this.#ended, 'a job ends once');
    this.#ended = true;
    const { stats, options } = this.scheduler;
    if (stats.times.current !== undefined) {
      stats.times.current.command(KIND_INDEX[this.kind], (options.clock.monotonicMs() - this.receivedMs) / 1000);
    }
    const txn = this.#txn;
    if (error === undefined && txn !== undefined && txn.committed.length > 0) this.scheduler.remember(txn.committed);
    if (!this.#answered) {
      if (error === undefined) this.done();
      else this.refused(error);
    }
    this.#cleanUp(error === undefined);
    if (error === undefined && txn !== undefined) {
      const { waits } = this.scheduler;
      if (txn.newLocks.length > 0) waits.locked(txn.newLocks);
      if (txn.givenUp.length > 0) waits.givenUp(txn.givenUp);
      if (txn.released.length > 0) waits.released(txn.released);
    }
    this.scheduler.latches.release(this);
  }

  #cleanUp(applied: boolean): void {
    if (this.#writesHints) this.#region?.hints.leave();
    this.#admission?.leave();
    const txn = this.#txn;
    if (txn === undefined) return;
    if (txn.memoryLocks.length > 0) txn.env.concurrency.withdraw(txn.memoryLocks);
    this.scheduler.regions.left(this.#region as RegionTxn, this.#leaving, applied);
    this.#retained?.release();
    this.#retained = undefined;
  }
}

/** Writes always go to the leader, so the replica read and stale read flags are cleared. */
function contextOfWrite(context: kvrpcpb.Context | undefined): kvrpcpb.Context {
  if (context === undefined) return EMPTY_CONTEXT;
  return context.replicaRead || context.staleRead ? { ...context, replicaRead: false, staleRead: false } : context;
}
