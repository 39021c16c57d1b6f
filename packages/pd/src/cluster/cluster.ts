/**
 * The state of the cluster that this PD manages: bootstrap, the cluster record, stores, regions, IDs and commands to
 * stores. The services call this class; it owns no socket.
 */
import { describeError, fromLatin1, type Logger } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { StoreLoad } from '@tessera/proto/tesseraload';
import type { TemporarySettings } from '../config/temporary.ts';
import type { Keys } from '../state/keys.ts';
import { type PdStorage, readU64, u64Bytes } from '../state/pd-storage.ts';
import { HeatMap } from '../traffic/heat-map.ts';
import { LoadHistory } from '../traffic/load-history.ts';
import { DrainProgress } from './drain-progress.ts';
import { ALREADY_BOOTSTRAPPED, Failure, NOT_BOOTSTRAPPED, StoreNotFound, unknown } from './failure.ts';
import { HeartbeatStreams } from './heartbeat-streams.ts';
import { Heat } from './heat.ts';
import { HotBuckets } from './hot-buckets.ts';
import type { IdAllocator } from './id-allocator.ts';
import type { RegionCache } from './region-cache.ts';
import { Regions } from './regions.ts';
import { type StoreRules, Stores } from './stores.ts';

export interface ClusterOptions {
  readonly storage: PdStorage;
  readonly regions: RegionCache;
  readonly keys: Keys;
  readonly clock: Clock;
  readonly log: Logger;
  readonly ids: IdAllocator;
  readonly clusterId: bigint;
  readonly rules: () => StoreRules & { readonly maxReplicas: number };
  readonly temporary: TemporarySettings;
  /** The leader lease. While it is valid, no other member can be the leader. */
  readonly lease: { readonly isValid: boolean };
}

/** Maximum number of new regions per split request. TiKV requests at most ten. */
const MAX_SPLIT_COUNT = 10_000;

export interface SplitIds {
  readonly regionId: number;
  readonly peerIds: readonly number[];
}

export class Cluster {
  readonly stores: Stores;
  readonly regions: Regions;
  readonly streams: HeartbeatStreams;
  readonly drains: DrainProgress;
  readonly heat: Heat;
  readonly hotBuckets = new HotBuckets();
  /** Read and write traffic by key range, for the console. */
  readonly traffic = new HeatMap();
  /** The load of each store during the last hour, for the console. */
  readonly load = new LoadHistory();
  readonly #options: ClusterOptions;
  #record: metapb.Cluster | undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const { storage, keys, clock } = options;
    const record = storage.get(keys.cluster);
    this.#record = record === undefined ? undefined : metapb.Cluster.decode(record);
    this.stores = new Stores(storage, keys, clock, options.rules, options.temporary);
    this.regions = new Regions(options.regions);
    this.heat = new Heat(this.regions.tree);
    this.streams = new HeartbeatStreams(options.clusterId, options.lease);
    this.drains = new DrainProgress(this.stores, this.regions.tree);
  }

  get bootstrapped(): boolean {
    return this.#record !== undefined;
  }

  /** Undefined before the bootstrap. */
  get record(): metapb.Cluster | undefined {
    return this.#record;
  }

  /** Unix time in nanoseconds; undefined before the bootstrap. */
  get bootstrapTimeNs(): bigint | undefined {
    return readU64(this.#options.storage.get(this.#options.keys.bootstrapTime));
  }

  /** {@link NOT_BOOTSTRAPPED} until the cluster is bootstrapped. */
  get missing(): Failure | undefined {
    return this.#record === undefined ? NOT_BOOTSTRAPPED : undefined;
  }

  /** Bootstraps the cluster with its first store and region. {@link invalidBootstrap} has validated the arguments. */
  async bootstrap(store: metapb.Store, region: metapb.Region): Promise<Failure | undefined> {
    const { storage, keys, clock, clusterId, rules } = this.#options;
    return storage.change(async () => {
      if (this.#record !== undefined) return ALREADY_BOOTSTRAPPED;
      const failure = this.stores.check(store);
      if (failure !== undefined) return failure;
      const record = { id: clusterId, maxPeerCount: rules().maxReplicas };
      const storeBytes = metapb.Store.encode(this.stores.merged(store));
      // The region must be durable before the record that marks the cluster as bootstrapped.
      if (!(await this.regions.begin(region))) return unknown('failed to persist the first region');
      await storage.write([
        { key: keys.cluster, value: metapb.Cluster.encode(record) },
        { key: keys.bootstrapTime, value: u64Bytes(BigInt(Math.floor(clock.wallMs())) * 1_000_000n) },
        { key: keys.store(store.id), value: storeBytes },
      ]);
      this.#record = metapb.Cluster.decode(metapb.Cluster.encode(record));
      this.stores.restored(storeBytes);
      this.#options.log.info?.('cluster bootstrapped', { store: store.id, address: store.address, region: region.id });
      return undefined;
    });
  }

  async putRecord(record: metapb.Cluster): Promise<Failure | undefined> {
    const { storage, keys, clusterId } = this.#options;
    if (record.id !== clusterId) return unknown(`invalid cluster id ${record.id}, need ${clusterId}`);
    if (record.maxPeerCount === 0) return unknown('invalid cluster config: max_peer_count is zero');
    return storage.change(async () => {
      const value = metapb.Cluster.encode(record);
      await storage.write([{ key: keys.cluster, value }]);
      this.#record = metapb.Cluster.decode(value);
      return undefined;
    });
  }

  /** Handles a store heartbeat. Offline stores that have no regions left become tombstones. */
  storeHeartbeat(stats: pdpb.StoreStats, load?: StoreLoad): Failure | metapb.Store {
    const store = this.stores.heartbeat(stats);
    if (store instanceof Failure) return store;
    this.heat.storeReported(stats, load);
    this.load.record(stats, this.#options.clock.wallMs());
    for (const regionId of stats.damagedRegionsId) {
      this.#options.log.error?.('store reports a corrupt region', { store: stats.storeId, region: regionId });
    }
    void this.buryEmptyStores();
    return store.meta;
  }

  /**
   * Takes a store out of service. Its regions move away, and then it becomes a tombstone. `whyNot` returns the reason
   * if they have nowhere to go; `force` skips that check for a store that will never come back.
   */
  async removeStore(id: number, force: boolean, whyNot: () => string | undefined): Promise<Failure | undefined> {
    const store = this.stores.get(id);
    if (store === undefined) return new StoreNotFound(id);
    const obstacle = store.meta.state === metapb.StoreState.Up && !force ? whyNot() : undefined;
    if (obstacle !== undefined) return unknown(`can not remove store ${id}: ${obstacle}`);
    const failure = await this.stores.takeOffline(id, force);
    if (failure === undefined) {
      this.drains.sample(this.#options.clock.monotonicMs());
      await this.buryEmptyStores();
    }
    return failure;
  }

  /** Turns offline stores that have no regions left into tombstones. Never rejects. */
  async buryEmptyStores(): Promise<void> {
    for (const { meta } of this.stores.offline()) {
      if (this.regions.countOn(meta.id) > 0) continue;
      await this.stores.becomeTombstone(meta.id).catch((error: unknown) => {
        this.#options.log.warn?.('failed to mark an empty offline store as tombstone', {
          store: meta.id,
          error: describeError(error),
        });
      });
    }
  }

  /** Allocates IDs for `count` new regions, each with as many peers as the region in the request. */
  async askSplit(region: metapb.Region | undefined, count: number): Promise<Failure | readonly SplitIds[]> {
    const failure = this.missing ?? this.regions.checkSplit(region);
    if (failure !== undefined || region === undefined) return failure ?? NOT_BOOTSTRAPPED;
    if (count < 1 || count > MAX_SPLIT_COUNT) return unknown(`split count ${count} is not in 1..${MAX_SPLIT_COUNT}`);
    const peers = region.peers.length;
    const total = count * (1 + peers);
    let next = (await this.#options.ids.allocate(total)) - total + 1;
    return Array.from({ length: count }, () => {
      const regionId = next++;
      return { regionId, peerIds: Array.from({ length: peers }, () => next++) };
    });
  }

  /** Sends the region's leader a command to split at the keys (latin1). Returns false if the leader is unreachable. */
  pushSplit(regionId: number, keys: readonly string[]): boolean {
    const region = this.regions.tree.byId(regionId);
    if (region?.leader === undefined) return false;
    return this.streams.push(region.leader.storeId, {
      regionId,
      regionEpoch: region.meta.regionEpoch,
      targetPeer: region.leader,
      splitRegion: { policy: pdpb.CheckPolicy.USEKEY, keys: keys.map(fromLatin1) },
    });
  }
}

/** Returns why a bootstrap request is malformed, or undefined if it is valid. */
export function invalidBootstrap(request: pdpb.BootstrapRequest): string | undefined {
  const { store, region } = request;
  if (store === undefined) return 'missing store meta for bootstrap';
  if (store.id === 0) return 'invalid zero store id';
  if (region === undefined) return 'missing region meta for bootstrap';
  if (region.startKey.length > 0 || region.endKey.length > 0) return 'invalid first region range, must be all keys';
  if (region.id === 0) return 'invalid zero region id';
  const peer = region.peers[0];
  if (peer === undefined || region.peers.length !== 1) {
    return `invalid first region peer count ${region.peers.length}, must be 1`;
  }
  if (peer.storeId !== store.id) return `invalid peer store id ${peer.storeId} != ${store.id}`;
  if (peer.id === 0) return 'invalid zero peer id';
  return region.regionEpoch === undefined ? 'missing region epoch for bootstrap' : undefined;
}
