/** Schedules transactional write commands: admission, shared resources and the cache of committed transactions. */

import { describeError } from '@tessera/base';
import { WriteBatch } from '@tessera/engine';
import type { GcThreshold } from '../common/gc-threshold.ts';
import { Latches, type LatchJob } from '../common/latches.ts';
import { kvrpcpb } from '../common/messages.ts';
import type { RaftKv, RegionError, RegionSnapshot } from '../common/raft-kv.ts';
import { countReads } from '../common/read-counting.ts';
import type { RequestWork } from '../common/reply.ts';
import { FenceGuard } from '../fence/fence-guard.ts';
import type { LockWaits } from '../lock-wait/lock-waits.ts';
import { failureOfFault, keyErrorOf } from '../mvcc/mvcc-error.ts';
import { type MemoryPessimisticLocks, MvccReader, newMvccStats } from '../mvcc/mvcc-reader.ts';
import type { DriverOptions } from '../read-pool/driver.ts';
import { ReadPool } from '../read-pool/read-pool.ts';
import type { KnownStatus } from '../txn/mvcc-txn.ts';
import { IterationReader } from './iteration-reader.ts';
import { KnownCommitted } from './known-committed.ts';
import type { PessimisticTxnConfig } from './pessimistic-config.ts';
import type { RegionTxns } from './region-txn.ts';
import { abort, type TxnCommandKind } from './txn-command.ts';
import { TxnStats } from './txn-stats.ts';

/** A waiting command retains up to 64 KiB of received bytes, so this limit corresponds to 512 MiB in the worst case. */
const JOBS_MAX = 8192; // DRAWN: 32
/** The default of `storage.scheduler-pending-write-threshold`. */
const WRITING_BYTES_MAX = 100 * 1024 * 1024; // DRAWN: 16_384
/** Half a minute of commits at full throughput. Retries arrive within seconds. */
const KNOWN_COMMITTED_MAX = 1 << 18; // DRAWN: 1024

export interface TxnSchedulerOptions extends DriverOptions {
  /** `storage.max-key-size`, which can change at runtime. */
  maxKeySizeBytes: number;
  /** `storage.scheduler-pending-write-threshold`. */
  readonly writingBytesMax?: number | undefined;
  readonly pessimistic: PessimisticTxnConfig;
  readonly gcThreshold: GcThreshold;
  /** Fetches a timestamp from the TSO. Rejects if it is unreachable. */
  readonly timestamp: () => Promise<bigint>;
  /** `kv` without flow control, for commands that finish transactions. */
  readonly direct?: RaftKv | undefined;
  /** The number of keys from which a command runs in steps. For the default, see `long-action.ts`. */
  readonly longKeys?: number | undefined;
}

/** A command that waits for its latches. */
interface ScheduledJob extends LatchJob {
  readonly kind: TxnCommandKind;
  readonly context: kvrpcpb.Context;
  readonly keys: readonly Uint8Array[];
  /** Whether the job may be rejected when writes back up on a slow disk. */
  mayBeRejected: boolean;
  /** Whether the job finishes a transaction, for which others may wait. */
  endsLocks: boolean;
}

export class TxnScheduler {
  readonly options: TxnSchedulerOptions;
  readonly regions: RegionTxns;
  readonly waits: LockWaits;
  readonly fences: FenceGuard;
  readonly stats = new TxnStats();
  readonly latches: Latches;
  /** The write batch of the job that is currently between its action and its proposal. */
  readonly batch = new WriteBatch();
  /** Schedules the steps of commands with many keys. */
  readonly pool: ReadPool;
  /** The size of the writes that are proposed but not applied yet. */
  writingBytes = 0;
  readonly #committed = new KnownCommitted(KNOWN_COMMITTED_MAX);
  readonly #iterationReader: IterationReader;

  constructor(options: TxnSchedulerOptions, regions: RegionTxns, waits: LockWaits) {
    this.options = options;
    this.regions = regions;
    this.waits = waits;
    this.fences = new FenceGuard(options.timestamp);
    this.latches = new Latches(JOBS_MAX, options.tasks.short);
    this.pool = options.readPool ?? new ReadPool(options);
    this.#iterationReader = new IterationReader(options.tasks);
  }

  /** Starts the job as soon as it has its latches. Returns false if the store is busy. */
  submit(job: ScheduledJob, mayBeRejected: boolean): boolean {
    this.stats.arrived(job.kind, job.context.priority);
    job.endsLocks = !mayBeRejected;
    // As in TiKV's need_flow_control, a high-priority request is never throttled or rejected by flow control.
    job.mayBeRejected = mayBeRejected && job.context.priority !== kvrpcpb.CommandPri.High;
    const isBusy = job.mayBeRejected && this.writingBytes >= (this.options.writingBytesMax ?? WRITING_BYTES_MAX);
    const starts = !isBusy && this.latches.acquire(job.keys, job);
    if (!starts) this.stats.busy(job.kind);
    return starts;
  }

  readerOf(region: RegionSnapshot): MvccReader {
    return new MvccReader(region.data, newMvccStats(), this.#memoryLocksOf(region));
  }

  /**
   * Returns the reader shared by all jobs of this event-loop iteration. After an exception, call {@link dropReader}.
   */
  sharedReaderOf(region: RegionSnapshot): MvccReader {
    const reader = this.#iterationReader.of(region.data);
    reader.memoryLocks = this.#memoryLocksOf(region);
    return reader;
  }

  dropReader(): void {
    this.#iterationReader.drop();
  }

  #memoryLocksOf(region: RegionSnapshot): MemoryPessimisticLocks | undefined {
    const { locks, term } = this.regions.of(region.region.id);
    return locks.size > 0 && term === region.term ? locks : undefined;
  }

  /** `work` belongs to the request that used the reader. */
  count({ stats }: Pick<MvccReader, 'stats'>, { flow }: RegionSnapshot, work?: RequestWork): void {
    flow.keysRead += stats.processedVersions;
    flow.bytesRead += stats.processedBytes;
    if (work !== undefined) {
      work.totalVersions += stats.totalVersions;
      work.processedVersions += stats.processedVersions;
      work.processedBytes += stats.processedBytes;
      countReads(work);
    }
    // Reset the counters, because the next request may share this reader.
    stats.totalVersions = 0;
    stats.processedVersions = 0;
    stats.processedBytes = 0;
  }

  remember(statuses: readonly KnownStatus[]): void {
    for (let i = 0; i < statuses.length; i++) this.#committed.add((statuses[i] as KnownStatus).startTs);
  }

  isKnownCommitted(startTs: bigint): boolean {
    return this.#committed.has(startTs);
  }

  /** Logs an exception and converts it to an error for the client. */
  fault(thrown: unknown): kvrpcpb.KeyErrorInit {
    const text = describeError(thrown);
    this.options.log.error?.('a transactional command failed', { error: text });
    const failure = failureOfFault(thrown);
    return failure === undefined ? abort(text) : keyErrorOf(failure);
  }
}

/** The outcome of one step of a long command. */
export interface StepOutcome {
  readonly regionError?: RegionError | undefined;
  readonly error?: kvrpcpb.KeyErrorInit | undefined;
}
