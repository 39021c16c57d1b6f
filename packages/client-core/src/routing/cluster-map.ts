/**
 * The client's cached view of the cluster: regions, their leaders and the addresses of stores. Responses from PD and
 * from stores fill it, routing reads it, and region errors correct it.
 */

import { reportUnexpected, TesseraError, unreachable } from '@tessera/base';
import type { Env } from '@tessera/env';
import type { Endpoint, PdClient } from '@tessera/pd-client';
import type * as metapb from '@tessera/proto/metapb';
import type { ReplicaChoice } from './call.ts';
import type { RegionAction } from './reaction.ts';
import { type CachedRegion, type ContextBase, RegionCache } from './region-cache.ts';
import { type LoadLimits, type LookupFailed, type Place, RegionLoader } from './region-loader.ts';
import { StoreCache } from './store-cache.ts';
import type { StoreTransport } from './store-transport.ts';

/** How long replica reads avoid an unresponsive store. PD and Raft need about this long to detect a failure. */
const AVOID_MS = 10_000; // DRAWN: 500

/** A cached region is evicted after this many responses with an older epoch. One call makes them within a second. */
const OLDER_EPOCHS_MAX = 8; // DRAWN: 1

/** A larger burst of point reads takes long enough to be worth dividing among the replicas. */
const BURST_READS_MAX = 256; // DRAWN: 2

export class ClusterMap {
  readonly #regions: RegionCache;
  readonly #loader: RegionLoader;
  readonly #nowMs: () => number;
  /** Maps a store ID to the time until which the store is avoided. */
  readonly #avoided = new Map<number, number>();
  readonly #tasks: Env['tasks'];
  #roundRobin = 0;
  /** The rotation of point reads, and the number that this event-loop iteration has sent to replicas. */
  #burst = 0;
  #burstReads = 0;
  readonly stores: StoreCache;
  /** The rejection handler of background lookups, which a later call repeats. It logs bugs, and never throws. */
  readonly lookupFailed: LookupFailed;

  constructor(
    pd: PdClient,
    context: ContextBase,
    { clock, log, tasks }: Pick<Env, 'clock' | 'log' | 'tasks'>,
    openStore: (endpoint: Endpoint, storeId: number) => StoreTransport,
    labels: Readonly<Record<string, string>> = {},
  ) {
    this.#regions = new RegionCache(context);
    this.#tasks = tasks;
    this.#nowMs = () => clock.monotonicMs();
    this.lookupFailed = (error) => reportUnexpected(log, error, TesseraError);
    this.#loader = new RegionLoader(pd, this.#regions, this.#nowMs, this.lookupFailed);
    this.stores = new StoreCache(pd, openStore, this.lookupFailed, labels);
  }

  /** Returns the cached region for a location, if there is one. */
  region(place: Place): CachedRegion | undefined {
    return this.#loader.cached(place);
  }

  /** Picks replicas round-robin and skips stores that recently failed. Falls back to the leader. */
  replica(region: CachedRegion, choice: ReplicaChoice['replica'], isPointRead: boolean): metapb.Peer {
    if (choice === 'leader') return region.leader;
    const { peers, leader } = region;
    const position = isPointRead ? this.#joinBurst() + region.id : ++this.#roundRobin;
    const eligible = peers.filter(
      (peer) =>
        !this.#isAvoided(peer.storeId) &&
        (choice === 'closest' ? this.stores.isClose(peer.storeId) : choice === 'any' || peer !== leader),
    );
    return eligible[position % eligible.length] ?? leader;
  }

  /**
   * The point reads that one event-loop iteration sends to a region go to the same replica. They then share a frame and a
   * ReadIndex request, which cost more than the reads themselves.
   */
  #joinBurst(): number {
    if (this.#burstReads === 0) {
      this.#tasks.defer(() => {
        this.#burstReads = 0;
      });
    }
    if (this.#burstReads++ % BURST_READS_MAX === 0) this.#burst++;
    return this.#burst;
  }

  /** Records that the store failed a read that another replica could have served. */
  avoid(storeId: number): void {
    this.#avoided.set(storeId, this.#nowMs() + AVOID_MS);
  }

  #isAvoided(storeId: number): boolean {
    if (this.#avoided.size === 0) return false;
    const untilMs = this.#avoided.get(storeId);
    if (untilMs === undefined) return false;
    if (untilMs > this.#nowMs()) return true;
    this.#avoided.delete(storeId);
    return false;
  }

  /** Resolves to undefined if PD knows no region there. Rejects with PdError. */
  async loadRegion(place: Place, limits: LoadLimits): Promise<CachedRegion | undefined> {
    const region = await this.#loader.load(place, limits);
    this.#prefetchStores(region);
    return region;
  }

  /** A follower may become the leader while PD is down. */
  #prefetchStores(region: CachedRegion | undefined): void {
    for (const peer of region?.peers ?? []) if (peer !== region?.leader) this.stores.prefetch(peer.storeId);
  }

  /** Corrects the cache entry that an attempt relied on, unless another call has already corrected it. */
  apply(region: CachedRegion, peer: metapb.Peer, action: RegionAction): void {
    switch (action.kind) {
      case 'keep':
        return;
      case 'invalidate':
        this.#regions.invalidate(region);
        return;
      case 'switch-leader':
        if (!region.switchLeader(action.leader)) this.#regions.invalidate(region);
        return;
      case 'next-peer':
        region.switchFrom(peer);
        this.#loader.reload(region, (reloaded) => this.#prefetchStores(reloaded));
        return;
      case 'replace':
        this.#replace(region, action.regions, peer);
        return;
      default:
        unreachable(action);
    }
  }

  /**
   * Ignores regions from a store whose epoch is older than the cached one. The backoff lets that store catch up. If it does
   * not, a recovery may have lost the cached epoch, so the region is loaded from PD again.
   */
  #replace(region: CachedRegion, regions: readonly metapb.Region[], answeredBy: metapb.Peer): void {
    const same = regions.find((candidate) => candidate.id === region.id);
    if ((same?.regionEpoch?.version ?? region.epoch.version) < region.epoch.version) {
      if (++region.olderEpochs >= OLDER_EPOCHS_MAX) this.#regions.invalidate(region);
      return;
    }
    this.#regions.invalidate(region);
    for (const meta of regions) {
      const leader = meta.peers.find((candidate) => candidate.storeId === answeredBy.storeId);
      this.#regions.insert(meta, leader);
    }
  }
}
