/**
 * The entry point for transactional commands. Each responds exactly once, synchronously if the data is in memory and
 * leadership is confirmed. The commands are defined in `txn/`, and `txn-reads.ts` and `txn-job.ts` execute them.
 */

import { describeError } from '@tessera/base';
import { dataKey, earlierTs } from '@tessera/codec';
import type { DataRange, KvEngine } from '@tessera/engine';
import type { MemoryShare } from '@tessera/env';
import type {
  CheckReadsRequest,
  CheckReadsResponseInit,
  FenceRangeRequest,
  FenceRangeResponseInit,
  ScanRangeLocksRequest,
} from '@tessera/proto/tesserapb';
import type { StorageApi } from '../common/api-check.ts';
import { GcThreshold } from '../common/gc-threshold.ts';
import type { kvrpcpb, metapb } from '../common/messages.ts';
import { MissingHistory } from '../common/missing-history.ts';
import type { RaftKv, RegionError, RegionSnapshot } from '../common/raft-kv.ts';
import { schedulerIsBusy } from '../common/region-errors.ts';
import type { Reply } from '../common/reply.ts';
import type { FenceGuard } from '../fence/fence-guard.ts';
import { DeadlockDetector } from '../lock-wait/deadlock-detector.ts';
import { LockWaits } from '../lock-wait/lock-waits.ts';
import { readViewOf } from '../mvcc/lock-info.ts';
import type { DriverOptions, RegionErrorResponse } from '../read-pool/driver.ts';
import { unlockedUntil } from '../resolved-ts/resolve.ts';
import { ConcurrencyManager } from '../txn/concurrency-manager.ts';
import { lockRaises } from '../txn/pessimistic-lock.ts';
import { CommandJob } from './command-job.ts';
import { deleteRange } from './delete-range.ts';
import { fenceRange, ingestFenced } from './fence-commands.ts';
import { flashback, prepareFlashback } from './flashback.ts';
import { GcWorker, type GcWorkerOptions } from './gc-worker.ts';
import { ImmediateReads } from './immediate-reads.ts';
import {
  kvBatchGet,
  kvBufferBatchGet,
  kvScan,
  kvScanLock,
  mvccGetByKey,
  mvccGetByStartTs,
  scanRangeLocks,
} from './long-commands.ts';
import { defaultPessimisticTxnConfig, type PessimisticTxnConfig } from './pessimistic-config.ts';
import { PessimisticLockJob } from './pessimistic-lock-job.ts';
import { type Ingest, ingestBeneathRecords } from './prepare-ingestion.ts';
import { checkedPrewrite, checkReads } from './read-checks.ts';
import { resolveRegion, rollBackPessimisticLocks } from './region-commands.ts';
import { type RegionObserver, RegionTxns } from './region-txn.ts';
import {
  CREATES_LOCKS,
  checkKeySizes,
  checkTxnApi,
  checkWriteApi,
  type TxnCommandKind,
  type TxnRequest,
} from './txn-command.ts';
import type { TxnJob } from './txn-job.ts';
import { rangeOfRegion } from './txn-range.ts';
import { type TxnLongRead, type TxnReadOptions, TxnReads } from './txn-reads.ts';
import { TxnScheduler, type TxnSchedulerOptions } from './txn-scheduler.ts';
import type { TxnStats } from './txn-stats.ts';
import { UndeterminedRequests } from './undetermined-requests.ts';
import * as writes from './write-commands.ts';

export interface TxnStorageOptions extends DriverOptions {
  readonly api: StorageApi;
  readonly maxKeySizeBytes: number;
  /** Fetches a timestamp from the TSO. Rejects if it is unreachable. */
  readonly timestamp: () => Promise<bigint>;
  /** `kv` without flow control, for commands that finish transactions. */
  readonly direct?: RaftKv;
  readonly gcThreshold?: GcThreshold;
  /** Changes take effect at runtime. */
  readonly pessimistic?: PessimisticTxnConfig;
  /** The share of in-memory pessimistic locks. Locks that do not fit are written through Raft. */
  readonly lockMemory?: MemoryShare | undefined;
  /** See `TxnSchedulerOptions`. */
  readonly longKeys?: number | undefined;
  /** See `TxnSchedulerOptions`. */
  readonly writingBytesMax?: number | undefined;
}

type Answer<R> = Reply<R | RegionErrorResponse>;

export class TxnStorage {
  readonly concurrency = new ConcurrencyManager();
  readonly missingHistory = new MissingHistory();
  readonly gcThreshold: GcThreshold;
  readonly detector: DeadlockDetector;
  gc: GcWorker | undefined;
  /**
   * Returns the timestamp up to which this store can serve stale reads of a region. Set by the resolved-ts component.
   */
  safeTs: (regionId: number) => bigint = () => 0n;
  readonly waits: LockWaits;
  readonly #undetermined = new UndeterminedRequests(this.concurrency);
  readonly #api: StorageApi;
  readonly #options: TxnSchedulerOptions;
  readonly #regions: RegionTxns;
  /** The reads of a client in the same process. */
  readonly immediate: ImmediateReads;
  readonly #reads: TxnReads;
  readonly #checkedPrewrite: typeof writes.kvPrewrite;
  readonly #scheduler: TxnScheduler;

  constructor(options: TxnStorageOptions) {
    const { clock, tasks, kv } = options;
    const { concurrency } = this;
    const pessimistic = options.pessimistic ?? defaultPessimisticTxnConfig();
    this.#api = options.api;
    this.gcThreshold = options.gcThreshold ?? new GcThreshold();
    this.#options = { ...options, pessimistic, gcThreshold: this.gcThreshold };
    this.detector = new DeadlockDetector(clock, pessimistic.waitForLockTimeoutMs);
    this.waits = new LockWaits({ clock, work: options.tasks.short, detector: this.detector, pessimistic });
    const isKnownCommitted = (startTs: bigint): boolean => this.#scheduler.isKnownCommitted(startTs);
    this.#regions = new RegionTxns({
      ...options,
      pessimistic,
      concurrency,
      isKnownCommitted,
      defer: (task) => tasks.defer(task),
      checkMemoryLocks: (ranges, startTs) => this.checkMemoryLocks(ranges, startTs),
      listener: {
        changed: (regionId) => this.waits.recheck(regionId, (context) => kv.check(context)),
        leadsFirst: (leads) => {
          this.detector.leads = leads;
        },
      },
    });
    const scheduler = new TxnScheduler(this.#options, this.#regions, this.waits);
    this.#scheduler = scheduler;
    this.#checkedPrewrite = checkedPrewrite(scheduler.fences);
    const dependencies = {
      env: { concurrency, maxTsSynced: false, isKnownCommitted },
      readerOf: scheduler.readerOf.bind(scheduler),
      count: scheduler.count.bind(scheduler),
    };
    const readOptions: TxnReadOptions = {
      ...options,
      dependencies,
      stats: scheduler.stats,
      safeTs: (regionId) => this.safeTs(regionId),
      leads: (regionId) => this.#regions.of(regionId).term !== 0,
      undetermined: this.#undetermined,
      missingHistory: this.missingHistory,
      gcThreshold: this.gcThreshold,
      fences: scheduler.fences,
    };
    this.#reads = new TxnReads(readOptions);
    this.immediate = new ImmediateReads(readOptions);
  }

  /** The observer to which the raftstore reports region changes. */
  get observer(): RegionObserver {
    return this.#regions;
  }

  /**
   * Called on the leader for a ReadIndex request of a read at `startTs`. Raises maxTs and returns the lock of an
   * in-flight prewrite that blocks the read, if any. The ranges use memcomparable keys, and an empty end is unbounded.
   */
  checkMemoryLocks(ranges: readonly kvrpcpb.KeyRange[], startTs: bigint): kvrpcpb.LockInfoInit | undefined {
    const { concurrency } = this;
    concurrency.updateMaxTs(startTs);
    const view = readViewOf(undefined, startTs);
    for (const { startKey, endKey } of ranges) {
      const upper = endKey.length === 0 ? undefined : dataKey(endKey);
      const failure = concurrency.checkRange(dataKey(startKey), upper, { ...view, replicaRead: true });
      if (failure?.error.kind === 'KeyIsLocked') return failure.error.lock;
    }
    return undefined;
  }

  /** Returns the term in which this store leads the region and maxTs covers the reads of earlier leaders, or 0. */
  syncedTerm(regionId: number): number {
    return this.#regions.of(regionId).syncedTerm;
  }

  get stats(): TxnStats {
    return this.#scheduler.stats;
  }

  get fences(): FenceGuard {
    return this.#scheduler.fences;
  }

  /**
   * The first step in advancing a region's resolved timestamp. Ensures that no later commit here gets a timestamp at or
   * below `ts`, which must come from the TSO. Returns `ts`, lowered to the oldest in-flight prewrite or flashback.
   * Pass the result to {@link resolve} with a snapshot taken after this call.
   */
  settle(region: metapb.Region, ts: bigint): bigint {
    this.concurrency.updateMaxTsFromTso(ts);
    const { lower, upper } = rangeOfRegion(region);
    const oldest = this.concurrency.oldestInRange(lower, upper);
    return earlierTs(oldest ?? ts, this.#scheduler.fences.limitResolvedTs(region, ts));
  }

  /**
   * Returns the minimum of `bound` and the start of the region's oldest lock, or undefined if the locks cannot be read.
   */
  async resolve(region: RegionSnapshot, bound: bigint): Promise<bigint | undefined> {
    region.retain();
    try {
      return await unlockedUntil(
        region.engine,
        region.data,
        rangeOfRegion(region.region),
        bound,
        this.#options.tasks.long,
      );
    } catch (error) {
      this.#options.log.warn?.('failed to scan a region for locks; its resolved timestamp does not advance', {
        region: region.region.id,
        error,
      });
      return undefined;
    } finally {
      region.release();
    }
  }

  /** Like {@link settle} and {@link resolve} together, for any range of this store's engine. */
  async resolveRange(engine: KvEngine, range: DataRange, ts: bigint): Promise<bigint> {
    this.concurrency.updateMaxTsFromTso(ts);
    const bound = earlierTs(ts, this.concurrency.oldestInRange(range.lower, range.upper) ?? ts);
    using snapshot = engine.snapshot();
    return await unlockedUntil(engine, snapshot, range, bound, this.#options.tasks.long);
  }

  /** The memory used by in-memory pessimistic locks. */
  get memoryLockBytes(): number {
    return this.#regions.use.sizeBytes;
  }

  /** Counts the lock requests that were kept in memory and those that did not fit. */
  get memoryLocks(): { readonly success: number; readonly full: number } {
    return this.#regions.kept;
  }

  /**
   * The commands that hold or wait for latches, the bytes of proposals in flight, and the long reads in the pool
   * (including raw reads if they share it).
   */
  get running(): { readonly commands: number; readonly writingBytes: number; readonly reads: number } {
    const { latches, writingBytes } = this.#scheduler;
    return { commands: latches.size, writingBytes, reads: this.#reads.running };
  }

  set maxKeySizeBytes(bytes: number) {
    this.#options.maxKeySizeBytes = bytes;
  }

  /** Creates the GC worker. Collection begins with {@link GcWorker.start}. */
  openGc(options: GcWorkerOptions): GcWorker {
    this.gc = new GcWorker(this.#scheduler, options);
    return this.gc;
  }

  close(): void {
    this.gc?.close();
    this.waits.close();
    this.#regions.close();
  }

  get(request: kvrpcpb.GetRequest, reply: Answer<kvrpcpb.GetResponseInit>): void {
    this.#reads.get(request, reply);
  }

  batchGet(request: kvrpcpb.BatchGetRequest, reply: Answer<kvrpcpb.BatchGetResponseInit>): void {
    this.#reads.long(kvBatchGet, request, reply);
  }

  scan(request: kvrpcpb.ScanRequest, reply: Answer<kvrpcpb.ScanResponseInit>): void {
    this.#reads.long(kvScan, request, reply);
  }

  /** Runs a long read that is defined in another package. */
  read<Q extends TxnRequest, R extends object>(command: TxnLongRead<Q, R>, request: Q, reply: Answer<R>): void {
    this.#reads.long(command, request, reply);
  }

  scanLock(request: kvrpcpb.ScanLockRequest, reply: Answer<kvrpcpb.ScanLockResponseInit>): void {
    this.#reads.long(kvScanLock, request, reply);
  }

  bufferBatchGet(request: kvrpcpb.BufferBatchGetRequest, reply: Answer<kvrpcpb.BufferBatchGetResponseInit>): void {
    this.#reads.long(kvBufferBatchGet, request, reply);
  }

  mvccGetByKey(request: kvrpcpb.MvccGetByKeyRequest, reply: Answer<kvrpcpb.MvccGetByKeyResponseInit>): void {
    this.#reads.long(mvccGetByKey, request, reply);
  }

  mvccGetByStartTs(
    request: kvrpcpb.MvccGetByStartTsRequest,
    reply: Answer<kvrpcpb.MvccGetByStartTsResponseInit>,
  ): void {
    this.#reads.long(mvccGetByStartTs, request, reply);
  }

  prewrite(request: kvrpcpb.PrewriteRequest, reply: Answer<kvrpcpb.PrewriteResponseInit>): void {
    this.#write(request.readCheck === undefined ? writes.kvPrewrite : this.#checkedPrewrite, request, reply);
  }

  checkReads(request: CheckReadsRequest, reply: Answer<CheckReadsResponseInit>): void {
    this.#reads.long(checkReads(this.#scheduler.fences), request, reply);
  }

  commit(request: kvrpcpb.CommitRequest, reply: Answer<kvrpcpb.CommitResponseInit>): void {
    this.#write(writes.kvCommit, request, reply);
  }

  cleanup(request: kvrpcpb.CleanupRequest, reply: Answer<kvrpcpb.CleanupResponseInit>): void {
    this.#write(writes.kvCleanup, request, reply);
  }

  batchRollback(request: kvrpcpb.BatchRollbackRequest, reply: Answer<kvrpcpb.BatchRollbackResponseInit>): void {
    this.#write(writes.kvBatchRollback, request, reply);
  }

  checkTxnStatus(request: kvrpcpb.CheckTxnStatusRequest, reply: Answer<kvrpcpb.CheckTxnStatusResponseInit>): void {
    this.#write(writes.kvCheckTxnStatus, request, reply);
  }

  checkSecondaryLocks(
    request: kvrpcpb.CheckSecondaryLocksRequest,
    reply: Answer<kvrpcpb.CheckSecondaryLocksResponseInit>,
  ): void {
    this.#write(writes.kvCheckSecondaryLocks, request, reply);
  }

  txnHeartBeat(request: kvrpcpb.TxnHeartBeatRequest, reply: Answer<kvrpcpb.TxnHeartBeatResponseInit>): void {
    this.#write(writes.kvTxnHeartBeat, request, reply);
  }

  flush(request: kvrpcpb.FlushRequest, reply: Answer<kvrpcpb.FlushResponseInit>): void {
    this.#write(writes.kvFlush, request, reply);
  }

  pessimisticLock(request: kvrpcpb.PessimisticLockRequest, reply: Answer<kvrpcpb.PessimisticLockResponseInit>): void {
    const keys = request.mutations.map(({ key }) => key);
    const error = this.#check('acquire_pessimistic_lock', request, keys);
    if (error !== undefined) reply.done({ errors: [error] });
    else this.#submit(new PessimisticLockJob(this.#scheduler, request, keys, reply), lockRaises(request), reply);
  }

  pessimisticRollback(
    request: kvrpcpb.PessimisticRollbackRequest,
    reply: Answer<kvrpcpb.PessimisticRollbackResponseInit>,
  ): void {
    if (request.keys.length > 0) {
      this.#write(writes.kvPessimisticRollback, request, reply);
      return;
    }
    const error = checkTxnApi('pessimistic_rollback', request.context, this.#api);
    if (error !== undefined) reply.done({ errors: [error] });
    else void rollBackPessimisticLocks(this.#scheduler, request, reply.receivedMs).then((r) => reply.done(r));
  }

  resolveLock(request: kvrpcpb.ResolveLockRequest, reply: Answer<kvrpcpb.ResolveLockResponseInit>): void {
    if (request.keys.length > 0) {
      this.#write(writes.kvResolveLockLite, request, reply);
      return;
    }
    const error = checkTxnApi('resolve_lock', request.context, this.#api);
    if (error !== undefined) reply.done({ error });
    else void resolveRegion(this.#scheduler, request, reply.receivedMs).then((r) => reply.done(r));
  }

  deleteRange(request: kvrpcpb.DeleteRangeRequest, reply: Answer<kvrpcpb.DeleteRangeResponseInit>): void {
    deleteRange(this.#scheduler, this.#api, request, reply);
  }

  fenceRange(request: FenceRangeRequest, reply: Reply<FenceRangeResponseInit>): void {
    fenceRange(this.#scheduler, this.#api, request).then(
      (response) => reply.done(response),
      (thrown: unknown) => reply.fail?.(thrown),
    );
  }

  scanRangeLocks(request: ScanRangeLocksRequest, reply: Answer<kvrpcpb.ScanLockResponseInit>): void {
    this.#reads.long(scanRangeLocks, request, reply);
  }

  prepareFlashback(
    request: kvrpcpb.PrepareFlashbackToVersionRequest,
    reply: Reply<kvrpcpb.PrepareFlashbackToVersionResponseInit>,
  ): void {
    const error =
      this.missingHistory.rejectionOf(request.version, request) ??
      this.gcThreshold.rejectionOf(request.version, request);
    if (error === undefined) prepareFlashback(this.#scheduler, this.#api, request, reply);
    else reply.done({ error });
  }

  flashback(request: kvrpcpb.FlashbackToVersionRequest, reply: Reply<kvrpcpb.FlashbackToVersionResponseInit>): void {
    // Under a range fence, no prepare command has checked the history.
    const error = request.context?.rangeFence && this.missingHistory.rejectionOf(request.version, request);
    if (error === undefined) flashback(this.#scheduler, this.#api, request, reply);
    else reply.done({ error });
  }

  /** Runs `ingest`, which adds versions at or after `oldestTs` to a region, so that no existing record hides them. */
  ingesting(context: kvrpcpb.Context, oldestTs: bigint, ingest: Ingest): Promise<RegionError | undefined> {
    const scheduler = this.#scheduler;
    return ingestBeneathRecords(scheduler, context, oldestTs, (check) =>
      ingestFenced(scheduler, context, () => ingest(check)),
    );
  }

  /** Applies to this store only, regardless of regions. */
  unsafeDestroyRange(
    { startKey, endKey }: kvrpcpb.UnsafeDestroyRangeRequest,
    reply: Reply<kvrpcpb.UnsafeDestroyRangeResponseInit>,
  ): void {
    if (startKey.length === 0 || endKey.length === 0) {
      reply.done({ error: 'start key and end key of a range to destroy must not be empty' });
      return;
    }
    const destroyed = this.gc?.destroyRange(startKey, endKey);
    if (destroyed === undefined) {
      reply.done({ regionError: { message: 'gc worker is too busy', serverIsBusy: { reason: 'gc worker is busy' } } });
      return;
    }
    destroyed.then(
      () => reply.done({}),
      (error) => reply.done({ error: describeError(error) }),
    );
  }

  #check(kind: TxnCommandKind, request: TxnRequest, keys: readonly Uint8Array[]): kvrpcpb.KeyErrorInit | undefined {
    const refused = checkWriteApi(kind, request.context, this.#api, keys);
    // Commands that finish transactions skip the size check. Otherwise the locks of a transaction whose primary key was
    // rejected could never be resolved.
    return refused ?? (CREATES_LOCKS.has(kind) ? checkKeySizes(keys, this.#options.maxKeySizeBytes) : undefined);
  }

  #write<Q extends TxnRequest, R extends object>(
    command: writes.WriteCommand<Q, R>,
    request: Q,
    reply: Answer<R>,
  ): void {
    const keys = command.keys(request);
    const error = this.#check(command.kind, request, keys);
    if (error !== undefined) reply.done(command.failed(error));
    else {
      const job = new CommandJob(this.#scheduler, command, request, keys, reply, this.#undetermined);
      const isStrict = command.isStrict?.(request.context);
      this.#submit(job, command.raises?.(request) ?? 0n, reply, command.mayBeRejected, isStrict);
    }
  }

  /** `raised` is the value to which the job may raise maxTs or a commit timestamp. */
  #submit(
    job: TxnJob,
    raised: bigint,
    reply: Reply<RegionErrorResponse>,
    mayBeRejected = true,
    isStrict = false,
  ): void {
    if (this.concurrency.exceedsLimit(raised, job.context, isStrict)) {
      this.#undetermined.hold(raised, reply, () => this.#submit(job, 0n, reply, mayBeRejected), isStrict);
    } else if (!this.#scheduler.submit(job, mayBeRejected)) {
      reply.done({ regionError: schedulerIsBusy() });
    }
  }
}
