/**
 * The in-memory transaction state of the regions that a store leads: in-memory pessimistic locks, and whether maxTs
 * covers all reads that earlier leaders served.
 *
 * A new leader does not know the timestamps of the reads that its predecessor served, so it fetches a newer one from
 * the TSO. Until then it rejects async commit and 1PC, which derive their commit timestamp from maxTs.
 */
import { type Logger, SerialQueue } from '@tessera/base';
import { dataEndKey, dataKey, type LockRecord } from '@tessera/codec';
import { WriteBatch } from '@tessera/engine';
import { type Clock, type MemoryShare, sleep } from '@tessera/env';
import type { ReadIndexRequest } from '@tessera/proto/raft_cmdpb';
import { kvrpcpb, type metapb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { Admissions } from '../fence/admissions.ts';
import type { LockedKey } from '../mvcc/lock-scan.ts';
import type { ConcurrencyManager } from '../txn/concurrency-manager.ts';
import type { TxnEnv } from '../txn/mvcc-txn.ts';
import { HintWriters } from './hint-writers.ts';
import { MemoryLockTable, MemoryLockUse } from './memory-locks.ts';
import type { PessimisticTxnConfig } from './pessimistic-config.ts';

/**
 * The retry interval is short, because async commit is unavailable meanwhile and TSO outages usually last only seconds.
 */
const SYNC_RETRY_MS = 100;
/** A leader transfer that has not completed by this time has failed (TiKV: 5 ticks of 2 s). */
const TRANSFER_MS = 10_000;

/**
 * Receives region events in order. They are delivered while the raftstore is processing, so implementations must not
 * call back into it synchronously.
 */
export interface RegionObserver {
  /** `leader` is a peer id, or 0 if unknown. `peerId` is this store's peer. */
  leaderChanged(region: metapb.Region, peerId: number, leader: number, term: number): void;
  /** The region's membership or range changed. */
  regionChanged(region: metapb.Region): void;
  /** `derived` keeps the region id. The regions in `created` have peers on this store. */
  split(derived: metapb.Region, created: readonly metapb.Region[]): void;
  /** `target` is the merged region. `source` is destroyed next. */
  merged(target: metapb.Region, source: metapb.Region): void;
  destroyed(regionId: number, peerId: number): void;
  /**
   * Called before a leader transfer. The returned batch, if any, must be proposed before the transfer. From now on,
   * pessimistic locks go through Raft.
   */
  beforeTransfer(regionId: number): WriteBatch | undefined;
  /**
   * Like `beforeTransfer`, before the region is merged into another. It lasts until `mergeOver` or the region's
   * removal.
   */
  beforeMerge(regionId: number): WriteBatch | undefined;
  mergeOver(regionId: number): void;
  /**
   * Called on the leader for a replica read. Raises maxTs and returns the in-memory lock that blocks the read, if any.
   */
  readIndex(regionId: number, request: ReadIndexRequest): kvrpcpb.LockInfo | undefined;
}

/** Is notified of region changes. */
export interface RegionListener {
  /** The contexts of this region's requests may no longer be valid. Called asynchronously. */
  changed(regionId: number): void;
  /** Reports whether this store leads the first region. */
  leadsFirst(leads: boolean): void;
}

export class RegionTxn implements TxnEnv {
  readonly concurrency: ConcurrencyManager;
  readonly isKnownCommitted: (startTs: bigint) => boolean;
  readonly locks: MemoryLockTable;
  readonly hints = new HintWriters();
  readonly admissions = new Admissions();
  /** The ingestions that pin a range fence. */
  readonly pins = new SerialQueue();
  /** 0 if this store does not lead the region. */
  term = 0;
  region: metapb.Region | undefined;
  peerId = 0;
  maxTsSynced = false;
  /** The number of times that maxTs had to be synced again. */
  syncs = 0;
  /** Pessimistic locks go through Raft until this monotonic time. */
  transferUntilMs = 0;
  /** Pessimistic locks also go through Raft while the region is being merged into another. */
  merging = false;
  /** The regions that were split off from this one and may have taken over its locks. */
  readonly offspring: number[] = [];

  constructor(concurrency: ConcurrencyManager, isKnownCommitted: (startTs: bigint) => boolean, locks: MemoryLockTable) {
    this.concurrency = concurrency;
    this.isKnownCommitted = isKnownCommitted;
    this.locks = locks;
  }

  /** The term once maxTs covers the reads of earlier leaders, and 0 before that. */
  get syncedTerm(): number {
    return this.maxTsSynced ? this.term : 0;
  }
}

export interface RegionTxnOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly concurrency: ConcurrencyManager;
  readonly pessimistic: PessimisticTxnConfig;
  readonly lockMemory?: MemoryShare | undefined;
  readonly isKnownCommitted: (startTs: bigint) => boolean;
  /** Fetches a timestamp from the TSO. Rejects if it is unreachable. */
  readonly timestamp: () => Promise<bigint>;
  readonly defer: (task: () => void) => void;
  readonly listener: RegionListener;
  readonly checkMemoryLocks: (ranges: readonly kvrpcpb.KeyRange[], startTs: bigint) => kvrpcpb.LockInfoInit | undefined;
}

export class RegionTxns implements RegionObserver {
  readonly #options: RegionTxnOptions;
  readonly #regions = new Map<number, RegionTxn>();
  /** The locks of newly split regions that have no leader yet. */
  readonly #orphans = new Map<number, MemoryLockTable>();
  /** The ids of the led regions that start at the first key. There can be two while a merge is applied. */
  readonly #first = new Set<number>();
  readonly #unled: RegionTxn;
  readonly use: MemoryLockUse;
  /** Counts the lock requests that were kept in memory and those that did not fit. */
  readonly kept = { success: 0, full: 0 };
  #closed = false;

  constructor(options: RegionTxnOptions) {
    this.#options = options;
    this.use = new MemoryLockUse(options.lockMemory);
    this.#unled = this.#newRegion();
  }

  #newRegion(locks = new MemoryLockTable(this.use)): RegionTxn {
    return new RegionTxn(this.#options.concurrency, this.#options.isKnownCommitted, locks);
  }

  /** For a region that this store does not lead, returns a placeholder with term 0. */
  of(regionId: number): RegionTxn {
    return this.#regions.get(regionId) ?? this.#unled;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  led(): IterableIterator<RegionTxn> {
    return this.#regions.values();
  }

  /**
   * Keeps pessimistic locks in memory. Returns false if they must be persisted instead. The caller holds their latches
   * and passes the snapshot on which they were acquired.
   */
  keep(region: RegionTxn, locks: readonly LockedKey<LockRecord>[], snapshot: RegionSnapshot): boolean {
    const { pessimistic } = this.#options;
    if (this.#closed) return false;
    if (!pessimistic.inMemory || !pessimistic.pipelined || region.term === 0 || region.term !== snapshot.term)
      return false;
    if (region.region?.regionEpoch?.version !== snapshot.region.regionEpoch?.version) return false;
    if (region.region?.isInFlashback === true || this.isLeaving(region)) return false;
    const fit = region.locks.put(locks, pessimistic.peerSizeLimitBytes, pessimistic.instanceSizeLimitBytes);
    if (fit) this.kept.success++;
    else this.kept.full++;
    return fit;
  }

  /**
   * Returns whether a leader transfer or merge is in progress. A proposed lock is then likely to be dropped, so it is
   * acknowledged only after it has been applied.
   */
  isLeaving(region: RegionTxn): boolean {
    return region.merging || this.#options.clock.monotonicMs() < region.transferUntilMs;
  }

  /** Called when the proposal that replaces these locks of `region` has been applied or has failed. */
  left(region: RegionTxn, ids: readonly string[], applied: boolean): void {
    if (ids.length === 0) return;
    let missing = region.locks.left(ids, applied);
    for (const id of region.offspring) {
      if (missing.length === 0) return;
      const table = this.#orphans.get(id) ?? this.#regions.get(id)?.locks;
      if (table !== undefined) missing = table.left(missing, applied);
    }
  }

  leaderChanged(region: metapb.Region, peerId: number, leader: number, term: number): void {
    if (leader === peerId && leader !== 0) this.#lead(region, peerId, term);
    else if (leader === 0) this.#unlead(region.id);
    else this.#follow(region.id);
    this.#checkFirst(region.id);
  }

  regionChanged(region: metapb.Region): void {
    const known = this.#regions.get(region.id);
    if (known !== undefined) known.region = region;
    // A flashback aborts all transactions in progress, so their holders must not find these locks.
    if (region.isInFlashback) known?.locks.clear();
    this.#notify(region.id);
    this.#checkFirst(region.id);
  }

  /** The new regions elect their own leaders, which is reported separately. */
  split(derived: metapb.Region, created: readonly metapb.Region[]): void {
    const parent = this.#regions.get(derived.id);
    if (parent !== undefined) {
      parent.region = derived;
      for (const { id, startKey, endKey } of created) {
        const locks = this.#regions.get(id)?.locks ?? new MemoryLockTable(this.use);
        parent.locks.moveRange(dataKey(startKey), dataEndKey(endKey), locks);
        if (!this.#regions.has(id)) this.#orphans.set(id, locks);
        parent.offspring.push(id);
      }
    }
    this.#notify(derived.id);
    this.#checkFirst(derived.id);
  }

  /** The reads that the source's leader served are unknown here, so maxTs is synced again, as for a new leader. */
  merged(target: metapb.Region): void {
    const region = this.#regions.get(target.id);
    if (region === undefined) return;
    region.region = target;
    this.#checkFirst(target.id);
    region.maxTsSynced = false;
    region.syncs++;
    void this.#syncMaxTs(target.id, region);
  }

  destroyed(regionId: number): void {
    this.#follow(regionId);
    this.#checkFirst(regionId);
  }

  beforeTransfer(regionId: number): WriteBatch | undefined {
    const region = this.#regions.get(regionId);
    if (region === undefined) return undefined;
    region.transferUntilMs = this.#options.clock.monotonicMs() + TRANSFER_MS;
    return locksOf(region);
  }

  beforeMerge(regionId: number): WriteBatch | undefined {
    const region = this.#regions.get(regionId);
    if (region === undefined) return undefined;
    region.merging = true;
    return locksOf(region);
  }

  mergeOver(regionId: number): void {
    const region = this.#regions.get(regionId);
    if (region !== undefined) region.merging = false;
  }

  readIndex(_regionId: number, { keyRanges, startTs }: ReadIndexRequest): kvrpcpb.LockInfo | undefined {
    const lock = this.#options.checkMemoryLocks(keyRanges, startTs);
    return lock === undefined ? undefined : Object.assign(new kvrpcpb.LockInfo(), lock);
  }

  close(): void {
    this.#closed = true;
    for (const { locks } of this.#regions.values()) locks.clear();
    for (const locks of this.#orphans.values()) locks.clear();
    this.#regions.clear();
  }

  #lead(region: metapb.Region, peerId: number, term: number): void {
    if (this.#regions.get(region.id)?.term === term) return;
    this.#drop(region.id);
    const led = this.#newRegion(this.#orphans.get(region.id));
    this.#orphans.delete(region.id);
    led.term = term;
    led.region = region;
    led.peerId = peerId;
    this.#regions.set(region.id, led);
    void this.#syncMaxTs(region.id, led);
  }

  /** Another peer leads, or the region is destroyed. Any locks inherited from a split are dropped. */
  #follow(regionId: number): void {
    this.#orphans.get(regionId)?.clear();
    this.#orphans.delete(regionId);
    this.#unlead(regionId);
  }

  /** There is no leader. A newly split region is in this state while it campaigns, so its inherited locks are kept. */
  #unlead(regionId: number): void {
    this.#drop(regionId);
    this.#notify(regionId);
  }

  #drop(regionId: number): void {
    const region = this.#regions.get(regionId);
    if (region === undefined) return;
    region.term = 0;
    region.maxTsSynced = false;
    region.locks.clear();
    this.#regions.delete(regionId);
  }

  #notify(regionId: number): void {
    const { defer, listener } = this.#options;
    defer(() => listener.changed(regionId));
  }

  /** Looks only at the region that has changed, because a failover changes thousands of leaders at once. */
  #checkFirst(regionId: number): void {
    if (this.#regions.get(regionId)?.region?.startKey.length === 0) this.#first.add(regionId);
    else this.#first.delete(regionId);
    this.#options.listener.leadsFirst(this.#first.size > 0);
  }

  async #syncMaxTs(regionId: number, region: RegionTxn): Promise<void> {
    const { clock, log, timestamp, concurrency } = this.#options;
    const { syncs } = region;
    while (!this.#closed && this.#regions.get(regionId) === region && region.syncs === syncs) {
      try {
        const ts = await timestamp();
        concurrency.updateMaxTsFromTso(ts);
        // A timestamp that was requested before the last merge does not cover that merge.
        if (region.term !== 0 && region.syncs === syncs) region.maxTsSynced = true;
        return;
      } catch (error) {
        log.warn?.(
          'failed to sync max_ts with PD for a new leader; async commit and 1PC are unavailable until it succeeds',
          { region: regionId, error },
        );
        await sleep(clock, SYNC_RETRY_MS);
      }
    }
  }
}

function locksOf({ locks, region }: RegionTxn): WriteBatch | undefined {
  if (locks.size === 0) return undefined;
  const batch = new WriteBatch();
  locks.writeTo(batch, region?.regionEpoch?.version ?? 0);
  return batch.count === 0 ? undefined : batch;
}
