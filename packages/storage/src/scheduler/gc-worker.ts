/**
 * The store's MVCC garbage collector. It follows PD's GC safe point and, in the regions that this store leads, deletes
 * the versions that no read at or after the safe point can see. Deletes go through Raft, so replicas stay identical.
 * The client that advanced the safe point has already resolved all older locks.
 *
 * GC is never urgent, so it processes one region and one write at a time.
 */
import { describeError, type Logger, SerialQueue } from '@tessera/base';
import {
  type GcSafePoints,
  hasAdvanced,
  highestSafePoint,
  keyspaceIdAt,
  laterTs,
  safePointOf,
  txnDataKey,
} from '@tessera/codec';
import { type Clock, nextTick, sleep } from '@tessera/env';
import { kvrpcpb, type metapb } from '../common/messages.ts';
import { gcCandidates, gcKey } from '../txn/gc.ts';
import { RegionScanner } from './region-scanner.ts';
import type { RegionTxn, RegionTxns } from './region-txn.ts';
import type { TxnScheduler } from './txn-scheduler.ts';

/** The same interval as in TiKV. */
const POLL_MS = 10_000; // DRAWN: 300, 1000
/**
 * The delay before a new safe point is used. Short transactions hold no safe point and can finish meanwhile, and the
 * other stores have usually saved it before they receive it from this one.
 */
const READERS_MS = 15_000; // DRAWN: 0, 1000
/** Maximum number of queued UnsafeDestroyRange requests. */
const TASKS_MAX = 1024;

export interface GcConfig {
  /** `gc.batch-keys`: the maximum number of keys per write. */
  batchKeys: number;
  /** `gc.max-write-bytes-per-sec`. 0 means no limit. */
  maxWriteBytesPerSec: number;
  /** `gc.enable-compaction-filter`: compactions collect garbage, and regions are not scanned. */
  compactionFilter: boolean;
  /** While set, no version is deleted. This is the effect of a negative `gc.ratio-threshold`. */
  isPaused?: boolean;
}

export interface GcWorkerOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Fetches the GC safe points from PD, and makes them durable. Rejects if either fails. */
  safePoints(): Promise<GcSafePoints>;
  /** Called with each new safe point. */
  learned(safePoints: GcSafePoints): void;
  /** Deletes a range of data keys from this store's engine, bypassing Raft. Resolves when the deletion is durable. */
  destroyRange(lower: Uint8Array, upper: Uint8Array): Promise<void>;
  readonly config: GcConfig;
}

/** A safe point from PD, and the time at which this store first saw it. */
interface Announced {
  readonly safePoints: GcSafePoints;
  readonly sinceMs: number;
}

/** Cumulative counters for metrics. */
export interface GcStats {
  safePoint: bigint;
  /** New safe points that were left to the compaction filter. The engine checks its SST files for each. */
  filterRounds: number;
  deletedVersions: number;
  regions: number;
  failedRegions: number;
  destroyedRanges: number;
}

export class GcWorker {
  readonly stats: GcStats = {
    safePoint: 0n,
    filterRounds: 0,
    deletedVersions: 0,
    regions: 0,
    failedRegions: 0,
    destroyedRanges: 0,
  };
  readonly #options: GcWorkerOptions;
  readonly #scheduler: TxnScheduler;
  readonly #regions: RegionTxns;
  readonly #stop = new AbortController();
  #announced: Announced | undefined;
  #learned: GcSafePoints = { safePoint: 0n };
  #polled: bigint | undefined;
  readonly #destructions = new SerialQueue();

  constructor(scheduler: TxnScheduler, options: GcWorkerOptions) {
    this.#scheduler = scheduler;
    this.#regions = scheduler.regions;
    this.#options = options;
  }

  /** Follows the safe point until {@link close}. */
  start(): void {
    void this.#run();
  }

  close(): void {
    this.#stop.abort();
  }

  /** The highest safe point that PD has reported, or undefined if it has not responded since the start. */
  get polledSafePoint(): bigint | undefined {
    return this.#polled;
  }

  async #run(): Promise<void> {
    const { clock, log, safePoints } = this.#options;
    while (!this.#stop.signal.aborted) {
      try {
        const known = await safePoints();
        this.#polled = laterTs(highestSafePoint(this.#learned), highestSafePoint(known));
        const nowMs = clock.monotonicMs();
        const heard = this.#announced;
        if (heard !== undefined && nowMs - heard.sinceMs >= READERS_MS) {
          this.#announced = undefined;
          await this.#learn(heard.safePoints);
        }
        if (hasAdvanced(this.#learned, known)) this.#announced ??= { safePoints: known, sinceMs: nowMs };
      } catch (error) {
        if (!this.#stop.signal.aborted)
          log.warn?.('failed to update the GC safe point', { error: describeError(error) });
      }
      // `sleep` rejects only when it is aborted.
      await nextTick(clock, POLL_MS, this.#stop.signal).catch(() => {});
    }
  }

  async #learn(safePoints: GcSafePoints): Promise<void> {
    const { learned, config } = this.#options;
    this.#learned = safePoints;
    this.#scheduler.options.gcThreshold.raise(safePoints);
    learned(safePoints);
    if (!config.compactionFilter) return await this.collect(safePoints);
    this.stats.safePoint = safePoints.safePoint;
    this.stats.filterRounds++;
  }

  /** Runs one GC round over the regions that this store currently leads. */
  async collect(safePoints: GcSafePoints): Promise<void> {
    const { safePoint } = safePoints;
    const before = this.stats.deletedVersions;
    this.stats.safePoint = safePoint;
    for (const region of [...this.#regions.led()]) {
      if (this.#stop.signal.aborted) return;
      const { clock } = this.#options;
      const beganMs = clock.monotonicMs();
      const known = this.stats.deletedVersions;
      const failure = await this.#collectRegion(region, safePoints);
      const deleted = this.stats.deletedVersions - known;
      this.#scheduler.stats.times.current?.gcTask('gc', (clock.monotonicMs() - beganMs) / 1000, deleted);
      this.stats.regions++;
      // The region has moved or changed. Its new leader or the next round will collect it.
      if (failure !== undefined) this.stats.failedRegions++;
    }
    const deleted = this.stats.deletedVersions - before;
    if (deleted > 0) this.#options.log.info?.('GC finished', { safePoint: String(safePoint), deleted });
  }

  /** Returns the error that stopped the collection, if any. */
  async #collectRegion(led: RegionTxn, safePoints: GcSafePoints): Promise<unknown> {
    const context = gcRequestContext(led);
    if (context === undefined) return 'this store is no longer the leader';
    const { clock, config } = this.#options;
    const walk = new RegionScanner(this.#scheduler, 'gc', context, clock.monotonicMs());
    for (let from: Uint8Array | undefined; !this.#stop.signal.aborted;) {
      const read = await walk.read((reader, { lower, upper }) =>
        gcCandidates(reader, from ?? lower, upper, highestSafePoint(safePoints), Math.max(1, config.batchKeys)),
      );
      if ('failure' in read) return read.failure.regionError ?? read.failure.error;
      let rest = read.found.keys;
      while (rest.length > 0) {
        while (config.isPaused === true) await sleep(clock, POLL_MS, this.#stop.signal);
        const step = await this.#collectKeys(walk, rest, safePoints);
        if (step.failure !== undefined) return step.failure;
        rest = rest.slice(step.done);
      }
      if (read.found.next === undefined) return undefined;
      from = read.found.next;
    }
    return 'the store is closing';
  }

  /** Collects keys until the write batch is full. `done` is the number of keys that were fully collected. */
  async #collectKeys(
    walk: RegionScanner,
    keys: readonly Uint8Array[],
    safePoints: GcSafePoints,
  ): Promise<{ readonly done: number; readonly failure: unknown }> {
    let done = 0;
    let deleted = 0;
    let bytes = 0;
    const outcome = await walk.write(keys, 0n, (reader, txn) => {
      done = 0;
      deleted = 0;
      for (const key of keys) {
        const { deletedVersions, isComplete } = gcKey(txn, reader, key, safePointOf(safePoints, keyspaceIdAt(key, 1)));
        deleted += deletedVersions;
        if (!isComplete) break;
        done++;
      }
      bytes = txn.sizeBytes;
    });
    const failure = outcome.regionError ?? outcome.error;
    if (failure === undefined) this.stats.deletedVersions += deleted;
    const { maxWriteBytesPerSec } = this.#options.config;
    if (maxWriteBytesPerSec > 0) {
      // `sleep` rejects only when it is aborted.
      await sleep(this.#options.clock, (1000 * bytes) / maxWriteBytesPerSec, this.#stop.signal).catch(() => {});
    }
    return { done, failure };
  }

  /**
   * UnsafeDestroyRange: deletes all user keys in `[start, end)` from this store, regardless of regions. Use it only for
   * ranges that will never be read again. Returns undefined if the queue is full.
   */
  destroyRange(start: Uint8Array, end: Uint8Array): Promise<void> | undefined {
    if (this.#destructions.length >= TASKS_MAX) {
      this.#scheduler.stats.gcBusy++;
      return undefined;
    }
    const [lower, upper] = [txnDataKey(start), txnDataKey(end)];
    const run = async (): Promise<void> => {
      const { clock } = this.#options;
      const beganMs = clock.monotonicMs();
      await this.#options.destroyRange(lower, upper);
      const seconds = (clock.monotonicMs() - beganMs) / 1000;
      this.#scheduler.stats.times.current?.gcTask('unsafe_destroy_range', seconds, 0);
      this.stats.destroyedRanges++;
    };
    return this.#destructions.run(run);
  }
}

function gcRequestContext({ region, peerId, term }: RegionTxn): kvrpcpb.Context | undefined {
  if (region === undefined || term === 0) return undefined;
  const peer: metapb.Peer | undefined = region.peers.find(({ id }) => id === peerId);
  return Object.assign(new kvrpcpb.Context(), {
    regionId: region.id,
    regionEpoch: region.regionEpoch,
    peer,
    term,
    diskFullOpt: kvrpcpb.DiskFullOpt.AllowedOnAlreadyFull,
  });
}
