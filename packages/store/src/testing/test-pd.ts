/**
 * A minimal PD over real gRPC: bootstrap, ids, stores, regions, heartbeats and timestamps. It has one member, keeps its
 * state across restarts, and does no scheduling.
 */
import { compareBytes } from '@tessera/base';
import type { Env, TlsOptions } from '@tessera/env';
import { GrpcServer, type ServerCall } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import * as meta from '@tessera/proto/meta_storagepb';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';

export class TestPd {
  clusterId = 42n;
  /** `host:port`. Port 0 is replaced by the assigned port. */
  address = '127.0.0.1:2379';
  readonly stores = new Map<number, { readonly store: metapb.Store; stats: pdpb.StoreStats | undefined }>();
  region: metapb.Region | undefined;
  leader: metapb.Peer | undefined;
  /** After this many responses, requests are received but get no response. */
  answersLeft = Number.POSITIVE_INFINITY;
  /** The bucket reports, in order of arrival. */
  readonly buckets: metapb.Buckets[] = [];
  gcSafePoint = 0n;
  storeHeartbeats = 0;
  /** If set, splits are rejected with this message. */
  splitRejection: string | undefined;
  /** The contents of the meta storage, which clients can watch. */
  readonly metadata: meta.KeyValueInit[] = [];
  readonly #watchers = new Set<ServerCall>();
  /** The latest heartbeat by region. */
  readonly heartbeats = new Map<number, pdpb.RegionHeartbeatRequest>();
  /** The stream on which each region's latest heartbeat arrived. */
  readonly #senders = new Map<number, ServerCall>();
  readonly #env: Env;
  readonly #tls: TlsOptions | undefined;
  #lastId = 0;
  #logical = 0;
  #stop: (() => Promise<void>) | undefined;

  constructor(env: Env, tls?: TlsOptions) {
    this.#env = env;
    this.#tls = tls;
  }

  /** Sends an operator step to the leader of a region. */
  instruct(regionId: number, step: pdpb.RegionHeartbeatResponseInit): void {
    const heartbeat = this.heartbeats.get(regionId);
    const header = { clusterId: this.clusterId };
    const { region, leader } = heartbeat ?? {};
    const target = { regionId, regionEpoch: region?.regionEpoch, targetPeer: leader };
    this.#senders.get(regionId)?.send(pdpb.RegionHeartbeatResponse, { header, ...target, ...step });
  }

  /** Replaces all metadata. */
  putMetadata(pairs: readonly meta.KeyValueInit[]): void {
    this.metadata.splice(0, this.metadata.length, ...pairs);
    for (const call of this.#watchers) call.send(meta.WatchResponse, {});
    this.#watchers.clear();
  }

  /** Allocates the next id, as AllocID does. */
  get nextId(): number {
    return ++this.#lastId;
  }

  async start(): Promise<void> {
    const server = new GrpcServer(this.#env);
    this.#registerCluster(server);
    this.#registerRegions(server);
    const [host = '', port] = this.address.split(':');
    const onSocket = server.onSocket.bind(server);
    const tls = this.#tls === undefined ? {} : { tls: this.#tls };
    const listener = await this.#env.network.listen({ host, port: Number(port), onSocket, ...tls });
    this.address = `${host}:${listener.port}`;
    this.#stop = async () => {
      server.close();
      await listener.close();
    };
  }

  /** Closes all connections and forgets the region leaders, as a restart does. */
  async stop(): Promise<void> {
    await this.#stop?.();
    this.leader = undefined;
  }

  #unary<Q, QI, R, RI>(server: GrpcServer, method: Method<Q, QI, R, RI>, answer: (request: Q) => object): void {
    server.unary(method, (call, bytes) => {
      if (this.answersLeft-- <= 0) return;
      const body = answer(method.request.decode(new Uint8Array(bytes)));
      call.reply(method.response, { header: { clusterId: this.clusterId }, ...body } as RI);
    });
  }

  #registerCluster(server: GrpcServer): void {
    const scheme = this.#tls === undefined ? 'http' : 'https';
    this.#unary(server, pdpb.PD.GetMembers, () => {
      const member = { name: 'pd', memberId: 1n, clientUrls: [`${scheme}://${this.address}`] };
      return { members: [member], leader: member };
    });
    this.#unary(server, pdpb.PD.GetGCSafePoint, () => ({ safePoint: this.gcSafePoint }));
    this.#unary(server, pdpb.PD.IsSnapshotRecovering, () => ({ marked: false }));
    this.#unary(server, pdpb.PD.AllocID, ({ count }) => {
      this.#lastId += Math.max(1, count);
      return { id: this.#lastId, count };
    });
    this.#unary(server, pdpb.PD.IsBootstrapped, () => ({ bootstrapped: this.region !== undefined }));
    this.#unary(server, pdpb.PD.Bootstrap, ({ store, region }) => {
      if (this.region !== undefined) {
        const error = { type: pdpb.ErrorType.ALREADY_BOOTSTRAPPED, message: 'cluster is already bootstrapped' };
        return { header: { clusterId: this.clusterId, error } };
      }
      this.region = region;
      return this.#put(store);
    });
    this.#unary(server, meta.MetaStorage.Get, ({ key, rangeEnd }) => ({
      kvs: this.metadata.filter((pair) => {
        const own = pair.key ?? new Uint8Array(0);
        return compareBytes(own, key) >= 0 && compareBytes(own, rangeEnd) < 0;
      }),
    }));
    this.#unary(server, meta.MetaStorage.Put, ({ key, value }) => {
      const others = this.metadata.filter((pair) => compareBytes(pair.key ?? key, key) !== 0);
      this.metadata.splice(0, this.metadata.length, ...others, { key, value });
      return {};
    });
    this.#unary(server, meta.MetaStorage.Delete, ({ key, rangeEnd }) => {
      const isDeleted = ({ key: own = key }: meta.KeyValueInit): boolean =>
        compareBytes(own, key) === 0 || (compareBytes(own, key) > 0 && compareBytes(own, rangeEnd) < 0);
      this.metadata.splice(0, this.metadata.length, ...this.metadata.filter((pair) => !isDeleted(pair)));
      return {};
    });
    server.stream(meta.MetaStorage.Watch, (call) => ({
      message: () => void this.#watchers.add(call),
      halfClosed: () => undefined,
      cancelled: () => void this.#watchers.delete(call),
    }));
    this.#unary(server, pdpb.PD.GetStore, ({ storeId }) => {
      const { store, stats } = this.stores.get(storeId) ?? {};
      return { store, stats };
    });
    this.#unary(server, pdpb.PD.AskBatchSplit, ({ region, splitCount }) => {
      if (this.splitRejection !== undefined) {
        const error = { type: pdpb.ErrorType.UNKNOWN, message: this.splitRejection };
        return { header: { clusterId: this.clusterId, error } };
      }
      return {
        ids: Array.from({ length: splitCount }, () => ({
          newRegionId: this.nextId,
          newPeerIds: region?.peers.map(() => this.nextId),
        })),
      };
    });
    this.#unary(server, pdpb.PD.ReportBatchSplit, () => ({}));
    this.#unary(server, pdpb.PD.GetAllStores, () => ({ stores: [...this.stores.values()].map(({ store }) => store) }));
    this.#unary(server, pdpb.PD.PutStore, ({ store }) => this.#put(store));
    this.#unary(server, pdpb.PD.StoreHeartbeat, ({ stats }) => {
      this.storeHeartbeats++;
      const known = this.stores.get(stats?.storeId ?? 0);
      if (known?.store.state === metapb.StoreState.Tombstone) return this.#tombstone();
      if (known !== undefined) known.stats = stats;
      return {};
    });
  }

  #tombstone(): object {
    const error = { type: pdpb.ErrorType.STORE_TOMBSTONE, message: 'store is tombstone' };
    return { header: { clusterId: this.clusterId, error } };
  }

  #put(store: metapb.Store | undefined): object {
    if (this.stores.get(store?.id ?? 0)?.store.state === metapb.StoreState.Tombstone) return this.#tombstone();
    if (store !== undefined) this.stores.set(store.id, { store, stats: undefined });
    return {};
  }

  #registerRegions(server: GrpcServer): void {
    const found = () => ({ region: this.region, leader: this.leader });
    this.#unary(server, pdpb.PD.GetRegion, found);
    this.#unary(server, pdpb.PD.GetRegionByID, ({ regionId }) => (regionId === this.region?.id ? found() : {}));
    this.#unary(server, pdpb.PD.ScanRegions, () => ({ regions: [found()] }));
    server.stream(pdpb.PD.RegionHeartbeat, (call) => ({
      message: (bytes) => {
        const heartbeat = pdpb.RegionHeartbeatRequest.decode(new Uint8Array(bytes));
        const { region, leader } = heartbeat;
        if (region === undefined) return;
        this.heartbeats.set(region.id, heartbeat);
        this.#senders.set(region.id, call);
        if (region.id !== this.region?.id) return;
        this.region = region;
        this.leader = leader;
      },
      halfClosed: () => call.finish(),
    }));
    server.stream(pdpb.PD.ReportBuckets, (call) => ({
      message: (bytes) => {
        const { buckets } = pdpb.ReportBucketsRequest.decode(new Uint8Array(bytes));
        if (buckets !== undefined) this.buckets.push(buckets);
      },
      halfClosed: () => call.finish(),
    }));
    server.stream(pdpb.PD.Tso, (call) => ({
      message: (bytes) => {
        if (this.answersLeft-- <= 0) return;
        const { count } = pdpb.TsoRequest.decode(bytes);
        this.#logical += count;
        const timestamp = { physical: 1, logical: this.#logical };
        call.send(pdpb.TsoResponse, { header: { clusterId: this.clusterId }, count, timestamp });
      },
      halfClosed: () => call.finish(),
    }));
  }
}
